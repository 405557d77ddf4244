//! Reads the facts from which `decide` chooses a command's next work.

use jiff::Timestamp;

use super::{
    first_observation::FirstObservation,
    pending::{self, Comparison},
};
use crate::{
    bao::Transport,
    commands::connect::{
        first_reads::{PATIENCE, PAUSE},
        session::{KubeSession, Session},
    },
    decide::{
        assessment::assess,
        facts::{cure, data_version},
        run_choice::{
            next::next_work,
            unattended,
            work::{Aim, Facts, Purpose, Refused, Run, Work},
        },
    },
    engine::{
        Events,
        data_version::in_containers,
        examine::Occasion,
        unrecorded::{self, Failure},
    },
    error::Error,
    model::{
        config::{pending_change::Pending, server_config::Server},
        evidence::{Evidence, VolumeVersion},
        fact::Fact,
    },
    ports::{Clock, Inspection, Leases as _},
};

pub(crate) struct Reading {
    pub(crate) first: FirstObservation,
    pub(crate) evidence: Evidence,
    /// The configuration with which the pods were compared, if they were.
    pub(crate) compared: Option<Vec<Server>>,

    released_at: Option<Timestamp>,
}

impl Reading {
    pub(crate) fn new(first: FirstObservation, comparison: Comparison) -> Self {
        Self {
            first,
            evidence: Evidence {
                pending: comparison.pending,
                ..Evidence::unread()
            },
            compared: comparison.servers,

            released_at: None,
        }
    }

