//! Prints progress as text, one line for each change.

use std::{
    collections::BTreeSet,
    io::{self, Write},
};

use crate::{
    event::{Event, EventKind},
    model::run::blocker::Blocker,
};

use jiff::{SignedDuration, Timestamp};

use super::{
    Renderer,
    audience::Audience,
    bar,
    document::Document,
    event_filter::EventFilter,
    live::LiveView,
    plan_table, preflight_table,
    status_line::StatusLine,
    style::{Look, Tone},
    wording,
};

/// Writes progress lines with UTC timestamps. In live mode, they appear above a status line. The
/// status line is not drawn until the run starts, acts or waits, so that it does not cover the
/// confirmation prompt.
#[derive(Debug)]
pub struct Plain<W> {
    out: W,
    look: Look,
    live: bool,
    status: Option<StatusLine>,
    view: LiveView,
    shown: Vec<Blocker>,
    /// The pod problems that were already printed during the current wait.
    troubles: BTreeSet<String>,
    /// The start time of the current wait, and the text that reports it. The text is printed only
    /// once the wait has lasted for `SHORT`.
    wait: Option<(Timestamp, String)>,
    /// The last such text that was printed. The stages of a pod's start share one.
    last_wait: Option<String>,
    /// Filters out routine events. `None` with `-v`.
    worth: Option<EventFilter>,
    audience: Audience,
    /// The warnings that were printed.
    warnings: BTreeSet<String>,
    /// When the current download began, or last got a line.
    download: Option<Timestamp>,
}

/// An ordinary wait that is shorter than this is not printed.
const SHORT: SignedDuration = SignedDuration::from_secs(2);

impl<W: Write> Plain<W> {
    /// Creates a renderer that writes to `out`. Set `live` only if `out` is a terminal.
    pub fn new(out: W, look: Look, live: bool, wordy: bool) -> Self {
        Self {
            out,
            look,
            live,
            status: None,
            view: LiveView::default(),
            shown: Vec::new(),
            troubles: BTreeSet::new(),
            wait: None,
            last_wait: None,
            worth: (!wordy).then(EventFilter::default),
            audience: Audience::Anyone,
            warnings: BTreeSet::new(),
            download: None,
        }
    }

    pub(super) fn addressing(mut self, audience: Audience) -> Self {
        if !self.look.is_verbose() {
            self.audience = audience;
        }
        self
    }

    /// Whether the result need not repeat this warning. Another stream can have another reader.
    pub(super) fn has_covered(&self, warning: &str, result: Look) -> bool {
        Audience::skips_warning(warning)
            || self.look.terminal && result.terminal && self.warnings.contains(warning)
    }

    /// Returns true if the reasons for waiting differ from the previous ones, ignoring their
    /// counters and durations.
    fn has_changed(&self, blockers: &[Blocker]) -> bool {
        let same = |a: &[Blocker], b: &[Blocker]| {
            a.iter()
                .all(|wait| b.iter().any(|other| wait.same_wait(other)))
        };
        !(same(blockers, &self.shown) && same(&self.shown, blockers))
    }

    /// Records the reasons for waiting that the user has to fix, and returns true if any is new.
    fn has_new_problem(&mut self, blockers: &[Blocker]) -> bool {
        let mut new = false;
        for blocker in blockers
            .iter()
            .filter(|blocker| blocker.trouble().is_some() || blocker.remedy().is_some())
        {
            new |= self.troubles.insert(blocker.to_string());
        }
        new
    }

    /// The timestamp at the start of a line. It includes the date unless the output is live,
    /// because a log file may be read days later.
    fn stamp(&self, at: Timestamp) -> String {
        let form = if self.live {
            "%H:%M:%SZ "
        } else {
            "%Y-%m-%d %H:%M:%SZ "
        };
        at.strftime(form).to_string()
    }

    fn download(&mut self, out: &mut dyn Write, at: Timestamp, bytes: u64) -> io::Result<()> {
        let last = self.download.get_or_insert(at);
        if at.duration_since(*last).unsigned_abs() < bar::TRANSFER_LINE {
            return Ok(());
        }
        *last = at;
        let text = bar::transferred(bytes, None, "received");
        writeln!(
            out,
            "{}",
            self.look.line(&self.stamp(at), Tone::Faint, &text)
        )
    }

