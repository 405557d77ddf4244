//! What a message shows besides its cause: the evidence and the next steps.

pub mod command;
pub mod evidence_line;
pub mod next_step;
