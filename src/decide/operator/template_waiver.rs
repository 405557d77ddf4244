//! The waiver with which baoctl sets only the image, although the operator would change more of the template.

use crate::model::{
    check::{CheckId, waiver::Waiver},
    cluster::Cluster,
    run::record::RunRecord,
};

/// The ID of the preflight check for template rendering. If the user waives it, baoctl sets only
/// the image and keeps the operator paused.
pub(crate) const CHECK: CheckId = CheckId::OperatorTemplate;

/// Whether the operator refuses to upgrade between the run's versions. If so, it renders no
/// template until the run has finished.
pub(crate) fn is_refused(run: &RunRecord, cluster: &Cluster) -> bool {
    let to = &run.target.version;
    cluster.refuses_upgrade(&run.from, to)
}

pub(crate) fn waiver() -> Waiver {
    Waiver::IgnoreCheck(CHECK)
}

pub(crate) fn is_waived(run: &RunRecord) -> bool {
    run.waives(&waiver())
}
