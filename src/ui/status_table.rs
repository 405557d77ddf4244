//! Prints a cluster's status as text.

use std::io::{self, Write};

use super::{
    disagreement,
    document::{ColoursStatus, SilentDriver, TemplateStatus, UpgradeStatus},
    next_steps::Steps,
    pod_table,
    run_text::RunText,
    style::{Look, Tone},
    wording::{moment, way},
};
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    assessment::{Assessment, Problem, ProblemId},
    blue_green::blue_green_run::Until,
    cluster_health::ClusterHealth,
    explanation::Cause,
    names::PodName,
    run::{last_result::LastResult, record::RunRecord, way_back::WayBack},
};

/// Writes the cluster's state as labelled lines, then a table of the pods, each problem with its
/// evidence, and the next steps.
///
/// # Errors
/// When the output cannot be written to.
pub fn write(out: &mut dyn Write, look: Look, status: &UpgradeStatus) -> io::Result<()> {
    let unassessed = Assessment::default();
    let assessment = status.assessment.as_ref().unwrap_or(&unassessed);
    let problems = &assessment.problems;
    let none = "-".to_owned();
    let title = status
        .cluster
        .as_ref()
        .map_or_else(|| none.clone(), ToString::to_string);
    writeln!(out, "{}", look.paint(Tone::Strong, &title))?;
    let others = problems
        .iter()
        .filter(|it| !status.problems.contains(&it.message));
    let others = others.map(|it| ("problem", Tone::Bad, it.message.clone()));
    let notes = assessment
        .notes
        .iter()
        .map(|it| ("note", Tone::Notice, it.clone()));
    for (name, tone, value) in facts(look, status, problems)
        .into_iter()
        .chain(last_run(status))
        .chain(assessment.last_result.as_ref().map(last_result))
        .chain(others)
        .chain(notes)
    {
        writeln!(
            out,
            "{}",
            look.line(&format!("  {name:<10} "), tone, &value)
        )?;
    }
    if !status.pods.is_empty() {
        writeln!(out)?;
        pod_table::write(out, look, &status.pods, &assessment.servers)?;
    }
    // A command that only shows more would precede the one that ends an unfinished run or repair.
    let has_way_on =
        !status.next.is_empty() && (status.run.is_some() || status.run_unreadable.is_some());
    let is_shown =
        |it: &NextStep| !(has_way_on && it.command.as_ref().is_some_and(Command::only_reads));
    for problem in problems
        .iter()
        .filter(|it| !it.evidence.is_empty() || it.next_steps.iter().any(is_shown))
    {
        let pods: Vec<&str> = problem.pods.iter().map(PodName::as_str).collect();
        let title = format!("{} {}", problem.id.name(), pods.join(", "));
        writeln!(
            out,
            "\n{}:",
            look.paint(Tone::Strong, &format!("Problem {}", title.trim_end()))
        )?;
        for line in &problem.evidence {
            writeln!(out, "{}", look.line("  ", Tone::Faint, &line.to_string()))?;
        }
        let mut steps = problem.next_steps.clone();
        steps.retain(is_shown);
        Steps::of(&steps, []).write(out, look, "  ", "    ")?;
    }
    if let Some(LastResult {
        reason: Some(reason),
        next_steps,
        is_outdated,
        ..
    }) = &assessment.last_result
    {
        writeln!(
            out,
            "\n{}:",
            look.paint(Tone::Strong, "Last unattended run")
        )?;
        writeln!(out, "{}", look.line("  ", Tone::Bad, reason))?;
        if *is_outdated {
            let text = "The cluster or the Job has changed since, so that run's advice is omitted";
            writeln!(out, "{}", look.line("  ", Tone::Notice, text))?;
        }
        Steps::of(next_steps, []).write(out, look, "  ", "    ")?;
    }
    Steps::of(&status.next_steps, &status.next).section(out, look, "Next")
}

/// An unfinished run has its own line.
fn last_run(status: &UpgradeStatus) -> Option<(&'static str, Tone, String)> {
    let last = status.last_run.as_ref()?;
    if status.run.as_ref().map(|it| &it.id) == last.id.as_ref() {
        return None;
    }
    let (tone, text) = super::history::summary(last);
    Some(("last run", tone, text))
}

