//! Validates that a scenario's values are consistent.

use super::{
    fault::Fault,
    fault_target::FaultTarget,
    installation::Migration,
    kubernetes::Lock,
    scenario::{OperatorState, Planned, Scenario, Shape},
    scenario_error::ScenarioError,
};
use crate::model::{check::waiver::Waiver, image::is_reference, version::Version};

/// The values that `--order` accepts.
const ORDERS: [&str; 3] = ["auto", "reverse-ordinal", "leader-last"];

impl Scenario {
    /// Checks that the scenario's values are valid and consistent.
    ///
    /// # Errors
    ///
    /// Reports the first invalid value.
    #[expect(clippy::too_many_lines, reason = "one check for each field")]
    pub fn check(&self) -> Result<(), ScenarioError> {
        let cluster = &self.cluster;
        for (field, name) in [
            ("cluster.name", &cluster.name),
            ("cluster.namespace", &cluster.namespace),
        ] {
            if !is_label(name) {
                return wrong(
                    field,
                    format!(
                        "{name:?} is not a valid name: use a DNS label of up to 40 characters \
                         that starts with a letter"
                    ),
                );
            }
        }
        if !matches!(cluster.replicas, 1 | 2 | 3 | 5 | 7) {
            return wrong(
                "cluster.replicas",
                format!("{} is not 1, 2, 3, 5 or 7", cluster.replicas),
            );
        }
        if cluster.leader >= cluster.replicas {
            return wrong(
                "cluster.leader",
                format!(
                    "{} is not a valid ordinal for {} replicas",
                    cluster.leader, cluster.replicas
                ),
            );
        }
        let few = cluster.replicas as usize;
        if cluster.dead_voters.len() >= few {
            return wrong(
                "cluster.deadVoters",
                format!(
                    "{} dead voters leave the cluster without a quorum",
                    cluster.dead_voters.len()
                ),
            );
        }
        if let Some(id) = cluster.dead_voters.iter().find(|id| !is_label(id)) {
            return wrong(
                "cluster.deadVoters",
                format!("{id:?} is not a valid Raft peer id"),
            );
        }
        if cluster.read_replicas > 5 {
            return wrong(
                "cluster.readReplicas",
                format!("{} exceeds the maximum of 5", cluster.read_replicas),
            );
        }
        check_installation(cluster)?;
        if self.restart {
            self.check_restart()?;
        }
        if let Some(gate) = self.until.filter(|gate| !gate.is_of(cluster.strategy)) {
            let why = format!(
                "the {} strategy does not support {}",
                cluster.strategy.name(),
                gate.flag()
            );
            return wrong("until", why);
        }
        if self.set_image && !cluster.is_chart() {
            let why = "this field requires a Helm chart cluster".to_owned();
            return wrong("setImage", why);
        }
        if cluster.keys_after.is_some() && !cluster.is_chart() {
            let why = "this field requires a Helm chart cluster, because the operator's clusters \
                       use auto-unseal"
                .to_owned();
            return wrong("cluster.keysAfter", why);
        }
        if self.has_no_token() && !cluster.is_chart() {
            let why = "--no-token requires a Helm chart cluster, because the operator's clusters \
                       have a ServiceAccount to log in with"
                .to_owned();
            return wrong("waivers", why);
        }
        if cluster.is_blue_green() {
            check_blue_green(cluster)?;
            if self.order.is_some() {
                return wrong(
                    "order",
                    "this setting requires the rollingUpdate strategy".to_owned(),
                );
            }
        } else if cluster.is_chart() {
            self.check_chart()?;
        } else if self.soak.is_some() {
            return wrong(
                "soak",
                "this setting requires the blueGreen strategy".to_owned(),
            );
        } else if cluster.pre_promotion_hook {
            let why = "this setting requires the blueGreen strategy".to_owned();
            return wrong("cluster.prePromotionHook", why);
        }
        if let Some(image) = self.image.as_deref().filter(|image| !is_reference(image)) {
            return wrong(
                "image",
                format!(
                    "{image:?} is not an image reference such as \
                     registry.example.com/openbao:2.7.2"
                ),
            );
        }
        if let Some(order) = &self.order
            && !ORDERS.contains(&order.as_str())
        {
            return wrong(
                "order",
                format!("{order:?} is not one of {}", ORDERS.join(", ")),
            );
        }
        self.faults
            .iter()
            .enumerate()
            .try_for_each(|(at, planned)| check_planned(at, planned, cluster))
    }
}

