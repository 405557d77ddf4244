//! Reports the result of an unattended command where it is found later: in the cluster, and in the last
//! lines of the log, which Kubernetes makes the pod's termination message.

use std::{io, rc::Rc};

use super::{Ended, chart_values};
use crate::{
    commands::{
        fail,
        output::{error_document::Kind, suggestions::Suggestions},
        process::clock::SystemClock,
        request::Request,
    },
    error::Error,
    k8s::Kube,
    model::{
        advice::{
            command::Command,
            evidence_line::before_container_log,
            next_step::{NextStep, StepKind},
        },
        check::missing_flag::MissingFlag,
        exit_code::ExitCode,
        kubernetes::runner::SEE_STATUS,
        names::ClusterRef,
        platform::Platform,
        run::{
            halt::HaltReason,
            last_result::{LastResult, SYNC_AGAIN, StoredResult},
        },
        text::{redact::redacted, sanitize::sanitized},
    },
    ports::{Clock as _, PortError, within, within_or},
    ui::{document::Document, outcome},
};

/// The termination message has 2 KiB.
const LONGEST_REASON: usize = 600;
const MOST_STEPS: usize = 16;

/// Why a command has failed, and what to do.
struct Failure {
    reason: String,
    /// The advice that the log already has.
    advice: Vec<NextStep>,
    /// What only the last lines add.
    notes: Vec<NextStep>,
    last: NextStep,
}

/// Also prints the error of the command, if it has ended with one. `kube` is `None` without a kubeconfig.
pub(super) async fn report(
    request: &Request,
    kube: Option<Rc<Kube<SystemClock>>>,
    ended: Result<Ended, Error>,
) -> ExitCode {
    let ended = ended.unwrap_or_else(|error| print_error(request, &error));
    let clock = SystemClock::start();
    let limit = request.target.request_timeout;
    // baoctl's chart does not serve operator clusters.
    let may_be_in_chart = request.typed.is_portable()
        && kube
            .as_ref()
            .is_none_or(|it| it.platform() == Platform::Chart);
    let mut failure =
        (ended.code != ExitCode::Ok).then(|| Failure::of(request, &ended, may_be_in_chart));
    if let Some(kube) = kube
        && !request.dry_run
    {
        let is_in_pod = request.typed.is_portable();
        let mut objects = None;
        if let Some(failure) = &mut failure {
            let is_hook = async { is_in_pod && kube.is_hook_of_argo_cd().await };
            let read = futures::future::join(is_hook, kube.objects_of_result());
            let is_hook;
            (is_hook, objects) = within_or(&clock, limit, read, |_| (false, None)).await;
            failure
                .notes
                .extend(is_hook.then(|| NextStep::note(SYNC_AGAIN)));
        }
        let result = LastResult {
            since: jiff::Timestamp::from_second(clock.wall().as_second()).unwrap_or_default(),
            exit_code: ended.code,
            reason: failure
                .as_ref()
                .map(|it| before_container_log(&it.reason).to_owned()),
            next_steps: failure.iter().flat_map(|it| it.steps(is_in_pod)).collect(),
            is_outdated: false,
        };
        let result = StoredResult { result, objects };
        let store = kube.store_result(StoredResult::ANNOTATION, &result, |it| result.repeats(it));
        match (within(&clock, limit, store).await, &mut failure) {
            (Ok(()), _) => {}
            (Err(PortError::NoAnswer(_)), Some(failure)) if is_in_pod => {
                failure.notes.push(chart_values::for_silent_api_server());
            }
            (Err(error), _) => tracing::warn!("baoctl status cannot show this result: {error}"),
        }
    }
    if let Some(mut failure) = failure {
        failure.notes.push(failure.last);
        let steps = Suggestions::of(&request.typed.clone().portable()).steps(&failure.notes);
        // A failed write to stderr cannot be reported.
        let _ = outcome::last_lines(
            &mut io::stderr().lock(),
            request.screen.err,
            &failure.reason,
            &steps,
        );
    }
    ended.code
}

fn print_error(request: &Request, error: &Error) -> Ended {
    let kind = if request.dry_run {
        Kind::Plan
    } else {
        Kind::Result
    };
    let suggestions = Suggestions::of(&request.typed);
    let code = fail(
        &suggestions,
        kind,
        request.screen,
        error,
        Some(&request.change.reports),
    );
    Ended {
        code,
        document: Some(suggestions.document(kind.document(code).with_error(error.body()))),
        missing_flags: error.flags().to_vec(),
    }
}

