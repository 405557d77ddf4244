//! The flags that force or waive the trial on a throwaway server.

use clap::Args;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Args)]
pub struct TrialArgs {
    /// Try the change on a throwaway server in a temporary pod
    ///
    /// An upgrade does this without the flag if it is irreversible, enters an unknown minor version,
    /// adds an audit device, or follows a change of the seal's key file. It also does so for fewer
    /// than three voters and, on a Helm chart cluster, for changed server settings. For any other new
    /// image, it only starts that image. Preflight does the same.
    #[arg(id = "trial", long = "trial", help_heading = None)]
    pub is_forced: bool,
    /// Do not try the change on a throwaway server
    #[arg(id = "no_trial", long = "no-trial", conflicts_with = "trial", help_heading = None)]
    pub is_waived: bool,
}

impl TrialArgs {
    pub(crate) const FORCED: Self = Self {
        is_forced: true,
        is_waived: false,
    };
    pub(crate) const WAIVED: Self = Self {
        is_forced: false,
        is_waived: true,
    };
}
