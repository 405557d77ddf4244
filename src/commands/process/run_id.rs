//! Unique IDs for runs and processes.

use jiff::Timestamp;

/// Returns the ID of a run that starts at `now` in the process with this nonce.
pub(crate) fn run_id(now: Timestamp, nonce: &str) -> String {
    format!("{}-{nonce}", now.strftime("%Y%m%dT%H%M%SZ"))
}

/// Returns eight random hex digits, for use in IDs and temporary file names.
pub(crate) fn nonce() -> String {
    let mut bytes = [0_u8; 4];
    if getrandom::fill(&mut bytes).is_err() {
        // The value only has to differ between processes, so the PID is an adequate fallback.
        bytes = std::process::id().to_be_bytes();
    }
    hex::encode(bytes)
}
