//! What the commands share to show results: the screen, report files and suggested commands.

pub(super) mod error_document;
pub(super) mod flush;
pub(super) mod recording;
pub(super) mod reports;
pub(super) mod screen;
pub(super) mod show;
pub(super) mod suggestions;
