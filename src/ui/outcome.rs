//! Prints a command's final result as text.

use std::{
    collections::BTreeSet,
    io::{self, Write},
};

use crate::model::{
    advice::{evidence_line, next_step::NextStep},
    cluster_health::ClusterHealth,
    fleet::ClusterId,
    names::PodName,
};

use super::{
    cluster_table,
    document::{Document, ErrorBody, MemberFailure, UpgradeResult},
    lists,
    next_steps::Steps,
    plan_table, preflight_table, rehearsal_table, status_table,
    style::{Look, Tone},
    wording::{count, moment, spent},
};

/// Prints a result that is not a failure.
///
/// # Errors
/// When the output cannot be written to.
pub fn success(out: &mut dyn Write, look: Look, result: &Document) -> io::Result<()> {
    match result {
        Document::PreflightReport(report) => preflight_table::write(out, look, report),
        Document::UpgradePlan(document) => {
            preflight_table::notable(out, look, &document.findings)?;
            if let Some(plan) = &document.plan {
                plan_table::write(out, look, plan)?;
            }
            Steps::of(&document.next_steps, &document.next).section(out, look, "Next")
        }
        Document::UpgradeStatus(status) => status_table::write(out, look, status),
        Document::UpgradeResult(result) => upgraded(out, look, result),
        Document::RehearsalReport(report) => rehearsal_table::write(out, look, report),
        Document::CheckList(list) => lists::checks(out, look, list),
        Document::ClusterList(list) => cluster_table::write(out, look, list),
        Document::FleetReport(report) => super::fleet::table(out, look, report),
        Document::TargetList(list) => lists::targets(out, look, list),
        Document::SupportBundle(bundle) => lists::bundle(out, look, bundle),
        Document::RunHistory(history) => super::history::write(out, look, history),
        Document::VersionInfo(info) => lists::version(out, look, info),
    }?;
    for line in result.version_data().iter().flat_map(|it| it.lines()) {
        writeln!(out, "{}", look.line("", Tone::Faint, &line))?;
    }
    Ok(())
}

/// Prints a failure: its cause, the evidence, the cluster state, the progress and the next steps.
///
/// # Errors
/// When the output cannot be written to.
pub fn failure(out: &mut dyn Write, look: Look, result: &Document) -> io::Result<()> {
    let Document::UpgradeResult(run) = result else {
        return result.error().map_or(Ok(()), |body| error(out, look, body));
    };
    if let Some(halt) = &run.halt {
        let title = format!("halted, {}: {}", halt.reason.code(), halt.message);
        writeln!(out, "\n{}", look.line("", Tone::Bad, &title))?;
        section(
            out,
            look,
            "Evidence",
            Tone::Normal,
            &evidence_line::texts(&halt.evidence),
        )?;
    } else {
        if let Some(body) = &run.error {
            writeln!(out)?;
            error(out, look, body)?;
        }
        if let Some(message) = &run.message {
            writeln!(out, "{}", look.line("", Tone::Notice, message))?;
        }
    }
    if let Some(health) = &run.health {
        let tone = health.risk().map_or(Tone::Normal, |_| Tone::Bad);
        section(out, look, "Cluster state", tone, &cluster_state(health))?;
    }
    section(out, look, "Progress", Tone::Normal, &so_far(run))?;
    if let Some(rehearsal) = &run.rehearsal {
        rehearsal_table::verdict(out, look, rehearsal)?;
    }
    let halt = run.halt.as_ref();
    let steps = halt.map_or_else(Steps::default, |halt| {
        Steps::of(&halt.next_steps, &halt.next)
    });
    let title = if run.rehearsal.is_some() {
        "Next, if this were a real cluster"
    } else {
        "Next"
    };
    steps
        .and(&run.next_steps, &run.next)
        .section(out, look, title)
}

/// Collects the evidence, cluster state and progress that [`failure`] would print, for one cluster
/// of a fleet.
pub(crate) fn member_failure(cluster: ClusterId, run: &UpgradeResult) -> MemberFailure {
    MemberFailure {
        cluster,
        evidence: run
            .halt
            .iter()
            .flat_map(|it| evidence_line::texts(&it.evidence))
            .collect(),
        cluster_state: run.health.iter().flat_map(cluster_state).collect(),
        progress: so_far(run),
    }
}

fn cluster_state(health: &ClusterHealth) -> Vec<String> {
    let word = if health.is_down() { "DOWN" } else { "AT RISK" };
    let risk = health.risk().map(|risk| format!("{word}: {risk}"));
    risk.into_iter().chain(health.lines()).collect()
}

/// Prints an error, followed by its hints.
///
/// # Errors
/// When the output cannot be written to.
pub fn error(out: &mut dyn Write, look: Look, error: &ErrorBody) -> io::Result<()> {
    let front = look.paint(Tone::Bad, "error: ");
    writeln!(out, "{}", look.line(&front, Tone::Normal, &error.message))?;
    let front = look.paint(Tone::Notice, "hint: ");
    Steps::of(&error.next_steps, &error.hint).write(out, look, &front, "        ")
}

