//! The subject of a RoleBinding.

use std::{fmt, str::FromStr};

use crate::model::names::is_name;

/// A user, a group or a ServiceAccount.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    /// A user, by the name that the API server knows.
    User(String),
    /// A group of users.
    Group(String),
    /// A ServiceAccount.
    ServiceAccount {
        /// Its namespace; by default the cluster's.
        namespace: Option<String>,
        /// Its name.
        name: String,
    },
}

impl FromStr for Subject {
    type Err = String;

    /// Parses `user:NAME`, `group:NAME`, `serviceaccount:NAME` or, as in kubectl,
    /// `serviceaccount:NAMESPACE:NAME`.
    fn from_str(text: &str) -> Result<Self, String> {
        const FORMS: &str = "expected user:NAME, group:NAME or serviceaccount:[NAMESPACE:]NAME";
        let (kind, name) = text.split_once(':').ok_or(FORMS)?;
        if name.is_empty() {
            return Err(FORMS.to_owned());
        }
        match kind.to_ascii_lowercase().as_str() {
            "user" => Ok(Self::User(name.to_owned())),
            "group" => Ok(Self::Group(name.to_owned())),
            "serviceaccount" | "sa" => {
                let (namespace, name) = match name.split_once(':') {
                    Some((namespace, name)) => (Some(namespace), name),
                    None => (None, name),
                };
                if !namespace.into_iter().chain([name]).all(is_name) {
                    return Err(FORMS.to_owned());
                }
                Ok(Self::ServiceAccount {
                    namespace: namespace.map(ToOwned::to_owned),
                    name: name.to_owned(),
                })
            }
            _ => Err(FORMS.to_owned()),
        }
    }
}

impl Subject {
    /// Sets the namespace of a ServiceAccount to `home`, if it has none.
    #[must_use]
    pub fn at_home_in(self, home: &str) -> Self {
        match self {
            Self::ServiceAccount {
                namespace: None,
                name,
            } => Self::ServiceAccount {
                namespace: Some(home.to_owned()),
                name,
            },
            other => other,
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::User(name) => write!(f, "user:{name}"),
            Self::Group(name) => write!(f, "group:{name}"),
            Self::ServiceAccount { namespace, name } => match namespace {
                Some(namespace) => write!(f, "serviceaccount:{namespace}:{name}"),
                None => write!(f, "serviceaccount:{name}"),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Subject;

    #[test]
    fn valid_subjects_round_trip_and_invalid_ones_are_rejected() {
        for text in [
            "user:jane@example.com",
            "user:system:serviceaccount:ci:baoctl",
            "group:openbao-upgraders",
            "serviceaccount:baoctl",
            "serviceaccount:ci:baoctl",
        ] {
            let subject: Subject = text.parse().expect(text);
            assert_eq!(subject.to_string(), text);
        }
        for text in [
            "jane",
            "user:",
            "role:x",
            "serviceaccount:a:b:c",
            "serviceaccount::b",
        ] {
            assert!(text.parse::<Subject>().is_err(), "{text}");
        }
    }
}
