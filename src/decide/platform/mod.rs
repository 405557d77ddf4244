//! Selects the rules of a platform and its protocol. Shared rules reach those only through this folder.
//!
//! Each function is one exhaustive `match`, so the compiler lists those that a new variant of `Protocol` or
//! `RunKind` affects.

pub(crate) mod advice;
pub(crate) mod checks;
pub(crate) mod plan;
pub(crate) mod run_choice;
pub(crate) mod steps;
