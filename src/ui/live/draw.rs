//! Lays out the live view for a given terminal size.

use textwrap::{Options, WordSeparator, WordSplitter, core::display_width};

use crate::{
    model::cluster_health::ClusterHealth,
    ui::{
        style::{Look, printable},
        wording::{count, way as way_of},
    },
};

use super::{LiveView, NoReturn};

/// The minimum number of rows for the pod table, however short the terminal is.
const FEWEST: usize = 3;
/// The maximum number of lines after wrapping: 2 each for the heading and the cluster line, and 3
/// for the description of the current wait.
const MOST: (usize, usize) = (2, 3);
/// On a terminal with fewer rows than this, text is truncated to one line instead of wrapped.
const LOW: usize = 12;

impl LiveView {
    /// Returns the view's lines for a terminal of this size. The view leaves at least one of the
    /// `rows` free, unless the terminal is too short for the minimal view.
    #[must_use]
    pub fn lines(&self, look: Look, columns: usize, rows: usize) -> Vec<String> {
        let low = rows < LOW;
        let (cluster, wait) = if low { (1, 1) } else { MOST };
        let mut lines = wrap(&self.head(look, columns), columns, cluster);
        lines.extend(wrap(&self.cluster_line(), columns, cluster));
        let wait = wrap(&self.wait(), columns, wait);
        // Reserve one row, so that the view does not fill the terminal.
        let around = lines.len() + wait.len() + 1;
        lines.extend(self.table(look, columns, rows.saturating_sub(around).max(FEWEST)));
        lines.extend(wait);
        lines
    }

    /// The first line: the run's state and progress, preceded by the cluster and versions if they
    /// fit.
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

    /// A short label for the run's state, such as `on track`.
    fn assessment(&self) -> &'static str {
        /// The seconds after which a wait is labelled `waiting`.
        const LONG: u64 = 60;
        /// The seconds within which a new leader is expected after a step-down.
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
        /// The `BlueGreenPhase::rank` of the last phase.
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

    /// Estimates the remaining seconds from the average time of the pods that this run has
    /// replaced.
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

    /// The line that shows the leader, the quorum and, for an irreversible upgrade, whether a
    /// rollback is still possible.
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

    /// Describes the current wait. The times come first, so that a narrow terminal does not cut
    /// them off.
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

/// Formats a duration as `M:SS`.
fn clock(seconds: u64) -> String {
    format!("{}:{:02}", seconds / 60, seconds % 60)
}

/// Wraps the text, and truncates it with an ellipsis after `most` lines.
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

/// Truncates a line to `columns`, with an ellipsis.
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
