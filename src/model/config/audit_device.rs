//! An audit device, from a stanza or from the leader's table. It contains no credentials.

use std::collections::BTreeMap;

use crate::model::config::setting::Digest;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AuditDevice {
    /// Ends with a slash.
    pub(crate) path: String,
    pub(crate) kind: String,
    /// The log file of a `file` device.
    pub(crate) file: Option<String>,
    /// Everything that OpenBao compares with its table, by name. `None` if only the path and the
    /// type are known.
    pub(crate) settings: Option<BTreeMap<String, Digest>>,
}

impl AuditDevice {
    /// A device of which only the path and the type are known.
    pub(crate) fn named(path: &str, kind: &str) -> Self {
        Self {
            path: format!("{}/", path.trim_matches('/')),
            kind: kind.to_owned(),
            file: None,
            settings: None,
        }
    }

    /// Adds the settings. Their values are kept only as digests, because an option can hold a token.
    pub(crate) fn with_settings(
        mut self,
        description: &str,
        is_local: bool,
        options: &BTreeMap<String, String>,
    ) -> Self {
        let own = [
            ("type", self.kind.as_str()),
            ("description", description),
            ("local", if is_local { "true" } else { "false" }),
        ];
        let own = own.map(|(name, value)| (name.to_owned(), value));
        let options_by_name = options
            .iter()
            .map(|(name, value)| (format!("option {name}"), value.as_str()));
        let settings = own.into_iter().chain(options_by_name);
        self.settings = Some(settings.map(|(name, it)| (name, Digest::of(it))).collect());
        let file = options.get("file_path").or(options.get("path"));
        self.file = if self.is_sink() { None } else { file.cloned() };
        self
    }

    /// Whether the device sends its entries to another program.
    pub(crate) fn is_sink(&self) -> bool {
        self.kind != "file"
    }

    /// The names of the settings that are known to differ.
    pub(crate) fn differences(&self, other: &Self) -> Vec<String> {
        let Some((own, others)) = self.settings.as_ref().zip(other.settings.as_ref()) else {
            return Vec::from_iter((self.kind != other.kind).then(|| "type".to_owned()));
        };
        let names = own
            .keys()
            .chain(others.keys().filter(|it| !own.contains_key(*it)));
        names
            .filter(|it| own.get(*it) != others.get(*it))
            .cloned()
            .collect()
    }
}
