//! The version data that a result is based on.

use jiff::civil::Date;
use serde::Serialize;

use crate::model::version_data::VersionData;

/// The date and origin of the facts about OpenBao releases.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct VersionDataUse {
    /// The date of the data. baoctl does not know about later releases and advisories.
    pub(crate) as_of: Date,
    /// The file that was passed with `--version-data`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) file: Option<String>,
    /// The versions of the listed clusters that the version data does not cover.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) unknown_versions: Vec<String>,
}

impl VersionDataUse {
    pub(crate) fn of(data: &VersionData) -> Self {
        Self {
            as_of: data.as_of(),
            file: data.file().map(|file| file.display().to_string()),
            unknown_versions: Vec::new(),
        }
    }

    /// Returns the lines to print below a result.
    pub(crate) fn lines(&self) -> Vec<String> {
        let file = self.file.as_ref().map(|file| format!(", with {file}"));
        let file = file.unwrap_or_default();
        let mut lines = vec![format!("version data as of {}{file}", self.as_of)];
        if !self.unknown_versions.is_empty() {
            lines.push(format!(
                "baoctl knows nothing about {}; pass newer data with --version-data FILE",
                self.unknown_versions.join(", ")
            ));
        }
        lines
    }
}
