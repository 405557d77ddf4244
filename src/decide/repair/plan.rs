//! Whether a repair may start, and its steps.

use super::{
    Removal, View, checks, held_back, joined, limits,
    loss::{self, Loss},
    new_volume, pins, resume,
    steps::{consequences, upload_steps},
    survivor,
};
use crate::{
    decide::{
        assessment::{has_data_of, ways_to_keep},
        facts::{cluster_ids, image_version, leadership, members, versions},
        run_choice::Refusal,
        safety::irreversible,
    },
    model::{
        assessment::{Assessment, ProblemId, Server},
        cluster::Cluster,
        command::Command,
        names::PodName,
        observation::Observation,
        raft::{Membership, quorum},
        repair::{Goal, Method, Repair, Request, Restart, SealKey, Step, Volume},
        server_config::ServerConfig,
        workload::{Pod, UpdateStrategy, Workload},
    },
};

const ACCEPT: &str =
    "If the other data is the right one, pass --accept-data-loss. The files are still set aside";

/// A repair that may start or continue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) repair: Repair,
    /// What the user should know before confirming.
    pub(crate) warnings: Vec<String>,
}

/// A plan, and the reasons why it may not start. They are collected, so that the user can remove
/// all of them before the next attempt.
pub(crate) struct Proposal {
    plan: Plan,
    obstacles: Vec<Refusal>,
}

impl Proposal {
    pub(crate) const fn repair(&mut self) -> &mut Repair {
        &mut self.plan.repair
    }

    pub(crate) fn accepted(self) -> Result<Plan, Refusal> {
        self.obstacles
            .into_iter()
            .reduce(Refusal::and)
            .map_or(Ok(self.plan), Err)
    }
}

/// Returns the ID of the OpenBao cluster whose data a new repair keeps. This matters when the
/// servers report different cluster IDs. Returns `None` for a restore or a cancellation, or if the
/// ID cannot be determined.
pub(crate) fn kept_cluster(
    request: &Request,
    observed: &Observation,
    whole: &Assessment,
) -> Option<String> {
    match &request.goal {
        Goal::Member { pod } => whole.original_id.clone().or_else(|| {
            let groups = cluster_ids::groups(observed).into_iter();
            let largest =
                groups.max_by_key(|(_, pods)| pods.iter().filter(|it| **it != pod).count());
            Some(largest?.0.to_owned()).filter(|_| request.options.accepts_data_loss)
        }),
        Goal::Quorum { survivor, .. } => {
            cluster_ids::of(observed.node(survivor)?).map(str::to_owned)
        }
        Goal::Restore { .. } | Goal::Start | Goal::Cancel => None,
    }
}

/// Plans a new repair, or continues or cancels the `stored` one. `cluster_id` is the result of
/// [`kept_cluster`].
pub(crate) fn propose(
    request: &Request,
    stored: Option<&Repair>,
    cluster_id: Option<String>,
    view: &View,
) -> Result<Proposal, Refusal> {
    let observed = &view.observed;
    let unknown = |why: Option<&str>| {
        Refusal::new(format!(
            "cannot read the cluster: {}",
            why.unwrap_or_default()
        ))
    };
    let cluster = observed
        .cluster
        .known()
        .ok_or_else(|| unknown(observed.cluster.unknown()))?;
    let set = observed
        .voters
        .known()
        .ok_or_else(|| unknown(observed.voters.unknown()))?;
    match stored {
        Some(stored)
            if request.goal == Goal::Cancel || resume::continues(stored, &request.goal) =>
        {
            let plan = resume::resumption(request, stored, cluster, set, view)?;
            return Ok(Proposal {
                plan,
                obstacles: Vec::new(),
            });
        }
        Some(stored) => return Err(Refusal::unfinished(stored, &cluster.reference)),
        None => checks::cluster(cluster, view)?,
    }
    let mut draft = Draft {
        request,
        view,
        cluster,
        set,
        volumes: Vec::new(),
        warnings: Vec::new(),
        obstacles: Vec::new(),
    };
    let steps = draft.steps(cluster_id.is_some());
    let mut steps = steps.map_err(|last| {
        draft
            .obstacles
            .drain(..)
            .rfold(last, |rest, it| it.and(rest))
    })?;
    let first = PodName::of(&set.name, 0);
    let empties_first = steps
        .iter()
        .any(|it| matches!(it, Step::Unblock { pod } | Step::Join { pod, .. } if *pod == first));
    if view.has_self_init.known() == Some(&true) && empties_first {
        steps.insert(0, Step::HideSelfInit);
        steps.push(Step::ShowSelfInit);
    }
    let newest = || {
        set.pods
            .iter()
            .max_by_key(|it| image_version::of_pod(it, observed))
    };
    let repair = Repair {
        id: request.id.clone(),
        user: request.user.clone(),
        started_at: request.at,
        goal: request.goal.clone(),
        file: request.snapshot.as_ref().map(|it| it.record.file.clone()),
        paused_before: cluster.spec.paused,
        cluster_id,
        image: (view.leader().or_else(newest)).and_then(|it| it.image.clone()),
        seal: pins::working_seal(&request.id, view),
        cancelled: None,
        pins: Some(pins::current(&request.id, set, view)),
        temporary_shares: None,
        survivor_index: match &request.goal {
            Goal::Quorum { survivor, lost } if !lost.is_empty() => view.last_index(survivor),
            _ => None,
        },
        volumes: draft.volumes,
        steps,
        done: 0,
        replacing: None,
        marker: None,
        backup_name: request.options.backup.clone(),
        backup: None,
        later_backups: Vec::new(),
        stale: Vec::new(),
    };
    draft.obstacles.extend(pins::node_ids(&repair, view).err());
    draft.warnings.extend(consequences(&repair, view));
    Ok(Proposal {
        plan: Plan {
            repair,
            warnings: draft.warnings,
        },
        obstacles: draft.obstacles,
    })
}

