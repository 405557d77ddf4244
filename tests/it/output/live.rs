//! The live view of a run on terminals of different sizes.

use std::fmt::Write;

use baoctl::{
    event::{Event, EventKind},
    model::run::action::Action,
    ui::{live::LiveView, style::Look},
};
use serde_json::Value;

use crate::{rehearse::scenarios::play, support::golden};

/// Runs a rehearsal and parses the events from its NDJSON output.
fn events(strategy: &str, flags: &str) -> Vec<Event> {
    let output = play(strategy, &format!("{flags} -o ndjson"));
    let lines = String::from_utf8(output.stdout).expect("UTF-8");
    let values = lines.lines().skip(1);
    let values = values.map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    let events = values.take_while(|value| value.get("result").is_none());
    events
        .map(|event| serde_json::from_value(event).expect("an event"))
        .collect()
}

/// Renders the live view at the given terminal size just before each major step of the run.
fn seen(events: &[Event], columns: usize, rows: usize) -> String {
    let look = Look {
        unicode: true,
        ..Look::default()
    };
    let mut view = LiveView::default();
    let mut text = String::new();
    let mut last = String::new();
    for event in events {
        let turns = matches!(
            event.event,
            EventKind::PodDone { .. } | EventKind::LeaderChanged { .. } | EventKind::Halted { .. }
        ) || matches!(
            event.event,
            EventKind::ActionStarted {
                action: Action::WritePhase { .. } | Action::Release { .. }
            }
        );
        if turns && !last.is_empty() {
            let _ = writeln!(text, "{last}\n");
            last.clear();
        }
        view.take(event);
        if view.is_under_way() {
            let lines = view.lines(look, columns, rows);
            assert!(lines.len() < rows, "{lines:?}");
            last = lines.join("\n");
        }
    }
    text
}

#[test]
fn the_live_view_matches_its_golden_file_at_each_terminal_size() {
    let rolling = events("rolling", "--to 2.7.2");
    let green = events("bluegreen", "--to 2.7.2");
    let broken = events("rolling", "--scenario examples/image-missing.yaml");
    for (name, events, columns, rows) in [
        ("rolling-120", &rolling, 120, 24),
        ("rolling-80", &rolling, 80, 24),
        ("rolling-40", &rolling, 40, 24),
        ("bluegreen-80", &green, 80, 24),
        ("bluegreen-60x10", &green, 60, 10),
        ("image-missing-80", &broken, 80, 24),
    ] {
        golden::check(&format!("live/{name}.txt"), &seen(events, columns, rows));
    }
}

/// The leader's pod takes several seconds to terminate, and clients are served during that time.
#[test]
fn evicting_the_leader_last_without_a_token_is_not_shown_as_at_risk() {
    let events = events("rolling", "--chart --to 2.7.2 --no-token");
    let view = seen(&events, 120, 24);
    assert!(view.contains("moving the leader"), "{view}");
    assert!(!view.contains("at risk"), "{view}");
}

/// Checks the output that a CI log would contain, for runs with and without faults.
#[test]
fn piped_output_has_one_line_for_each_change() {
    for (name, flags) in [
        ("rolling", "--to 2.7.2"),
        ("leader-dies", "--scenario examples/leader-dies.yaml"),
        ("baoctl-dies", "--scenario examples/baoctl-dies.yaml"),
    ] {
        let output = play("rolling", flags);
        let told = String::from_utf8(output.stderr).expect("UTF-8");
        golden::check(&format!("pipe/{name}.txt"), &told);
    }
}
