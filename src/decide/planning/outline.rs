//! Builds the plan shown to the user: the expected steps, in order. It is only a forecast, and the
//! run does not execute it.

use crate::{
    decide::{
        facts::{
            downtime, leadership, start_steps_done::cluster_satisfies,
            target_reached::asks_for_target, versions::is_one_way,
        },
        platform,
        preflight::{config::to_be_replaced, services::sent_to_sealed_pods},
        safety::{gates, irreversible},
        steps::{
            chart_partition, first_leader::runs_the_target, hung_step_down, next_pod::goes_first,
            order_choice::expected_moves,
        },
    },
    model::{
        config::server_config::changes,
        kubernetes::workload::{Pod, Workload},
        names::{ClusterRef, PodName, Pool},
        observation::Observation,
        run::{
            action::ReleaseBy,
            intent::Order,
            plan::{Plan, PlanStep},
            record::RunRecord,
        },
        survey::Survey,
    },
};

/// Lists what is left to do for a run.
pub(crate) fn outline(run: &RunRecord, survey: &Survey, order_reason: &str) -> Plan {
    let servers = survey.servers();
    let plan = platform::plan::outline(run, &survey.observed, order_reason);
    Plan {
        step_down_fallback: if plan.leader_moves > 0 {
            hung_step_down::in_plan(run, &survey.observed)
        } else {
            None
        },
        config_changes: changes(to_be_replaced(servers, run, &survey.observed)),
        client_impact: if downtime::is_unavoidable(run) {
            Some("the cluster has no quorum and serves no requests while a pod restarts".to_owned())
        } else {
            sent_to_sealed_pods(survey).or_else(|| {
                let impact = "as each server stops, requests to it can fail for a few seconds";
                run.kind().replaces_pods().then(|| impact.to_owned())
            })
        },
        ..plan
    }
}

/// A plan under construction.
pub(crate) struct Draft<'a> {
    pub(crate) run: &'a RunRecord,
    pub(crate) observed: &'a Observation,
    pub(crate) cluster: ClusterRef,
    leader: Option<&'a Pod>,
    pub(crate) steps: Vec<PlanStep>,
    point_of_no_return: Option<usize>,
}

impl<'a> Draft<'a> {
    pub(crate) fn new(run: &'a RunRecord, observed: &'a Observation) -> Self {
        let cluster = observed.cluster.known().map_or_else(
            || ClusterRef {
                namespace: String::new(),
                name: String::new(),
            },
            |cluster| cluster.reference.clone(),
        );
        Self {
            run,
            observed,
            cluster,
            leader: leadership::leader(observed).ok().map(|leader| leader.pod),
            steps: Vec::new(),
            point_of_no_return: None,
        }
    }

    pub(crate) fn into_plan(self, order_reason: &str) -> Plan {
        let Self {
            run,
            observed,
            leader,
            ..
        } = self;
        let has_passed_it = irreversible::find_lockout(&run.from, run, observed).is_some();
        let led_by_the_new = leader.is_some_and(|leader| self.is_done(leader));
        Plan {
            from: run.leaves().clone(),
            to: run.target.version.clone(),
            image: run.target.image.clone(),
            order: run.order,
            order_reason: order_reason.to_owned(),
            leader: leader.map(|leader| leader.pod.name.clone()),
            leader_moves: if led_by_the_new {
                0
            } else {
                let is_steered = leader.is_none() || self.leads_first();
                let order = if is_steered {
                    run.order
                } else {
                    Order::LeaderLast
                };
                let ordinal = leader.map(|leader| leader.ordinal);
                expected_moves(order, ordinal, run.target.replicas)
            },
            cluster: self.cluster,
            steps: self.steps,
            point_of_no_return: if has_passed_it {
                None
            } else {
                self.point_of_no_return
            },
            colours: None,
            waivers: run.waivers.clone(),
            config_changes: Vec::new(),
            client_impact: None,
            step_down_fallback: None,
            probe_seconds: None,
            uses_maintenance: false,
        }
    }

    /// Adds the replacement of every pod. `is_rendered` is set if the operator writes the template.
    pub(crate) fn replace_pods(&mut self, is_rendered: bool) {
        for kind in [Pool::ReadReplicas, Pool::Voters] {
            if let Some(workload) = self.observed.workload(kind).filter(|it| it.replicas > 0) {
                self.replace_pool(kind, workload, is_rendered);
            }
        }
    }