struct Draft<'a> {
    request: &'a Request,
    view: &'a View,
    cluster: &'a Cluster,
    set: &'a Workload,
    volumes: Vec<Volume>,
    obstacles: Vec<Refusal>,
    warnings: Vec<String>,
}

impl<'a> Draft<'a> {
    fn steps(&mut self, is_original_known: bool) -> Result<Vec<Step>, Refusal> {
        match &self.request.goal {
            Goal::Member { pod } => self.member(pod, is_original_known),
            Goal::Restore {
                method: Method::Running,
                ..
            } => self.restore(),
            Goal::Restore {
                method: Method::Reinitialize,
                ..
            } => self.reinitialize(),
            Goal::Quorum { survivor, lost } => self.quorum(survivor, lost),
            Goal::Start => self.start(),
            Goal::Cancel => Err(Refusal::new(
                "this cluster has no unfinished repair or restore",
            )),
        }
    }

    /// Notes a failed check that the rest of the plan does not depend on.
    fn check(&mut self, result: Result<(), Refusal>) {
        self.obstacles.extend(result.err());
    }

    fn known(&self, pod: &PodName) -> Result<(), Refusal> {
        let voters: Vec<PodName> = self.set.pod_names().collect();
        if voters.contains(pod) {
            return Ok(());
        }
        Err(Refusal::usage(format!(
            "{pod} is not one of the voters' pods: {}",
            joined(&voters)
        )))
    }

    fn status(&self, why: String) -> Refusal {
        Refusal::new(why).run(
            "To see the problems",
            Command::baoctl("status", &self.cluster.reference),
        )
    }

    /// Refuses the repair because it risks losing data. With `--accept-data-loss`, only adds a
    /// warning.
    fn risk(&mut self, why: String, remedy: Option<String>) {
        if self.request.options.accepts_data_loss {
            self.warnings.push(why);
            return;
        }
        let refusal = remedy.into_iter().fold(Refusal::new(why), Refusal::hint);
        self.obstacles.push(refusal.hint(ACCEPT));
    }

    /// Adds this pod's volume to the plan, and checks that its server may safely start empty.
    fn empties(&mut self, pod: &PodName) -> Result<(), Refusal> {
        self.volumes.push(checks::volume(pod, self.view)?);
        self.check(checks::starts_empty(pod, self.view, self.request));
        Ok(())
    }

    /// Like `empties`, and returns the step that takes the old data from a replaced member.
    fn clears(&mut self, pod: &PodName) -> Result<Step, Refusal> {
        self.empties(pod)?;
        let volume = checks::volume(pod, self.view)?;
        let Some(why) = new_volume::reason(&volume, self.request, self.view) else {
            return Ok(Step::SetAside { pod: pod.clone() });
        };
        let (step, warning) = new_volume::step(&volume, why, self.view)?;
        self.warnings.push(warning);
        Ok(step)
    }

