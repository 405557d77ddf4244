//! What an upgrade says if its checks refuse it.

use crate::{
    cli::typed::Typed,
    commands::{
        connect::session::Session,
        output::show::Show,
        preflight::refusal::{extend_ca_error, refusal_with},
        request::Request,
    },
    decide::{
        preflight::missing_flags::lacks_only_flags,
        run_choice::{ColourGoal, Goal},
    },
    error::Error,
    model::{
        check_id,
        finding::{Finding, reported},
        next_step::NextStep,
        plan::Plan,
        remark::UNCHANGED,
    },
    ui::prompt,
};

/// Returns `Ok(Some(error))` if preflight refuses the run. A missing CA is returned as `Err`,
/// because no flag can waive it. `warning` says what happens although the run is refused.
pub(super) fn preflight_error<T, C>(
    request: &Request,
    session: &Session<T, C>,
    plan: &Plan,
    findings: &[Finding],
    warning: Option<NextStep>,
    show: &Show,
) -> Result<Option<Error>, Error> {
    let complete = complete_command(request, session, plan, findings).into_iter();
    let (mut last, note): (Vec<_>, Vec<_>) = complete.partition(|it| it.command.is_some());
    last.push(NextStep::note(format!(
        "{UNCHANGED}{}",
        show.besides_cures()
    )));
    last.extend(warning.into_iter().chain(note));
    match &session.no_trust {
        Some(error) => Err(extend_ca_error(error.repeated(), findings, last)),
        None => Ok(refusal_with(findings, last)),
    }
}

/// The user's command with the flags that it lacks, if any. A pipeline repeats it for later commits, so
/// only a person's command gets the plan's version.
fn complete_command<T, C>(
    request: &Request,
    session: &Session<T, C>,
    plan: &Plan,
    findings: &[Finding],
) -> Option<NextStep> {
    let (has_yes, has_terminal) = (
        request.change.run.yes,
        prompt::can_ask() && !request.is_unattended(),
    );
    let missing = missing_flags(session, findings);
    let lacks_yes = !has_yes && !has_terminal && !request.dry_run;
    let mut names: Vec<&str> = missing
        .iter()
        .filter_map(|it| it.split([' ', '=']).next())
        .collect();
    // With that flag, a later commit would seal a server while no key holder is present.
    if names.is_empty() && !(lacks_yes && lacks_only_flags(findings, true))
        || names.contains(&"--wait-for-unseal") && !has_terminal
    {
        return None;
    }
    // A person does not run a pod's command.
    if request.typed.is_portable() {
        return None;
    }
    let mut typed = if has_terminal {
        command_with_version(request, plan)
    } else {
        request.typed.clone()
    };
    if names.contains(&"--token-file") {
        typed = typed.without("--no-token");
    }
    // A new value replaces the one that was refused.
    for name in ["--snapshot", "--accept-one-way"] {
        if names.contains(&name) {
            typed = typed.without(name);
        }
    }
    names.extend(lacks_yes.then_some("--yes"));
    let command = missing.iter().fold(typed, Typed::with).again(&plan.cluster);
    let consent = if request.is_unattended() {
        "--unattended"
    } else {
        "--yes"
    };
    Some(NextStep::run(
        format!("The complete command, with {}", names.join(", ")),
        command.args((lacks_yes || has_yes && !has_terminal).then_some(consent)),
    ))
}

/// The user's command with the plan's version, so that it cannot apply another one when it is pasted.
pub(super) fn command_with_version(request: &Request, plan: &Plan) -> Typed {
    let typed = request.typed.clone();
    match request.goal {
        Goal::To { .. } | Goal::Colours(ColourGoal::Declared { .. }) => {
            typed.with(format!("--to {}", plan.to))
        }
        _ => typed,
    }
}

fn missing_flags<'a, T, C>(session: &Session<T, C>, findings: &'a [Finding]) -> Vec<&'a str> {
    let mut missing: Vec<&str> = session.missing_flags.clone();
    for flag in findings
        .iter()
        .filter(|it| it.verdict.stops())
        .flat_map(|it| &it.missing_flags)
    {
        missing.extend(Some(flag.as_str()).filter(|it| !missing.contains(it)));
    }
    missing
}

/// The warning and the steps for a configuration that this command cannot apply. Pipelines that were
/// written for an earlier release must not fail for that.
pub(super) fn unapplied_config_warning<T, C>(
    request: &Request,
    session: &Session<T, C>,
    plan: &Plan,
    findings: &[Finding],
) -> (String, Vec<NextStep>) {
    let causes = reported(findings)
        .into_iter()
        .map(|it| it.0)
        .filter(|it| it.verdict.stops());
    let why = causes
        .clone()
        .next()
        .map_or("a restart without a terminal requires --yes", |it| {
            &it.message
        });
    let remedies = causes
        .filter(|it| it.missing_flags.is_empty() || it.id == check_id::BAO_AUTO_UNSEAL)
        .flat_map(|it| it.next_steps.clone());
    let steps = remedies.chain(complete_command(request, session, plan, findings));
    (
        format!("the new configuration was not applied: {why}"),
        steps.collect(),
    )
}
