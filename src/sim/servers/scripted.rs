//! Failures that a test assigns to API paths.

use super::{Release, Servers, answer::Outcome, ask::Asked};

/// Makes matching requests fail with status 500, or hang if there is no error.
pub(crate) struct Scripted {
    pub(crate) since: Release,
    /// Selects the requests that fail, by their path and whether they ask for a wrapped response.
    pub(crate) matches: fn(&str, bool) -> bool,
    pub(crate) error: Option<&'static str>,
}

impl Servers {
    pub(crate) const fn script(&mut self, failure: Option<Scripted>) {
        self.scripted = failure;
    }

    pub(super) fn scripted_failure(&mut self, node: usize, asked: &Asked<'_>) -> Option<Outcome> {
        let applies = |it: &&Scripted| {
            self.nodes[node].release >= it.since && (it.matches)(asked.path, asked.is_wrapped())
        };
        Some(match self.scripted.as_ref().filter(applies)?.error {
            Some(error) => Outcome::quick(self.refuse(node, 500, error)),
            None => Outcome::Wait,
        })
    }
}