    /// The steps that join `pods` to the cluster. A `blocked` pod is replaced first, which ends its
    /// restart backoff.
    fn rebuilds(&self, pods: &[PodName], blocked: &[PodName]) -> Vec<Step> {
        let mut steps = Vec::new();
        for pod in pods {
            if blocked.contains(pod) {
                steps.extend([Step::replace(pod), Step::Unblock { pod: pod.clone() }]);
            }
            steps.push(self.join(pod));
        }
        // Servers that need no request from baoctl can start together.
        if !self.set.ordered_ready && pods.iter().all(|it| self.view.joins_itself(it)) {
            steps.sort_by_key(|it| matches!(it, Step::Join { .. }));
        }
        steps
    }

    fn join(&self, pod: &PodName) -> Step {
        let view = self.view;
        // Keep a former non-voter as a non-voter if the cluster has at least three voters. Without
        // a leader, only the survivor's member list shows which servers those were.
        let had_no_vote = view.other_list.as_ref().is_some_and(|list| {
            list.voters().count() >= 3 && list.peer(pod).is_some_and(|it| !it.voter)
        });
        let is_voter = !had_no_vote && !members::is_spare(pod, &view.observed);
        Step::Join {
            pod: pod.clone(),
            is_voter,
        }
    }

    fn member(&mut self, pod: &PodName, is_original_known: bool) -> Result<Vec<Step>, Refusal> {
        self.known(pod)?;
        let view = self.view;
        if !is_original_known && !cluster_ids::groups(&view.observed).is_empty() {
            return Err(
                Refusal::new("it is unknown which servers have the original data")
                    .steps(ways_to_keep(&view.observed)),
            );
        }
        let leader = may_remove(pod, view).map_err(|why| self.status(why))?;
        if view.foreign.contains(pod) {
            self.warnings.push(format!("{pod} belongs to another cluster. What clients wrote to it is set aside, and not merged"));
        } else if !has_data_of(&leader.pod.name, pod, view.condition(pod), &view.observed)
            && !view.logs_membership()
        {
            let why =
                format!("the leader does not list {pod}, which may hold data that the others lack");
            self.risk(
                why,
                view.is_sealed(pod)
                    .then(|| format!("Unseal {pod}, so that baoctl can compare its Raft index")),
            );
        }
        if let Some(lower) = self
            .set
            .held_up_by(pod)
            .filter(|it| !view.foreign.contains(&it.pod.name))
        {
            let lower = &lower.pod.name;
            let why =
                format!("the StatefulSet would not recreate {pod} while {lower} is not Ready");
            return Err(self.status(why).hint(format!("Repair {lower} first")));
        }
        self.check(checks::rejoins(pod, leader, self.set, view));
        // An unfinished upgrade has checked its own change of the seal.
        if view.observed.recorded_run().is_none() {
            self.check(checks::keeps_seal(&leader.pod.name, view));
        }
        self.check(new_volume::check_nodes_off(&self.request.goal, view));
        let name = || pod.clone();
        let leave = if view.removal == Removal::Required {
            Step::RemovePeer { pod: name() }
        } else {
            self.warnings.push(format!("baoctl has no token that may remove {pod} from Raft, so it stays a member. Restart no other server until it has caught up"));
            Step::CatchUp { pod: name() }
        };
        // Nothing blocks a server on a new volume, so it must have left Raft before it starts.
        if let renew @ Step::Renew { .. } = self.clears(pod)? {
            return Ok(vec![leave, renew, self.join(pod)]);
        }
        // A blank server with `retry_join` could be removed while it joins.
        if view.blank.contains(pod) && !view.joins_itself(pod) {
            return Ok(vec![leave, self.join(pod)]);
        }
        // Stop the server before removing it from Raft, so that it can neither become the leader
        // nor join again in the meantime.
        Ok(vec![
            Step::SetAside { pod: name() },
            Step::replace(pod),
            leave,
            Step::Unblock { pod: name() },
            self.join(pod),
        ])
    }

