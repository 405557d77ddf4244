//! Builds the plan of a blue/green run that is shown to the user.

use crate::{
    decide::{
        facts::{
            leadership,
            start_steps_done::{cluster_satisfies, is_declared, is_locked, is_recorded},
            versions::is_one_way,
        },
        operator::partition::blue_green::{allow_labels, must_retain},
    },
    model::{
        blue_green::{
            blue_green_run::{BlueGreenRun, Until},
            colour_parts::ColourParts,
            hook::HookJob,
            server_role::ServerRole,
            status::PromotionHook,
        },
        cluster::Cluster,
        kubernetes::{volume::Volume, workload::Workload},
        names::{ClusterRef, Pool},
        observation::Observation,
        run::{
            action::Action,
            plan::{Plan, PlanStep},
            record::RunRecord,
        },
    },
};

/// Lists the remaining steps of a blue/green run.
pub(crate) fn outline(
    run: &RunRecord,
    colours: &BlueGreenRun,
    observed: &Observation,
    cluster: ClusterRef,
) -> Plan {
    let resource = observed.cluster.known();
    let leader = leadership::leader(observed).ok();
    let leader = leader.map(|leader| leader.pod.pod.name.clone());
    let rises = if run.abandoned.is_some() {
        &colours.blue
    } else {
        &colours.green
    };
    let rising = rises.pods(&cluster.name, run.target.replicas);
    let led = leader
        .as_ref()
        .is_some_and(|leader| rising.contains(leader));
    let mut draft = Draft {
        run,
        observed,
        led,
        colours,
        replicas: observed.workload(Pool::ReadReplicas),
        hook: resource.and_then(Cluster::pre_promotion_hook),
        cluster: &cluster.name,
        steps: Vec::new(),
        point_of_no_return: None,
    };
    draft.lock_and_record();
    if let Some(file) = run.pending_snapshot() {
        draft.add_step(format!("save a Raft snapshot to {file} and verify it"));
    }
    if run.abandoned.is_some() {
        draft.add_rollback();
    } else {
        draft.add_upgrade();
    }
    let steps = draft.steps;
    let point_of_no_return = draft.point_of_no_return;
    Plan {
        from: run.leaves().clone(),
        to: run.target.version.clone(),
        image: run.target.image.clone(),
        order: run.order,
        order_reason: String::new(),
        leader,
        leader_moves: u32::from(colours.until > Until::Ready && !led),
        steps,
        point_of_no_return,
        colours: Some(colours.clone()),
        waivers: run.waivers.clone(),
        config_changes: Vec::new(),
        client_impact: None,
        step_down_fallback: None,
        probe_seconds: None,
        uses_maintenance: false,
        cluster,
    }
}

/// A plan under construction.
struct Draft<'a> {
    run: &'a RunRecord,
    observed: &'a Observation,
    /// Whether the leader is already in the target StatefulSet: green, or blue in a rollback.
    led: bool,
    colours: &'a BlueGreenRun,
    replicas: Option<&'a Workload>,
    hook: Option<&'a PromotionHook>,
    cluster: &'a str,
    steps: Vec<PlanStep>,
    point_of_no_return: Option<usize>,
}

impl<'a> Draft<'a> {
    fn lock_and_record(&mut self) {
        if is_locked(self.run, self.observed) && is_recorded(self.run, self.observed) {
            return;
        }
        let resource = format!("openbaocluster/{}", self.cluster);
        let text = if cluster_satisfies(self.observed, |it| {
            it.is_locked_for_upgrade() && !it.is_paused()
        }) {
            "record the run, pause the operator and take over its operation lock"
        } else {
            "acquire the operation lock, record the run and pause the operator"
        };
        self.write(
            text,
            format!("{resource} status.operationLock, metadata.annotations, spec.paused"),
        );
    }

