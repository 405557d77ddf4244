//! Who consents to a command's work. The flags are read once, into this.

use crate::model::run::{consent::Consent, pause::PauseRequest};

#[derive(Debug, Clone, Default)]
pub(crate) struct Policy {
    pub(crate) consent: Consent,
    pub(crate) own_pause: EndsPause,
    /// `--end-pause`, which also ends the pause of another user.
    pub(crate) ends_any_pause: bool,
    /// Whether a person or an unsealer enters the unseal keys.
    pub(crate) has_key_holders: bool,
}

impl Policy {
    /// Whether the command repeats without a person. That changes no check of a change;
    /// `docs/reference/unattended.md` lists what it does change.
    pub(crate) fn is_unattended(&self) -> bool {
        self.consent == Consent::Standing
    }
}

/// Which of the user's own pauses (from `baoctl pause`) a run is allowed to end.
#[derive(Debug, Clone, Default)]
pub(crate) enum EndsPause {
    /// Any of them, because the user has just started this command.
    #[default]
    Any,
    /// Only the pause that existed when the user approved the run. The approval can be hours old,
    /// so a different pause may have been requested since. `None` means that there was no pause
    /// then.
    Approved(Option<PauseRequest>),
}

impl EndsPause {
    pub(super) fn allows(&self, pause: &PauseRequest) -> bool {
        match self {
            Self::Any => true,
            Self::Approved(approved) => approved.as_ref() == Some(pause),
        }
    }
}
