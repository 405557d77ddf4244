//! What baoctl prints and writes.

mod ci_logs;
mod halts;
mod live;
mod redaction;
mod reports;
pub(crate) mod schemas;
