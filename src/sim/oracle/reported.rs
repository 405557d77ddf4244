//! The facts about a run that the invariant checker cannot observe and must be given.

use super::Oracle;

impl Oracle {
    /// Creates a checker for an upgrade to version `target`, whose image has the tag `tag`.
    #[must_use]
    pub fn of(target: &str, tag: &str) -> Self {
        Self {
            target: target.to_owned(),
            tag: tag.to_owned(),
            ..Self::default()
        }
    }

    /// Records that the run now rolls back to `version`.
    pub fn turn_back(&mut self, version: &str) {
        version.clone_into(&mut self.target);
        version.clone_into(&mut self.tag);
        self.back = true;
        self.declared = false;
        (self.has_seen_target, self.otherwise_declared) = (false, None);
    }

    /// Records that the run now upgrades to `version` and the image tag `tag`, for example because
    /// a rollback was refused.
    pub fn turn_forward(&mut self, version: &str, tag: &str) {
        self.turn_back(version);
        tag.clone_into(&mut self.tag);
        self.back = false;
    }

    /// Records that another client has set the target version, so the run must not write it.
    pub const fn declared_by_others(&mut self) {
        self.declared = true;
    }

    /// Records that the run sets its target by writing the image to the pod template, which no
    /// other client manages.
    pub const fn declares_by_template(&mut self) {
        self.by_template = true;
    }

    /// Records that the run has no OpenBao token, so it cannot request a step-down.
    pub const fn without_token(&mut self) {
        self.tokenless = true;
    }

    /// Whether the run returns to the image with this tag.
    pub(in crate::sim) fn rolls_back_to(&self, tag: &str) -> bool {
        self.back && self.tag == tag
    }

    /// Records that the run is a rolling restart, which must replace the pods with these UIDs.
    pub fn restart(&mut self, uids: impl Iterator<Item = String>) {
        self.restarts = uids.collect();
    }

    /// Records that another user requested a pause, which must still be in place after the run.
    pub const fn asked_to_pause(&mut self) {
        self.asked_to_pause = true;
    }

    /// Discards the violations that the operator caused before baoctl started.
    pub(in crate::sim) fn start_after_operator(&mut self) {
        self.verdict.violations.clear();
    }

    /// Records that baoctl handed the upgrade over to the operator.
    pub const fn hand_over(&mut self) {
        self.handed_over = true;
    }
}
