//! The structure of the source, the shipped files, and compatibility with releases.

mod artifacts;
mod circles;
mod compatibility;
mod documents;
mod generated_docs;
pub(crate) mod layering;
mod line_length;
mod packaging;
mod pipelines;
mod wrong_rules;
