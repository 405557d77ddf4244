//! Prints a fleet's result: a table with a row for each cluster, followed by the problems.

use std::io::{self, Write};

use crate::{
    model::{
        advice::next_step::NextStep,
        check::finding::{Verdict, reported},
        exit_code::ExitCode,
        fleet::{CredentialUse, MemberReport, MemberState},
    },
    ui::{
        document::{FleetReport, MemberFailure},
        next_steps::Steps,
        style::{Look, Tone},
        table::{self, or_dash},
    },
};

/// The maximum number of clusters to name under one problem. The table and JSON list all clusters.
const NAMED: usize = 5;

/// One problem, and the clusters that have it.
struct Problem<'a> {
    tone: Tone,
    text: String,
    /// The next steps for the first of the clusters.
    steps: &'a [NextStep],
    clusters: Vec<&'a MemberReport>,
    /// Whether any other cluster in `clusters` has next steps that differ from `steps`.
    steps_differ: bool,
    failure: Option<&'a MemberFailure>,
}

pub(crate) fn table(out: &mut dyn Write, look: Look, report: &FleetReport) -> io::Result<()> {
    let head = [
        "WAVE",
        "CONTEXT",
        "NAMESPACE",
        "CLUSTER",
        "STRATEGY",
        "FROM",
        "STATE",
        "TIME",
        "SNAPSHOT",
    ];
    let mut rows = vec![head.map(str::to_owned)];
    rows.extend(report.clusters.iter().map(|member| {
        [
            member.wave.clone(),
            or_dash(member.cluster.context.clone()),
            member.cluster.cluster.namespace.clone(),
            member.cluster.cluster.name.clone(),
            or_dash(member.strategy.map(|it| it.name().to_owned())),
            or_dash(member.from.as_ref().map(ToString::to_string)),
            report.words(member.state).to_owned(),
            member.seconds.map_or_default(|it| format!("{it} s")),
            member.snapshot.clone().unwrap_or_default(),
        ]
    }));
    table::write_grouped(out, look, &rows, &[8, 4, 7], 1)?;
    if !report.started {
        for used in &report.credentials {
            write_credential(out, look, used)?;
        }
    }
    for problem in problems(report, &report.failures) {
        write_problem(out, look, &problem)?;
    }
    let to = report
        .to
        .as_ref()
        .map_or_default(|to| format!("target {to}: "));
    let tone = if report.exit_code == ExitCode::Ok {
        Tone::Strong
    } else {
        Tone::Bad
    };
    writeln!(
        out,
        "\n{}",
        look.line("", tone, &format!("{to}{}", report.summary()))
    )?;
    let advice = match report.exit_code {
        ExitCode::Ok => return Ok(()),
        _ if !report.started => {
            "Nothing was changed. In the fleet file, flags are written as `waivers` and `access` \
             settings"
        }
        _ => "To continue, fix any problem above and run the same command again",
    };
    writeln!(out, "{}", look.line("", Tone::Normal, advice))
}

/// Lists every cluster that receives the credential. The list is never shortened, however many
/// clusters a selector matches.
fn write_credential(out: &mut dyn Write, look: Look, used: &CredentialUse) -> io::Result<()> {
    let heading = format!("These clusters receive {}:", used.credential);
    writeln!(out, "\n{}", look.line("", Tone::Normal, &heading))?;
    used.clusters.iter().try_for_each(|cluster| {
        writeln!(
            out,
            "{}",
            look.line("  ", Tone::Normal, &cluster.to_string())
        )
    })
}

/// Groups the clusters by problem text, with failures before warnings. A cluster that has its own
/// failure details is not grouped, so that those details are shown.
fn problems<'a>(report: &'a FleetReport, failures: &'a [MemberFailure]) -> Vec<Problem<'a>> {
    let mut problems: Vec<Problem<'_>> = Vec::new();
    for member in &report.clusters {
        let mut own = failures.iter().find(|it| it.cluster == member.cluster);
        for (tone, text, steps) in of_member(member, report.started) {
            let failure = own.take_if(|_| tone == Tone::Bad);
            let same = problems
                .iter_mut()
                .find(|known| known.text == text && known.failure.or(failure).is_none());
            match same {
                Some(known) => {
                    known.clusters.push(member);
                    known.steps_differ |= known.steps != steps;
                }
                None => problems.push(Problem {
                    tone,
                    text,
                    steps,
                    clusters: vec![member],
                    steps_differ: false,
                    failure,
                }),
            }
        }
    }
    problems.sort_by_key(|problem| problem.tone != Tone::Bad);
    problems
}