    fn start(&mut self) -> Result<Vec<Step>, Refusal> {
        let (view, set) = (self.view, self.set);
        let pods: Vec<PodName> = set
            .pod_names()
            .filter(|pod| view.is_withheld(pod))
            .collect();
        if pods.is_empty() {
            return Err(self.status("the StatefulSet withholds no pod that has a claim".to_owned()));
        }
        for pod in &pods {
            self.check(checks::gets_template(pod, set));
            for other in set
                .pods
                .iter()
                .filter(|it| view.is_unsealed(&it.pod.name) || view.is_sealed(&it.pod.name))
            {
                self.check(checks::rejoins(pod, other, set, view));
            }
        }
        let image = set.image.as_deref().unwrap_or_default();
        self.warnings.push(format!("The servers start with {image}. If an older version wrote their data, that can upgrade it irreversibly"));
        Ok(vec![Step::Start { pods }])
    }

    /// The checks and the warning that both methods of restoring share.
    fn restores(&mut self, pods: &[PodName]) -> Result<(), Refusal> {
        let snapshot = self.request.snapshot.as_ref();
        let snapshot = snapshot.ok_or_else(|| Refusal::usage("no snapshot was given"))?;
        if let Some(lock) = &self.cluster.status.operation_lock {
            return Err(self.status(format!(
                "{} holds the operation lock for {}",
                lock.holder, lock.operation
            )));
        }
        if let Some(version) = self.cluster.operator_upgrade() {
            return Err(self.status(format!("the operator's upgrade to {version} is unfinished")));
        }
        for pod in pods {
            self.check(checks::snapshot_fits(
                pod,
                self.set,
                &snapshot.contents,
                self.view,
            ));
            self.check(checks::keeps_address(pod, self.view));
            if matches!(
                self.request.goal,
                Goal::Restore {
                    seal: SealKey::Same,
                    ..
                }
            ) && self.view.is_unsealed(pod)
            {
                self.check(checks::keeps_seal(pod, self.view).map_err(|it| it.hint("To restore a snapshot that needs the new settings, pass --different-seal-key")));
            }
        }
        let next = checks::next_version(self.set, self.view);
        if let Some((stored, next)) = snapshot.contents.version.as_ref().zip(next)
            && versions::is_one_way(stored, &next)
        {
            let why = format!(
                "the snapshot is from {stored}, and the pod template has {next}, which upgrades its data irreversibly"
            );
            if self.view.observed.recorded_run().is_some() {
                return Err(Refusal::new(why).hint(format!(
                    "To undo the unfinished upgrade, set the template's image to {stored} first"
                )));
            }
            // The operator rolls out a new image at once, and the old version cannot lead with the
            // current data.
            self.warnings.push(if self.cluster.chart.is_some() {
                format!("{why}. To return to {stored}, set that image first, and pass --reinitialize")
            } else {
                format!("{why}. To return to {stored}, restore into a new cluster as docs/snapshots.md describes. Do not lower this cluster's version, because no server could lead")
            });
        }
        match limits::check_liveness(self.request, self.view) {
            Ok(warning) => self.warnings.extend(warning),
            Err(refusal) => self.obstacles.push(refusal),
        }
        Ok(())
    }

    fn restore(&mut self) -> Result<Vec<Step>, Refusal> {
        let (view, pods): (_, Vec<PodName>) = (self.view, self.set.pod_names().collect());
        if view.observed.recorded_run().is_some() {
            return Err(self.status("an upgrade is unfinished".to_owned()));
        }
        let leader = may_upload(view).map_err(|why| {
            let hint = "Repair the servers first. To restore onto empty volumes instead, pass --reinitialize";
            self.status(why).hint(hint)
        })?;
        for pod in &pods {
            self.volumes.push(checks::volume(pod, view)?);
            self.check(checks::keeps_image(pod, leader, self.set).map_err(|it| {
                match self.cluster.chart {
                    Some(_) => {
                        it.hint("To return to an older version, pass --reinitialize instead")
                    }
                    None => it,
                }
            }));
        }
        self.restores(&pods)?;
        Ok(upload_steps(&leader.pod.name, view))
    }

