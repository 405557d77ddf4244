//! The value types of a fleet file. Each value is validated during deserialization, so that an
//! error can report the line number.

use std::{fmt, num::NonZeroU16, sync::LazyLock, time::Duration};

use regex::Regex;
use serde::{Deserialize, Deserializer, Serialize, de::Error as _};

use crate::{
    cli::{self, access::ConnectChoice, change::OperatorAccount, kind::KindArg},
    model::names::is_name,
};

/// Reads an optional field, and rejects a blank value.
///
/// A templating tool leaves a blank for an unset variable. Falling back to the default in that case
/// could select the wrong clusters or credentials, or skip a soak.
pub(super) fn not_blank<'de, D, T>(field: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Serialize,
{
    let is_blank = |value: &T| {
        let value = serde_json::to_value(value).unwrap_or_default();
        value.as_str().is_some_and(|text| text.trim().is_empty())
    };
    match Option::<T>::deserialize(field)? {
        Some(value) if !is_blank(&value) => Ok(Some(value)),
        _ => Err(D::Error::custom(
            "the value is blank; specify one, or remove the field to use its default",
        )),
    }
}

/// Defines a string type whose value is validated by `$check` when it is deserialized.
macro_rules! checked_text {
    (#[doc = $doc:literal] $name:ident, $check:expr) => {
        #[doc = $doc]
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[serde(try_from = "String")]
        pub(super) struct $name(String);

        impl TryFrom<String> for $name {
            type Error = String;

            fn try_from(text: String) -> Result<Self, String> {
                $check(&text).map(|_| Self(text))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }
    };
}

checked_text! {
    /// The name of a Kubernetes object.
    Name, name
}
checked_text! {
    /// Up to 24 lowercase letters, digits and hyphens.
    Label, label
}
checked_text! {
    /// A label selector, as in kubectl.
    Selector, selector
}
checked_text! {
    /// A container image.
    Image, cli::change::parse_image
}
checked_text! {
    /// A ServiceAccount as NAMESPACE/NAME.
    Account, account
}

fn name(text: &str) -> Result<(), String> {
    is_name(text)
        .then_some(())
        .ok_or_else(|| format!("{text:?} is not a valid name"))
}

/// Validates the name of a fleet or wave. It is limited to 24 characters, because a Job's name
/// contains both names and a prefix, and must fit in the host name of its pod.
fn label(text: &str) -> Result<(), String> {
    let is_label = is_name(text) && text.len() <= 24 && !text.contains('.');
    is_label
        .then_some(())
        .ok_or_else(|| format!("{text:?} must be up to 24 lowercase letters, digits and hyphens"))
}

fn selector(text: &str) -> Result<(), String> {
    static SYNTAX: LazyLock<Result<Regex, regex::Error>> = LazyLock::new(|| {
        let key = "[A-Za-z0-9][A-Za-z0-9_./-]*";
        let value = "[A-Za-z0-9_.-]*";
        let test = format!(" *(==?|!=) *{value}| +(in|notin) *\\( *{value}( *, *{value})* *\\)");
        let term = format!(" *(! *{key}|{key}({test})?) *");
        Regex::new(&format!("^{term}(,{term})*$"))
    });
    if !SYNTAX.as_ref().is_ok_and(|syntax| syntax.is_match(text)) {
        return Err(format!(
            "{text:?} is not a label selector, such as tier=prod"
        ));
    }
    if excludes_blank_value(text) {
        return Err(format!(
            "{text:?} excludes a blank value, so it can match any cluster; specify a value after \
             != and each value after notin"
        ));
    }
    Ok(())
}

/// Whether a valid selector has a term like `tier!=` or `tier notin (a,)`.
fn excludes_blank_value(selector: &str) -> bool {
    let compact = selector.replace(' ', "");
    let mut sets = compact.split("notin(").skip(1);
    compact.split(',').any(|term| term.ends_with("!="))
        || sets.any(|rest| {
            let (values, _) = rest.split_once(')').unwrap_or_default();
            values.split(',').any(str::is_empty)
        })
}

fn account(text: &str) -> Result<(), String> {
    match text.parse()? {
        OperatorAccount::Named {
            namespace,
            name: own,
        } => name(&namespace).and(name(&own)),
        OperatorAccount::Find => Err("specify true, or NAMESPACE/NAME".to_owned()),
    }
}

/// Whether to impersonate the operator (true or false), or the ServiceAccount to impersonate as
/// NAMESPACE/NAME.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(untagged, expecting = "expected true, false or NAMESPACE/NAME")]
pub(super) enum AsOperator {
    Find(bool),
    Named(Account),
}

impl AsOperator {
    pub(super) fn account(&self) -> Option<OperatorAccount> {
        match self {
            Self::Find(is_on) => is_on.then_some(OperatorAccount::Find),
            Self::Named(account) => account.0.parse().ok(),
        }
    }
}

/// A duration such as 90s, 30m, 1h30m or 2d.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(with = "String"))]
#[serde(try_from = "String", into = "String")]
pub(super) struct Span(Duration);

impl TryFrom<String> for Span {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        cli::duration::parse(&text).map(Self)
    }
}