fn of_member(member: &MemberReport, started: bool) -> Vec<(Tone, String, &[NextStep])> {
    let mut found = Vec::new();
    for (finding, blocked) in reported(&member.findings) {
        let tone = match finding.verdict {
            Verdict::Fail | Verdict::Unknown => Tone::Bad,
            // Skip warnings once the upgrade has started, because the plan has shown them.
            _ if started => continue,
            _ => Tone::Notice,
        };
        let waived = if finding.verdict == Verdict::Ignored {
            " (waived)"
        } else {
            ""
        };
        let text = format!(
            "{}{waived}: {}",
            finding.id,
            finding.message_blocking(blocked)
        );
        found.push((tone, text, finding.next_steps.as_slice()));
    }
    let is_explained = found.iter().any(|(tone, ..)| *tone == Tone::Bad);
    let tone = match member.state {
        _ if member.exit_code != ExitCode::Ok => (!is_explained).then_some(Tone::Bad),
        MemberState::Pending => Some(Tone::Notice),
        _ => None,
    };
    if let Some((tone, message)) = tone.zip(member.message.clone()) {
        found.push((tone, message, member.next_steps.as_slice()));
    }
    found.extend(
        member
            .warnings
            .iter()
            .map(|it| (Tone::Notice, it.clone(), &[][..])),
    );
    found
}

fn write_problem(out: &mut dyn Write, look: Look, problem: &Problem<'_>) -> io::Result<()> {
    let names = problem
        .clusters
        .iter()
        .take(NAMED)
        .map(|it| it.cluster.to_string());
    let mut names: Vec<String> = names.collect();
    if problem.clusters.len() > NAMED {
        names.push(format!("and {} more", problem.clusters.len() - NAMED));
    }
    let verdict = if problem.tone == Tone::Bad {
        Verdict::Fail
    } else {
        Verdict::Warn
    };
    let front = format!("{} ", look.mark(verdict));
    writeln!(out, "\n{}", look.line(&front, problem.tone, &problem.text))?;
    writeln!(
        out,
        "{}",
        look.line("  in ", Tone::Normal, &names.join(", "))
    )?;
    let sections = problem.failure.iter().flat_map(|it| it.sections());
    for (title, lines) in sections.filter(|(_, lines)| !lines.is_empty()) {
        writeln!(out, "  {}:", look.paint(Tone::Strong, title))?;
        for line in lines {
            writeln!(out, "{}", look.line("    ", Tone::Normal, line))?;
        }
    }
    if problem.steps_differ {
        let note = format!(
            "These steps are for {}; -o json has those of each cluster",
            names[0]
        );
        writeln!(out, "{}", look.line("  ", Tone::Faint, &note))?;
    }
    Steps::of(problem.steps, []).write(out, look, "  ", "    ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{check::finding::Finding, fleet::ClusterId, names::ClusterRef};

    #[test]
    fn identical_failures_are_shown_once_with_their_clusters() {
        let member = |at: usize| {
            let cluster = ClusterRef {
                namespace: format!("team-{at}"),
                name: "bao".to_owned(),
            };
            let message = if at == 7 {
                "another cause"
            } else {
                "the same cause"
            };
            MemberReport {
                state: MemberState::Blocked,
                exit_code: ExitCode::PreflightFailed,
                findings: vec![Finding::fail("raft.in-sync".into(), message).remedy("Wait")],
                ..MemberReport::pending(
                    ClusterId {
                        context: None,
                        cluster,
                    },
                    "one",
                )
            }
        };
        let mut report = FleetReport::new(ExitCode::PreflightFailed);
        report.clusters = (0..8).map(member).collect();
        let mut out = Vec::new();
        table(&mut out, Look::default(), &report).expect("written");
        let text = String::from_utf8(out).expect("UTF-8");
        assert_eq!(text.matches("the same cause").count(), 1, "{text}");
        assert!(text.contains("team-4/bao, and 2 more"), "{text}");
        assert!(text.contains("another cause\n  in team-7/bao"), "{text}");
    }
}
