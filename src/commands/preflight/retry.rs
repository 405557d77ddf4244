//! Decides whether preflight repeats the checks that it could not evaluate, or that a starting pod fails.

use std::time::Duration;

use crate::{
    commands::connect::first_reads::PAUSE,
    decide::{
        facts::{leadership, pod_failure},
        preflight::only_unknown,
    },
    model::{
        check::{CheckId, Excuse, finding::Finding},
        explanation::Cause,
        observation::Observation,
        server::connection_failure::ConnectionFailure,
        survey::Survey,
    },
    ports::Clock,
};

/// Stop retrying after this many consecutive evaluations in which a refused OpenBao login is the
/// only problem. A Kubernetes API server that has just started can make a login fail briefly. If
/// the API server keeps serving all other requests, the refusal has another cause.
const REFUSED_LOGINS: u32 = 3;

/// How many times longer to wait if a pod is starting.
const STARTS: u32 = 3;

/// How long a server may need to catch up once its pod has started, and how long an election may take.
const CATCH_UP: Duration = Duration::from_secs(15);

pub(super) struct Retry<'a, C> {
    clock: &'a C,
    began: Duration,
    patience: Duration,
    /// When a pod was last seen starting.
    started: Option<Duration>,
    /// The highest number of pods so far, and when it was reached. A scale-up adds one after another.
    grown: (usize, Duration),
    refused_logins: u32,
}

impl<'a, C: Clock> Retry<'a, C> {
    pub(super) fn new(clock: &'a C, patience: Duration) -> Self {
        Self {
            clock,
            began: clock.monotonic(),
            patience,
            started: None,
            grown: (0, Duration::ZERO),
            refused_logins: 0,
        }
    }

    /// Returns whether to evaluate the checks again, and pauses first if so.
    pub(super) async fn pause_for_retry(&mut self, findings: &[Finding], survey: &Survey) -> bool {
        let is_refused = survey.login_failure.is_some() || is_login_forbidden(survey);
        if is_refused && stopping_check_ids(findings).all(|id| id == CheckId::AuthLogin) {
            self.refused_logins += 1;
        } else {
            self.refused_logins = 0;
        }
        // Permanently unreachable servers end the retries only if the seal or TLS check stops the
        // run. In a resumed run, or if the check is waived, such servers cause only a warning.
        let needs_servers = stopping_check_ids(findings)
            .any(|id| [CheckId::BaoUnsealed, CheckId::BaoTls].contains(&id));
        let cannot_clear = self.refused_logins >= REFUSED_LOGINS
            || (needs_servers && is_permanently_unreachable(&survey.observed));
        let waited = self.clock.monotonic().saturating_sub(self.began) + PAUSE;
        if pod_failure::is_any_starting(&survey.observed) {
            self.started = Some(waited);
        } else if self.has_pod_just_started(&survey.observed) {
            self.started.get_or_insert(waited);
        }
        let pods = survey.observed.workloads().map(|it| it.pods.len()).sum();
        if pods > self.grown.0 {
            self.grown = (pods, waited.saturating_sub(PAUSE));
        }
        let is_starting = self.started.is_some_and(|it| waited <= it + CATCH_UP);
        let has_failed = survey
            .observed
            .workloads()
            .flat_map(|set| &set.pods)
            .any(|it| pod_failure::class(it).is_some());
        // The user must learn at once that Kubernetes replaces pods without any check.
        let is_rolling = stopping_check_ids(findings).any(|id| id == CheckId::ChartStrategy);
        let again = if is_starting
            && !has_failed
            && !is_rolling
            && stopping_check_ids(findings).any(|id| id.is_excused_by(Excuse::StartingPod))
        {
            waited <= self.grown.1 + self.patience * STARTS
        } else {
            let may_be_election = waited <= CATCH_UP
                && leadership::is_unknown(&survey.observed)
                && stopping_check_ids(findings).any(|id| id == CheckId::RaftOneLeader);
            (only_unknown(findings) || may_be_election) && !cannot_clear && waited <= self.patience
        };
        if again {
            tracing::info!("a pod is starting, or some checks could not be evaluated; retrying");
            self.clock.sleep(PAUSE).await;
        }
        again
    }

    /// After a cure, for example, the PodDisruptionBudget has not yet counted the pod.
    fn has_pod_just_started(&self, observed: &Observation) -> bool {
        let pods = observed.workloads().flat_map(|set| &set.pods);
        let newest = pods
            .filter(|it| it.ready)
            .filter_map(|it| it.ready_since)
            .max();
        newest.is_some_and(|it| self.clock.wall().duration_since(it).unsigned_abs() <= CATCH_UP)
    }
}

/// Returns the ID of each check that stops the run. If a check is blocked by another check, returns
/// the ID of the blocking check instead.
fn stopping_check_ids(findings: &[Finding]) -> impl Iterator<Item = CheckId> {
    let stopping = findings.iter().filter(|it| it.verdict.stops());
    stopping.map(|it| it.blocked_by.unwrap_or(it.id))
}

/// Whether the login check ended with a `Forbidden` error. This covers the case in which baoctl
/// itself refused to send a token, which is not recorded as a login failure.
fn is_login_forbidden(survey: &Survey) -> bool {
    survey.login.cause() == Some(Cause::Forbidden)
}

/// Whether retrying cannot make the servers reachable. A closed port counts only if the port is
/// closed on every Ready pod, because a single server may have just exited.
fn is_permanently_unreachable(observed: &Observation) -> bool {
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let failures: Vec<Option<ConnectionFailure>> = pods
        .filter(|pod| pod.ready && !pod.terminating)
        .map(|pod| observed.node(&pod.pod.name)?.connection_failure())
        .collect();
    let is_closed = |it: &Option<ConnectionFailure>| *it == Some(ConnectionFailure::PortClosed);
    failures.iter().flatten().any(|it| it.is_permanent())
        || (!failures.is_empty() && failures.iter().all(is_closed))
}
