//! OpenBao's error messages (`docs/facts/openbao.md` O20, O21).

/// The 503 error from a sealed server.
pub(super) const SEALED: &str = "Vault is sealed";
/// The 500 error from a standby that knows of no leader.
pub(super) const NO_LEADER: &str = "local node not active but active cluster node not found";
/// The 500 error for a write whose server lost leadership before the commit.
pub(super) const LOST: &str = "leadership lost while committing log";
/// The 403 error for a missing or unknown token.
pub(super) const DENIED: &str = "permission denied";
/// The 400 error for a namespace header on a path that does not allow one.
pub(super) const NAMESPACED: &str = "operation unavailable in namespaces";

/// Formats an error message as the go-multierror library does.
pub(super) fn multierror(text: &str) -> String {
    format!("1 error occurred:\n\t* {text}\n\n")
}