    fn reinitialize(&mut self) -> Result<Vec<Step>, Refusal> {
        let (view, pods): (_, Vec<PodName>) = (self.view, self.set.pod_names().collect());
        let Some((first, others)) = pods.split_first() else {
            return Err(Refusal::new("the StatefulSet has no replicas"));
        };
        if matches!(
            self.set.strategy,
            UpdateStrategy::RollingUpdate { partition: 1.., .. }
        ) {
            return Err(self.status(
                "the StatefulSet's partition keeps some pods on another template".to_owned(),
            ));
        }
        if view.observed.recorded_run().is_some() {
            if self.cluster.chart.is_none() {
                return Err(self.status("an upgrade is unfinished".to_owned()));
            }
            self.warnings
                .push("The unfinished upgrade is discarded".to_owned());
        }
        self.check(checks::no_read_replicas(view));
        if let Some(node) = pods.iter().find_map(|pod| view.lost_node(pod)) {
            return Err(self
                .status(format!(
                    "node {node} is not Ready, so baoctl cannot set the data there aside"
                ))
                .hint("Repair that member first, or restore into a new release"));
        }
        pods.iter().try_for_each(|pod| self.empties(pod))?;
        self.restores(&pods)?;
        let image = self.set.image.as_deref().unwrap_or_default();
        self.warnings.push(format!(
            "The cluster is down until {first} serves the snapshot with {image}"
        ));
        let name = || first.clone();
        let save = view.leader().map(|it| Step::TrySave {
            pod: it.pod.name.clone(),
        });
        let mut steps = Vec::from_iter(save);
        // Stop all servers first, because an empty server would join any leader that still runs.
        steps.extend(pods.iter().map(|pod| Step::SetAside { pod: pod.clone() }));
        steps.extend([
            Step::Replace { pods: pods.clone() },
            Step::Unblock { pod: name() },
            Step::Bootstrap { pod: name() },
            // Restart the server after the restore. Until it restarts, it uses the Raft TLS key of
            // the temporary cluster that `Bootstrap` initialized.
            Step::replace(first),
            Step::Unseal { pod: name() },
        ]);
        steps.extend(self.rebuilds(others, others));
        steps.push(Step::Verify);
        Ok(steps)
    }

