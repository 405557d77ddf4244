//! What keeps a user from upgrading the operator itself from 0.7 to 0.8 (`docs/facts/operator.md` P65).

use crate::model::{cluster::Cluster, fact::Fact, operator::profile::Protocol, platform::ApiGroup};

pub(crate) fn find_obstacle(cluster: &Cluster) -> Option<String> {
    let profile = cluster.operator()?.profile;
    if profile.group < ApiGroup::KubeBao || profile.protocol == Protocol::OnDelete {
        return None;
    }
    let steps = [
        (
            matches!(cluster.run, Fact::Known(Some(_))),
            "finish or roll back this run",
        ),
        (
            cluster.uses_blue_green(),
            "set spec.upgrade.strategy to RollingUpdate, and remove spec.upgrade.blueGreen",
        ),
    ];
    let due: Vec<&str> = steps.iter().filter(|it| it.0).map(|it| it.1).collect();
    (!due.is_empty()).then(|| {
        format!(
            "before you upgrade the operator to 0.8, {}",
            due.join(", and then ")
        )
    })
}
