//! Why a stored run cannot continue with `--hand-over` or `--cr-only`.

use super::{cr_only, hand_over};
use crate::{
    decide::{facts::control::is_under_way, run_choice::Beginning},
    model::run::{intent::DriverChange, record::RunRecord},
};

pub(crate) fn find_obstacle(
    run: &RunRecord,
    driver_change: DriverChange,
    beginning: &Beginning<'_>,
) -> Option<&'static str> {
    let cluster = beginning.cluster;
    let asked = driver_change == DriverChange::FromOperatorLater;
    match driver_change {
        _ if asked && run.kind().changes_membership() => {
            Some("--cr-only applies to rolling upgrades only")
        }
        DriverChange::ToOperator => hand_over::find_obstacle(run, cluster)
            .or_else(|| hand_over::find_obstacle_in_pods(run, beginning.observed)),
        _ if asked && !run.cr_only => Some(
            "this upgrade has already written to the StatefulSets; --cr-only applies only to the \
             operator's own upgrade",
        ),
        _ if run.cr_only && !is_under_way(run, cluster) => {
            cr_only::find_obstacle(cluster, beginning.observed)
        }
        _ => None,
    }
}
