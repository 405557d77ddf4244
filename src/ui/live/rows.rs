//! The pod table of the live view, with one row for each pod in replacement order.

use textwrap::core::display_width;

use crate::{
    model::names::PodName,
    ui::{
        style::{Look, printable},
        wording::count,
        wording::seconds,
    },
};

use super::{LiveView, draw::fit};

/// Below this width, rows omit the target version and shorten blue/green pod names.
const NARROW: usize = 70;

/// One pod in the view.
struct Row {
    mark: &'static str,
    /// Name, role, version, state.
    cells: [String; 4],
}

impl LiveView {
    /// Returns the table's lines. If there are more than `room`, rows are hidden at the top or the
    /// bottom, and a line such as `… 3 pods after` takes their place.
    pub(super) fn table(&self, look: Look, columns: usize, room: usize) -> Vec<String> {
        let narrow = columns < NARROW;
        let rows = self.pods.iter().map(|pod| self.row(look, narrow, pod));
        let rows: Vec<Row> = rows.collect();
        let mut widths = [0; 4];
        for row in &rows {
            for (width, cell) in widths.iter_mut().zip(&row.cells) {
                *width = (*width).max(display_width(cell));
            }
        }
        let lines = rows.iter().map(|row| {
            let mut line = row.mark.to_owned();
            for (cell, width) in row.cells.iter().zip(widths) {
                let pad = width.saturating_sub(display_width(cell)) + 2;
                line.extend([cell.as_str(), &" ".repeat(pad)]);
            }
            fit(&line, columns)
        });
        let lines: Vec<String> = lines.collect();
        if lines.len() <= room {
            return lines;
        }
        // Reserve two lines for the counts of hidden pods. Start the visible rows at the first
        // unfinished pod, so that the current pod and the next ones are shown.
        let room = room.saturating_sub(2).max(1);
        let next = self.pods.iter().position(|pod| !self.is_done(pod));
        let first = next.unwrap_or(0).min(lines.len() - room);
        let last = first + room;
        let mut shown = Vec::new();
        if first > 0 {
            shown.push(format!("  … {} before", count(first as u64, "pod")));
        }
        shown.extend(lines[first..last].iter().cloned());
        if last < lines.len() {
            let after = count((lines.len() - last) as u64, "pod");
            shown.push(format!("  … {after} after"));
        }
        shown
    }

    fn is_done(&self, pod: &PodName) -> bool {
        self.done.iter().any(|(done, _)| done == pod)
    }

    fn row(&self, look: Look, narrow: bool, pod: &PodName) -> Row {
        let health = self.health.as_ref();
        let version = health.and_then(|health| {
            let mut versions = health.versions.iter();
            versions.find(|(name, _)| name == pod)?.1.clone()
        });
        let away = health.and_then(|health| health.away.get(pod));
        let done = self.done.iter().find(|(done, _)| done == pod);
        let released = self.released.as_ref().filter(|(name, _)| name == pod);
        let awaited = self.waits.pods.iter().find(|(name, _)| name == pod);
        let role = match health {
            Some(health) if health.leader.as_ref() == Some(pod) => "leader",
            Some(health) if health.without_vote.contains(pod) => "non-voter",
            _ if version.is_some() => "standby",
            _ => "",
        };
        let state = match (away, awaited, done, released) {
            (Some(away), ..) => away.clone(),
            (_, Some((_, how)), ..) => how.clone(),
            (_, _, Some((_, 0)), _) => "done".to_owned(),
            (_, _, Some((_, ms)), _) => format!("done, {}", seconds(*ms)),
            (.., Some(_)) => "being replaced".to_owned(),
            _ => String::new(),
        };
        let to = self.way.as_ref().map(|(_, to)| to.to_string());
        let version = match (version, to) {
            (Some(version), Some(to)) if version != to && self.phase.is_none() && !narrow => {
                format!("{version} {} {to}", look.arrow())
            }
            (version, _) => version.unwrap_or_default(),
        };
        let name = match (self.colour(pod), pod.as_str().rsplit_once('-')) {
            (Some(colour), Some((_, ordinal))) if narrow => format!("{colour} {ordinal}"),
            (Some(colour), _) => format!("{:<5} {pod}", colour.to_string()),
            (None, _) => pod.to_string(),
        };
        Row {
            mark: match (done, released, look.unicode) {
                (Some(_), _, true) => "✓ ",
                (Some(_), _, false) => "x ",
                (None, Some(_), _) => "> ",
                _ => "  ",
            },
            cells: [
                name,
                role.to_owned(),
                version,
                printable(&state).into_owned(),
            ],
        }
    }
}
