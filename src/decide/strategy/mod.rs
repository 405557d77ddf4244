//! The decisions that cover every kind of run: its next step, and where it may stop.

pub mod rolling;
pub mod safe_point;