    fn descends(&self) -> bool {
        self.observed
            .voters
            .known()
            .is_some_and(|set| chart_partition::descends(self.run, set))
    }

    pub(crate) fn move_leader(&mut self) {
        if self.leads_first() && self.leader.is_some_and(|it| runs_the_target(self.run, it)) {
            self.add_step(
                "from here on, step down each server that leads when its turn comes".to_owned(),
            );
        } else if self.leads_first() {
            self.add_step(
                "move leadership to ordinal 0, using up to 4 step-downs 12 s apart".to_owned(),
            );
        }
    }

    pub(crate) fn snapshot(&mut self) {
        if let Some(file) = self.run.pending_snapshot() {
            self.add_step(format!("save a Raft snapshot to {file} and verify it"));
        }
    }

    /// Whether the run first moves leadership to ordinal 0, which reverse-ordinal order replaces
    /// last. Under the operator, that move happens only before the target is written to the spec
    /// or the template. Afterwards, the current leader keeps leading until it is the last old voter.
    fn leads_first(&self) -> bool {
        let run = self.run;
        if run.kind().has_user_template() {
            return self.descends()
                && self
                    .leader
                    .is_some_and(|it| it.ordinal != 0 && !self.is_done(it));
        }
        let voters = self.observed.workload(Pool::Voters);
        let is_set = voters.is_some_and(|voters| run.target.is_image(voters.image.as_deref()));
        run.order == Order::ReverseOrdinal
            && !is_set
            && !cluster_satisfies(self.observed, |cluster| asks_for_target(run, cluster))
            && self
                .leader
                .is_some_and(|leader| leader.ordinal != 0 && !runs_the_target(run, leader))
    }

    /// Whether a voter runs the target.
    fn is_done(&self, pod: &Pod) -> bool {
        let voters = self.observed.workload(Pool::Voters);
        voters.is_some_and(|voters| self.stays(pod, voters))
    }

    /// Whether the run leaves a pod in place because it already runs the target. In a rollback,
    /// that includes the pods that the upgrade never reached, because they match the template again
    /// once it is restored. This does not hold for a Helm chart cluster, whose template can have
    /// other pending changes that require replacing every pod.
    fn stays(&self, pod: &Pod, workload: &Workload) -> bool {
        let run = self.run;
        let is_set_back = run.abandoned.is_some()
            && !run.kind().has_user_template()
            && !run.target.is_image(workload.image.as_deref());
        gates::on_target(pod, workload, run, self.observed)
            || is_set_back && runs_the_target(run, pod)
    }