/// Repeats the reason for a failure, with the steps for a person who sees only these lines.
pub(crate) fn last_lines(
    out: &mut dyn Write,
    look: Look,
    reason: &str,
    steps: &[NextStep],
) -> io::Result<()> {
    writeln!(
        out,
        "\n{}",
        look.line(&look.paint(Tone::Bad, "failed: "), Tone::Normal, reason)
    )?;
    Steps::of(steps, []).write(out, look, "", "  ")
}

fn upgraded(out: &mut dyn Write, look: Look, result: &UpgradeResult) -> io::Result<()> {
    if let Some(message) = &result.message {
        writeln!(out, "{}", look.line("", Tone::Good, message))?;
    } else if let (Some(cluster), Some(from), Some(to)) =
        (&result.cluster, &result.from, &result.to)
    {
        // A later commit can replace a pod again.
        let all = (result.pods.iter().map(|it| &it.pod))
            .collect::<BTreeSet<_>>()
            .len();
        let pods = count(all as u64, "pod");
        let replaced = result
            .replaced
            .as_ref()
            .map(|it| it.len() + result.replaced_read_replicas.len());
        let pods = match replaced {
            Some(0) => format!("{pods} verified"),
            Some(replaced) if replaced < all || result.resumed && replaced == all => {
                format!("{replaced} of {pods} replaced")
            }
            _ => pods,
        };
        let done = format!(
            "{pods} in {} s, {}",
            result.seconds,
            count(u64::from(result.leader_moves), "leader change"),
        );
        let before = if from == to {
            "version unchanged".to_owned()
        } else if result.is_rollback {
            format!("the upgrade to {from} is rolled back")
        } else {
            format!("previously {from}")
        };
        let title = match result.begun_before() {
            // The run was resumed, so report its total time separately from this command's work.
            Some((at, seconds)) => format!(
                "{cluster} runs {to} ({before}): the run started at {}, {seconds} s ago; this \
                 command: {done}",
                moment(at)
            ),
            None => format!("{cluster} runs {to} ({before}): {done}"),
        };
        writeln!(out, "{}", look.line("", Tone::Good, &title))?;
    }
    if look.is_verbose() {
        for pod in &result.pods {
            // A pod has no timings if it was already upgraded, or if this is a blue/green run, which
            // replaces no pod.
            let spent = match pod.timings.total_ms() {
                0 => "verified".to_owned(),
                _ => spent(&pod.timings),
            };
            let front = format!("  {:<12} ", pod.pod.as_str());
            writeln!(out, "{}", look.line(&front, Tone::Normal, &spent))?;
        }
    }
    if let Some(health) = &result.health {
        for line in health.lines() {
            writeln!(out, "{}", look.line("  ", Tone::Normal, &line))?;
        }
    }
    if let Some(line) = saved_snapshot(result)
        && result.run.is_some()
    {
        writeln!(out, "{}", look.line("  ", Tone::Normal, &line))?;
    }
    if let Some(rehearsal) = &result.rehearsal {
        rehearsal_table::verdict(out, look, rehearsal)?;
    }
    for warning in &result.warnings {
        writeln!(out, "{}", look.line("  warning: ", Tone::Notice, warning))?;
    }
    Steps::of(&result.next_steps, &result.next).section(out, look, "Next")
}

fn so_far(run: &UpgradeResult) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(at) = run.halted_at {
        lines.push(format!("halted at {}, after {} s", moment(at), run.seconds));
    }
    if let Some(id) = &run.run {
        lines.push(if run.recorded {
            format!("run {id} is recorded in the cluster")
        } else {
            format!("run {id} left no record in the cluster, so there is nothing to resume")
        });
    }
    let halted_for = run.halt.as_ref().and_then(|halt| halt.pod.as_ref());
    let done = run.pods.iter().map(|done| &done.pod);
    // Omit a completed pod that no longer runs the target version, for example because it was
    // recreated with the old version.
    let to = run.to.as_ref().map(ToString::to_string);
    let left = |pod: &PodName| {
        let mut versions = run.health.iter().flat_map(|health| &health.versions);
        versions.any(|(name, version)| name == pod && version.is_some() && *version != to)
    };
    let mut seen = BTreeSet::new();
    let done: Vec<&str> = done
        .filter(|pod| Some(*pod) != halted_for && !left(pod) && seen.insert(*pod))
        .map(PodName::as_str)
        .collect();
    if !done.is_empty() {
        lines.push(format!("completed pods: {}", done.join(", ")));
    }
    if let Some(point) = &run.point_of_no_return {
        lines.push(format!(
            "{} became leader on {}, so the upgrade is irreversible and must be completed",
            point.node, point.version
        ));
    }
    lines.extend(saved_snapshot(run));
    lines
}

fn saved_snapshot(run: &UpgradeResult) -> Option<String> {
    let snapshot = run.snapshot.as_ref()?;
    Some(format!(
        "snapshot saved to {}, index {}",
        snapshot.file, snapshot.index
    ))
}

