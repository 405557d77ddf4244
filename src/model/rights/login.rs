//! The OpenBao roles with which baoctl logs in to upgrade an operator's cluster.

use serde_json::{Value, json};

use crate::model::advice::{command::Command, next_step::NextStep};

/// The role that operators up to 0.7 create (`docs/facts/operator.md` P8). A cluster keeps it under a later operator.
pub(crate) const OPERATORS_ROLE: &str = "openbao-operator-upgrade";
/// The role and the policy that `baoctl rbac --self-init` prints for upgrades.
pub(crate) const OWN_ROLE: &str = "baoctl-upgrade";

/// The audience of the JWT, which is also the default of the operator's roles.
pub(crate) const AUDIENCE: &str = "openbao-internal";

/// A JWT role that gives one ServiceAccount the policy of the same name.
pub(crate) struct JwtRole<'a> {
    pub(crate) name: &'a str,
    pub(crate) mount: &'a str,
    pub(crate) audience: &'a str,
    pub(crate) namespace: &'a str,
    pub(crate) account: &'a str,
}

impl JwtRole<'_> {
    pub(crate) fn path(&self) -> String {
        format!("auth/{}/role/{}", self.mount, self.name)
    }

    pub(crate) fn settings(&self) -> Value {
        json!({
            "role_type": "jwt",
            "user_claim": "sub",
            "bound_audiences": [self.audience],
            "bound_subject": format!("system:serviceaccount:{}:{}", self.namespace, self.account),
            "token_policies": [self.name],
            "token_no_default_policy": true,
            "token_ttl": "1h",
        })
    }

    /// The commands that create the role of upgrades, and its policy, in a cluster that is already initialized.
    pub(crate) fn steps_to_create(&self) -> [NextStep; 2] {
        let settings = self.settings();
        let arguments = settings
            .as_object()
            .into_iter()
            .flatten()
            .map(|(key, value)| {
                let value = value.get(0).unwrap_or(value);
                value
                    .as_str()
                    .map_or_else(|| format!("{key}={value}"), |it| format!("{key}={it}"))
            });
        let policy = format!(
            "baoctl rbac --openbao-policy | bao policy write {} -",
            self.name
        );
        [
            NextStep::run(
                "To create the policy for upgrades, run with an administrator's token",
                Command::new("sh", "-c").arg(policy),
            ),
            NextStep::run(
                "To create its role",
                Command::new("bao", "write")
                    .arg(self.path())
                    .args(arguments),
            ),
        ]
    }
}
