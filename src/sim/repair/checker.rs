//! Checks the invariants of repairs (`docs/development/invariants.md`). It reads command lines, exit codes and
//! the actual state of the simulation, and shares no code with baoctl's rules.

use std::{collections::BTreeSet, fs, path::Path};

use super::{OLD_VERSION, PODS, claim_of};
use crate::sim::{
    servers::recovery::{Data, Incident},
    world::World,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Invariant {
    WritesKept,
    VersionKept,
    OldDataKept,
    QuorumKept,
    SuccessIsTrue,
    RepairFinishes,
    AdviceWorks,
    AdviceIsSafe,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Violation(pub(crate) Invariant, pub(crate) String);

fn require(holds: bool, invariant: Invariant, otherwise: &str) -> Result<(), Violation> {
    holds
        .then_some(())
        .ok_or_else(|| Violation(invariant, otherwise.to_owned()))
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent consents")]
pub(crate) struct Checker {
    command: Vec<String>,
    acknowledged: BTreeSet<u32>,
    /// The writes that were acknowledged since the last command began.
    recent: BTreeSet<u32>,
    /// The writes that restored data may lack, because the user requested that restore.
    replaced: BTreeSet<u32>,
    /// The writes that were acknowledged on restored data.
    after_restore: BTreeSet<u32>,
    /// Whether the user has accepted that the current repair's recovery loses writes.
    may_lose: bool,
    /// Whether a cancellation has taken `peers.json` back. baoctl cannot always rule out that the
    /// survivor is reading it, so the other voters may then stay blocked.
    has_withdrawn: bool,
    /// The remedy that would have made the current repair unnecessary, if it was not printed first.
    unmentioned_remedy: Option<&'static str>,
    /// The writes whose loss the user has accepted.
    abandoned: BTreeSet<u32>,
    /// The writes that may have arrived between a backup and the upload that follows it.
    unsaved: BTreeSet<u32>,
    /// Whether the user has requested a restore that has not been applied yet.
    may_restore: bool,
    /// Whether the user has accepted the new version, with a flag or in the plan of a new repair.
    pub(crate) may_upgrade: bool,
}

impl Checker {
    fn has(&self, word: &str) -> bool {
        self.command.iter().any(|it| it == word)
    }

    /// Records which risks the user accepts with this command line, such as data loss or a version
    /// change.
    pub(crate) fn before_command(
        &mut self,
        words: &[String],
        world: &mut World,
    ) -> Result<(), Violation> {
        self.read_history(world)?;
        self.command = words.to_vec();
        self.recent.clear();
        if self.has("quorum") {
            if world.repair_record().is_none() {
                // A cancellation does not revoke the consent for data that it could not bring back.
                if std::mem::take(&mut self.may_lose) {
                    self.abandoned
                        .extend(&self.acknowledged - &world.servers.attached_writes());
                }
                self.has_withdrawn = false;
                self.unmentioned_remedy = world.unmentioned_remedy();
            }
            self.may_lose |= self.has("--accept-data-loss");
        }
        self.may_upgrade |= self.has("--accept-new-version");
        self.may_restore |= self.has("restore")
            && (world.repair_record().is_none() || self.has("--accept-data-loss"));
        Ok(())
    }

    /// Checks the state after a command. `snapshots` is the directory with all snapshot files.
    pub(crate) fn after_command(
        &mut self,
        has_succeeded: bool,
        world: &mut World,
        snapshots: &Path,
    ) -> Result<(), Violation> {
        self.read_history(world)?;
        if self.has("--accept-data-loss") && self.has("cancel") && !world.repair.writes.is_empty() {
            self.abandoned.extend(&self.after_restore);
        }
        let mut writes = world.repair.writes.iter();
        self.has_withdrawn |= writes.any(|it| it.starts_with("withdraw-"));
        if let Some(write) = std::mem::take(&mut world.repair.disruptions).first() {
            require(
                !self.has("member"),
                Invariant::QuorumKept,
                &format!("the other voters had no quorum at {write}"),
            )?;
        }
        self.check_data(world, snapshots)?;
        if has_succeeded {
            self.check_success(world)
        } else {
            Ok(())
        }
    }

    fn read_history(&mut self, world: &mut World) -> Result<(), Violation> {
        for incident in world.servers.take_history() {
            match incident {
                Incident::Acknowledged {
                    write,
                    is_after_restore,
                } => {
                    self.acknowledged.insert(write);
                    self.recent.insert(write);
                    self.after_restore.extend(is_after_restore.then_some(write));
                }
                Incident::Recovered { kept } => self.recover(&kept, world)?,
                Incident::Restored => {
                    if std::mem::take(&mut self.may_restore) {
                        self.replaced.extend(&self.acknowledged);
                        self.unsaved.extend(&self.recent);
                    }
                }
                Incident::Unsealed { pod, release } => {
                    let is_excused =
                        self.may_upgrade || world.repair.starting_at_change.contains(&pod.as_str());
                    require(
                        is_excused || release.to_string() == OLD_VERSION,
                        Invariant::VersionKept,
                        &format!("{pod} was started with {release}"),
                    )?;
                }
                Incident::Deleted(file) => {
                    return Err(Violation(
                        Invariant::OldDataKept,
                        format!("{file} was deleted"),
                    ));
                }
                Incident::SplitBrain(pod) => {
                    return Err(Violation(
                        Invariant::QuorumKept,
                        format!(
                            "{pod} read peers.json although the other voters can elect a leader"
                        ),
                    ));
                }
            }
        }
        Ok(())
    }

    /// Consent covers one recovery, and only the writes that its survivor lacks at that moment.
    fn recover(&mut self, kept: &BTreeSet<u32>, world: &World) -> Result<(), Violation> {
        if !std::mem::take(&mut self.may_lose) {
            return Ok(());
        }
        let lost = &(&self.acknowledged - kept) - &self.abandoned;
        self.abandoned.extend(&lost);
        match self.unmentioned_remedy {
            Some(verb) if !lost.is_disjoint(&world.servers.stored_writes(true)) => Err(Violation(
                Invariant::WritesKept,
                format!("`kubectl {verb}` would have lost nothing, and was not printed first"),
            )),
            _ => Ok(()),
        }
    }

    pub(crate) fn check_data(
        &mut self,
        world: &mut World,
        snapshots: &Path,
    ) -> Result<(), Violation> {
        self.read_history(world)?;
        let mut stored = world.servers.stored_writes(false);
        // No repair can keep a write whose every copy is corrupt.
        let destroyed = &stored - &world.servers.stored_writes(true);
        for (_, data) in world.servers.live_data().filter(|it| it.1.has_clients) {
            let is_excused = |write| {
                self.abandoned.contains(write)
                    || destroyed.contains(write)
                    || data.restore != 0 && self.replaced.contains(write)
            };
            require(
                self.acknowledged.difference(&data.writes).all(is_excused),
                Invariant::WritesKept,
                "the live cluster lacks acknowledged writes",
            )?;
        }
        let files = fs::read_dir(snapshots).expect("a directory").flatten();
        stored.extend(
            files
                .filter_map(|it| Data::of_snapshot(&fs::read(it.path()).ok()?))
                .flat_map(|it| it.writes),
        );
        require(
            (&self.acknowledged - &stored).is_subset(&self.unsaved),
            Invariant::OldDataKept,
            "acknowledged writes are on no volume and in no snapshot",
        )?;
        let harmful = world.repair.advice.harmful.take();
        harmful.map_or(Ok(()), |why| Err(Violation(Invariant::AdviceIsSafe, why)))
    }

    fn check_success(&self, world: &World) -> Result<(), Violation> {
        require(
            world.repair_record().is_none(),
            Invariant::SuccessIsTrue,
            "the record remains",
        )?;
        if self.has("cancel") {
            let is_kept = self.has("--skip-unreachable")
                || self.has_withdrawn
                || !world.servers.needs_blocked_voters();
            return require(
                is_kept,
                Invariant::QuorumKept,
                "the cancellation left a voter blocked that would restore quorum",
            );
        }
        // baoctl cannot notice a failure that follows its last observation.
        // `repair start` leaves the broken server as it is.
        if world.repair.is_change_late || self.has("start") {
            return Ok(());
        }
        let pods: Vec<&str> = world
            .wanted_pods()
            .iter()
            .copied()
            .filter(|pod| !self.has("member") || self.has(pod))
            .collect();
        let data = world
            .common_data(&pods)
            .map_err(|why| Violation(Invariant::SuccessIsTrue, why))?;
        require(
            !self.has("restore") || data.restore != 0,
            Invariant::SuccessIsTrue,
            "the snapshot was not restored",
        )
    }
}

impl World {
    /// Returns the users' data if all of `pods` serve it.
    pub(super) fn common_data(&self, pods: &[&str]) -> Result<&Data, String> {
        let mut live = self.servers.live_data();
        let (leader, data) = live
            .find(|it| it.1.has_clients)
            .ok_or("no leader serves the users' data")?;
        for pod in pods {
            self.servers
                .serves_with(pod, leader)
                .map_err(|why| format!("{pod} {why}"))?;
        }
        Ok(data)
    }

    /// Checks that all servers are Ready voters with the same data, and that no repair remains.
    pub(crate) fn check_health(&self) -> Result<(), String> {
        self.common_data(self.wanted_pods())?;
        let is_deleted = |pod: &&str| {
            let claim = self.kubernetes.object(&claim_of(pod));
            claim.is_some_and(|it| it["metadata"]["deletionTimestamp"].is_string())
        };
        let ready = self
            .kubernetes
            .pods_of("prod")
            .filter(|it| it.ready && !it.terminating);
        let problem = if ready.count() < self.wanted_pods().len() {
            "a pod is not Ready"
        } else if PODS.iter().any(is_deleted) {
            "a claim is Terminating"
        } else if self.repair_record().is_some() {
            "a repair is unfinished"
        } else if self
            .resource()
            .is_some_and(|it| it["spec"]["paused"] == true)
        {
            "the operator is paused"
        } else {
            return Ok(());
        };
        Err(problem.to_owned())
    }
}