/// Prints next steps under a heading, if there are any.
pub(crate) fn steps(
    out: &mut dyn Write,
    look: Look,
    title: &str,
    steps: &[NextStep],
) -> io::Result<()> {
    Steps::of(steps, []).section(out, look, title)
}

pub(super) fn section(
    out: &mut dyn Write,
    look: Look,
    title: &str,
    tone: Tone,
    lines: &[String],
) -> io::Result<()> {
    if lines.is_empty() {
        return Ok(());
    }
    writeln!(out, "\n{}:", look.paint(Tone::Strong, title))?;
    lines
        .iter()
        .try_for_each(|line| writeln!(out, "{}", look.line("  ", tone, line)))
}

#[cfg(test)]
mod tests {
    use crate::{
        event::{Event, EventKind, PodTimings},
        model::{
            cluster_health::ClusterHealth,
            exit_code::ExitCode,
            names::{ClusterRef, PodName},
            run::halt::{Halt, HaltReason},
        },
        ui::document::PodResult,
    };

    use super::*;

    #[test]
    fn a_halt_prints_cause_evidence_cluster_state_progress_and_next_steps() {
        let mut result = UpgradeResult::new(ExitCode::Halted);
        result.run = Some("r1".into());
        result.recorded = true;
        result.halt = Some(
            Halt::new(HaltReason::CrashLoop, "prod-2 exits with code 1, 4 times")
                .evidence("BackOff: restarting failed container")
                .next("baoctl resume prod -n vault"),
        );
        result.health = Some(ClusterHealth {
            leader: Some(PodName("prod-0".into())),
            versions: vec![(PodName("prod-2".into()), None)],
            away: [(PodName("prod-2".into()), "not responding".to_owned())].into(),
            serving: 2,
            voters: 3,
            quorum: 2,
            ..ClusterHealth::default()
        });
        let mut out = Vec::new();
        let document = Document::UpgradeResult(Box::new(result));
        failure(&mut out, Look::default(), &document).expect("written");
        assert_eq!(
            String::from_utf8(out).expect("UTF-8"),
            "\nhalted, CrashLoop: prod-2 exits with code 1, 4 times\n\nEvidence:\n  BackOff: \
             restarting failed container\n\nCluster state:\n  leader prod-0, 2 of 3 voters up \
             (quorum 2, failure tolerance 0)\n  prod-2: not responding\n\nProgress:\n  run r1 is \
             recorded in the cluster\n\nNext:\n  baoctl resume prod -n vault\n"
        );
    }

    #[test]
    fn the_summary_of_a_resumed_run_counts_only_the_work_of_this_command() {
        let at = |second| jiff::Timestamp::from_second(second).expect("in range");
        let mut result = UpgradeResult::new(ExitCode::Ok);
        result.cluster = Some(ClusterRef {
            namespace: "vault".into(),
            name: "prod".into(),
        });
        let begun = |resumed| EventKind::RunStarted {
            run: "r1".into(),
            holder: "baoctl/jane/r1".into(),
            from: "2.6.2".parse().expect("a version"),
            to: "2.7.2".parse().expect("a version"),
            image: "openbao:2.7.2".into(),
            resumed,
            started_at: at(1000),
        };
        let title = |result: &UpgradeResult| {
            let mut out = Vec::new();
            upgraded(&mut out, Look::default(), result).expect("written");
            let text = String::from_utf8(out).expect("UTF-8");
            text.lines().next().unwrap_or_default().to_owned()
        };
        for (seq, (second, resumed)) in [(1300, true), (1325, true)].into_iter().enumerate() {
            result.record(&Event {
                seq: seq as u64 + 1,
                at: at(second),
                event: begun(resumed),
            });
        }
        let pod = |start_ms| PodResult {
            pod: PodName("prod-2".into()),
            total_ms: start_ms,
            timings: PodTimings {
                start_ms,
                ..PodTimings::default()
            },
        };
        let begun = "vault/prod runs 2.7.2 (previously 2.6.2): the run started at 1970-01-01 \
                     00:16:40Z, 325 s ago; this command:";
        let other = |name: &str| PodResult {
            pod: PodName(name.into()),
            ..pod(0)
        };
        result.pods = vec![other("prod-0"), pod(5000), other("prod-1"), pod(0)];
        result.replaced = Some([PodName("prod-2".into())].into());
        assert_eq!(
            title(&result),
            format!("{begun} 1 of 3 pods replaced in 25 s, 0 leader changes")
        );
        assert_eq!(
            so_far(&result).pop().as_deref(),
            Some("completed pods: prod-0, prod-2, prod-1")
        );
        result.pods = vec![pod(0)];
        result.replaced = Some(BTreeSet::new());
        assert_eq!(
            title(&result),
            format!("{begun} 1 pod verified in 25 s, 0 leader changes")
        );
        result.resumed = false;
        result.replaced = Some([PodName("prod-2".into())].into());
        assert_eq!(
            title(&result),
            "vault/prod runs 2.7.2 (previously 2.6.2): 1 pod in 25 s, 0 leader changes"
        );
        result.pods.push(other("prod-1"));
        assert!(title(&result).contains("1 of 2 pods replaced"));
    }
}