    /// Renders the lines for an event, which may be none.
    fn lines(&mut self, event: &Event) -> io::Result<Vec<u8>> {
        let mut lines = Vec::new();
        let look = self.look;
        match &event.event {
            // The wait is over, so discard its unprinted line. `PreflightDone` counts because it
            // means that a new process has started, so any wait belonged to the previous process.
            EventKind::ActionStarted { .. }
            | EventKind::PreflightDone { .. }
            | EventKind::PodDone { .. } => {
                (self.wait, self.last_wait, self.download) = (None, None, None);
            }
            EventKind::SnapshotProgress { bytes } => self.download(&mut lines, event.at, *bytes)?,
            EventKind::WaitGoesOn { .. }
            | EventKind::Waiting { .. }
            | EventKind::Heartbeat { .. } => {
                let long =
                    |(since, _): &mut (Timestamp, String)| event.at.duration_since(*since) >= SHORT;
                if let Some((_, text)) = self.wait.take_if(long)
                    && self.last_wait.replace(text.clone()).as_ref() != Some(&text)
                {
                    let line = look.line(&self.stamp(event.at), Tone::Faint, &text);
                    writeln!(lines, "{line}")?;
                }
            }
            _ => {}
        }
        let worth = self.worth.as_mut();
        let told = worth.is_none_or(|worth| worth.should_print(&event.event));
        let Some(news) = self.audience.news(&event.event) else {
            return Ok(lines);
        };
        let is_heading = matches!(
            (&self.audience, &event.event),
            (Audience::Person(_), EventKind::Planned { .. })
        );
        if let Some((tone, text)) = wording::event(&news, look)
            && told
            && !is_heading
        {
            let stamp = self.stamp(event.at);
            if matches!(event.event, EventKind::Typed { .. }) {
                // A command is never wrapped.
                writeln!(lines, "{stamp}{}", look.paint(tone, &text))?;
            } else {
                let (text, advice) = match event.event {
                    EventKind::Warning { .. } => text.split_once('\n').unwrap_or((&text, "")),
                    _ => (text.as_str(), ""),
                };
                writeln!(lines, "{}", look.line(&stamp, tone, text))?;
                // The advice has commands, so it is not wrapped either.
                for line in advice.lines() {
                    writeln!(lines, "  {}", look.paint(Tone::Normal, line))?;
                }
            }
        }
        match &*news {
            EventKind::Warning { message, .. } => drop(self.warnings.insert(message.clone())),
            EventKind::PreflightDone { findings }
                if self.audience == Audience::Rehearsal
                    && look.terminal
                    && !findings.iter().any(|it| it.verdict.stops()) =>
            {
                preflight_table::warning_ids(&mut lines, look, findings)?;
            }
            EventKind::PreflightDone { findings } => {
                preflight_table::notable(&mut lines, look, findings)?;
            }
            EventKind::Planned { plan } => plan_table::write(&mut lines, look, plan)?,
            EventKind::Waiting { blockers } => {
                let another = self.has_changed(blockers);
                if another {
                    self.troubles.clear();
                }
                // A problem that will not resolve itself gets a permanent line, even in live mode.
                let trouble = self.has_new_problem(blockers);
                if another || trouble {
                    self.wait = None;
                }
                let text = format!("waiting: {}", self.view.describe(blockers, 0));
                if trouble {
                    let line = look.line(&self.stamp(event.at), Tone::Notice, &text);
                    writeln!(lines, "{line}")?;
                    write_remedies(&mut lines, look, blockers)?;
                } else if another && !self.live && !blockers.is_empty() {
                    self.wait = Some((event.at, text));
                }
                self.shown.clone_from(blockers);
            }
            EventKind::Heartbeat {
                waiting_s,
                left_s,
                blockers,
            } if !self.live => {
                let text = format!(
                    "still waiting after {waiting_s} s{}: {}",
                    left_s.map_or_else(String::new, |left| format!(", timeout in {left} s")),
                    self.view.describe(blockers, *waiting_s)
                );
                let line = look.line(&self.stamp(event.at), Tone::Faint, &text);
                writeln!(lines, "{line}")?;
                write_remedies(&mut lines, look, blockers)?;
            }
            _ => {}
        }
        Ok(lines)
    }
}

/// For each wait that the user can end with a command, writes that command on its own line, without
/// wrapping.
fn write_remedies(out: &mut dyn Write, look: Look, blockers: &[Blocker]) -> io::Result<()> {
    for (description, command) in blockers.iter().filter_map(Blocker::remedy) {
        let description = format!("{description}:");
        writeln!(out, "{}", look.line("  ", Tone::Normal, &description))?;
        writeln!(out, "    {}", look.paint(Tone::Strong, command))?;
    }
    Ok(())
}

