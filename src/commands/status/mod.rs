//! `baoctl status`: shows the state of a cluster, as each server reports it.

pub(super) mod admission;
pub(super) mod all_namespaces;
mod operator;
mod unattended;
mod watch;

use std::time::Duration;

use jiff::Timestamp;

use super::{
    connect::{
        Use,
        first_reads::{FirstReads, Sharing},
        lease_holder::driver,
        report_unused,
        session::{KubeSession, Session},
    },
    output::suggestions::Suggestions,
    process::signals,
    shown,
};
use crate::{
    bao::Transport,
    cli::{Cli, kind::KindArg, status::StatusArgs},
    commands::connect::lease_holder::since,
    decide::{
        assessment::{assess, withdraw_outage},
        facts::{
            absence::nobody_answers,
            absent_servers, data_version, image_version, leadership,
            pending::{changed_key, restart_anyway},
            storage_advice, storage_type, versions,
        },
        operator::{migration, unpause::unpause_by_hand},
        platform,
        platform::advice::repair_login,
        repair::to_end,
        run_choice::{admission::required_flags, unattended::current_halt},
        stuck_upgrade,
        stuck_upgrade::Recovery,
    },
    engine,
    engine::examine::Occasion,
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, ProblemId, Severity},
        cluster::Cluster,
        config::pending_change::{Doubt, Pending},
        evidence::Evidence,
        exit_code::ExitCode,
        fact::Fact,
        observation::Observation,
        operator::status::Condition,
        repair::Goal,
        run::{intent::StepDownVia, record::RunRecord},
        server::login_failure::{LoginFailure, NoJwt},
        version_data::VersionData,
    },
    ports::{Checkpoints as _, Clock, Freshness, Leases as _, repair::RepairKube as _, within},
    ui::{
        Format, Screen,
        document::{Document, UpgradeStatus},
    },
};

/// How many times to observe the cluster if no server responds. Each such attempt lasts 2 s.
/// Together, the attempts allow enough time to connect over a link with a round trip of 800 ms.
const ATTEMPTS: u32 = 3;

/// If no server responds and the observation takes less than this, the connections are assumed to
/// have been refused, so a retry cannot help.
const REFUSED: Duration = Duration::from_secs(1);

pub(super) async fn run(
    cli: &Cli,
    screen: Screen,
    arguments: &StatusArgs,
    data: &VersionData,
) -> Result<ExitCode, Error> {
    let target = &cli.target;
    if arguments.all_namespaces {
        report_unused(
            arguments.access.server_flags(),
            "--all-namespaces contacts no server",
        );
        return all_namespaces::run(target, screen, arguments, data).await;
    }
    if arguments.watch && screen.format.is_one_document() {
        let message =
            "--watch prints more than one status, but this output format holds only one document";
        return Err(Error::new(ExitCode::Usage, message).hint("Pass -o ndjson"));
    }
    let sharing = if arguments.goes_on() {
        Sharing::Off
    } else {
        Sharing::Examination
    };
    let kubernetes = KubeSession::open(
        target,
        arguments.cluster.as_deref(),
        None,
        FirstReads::once(target.request_timeout)
            .with_login_timeout(arguments.timeout)
            .with_sharing(sharing),
    )
    .await?;
    let has_resource = target.kind != Some(KindArg::StatefulSet);
    let (cluster, unread) = match kubernetes.cluster().await {
        Ok(cluster) => (cluster, None),
        // If the OpenBaoCluster or its CRD was deleted, the servers may still be running, so look
        // for their StatefulSet by name.
        Err(error) => match kubernetes.by_name().await {
            // `--wait` cannot use this fallback, because only the OpenBaoCluster records whether an
            // upgrade is unfinished.
            Some(cluster) if !arguments.wait && has_resource => {
                (cluster, Some(error.body().message))
            }
            _ => return Err(error),
        },
    };
    let session = kubernetes
        .open_session(cluster, &arguments.access, Use::Read, StepDownVia::Direct)
        .await?;
    session.announce_credentials(screen);
    let suggestions = Suggestions::of(&cli.typed).within(&session);
    let observe = || Box::pin(observe(&session, unread.as_deref()));
    if arguments.goes_on() {
        let stop = signals::listen(arguments.timeout)?;
        let refusal = || async {
            let kube = session.kubernetes.with_deadlines();
            let error = kube.cluster(Freshness::Fresh).await.err()?;
            (!error.is_transient()).then(|| Error::from(error))
        };
        let watched = watch::run(
            observe,
            refusal,
            &session.kubernetes.clock,
            screen,
            arguments,
            &suggestions,
            &stop,
        );
        let watched = session.kubernetes.unless_replaced(watched);
        return session.leaving_no_token(watched).await;
    }
    let once = async {
        let status = once(&session, observe(), arguments, screen.format, data).await;
        let code = status.exit_code;
        let document = suggestions.document(Document::UpgradeStatus(Box::new(status)));
        shown(screen.print(&document), code)
    };
    session
        .leaving_no_token(signals::unless_stopped(Box::pin(once)))
        .await
}

