//! The plans of both methods of restoring.

use super::Draft;
use crate::{
    decide::{
        facts::{leadership, versions},
        repair::{
            View, checks, limits,
            origin::{self, Origin},
            steps::upload_steps,
        },
        run_choice::Refusal,
    },
    model::{
        advice::next_step::NextStep,
        assessment::{Problem, ProblemId},
        kubernetes::{
            chart_hold::{ALL_PODS, switch_to_on_delete},
            workload::Pod,
        },
        names::PodName,
        repair::{Contents, Goal, SealKey, Step},
    },
};

impl Draft<'_> {
    /// The checks and the warning that both methods of restoring share.
    fn restores(&mut self, pods: &[PodName]) -> Result<(), Refusal> {
        let snapshot = self.request.snapshot.as_ref();
        let snapshot = snapshot.ok_or_else(|| Refusal::usage("no snapshot was given"))?;
        if let Some(lock) = self.cluster.lock() {
            return Err(self.status(format!(
                "{} holds the operation lock for {}",
                lock.holder, lock.operation
            )));
        }
        if let Some(version) = self.cluster.operator_upgrade() {
            return Err(self.status(format!("the operator's upgrade to {version} is unfinished")));
        }
        self.check_origin(&snapshot.contents);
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
                self.check(checks::keeps_seal(pod, self.view).map_err(|it| {
                    it.hint(
                        "To restore a snapshot that needs the new settings, pass \
                         --different-seal-key",
                    )
                }));
            }
        }
        let next = checks::next_version(self.set, self.view);
        if let Some((stored, next)) = snapshot.contents.version.as_ref().zip(next)
            && versions::is_one_way(stored, &next)
        {
            let why = format!(
                "the snapshot is from {stored}, and the pod template has {next}, which upgrades \
                 its data irreversibly"
            );
            if self.view.observed.recorded_run().is_some() {
                return Err(Refusal::new(why).hint(format!(
                    "To undo the unfinished upgrade, set the template's image to {stored} first"
                )));
            }
            // The operator rolls out a new image at once, and the old version cannot lead with the
            // current data.
            self.warnings.push(if self.cluster.has_user_template() {
                format!(
                    "{why}. To return to {stored}, set that image first, and pass --reinitialize"
                )
            } else {
                format!(
                    "{why}. To return to {stored}, restore into a new cluster as \
                     docs/guides/snapshots.md describes. Do not lower this cluster's version, \
                     because no server could lead"
                )
            });
        }
        match limits::check_liveness(self.request, self.view) {
            Ok(warning) => self.warnings.extend(warning),
            Err(refusal) => self.obstacles.push(refusal),
        }
        Ok(())
    }

    /// Says whose data the snapshot has, and asks for a statement if it may replace another cluster's.
    fn check_origin(&mut self, snapshot: &Contents) {
        let cluster = &self.cluster.reference;
        let source = origin::describe(snapshot);
        let why = match origin::of(snapshot, self.view) {
            Origin::Own => return,
            Origin::Unneeded => {
                self.warnings.push(format!(
                    "The snapshot is from {source}. {cluster} has no data of its own yet"
                ));
                return;
            }
            // The cluster is down, and its files are kept.
            Origin::Unknown(why) if self.view.leader().is_none() => {
                self.warnings.push(format!(
                    "The snapshot is from {source}. baoctl cannot tell whether that is {cluster}: \
                     {why}"
                ));
                return;
            }
            Origin::Unknown(why) => format!(
                "the snapshot would replace all data of {cluster}, but may be another cluster's: \
                 {why}. It is from {source}"
            ),
            Origin::Foreign(evidence) => format!(
                "the snapshot would replace all data of {cluster} with another cluster's: \
                 {evidence}. It is from {source}"
            ),
        };
        self.has_foreign_snapshot = true;
        let options = &self.request.options;
        if options.accepts_data_loss || options.is_prompted {
            self.warnings.push(why);
            return;
        }
        self.obstacles.push(
            Refusal::new(why)
                .hint(
                    "Check the context, the namespace and the file, and pass a snapshot of this \
                     cluster",
                )
                .run(
                    format!("Only to give up the data of {cluster} for that of the snapshot"),
                    self.request.command(cluster).arg("--accept-data-loss"),
                ),
        );
    }

    pub(super) fn restore(&mut self) -> Result<Vec<Step>, Refusal> {
        let (view, pods): (_, Vec<PodName>) = (self.view, self.set.pod_names().collect());
        if view.observed.recorded_run().is_some() {
            return Err(self.status("an upgrade is unfinished".to_owned()));
        }
        let leader = may_upload(view).map_err(|why| {
            let mut problems = view.whole.problems.iter();
            if let Some(problem) = problems.find(|it| it.id == ProblemId::ClaimDeleting) {
                return Refusal::new(&problem.message).steps(problem.next_steps.clone());
            }
            let hint = "Repair the servers first. To restore onto empty volumes instead, pass \
                        --reinitialize";
            self.status(why).hint(hint)
        })?;
        for pod in &pods {
            self.volumes.push(checks::volume(pod, view)?);
            self.check(
                checks::keeps_image(pod, leader, self.set, view).map_err(|it| {
                    let hint = "To return to an older version, pass --reinitialize instead";
                    it.steps(
                        self.cluster
                            .has_user_template()
                            .then(|| NextStep::note(hint)),
                    )
                }),
            );
        }
        self.restores(&pods)?;
        Ok(upload_steps(&leader.pod.name, view))
    }

    pub(super) fn reinitialize(&mut self) -> Result<Vec<Step>, Refusal> {
        let (view, pods): (_, Vec<PodName>) = (self.view, self.set.pod_names().collect());
        let Some((first, others)) = pods.split_first() else {
            return Err(Refusal::new("the StatefulSet has no replicas"));
        };
        let is_reconciled = self.cluster.is_reconciled();
        // The operator also adds servers under a partition, and removes it only after they are Ready.
        let is_harmless = (is_reconciled || self.set.partition() == Some(ALL_PODS))
            && !self.set.withholds_template();
        if self.set.partition() > Some(0) && !is_harmless {
            let why = "the StatefulSet's partition keeps some pods on another template".to_owned();
            return Err(if is_reconciled {
                self.status(why)
            } else {
                Refusal::new(why)
                    .steps([switch_to_on_delete(&self.cluster.reference)])
                    .hint("Then run this command again")
            });
        }
        if view.observed.recorded_run().is_some() {
            if is_reconciled {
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
        let fence = self.fence_absent(first)?;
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
        steps.extend(fence.block);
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
        steps.extend(fence.release);
        steps.push(Step::Verify);
        Ok(steps)
    }
}

/// Returns the leader if every server is healthy enough to receive the restored snapshot. Otherwise
/// returns the reason. A server that missed the snapshot could come back with the old data, and
/// with a Raft TLS key that the other servers no longer accept.
pub(in crate::decide::repair) fn may_upload(view: &View) -> Result<&Pod, String> {
    let mut problems = view.whole.problems.iter();
    let is_obstacle = |it: &&Problem| {
        !it.pods.is_empty() && it.id != ProblemId::NonVoter || it.id == ProblemId::VoterWithoutPod
    };
    match problems.find(is_obstacle) {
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
