//! Passes each command that `status`, `pause` or a stopped run prints through the rules that would admit it.

use std::ffi::OsString;

use crate::{
    bao::Transport,
    cli::{Cli, output::Format, typed},
    commands::{
        connect::{
            admission_lock::LockNeed,
            session::{KubeSession, Session},
        },
        output::{screen::machine, suggestions::Suggestions},
        request::Request,
    },
    decide::run_choice::{
        Beginning,
        admission::{Obstacle, obstacle, required_flags},
        declared,
        work::Facts,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, NewerLeader},
        cluster::Cluster,
        evidence::Evidence,
        fact::Fact,
        kubernetes::endpoint::Route,
        observation::Observation,
        run::record::RunRecord,
        version_data::VersionData,
    },
    ports::Clock,
    ui::document::UpgradeStatus,
};

/// What decides whether a command is accepted.
struct Admission<'a> {
    facts: Facts<'a>,
    newer_leader: Option<NewerLeader>,
    /// The flags that a command needs, if it has them.
    flags: Vec<&'static str>,
    /// Impersonates the operator in a kubectl command, if its admission policy would deny that.
    kubectl: Suggestions,
}

/// Adds the flags that the printed commands need, and replaces the commands that would be refused.
pub(super) async fn apply<T: Transport, C: Clock + Clone + 'static>(
    status: &mut UpgradeStatus,
    assessment: &mut Assessment,
    session: &Session<T, C>,
    observed: &Observation,
    evidence: &Evidence,
) {
    let steps = assessment.problems.iter().flat_map(|it| &it.next_steps);
    let commands = steps
        .chain(&status.next_steps)
        .filter_map(|it| it.command.as_ref());
    let writes: Vec<&Command> = commands
        .filter(|it| changes_cluster(it) || it.writes_managed_object())
        .collect();
    if writes.is_empty() {
        return;
    }
    let Some(cluster) = observed.cluster.known() else {
        return;
    };
    let kubernetes = &session.kubernetes;
    let lock = Box::pin(kubernetes.find_lock_need(cluster)).await;
    let mut operator = None;
    if !matches!(lock, LockNeed::Nothing) && writes.iter().any(|it| it.writes_managed_object()) {
        operator = Box::pin(kubernetes.find_operator()).await;
    }
    let user = match cluster.pause_requested {
        Some(_) => kubernetes.user().await.unwrap_or_default(),
        None => String::new(),
    };
    let beginning = Beginning {
        cluster,
        observed,
        user: &user,
        now: observed.at,
        id: "",
    };
    let root = session
        .nodes
        .has_refused_root_token()
        .then_some("--allow-root-token");

    let admission = Admission {
        facts: Facts {
            beginning,
            evidence,
            released_at: None,
        },
        newer_leader: assessment.newer_leader.clone(),
        flags: access_flags(cluster, &lock, session.caller.route)
            .chain(root)
            .chain(required_flags(
                cluster,
                declared::stage(cluster, observed),
                &user,
            ))
            .collect(),
        kubectl: Suggestions::default().running(&cluster.reference.namespace, operator.as_ref()),
    };
    for problem in &mut assessment.problems {
        problem.next_steps = admission.steps(&problem.next_steps);
    }
    status.advise(admission.steps(&status.next_steps));
}

/// The flags without which a run cannot reach or change this cluster.
fn access_flags(
    cluster: &Cluster,
    lock: &LockNeed,
    route: Route,
) -> impl Iterator<Item = &'static str> + use<> {
    let uses_job = matches!(&cluster.run, Fact::Known(Some(run)) if run.uses_step_down_job);
    let flags = [
        matches!(lock, LockNeed::Impersonation(_)).then_some("--as-operator"),
        (cluster.spec.plain_http && route == Route::Direct).then_some("--allow-plain-http"),
        uses_job.then_some("--step-down-via job"),
    ];
    flags.into_iter().flatten()
}

/// The command that continues a recorded run, for a command that contacts no server.
pub(crate) async fn resume_command<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
    cluster: &Cluster,
    run: &RunRecord,
    user: &str,
) -> Command {
    let lock = Box::pin(kubernetes.find_lock_need(cluster)).await;
    let route = if kubernetes.in_cluster {
        Route::Direct
    } else {
        Route::PortForward
    };
    let flags = access_flags(cluster, &lock, route).chain(required_flags(cluster, None, user));
    typed::with_flags(run.resume_command(&cluster.reference), flags)
}

/// Completes the next steps of a run that has ended. They already get the flags of its own command.
pub(crate) fn after_run(steps: &[NextStep], observed: &Observation, user: &str) -> Vec<NextStep> {
    let complete = |command: Command| match observed.cluster.known() {
        Some(cluster) if typed::accepts(&command, "--end-pause") && changes_cluster(&command) => {
            let stage = declared::stage(cluster, observed);
            typed::with_flags(command, required_flags(cluster, stage, user))
        }
        _ => command,
    };
    let step = |it: &NextStep| NextStep {
        description: it.description.clone(),
        command: it.command.clone().map(complete),
        kind: it.kind,
    };
    steps.iter().map(step).collect()
}

/// Only the commands that change a cluster ask for confirmation.
fn changes_cluster(command: &Command) -> bool {
    typed::accepts(command, "--yes")
}

impl Admission<'_> {
    fn steps(&self, steps: &[NextStep]) -> Vec<NextStep> {
        let mut admitted = Vec::new();
        let mut instead = Vec::new();
        // An earlier step, such as a change to the template, can make a later command acceptable.
        let mut has_precondition = false;
        let mut has_way = false;
        for step in steps.iter().map(|it| self.complete_step(it)) {
            let command = step.command.as_ref().filter(|it| changes_cluster(it));
            match command.and_then(|it| self.obstacle(it)) {
                Some(Obstacle::Direction(steps)) => instead = steps,
                Some(Obstacle::State(steps)) if !has_precondition => {
                    if instead.is_empty() {
                        instead = steps;
                    }
                }
                _ => {
                    has_way |= command.is_some();
                    has_precondition |= command.is_none();
                    admitted.push(step);
                }
            }
        }
        if !has_way {
            admitted.extend(instead.iter().map(|it| self.complete_step(it)));
        }
        admitted
    }

    fn complete_step(&self, step: &NextStep) -> NextStep {
        let complete = |command: Command| {
            if changes_cluster(&command) {
                typed::with_flags(command, self.flags.iter().copied())
            } else {
                self.kubectl.command(command)
            }
        };
        NextStep {
            description: step.description.clone(),
            command: step.command.clone().map(complete),
            kind: None,
        }
    }

    /// Returns `None` for a repair, whose other rules the assessment has applied, and for a command with
    /// a placeholder in place of its version.
    fn obstacle(&self, command: &Command) -> Option<Obstacle> {
        let words = [&command.program].into_iter().chain(&command.args);
        let words: Vec<OsString> = words.map(Into::into).collect();
        if !typed::accepts(command, "--end-pause") {
            return None;
        }
        let cli = Cli::without_environment(&words).ok()?;
        let request = Request::of(&cli, machine(Format::Json), VersionData::built_in()).ok()?;
        obstacle(
            &request.goal,
            request.driver_change,
            self.facts,
            self.newer_leader.as_ref(),
        )
    }
}