/// Completes one observation with the reads that `--watch` does not repeat.
async fn once<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    observation: impl Future<Output = Report>,
    arguments: &StatusArgs,
    format: Format,
    data: &VersionData,
) -> UpgradeStatus {
    let kubernetes = &session.kubernetes;
    let history = within(
        &kubernetes.clock,
        kubernetes.request_timeout,
        kubernetes.kube.history(),
    );
    let operator = operator::why_stopped(kubernetes, &session.cluster);
    let runs = Box::pin(unattended::read(kubernetes));
    let (mut report, history, stopped, runs) = futures::join!(observation, history, operator, runs);
    report.assessment.notes.extend(stopped);
    report.status.last_run = history
        .unwrap_or_default()
        .into_last_run(session.cluster.created);
    if let Some(runs) = runs {
        unattended::report(session, runs, &mut report);
    }
    if arguments.check {
        report.check();
    }
    let has_problem = report.has_problem();
    let Report {
        mut status,
        assessment,
        ..
    } = report;
    status.require_a_response();
    // Scripts take a next step for an unfinished upgrade, so only text has these.
    if format == Format::Human {
        if let Some(step) = assessment.before_restart.clone() {
            status.advise([vec![step], status.next_steps.clone()].concat());
        } else if is_only_paused(&status, &assessment) {
            status.advise(vec![end_of_pause(session).await]);
        } else if status.exit_code == ExitCode::Ok
            && !has_problem
            && assessment.last_result.is_none()
        {
            suggest_upgrade(&mut status, &session.cluster, data);
        }
    }
    status.assessment = Some(assessment);
    status
}

/// `resume` ends only a pause of baoctl.
async fn end_of_pause<T, C: Clock + Clone + 'static>(session: &Session<T, C>) -> NextStep {
    let cluster = &session.cluster;
    if cluster.pause_requested.is_none() {
        return unpause_by_hand(cluster);
    }
    let user = session.kubernetes.user().await.unwrap_or_default();
    let resume = Command::baoctl("resume", &cluster.reference);
    NextStep::run(
        "To end the pause",
        resume.args(required_flags(cluster, None, &user)),
    )
}

/// Whether the cluster has a pause that none of the printed commands ends.
fn is_only_paused(status: &UpgradeStatus, assessment: &Assessment) -> bool {
    (status.pause_requested.is_some() || status.paused == Some(true))
        && status.lease_holder.is_none()
        && status.run_unreadable.is_none()
        && status.next_steps.is_empty()
        && status.problems.is_empty()
        && assessment
            .problems
            .iter()
            .all(|it| it.severity == Severity::Warning)
        && assessment.problem(ProblemId::RolloutHeld).is_none()
}

/// For a healthy cluster that has nothing else to do, suggests the upgrade to a newer version.
fn suggest_upgrade(status: &mut UpgradeStatus, cluster: &Cluster, data: &VersionData) {
    let current = status
        .current_version
        .as_deref()
        .and_then(|it| it.parse().ok());
    let has_newer = current.is_some_and(|it| !versions::offered(data, &it).is_empty());
    // The guided upgrade includes the migration.
    let is_migration =
        |it: &NextStep| it.command == Some(Goal::Migrate.command(&cluster.reference, ""));
    if has_newer && status.run.is_none() && status.next_steps.iter().all(is_migration) {
        let description = if status.next_steps.is_empty() {
            "To upgrade"
        } else {
            "To migrate and then upgrade"
        };
        let step = NextStep::run(description, Command::guided_upgrade(&cluster.reference));
        status.advise(status.next_steps.iter().cloned().chain([step]).collect());
    }
}

