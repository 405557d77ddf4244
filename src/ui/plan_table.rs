//! Prints an upgrade plan as text.

use std::io::{self, Write};

use crate::model::check::waiver::Waiver;
use crate::model::{config::server_config::ConfigChange, run::plan::Plan, text::redact::REDACTED};

use super::{
    style::{Look, Tone},
    wording::{count, way},
};

pub(crate) const MAINTENANCE: &str =
    "your maintenance permission, for the objects that the operator locks";

/// Writes the plan's summary and its numbered steps. Verbose output also shows the internal steps,
/// and what each step writes.
///
/// # Errors
/// When the output cannot be written to.
pub fn write(out: &mut dyn Write, look: Look, plan: &Plan) -> io::Result<()> {
    let arrow = look.arrow();
    let title = format!("{}, {}", plan.cluster, way(&plan.from, &plan.to, look));
    writeln!(out, "\n{}", look.paint(Tone::Strong, &title))?;
    let leader = plan
        .leader
        .as_ref()
        .map_or("unknown", |leader| leader.as_str());
    let moves = count(u64::from(plan.leader_moves), "leader change");
    let mut time = format!("about {} min", plan.expected_minutes());
    if plan.waivers.contains(&Waiver::WaitForUnseal) {
        time.push_str(", and the time to unseal");
    }
    if plan.leader_moves > 0 {
        time.push_str("; writes pause for about a second at each leader change");
    }
    let (name, how) = match &plan.colours {
        None => ("order", format!("{}: {}", plan.order, plan.order_reason)),
        Some(colours) => (
            "revision",
            format!("blue {} {arrow} green {}", colours.blue, colours.green),
        ),
    };
    for (name, value) in [
        ("image", plan.image.as_str()),
        (name, &how),
        ("leader", &format!("{leader} now, {moves} expected")),
        ("time", &time),
    ] {
        writeln!(
            out,
            "{}",
            look.line(&format!("  {name:<8} "), Tone::Normal, value)
        )?;
    }
    if plan.uses_maintenance {
        writeln!(
            out,
            "{}",
            look.line("  access   ", Tone::Normal, MAINTENANCE)
        )?;
    }
    if let Some(impact) = &plan.client_impact {
        writeln!(out, "{}", look.line("  clients  ", Tone::Notice, impact))?;
    }
    if let Some(fallback) = &plan.step_down_fallback {
        writeln!(out, "{}", look.line("  fallback ", Tone::Normal, fallback))?;
    }
    for (number, text) in changes(&plan.config_changes, look).iter().enumerate() {
        let front = if number == 0 {
            "  changes  "
        } else {
            "           "
        };
        writeln!(out, "{}", look.line(front, Tone::Notice, text))?;
    }
    // The steps show manual unsealing, which needs no flag at a terminal.
    let waivers = plan
        .waivers
        .iter()
        .filter(|it| **it != Waiver::WaitForUnseal);
    let waivers: Vec<String> = waivers.map(ToString::to_string).collect();
    if !waivers.is_empty() {
        let text = waivers.join(" ");
        writeln!(out, "{}", look.line("  waived   ", Tone::Notice, &text))?;
    }
    writeln!(out)?;
    let steps = plan.steps.iter().enumerate();
    let shown = steps.filter(|(_, step)| look.is_verbose() || !step.internal);
    for (number, (index, step)) in (1_usize..).zip(shown) {
        let front = format!("  {number:>2}. ");
        let tone = if step.pod.is_some() {
            Tone::Strong
        } else {
            Tone::Normal
        };
        writeln!(out, "{}", look.line(&front, tone, &step.text))?;
        if let Some(writes) = step.writes.as_ref()
            && look.is_verbose()
        {
            writeln!(out, "{}", look.line("      writes ", Tone::Faint, writes))?;
        }
        if plan.point_of_no_return == Some(index) {
            let text = format!(
                "point of no return: after the step above, a {} server cannot become leader again",
                plan.from
            );
            writeln!(out, "{}", look.line("  --- ", Tone::Notice, &text))?;
        }
    }
    writeln!(out)
}