impl Scenario {
    /// Whether baoctl runs without an OpenBao token in this scenario.
    pub(crate) fn has_no_token(&self) -> bool {
        let mut waivers = self.waivers.iter().flatten();
        waivers.any(|waiver| *waiver == Waiver::NoToken)
    }

    /// Rejects settings that apply only to a version change.
    fn check_restart(&self) -> Result<(), ScenarioError> {
        if self.to != self.cluster.version {
            let why = format!(
                "a restart must keep the cluster's current version, {}",
                self.cluster.version
            );
            return wrong("to", why);
        }
        for (field, is_said) in [
            ("image", self.image.is_some()),
            ("setImage", self.set_image),
            ("order", self.order.is_some()),
            ("back", self.back),
            ("handOver", self.hand_over),
            ("until", self.until.is_some()),
            (
                "cluster.operator",
                self.cluster.operator == OperatorState::Stuck,
            ),
        ] {
            if is_said {
                return wrong(
                    field,
                    "this setting cannot be used with a restart".to_owned(),
                );
            }
        }
        Ok(())
    }

    /// Rejects settings that require an operator.
    fn check_chart(&self) -> Result<(), ScenarioError> {
        let cluster = &self.cluster;
        let usual = Shape::default();
        for (field, is_said) in [
            ("order", self.order.is_some()),
            ("handOver", self.hand_over),
            ("crOnly", self.cr_only),
            ("soak", self.soak.is_some()),
            ("cluster.prePromotionHook", cluster.pre_promotion_hook),
            ("cluster.readReplicas", cluster.read_replicas > 0),
            ("cluster.operator", cluster.operator != usual.operator),
            ("cluster.lock", !cluster.lock.is_off()),
            ("cluster.paused", cluster.paused),
        ] {
            if is_said {
                return wrong(
                    field,
                    "this setting cannot be used with a Helm chart cluster".to_owned(),
                );
            }
        }
        Ok(())
    }
}

/// Rejects settings that the operator's generation does not have.
fn check_installation(cluster: &Shape) -> Result<(), ScenarioError> {
    let is_recent = cluster.profile().schema_0_6;
    for (field, is_set) in [
        ("cluster.lock", cluster.lock == Lock::Since0_6),
        ("cluster.migration", cluster.migration.is_some()),
        (
            "cluster.imageVerification",
            cluster.image_verification.is_some(),
        ),
        (
            "cluster.startupFailureThreshold",
            cluster.startup_failure_threshold.is_some(),
        ),
    ] {
        if is_set && !is_recent {
            return wrong(
                field,
                "this setting requires operator 0.6 or later".to_owned(),
            );
        }
    }
    if is_recent && !matches!(cluster.lock, Lock::Off | Lock::Since0_6) {
        return wrong(
            "cluster.lock",
            "operators from 0.6 have the lock since0.6".to_owned(),
        );
    }
    if cluster.operator == OperatorState::V0_8 && cluster.migration.is_some() {
        return wrong(
            "cluster.migration",
            "this setting requires operator 0.6 or 0.7".to_owned(),
        );
    }
    let has_moved = matches!(
        cluster.migration,
        Some(Migration::InProgress | Migration::Committed)
    );
    if has_moved && cluster.operator != OperatorState::V0_7 {
        return wrong(
            "cluster.migration",
            "this stage requires operator 0.7".to_owned(),
        );
    }
    Ok(())
}

/// Rejects operator states that have not been observed in a real blue/green cluster.
fn check_blue_green(cluster: &Shape) -> Result<(), ScenarioError> {
    let only = |field: &str| {
        wrong(
            field,
            "this setting requires the rollingUpdate strategy".to_owned(),
        )
    };
    if matches!(
        cluster.operator,
        OperatorState::Stuck | OperatorState::Since0_4 | OperatorState::V0_8
    ) {
        return only("cluster.operator");
    }
    Ok(())
}