/// One observation, as `status` reports it.
pub(super) struct Report {
    pub(super) status: UpgradeStatus,
    pub(super) assessment: Assessment,
    /// What keeps `--check` from passing a Raft cluster that shows no problem.
    unchecked: Option<String>,
    /// The step that gives the default login its ServiceAccount, without which `--check` has no token.
    create_account: Option<NextStep>,
    /// The holder of the Lease, unless the Lease has expired.
    holder: Fact<Option<String>>,
}

impl Report {
    fn has_problem(&self) -> bool {
        !self.assessment.problems.is_empty() || !self.status.problems.is_empty()
    }

    /// Sets the exit code of `--check`.
    pub(super) fn check(&mut self) {
        let has_problem = self.has_problem();
        let status = &mut self.status;
        // If Kubernetes shows that the servers are down, their silence is not a failure to connect.
        if self.assessment.health.unseen.is_some() || !has_problem {
            status.require_a_response();
        }
        if status.exit_code != ExitCode::Ok {
            return;
        }
        if !has_problem && status.unknown.is_empty() {
            status.unknown.extend(self.unchecked.clone());
            if let Some(step) = self
                .create_account
                .clone()
                .filter(|_| self.unchecked.is_some())
            {
                let why = "the ServiceAccount of the default login does not exist yet";
                status.unknown.push(why.to_owned());
                status.advise([status.next_steps.clone(), vec![step]].concat());
            }
        }
        status.ended(match (has_problem, self.assessment.is_at_risk()) {
            (true, true) => ExitCode::HaltedAtRisk,
            (true, false) => ExitCode::Halted,
            // What could not be read may hide a problem.
            (false, _) if !status.unknown.is_empty() => ExitCode::Unreachable,
            (false, _) => ExitCode::Ok,
        });
    }
}

pub(super) async fn observe<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    unread: Option<&str>,
) -> Report {
    let kube = session.kubernetes.with_deadlines();
    let (observed, lease) = futures::join!(observed(session), kube.lease());
    let now = session.kubernetes.clock.wall();
    let renewed_at = lease.iter().flatten().find_map(|it| it.renewed_at);
    let (holder, silent_driver) = driver(lease.into(), now);
    let evidence = session
        .examiner()
        .examine(&observed, Occasion::Report)
        .await;
    let mut assessment = assess(&observed, &evidence);
    withdraw_outage(&mut assessment, &observed);
    let storage = storage_type::in_use(&observed, evidence.servers());
    let mut status = UpgradeStatus::of(&observed, &holder, assessment.health.clone());
    status.correct_pods(&assessment);
    status.rollback = stuck_upgrade::way_back(&observed);
    status.silent_driver = silent_driver;
    if status.lease_holder.is_some() {
        status.lease_renewed_ago_s = renewed_at.map(|it| since(it, now).as_secs());
    }

    if let Some(storage) = storage {
        status.without_raft(storage);
    }
    correct_version(&mut status, &observed, &evidence);
    if let Some(why) = unread {
        status.refuse(format!(
            "the OpenBaoCluster could not be read, so its pods were found by name: {why}"
        ));
    }
    if let Some(why) = &session.access.no_trust {
        let why = format!("no server was contacted: {why}; pass their CA with --ca-cert FILE");
        status.refuse(why);
    }

    if let (Some(cluster), Some(voters)) = (observed.cluster.known(), observed.voters.known())
        && let Some(run) = &status.run
    {
        status.replaced_by_unpausing =
            platform::advice::list_replaced_by_unpausing(run, cluster, voters);
    }
    let live = holder.known().is_some_and(Option::is_some);
    if let Some(cluster) = observed.cluster.known()
        && !live
    {
        let Recovery { problems, next } =
            platform::advice::diagnose_upgrade(cluster, &observed, &assessment);
        // If an API group migration is in the way, show only the advice about that migration. The
        // other suggested commands would be refused.
        let (problems, next) = migration::obstacle(cluster)
            .map_or((problems, next), |(why, steps)| (vec![why], steps));
        status.problems = problems;
        status.advise(next);
        if let Some(run) = observed.recorded_run() {
            report_halt(&mut status, run, renewed_at);
        }
    }
    if let Some(cluster) = observed
        .cluster
        .known()
        .filter(|it| it.has_unfinished_repair())
    {
        Box::pin(report_repair(
            &mut status,
            &session.kubernetes,
            cluster,
            &assessment,
            &observed,
            live,
        ))
        .await;
    } else if let Some(storage) = storage {
        status.advise(storage_advice::unless_harmful(
            storage,
            &assessment,
            &observed,
        ));
    } else if status.run.is_none() {
        report_pending(&mut status, &mut assessment, &observed, &evidence.pending);
    }
    if let Some((note, trial)) = changed_key(&evidence.pending, &observed) {
        assessment.notes.push(note);
        assessment.before_restart = Some(trial);
    }
    let cluster = observed.cluster.known().unwrap_or(&session.cluster);
    assessment.notes.extend(operator::notes(cluster));
    let leftovers = absent_servers::scale_up_warning(&observed, &evidence.inventory);
    status.next_steps.extend(leftovers);
    report_login(&mut status, session, &observed);
    status.unknown.extend(evidence.namespaces.unchecked());
    let admitted = admission::apply(&mut status, &mut assessment, session, &observed, &evidence);
    Box::pin(admitted).await;
    assessment.withhold_restarts();
    status.advise(assessment.permitted(&status.next_steps));
    Report {
        unchecked: note_unchecked(&observed, &evidence).filter(|_| storage.is_none()),
        create_account: session.step_to_create_account(),
        status,
        assessment,
        holder,
    }
}

