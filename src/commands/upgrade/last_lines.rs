//! The last lines of an unattended command that fails. Kubernetes makes the last 2 KiB of a log the pod's
//! termination message, which is all that many users see.

use std::io;

use super::Ended;
use crate::{
    commands::{
        fail,
        output::{error_document::Kind, suggestions::Suggestions},
        request::Request,
    },
    error::Error,
    model::{
        command::Command, exit_code::ExitCode, halt::HaltReason, names::ClusterRef,
        next_step::NextStep, sanitize::sanitized,
    },
    ui::{document::Document, outcome},
};

const LONGEST_REASON: usize = 600;
/// The values of the chart in `examples/chart` that stand for a flag.
const CHART_VALUES: [(&str, &str); 7] = [
    ("--accept-one-way", "maxVersion"),
    ("--allow-downtime", "allowDowntime"),
    ("--auth-role", "auth"),
    ("--ca-cert", "ca"),
    ("--no-trial", "extraArgs"),
    ("--tls-server-name", "ca.serverName"),
    ("--wait-for-unseal", "hasUnsealer"),
];

/// Prints the error of the command, if it has ended with one, and then the last lines.
pub(super) fn print(request: &Request, ended: Result<Ended, Error>) -> ExitCode {
    let (code, document, flags) = match ended {
        Ok(it) => (it.code, it.document, it.missing_flags),
        Err(error) => {
            let kind = if request.dry_run {
                Kind::Plan
            } else {
                Kind::Result
            };
            let code = fail(
                (&Suggestions::of(&request.typed), kind),
                request.screen,
                &error,
                Some(&request.change.reports),
            );
            (
                code,
                Some(kind.document(code).with_error(error.body())),
                error.flags().to_vec(),
            )
        }
    };
    if let Some(document) = document.filter(|_| code != ExitCode::Ok) {
        let values = chart_values(&flags).filter(|_| request.typed.is_portable());
        let steps: Vec<NextStep> = values
            .into_iter()
            .chain([next_step(request, &document)])
            .collect();
        let steps = Suggestions::of(&request.typed.clone().portable()).steps(&steps);
        // A failed write to stderr cannot be reported.
        let _ = outcome::last_lines(
            &mut io::stderr().lock(),
            request.screen.err,
            &reason(&document),
            &steps,
        );
    }
    code
}

fn reason(document: &Document) -> String {
    let reason = match (document.halt(), document.error(), document) {
        (Some(halt), ..) => format!("halted, {}: {}", halt.reason.code(), halt.message),
        (_, Some(error), _) => error.message.clone(),
        (.., Document::UpgradeResult(result)) => result.message.clone().unwrap_or_default(),
        _ => document.exit_code().meaning().to_owned(),
    };
    sanitized(&reason, LONGEST_REASON)
}

/// Translates the flags that can resolve the error, because a user of the chart passes none.
fn chart_values(flags: &[String]) -> Option<NextStep> {
    let values: Vec<String> = CHART_VALUES
        .iter()
        .filter(|(flag, _)| flags.iter().any(|it| it == flag))
        .map(|(flag, value)| format!("the value {value} sets {flag}"))
        .collect();
    (!values.is_empty())
        .then(|| NextStep::note(format!("In baoctl's chart, {}", values.join(", and "))))
}

/// Both commands find out by themselves which flags a person needs.
fn next_step(request: &Request, document: &Document) -> NextStep {
    let named = request
        .cluster
        .clone()
        .zip(request.target.namespace.clone());
    let named = named.map(|(name, namespace)| ClusterRef { namespace, name });
    let found = match document {
        Document::UpgradeResult(result) => result.cluster.clone(),
        _ => None,
    };
    let Some(cluster) = found.or(named) else {
        let status = Command::new(Command::BAOCTL, "status").args(&request.cluster);
        return NextStep::run(
            DETAILS,
            status.optional("-n", request.target.namespace.as_ref()),
        );
    };
    let needs_keys = matches!(document, Document::UpgradeResult(result)
        if result.findings.iter().any(|it| it.verdict.stops() && it.missing_flags == ["--wait-for-unseal"]));
    // A leader whose seal has lost its credential saves no snapshot, and only the restart replaces that.
    let mut advice = document.halt().into_iter().flat_map(|it| &it.next_steps);
    let waives_snapshot = |it: &Command| it.has_flag("--allow-no-snapshot");
    if let Some(step) = advice.find(|it| it.command.as_ref().is_some_and(waives_snapshot))
        && document
            .halt()
            .is_some_and(|it| it.reason == HaltReason::SnapshotFailed)
    {
        step.clone()
    } else if needs_keys {
        NextStep::run(
            "On your own machine, with the unseal key holders present",
            Command::guided_upgrade(&cluster),
        )
    } else {
        NextStep::run(DETAILS, Command::baoctl("status", &cluster))
    }
}

const DETAILS: &str = "To see the cluster's state from your own machine";
