//! The lines of the view, for a screen of a certain size.

use textwrap::{Options, WordSeparator, WordSplitter, core::display_width};

use crate::{
    model::cluster_health::ClusterHealth,
    ui::{
        style::{Look, printable},
        wording::{count, way as way_of},
    },
};

use super::{LiveView, NoReturn};

/// Fewest pods that are shown, however low the screen is.
const FEWEST: usize = 3;
/// Lines of the cluster, and of the wait, at most.
const MOST: (usize, usize) = (2, 3);
/// Rows of a screen that has no room for second lines.
const LOW: usize = 12;

impl LiveView {
    /// The lines for so many columns and rows; always fewer than the rows, but for the
    /// lowest of screens.
    #[must_use]
    pub fn lines(&self, look: Look, columns: usize, rows: usize) -> Vec<String> {
        let low = rows < LOW;
        let (cluster, wait) = if low { (1, 1) } else { MOST };
        let mut lines = wrap(&self.head(look, columns), columns, cluster);
        lines.extend(wrap(&self.cluster_line(), columns, cluster));
        let wait = wrap(&self.wait(), columns, wait);
        // The terminal keeps a row for itself.
        let around = lines.len() + wait.len() + 1;
        lines.extend(self.table(look, columns, rows.saturating_sub(around).max(FEWEST)));
        lines.extend(wait);
        lines
    }

    /// How it goes and how far; before it what it is, where there is room.
    fn head(&self, look: Look, columns: usize) -> String {
        let mut parts = vec![self.assessment().to_owned()];
        parts.extend(self.progress());
        if let (Some(began), Some(now)) = (self.began, self.now) {
            let spent = now.duration_since(began).as_secs();
            parts.push(clock(u64::try_from(spent).unwrap_or(0)));
        }
        parts.extend(
            self.left()
                .map(|left| format!("about {} left", clock(left))),
        );
        let far = parts.join(", ");
        let way = self.way.as_ref();
        let way = way.map(|(from, to)| format!("{}: {far}", way_of(from, to, look)));
        let cluster = self.cluster.as_ref().zip(way.as_ref());
        let whole = cluster.map(|(cluster, way)| format!("{cluster} {way}"));
        let mut heads = whole.into_iter().chain(way);
        heads
            .find(|head| display_width(head) <= columns)
            .unwrap_or(far)
    }

    /// One word for how it goes.
    fn assessment(&self) -> &'static str {
        /// Seconds of a wait that is worth a word.
        const LONG: u64 = 60;
        /// Seconds after a step-down within which somebody leads.
        const MOVE: u64 = 10;
        let risk = self.health.as_ref().and_then(ClusterHealth::risk);
        if self.moves_leader && self.waits.for_s < MOVE {
            "moving the leader"
        } else if risk.is_some() {
            "at risk"
        } else if self.stopping {
            "stopping"
        } else if self.waits.for_s >= LONG {
            "waiting"
        } else {
            "on track"
        }
    }

    fn progress(&self) -> Option<String> {
        /// `BlueGreenPhase::rank` of the last one.
        const PHASES: u8 = 6;
        if let Some(phase) = &self.phase {
            return Some(match phase.rank() {
                0 => format!("phase {phase}"),
                rank => format!("{phase}, phase {rank} of {PHASES}"),
            });
        }
        let all = self.pods.len();
        let done = self.done.len().min(all);
        (all > 0).then(|| {
            let pods = count(all as u64, "pod");
            format!("{done} of {pods}, {} %", done * 100 / all)
        })
    }

    /// Seconds, by what this run's own pods took.
    fn left(&self) -> Option<u64> {
        let took: Vec<u64> = self
            .done
            .iter()
            .map(|(_, ms)| *ms)
            .filter(|ms| *ms > 0)
            .collect();
        let todo = self.pods.len().checked_sub(self.done.len())?;
        if took.is_empty() || todo == 0 || self.phase.is_some() {
            return None;
        }
        let each = took.iter().sum::<u64>() / took.len() as u64;
        let spent = self
            .released
            .as_ref()
            .zip(self.now)
            .map_or(0, |((_, since), now)| {
                u64::try_from(now.duration_since(*since).as_millis()).unwrap_or(0)
            });
        Some((each * todo as u64).saturating_sub(spent.min(each)) / 1000)
    }

    /// Leader, quorum, and whether there is a way back.
    fn cluster_line(&self) -> String {
        let health = self.health.as_ref().map(ClusterHealth::lines);
        let health = health.and_then(|lines| lines.into_iter().next());
        let health = health.unwrap_or_else(|| "cluster not observed yet".to_owned());
        match self.no_return {
            NoReturn::Never => health,
            NoReturn::Ahead => format!("{health}; rollback is possible"),
            NoReturn::Passed => format!("{health}; past the point of no return"),
        }
    }

    /// What is awaited, its numbers first: they are what a narrow screen must show.
    fn wait(&self) -> String {
        let waits = &self.waits;
        let what = printable(&waits.what);
        match (waits.for_s, waits.left_s) {
            (0, _) => what.into_owned(),
            (spent, None) => format!("for {spent} s: {what}"),
            (spent, Some(left)) => format!("for {spent} s, timeout in {left} s: {what}"),
        }
    }
}

/// Minutes and seconds.
fn clock(seconds: u64) -> String {
    format!("{}:{:02}", seconds / 60, seconds % 60)
}

/// The text in so many lines at most.
fn wrap(text: &str, columns: usize, most: usize) -> Vec<String> {
    if text.is_empty() {
        return Vec::new();
    }
    let options = Options::new(columns)
        .subsequent_indent("  ")
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation);
    let mut lines = textwrap::wrap(text, options);
    if lines.len() > most {
        lines.truncate(most);
        let last = lines.pop().unwrap_or_default();
        lines.push(fit(&format!("{last}{:columns$}…", ""), columns).into());
    }
    lines
        .into_iter()
        .map(std::borrow::Cow::into_owned)
        .collect()
}

/// As much of a line as there is room for.
pub(in crate::ui) fn fit(line: &str, columns: usize) -> String {
    let line = line.trim_end();
    if display_width(line) <= columns {
        return line.to_owned();
    }
    let mut width = 0;
    let fits = |c: &char| {
        width += display_width(c.encode_utf8(&mut [0; 4]));
        width < columns
    };
    let line: String = line.chars().take_while(fits).collect();
    format!("{}…", line.trim_end())
}
