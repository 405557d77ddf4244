//! What an upgrade says if its checks refuse it.

use std::path::PathBuf;

use super::Upgrade;
use crate::{
    bao::Transport,
    cli::typed::Typed,
    commands::{
        connect::session::Session,
        files,
        output::show::Show,
        preflight::refusal::{extend_ca_error, refusal_with},
        request::Request,
        snapshot,
    },
    decide::{
        facts::versions::may_be_one_way,
        preflight::missing_flags::{lacks_only_consent, lacks_only_flags},
        run_choice::{ColourGoal, Goal},
        safety::irreversible,
    },
    error::Error,
    model::{
        advice::next_step::NextStep,
        check::{finding::Finding, missing_flag::MissingFlag, one_way_limit::OneWayLimit},
        observation::Observation,
        run::{consent::Consent, plan::Plan, record::RunRecord},
    },
    ports::Clock,
    ui::prompt,
};

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    /// Returns `Ok(Some(error))` if preflight refuses the run. A missing CA is returned as `Err`,
    /// because no flag can waive it. `warning` says what happens although the run is refused.
    pub(super) fn preflight_error(
        &self,
        plan: &Plan,
        findings: &[Finding],
        warning: Option<NextStep>,
        show: &Show,
    ) -> Result<Option<Error>, Error> {
        let mut last = Vec::from_iter(complete_command(self, plan, findings));
        last.push(NextStep::unchanged(&show.besides_replaced()));
        last.extend(warning);
        match &self.session.no_trust {
            Some(error) => Err(extend_ca_error(error.repeated(), findings, last)),
            None => Ok(refusal_with(findings, last)),
        }
    }

    /// Any restart can make an irreversible upgrade that was only not accepted. If no person sees that
    /// refusal, this saves its snapshot.
    pub(super) async fn save_before_restart(
        &self,
        run: &RunRecord,
        observed: &Observation,
        findings: &[Finding],
    ) -> Option<NextStep> {
        let request = self.request;
        let cluster = &self.session.cluster.reference;
        if !self.policy.is_unattended()
            || !(irreversible::is_ahead(run, observed)
                || may_be_one_way(&request.versions, &run.from, &run.target.version))
            || !lacks_only_consent(findings)
        {
            return None;
        }
        let mut file: PathBuf = request.change.run.snapshot.clone()?;
        // Each later run finds this name again, until the StatefulSet changes.
        if file.is_dir() {
            let generation = observed.voters.known()?.generation;
            file.push(format!(
                "{}_{}_before-{}_{generation}.snap",
                cluster.namespace, cluster.name, run.target.version
            ));
        }
        Some(NextStep::note(if file.exists() {
            format!("baoctl has kept the snapshot {}", file.display())
        } else {
            match Box::pin(snapshot::download(self.session, request.screen, &file)).await {
                Ok(_) => format!(
                    "baoctl has saved a snapshot of {} to {}",
                    run.from,
                    file.display()
                ),
                Err(error) => format!("Also fix this: {error}"),
            }
        }))
    }
}

/// The user's command with the flags that it lacks, if any. A pipeline repeats it for later commits, so
/// only a person's command gets the plan's version.
fn complete_command<T, C>(
    upgrade: &Upgrade<'_, T, C>,
    plan: &Plan,
    findings: &[Finding],
) -> Option<NextStep> {
    let request = upgrade.request;
    let consent = upgrade.policy.consent;
    let has_terminal = prompt::can_ask() && consent != Consent::Standing;
    let missing = missing_flags(upgrade.session, findings);
    let lacks_yes = consent == Consent::Missing && !request.dry_run;
    let mut names: Vec<&str> = missing.iter().map(|it| it.name()).collect();
    // With that flag, a later commit would seal a server while no key holder is present.
    if names.is_empty() && !(lacks_yes && lacks_only_flags(findings))
        || missing.contains(&&MissingFlag::WaitForUnseal) && !has_terminal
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
    if missing.contains(&&MissingFlag::TokenFile) {
        typed = typed.without("--no-token");
    }
    // A new value replaces the one that was refused.
    for flag in missing
        .iter()
        .filter(|it| it.is_snapshot() || it.is_one_way())
    {
        typed = typed.without(flag.name());
    }
    names.extend(lacks_yes.then_some("--yes"));
    let has_no_file = request.change.run.snapshot.is_none() && !upgrade.session.is_simulated;
    for flag in &missing {
        // A directory has room for every run, but Git or Helm can publish the current one.
        let directory = (flag.is_snapshot() && has_no_file)
            .then(|| files::private(&plan.cluster, "./"))
            .flatten();
        typed = match directory {
            Some(it) => typed.with(format!(
                "--snapshot {}/",
                it.components().as_path().display()
            )),
            None => typed.with(flag),
        };
    }
    // In a pipeline, the flag without a version would also accept every later upgrade.
    let has_limit = request.change.waivers.one_way_limit().is_some();
    if !has_terminal
        && !has_limit
        && typed.has("--accept-one-way")
        && plan.from.line() < plan.to.line()
    {
        typed = typed
            .without("--accept-one-way")
            .with(MissingFlag::AcceptOneWay(Some(OneWayLimit::of(&plan.to))));
    }
    let command = typed.again(&plan.cluster);
    let consent = match consent {
        Consent::Standing => Some("--unattended"),
        Consent::Given if !has_terminal => Some("--yes"),
        _ => lacks_yes.then_some("--yes"),
    };
    let condition = if lacks_only_flags(findings) {
        ""
    } else {
        ", once the other checks pass"
    };
    Some(NextStep::run(
        format!("The complete command, with {}{condition}", names.join(", ")),
        command.args(consent),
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

fn missing_flags<'a, T, C>(
    session: &'a Session<T, C>,
    findings: &'a [Finding],
) -> Vec<&'a MissingFlag> {
    let mut missing = Vec::from_iter(&session.missing_flags);
    for flag in findings
        .iter()
        .filter(|it| it.verdict.stops())
        .flat_map(|it| &it.missing_flags)
    {
        if !missing.contains(&flag) {
            missing.push(flag);
        }
    }
    missing
}
