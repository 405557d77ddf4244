//! Methods that baoctl no longer uses, kept for library users of earlier releases.

use super::{
    colour_parts::ColourParts,
    green::{self, GreenError},
    names::ClusterRef,
    record::RunRecord,
    revision::Revision,
};

#[doc(hidden)]
impl RunRecord {
    #[must_use]
    pub const fn follows_template(&self) -> bool {
        self.kind().is_on_chart()
    }

    #[must_use]
    pub fn begin_line(&self, cluster: &ClusterRef, order: Option<&str>) -> String {
        self.begin_command(cluster, order).to_string()
    }

    #[must_use]
    pub fn resume_line(&self, cluster: &ClusterRef) -> String {
        self.resume_command(cluster).to_string()
    }
}

#[doc(hidden)]
impl ColourParts {
    #[must_use]
    pub fn green_text(&self, cluster: &str, blue: &Revision) -> Option<Result<String, GreenError>> {
        let config = self.blue_config.as_ref()?;
        Some(green::config(&config.text, cluster, blue))
    }
}
