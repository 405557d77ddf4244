//! A token that a Kubernetes auth method stores, and with which it verifies each login.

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
}

/// The CA with which the method verifies its API server. This identifies a cluster under any address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Authority {
    /// That of the servers' own cluster.
    Own,
    /// This certificate, which has not been compared with that CA.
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
            let is_own = stored.split_inclusive(END).any(|it| own.contains(it));
            *self = if is_own { Self::Own } else { Self::Other };
        }
    }
}