    /// The survivor's pod. Refuses if the cluster may have a leader, or if the survivor is
    /// missing or not unsealed.
    fn survivor(&self, name: &PodName) -> Result<&'a Pod, Refusal> {
        let view = self.view;
        survivor::check_lost(view).map_err(|it| self.status(it.message).steps(it.next_steps))?;
        let Some(pod) = view.observed.pod(name) else {
            return Err(match held_back::reason(name, &view.observed) {
                Some(why) => self
                    .status(why)
                    .steps([held_back::remedy(&self.cluster.reference)]),
                None => self.status(format!("pod {name} does not exist")),
            });
        };
        if view.index(name).is_none() || !view.is_unsealed(name) {
            let why = format!("{name} is not unsealed, so baoctl cannot tell what data it has");
            return Err(self.status(why));
        }
        Ok(pod)
    }

    fn quorum(&mut self, name: &PodName, lost: &[PodName]) -> Result<Vec<Step>, Refusal> {
        let view = self.view;
        lost.iter()
            .chain([name])
            .try_for_each(|pod| self.known(pod))?;
        let others: Vec<PodName> = self.set.pod_names().filter(|pod| pod != name).collect();
        if lost.contains(name) || others.iter().any(|pod| !lost.contains(pod)) {
            let why = format!(
                "--lost must name every other voter, because each is rebuilt from {name}: {}",
                joined(&others)
            );
            return Err(Refusal::usage(why));
        }
        if let Some(leader) = view
            .leader()
            .filter(|_| members::sole_loopback(&view.observed).is_some())
        {
            return self.readdress(leader);
        }
        let survivor = self.survivor(name)?;
        self.check(checks::no_read_replicas(view));
        self.check(new_volume::check_nodes_off(&self.request.goal, view));
        self.compare(name, &others);
        self.may_lead(survivor)?;
        self.volumes.push(checks::volume(name, view)?);
        self.check(checks::keeps_seal(name, view));
        let (mut blocked, mut renewals) = (Vec::new(), Vec::new());
        for pod in &others {
            self.check(checks::rejoins(pod, survivor, self.set, view));
            match self.clears(pod)? {
                Step::SetAside { pod } if view.blank.contains(&pod) => {}
                Step::SetAside { pod } => blocked.push(pod),
                step => renewals.push(step),
            }
        }
        let address = raft_address(survivor, view).ok_or_else(|| {
            Refusal::new(format!("the Raft address of {name} is unknown")).hint(
                "Pass a token from before the outage that can read sys/storage/raft/configuration",
            )
        })?;
        let mut steps = vec![Step::TrySave { pod: name.clone() }];
        // Stop the other servers first. If they returned, they could elect a leader with the old
        // data and depose the survivor.
        steps.extend(
            blocked
                .iter()
                .map(|pod| Step::SetAside { pod: pod.clone() }),
        );
        steps.extend((!blocked.is_empty()).then(|| Step::Replace {
            pods: blocked.clone(),
        }));
        steps.extend(renewals);
        steps.push(Step::Recover {
            pod: name.clone(),
            address,
        });
        steps.push(Step::Lead {
            pod: name.clone(),
            restart: Restart::Undecided,
        });
        steps.extend(self.rebuilds(&others, &blocked));
        steps.push(Step::Verify);
        Ok(steps)
    }

    /// Changes the address of the only server, for which Raft has no other way than a recovery.
    fn readdress(&mut self, leader: &Pod) -> Result<Vec<Step>, Refusal> {
        let (view, pod) = (self.view, &leader.pod.name);
        self.volumes.push(checks::volume(pod, view)?);
        self.check(checks::keeps_seal(pod, view));
        self.check(checks::keeps_address(pod, view));
        let server = view.server(pod);
        let address = server.and_then(|it| configured_address(&it.next)).filter(|it| !members::is_loopback(it)).ok_or_else(|| {
Refusal::new(format!("{pod} has no cluster address that other servers can reach")).run("Set cluster_addr to the pod's DNS name. In the Helm chart, remove server.ha.clusterAddr. Then run", self.request.command(&self.cluster.reference)) })?;
        let mut steps = vec![
            Step::TrySave { pod: pod.clone() },
            Step::Recover {
                pod: pod.clone(),
                address: address.to_owned(),
            },
            Step::Lead {
                pod: pod.clone(),
                restart: Restart::Undecided,
            },
        ];
        if server.and_then(|it| configured_address(it.running.as_ref()?)) != Some(address) {
            self.check(checks::keeps_image(pod, leader, self.set));
            steps.push(Step::replace(pod));
        }
        steps.push(Step::Verify);
        Ok(steps)
    }

    /// Refuses a survivor whose version can no longer become leader. Also refuses one that would
    /// make an upgrade irreversible by becoming leader, unless `--accept-data-loss` is set.
    fn may_lead(&mut self, survivor: &Pod) -> Result<(), Refusal> {
        let (observed, name) = (&self.view.observed, &survivor.pod.name);
        let Some(version) = image_version::of_pod(survivor, observed) else {
            return Ok(());
        };
        let run = observed.recorded_run();
        if let Some(newer) = run.and_then(|run| irreversible::shut_by(&version, run, observed)) {
            let why = format!("{name} runs {version}, which cannot lead since {newer} has led");
            return Err(Refusal::new(why).hint(format!(
                "Name a survivor that runs {newer}, or recreate {name} with that version"
            )));
        }
        let pods = self.set.pods.iter();
        let oldest = pods
            .filter_map(|it| image_version::of_pod(it, observed))
            .chain(run.map(|it| it.from.clone()))
            .min();
        match oldest.filter(|it| versions::is_one_way(it, &version)) {
            Some(oldest) if run.is_none_or(|run| irreversible::is_ahead(run, observed)) => self.risk(
                format!("{name} runs {version}, and once it leads, the cluster cannot return to {oldest}"),
                Some(format!("To keep that possibility, name a survivor that runs {oldest}")),
            ),
            _ => {} }
        Ok(())
    }

    /// Refuses the recovery if the survivor may lack data that another server has, or if enough
    /// voters are unsealed to elect a leader normally. With `--accept-data-loss`, only adds
    /// warnings.
    fn compare(&mut self, survivor: &PodName, lost: &[PodName]) {
        let view = self.view;
        let own = view.health(survivor).and_then(|it| it.cluster_id.as_ref());
        let is_only_cluster = view.foreign.is_empty() && view.observed.recorded_run().is_none();
        if !is_only_cluster && view.whole.original_id.as_ref() != own {
            self.risk(
                format!("{survivor} is not known to have the data of the original cluster"),
                None,
            );
        }
        for Loss { why, remedy, .. } in loss::by_choosing(survivor, lost, view) {
            self.risk(why, remedy);
        }
        for pod in lost.iter().filter(|pod| view.health(pod).is_none()) {
            self.warnings
                .push(match held_back::reason(pod, &view.observed) {
                    Some(why) => format!("{why}. Try `baoctl repair start` first"),
                    None => format!("{pod} may hold writes that {survivor} lacks"),
                });
        }
    }
}

