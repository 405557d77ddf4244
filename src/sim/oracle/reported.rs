//! The facts about a run that the invariant checker cannot observe and must be given.

use super::Oracle;

impl Oracle {
    /// A judge of an upgrade to this version.
    #[must_use]
    pub fn of(target: &str, tag: &str) -> Self {
        Self {
            target: target.to_owned(),
            tag: tag.to_owned(),
            ..Self::default()
        }
    }

    /// From here on the run is asked to go back to this version.
    pub fn turn_back(&mut self, version: &str) {
        version.clone_into(&mut self.target);
        version.clone_into(&mut self.tag);
        self.back = true;
        self.declared = false;
        self.otherwise_declared = None;
    }

    /// It cannot, and finishes forward: to this version, by an image with this tag.
    pub fn turn_forward(&mut self, version: &str, tag: &str) {
        self.turn_back(version);
        tag.clone_into(&mut self.tag);
        self.back = false;
    }

    /// The target stands by the word of others: the run declares nothing.
    pub const fn declared_by_others(&mut self) {
        self.declared = true;
    }

    /// The run puts the image into the template that nobody else writes, and declares its
    /// target by that.
    pub const fn declares_by_template(&mut self) {
        self.by_template = true;
    }

    /// The run uses no token, and can step nobody down.
    pub const fn without_token(&mut self) {
        self.tokenless = true;
    }

    /// Whether the run returns to the image with this tag.
    pub(in crate::sim) fn rolls_back_to(&self, tag: &str) -> bool {
        self.back && self.tag == tag
    }

    /// The run is a restart: none of these pods may be left.
    pub fn restart(&mut self, uids: impl Iterator<Item = String>) {
        self.restarts = uids.collect();
    }

    /// Somebody else asks for a pause, and nobody ends it.
    pub const fn asked_to_pause(&mut self) {
        self.asked_to_pause = true;
    }

    /// baoctl starts now. What the operator did until then is not its responsibility.
    pub(in crate::sim) fn start_after_operator(&mut self) {
        self.verdict.violations.clear();
    }

    /// From here on the upgrade is the operator's to finish.
    pub const fn hand_over(&mut self) {
        self.handed_over = true;
    }
}
