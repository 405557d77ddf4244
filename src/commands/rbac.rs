//! `baoctl rbac`: the least that an account has to be allowed.

use std::io::{self, Write};

use crate::{
    cli::{change::OperatorAccount, rbac::RbacArgs, target::TargetArgs},
    error::Error,
    model::{
        cluster::Cluster,
        exit_code::ExitCode,
        names::{ClusterRef, is_name},
        platform::{ApiGroup, Platform},
        rights::{ClusterKind, Grants, Purpose, ReferenceKind},
    },
    ui::{Format, Screen, manifests, policy},
};

use super::{first_reads::FirstReads, reach::Side, shown};

/// Runs it.
pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &RbacArgs,
) -> Result<ExitCode, Error> {
    let purpose = arguments.purpose.into();
    let mut text = Vec::new();
    if arguments.openbao_policy {
        match screen.format {
            _ if purpose == Purpose::Pause => {
                return Err(usage("`baoctl pause` does not need an OpenBao policy")
                    .hint("Omit --openbao-policy"));
            }
            Format::Human => policy::hcl(&mut text, purpose)?,
            Format::Json => policy::json(&mut text, purpose)?,
            _ => {
                return Err(
                    usage("an OpenBao policy can be printed only as HCL or JSON")
                        .hint("Omit -o, or pass -o json"),
                );
            }
        }
    } else {
        if !matches!(screen.format, Format::Human | Format::Yaml | Format::Json) {
            let message = "Kubernetes manifests can be printed only as YAML or JSON";
            return Err(usage(message).hint("Pass -o yaml or -o json"));
        }
        let operator = match &arguments.as_operator {
            Some(OperatorAccount::Named { namespace, name }) => Some((&**namespace, &**name)),
            Some(OperatorAccount::Find) | None => None,
        };
        let typed = target.kind.map(ClusterKind::from);
        let typed = arguments
            .set_image
            .then_some(ClusterKind::WrittenStatefulSet)
            .or(typed);
        let is_typed_chart = typed.is_some_and(|it| it != ClusterKind::OpenBaoCluster);
        if is_typed_chart && purpose == Purpose::BlueGreen {
            return Err(usage("a blue/green upgrade requires an OpenBaoCluster")
                .hint("Omit --kind and --set-image"));
        }
        let (reference, live) = cluster(target, screen, arguments, is_typed_chart).await?;
        let platform = live.as_ref().map(Cluster::platform);
        let (kind, groups) = match platform {
            Some(Platform::Chart) if purpose == Purpose::BlueGreen => {
                let message = format!(
                    "a blue/green upgrade requires an OpenBaoCluster, but {reference} uses the Helm chart"
                );
                return Err(usage(&message));
            }
            Some(Platform::Chart) => (ClusterKind::StatefulSet, ApiGroup::ALL.to_vec()),
            Some(Platform::Operator(profile)) => (ClusterKind::OpenBaoCluster, vec![profile.group]),
            None => (
                typed.unwrap_or_default(),
                target
                    .api_group
                    .map_or(ApiGroup::ALL.to_vec(), |it| vec![it]),
            ),
        };
        let subjects = &arguments.subject;
        let mut grants = Grants::least_in(&groups, purpose, (kind, &reference), operator, subjects);
        if arguments.maintenance_override {
            if kind != ClusterKind::OpenBaoCluster {
                return Err(usage(
                    "--maintenance-override applies only to an OpenBaoCluster",
                ));
            }
            grants.allow_maintenance(&reference, &groups);
        }
        if let Some(live) =
            live.filter(|it| it.operator.authorizes_references() && purpose != Purpose::Status)
        {
            grants.allow_references(&reference, live.operator.group, &live.spec.references);
            announce_secrets(screen, &live);
        }
        match screen.format {
            Format::Json => manifests::json(&mut text, &grants)?,
            _ => manifests::yaml(&mut text, &grants)?,
        }
        if arguments.subject.is_empty() {
            // Where stderr is gone there is nobody to tell.
            let _ = screen.announce(
                "this Role is not bound to any user or ServiceAccount; pass --subject to bind it",
            );
        }
    }
    let mut out = io::stdout().lock();
    let written = out.write_all(&text).and_then(|()| out.flush());
    shown(written, ExitCode::Ok)
}

/// The cluster meant, and its live state if the Role depends on it and it can be read. A Role
/// can be printed without a connection if the name and the namespace are given.
async fn cluster(
    target: &TargetArgs,
    screen: Screen,
    arguments: &RbacArgs,
    is_chart: bool,
) -> Result<(ClusterRef, Option<Cluster>), Error> {
    let typed = target.namespace.clone().zip(arguments.cluster.clone());
    let typed = typed.map(|(namespace, name)| ClusterRef { namespace, name });
    if let Some(typed) = &typed {
        if let Some(wrong) = [&typed.namespace, &typed.name]
            .into_iter()
            .find(|it| !is_name(it))
        {
            return Err(usage(&format!("{wrong:?} is not a valid name")));
        }
        if is_chart {
            return Ok((typed.clone(), None));
        }
    }
    let first_reads = FirstReads::once(target.request_timeout);
    let side = Side::open(target, arguments.cluster.as_deref(), None, first_reads).await;
    let (reference, live) = match (side, typed) {
        (Ok(side), _) if is_chart => return Ok((side.kube.reference().clone(), None)),
        (Ok(side), _) => (side.kube.reference().clone(), side.cluster().await),
        (Err(error), Some(typed)) => (typed, Err(error)),
        (Err(error), None) => return Err(error),
    };
    if let Err(error) = &live {
        let _ = screen.announce(&format!(
            "{reference} could not be read ({}). Operator 0.6 and later also require permissions \
             on what its spec names, which this Role lacks",
            error.body().message
        ));
    }
    Ok((reference, live.ok()))
}

/// Reading these Secrets is far more than an upgrade needs, so it must not go unnoticed.
fn announce_secrets(screen: Screen, cluster: &Cluster) {
    let references = cluster.spec.references.iter();
    let secrets = references.filter(|it| it.kind == ReferenceKind::ReadSecret);
    let secrets: Vec<&str> = secrets.map(|it| it.name.as_str()).collect();
    if !secrets.is_empty() {
        let _ = screen.announce(&format!(
            "this Role can read the Secrets {}. baoctl does not read them, but the operator's \
             admission policy requires it for any update of the OpenBaoCluster",
            secrets.join(", ")
        ));
    }
}

fn usage(message: &str) -> Error {
    Error::new(ExitCode::Usage, message)
}