impl Failure {
    fn of(request: &Request, ended: &Ended, may_be_in_chart: bool) -> Self {
        let document = ended.document.as_ref();
        let reason = document.map_or_else(|| ended.code.meaning().to_owned(), reason);
        let advice = document.map_or_else(Vec::new, advice);
        let mut notes = Vec::new();
        if may_be_in_chart {
            let texts = ended.missing_flags.iter().chain([&reason]);
            let texts = texts.chain(advice.iter().map(|it| &it.description));
            notes.extend(chart_values::for_flags(&texts.map(String::as_str)));
        }
        let last = last_step(request, document);
        Self {
            reason: sanitized(&redacted(&reason), LONGEST_REASON),
            advice,
            notes,
            last: NextStep {
                command: last.command.map(|it| {
                    request
                        .typed
                        .clone()
                        .portable()
                        .without("--context")
                        .carry(it)
                }),
                ..last
            },
        }
    }

    /// The steps to store. Outside a pod, the advised commands have the files and the context of that machine.
    fn steps(&self, is_in_pod: bool) -> Vec<NextStep> {
        let is_status = |it: &Command| it.program == Command::BAOCTL && it.args[0] == "status";
        let advice = self.advice.iter().filter(|it| {
            it.kind != Some(StepKind::Unchanged)
                && it.command != self.last.command
                && (is_in_pod || it.command.is_none())
        });
        let all = advice
            .take(MOST_STEPS)
            .chain([&self.last])
            .chain(&self.notes);
        all.filter(|it| !it.command.as_ref().is_some_and(is_status))
            .map(|it| NextStep {
                description: sanitized(
                    &redacted(before_container_log(&it.description)),
                    LONGEST_REASON,
                ),
                command: it.command.clone(),
                kind: it.kind,
            })
            .filter(|it| !it.description.is_empty())
            .collect()
    }
}

fn reason(document: &Document) -> String {
    match (document.halt(), document.error(), document) {
        (Some(halt), ..) => format!("halted, {}: {}", halt.reason.code(), halt.message),
        (_, Some(error), _) => error.message.clone(),
        (.., Document::UpgradeResult(result)) => result.message.clone().unwrap_or_default(),
        _ => document.exit_code().meaning().to_owned(),
    }
}

fn advice(document: &Document) -> Vec<NextStep> {
    let own = match (document.halt(), document.error()) {
        (Some(halt), _) => &halt.next_steps[..],
        (None, Some(error)) => &error.next_steps,
        (None, None) => &[],
    };
    match document {
        Document::UpgradeResult(result) => [own, &result.next_steps].concat(),
        _ => own.to_vec(),
    }
}

/// Both commands find out by themselves which flags a person needs.
fn last_step(request: &Request, document: Option<&Document>) -> NextStep {
    let result = document.and_then(|it| match it {
        Document::UpgradeResult(result) => Some(result),
        _ => None,
    });
    let named = request
        .cluster
        .clone()
        .zip(request.target.namespace.clone());
    let named = named.map(|(name, namespace)| ClusterRef { namespace, name });
    let Some(cluster) = result.and_then(|it| it.cluster.clone()).or(named) else {
        let status = Command::new(Command::BAOCTL, "status").args(&request.cluster);
        return NextStep::run(
            SEE_STATUS,
            status.optional("-n", request.target.namespace.as_ref()),
        );
    };
    let findings = result.into_iter().flat_map(|it| &it.findings);
    let stops: Vec<_> = findings.filter(|it| it.verdict.stops()).collect();
    // The key holders would come in vain for a change that no answer makes acceptable.
    let needs_keys = stops
        .iter()
        .any(|it| it.missing_flags == [MissingFlag::WaitForUnseal])
        && stops.iter().all(|it| !it.missing_flags.is_empty());
    // A leader whose seal has lost its credential saves no snapshot, and only the restart replaces that.
    let halt = result.and_then(|it| it.halt.as_ref());
    let halt = halt.filter(|it| it.reason == HaltReason::SnapshotFailed);
    let mut advice = halt.into_iter().flat_map(|it| &it.next_steps);
    let waives_snapshot = |it: &Command| it.has_flag("--allow-no-snapshot");
    if let Some(step) = advice.find(|it| it.command.as_ref().is_some_and(waives_snapshot)) {
        step.clone()
    } else if needs_keys {
        NextStep::run(
            "On your own machine, with the unseal key holders present",
            Command::guided_upgrade(&cluster),
        )
    } else {
        NextStep::run(SEE_STATUS, Command::baoctl("status", &cluster))
    }
}