impl Span {
    /// Rounds up to whole seconds. Manifests and suggested commands contain only whole seconds, so
    /// rounding keeps the duration the same whether the upgrade runs directly or through one of
    /// them.
    pub(super) fn rounded_up(self) -> Duration {
        Duration::from_secs_f64(self.0.as_secs_f64().ceil())
    }
}

impl From<Span> for String {
    fn from(span: Span) -> Self {
        format!("{}s", span.rounded_up().as_secs())
    }
}

/// A duration such as 90s, 30m, 1h30m or 2d, or 0 for no soak.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(with = "String"))]
#[cfg_attr(test, schemars(extend("type" = ["string", "integer"], "minimum" = 0, "maximum" = 0)))]
#[serde(try_from = "String", into = "String")]
pub(super) struct SoakTime(pub(super) Duration);

impl SoakTime {
    /// Returns true if the soak time is unset or zero, and so is not serialized. A Job that runs an
    /// earlier baoctl image would reject a zero value.
    #[expect(clippy::ref_option, reason = "serde's signature")]
    pub(super) fn is_omitted(soak: &Option<Self>) -> bool {
        soak.is_none_or(|soak| soak.0.is_zero())
    }
}

impl TryFrom<String> for SoakTime {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        cli::duration::parse_or_zero(&text).map(Self)
    }
}

impl From<SoakTime> for String {
    fn from(soak: SoakTime) -> Self {
        Span(soak.0).into()
    }
}

/// Reads how many clusters are upgraded at a time.
pub(super) fn parallelism<'de, D: Deserializer<'de>>(field: D) -> Result<NonZeroU16, D::Error> {
    NonZeroU16::new(u16::deserialize(field)?).ok_or_else(|| D::Error::custom("must be at least 1"))
}

/// The kind of object that represents a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(extend("enum" = ["openbaocluster", "statefulset", "OpenBaoCluster", "StatefulSet"])))]
#[serde(rename_all = "lowercase")]
pub(super) enum Kind {
    #[serde(alias = "OpenBaoCluster")]
    OpenBaoCluster,
    #[serde(alias = "StatefulSet")]
    StatefulSet,
}

impl From<Kind> for KindArg {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::OpenBaoCluster => Self::OpenBaoCluster,
            Kind::StatefulSet => Self::StatefulSet,
        }
    }
}

/// How to connect to the pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(super) enum Connect {
    PortForward,
    Direct,
}

impl From<Connect> for ConnectChoice {
    fn from(connect: Connect) -> Self {
        match connect {
            Connect::PortForward => Self::PortForward,
            Connect::Direct => Self::Direct,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::selector;

    #[test]
    fn label_selectors_are_validated_against_the_kubernetes_syntax() {
        for text in [
            "a",
            "!a",
            "example.com/tier = prod,b!=c,d=",
            "a in (x, y), b notin (z)",
        ] {
            assert_eq!(selector(text), Ok(()), "{text}");
        }
        for text in ["", "a,", "a=b=c", "a in x", "a=b&watch=1", "=b"] {
            assert!(selector(text).is_err(), "{text}");
        }
    }
}
