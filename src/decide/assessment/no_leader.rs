//! The problem of a cluster without a leader, and what to do first.

use jiff::SignedDuration;

use super::{servers::Context, unconfirmed};
use crate::{
    decide::facts::{absent_servers, held_back, members, server_log, unreached},
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId, Server},
        names::PodName,
        server::node::NodeView,
    },
};

/// The slowest election that was measured took 18.9 s (`docs/facts/openbao.md` O30).
const ELECTION: SignedDuration = SignedDuration::from_secs(20);

/// Whether a server cannot vote again without a repair, or without its node or volume.
pub(crate) const fn is_lost(condition: Option<ProblemId>) -> bool {
    use ProblemId::{Blocked, CorruptData, Empty, NodeLost, SeveralClusters, VolumeUnavailable};
    matches!(
        condition,
        Some(Blocked | CorruptData | Empty | NodeLost | SeveralClusters | VolumeUnavailable)
    )
}

impl Context<'_> {
    pub(super) fn no_leader(self, assessment: &Assessment) -> Option<Problem> {
        let health = Some(&assessment.health).filter(|it| it.is_down())?;
        let up = health.serving;
        let voters = health.voters;
        let quorum = health.quorum;
        let message = unconfirmed::doubt(assessment, self.observed).map_or_else(
            || {
                format!(
                    "no leader has a majority, so writes fail: {up} of {voters} voters are up, \
                     and quorum requires {quorum}"
                )
            },
            |why| format!("baoctl cannot confirm a leader: {why}"),
        );
        let problem = Problem::new(ProblemId::NoLeader, message);
        // No server can return until one of these is fixed, so advice about the servers would mislead.
        let causes = [
            ProblemId::ServiceMissing,
            ProblemId::UnusedClaims,
            ProblemId::StaleAddress,
            ProblemId::LoopbackAddress,
        ];
        if let Some(cause) = causes
            .into_iter()
            .find(|it| assessment.problem(*it).is_some())
            && (cause == ProblemId::UnusedClaims
                || !assessment.servers.iter().any(|it| is_lost(it.condition)))
        {
            let first = format!(
                "Fix the problem {} first. It does not mean that data is lost",
                cause.name()
            );
            return Some(problem.steps([NextStep::note(first)]));
        }
        if self.was_never_initialized() {
            return Some(Problem::new(
                ProblemId::NoLeader,
                "no server is initialized",
            ));
        }
        // A blue/green upgrade creates and removes its own servers, and an unreadable record could be one.
        let cluster = (self.observed.cluster.known())
            .filter(|it| it.run.known().is_some() && !members::are_changing(self.observed))
            .map(|it| &it.reference);
        if let Some(cluster) = cluster
            && self.is_deadlocked(assessment)
        {
            return Some(problem.steps([held_back::remedy(cluster)]));
        }
        let recovery = |description| {
            cluster.map(|it| NextStep::run(description, Command::baoctl("repair quorum", it)))
        };
        let unseen = unreached::possible_quorum(self.observed);
        Some(match (unseen, self.first_to_fix(assessment)) {
            (_, Some(pod)) => problem.steps([NextStep::note(format!(
                "Fix the problem of {pod} first. It does not mean that data is lost"
            ))]),
            (Some(why), _) => problem.steps([NextStep::note(format!(
                "The cluster may still accept writes: {why}. Check the connection to those pods \
                 before you change anything"
            ))]),
            _ if up < quorum => problem
                .steps([NextStep::note(if voters == 1 {
                    "Fix the problem of the only voter"
                } else {
                    "Bring the other voters back"
                })])
                .steps(recovery(
                    "If their data is lost, see what the remaining servers have",
                )),
            _ => {
                // Without a leader, it is unknown which of the running servers are voters.
                let has_lost = assessment.servers.iter().any(|it| is_lost(it.condition));
                let description = "If no leader is elected, a running server may lack its vote. \
                                   To see what each server has";
                self.no_election(problem, quorum, recovery(description).filter(|_| has_lost))
            }
        })
    }

    /// Puts the initialization before any other advice for a new release.
    pub(super) fn advise_initialization(self, assessment: &mut Assessment) {
        // The claims of other servers show that an earlier release had data.
        let has_claims =
            |set| !absent_servers::with_volumes(set, &self.evidence.inventory).is_empty();
        if !self.was_never_initialized()
            || self.observed.voters.known().is_some_and(has_claims)
            || assessment.problem(ProblemId::UnusedClaims).is_some()
        {
            return;
        }
        let step = "If the cluster is new, initialize its first server with `bao operator init`, \
                    and unseal it";
        let mut step = Some(NextStep::note(step));
        for problem in &mut assessment.problems {
            match problem.id {
                ProblemId::NoLeader => problem.next_steps.clear(),
                ProblemId::Empty => drop(problem.next_steps.splice(0..0, step.take())),
                _ => {}
            }
        }
    }

    /// Whether a release that has not changed since its installation has no data that a repair could find.
    fn was_never_initialized(self) -> bool {
        let is_empty = |name: PodName| match self.observed.pod(&name) {
            Some(_) => self
                .observed
                .node(&name)
                .and_then(|it| it.health.known())
                .is_some_and(|it| !it.initialized),
            None => !self.evidence.inventory.may_have_volume(&name),
        };
        self.observed.user_template().is_some_and(|set| {
            set.generation == 1 && !set.pods.is_empty() && set.pod_names().all(is_empty)
        })
    }

    /// Completes the problem of enough running voters that have not elected a leader. The `recovery`
    /// is suggested only once the election has failed.
    fn no_election(self, problem: Problem, quorum: usize, recovery: Option<NextStep>) -> Problem {
        let unsealed = self
            .observed
            .nodes
            .iter()
            .filter(|(_, it)| it.is_unsealed());
        let pods: Vec<&PodName> = unsealed.map(|(pod, _)| pod).collect();
        let start = |it: &&PodName| server_log::election_start(self.log(it), ELECTION);
        let mut since: Vec<_> = pods.iter().filter_map(start).collect();
        since.sort_unstable();
        // An election can succeed only once a quorum takes part.
        if (since.iter().take(quorum).next_back())
            .is_some_and(|it| self.observed.at.duration_since(*it) < ELECTION)
        {
            let wait =
                "An election has just begun, and can take 20 seconds. Run baoctl status again";
            return problem.steps([NextStep::note(wait)]);
        }
        let check = "The voters do not elect a leader. Fix the errors in their logs, and check \
                     that they can reach each other's cluster port. Restart no server until then";
        let errors = pods.iter().flat_map(|it| self.errors_of(it));
        problem
            .evidence(errors)
            .steps([NextStep::note(check)])
            .steps(recovery)
    }

    /// A server to fix before any recovery: one whose problem is known not to be in its data, or
    /// else one that could complete a quorum and is not known to be lost. The newest version comes
    /// first, because an older one may be unable to lead.
    fn first_to_fix(self, assessment: &Assessment) -> Option<PodName> {
        use ProblemId::{
            CannotLead, CertificateExpired, SealMigration, SealStalled, VolumeFull, Withheld,
        };
        let has_other_cause = |it: &&Server| {
            matches!(
                it.condition,
                Some(SealMigration | SealStalled | CertificateExpired | VolumeFull | CannotLead)
            ) || !is_lost(it.condition)
                && (self.origin(&it.pod).is_some() || self.is_starting(&it.pod))
        };
        let known = assessment.servers.iter().rev().filter(has_other_cause);
        if let Some(newest) = known.max_by_key(|it| self.observed.node(&it.pod)?.version()) {
            return Some(newest.pod.clone());
        }
        let is_down = |it: &&Server| {
            let is_intact = match self.observed.pod(&it.pod) {
                Some(pod) => !pod.terminating && !pod.ready || it.version.is_some(),
                None => self.evidence.inventory.may_have_volume(&it.pod),
            };
            it.condition.is_some()
                && (!is_lost(it.condition) || assessment.has_broken_volume(&it.pod))
                && !self
                    .observed
                    .node(&it.pod)
                    .is_some_and(NodeView::is_unsealed)
                && self.observed.possible_voters().any(|voter| voter == it.pod)
                && is_intact
        };
        let down: Vec<&Server> = assessment.servers.iter().filter(is_down).collect();
        let health = &assessment.health;
        let is_enough = (health.serving..=health.serving + down.len()).contains(&health.quorum)
            && health.serving < health.quorum;
        let first = down.iter().find(|it| it.condition != Some(Withheld));
        if !is_enough {
            return None;
        }
        first.map(|it| it.pod.clone())
    }

    /// Whether a pod with a claim waits for one that cannot become Ready without a repair.
    fn is_deadlocked(self, assessment: &Assessment) -> bool {
        let servers = || assessment.servers.iter();
        let mut holders = servers()
            .filter(|it| it.condition == Some(ProblemId::Withheld))
            .filter_map(|it| held_back::holder(&it.pod, self.observed));
        let needs_repair = |it: &Server| {
            is_lost(it.condition) && it.role != crate::model::assessment::Role::Foreign
                || matches!(
                    it.condition,
                    Some(ProblemId::VolumeFull | ProblemId::SealMigration)
                )
        };
        holders.any(|pod| servers().any(|it| it.pod == *pod && needs_repair(it)))
    }
}