    fn add_upgrade(&mut self) {
        let run = self.run;
        let colours = self.colours;
        let resource = format!("openbaocluster/{}", self.cluster);
        let green = colours.green.statefulset(self.cluster);
        if !cluster_satisfies(self.observed, |cluster| is_declared(run, cluster)) {
            self.write(
                &Action::declare(run).to_string(),
                format!("{resource} spec.version, spec.image, status.blueGreen"),
            );
        }
        if !self.is_made(&green) {
            self.delete_leftover_claims();
            self.write(
                "clear the self-init configuration, so that green does not initialize a new \
                 cluster",
                format!("configmap/{}-config-init config.hcl", self.cluster),
            );
            let role = allow_labels(run, self.observed)
                .and(self.observed.cluster.known())
                .map_or_default(|it| format!("role/{} rules, ", ServerRole::name_for(it)));
            self.write(
                &format!("create green with {} non-voter pods", run.target.replicas),
                format!(
                    "{role}configmap/{}, statefulset/{green}",
                    colours.green.config_map(self.cluster)
                ),
            );
        }
        let sync = match colours.min_sync_s {
            0 => String::new(),
            seconds => format!(" for {seconds} s"),
        };
        if !self.led {
            self.add_step(format!(
                "wait until green has joined Raft and is in sync{sync}; the blue servers are \
                 unchanged up to this point"
            ));
        }
        if let Some(hook) = self.hook
            && colours.hook_passed_at.is_none()
        {
            let image = &hook.image;
            let limit = hook.timeout.as_secs();
            self.write(
                &format!("run the pre-promotion hook {image} (timeout {limit} s)"),
                format!("job/{}", HookJob::name_of(self.cluster)),
            );
        }
        if colours.until == Until::Ready {
            self.add_step("stop here with exit code 7; continue with `upgrade promote`".to_owned());
            return;
        }
        self.replicas("upgrade");
        if !self.led {
            self.cut_over();
        }
        self.write(
            "switch client traffic to green and demote the last blue voter",
            self.list_selectors(),
        );
        if colours.soak_s > 0 {
            self.add_step(format!(
                "monitor green for {} s (soak time)",
                colours.soak_s
            ));
        }
        if colours.until == Until::Cutover {
            self.add_step(
                "stop here with exit code 7; the blue servers keep running as non-voters"
                    .to_owned(),
            );
            return;
        }
        self.remove_blue();
    }

    fn remove_blue(&mut self) {
        let colours = self.colours;
        let blue = colours.blue.statefulset(self.cluster);
        let mut sets = self.observed.workloads();
        if sets.any(|set| set.name == blue && must_retain(colours, set)) {
            self.write(
                "set blue's claim retention policy to Retain, so that Kubernetes keeps its volumes",
                format!("statefulset/{blue} spec.persistentVolumeClaimRetentionPolicy"),
            );
        }
        let volumes = if colours.delete_blue_volumes {
            format!(
                " and delete its volumes: {}",
                names(self.volumes(|it| &it.blue_volumes))
            )
        } else {
            "; keep its volumes".to_owned()
        };
        self.write(
            &format!("remove blue from Raft, delete its pods{volumes}"),
            match colours.blue.controller_revision() {
                Some(_) => format!("statefulset/{blue}"),
                None => format!(
                    "statefulset/{blue}, configmap/{}",
                    colours.blue.config_map(self.cluster)
                ),
            },
        );
        self.write(
            "configure green's servers to join as voters; no pod restarts",
            format!(
                "configmap/{} config.hcl",
                colours.green.config_map(self.cluster)
            ),
        );
        self.rest();
    }

    fn cut_over(&mut self) {
        self.add_step(
            "promote the green servers to voters, then demote the blue standbys, confirming each \
             change"
                .to_owned(),
        );
        if is_one_way(&self.run.from, &self.run.target.version) {
            self.point_of_no_return = Some(self.steps.len());
        }
        self.add_step("step down the blue leader; only a green server can take over".to_owned());
    }

    fn list_selectors(&self) -> String {
        let parts = self.observed.colour_parts.known().and_then(Option::as_ref);
        let others = parts.into_iter().flat_map(|it| &it.other_services);
        let mut services = vec![format!("service/{}-public", self.cluster)];
        services.extend(others.map(|it| format!("service/{}", it.name)));
        format!("{} spec.selector", services.join(", "))
    }

    /// Whether the named StatefulSet exists and has at least one replica.
    fn is_made(&self, name: &str) -> bool {
        let mut sets = self.observed.workloads();
        sets.any(|set| set.name == name && set.replicas > 0)
    }

