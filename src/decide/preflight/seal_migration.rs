//! The first steps from Shamir to auto-unseal. `status` names the later ones.

use crate::{
    decide::facts::{leadership, maintenance, storage_advice::Release},
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{
            CheckId,
            finding::{Finding, Verdict},
        },
        run::record::RunRecord,
        survey::Survey,
    },
};

/// Adds the steps to the refusal of `config.seal`. `is_proposal` says whether the values are yet to be applied.
pub(crate) fn add_steps(
    findings: &mut [Finding],
    run: &RunRecord,
    survey: &Survey,
    is_proposal: bool,
) {
    let Some(at) = findings
        .iter()
        .position(|it| it.id == CheckId::ConfigSeal && it.verdict == Verdict::Fail)
    else {
        return;
    };
    let steps = match obstacle(findings, run, survey) {
        Some(first) => Some(vec![NextStep::note(format!("To migrate, first {first}"))]),
        None => steps(survey, is_proposal),
    };
    findings[at] = findings[at].clone().steps(steps.unwrap_or_default());
}

fn obstacle(findings: &[Finding], run: &RunRecord, survey: &Survey) -> Option<String> {
    let is_tried = findings
        .iter()
        .any(|it| it.id == CheckId::TrialServer && it.verdict == Verdict::Pass);
    let oldest = maintenance::oldest_for_seal_migration();
    let has_run = findings.iter().any(|it| {
        it.id == CheckId::TrialServer && matches!(it.verdict, Verdict::Warn | Verdict::Fail)
    });
    Some(if run.from < oldest {
        format!(
            "upgrade to {oldest} or later with the present seal. On {}, only a snapshot can undo \
             a failed migration",
            run.from
        )
    } else if run.from != run.target.version {
        format!("keep the image at {}", run.from)
    } else if survey.observed.voters.known()?.partition().is_some() {
        "set server.updateStrategyType to OnDelete".to_owned()
    } else if survey
        .servers()
        .iter()
        .flat_map(|it| it.running.iter().chain([&it.next]))
        .any(|it| it.liveness_limit.is_some())
    {
        "roll out a change that disables the liveness probe, which working servers fail during a \
         migration"
            .to_owned()
    } else if has_run {
        format!(
            "make {} pass. It uses the live ServiceAccount, Secrets and network rules, so apply \
             those without the seal stanza, and repeat this command",
            CheckId::TrialServer
        )
    } else if let Some(other) = findings
        .iter()
        .find(|it| it.verdict.stops() && it.id != CheckId::ConfigSeal)
    {
        format!("fix {}", other.id)
    } else if !is_tried {
        format!(
            "repeat this command with --trial, until {} passes",
            CheckId::TrialServer
        )
    } else {
        return None;
    })
}

fn steps(survey: &Survey, is_proposal: bool) -> Option<Vec<NextStep>> {
    let observed = &survey.observed;
    let cluster = observed.with_user_template()?;
    let server = survey.evidence.configuration.known()?.first()?;
    let leader = leadership::find_followed(observed)?;
    let name = &cluster.reference;
    let standby = observed
        .voters
        .known()?
        .pod_names()
        .filter(|it| *it != leader)
        .last();
    let restart = match standby {
        Some(_) => "Have the key holders ready, and restart the first standby",
        None => {
            "Have the key holders ready, and restart the server, which is down until they unseal it"
        }
    };
    let mut steps = vec![maintenance::snapshot(name, "auto-unseal")];
    steps.extend(is_proposal.then(|| Release { cluster, server }.apply("Keep these values")));
    steps.extend([
        NextStep::run(
            restart,
            Command::kubectl(&name.namespace, "delete pod").arg(standby.unwrap_or(leader)),
        ),
        NextStep::run("To see each further step", Command::baoctl("status", name)),
    ]);
    Some(steps)
}