fn last_result(result: &LastResult) -> (&'static str, Tone, String) {
    let (tone, text) = match result.exit_code.number() {
        0 if result.is_outdated => (Tone::Notice, "succeeded, but is outdated".to_owned()),
        0 => (Tone::Normal, "succeeded".to_owned()),
        code => (Tone::Bad, format!("failed with exit code {code}")),
    };
    let text = format!(
        "the last run {text} (the result since {})",
        moment(result.since)
    );
    ("unattended", tone, text)
}

#[expect(clippy::too_many_lines, reason = "one entry for each line")]
fn facts(
    look: Look,
    status: &UpgradeStatus,
    problems: &[Problem],
) -> Vec<(&'static str, Tone, String)> {
    let mut facts = Vec::new();
    let mut fact = |name, tone, value: Option<String>| {
        facts.extend(value.map(|value| (name, tone, value)));
    };
    let resumed = resumed_by(status).map_or_default(|it| format!(" (resumed by {it})"));
    let running = status.current_version.as_deref().unwrap_or("unknown");
    fact(
        "version",
        Tone::Normal,
        Some(match status.spec_version.as_deref() {
            Some(wanted) if wanted != running => {
                format!("{running} {} {wanted}", look.arrow())
            }
            _ => running.to_owned(),
        }),
    );
    fact("phase", Tone::Normal, status.phase.clone());
    fact(
        "run",
        Tone::Notice,
        status
            .run
            .as_ref()
            .map(|run| describe_unfinished(run, look)),
    );
    if let Some(colours) = &status.colours {
        fact(
            "blue/green",
            Tone::Notice,
            Some(blue_green_run(colours, look)),
        );
        fact("gate", Tone::Notice, gate(colours));
    }
    if let Some(template) = &status.template {
        let (tone, text) = describe_template(
            template,
            problems.iter().any(|it| it.id == ProblemId::RolloutHeld),
        );
        fact("template", tone, Some(text));
    }
    fact(
        "run",
        Tone::Bad,
        status
            .run_unreadable
            .as_ref()
            .filter(|why| why.cause() != Cause::UnfinishedRepair)
            .map(|why| format!("cannot read the run record: {why}")),
    );
    fact(
        "run by",
        Tone::Notice,
        status
            .lease_holder
            .as_ref()
            .map(|holder| match status.lease_renewed_ago_s {
                Some(ago) => format!("{holder}{resumed}, which renewed its Lease {ago} s ago"),
                None => format!("{holder}{resumed}"),
            }),
    );
    fact(
        "run by",
        Tone::Bad,
        status
            .silent_driver
            .as_ref()
            .map(|it| describe_stopped_holder(it, &resumed)),
    );
    fact(
        "operator",
        Tone::Notice,
        status
            .operator_upgrade
            .as_ref()
            .map(|upgrade| format!("has an unfinished upgrade to {upgrade}")),
    );
    fact(
        "rollback",
        Tone::Notice,
        status.rollback.as_ref().map(rollback),
    );
    for problem in &status.problems {
        fact("problem", Tone::Bad, Some(problem.clone()));
    }
    if let Some((tone, text)) = describe_pause(status) {
        fact("paused", tone, Some(text));
    }
    fact(
        "pause",
        Tone::Notice,
        status.pause_requested.as_ref().map(|pause| {
            let reason = pause.reason.as_deref().unwrap_or("no reason given");
            format!(
                "requested by {} at {}: {reason}; another user needs --end-pause to end it",
                pause.by,
                moment(pause.at)
            )
        }),
    );
    fact(
        "lock",
        Tone::Notice,
        status
            .operation_lock
            .as_ref()
            .map(|lock| format!("{}, held by {}", lock.operation, lock.holder)),
    );
    fact(
        "degraded",
        Tone::Bad,
        status
            .degraded
            .as_ref()
            .map(|condition| format!("{}: {}", condition.reason, condition.message)),
    );
    if let Some(health) = &status.health {
        let (tone, text) = raft(health);
        fact("raft", tone, Some(text));
    }
    let no_raft = |storage| format!("{storage}; baoctl upgrades only clusters with Raft storage");
    fact(
        "storage",
        Tone::Notice,
        status.storage.as_ref().map(no_raft),
    );
    fact("operator", Tone::Bad, disagreement::describe(status));
    for why in &status.unknown {
        fact("unknown", Tone::Notice, Some(why.clone()));
    }
    facts
}

/// The Lease names the user who started the run, also while another one continues it.
fn resumed_by(status: &UpgradeStatus) -> Option<&str> {
    let run = status.run.as_ref()?;
    let past = status
        .last_run
        .as_ref()
        .filter(|it| it.id.as_ref() == Some(&run.id))?;
    Some(past.attempts.last()?.user.as_str()).filter(|it| *it != run.user)
}