/// One line for each change with values, and one for each kind of change without.
fn changes(all: &[ConfigChange], look: Look) -> Vec<String> {
    let mut lines = Vec::new();
    let mut named = ["added", "changed", "removed"].map(|verb| (verb, Vec::new()));
    for ConfigChange {
        setting, from, to, ..
    } in all
    {
        match (from.as_deref(), to.as_deref()) {
            (None, Some(REDACTED)) => named[0].1.push(setting.as_str()),
            (Some(REDACTED), Some(_)) | (_, Some(REDACTED)) => named[1].1.push(setting),
            (Some(REDACTED), None) => named[2].1.push(setting),
            (from, to) => lines.push(format!(
                "{setting} {} {} {}",
                from.unwrap_or("unset"),
                look.arrow(),
                to.unwrap_or("unset")
            )),
        }
    }
    let named = named.iter().filter(|it| !it.1.is_empty());
    lines.extend(named.map(|(verb, names)| format!("{verb}: {}", names.join(", "))));
    lines
}

#[cfg(test)]
mod tests {
    use crate::model::{
        check::waiver::Waiver,
        names::{ClusterRef, PodName, Pool},
        run::{intent::Order, plan::PlanStep},
        version::Version,
    };

    use crate::ui::style::Detail;

    use super::*;

    #[test]
    fn the_plan_names_pods_writes_then_the_point_of_no_return() {
        let step = |text: &str, writes: Option<&str>, pod: Option<&str>| PlanStep {
            text: text.into(),
            writes: writes.map(str::to_owned),
            pod: pod.map(|pod| PodName(pod.into())),
            pool: pod.map(|_| Pool::Voters),
            internal: false,
        };
        let mut plan = Plan {
            cluster: ClusterRef {
                namespace: "vault".into(),
                name: "prod".into(),
            },
            from: Version::new(2, 6, 2),
            to: Version::new(2, 7, 2),
            image: "openbao:2.7.2".into(),
            order: Order::LeaderLast,
            order_reason: "prod-1 leads".into(),
            leader: Some(PodName("prod-1".into())),
            leader_moves: 1,
            steps: vec![
                step(
                    "replace prod-2",
                    Some("pods/prod-2 eviction"),
                    Some("prod-2"),
                ),
                step("step prod-1 down", Some("sys/step-down"), None),
                step("verify", None, None),
            ],
            point_of_no_return: Some(1),
            colours: None,
            config_changes: Vec::new(),
            client_impact: None,
            step_down_fallback: None,
            probe_seconds: None,
            uses_maintenance: false,
            waivers: vec![Waiver::AcceptOneWay],
        };
        let mut out = Vec::new();
        let look = Look {
            detail: Detail::Wide,
            ..Look::default()
        };
        write(&mut out, look, &plan).expect("written");
        assert_eq!(
            String::from_utf8(out).expect("UTF-8"),
            "\nvault/prod, 2.6.2 -> 2.7.2\n\x20 image    openbao:2.7.2\n\x20 order    \
             leader-last: prod-1 leads\n\x20 leader   prod-1 now, 1 leader change expected\n\x20 \
             time     about 1 min; writes pause for about a second at each leader change\n\x20 \
             waived   --accept-one-way\n\n\x20  1. replace prod-2\n\x20     writes pods/prod-2 \
             eviction\n\x20  2. step prod-1 down\n\x20     writes sys/step-down\n\x20 --- point \
             of no return: after the step above, a 2.6.2 server cannot become leader again\n\x20  \
             3. verify\n\n"
        );

        plan.steps
            .insert(0, step("set the partition", None, None).internal());
        plan.point_of_no_return = Some(2);
        let shown = |detail| {
            let mut out = Vec::new();
            write(&mut out, Look { detail, ..look }, &plan).expect("written");
            String::from_utf8(out).expect("UTF-8")
        };
        let usual = shown(Detail::Usual);
        assert!(!usual.contains("partition"), "{usual}");
        assert!(usual.contains("2. step prod-1 down\n  --- "), "{usual}");
        assert!(shown(Detail::Verbose).contains("1. set the partition"));
    }
}
