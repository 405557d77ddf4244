//! The output of `status --watch` and `status --wait`.

use std::io::{self, Write};

use super::{
    Format, Renderer as _, Screen, document::Document, ndjson::Ndjson, outcome,
    status_line::StatusLine,
};
use crate::model::{assessment::ProblemId, names::PodName};

/// Shows a changing status. On a terminal, it is redrawn in place. Otherwise, `--watch` appends
/// each status that differs from the previous one, and `--wait` alone prints only the final one.
pub struct Watched {
    screen: Screen,
    /// The area that is redrawn in place, on a terminal.
    line: Option<StatusLine>,
    /// Whether each changed status is appended to stdout, rather than only the final one.
    writes_changes: bool,
    stream: Ndjson<io::Stdout>,
    last: Option<Summary>,
}

/// What is compared to decide whether a status has changed and must be written again: the status
/// without its Raft lags and Lease age, plus the id and pods of each problem.
type Summary = (Document, Vec<(ProblemId, Vec<PodName>)>);

impl Watched {
    /// Creates the view. Without a live terminal, it prints each change if `changes` is set, and
    /// otherwise only the final status.
    #[must_use]
    pub fn new(screen: Screen, changes: bool) -> Self {
        let live = screen.is_live();
        Self {
            screen,
            line: live.then(|| StatusLine::new(screen.err)),
            writes_changes: changes && !live,
            stream: Ndjson::new(io::stdout()),
            last: None,
        }
    }

    /// Shows the cluster's current status.
    ///
    /// # Errors
    /// When the output cannot be written to.
    pub fn show(&mut self, result: &Document) -> io::Result<()> {
        if let Some(line) = &self.line {
            let mut text = Vec::new();
            outcome::success(&mut text, self.screen.err, result)?;
            line.text(&String::from_utf8_lossy(&text));
        }
        let now = summarize(result);
        if !self.writes_changes || self.last.as_ref() == Some(&now) {
            return Ok(());
        }
        if self.last.replace(now).is_some() && self.screen.format == Format::Human {
            writeln!(io::stdout())?;
        }
        match self.screen.format {
            Format::Ndjson => self.stream.close(result),
            _ => self.screen.print(result),
        }
    }

    /// Prints the final status on stdout, unless the same status was just printed as a change.
    ///
    /// # Errors
    /// When the output cannot be written to.
    pub fn close(mut self, result: &Document) -> io::Result<()> {
        if let Some(line) = self.line.take() {
            line.clear();
        }
        if self.writes_changes {
            return self.show(result);
        }
        self.screen.print(result)
    }
}

/// Leaves out the counters that change even on an idle cluster.
fn summarize(status: &Document) -> Summary {
    let mut status = status.clone();
    let mut problems = Vec::new();
    if let Document::UpgradeStatus(status) = &mut status {
        status.lease_renewed_ago_s = None;
        if let Some(driver) = &mut status.silent_driver {
            driver.ago_s = 0;
        }
        for pod in &mut status.pods {
            pod.lag = None;
        }
        if let Some(assessment) = status.assessment.take() {
            problems.extend(assessment.problems.into_iter().map(|it| (it.id, it.pods)));
        }
    }
    (status, problems)
}
