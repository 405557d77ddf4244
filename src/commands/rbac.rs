//! `baoctl rbac`: the least that an account has to be allowed.

use std::io::{self, Write};

use crate::{
    cli::{change::OperatorAccount, rbac::RbacArgs, target::TargetArgs},
    error::Error,
    model::{
        exit_code::ExitCode,
        names::{ClusterRef, is_name},
        rights::{ClusterKind, Grants, Purpose},
    },
    ui::{Format, Screen, manifests, policy},
};

use super::{first_reads::FirstReads, reach::Side, shown};

/// Runs it. Kubernetes is asked only for a name that was not given.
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
        let kind = if arguments.set_image {
            ClusterKind::WrittenStatefulSet
        } else {
            target.kind.map(Into::into).unwrap_or_default()
        };
        if kind != ClusterKind::OpenBaoCluster && purpose == Purpose::BlueGreen {
            return Err(usage("a blue/green upgrade requires an OpenBaoCluster")
                .hint("Omit --kind and --set-image"));
        }
        let cluster = cluster(target, arguments).await?;
        let grants = Grants::least(purpose, (kind, &cluster), operator, &arguments.subject);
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

/// The cluster meant.
async fn cluster(target: &TargetArgs, arguments: &RbacArgs) -> Result<ClusterRef, Error> {
    if let (Some(namespace), Some(name)) = (&target.namespace, &arguments.cluster) {
        if let Some(wrong) = [namespace, name].into_iter().find(|name| !is_name(name)) {
            return Err(usage(&format!("{wrong:?} is not a valid name")));
        }
        return Ok(ClusterRef {
            namespace: namespace.clone(),
            name: name.clone(),
        });
    }
    let first_reads = FirstReads::once(target.request_timeout);
    let side = Side::open(target, arguments.cluster.as_deref(), None, first_reads).await?;
    Ok(side.kube.reference().clone())
}

fn usage(message: &str) -> Error {
    Error::new(ExitCode::Usage, message)
}