impl<W: Write> Renderer for Plain<W> {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        self.view.take(event);
        let lines = self.lines(event)?;
        if self.live {
            let text = wording::status(&event.event);
            if self.view.is_under_way() || text.is_some() {
                let look = self.look;
                let status = self.status.get_or_insert_with(|| StatusLine::new(look));
                if self.view.is_under_way() {
                    status.draw(&self.view, look);
                } else if let Some(text) = text {
                    status.set(&text);
                }
            }
        }
        if lines.is_empty() {
            return Ok(());
        }
        let out = &mut self.out;
        let mut print = || out.write_all(&lines).and_then(|()| out.flush());
        match &self.status {
            Some(status) => status.aside(print),
            None => print(),
        }
    }

    fn close(&mut self, _result: &Document) -> io::Result<()> {
        if let Some(status) = self.status.take() {
            status.clear();
        }
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use crate::model::{check::finding::Finding, names::PodName};

    use super::*;

    fn shown(events: Vec<EventKind>) -> String {
        let mut out = Vec::new();
        let mut plain = Plain::new(&mut out, Look::default(), false, false);
        for (seq, event) in (1..).zip(events) {
            let at = Timestamp::from_second(45_000 + 2 * i64::try_from(seq).expect("small"))
                .expect("in range");
            plain.event(&Event { seq, at, event }).expect("written");
        }
        String::from_utf8(out).expect("UTF-8")
    }

    #[test]
    fn only_a_long_download_gets_lines() {
        let download = |events: u64| {
            shown(
                (1..=events)
                    .map(|it| EventKind::SnapshotProgress { bytes: it << 20 })
                    .collect(),
            )
        };
        assert_eq!(download(5), "");
        let long = download(12);
        assert_eq!(long.lines().count(), 2, "{long}");
        assert!(long.ends_with("snapshot: 11.0 MiB received\n"), "{long}");
    }

    fn lagging(applied: u64) -> Blocker {
        Blocker::NotCaughtUp {
            pod: PodName("prod-2".into()),
            applied,
            wanted: 9,
            readings: 0,
            left_s: None,
        }
    }

    #[test]
    fn an_event_is_printed_as_one_timestamped_line() {
        let pod = PodName("prod-2".into());
        assert_eq!(
            shown(vec![EventKind::PodReady { pod }]),
            "1970-01-01 12:30:02Z prod-2 is Ready\n"
        );
    }

    #[test]
    fn a_wait_is_printed_once_even_if_its_numbers_change() {
        let text = shown(vec![
            EventKind::Waiting {
                blockers: vec![lagging(1)],
            },
            EventKind::Waiting {
                blockers: vec![lagging(2)],
            },
            EventKind::Waiting {
                blockers: vec![Blocker::BudgetExhausted],
            },
            EventKind::Heartbeat {
                waiting_s: 30,
                left_s: Some(570),
                blockers: vec![Blocker::BudgetExhausted],
            },
        ]);
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines.len(), 3, "{text}");
        assert!(
            lines[0].starts_with("1970-01-01 12:30:04Z waiting: prod-2 is catching up: applied 1,")
        );
        assert!(lines[1].starts_with("1970-01-01 12:30:08Z waiting: the disruption budget"));
        assert!(lines[2].starts_with(
            "1970-01-01 12:30:08Z still waiting after 30 s, timeout in 570 s: the disruption"
        ));
    }

    #[test]
    fn a_wait_for_a_completed_pod_is_shown_as_a_recheck_until_it_takes_long() {
        let waiting = |applied| EventKind::Waiting {
            blockers: vec![lagging(applied)],
        };
        let done = EventKind::PodDone {
            pod: PodName("prod-2".into()),
            done: 1,
            of: 3,
            timings: crate::event::PodTimings::default(),
        };
        let long = EventKind::Heartbeat {
            waiting_s: 30,
            left_s: None,
            blockers: vec![lagging(2)],
        };
        let text = shown(vec![done, waiting(1), long]);
        assert!(text.contains("waiting: rechecking prod-2 before"), "{text}");
        assert!(text.contains("after 30 s: prod-2 is catching up"), "{text}");
    }

    #[test]
    fn the_unseal_command_is_printed_unwrapped_on_its_own_line() {
        let command = "kubectl -n vault exec -it prod-2 -- bao operator unseal";
        let look = Look {
            columns: crate::ui::columns::Columns::Exactly(30),
            ..Look::default()
        };
        let blockers = vec![Blocker::NodeSealed {
            pod: PodName("prod-2".into()),
            keys: None,
            unseal: Some(command.to_owned()),
        }];
        let event = Event {
            seq: 1,
            at: Timestamp::UNIX_EPOCH,
            event: EventKind::Waiting { blockers },
        };
        let mut out = Vec::new();
        Plain::new(&mut out, look, false, false)
            .event(&event)
            .expect("written");
        let text = String::from_utf8(out).expect("UTF-8");
        assert!(text.lines().any(|line| line.trim() == command), "{text}");
    }

    #[test]
    fn brief_warnings_apply_only_on_a_terminal_and_only_if_preflight_passes() {
        for (terminal, other, is_brief) in [
            (true, Finding::pass("b".into(), ""), true),
            (true, Finding::fail("b".into(), ""), false),
            (false, Finding::pass("b".into(), ""), false),
        ] {
            let look = Look {
                terminal,
                ..Look::default()
            };
            let findings = vec![
                Finding::warn("version.vulnerable".into(), "the details"),
                other,
            ];
            let event = Event {
                seq: 1,
                at: Timestamp::UNIX_EPOCH,
                event: EventKind::PreflightDone { findings },
            };
            let lines = Plain::new(io::sink(), look, false, false)
                .addressing(Audience::Rehearsal)
                .lines(&event);
            let text = String::from_utf8(lines.expect("lines")).expect("UTF-8");
            assert!(text.contains("version.vulnerable"), "{text}");
            assert_eq!(!text.contains("the details"), is_brief, "{text}");
        }
    }
}