    fn add_rollback(&mut self) {
        let colours = self.colours;
        let green = colours.green.statefulset(self.cluster);
        let blue = colours.blue.statefulset(self.cluster);
        let image = &self.run.target.image;
        let mut sets = self.observed.workloads();
        if sets.any(|set| set.name == blue && !self.run.target.is_image(set.image.as_deref())) {
            self.write(
                &format!(
                    "restore the image {image} in blue's template, and replace any blue pod that \
                     restarted with another one"
                ),
                format!("statefulset/{blue} spec.template"),
            );
        }
        self.add_step(
            "if green has voters, make blue the voters again, confirming each change, and step \
             down the green leader"
                .to_owned(),
        );
        self.write(
            "switch client traffic back to blue, if necessary",
            self.list_selectors(),
        );
        self.replicas("roll back");
        self.write(
            &format!("set spec.version back to {}", self.run.target.version),
            format!("openbaocluster/{} spec.version, spec.image", self.cluster),
        );
        let config = colours.green.config_map(self.cluster);
        self.write(
            "remove green from Raft and delete its pods",
            format!("statefulset/{green}, configmap/{config}"),
        );
        let volumes = self.volumes(|parts| &parts.green_volumes).into_iter();
        let (created, kept): (Vec<_>, Vec<_>) =
            volumes.partition(|volume| volume.is_deletable(self.colours.kept_claims()));
        if !kept.is_empty() {
            self.add_step(format!(
                "keep the volume claims that this upgrade did not create: {}",
                names(kept)
            ));
        }
        self.delete_claims("green's", created);
        self.rest();
    }

    /// Adds the step that deletes the volume claims left by an earlier green StatefulSet. The step
    /// is added only if green now has no StatefulSet and no Raft member. In addition, either the
    /// user passed `--delete-leftover-volumes`, or the status shows that this upgrade created the
    /// claims.
    fn delete_leftover_claims(&mut self) {
        let green = &self.colours.green;
        let pods = green.pods(self.cluster, self.run.target.replicas);
        let members = self.observed.membership.known();
        let has_member = members.is_some_and(|it| pods.iter().any(|pod| it.peer(pod).is_some()));
        let status = self.observed.cluster.known();
        let status = status.and_then(|cluster| cluster.blue_green());
        let may_delete = self.colours.delete_leftover_volumes
            || self.colours.kept_claims().is_empty()
                && status.is_some_and(|it| it.has_deployed(green));
        if may_delete && !has_member && !self.observed.has_green(green) {
            self.delete_claims("the leftover", self.volumes(|parts| &parts.green_volumes));
        }
    }

    fn delete_claims(&mut self, which: &str, volumes: Vec<&Volume>) {
        if !volumes.is_empty() {
            self.write(
                &format!(
                    "delete {which} volume claims and their data: {}",
                    names(volumes)
                ),
                "persistentvolumeclaims".to_owned(),
            );
        }
    }

    /// The claims in the list that `of` selects, except those that are already being deleted.
    fn volumes(&self, of: fn(&ColourParts) -> &Vec<Volume>) -> Vec<&'a Volume> {
        let parts = self.observed.colour_parts.known().and_then(Option::as_ref);
        let volumes = parts.into_iter().flat_map(of);
        volumes.filter(|volume| !volume.terminating).collect()
    }

    fn replicas(&mut self, what: &str) {
        let Some(set) = self.replicas.filter(|set| set.replicas > 0) else {
            return;
        };
        let parts = self.observed.colour_parts.known().and_then(Option::as_ref);
        let config = parts.and_then(|it| it.replica_config.as_ref());
        let config = config.map_or_default(|it| format!("configmap/{} config.hcl, ", it.name));
        self.write(
            &format!("{what} the read replicas, one at a time ({})", set.replicas),
            format!(
                "{config}statefulset/{} spec.template, spec.updateStrategy",
                set.name
            ),
        );
    }

    fn rest(&mut self) {
        let resource = format!("openbaocluster/{}", self.cluster);
        let paused = self.run.paused_before.unwrap_or(false);
        self.write(
            "write the final status and return control to the operator",
            format!("{resource} status, metadata.managedFields, spec.paused={paused}"),
        );
    }

    fn add_step(&mut self, text: String) {
        self.steps.push(PlanStep::says(text));
    }

    fn write(&mut self, text: &str, writes: String) {
        self.steps.push(PlanStep::writing(text, writes));
    }
}

fn names(volumes: Vec<&Volume>) -> String {
    let names: Vec<&str> = volumes.into_iter().map(|it| it.name.as_str()).collect();
    names.join(", ")
}