fn rollback(way_back: &WayBack) -> String {
    match way_back {
        WayBack::Possible { ends_if_elected } if ends_if_elected.is_empty() => {
            "possible".to_owned()
        }
        WayBack::Possible { ends_if_elected } => {
            let pods: Vec<&str> = ends_if_elected.iter().map(PodName::as_str).collect();
            format!(
                "possible, but an election could make the upgrade irreversible: the new version \
                 has a vote on {}",
                pods.join(", ")
            )
        }
        WayBack::Impossible => "no longer possible, so the upgrade must be finished".to_owned(),
        WayBack::Unknown => {
            "may be impossible: there is no leader, and the new version may have led".to_owned()
        }
    }
}

/// Describes an unfinished run.
fn describe_unfinished(run: &RunRecord, look: Look) -> String {
    let how = match &run.blue_green {
        None => run.order.to_string(),
        Some(_) => "blue/green".to_owned(),
    };
    format!(
        "{} by {}, unfinished: {}, {how}, started {}",
        run.id,
        run.user,
        way(run.leaves(), &run.target.version, look),
        moment(run.started_at)
    )
}

/// Reports whether the pods match the pod template, and what happens to those that do not.
fn describe_template(template: &TemplateStatus, is_held: bool) -> (Tone, String) {
    let of = template.owner.as_deref().unwrap_or("the StatefulSet");
    let behind: Vec<&str> = template.behind.iter().map(PodName::as_str).collect();
    if template.downgrades_from.is_some() {
        return (
            Tone::Bad,
            format!("{of} has an older version than the pods"),
        );
    }
    if !template.outdated_config.is_empty() && behind.is_empty() {
        let pods: Vec<&str> = template
            .outdated_config
            .iter()
            .map(PodName::as_str)
            .collect();
        let text = format!(
            "every pod matches {of}, but the configuration changed after {} started",
            pods.join(", ")
        );
        return (Tone::Notice, text);
    }
    if behind.is_empty() {
        return (
            Tone::Normal,
            format!("every pod matches the pod template of {of}"),
        );
    }
    let what = if is_held {
        "baoctl holds their rollout"
    } else if template.rolls_by_itself {
        "unless a partition excludes them, Kubernetes replaces these pods without stepping the \
         leader down"
    } else {
        "these pods are not replaced automatically, but a recreated pod gets that template"
    };
    let behind = behind.join(", ");
    (
        Tone::Notice,
        format!("{of} has a newer pod template than {behind}: {what}"),
    )
}

/// Describes a blue/green run: both revisions, the phase, and where client traffic goes.
fn blue_green_run(colours: &ColoursStatus, look: Look) -> String {
    let phase = colours
        .phase
        .as_ref()
        .map_or("no phase", |phase| phase.as_str());
    let serves = match colours.serves {
        Some(colour) => format!("client traffic goes to {colour}"),
        None => "the destination of client traffic is unknown".to_owned(),
    };
    let way = if colours.back { ", rolling back" } else { "" };
    format!(
        "blue {} {} green {}, {phase}{way}; {serves}",
        colours.blue,
        look.arrow(),
        colours.green
    )
}

/// Describes the `--until` stage at which the run stops, and how to continue.
fn gate(colours: &ColoursStatus) -> Option<String> {
    match (colours.back, colours.until) {
        (false, Until::Ready) => Some(
            "the run stops before green is promoted; continue with `upgrade promote`".to_owned(),
        ),
        (false, Until::Cutover) => {
            Some("the run stops before blue is removed; continue with `upgrade promote`".to_owned())
        }
        _ => None,
    }
}

fn raft(health: &ClusterHealth) -> (Tone, String) {
    if health.unseen.is_some() {
        return (Tone::Notice, health.to_string());
    }
    // Use only the summary line, because the table below lists the pods.
    let line = health.lines().into_iter().next().unwrap_or_default();
    match health.risk() {
        Some(risk) => (Tone::Bad, format!("{line}; AT RISK: {risk}")),
        None => (Tone::Normal, line),
    }
}

/// Describes a Lease holder that stopped renewing, and when it was last active.
fn describe_stopped_holder(driver: &SilentDriver, resumed: &str) -> String {
    format!(
        "no active process; {}{resumed} was last active {} s ago, at {}",
        driver.holder,
        driver.ago_s,
        moment(driver.renewed_at)
    )
}

