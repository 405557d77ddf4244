//! What tells a run, and a process, from every other.

use jiff::Timestamp;

/// The identity of a run that begins now, in the process with this nonce.
pub(crate) fn run_id(now: Timestamp, nonce: &str) -> String {
    format!("{}-{nonce}", now.strftime("%Y%m%dT%H%M%SZ"))
}

/// Eight hex digits no other process has.
pub(crate) fn nonce() -> String {
    let mut bytes = [0_u8; 4];
    if getrandom::fill(&mut bytes).is_err() {
        // Only uniqueness among processes counts here.
        bytes = std::process::id().to_be_bytes();
    }
    bytes.iter().fold(String::new(), |mut text, byte| {
        use std::fmt::Write as _;
        let _ = write!(text, "{byte:02x}");
        text
    })
}