/// Reports what the revisions do not show: an older configuration, or that only labels differ.
fn report_pending(
    status: &mut UpgradeStatus,
    assessment: &mut Assessment,
    observed: &Observation,
    pending: &Pending,
) {
    let (Some(cluster), Some(template)) = (observed.with_user_template(), &mut status.template)
    else {
        return;
    };
    let cluster = &cluster.reference;
    template.outdated_config = pending
        .with_old_config(true)
        .map(|it| it.name.clone())
        .collect();
    let is_outdated = !template.outdated_config.is_empty() && template.behind.is_empty();
    let doubt = if pending.restarts() == 0 {
        pending.doubt()
    } else {
        None
    };
    // A restart can make an unhealthy cluster worse.
    if is_outdated && assessment.problems.is_empty() {
        let upgrade = Command::baoctl("upgrade rolling", cluster);
        status.advise(vec![match doubt {
            Some(Doubt::Overwritten(_)) => restart_anyway(cluster),
            Some(_) => NextStep::run(
                "To compare the configuration, and apply it if it differs",
                upgrade,
            ),
            None => NextStep::run("To apply the configuration now", upgrade),
        }]);
    }
    // If a server does not respond, no server's copy of the configuration was read.
    let all_respond = observed
        .nodes
        .values()
        .all(|it| it.health.known().is_some());
    assessment.notes.extend(match doubt {
        // Nothing suggests a change, and the note would never end.
        Some(Doubt::Hidden(_)) if !pending.changes_template() => None,
        Some(doubt) => all_respond.then(|| doubt.to_string()),
        None => (pending.restarts() == 0 && pending.changes_template()).then(|| {
            "only the chart's labels differ, so the upgrade restarts no server".to_owned()
        }),
    });
}

fn note_unchecked(observed: &Observation, evidence: &Evidence) -> Option<String> {
    if let Some((pod, _)) = evidence.reads.iter().find(|(_, it)| !it.is_complete()) {
        return Some(format!("{pod} did not complete a test read"));
    }
    if let Err(disagreement) = leadership::leader(observed) {
        return Some(format!(
            "the Raft configuration was not read: {disagreement}"
        ));
    }
    let lacks_list = observed.membership.known().is_none_or(|it| it.assumed);
    lacks_list.then(|| "--check needs a token that can read the Raft configuration".to_owned())
}

/// If no responding voter runs the recorded `current_version`, report the oldest version that a
/// voter does run. Keep the version that an unfinished upgrade started from.
/// Also reports a template that would downgrade the servers.
fn correct_version(status: &mut UpgradeStatus, observed: &Observation, evidence: &Evidence) {
    let is_idle = status.run.is_none()
        && !observed
            .cluster
            .known()
            .is_some_and(Cluster::has_unfinished_repair);
    if let Some(template) = status.template.as_mut()
        && is_idle
    {
        template.downgrades_from = data_version::downgraded_from(observed, evidence);
    }
    let named = status.current_version.as_deref().unwrap_or_default();
    let mut reported = image_version::of_responding_voters(observed);
    if let Some(running) = reported.clone().min()
        && status
            .run
            .as_ref()
            .is_none_or(|it| !versions::is(named, &it.from))
        && status.operator_upgrade.is_none()
        && !reported.any(|version| versions::is(named, version))
    {
        status.current_version = Some(running.to_string());
    }
}