/// Returns the `paused` row. It is shown if the operator is paused, or should be paused for an
/// unfinished run.
fn describe_pause(status: &UpgradeStatus) -> Option<(Tone, String)> {
    if status.paused == Some(true) {
        return Some((Tone::Notice, describe_unpausing(status)));
    }
    let text = RunText::of(status.run.as_ref()?).missing_pause?;
    Some((Tone::Bad, text.to_owned()))
}

/// Reports that the operator is paused and, during a run, what unpausing it would do.
fn describe_unpausing(status: &UpgradeStatus) -> String {
    let pods: Vec<&str> = status
        .replaced_by_unpausing
        .iter()
        .map(PodName::as_str)
        .collect();
    match (&status.run, pods.is_empty()) {
        (None, _) => "spec.paused is true".to_owned(),
        (Some(run), _) if run.kind().changes_membership() => "spec.paused is true; unpausing does \
                                                              not replace any pod while the \
                                                              operation lock is held"
            .to_owned(),
        (Some(_), true) => "spec.paused is true; unpausing does not replace any pod, because the \
                            rollout is on hold"
            .to_owned(),
        (Some(_), false) => {
            let health = status.health.as_ref();
            let leader = health.and_then(|health| health.leader.as_ref());
            let leads = leader.is_some_and(|leader| pods.contains(&leader.as_str()));
            let leader = if leads {
                ", including the leader, without a step-down"
            } else {
                ""
            };
            format!(
                "spec.paused is true; do not unpause: Kubernetes would replace {} at once{leader}",
                pods.join(", ")
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        model::{exit_code::ExitCode, names::PodName, version::Version},
        ui::document::{PodRole, PodStatus},
    };

    #[test]
    fn a_chart_cluster_shows_no_operator_pause_state() {
        let mut status = UpgradeStatus::new(ExitCode::Ok);
        let record = serde_json::json!({
            "v": 1, "id": "1", "user": "ci", "startedAt": "2026-12-01T10:00:00Z",
            "from": "2.6.2", "order": "leader-last",
            "target": { "version": "2.7.2", "image": "i", "replicas": 3, "clusterUid": "u" },
        });
        status.run = serde_json::from_value(record).expect("a record");
        assert!(describe_pause(&status).is_some());
        status.run.as_mut().expect("a run").target.revision = Some("prod-2".to_owned());
        assert_eq!(describe_pause(&status), None);
    }

    #[test]
    fn pods_are_shown_in_columns_with_a_dash_for_unknown_values() {
        let mut status = UpgradeStatus::new(ExitCode::Ok);
        status.spec_version = Some("2.7.2".into());
        status.current_version = Some("2.6.2".into());
        status.operator_upgrade = Some("2.7.2".into());
        status.pods = vec![
            PodStatus {
                pod: PodName("prod-0".into()),
                role: PodRole::Leader,
                version: Some(Version::new(2, 6, 2)),
                image: Some("openbao:2.6.2".into()),
                updated: false,
                ready: true,
                state: "Ready".into(),
                lag: Some(0),
                colour: None,
            },
            PodStatus {
                pod: PodName("prod-1".into()),
                role: PodRole::Unknown,
                version: None,
                image: None,
                updated: true,
                ready: false,
                state: "CrashLoopBackOff".into(),
                lag: None,
                colour: None,
            },
        ];
        status.silent_driver = Some(SilentDriver {
            holder: "alice/x".into(),
            renewed_at: "2026-11-28T11:59:20Z".parse().expect("a time"),
            ago_s: 40,
        });
        status.next = vec!["baoctl resume prod --take-over".into()];
        let mut out = Vec::new();
        write(&mut out, Look::default(), &status).expect("written");
        assert_eq!(
            String::from_utf8(out).expect("UTF-8"),
            "-\n\x20 version    2.6.2 -> 2.7.2\n\x20 run by     no active process; alice/x was \
             last active 40 s ago, at 2026-11-28 11:59:20Z\n\x20 operator   has an unfinished \
             upgrade to 2.7.2\n\n\x20 POD     ROLE     VERSION  IMAGE          STATE             \
             LAG\n\x20 prod-0  leader   2.6.2    openbao:2.6.2  Ready             0\n\x20 prod-1  \
             unknown  -        -              CrashLoopBackOff  -\n\nNext:\n  baoctl resume prod \
             --take-over\n"
        );
    }
}
