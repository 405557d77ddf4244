//! The Kubernetes permissions that a run needs, for preflight's access reviews.

use crate::{
    decide::steps::chart_partition,
    model::{
        cluster::Cluster,
        observation::Observation,
        rights::{Condition, HOLDS_ROLLOUT, NEEDS, Object, Purpose, Role},
        run::{action::ReleaseBy, record::RunRecord},
        survey::Permission,
    },
};

/// How the run accesses the cluster, which determines the permissions that it needs.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent switches of the command line"
)]
pub(crate) struct Access {
    /// The `(namespace, name)` of the ServiceAccount to impersonate for writes that the operator's
    /// admission policy would otherwise deny (`--as-operator`).
    pub as_operator: Option<(String, String)>,
    /// The servers are reached by port-forward.
    pub port_forward: bool,
    /// The token comes from a TokenRequest and a JWT login.
    pub jwt: bool,
    /// The CA comes from the cluster's Secret.
    pub ca_from_secret: bool,
    /// Leaders are stepped down by the operator's Job.
    pub step_down_job: bool,
    /// Whether snapshot files are saved to the local disk. False with `baoctl rehearse`, which uses
    /// a simulated cluster.
    pub keeps_files: bool,
    /// Why the servers' certificates cannot be verified. If set, the servers are not contacted.
    pub no_trust: Option<String>,
    /// Whether another token is available in case the JWT login is refused.
    pub has_spare_token: bool,
}

/// The Kubernetes permissions that the run needs, each with its reason.
pub(crate) fn permissions(
    resource: &Cluster,
    access: &Access,
    run: &RunRecord,
    removal: ReleaseBy,
) -> Vec<Permission> {
    let purpose = if run.kind().changes_membership() {
        Purpose::BlueGreen
    } else {
        Purpose::Rolling
    };
    let is_on_lease = resource.has_run_on_lease();
    let holds = |condition: &Condition| match condition {
        Condition::PortForward => access.port_forward,
        Condition::Login => access.jwt && !access.has_spare_token,
        Condition::CaFromSecret => access.ca_from_secret,
        Condition::OwnWrites => access.as_operator.is_none(),
        Condition::Hook => resource.pre_promotion_hook().is_some(),
        Condition::Releases => !run.cr_only,
        Condition::StepDownJob => access.step_down_job,
        Condition::Operated => !is_on_lease,
        Condition::OnTheLease => is_on_lease,
        Condition::SetsImage => run.template_image.is_some(),
        Condition::DeletesPods => removal == ReleaseBy::Deletion,
    };
    let config = resource.config_map();
    let needs = NEEDS
        .iter()
        .filter(|need| need.purposes.contains(&purpose) && need.only.iter().all(holds))
        // On a Helm chart cluster, do not require access to OpenBaoClusters. baoctl uses it there
        // only to check that no OpenBaoCluster has the same name.
        .filter(|need| need.object != Object::Cluster || holds(&Condition::Operated));
    let mut list: Vec<Permission> = Vec::new();
    for need in needs {
        let is_used = |verb: &&&str| run.abandoned.is_none() || !need.is_only_for_green(verb);
        for verb in need.verbs.iter().filter(is_used) {
            let permission = Permission {
                group: need
                    .group_in(resource.api_group().unwrap_or_default())
                    .to_owned(),
                resource: need.resource.to_owned(),
                verb: (*verb).to_owned(),
                name: need.object.name(&resource.reference.name, &config),
                namespace: Some(resource.reference.namespace.clone()),
                why: need.why.to_owned(),
            };
            let asked = |other: &Permission| {
                (&other.group, &other.resource, &other.verb, &other.name)
                    == (
                        &permission.group,
                        &permission.resource,
                        &permission.verb,
                        &permission.name,
                    )
            };
            if !list.iter().any(asked) {
                list.push(permission);
            }
        }
    }
    if let Some((namespace, name)) = &access.as_operator {
        let roles = Role::impersonating(&resource.reference, namespace, name);
        list.extend(roles.iter().flat_map(impersonations));
    }
    list
}

/// The additional permission of a run on a chart cluster with `RollingUpdate`.
pub(crate) fn to_hold_rollout(run: &RunRecord, observed: &Observation) -> Option<Permission> {
    let cluster = &observed.cluster.known()?.reference;
    chart_partition::is_written(run, observed).then(|| Permission {
        group: "apps".to_owned(),
        resource: "statefulsets".to_owned(),
        verb: "patch".to_owned(),
        name: Some(cluster.name.clone()),
        namespace: Some(cluster.namespace.clone()),
        why: HOLDS_ROLLOUT.to_owned(),
    })
}

/// The `impersonate` permissions in a Role for `--as-operator`, one for each object.
fn impersonations(role: &Role) -> impl Iterator<Item = Permission> {
    let rules = role.rules.iter();
    rules.flat_map(|rule| {
        rule.objects.iter().map(|name| Permission {
            group: rule.group.to_owned(),
            resource: rule.resource.to_owned(),
            verb: "impersonate".to_owned(),
            name: Some(name.clone()),
            // An empty namespace means cluster scope.
            namespace: Some(role.namespace.clone().unwrap_or_default()),
            why: "--as-operator".to_owned(),
        })
    })
}