/// Reports an unfinished repair. Its next steps replace those for an upgrade.
async fn report_repair<C: Clock + Clone + 'static>(
    status: &mut UpgradeStatus,
    kubernetes: &KubeSession<C>,
    cluster: &Cluster,
    assessment: &Assessment,
    observed: &Observation,
    is_running: bool,
) {
    let recorded = within(
        &kubernetes.clock,
        kubernetes.request_timeout,
        kubernetes.kube.recorded(),
    );
    match recorded.await.map(|it| it.repair) {
        Ok(Some(repair)) => {
            let step = repair
                .step()
                .map_or_else(|| "none".to_owned(), ToString::to_string);
            let what = repair.goal.noun();
            let user = &repair.user;
            status.problems = vec![format!(
                "the {what} that {user} started is unfinished. Next step: {step}"
            )];
            status.advise(if is_running {
                Vec::new()
            } else {
                to_end(&repair, &cluster.reference, assessment, observed)
            });
        }
        Ok(None) => {}
        Err(error) => status.unknown.push(error.to_string()),
    }
}

/// Reports the halt from the run's record, because a paused operator resets the condition `Degraded`.
fn report_halt(status: &mut UpgradeStatus, run: &RunRecord, released_at: Option<Timestamp>) {
    let current = released_at.and_then(|it| current_halt(run, it));
    if current.is_some() || !run.kind().pauses_operator() {
        status.degraded = last_halt(run);
    }
    if let Some(halt) = current.filter(|_| status.problems.is_empty()) {
        (status.problems).push(format!("the run has halted with {}", halt.reason));
    }
}

/// Returns the run's last recorded halt as a `Degraded` condition, like those of an OpenBaoCluster.
fn last_halt(run: &RunRecord) -> Option<Condition> {
    let halt = run.last_halt.clone()?;
    Some(Condition {
        kind: "Degraded".to_owned(),
        status: "True".to_owned(),
        reason: halt.reason,
        message: format!(
            "{} (halted at {})",
            halt.message,
            halt.at.strftime("%Y-%m-%d %H:%M:%SZ")
        ),
        observed_generation: None,
    })
}

/// Adds the reason for a failed login to the status. If the login did not fail, adds the reason why
/// the Raft configuration could not be read, if any.
fn report_login<T: Transport, C: Clock + 'static>(
    status: &mut UpgradeStatus,
    session: &Session<T, C>,
    observed: &Observation,
) {
    match session.nodes.login_failure() {
        // A missing upgrade ServiceAccount is not a problem: the first upgrade creates it.
        Some(LoginFailure::NoJwt {
            cause: NoJwt::NoAccount,
            ..
        }) if session.access.jwt => {}
        Some(failure) => {
            let message = format!("baoctl cannot log in to OpenBao: {failure}");
            status.unknown.push(message);
            // Add the login advice only if there are next steps already, because scripts treat any
            // next step as a sign of an unfinished upgrade.
            if !status.next_steps.is_empty() {
                let mut steps = std::mem::take(&mut status.next_steps);
                steps.extend(repair_login(&failure, Some(&session.cluster)));
                status.advise(steps);
            }
        }
        None => {
            let was_requested = session.nodes.token_source().is_some()
                && status.storage.is_none()
                && leadership::leader(observed).is_ok();
            if let Some(why) = observed.membership.unknown()
                && was_requested
            {
                let message = format!("the Raft configuration: {why}");
                status.unknown.push(message);
            }
        }
    }
}

/// Observes the cluster, and retries if no server responded in time. On a slow link, the first
/// observation can time out while its connections are still being established. The next observation
/// reuses those connections.
pub(super) async fn observed<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
) -> Observation {
    let clock = &session.kubernetes.clock;
    let mut attempts = 0;
    loop {
        let began = clock.monotonic();
        let observed = engine::observe(session.ports(), Freshness::Fresh).await;
        attempts += 1;
        let was_refused = clock.monotonic().saturating_sub(began) < REFUSED;
        if attempts == ATTEMPTS || was_refused || !nobody_answers(&observed) {
            return observed;
        }
    }
}