    /// The condition under which a pod is replaced, or an empty string if it is certain. In a
    /// rollback, a server that still runs the old version may match the template once that is
    /// restored, which cannot be known in advance.
    fn condition(&self, pod: &PodName, workload: &Workload) -> &'static str {
        let run = self.run;
        let health = self.observed.node(pod).and_then(|it| it.health.known());
        let is_old = health.and_then(|it| it.version.as_ref()) == Some(&run.target.version);
        if run.abandoned.is_some() && is_old && !run.target.is_image(workload.image.as_deref()) {
            " if it differs from the restored template"
        } else {
            ""
        }
    }

    fn replace_pool(&mut self, kind: Pool, workload: &Workload, is_rendered: bool) {
        let run = self.run;
        let statefulset = format!("statefulset/{}", workload.name);

        if !is_rendered && !run.target.is_image(workload.image.as_deref()) {
            self.write(
                &format!("set the image of the {kind}"),
                format!("{statefulset} spec.template image"),
            );
        }
        let alone = kind == Pool::Voters && workload.replicas == 1;
        let ordinals = self.ordinals(kind, workload);
        // A leader that already runs the target needs no step-down.
        let is_led_by_the_new = self.leader.is_some_and(|leader| self.is_done(leader));
        let last = if kind == Pool::Voters && !is_led_by_the_new {
            ordinals.last().copied()
        } else {
            None
        };
        for ordinal in ordinals {
            let pod = PodName::of(&workload.name, ordinal);
            let done = workload
                .pod(ordinal)
                .is_some_and(|pod| self.stays(pod, workload));
            if done {
                continue;
            }
            let condition = self.condition(&pod, workload);
            if workload.first_without_claim().is_some() && !alone {
                self.last_voter(&pod, alone, " if it leads");
            } else if last == Some(ordinal) {
                self.last_voter(&pod, alone, condition);
            }
            let is_pair = kind == Pool::Voters && workload.replicas == 2;
            if is_pair && !is_led_by_the_new && is_one_way(&run.from, &run.target.version) {
                // The restart forces an election, which the new server can win.
                self.point_of_no_return.get_or_insert(self.steps.len());
            }
            let downtime = if alone || is_pair {
                ": the cluster is down while it restarts"
            } else {
                ""
            };
            if self.run.cr_only {
                self.write(
                    &format!(
                        "clear the operator's failure status so that the operator replaces {pod}"
                    ),
                    format!("openbaocluster/{} status.upgrade", self.cluster.name),
                );
                continue;
            }
            let evicted = !self.descends() && kind == Pool::Voters && self.is_passed_over(ordinal);
            let is_deleted =
                !self.descends() && downtime::removal(run, self.observed) == ReleaseBy::Deletion;
            let budget = if is_deleted {
                self.observed.budget.as_ref()
            } else {
                None
            };
            let how = budget.map_or_else(String::new, |budget| {
                let name = &budget.name;
                format!(
                    "; delete the pod, because PodDisruptionBudget {name} never allows an eviction"
                )
            });
            self.steps.push(PlanStep {
                text: format!("replace {pod}{condition}{downtime}{how}"),
                writes: Some(if is_deleted {
                    format!("pod/{pod} deletion")
                } else if run.kind().only_evicts() && !self.descends() {
                    format!("pod/{pod} eviction")
                } else if evicted {
                    format!("pod/{pod} eviction, {statefulset} OnDelete until the pod is recreated")
                } else {
                    format!("{statefulset} partition {ordinal}")
                }),
                pod: Some(pod),
                pool: Some(kind),
                internal: false,
            });
        }
    }

    /// Whether a voter is replaced by eviction rather than by lowering the partition. While an old
    /// server leads, the partition must stay above the leader, so voters with lower ordinals are
    /// evicted.
    ///
    /// In an irreversible upgrade, that leader is evicted too, unless its ordinal is 0. A partition
    /// at its ordinal would let the upgraded pods below it be recreated on the old version.
    fn is_passed_over(&self, ordinal: u32) -> bool {
        let one_way = is_one_way(&self.run.from, &self.run.target.version);
        let passes = |leader: &&Pod| {
            ordinal < leader.ordinal || (one_way && ordinal == leader.ordinal && ordinal > 0)
        };
        let old = self.leader.filter(|leader| !self.is_done(leader));
        !self.leads_first() && old.as_ref().is_some_and(passes)
    }

    /// A pool's ordinals in replacement order. The expected leader comes last, unless the pods lack a claim.
    fn ordinals(&self, kind: Pool, workload: &Workload) -> Vec<u32> {
        let mut ordinals: Vec<u32> = (0..workload.replicas).rev().collect();
        let name = |ordinal| PodName::of(&workload.name, ordinal);
        ordinals
            .sort_by_key(|it| self.descends() || !goes_first(&name(*it), self.run, self.observed));
        if workload.first_without_claim().is_some() {
            ordinals.reverse();
        } else if let (Pool::Voters, Some(leader)) = (kind, self.leader) {
            let last = if self.leads_first() {
                0
            } else {
                leader.ordinal
            };
            ordinals.retain(|ordinal| *ordinal != last);
            ordinals.push(last);
        }
        ordinals
    }

    /// Marks the point of no return of an irreversible upgrade, and adds the step that moves
    /// leadership off the last old voter. A single server has no such step.
    fn last_voter(&mut self, pod: &PodName, alone: bool, condition: &str) {
        let one_way = is_one_way(&self.run.from, &self.run.target.version);
        if one_way {
            self.point_of_no_return.get_or_insert(self.steps.len());
        }
        if !alone {
            let forward = if one_way {
                "; this step is irreversible"
            } else {
                ""
            };
            let members = self.observed.membership.known();
            self.add_step(if members.is_some_and(|members| members.assumed) {
                format!("wait for another server to become leader when {pod} terminates{forward}")
            } else {
                format!(
                    "step down {pod}{condition}, wait for a new leader, then wait 12 s{forward}"
                )
            });
        }
    }

    pub(crate) fn add_step(&mut self, text: String) {
        self.steps.push(PlanStep::says(text));
    }

    pub(crate) fn write(&mut self, text: &str, writes: String) {
        self.steps.push(PlanStep::writing(text, writes));
    }
}
