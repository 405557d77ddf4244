//! The checks before a repair's first write.

use std::time::Duration;

use futures::future::join_all;

use super::{Failure, POLL, Repairer, helper::Job, inspect::Findings};
use crate::{
    decide::{
        repair::{
            Plan, Proposal, View, check_claim, check_standstill, check_supply, check_token,
            check_unchanged, has_restarting_voter, may_have_unseen_leader, propose, token_paths,
            volume_to_compare,
        },
        run_choice::Refusal,
    },
    engine::{Kube, lease::Ownership},
    model::{
        names::PodName,
        repair::{
            ClaimState, CurrentMounts, FileOperation, Goal, MountIds, OldClaim, Repair, Restart,
            Scan, Stage, Step, Volume,
        },
    },
    ports::{
        BaoNodes, Clock, Inspection, PortError, WriteMode,
        repair::{Deletion, RepairNodes, Signal},
    },
};

/// How long to watch whether the survivor of a quorum recovery still receives entries.
const STANDSTILL: Duration = Duration::from_secs(3);

/// How long a recovery waits for a restarting voter, before it asks for consent to give that voter up.
const RESTART: Duration = Duration::from_secs(20);

const DRY_RUN_ATTEMPTS: usize = 5;

/// Repeats a dry run if its object changed meanwhile, as the pod of a crashing server often does.
async fn retry_conflicts<T, F: Future<Output = Result<T, PortError>>>(
    mut request: impl FnMut() -> F,
) -> Result<T, PortError> {
    for _ in 1..DRY_RUN_ATTEMPTS {
        match request().await {
            Err(PortError::Conflict { .. }) => {}
            result => return result,
        }
    }
    request().await
}

pub(crate) struct Prepared {
    pub(crate) view: View,
    pub(crate) plan: Result<Plan, Failure>,
    /// The cluster already has a record of the repair.
    pub(crate) is_resumed: bool,
    /// What cannot be checked without a write.
    pub(crate) unchecked: Vec<String>,
}