    /// `proposed` is the pending change of a proposal, which `first` has in place of the live template.
    pub(crate) async fn take<T: Transport, C: Clock + Clone + 'static>(
        session: &Session<T, C>,
        first: FirstObservation,
        aim: Aim<'_>,
        proposed: Option<Comparison>,
    ) -> Result<Self, Error> {
        let mut reading = Self::new(first, Pending::NotRead.into());
        Box::pin(reading.settle(session, aim)).await?;
        Box::pin(reading.read(session, aim, proposed)).await?;
        Ok(reading)
    }

    /// Reads the evidence on which the choice of a command with this aim can depend.
    pub(crate) async fn read<T: Transport, C: Clock + Clone + 'static>(
        &mut self,
        session: &Session<T, C>,
        aim: Aim<'_>,
        proposed: Option<Comparison>,
    ) -> Result<(), Error> {
        if aim.policy.is_unattended()
            && unattended::work_of_a_person(aim.policy, self.facts()).is_some()
        {
            return Ok(());
        }
        if aim.heeds_halt() {
            Box::pin(self.read_release_and_lease(&session.kubernetes)).await?;
        }
        let proposed_change = proposed.as_ref().map(|it| &it.pending);
        let has_cure = Box::pin(self.examine(session, proposed_change)).await;
        let comparison = match proposed {
            Some(comparison) => comparison,
            None if has_cure => return Ok(()),
            None => Box::pin(pending::read_for(&session.kubernetes, &self.first, aim)).await?,
        };
        self.evidence.pending = comparison.pending;
        self.compared = comparison.servers;
        Ok(())
    }

    /// The servers whose configuration has been read.
    pub(crate) fn servers(&self) -> &[Server] {
        self.compared.as_deref().unwrap_or(self.evidence.servers())
    }

    pub(crate) fn next_work(&self, aim: Aim<'_>) -> Result<Work, Refused> {
        next_work(aim, self.facts())
    }

    pub(crate) fn facts(&self) -> Facts<'_> {
        Facts {
            beginning: self.first.beginning(),
            evidence: &self.evidence,

            released_at: self.released_at,
        }
    }

    /// Waits for the pods whose state is about to change.
    async fn settle<T: Transport, C: Clock + Clone + 'static>(
        &mut self,
        session: &Session<T, C>,
        aim: Aim<'_>,
    ) -> Result<(), Error> {
        let kubernetes = &session.kubernetes;
        let clock = &kubernetes.clock;
        let began = kubernetes.clock.monotonic();
        loop {
            let first = &self.first;

            let waited = clock.monotonic().saturating_sub(began);
            let is_settling = aim.policy.is_unattended()
                && waited < unattended::SETTLES.unsigned_abs()
                && unattended::is_settling(&first.observed)
                && unattended::work_of_a_person(aim.policy, self.facts()).is_none()
                && !first.cluster.has_unfinished_repair();
            let is_curing = first.observed.recorded_cure().is_some()
                && aim.purpose != Purpose::CheckProposal
                && waited < PATIENCE
                && cure::is_undecided(&cure::without_its_record(&first.observed));
            if !is_settling && !is_curing {
                return Ok(());
            }
            clock.sleep(PAUSE).await;
            let run_id = std::mem::take(&mut self.first.run_id);
            self.first = Box::pin(FirstObservation::take(session, "")).await?;
            self.first.run_id = run_id;
        }
    }

    async fn read_release_and_lease<C: Clock + Clone + 'static>(
        &mut self,
        kubernetes: &KubeSession<C>,
    ) -> Result<(), Error> {
        let kube = &kubernetes.kube;
        let observed = &self.first.observed;
        if let Some((cluster, set)) = observed.with_user_template().zip(observed.voters.known()) {
            let read = || kube.read_servers_with(cluster, set, Inspection::Objects, None);
            let servers = Box::pin(kubernetes.first_reads.read(&kubernetes.clock, read)).await?;
            self.evidence.configuration = Fact::Known(servers);
        }
        if observed.recorded_run().is_some() {
            let lease = kubernetes.with_deadlines().lease().await?;
            self.released_at = lease
                .filter(|it| it.holder.is_none())
                .and_then(|it| it.renewed_at);
        }
        Ok(())
    }

    /// Reads why servers do not serve, if there are any. Returns whether one is to be cured.
    async fn examine<T: Transport, C: Clock + 'static>(
        &mut self,
        session: &Session<T, C>,
        proposed: Option<&Pending>,
    ) -> bool {
        let examiner = session.examiner();
        let observed = &*cure::without_its_record(&self.first.observed);
        if cure::suspects(observed).next().is_none() {
            return false;
        }
        let mut evidence = examiner.examine(observed, Occasion::Report).await;
        if let Some(pending) = proposed {
            evidence.pending = pending.clone();
        }
        let has_cure = !assess(observed, &evidence).to_cure.is_empty();
        if matches!(evidence.pending, Pending::Compared(_)) {
            self.compared = evidence.configuration.known().cloned();
        }
        if evidence.configuration.known().is_none() {
            evidence.configuration = self.evidence.configuration.clone();
        }
        self.evidence = evidence;
        has_cure
    }

    /// Whether only a volume can show the version from which this run starts.
    pub(crate) fn lacks_data_version(&self, run: &Run) -> bool {
        run.record.is_cure()
            && !run.resumed
            && data_version::of_leader(&self.first.observed).is_none()
            && self.evidence.volume_version == VolumeVersion::NotRead
    }

    /// Reads the volumes of a cure's pods. For a container that does not run, that needs a helper pod.
    pub(crate) async fn read_volumes<T: Transport, C: Clock + 'static>(
        &mut self,
        session: &Session<T, C>,
        process: (&Events, &str),
        run: &Run,
    ) -> Result<(), Failure> {
        let kube = session.kubernetes.kube.as_ref();
        let first = &self.first;
        let clock = &session.kubernetes.clock;
        let servers = self.evidence.servers();
        let found = Box::pin(in_containers(kube, clock, &first.observed, servers)).await;
        self.evidence.volume_version = match (found, first.observed.voters.known()) {
            (Some(version), _) => VolumeVersion::Known(version),
            (None, None) => VolumeVersion::Unreadable,
            (None, Some(set)) => {
                let own: Vec<_> = servers
                    .iter()
                    .filter(|it| run.record.cures.contains(&it.pod))
                    .collect();
                let seen = (&first.cluster, &*run.record);
                Box::pin(unrecorded::read_volumes(
                    (session.ports(), kube),
                    process,
                    seen,
                    set,
                    &own,
                ))
                .await?
            }
        };
        Ok(())
    }
}
