//! The rules of `Protocol::OnDelete`, which operators from 0.8 use. The operator publishes the template, a run
//! replaces the pods while it is paused, and the operator completes its record.

pub(crate) mod checks;
mod completion;
pub(crate) mod ignored;
pub(crate) mod plan;
pub(crate) mod publication;
pub(crate) mod run_choice;
pub(crate) mod steps;
