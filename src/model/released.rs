//! Methods that baoctl no longer uses, kept for library users of earlier releases.

use super::{
    colour_parts::ColourParts,
    green::{self, GreenError},
    names::ClusterRef,
    record::RunRecord,
    revision::Revision,
    upgrade_line::UpgradeLine,
};

#[doc(hidden)]
impl RunRecord {
    #[must_use]
    pub const fn follows_template(&self) -> bool {
        self.kind().is_on_chart()
    }

    #[must_use]
    pub fn begin_line(&self, cluster: &ClusterRef, order: Option<&str>) -> String {
        if self.took_over && self.abandoned.is_some() {
            return UpgradeLine::to_start(self, cluster).to_string();
        }
        let line = UpgradeLine {
            order: order.filter(|_| self.kind().replaces_pods()),
            ..UpgradeLine::of(self, cluster)
        };
        line.command().words(self.verify_flag()).to_string()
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
