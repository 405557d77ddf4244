//! The confirmation prompt before a run, and the message for a run that stopped on request.

use crate::{
    bao::Transport,
    commands::{connect::session::Session, process::input, request::Request},
    decide::{facts::versions::may_be_one_way, run_choice::work::Run, safety::irreversible},
    engine::StopReason,
    error::Error,
    model::{
        check::{finding::Finding, remark::Remark, waiver::Waiver},
        names::PodName,
        observation::Observation,
        run::record::RunRecord,
    },
    ports::Clock,
    ui::{
        prompt::{self, Consent},
        run_text::RunText,
    },
};

/// Asks for confirmation. If the user accepts an irreversible upgrade at the prompt, adds
/// `--accept-one-way` to the record. The OpenBao login token is revoked before the prompt, because
/// the user may take a long time or press Ctrl-C. The next request logs in again.
pub(super) async fn ask_for_consent<T: Transport, C: Clock + 'static>(
    request: &Request,
    session: &Session<T, C>,
    run: &mut Run,
    observed: &Observation,
    findings: &[Finding],
) -> Result<Consent, Error> {
    let irreversible = irreversible::is_ahead(&run.record, observed);
    let record = &*run.record;
    let mut question = prompt_text(
        &session
            .kubernetes
            .server
            .describe(&session.cluster.reference),
        run,
        if irreversible {
            ", which cannot be undone once a server of the new version becomes leader"
        } else if may_be_one_way(&request.versions, &record.from, &record.target.version) {
            ", which baoctl does not know and which may be irreversible"
        } else {
            ""
        },
    );
    if findings
        .iter()
        .any(|it| it.remark == Some(Remark::UnsealToConfirm))
    {
        question.insert_str(
            0,
            "You must unseal each new pod, so have the key holders ready.\n",
        );
    }
    let needs_consent = irreversible::needs_consent(&request.versions, record, observed);
    let word = version_to_type(record, needs_consent);
    let yes = request.change.run.yes;
    let look = request.screen.err;
    if !(yes && word.is_none()) && prompt::can_ask() {
        session.forget_token().await;
    }
    let given = input::consent(question, word.clone(), yes, look).await?;
    if given == Consent::Given && word.is_some() {
        run.record.waivers.push(Waiver::AcceptOneWay);
    }
    Ok(given)
}

/// Asks the user to accept each doubt, and adds it to the record, so that `resume` does not stop
/// for it. `--yes` does not answer this.
pub(super) async fn ask_about_doubts<T: Transport, C: Clock + 'static>(
    request: &Request,
    session: &Session<T, C>,
    doubts: &[Finding],
    run: &mut Run,
) -> Result<Consent, Error> {
    for doubt in doubts {
        session.forget_token().await;
        let question = format!("Accept the risk that {} reports above?", doubt.id);
        if input::consent(question, None, false, request.screen.err).await? != Consent::Given {
            return Ok(Consent::Declined);
        }
        run.record.accepted_doubts.push(doubt.id);
    }
    Ok(Consent::Given)
}

/// Builds the text of the confirmation prompt. `way` says whether the upgrade can be undone.
fn prompt_text(cluster: &str, run: &Run, way: &str) -> String {
    let resumed = run.resumed;
    let cures = &run.record.cures;
    let run = &*run.record;
    if !cures.is_empty() && !resumed {
        let pods: Vec<&str> = cures.iter().map(PodName::as_str).collect();
        return format!(
            "Replace {} of {cluster} first, with {}{way}?",
            pods.join(", "),
            run.target.version
        );
    }
    let verb = if resumed {
        "Continue"
    } else if run.took_over {
        "Take over"
    } else {
        "Start"
    };
    let to = &run.target.version;
    // Use the word "restart" only if the version stays the same. A run that began as a restart can
    // change the version if the pod template has been edited since.
    if run.is_restart() && run.from == *to {
        return format!("{verb} the restart of {cluster} on {to}, one pod at a time?");
    }
    let from = run.leaves();
    if run.abandoned.is_some() {
        return format!("Roll back {cluster} from {from} to {to}{way}?");
    }
    format!("{verb} the upgrade of {cluster} from {from} to {to}{way}?")
}

/// Returns the version that the user must type instead of "yes", if the upgrade may be irreversible and
/// `--accept-one-way` was not passed.
fn version_to_type(run: &RunRecord, irreversible: bool) -> Option<String> {
    (irreversible && !run.waives(&Waiver::AcceptOneWay)).then(|| run.target.version.to_string())
}

/// Returns the message for a run that stopped on request.
pub(super) fn stop_message(
    why: StopReason,
    safe: bool,
    is_at_risk: bool,
    run: &RunRecord,
) -> String {
    let stop = why.text();
    let text = RunText::of(run);
    let paused = text.after_stop;
    match why {
        StopReason::Reached(_) => format!("{stop}{paused}"),
        StopReason::HandedOver => {
            format!("{stop}: the operator continues the upgrade, and baoctl has nothing to resume")
        }
        StopReason::AtTheDoor => format!(
            "{stop}: the next step makes the new version the leader. Continue or roll back soon, \
             because a leader failure has the same effect{paused}"
        ),
        _ if safe && is_at_risk => {
            format!(
                "{stop}: stopped while a server needs attention. Progress is stored in the \
                 cluster{paused}"
            )
        }
        _ if safe => {
            format!("{stop}: stopped at a safe point. Progress is stored in the cluster{paused}")
        }
        _ => format!(
            "{stop}: exited immediately. Kubernetes recreates a pod that was being replaced. {}",
            text.after_forced_exit
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::example::Example;

    #[test]
    fn stop_messages_do_not_mention_the_operator_for_a_helm_chart_cluster() {
        let mut run = Example::three("2.6.2").run;
        let told = |run: &RunRecord| {
            let whys = [StopReason::Interrupted, StopReason::AtTheDoor];
            let ends = whys
                .iter()
                .flat_map(|why| [true, false].map(|safe| stop_message(*why, safe, false, run)));
            ends.collect::<Vec<String>>()
        };
        assert!(told(&run).iter().all(|end| end.contains("operator")));
        run.target.revision = Some("prod-2".to_owned());
        assert!(!told(&run).iter().any(|end| end.contains("operator")));
    }
}