fn check_planned(at: usize, planned: &Planned, cluster: &Shape) -> Result<(), ScenarioError> {
    let when = &planned.when;
    let field = format!("faults[{at}].when");
    if when.event.is_some() && when.write.is_some() {
        return wrong(&field, "event and write cannot be used together".to_owned());
    }
    if when.event.is_none() && when.write.is_none() && when.after.is_none() {
        return wrong(
            &field,
            "one of after, event or write is required".to_owned(),
        );
    }
    if when.write == Some(0) {
        return wrong(
            &format!("{field}.write"),
            "write numbers start at 1".to_owned(),
        );
    }
    if let Some(pod) = &when.pod {
        if when.event.is_none() {
            return wrong(
                &format!("{field}.pod"),
                "pod can be used only together with event".to_owned(),
            );
        }
        check_pod(&format!("{field}.pod"), pod, cluster)?;
    }
    let field = format!("faults[{at}].what");
    if let Some(FaultTarget::Pod(pod)) = planned.what.on() {
        check_pod(&format!("{field}.on"), pod, cluster)?;
    }
    match &planned.what {
        Fault::Answer { status, .. } if !(400..=599).contains(status) => wrong(
            &format!("{field}.status"),
            format!("{status} is not an HTTP error status (400 to 599)"),
        ),
        Fault::HookFails { .. } if !cluster.pre_promotion_hook => wrong(
            &format!("{field}.hookFails"),
            "this fault requires cluster.prePromotionHook".to_owned(),
        ),
        Fault::AddVoter { id } if !is_label(id) => wrong(
            &format!("{field}.id"),
            format!("{id:?} is not a valid Raft peer id"),
        ),
        Fault::SetPartition { to } if *to > cluster.replicas => wrong(
            &format!("{field}.to"),
            format!("{to} is more than the {} replicas", cluster.replicas),
        ),
        Fault::SetVersion { to } if to.parse::<Version>().is_err() => wrong(
            &format!("{field}.to"),
            format!("{to:?} is not a valid version"),
        ),
        _ => Ok(()),
    }
}

fn check_pod(field: &str, pod: &str, cluster: &Shape) -> Result<(), ScenarioError> {
    // Green pod names depend on the upgrade target, so check only the prefix.
    if cluster.is_blue_green() && pod.starts_with(&format!("{}-", cluster.name)) {
        return Ok(());
    }
    let of = |set: &str, count: u32| (0..count).any(|ordinal| *pod == format!("{set}-{ordinal}"));
    let read = format!("{}-read", cluster.name);
    if of(&cluster.name, cluster.replicas) || of(&read, cluster.read_replicas) {
        return Ok(());
    }
    wrong(field, format!("{pod:?} is not a pod of this cluster"))
}

/// Whether `name` is a DNS label that can prefix pod and Service names.
fn is_label(name: &str) -> bool {
    let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    name.starts_with(|c: char| c.is_ascii_lowercase())
        && !name.ends_with('-')
        && name.len() <= 40
        && name.chars().all(fits)
}

fn wrong(field: &str, why: String) -> Result<(), ScenarioError> {
    Err(ScenarioError::Value {
        line: 0,
        field: field.to_owned(),
        why,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "\
name: two faults
to: 2.7.2
cluster:
  # leader: 9 was tried
  leader: 1
faults:
  - when: { after: 1s }
    what: { unpause: {} }
  - when: { event: podReady, pod: prod-2 }
    what: { deletePod: { on: prod-1 } }
";

    #[test]
    fn a_validation_error_names_the_line_and_field() {
        for (from, to, expected) in [
            ("leader: 1", "leader: 3", "line 5, cluster.leader: "),
            ("pod: prod-2", "pod: prod-3", "line 9, faults[1].when.pod: "),
            ("on: prod-1", "on: prod-7", "line 10, faults[1].what.on: "),
            ("{ after: 1s }", "{}", "line 7, faults[0].when: "),
            (
                "{ after: 1s }",
                "{ write: 0 }",
                "line 7, faults[0].when.write: ",
            ),
            (
                "unpause: {}",
                "answer: { status: 42 }",
                "line 8, faults[0].what.status: ",
            ),
            ("to: 2.7.2", "to: 2.7.2\norder: best", "line 3, order: "),
            (
                "leader: 1",
                "leader: 1\n  strategy: blueGreen\norder: leader-last",
                "line 7, order: ",
            ),
            (
                "leader: 1",
                "leader: 1\n  prePromotionHook: true",
                "line 6, cluster.prePromotionHook: ",
            ),
            (
                "unpause: {}",
                "hookFails: {}",
                "line 8, faults[0].what.hookFails: ",
            ),
            (
                "leader: 1",
                "leader: 1\n  strategy: blueGreen\n  operator: since0.4",
                "line 7, cluster.operator: ",
            ),
        ] {
            let error = Scenario::parse(&FILE.replace(from, to)).expect_err("wrong");
            assert!(error.to_string().starts_with(expected), "{error}");
        }
    }
}
