//! Detects when the operator's status contradicts the health that the servers report.

use super::document::UpgradeStatus;

/// Describes the contradiction, if there is one.
pub(super) fn describe(status: &UpgradeStatus) -> Option<String> {
    let health = status.health.as_ref()?;
    let degraded = status.degraded.is_some();
    if let Some(risk) = health.risk() {
        if degraded {
            return None;
        }
        let phase = status.phase.as_deref()?;
        return Some(format!("reports {phase} and not Degraded, but {risk}"));
    }
    // A halted run leaves Degraded set until it is resumed. So Degraded on a healthy cluster is a
    // contradiction only if there is no unfinished run.
    let serves = health.unseen.is_none() && health.serving == health.voters;
    (degraded && serves && status.run.is_none())
        .then(|| "reports Degraded, but all voters are up".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{
        cluster_health::ClusterHealth, exit_code::ExitCode, names::PodName,
        operator::status::Condition,
    };

    #[test]
    fn an_operator_status_that_contradicts_server_health_is_reported() {
        let mut status = UpgradeStatus::new(ExitCode::Ok);
        status.phase = Some("Running".into());
        status.health = Some(ClusterHealth {
            leader: Some(PodName("prod-0".into())),
            serving: 3,
            voters: 3,
            quorum: 2,
            ..ClusterHealth::default()
        });
        assert_eq!(describe(&status), None);
        let health = status.health.as_mut().expect("just set");
        health.leader = None;
        let text = describe(&status).expect("no leader");
        assert!(
            text.starts_with("reports Running") && text.contains("no leader"),
            "{text}"
        );
        status.degraded = Some(Condition {
            kind: "Degraded".into(),
            status: "True".into(),
            reason: "ImagePullFailed".into(),
            message: String::new(),
            observed_generation: None,
        });
        assert_eq!(describe(&status), None, "both say so");
        status.health.as_mut().expect("set").leader = Some(PodName("prod-0".into()));
        assert!(describe(&status).is_some_and(|text| text.contains("Degraded")));
    }
}
