//! The operator's ServiceAccount, which `--as-operator` impersonates.

use std::{fmt, str::FromStr};

use crate::{k8s::names::is_name, model::rights::operator_groups};

/// The operator's ServiceAccount. The operator's admission policy allows this account, but not
/// ordinary users, to write the objects that the operator manages, such as StatefulSets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OperatorAccount {
    /// The namespace of the ServiceAccount.
    pub namespace: String,
    /// The name of the ServiceAccount.
    pub name: String,
}

impl OperatorAccount {
    /// The user name to impersonate.
    #[must_use]
    pub fn user(&self) -> String {
        format!("system:serviceaccount:{}:{}", self.namespace, self.name)
    }

    /// The account's groups, which baoctl impersonates together with the user.
    #[must_use]
    pub fn groups(&self) -> Vec<String> {
        operator_groups(&self.namespace).into()
    }
}

impl fmt::Display for OperatorAccount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

impl FromStr for OperatorAccount {
    type Err = String;

    /// Parses `NAMESPACE/NAME`.
    fn from_str(text: &str) -> Result<Self, String> {
        match text.split_once('/') {
            Some((namespace, name)) if is_name(namespace) && is_name(name) => Ok(Self {
                namespace: namespace.to_owned(),
                name: name.to_owned(),
            }),
            _ => Err(format!("{text:?} must have the form NAMESPACE/NAME")),
        }
    }
}
