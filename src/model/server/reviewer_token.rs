//! A token that a Kubernetes auth method stores, and with which it verifies each login.

use sha2::{Digest as _, Sha256};

/// OpenBao does not show the token itself, so nothing tells whether it ends with a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ReviewerToken {
    /// The method's path, such as `auth/kubernetes/`.
    pub(crate) mount: String,
    /// The method's `kubernetes_host`.
    pub(crate) host: String,
    pub(crate) authority: Authority,
    /// The issuer that a login's token must have, if the method verifies it.
    pub(crate) issuer: Option<String>,
    pub(crate) has_pem_keys: bool,
    /// All settings that OpenBao shows.
    pub(crate) settings: String,
    /// Whether the servers' ServiceAccount may review tokens. It is `None` if baoctl may not ask.
    pub(crate) may_servers_review: Option<bool>,
    /// Whether a user has accepted the risk of these settings for an earlier run.
    pub(crate) is_accepted: bool,
}

impl ReviewerToken {
    /// The annotation of the result's Lease with the fingerprints of the accepted settings.
    pub(crate) const ANNOTATION: &str = "baoctl.openbao.org/accepted-reviewer-tokens";

    /// Identifies these settings in the cluster with this ID.
    pub(crate) fn fingerprint(&self, cluster_id: &str) -> String {
        let settings = [cluster_id, &self.mount, &self.settings].join("\n");
        Sha256::digest(settings)
            .iter()
            .map(|it| format!("{it:02x}"))
            .collect::<Vec<_>>()
            .concat()
    }

    /// A token of another cluster cannot come from a server's pod. Neither can one that works, if theirs do not.
    pub(crate) fn may_end_with_pod(&self) -> bool {
        self.authority != Authority::Other && self.may_servers_review != Some(false)
    }
}

/// The CA with which the method verifies its API server. This identifies a cluster under any address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Authority {
    /// That of the servers' own cluster.
    Own,
    /// This certificate, which has not been compared with that CA, or a bundle of that CA and others.
    Stored(String),
    Other,
}

impl Authority {
    /// `own` is the CA bundle of the servers' cluster. Either can have further certificates.
    pub(crate) fn compare_with(&mut self, own: &str) {
        const END: &str = "-----ENDCERTIFICATE-----";
        let compact = |text: &str| text.split_whitespace().collect::<String>();
        if let Self::Stored(stored) = self {
            let stored = compact(stored);
            let own = compact(own);
            let is_own = |it: &&str| own.contains(it);
            let (same, other): (Vec<_>, Vec<_>) = stored.split_inclusive(END).partition(is_own);
            if other.is_empty() {
                *self = Self::Own;
            } else if same.is_empty() {
                *self = Self::Other;
            }
        }
    }
}