impl<K: Kube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    /// Observes the cluster, plans the repair and checks the plan, without changing the cluster.
    pub(crate) async fn prepare(&self) -> Result<Prepared, PortError> {
        let began = self.clock.monotonic();
        let (view, mut proposal) = loop {
            let (view, proposal) = Box::pin(self.propose(self.found.take(), None)).await?;
            let is_new_recovery = matches!(self.settings.request.goal, Goal::Quorum { .. })
                && self.stored.borrow().is_none();
            if !is_new_recovery || !has_restarting_voter(&view) || self.since(began) > RESTART {
                break (view, proposal);
            }
            self.clock.sleep(POLL).await;
        };
        let is_resumed = self.stored.borrow().is_some();
        let findings = match &mut proposal {
            Ok(it) => Box::pin(self.check(it.repair(), &view, is_resumed)).await,
            Err(_) => Findings::default(),
        };
        let obstacles = findings.obstacles.into_iter();
        let plan = match proposal.and_then(Proposal::accepted) {
            Ok(mut plan) => {
                plan.warnings.extend(findings.warnings);
                obstacles.reduce(Failure::and).map_or(Ok(plan), Err)
            }
            Err(refusal) => Err(obstacles.fold(refusal.into(), Failure::and)),
        };
        Ok(Prepared {
            view,
            plan,
            is_resumed,
            unchecked: findings.unchecked,
        })
    }

    async fn propose(
        &self,
        scan: Option<Scan>,
        confirmed: Option<&Repair>,
    ) -> Result<(View, Result<Proposal, Refusal>), PortError> {
        let recorded = self.api(self.kube.recorded()).await?;
        self.run.replace(recorded.run);
        self.stored.replace(recorded.repair.clone());
        let stored = recorded.repair.as_ref();
        // After `helm upgrade`, only a server's container has the configuration that it runs.
        let (mut view, id) = Box::pin(self.survey(stored, Inspection::Containers)).await;
        if stored.is_none() {
            view.blank = self.blank_servers(&view).await?;
            // The first probe can have failed. Setting a blank server's files aside does no harm.
            view.blank
                .retain(|pod| confirmed.is_none_or(|it| it.ignores_files_of(pod)));
            if matches!(
                self.settings.request.goal,
                // `repair quorum` without a survivor has the goal `Cancel`.
                Goal::Quorum { .. } | Goal::Restore { .. } | Goal::Cancel
            ) {
                let servers = view.servers.known().map_or(&[][..], Vec::as_slice);
                view.replaced_key =
                    Box::pin(self.examiner().replaced_key(&view.observed, servers)).await;
            }
            if let Some(snapshot) = &self.settings.request.snapshot {
                view.current_mounts =
                    Box::pin(self.read_current_mounts(&snapshot.contents.mounts, &view)).await;
            }
            view.scan = match scan {
                None => Box::pin(self.scan_in_server(&view)).await,
                scan => scan,
            };
        }
        let mut plan = propose(self.settings.request, stored, id, &view);
        if let (Ok(plan), None) = (&mut plan, stored) {
            let planned = plan.repair().clone();
            for volume in plan
                .repair()
                .volumes
                .iter_mut()
                .filter(|it| !planned.ignores_files_of(&it.pod))
            {
                let claim = self.api(self.kube.claim(&volume.claim)).await?;
                if let Some(claim) = claim.filter(|it| it.state != ClaimState::Pending) {
                    volume.pin(claim);
                }
            }
        }
        Ok((view, plan))
    }

    /// Reads the mounts that show whether the cluster's data has the same origin as a snapshot with the
    /// `saved` ones. The search of a database is slow, so the leader is asked first.
    async fn read_current_mounts(&self, saved: &MountIds, view: &View) -> CurrentMounts {
        if saved.is_empty() {
            return CurrentMounts::Unknown("the snapshot does not show its mounts".to_owned());
        }
        // A known member list shows that this leader may receive the token.
        let listed = match (view.leader(), view.observed.membership.known()) {
            (Some(leader), Some(_)) => self.api(self.nodes.mount_ids(leader)).await.ok(),
            _ => None,
        };
        let listed = match listed {
            Some(listed) if listed.overlaps(saved) => return CurrentMounts::Listed(listed),
            listed => listed.filter(|it| !it.is_empty()),
        };
        let why = match volume_to_compare(view) {
            Some(volume) => match self.kube.stored_mounts(&volume).await {
                Ok(stored) => return CurrentMounts::Stored(stored),
                Err(error) => format!("cannot search the database of {}: {error}", volume.pod),
            },
            None => "no server with data responds".to_owned(),
        };
        listed.map_or(CurrentMounts::Unknown(why), CurrentMounts::Listed)
    }

    async fn check(&self, repair: &Repair, view: &View, is_resumed: bool) -> Findings {
        let began = self.clock.monotonic();
        let mut findings = Findings::default();
        if !self.settings.request.options.skips_unreachable {
            findings.obstacles = Box::pin(self.check_access(repair, view)).await;
        }
        Box::pin(self.check_new_claims(repair, view, &mut findings)).await;
        // The token may not be valid in the restored data, where no step needs it.
        let leader = view
            .leader()
            .and_then(|it| view.markers.get(&it.pod.name)?.known());
        let may_be_restored = repair.marker.is_some() && leader != Some(&true);
        if !may_be_restored {
            let failure = self.check_login(repair, view).await.err();
            findings
                .obstacles
                .extend(failure.map(|it| Failure::Login(Box::new(it))));
        }
        let will_upload = !may_be_restored
            && repair
                .remaining()
                .any(|it| matches!(it, Step::Upload | Step::Bootstrap { .. }));
        if repair.goal.scans_volume() {
            findings
                .unchecked
                .extend((!is_resumed && view.scan.is_none()).then(|| {
                    "which data the volume holds, its version, and the free disk space".to_owned()
                }));
        } else if !is_resumed || will_upload && !repair.reinitializes() {
            self.measure_volumes(repair, view, &mut findings).await;
        }
        if will_upload {
            if let Err(refusal) = self.measure_upload(view, &mut findings).await {
                findings.obstacles.push(refusal.into());
            }
            findings
                .unchecked
                .push("whether the seal has the snapshot's key".to_owned());
            findings.unchecked.push(
                "whether the servers have enough memory and temporary space for the snapshot"
                    .to_owned(),
            );
        }
        if repair.remaining().any(|it| it.changes_files_of().is_some()) {
            findings
                .unchecked
                .push("whether helper pods can start and change the volumes".to_owned());
        }
        findings
            .unchecked
            .push("the permission to take the Lease and store the record".to_owned());
        if !is_resumed && may_have_unseen_leader(repair, view) {
            self.clock
                .sleep(STANDSTILL.saturating_sub(self.since(began)))
                .await;
            let refusal = check_standstill(repair, &self.view(None).await).err();
            findings.obstacles.extend(refusal.map(Failure::from));
        }
        findings
    }

    /// Checks that new claims can be bound, while the servers still have their old ones.
    async fn check_new_claims(&self, repair: &Repair, view: &View, findings: &mut Findings) {
        let has_old = |old: &OldClaim| {
            let mut claims = view.inventory.all();
            claims.any(|(_, it)| it.uid == old.uid)
        };
        let pods = repair.remaining().filter_map(|step| match step {
            Step::Renew { pod, claims } if claims.iter().all(has_old) => Some(pod),
            _ => None,
        });
        let pods: Vec<&PodName> = pods.collect();
        if pods.is_empty() {
            return;
        }
        let Some(set) = view.observed.voters.known() else {
            return;
        };
        // The inventory has only the volumes of the servers that are down.
        let mut inventory = view.inventory.clone();
        let claims = pods.iter().filter_map(|it| view.claims_of(it)).flatten();
        for name in claims.filter_map(|it| it.volume.as_ref()) {
            let volume = self.api(self.kube.volume(name)).await.ok().flatten();
            inventory
                .volumes
                .extend(volume.map(|it| (name.clone(), it)));
        }
        let supply = self.api(self.kube.supply(&set.name)).await;
        match supply.map(|it| check_supply(&pods, &it, &inventory)) {
            Ok(Ok(warnings)) => findings.warnings.extend(warnings),
            Ok(Err(refusal)) => findings.obstacles.push(refusal.into()),
            Err(error) => findings.obstacles.push(error.into()),
        }
    }

    async fn check_login(&self, repair: &Repair, view: &View) -> Result<(), Failure> {
        let needed = token_paths(repair);
        if let Some(leader) = view.leader()
            && !needed.is_empty()
        {
            let paths: Vec<&str> = needed.iter().map(|(path, _)| *path).collect();
            let login = self.ports().nodes.login(leader, &paths).await?;
            // baoctl refuses to use a root token: `login` then succeeds with no capabilities, and
            // every other request fails. Report why the members could not be read, which is more
            // useful than a list of missing capabilities.
            if view.observed.membership.unknown().is_some() && login.capabilities.is_empty() {
                let pods: Vec<_> = view.observed.possible_voters().collect();
                self.ports().nodes.membership(leader, &pods).await?;
            }
            check_token(&login, &needed)?;
        }
        Ok(())
    }

    /// Dry-runs each kind of Kubernetes write that the remaining steps need, so that a missing
    /// permission does not stop the repair halfway.
    async fn check_access(&self, repair: &Repair, view: &View) -> Vec<Failure> {
        let deletes = repair.remaining().any(|it| {
            matches!(
                it,
                Step::Renew { .. }
                    | Step::Replace { .. }
                    | Step::RollingRestart
                    | Step::Revive { .. }
                    | Step::Migrate {
                        stage: Stage::Start | Stage::Serve | Stage::Return,
                        ..
                    }
            )
        });
        let mut all = Vec::new();
        if deletes {
            all.extend(self.check_deletion(view).await.err().map(Failure::from));
        }
        let volumes = repair.volumes.iter().filter(|volume| {
            repair
                .remaining()
                .take_while(|it| !it.renews(&volume.pod))
                .any(|it| it.changes_files_of() == Some(&volume.pod))
        });
        let helpers = join_all(volumes.map(|it| self.check_helper(it, repair, view))).await;
        // The helpers of all servers need the same permissions.
        all.extend(helpers.into_iter().find_map(Result::err));
        for step in repair.remaining() {
            all.extend(self.check_step(step, view).await.err());
        }
        all
    }

    /// Dry-runs the deletion of a server's pod.
    pub(crate) async fn check_deletion(&self, view: &View) -> Result<(), PortError> {
        match view.observed.workloads().flat_map(|set| &set.pods).next() {
            Some(pod) => {
                retry_conflicts(|| {
                    self.api(self.kube.delete_server(
                        &pod.pod,
                        Deletion::Graceful,
                        WriteMode::DryRun,
                    ))
                })
                .await
            }
            None => Ok(()),
        }
    }

    async fn check_helper(
        &self,
        volume: &Volume,
        repair: &Repair,
        view: &View,
    ) -> Result<(), Failure> {
        check_claim(
            volume,
            repair,
            self.api(self.kube.claim(&volume.claim))
                .await?
                .map(|it| it.state),
        )?;
        // The copy needs the largest pod, and only starts once the server has stopped.
        let is_copy_ahead = repair
            .remaining()
            .skip(1)
            .any(|it| it.is_stage(Stage::Copy));
        let operation = if is_copy_ahead {
            &FileOperation::ScanAsCopier
        } else {
            &FileOperation::Inspect
        };
        let job = Job {
            volume,
            operation,
            repair,
            view,
        };
        match self.start_helper(job, None, WriteMode::DryRun).await {
            // A conflict is harmless: it means that an interrupted attempt left its helper pod.
            Ok(()) | Err(PortError::Conflict { .. }) => Ok(()),
            Err(error) if is_copy_ahead && error.to_string().contains("quota") => {
                Err(Refusal::cannot_copy(&error.to_string()).into())
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn check_step(&self, step: &Step, view: &View) -> Result<(), Failure> {
        match step {
            Step::Start { pods } => {
                let missing = pods.iter().find(|it| view.observed.pod(it).is_none());
                if let Some((set, pod)) = view.observed.voters.known().zip(missing) {
                    self.api(self.kube.create_server(set, pod, WriteMode::DryRun))
                        .await?;
                }
            }
            Step::Renew { pod, .. } => {
                for claim in view.claims_of(pod).unwrap_or_default() {
                    retry_conflicts(|| self.api(self.kube.retire_claim(claim, WriteMode::DryRun)))
                        .await?;
                }
            }
            Step::HideSelfInit => {
                retry_conflicts(|| self.api(self.kube.hide_self_init(WriteMode::DryRun))).await?;
            }
            Step::Lead {
                pod,
                restart: Restart::Undecided,
            }
            | Step::Reload {
                pod,
                restart: Restart::Undecided,
            } if view.responds(pod) => {
                let probe = self.api(self.kube.signal(pod, Signal::Probe)).await;
                probe.map_err(|error| Refusal::cannot_signal(pod, &error.to_string()))?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Plans again while holding the Lease, and fails if the plan differs from the confirmed one.
    /// For a new repair, also inspects the volumes.
    pub(super) async fn begin(
        &self,
        confirmed: &Repair,
        lease: &Ownership,
    ) -> Result<Repair, Failure> {
        self.recall_helpers(confirmed, lease).await;
        let is_new_migration = confirmed.goal.scans_volume() && self.stored.borrow().is_none();
        let scan = if is_new_migration {
            Some(Box::pin(self.scan_in_helper(confirmed, lease)).await?)
        } else {
            None
        };
        let (view, proposal) = Box::pin(self.propose(scan, Some(confirmed))).await?;
        let is_resumed = self.stored.borrow().is_some();
        let mut repair = proposal?.accepted()?.repair;
        if confirmed.has_stage(Stage::Search) {
            self.found.replace(view.scan.clone());
        }
        check_unchanged(confirmed, &repair)?;
        if !is_resumed && !is_new_migration {
            check_standstill(confirmed, &view)?;
            let inspections = repair
                .volumes
                .iter()
                .map(|it| self.inspected(it, &repair, &view, lease));
            repair.volumes = join_all(inspections)
                .await
                .into_iter()
                .collect::<Result<_, _>>()?;
        }
        Ok(repair)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn a_dry_run_is_repeated_only_after_a_conflict_and_a_limited_number_of_times() {
        let conflict = PortError::Conflict {
            what: "pod prod-0".to_owned(),
        };
        let forbidden = PortError::Forbidden("pods".to_owned());
        let after = |error: &PortError, count| {
            let mut errors = std::iter::repeat_n(error.clone(), count);
            retry_conflicts(|| std::future::ready(errors.next().map_or(Ok(()), Err))).now_or_never()
        };
        assert_eq!(after(&conflict, DRY_RUN_ATTEMPTS - 1), Some(Ok(())));
        assert_eq!(after(&conflict, DRY_RUN_ATTEMPTS), Some(Err(conflict)));
        assert_eq!(after(&forbidden, 1), Some(Err(forbidden)));
    }
}