fn configured_address(config: &ServerConfig) -> Option<&str> {
    let url = config.cluster_address.as_deref()?;
    let address = url
        .split_once("://")
        .map_or(url, |(_, rest)| rest)
        .trim_end_matches('/');
    Some(address).filter(|it| it.contains(':') && !it.contains(['$', '{']))
}

/// The Raft address that a server advertises now. Prefers the configuration, because the member
/// list can hold an outdated address.
fn raft_address(pod: &Pod, view: &View) -> Option<String> {
    let config = view
        .server(&pod.pod.name)
        .and_then(|it| it.running.as_ref());
    let listed = view.peer(&pod.pod.name).map(|peer| peer.address.as_str());
    match config.and_then(configured_address) {
        Some(address) if address.starts_with("POD_IP:") => {
            Some(address.replacen("POD_IP", pod.ip.as_ref()?, 1))
        }
        address => listed.or(address).map(str::to_owned),
    }
}

/// Returns the leader if `pod` may be removed: it is not the leader, and the other healthy,
/// caught-up voters form a quorum that includes the leader. Otherwise returns the reason.
pub(super) fn may_remove<'a>(pod: &PodName, view: &'a View) -> Result<&'a Pod, String> {
    let leader = view.leader().ok_or("the cluster has no leader")?;
    if leader.pod.name == *pod {
        return Err(format!(
            "{pod} is the leader; to move the leadership, run `bao operator step-down`"
        ));
    }
    if view.removal != Removal::Required {
        let mut others = view.assessment.servers.iter().filter(|it| {
            it.pod != *pod && view.observed.possible_voters().any(|voter| voter == it.pod)
        });
        if let Some(other) = others.find(|it| it.condition.is_some()) {
            return Err(format!(
                "{} is not healthy, so replacing {pod} needs a token that may remove it from Raft",
                other.pod
            ));
        }
        // A leader that lasts without this server has a quorum of others, whoever the voters are.
        let takes_no_part = !view.is_unsealed(pod) && !view.is_unreached(pod)
            || matches!(
                view.condition(pod),
                Some(ProblemId::NodeLost | ProblemId::VolumeFull | ProblemId::NotReplicating)
            );
        if view.observed.membership.unknown().is_some()
            && takes_no_part
            && leadership::followed(&view.observed).is_some()
        {
            return Ok(leader);
        }
    }
    if let Some(why) = view.observed.membership.unknown() {
        return Err(format!("cannot read the Raft configuration: {why}"));
    }
    // Count the voters in the Raft configuration, not the pods: after a recovery, there are fewer
    // voters than pods.
    let voters: Vec<_> = view
        .list()
        .into_iter()
        .flat_map(Membership::voters)
        .collect();
    let is_healthy = |server: &&Server| {
        server.pod != *pod
            && server.condition.is_none()
            && view.peer(&server.pod).is_some_and(|it| it.voter)
    };
    let healthy: Vec<&Server> = view.assessment.servers.iter().filter(is_healthy).collect();
    let quorum = quorum(voters.len());
    if healthy.len() < quorum || healthy.iter().all(|it| it.pod != leader.pod.name) {
        return Err(format!(
            "fewer than {quorum} voters other than {pod} are healthy and caught up"
        ));
    }
    Ok(leader)
}

/// Returns the leader if every server is healthy enough to receive the restored snapshot. Otherwise
/// returns the reason. A server that missed the snapshot could come back with the old data, and
/// with a Raft TLS key that the other servers no longer accept.
pub(super) fn may_upload(view: &View) -> Result<&Pod, String> {
    let mut problems = view.whole.problems.iter();
    match problems.find(|it| !it.pods.is_empty() && it.id != ProblemId::NonVoter) {
        Some(problem) => Err(problem.message.clone()),
        None => match view
            .whole
            .servers
            .iter()
            .find(|it| !view.is_unsealed(&it.pod))
        {
            Some(server) => Err(format!("{} does not respond", server.pod)),
            None => leadership::leader(&view.observed)
                .map(|it| it.pod)
                .map_err(|it| it.to_string()),
        },
    }
}
