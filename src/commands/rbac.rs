//! `baoctl rbac`: prints a least-privilege Kubernetes Role or OpenBao policy.

use std::io::{self, Write};

use super::{
    connect::{Destinations, session::KubeSession},
    output::suggestions::Suggestions,
    platform::Conventions,
    shown,
};
use crate::{
    cli::{
        access,
        change::{OperatorAccount, StepDownArg},
        kind::KindArg,
        rbac::{PurposeArg, RbacArgs},
        target::TargetArgs,
    },
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        config::setting::ConfigSources,
        exit_code::ExitCode,
        kubernetes::chart_hold::ChartHold,
        names::{ClusterRef, Pool, is_name},
        operator::OperatorCluster,
        platform::ApiGroup,
        rights::{
            ClusterKind, Grants, LockAccess, Object, Purpose, ReferenceKind, ReplaceableStorage,
            Subject,
            login::{AUDIENCE, JwtRole, OWN_ROLE},
            policy_json,
        },
    },
    ports::{Freshness, PortError, Workloads as _, within},
    ui::{Format, Screen, manifests, policy, self_init},
};

pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &RbacArgs,
) -> Result<ExitCode, Error> {
    let destinations = &Destinations::default();
    let purpose = Purpose::from(arguments.purpose);
    let mut text = Vec::new();
    if arguments.openbao_policy {
        text = openbao_policy(screen, purpose)?;
    } else {
        if !matches!(screen.format, Format::Human | Format::Yaml | Format::Json) {
            let message = "Kubernetes manifests can be printed only as YAML or JSON";
            return Err(usage(message).hint("Pass -o yaml or -o json"));
        }
        let operator = match &arguments.as_operator {
            Some(OperatorAccount::Named { namespace, name }) => {
                Some((namespace.clone(), name.clone()))
            }
            Some(OperatorAccount::Find) | None => None,
        };
        let kind = arguments
            .rolling_update
            .then_some(KindArg::StatefulSet)
            .or(target.kind);
        let declared = ClusterKind::declared(kind.map(Into::into), arguments.set_image);
        let (reference, live, hold) = match declared {
            ClusterKind::OpenBaoCluster => read(destinations, target, screen, arguments).await?,
            _ if purpose == Purpose::BlueGreen => {
                return Err(usage("a blue/green upgrade requires an OpenBaoCluster")
                    .hint("Omit --kind and --set-image"));
            }
            // A chart cluster's Role can be printed before the cluster exists.
            _ => (
                reference(destinations, target, arguments).await?,
                None,
                ChartHold::default(),
            ),
        };
        let kind = live
            .as_ref()
            .map_or(declared, |it| Conventions::of(it).kind);
        check_flags(kind, &reference, arguments)?;
        let storage = match purpose {
            Purpose::NewVolume => storage(destinations, target, &reference).await?,
            _ => ReplaceableStorage::default(),
        };
        // Of the recovery commands, only a migration needs a hold.
        let needs_hold = purpose == purpose.base() || purpose == Purpose::Migrate;
        let account = Account {
            operator,

            sets_image: arguments.set_image,
            holds_rollout: arguments.rolling_update || needs_hold && hold != ChartHold::Unneeded,
            logs_in_as: service_account(arguments)?,
            storage,
            omits_trial: arguments.no_trial,
            omits_credentials: arguments.purpose == PurposeArg::ReadOnly,
            step_down: arguments.step_down_via.unwrap_or_default(),
        };
        let mut grants = if let Some(live) = &live {
            if purpose.writes() {
                announce_secrets(screen, live);
            }
            for_cluster(live, purpose, &account, &arguments.subject)
        } else {
            let groups = target
                .api_group
                .map_or(ApiGroup::ALL.to_vec(), |it| vec![it]);
            let mut grants = account.grants(purpose, kind, &reference, &groups, &arguments.subject);
            if account.writes_server_role(purpose) {
                grants.allow_server_role(
                    &OperatorCluster::default_server_account(&reference),
                    &groups,
                );
            }
            grants
        };
        if kind != ClusterKind::OpenBaoCluster && purpose != Purpose::Pause {
            let writes = purpose.writes();
            grants.allow_sources(
                other_sources(destinations, target, screen, &reference, writes).await,
            );
        }
        grants.name_after_subjects();
        match screen.format {
            Format::Json => manifests::json(&mut text, &grants)?,
            _ => manifests::yaml(&mut text, &grants)?,
        }
        if arguments.subject.is_empty() {
            // A failed write to stderr cannot be reported.
            let _ = screen.announce(
                "this Role is not bound to any user or ServiceAccount; pass --subject to bind it",
            );
        }
    }
    print(&text)
}

fn openbao_policy(screen: Screen, purpose: Purpose) -> Result<Vec<u8>, Error> {
    let mut text = Vec::new();
    let needs = purpose.policy_needs();
    match screen.format {
        _ if purpose == Purpose::Pause => {
            return Err(usage("`baoctl pause` does not need an OpenBao policy")
                .hint("Omit --openbao-policy"));
        }
        Format::Human => policy::hcl(&mut text, needs)?,
        Format::Json => writeln!(text, "{:#}", policy_json(needs))?,
        _ => {
            return Err(
                usage("an OpenBao policy can be printed only as HCL or JSON")
                    .hint("Omit -o, or pass -o json"),
            );
        }
    }
    Ok(text)
}

/// `rbac --self-init`.
pub(super) async fn self_init(
    target: &TargetArgs,
    screen: Screen,
    arguments: &RbacArgs,
) -> Result<ExitCode, Error> {
    let purpose = Purpose::from(arguments.purpose);
    if purpose != Purpose::Rolling && !purpose.is_repair() {
        return Err(
            usage("--self-init prints only the logins for repairs and upgrades").hint("Omit --for"),
        );
    }
    if target.kind == Some(KindArg::StatefulSet) {
        return Err(usage("--self-init applies only to an OpenBaoCluster")
            .hint("For the Helm chart, pass --for repair --openbao-policy instead"));
    }
    let cluster = reference(&Destinations::default(), target, arguments).await?;
    let account =
        service_account(arguments)?.unwrap_or_else(|| format!("baoctl-{}-repair", cluster.name));
    let upgrade_account = Object::UpgradeAccount
        .name(&cluster.name, "")
        .unwrap_or_default();
    let role = |name, account| JwtRole {
        name,
        mount: access::MOUNT,
        audience: AUDIENCE,
        namespace: &cluster.namespace,
        account,
    };
    let mut logins = vec![(role(self_init::ROLE, &account), Purpose::Repair)];
    let mut steps = Vec::from(login_steps(&cluster, &account));
    if !purpose.is_repair() {
        let upgrades = role(OWN_ROLE, &upgrade_account);
        steps.push(NextStep::note(
            "From operator 0.8, upgrades need the last two entries. An existing cluster needs \
             these commands instead, unless an earlier operator has created it",
        ));
        steps.extend(upgrades.steps_to_create());
        logins.push((upgrades, purpose));
    }
    let steps = Suggestions::of_target(target).steps(&steps);
    let mut text = Vec::new();
    match screen.format {
        Format::Human | Format::Yaml => self_init::yaml(&mut text, &logins, &steps)?,
        Format::Json => self_init::json(&mut text, &logins)?,
        _ => {
            return Err(usage("the requests can be printed only as YAML or JSON")
                .hint("Pass -o yaml or -o json"));
        }
    }
    print(&text)
}

fn login_steps(cluster: &ClusterRef, account: &str) -> [NextStep; 5] {
    let baoctl = |words| Command::baoctl(words, cluster).flag("--service-account", account);
    [
        NextStep::note("Add these entries to spec.selfInit.requests before you create the cluster"),
        NextStep::note("They run only at initialization, and require spec.selfInit.oidc.enabled"),
        NextStep::run(
            "Create the ServiceAccount",
            Command::kubectl(&cluster.namespace, "create serviceaccount").arg(account),
        ),
        NextStep::run(
            "To print a Role that may log in as that account",
            baoctl("rbac").words("--for repair"),
        ),
        NextStep::run(
            "To test the login, which repair and restore accept with the same flags",
            baoctl("status").flag("--auth-role", self_init::ROLE),
        ),
    ]
}

fn service_account(arguments: &RbacArgs) -> Result<Option<String>, Error> {
    match &arguments.service_account {
        Some(name) if !is_name(name) => Err(usage(&format!(
            "--service-account: {name:?} is not a valid name"
        ))),
        name => Ok(name.clone()),
    }
}

fn print(text: &[u8]) -> Result<ExitCode, Error> {
    let mut out = io::stdout().lock();
    let written = out.write_all(text).and_then(|()| out.flush());
    shown(written, ExitCode::Ok)
}

/// If the cluster uses the Helm chart, refuses the flags that only an OpenBaoCluster supports.
fn check_flags(kind: ClusterKind, cluster: &ClusterRef, arguments: &RbacArgs) -> Result<(), Error> {
    match kind {
        ClusterKind::OpenBaoCluster => Ok(()),
        _ if Purpose::from(arguments.purpose) == Purpose::BlueGreen => Err(usage(&format!(
            "a blue/green upgrade requires an OpenBaoCluster, but {cluster} uses the Helm chart"
        ))),
        _ if arguments.maintenance_override => Err(usage(
            "--maintenance-override applies only to an OpenBaoCluster",
        )),
        _ => Ok(()),
    }
}

/// The options that determine which extra permissions an account needs.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct Account {
    /// The operator's ServiceAccount to impersonate, as namespace and name.
    pub(super) operator: Option<(String, String)>,

    pub(super) sets_image: bool,
    /// Whether the cluster is a chart cluster with `RollingUpdate`.
    pub(super) holds_rollout: bool,
    /// The ServiceAccount to log in to OpenBao as, from `--service-account`.
    pub(super) logs_in_as: Option<String>,

    /// The storage that `--for new-volume` is limited to.
    pub(super) storage: ReplaceableStorage,
    pub(super) omits_trial: bool,
    pub(super) omits_credentials: bool,
    pub(super) step_down: StepDownArg,
}

/// Builds the Roles for a cluster that was read from Kubernetes. Some operator versions also
/// require permissions on the objects that the cluster's spec refers to, and the Roles include
/// those.
pub(super) fn for_cluster(
    cluster: &Cluster,
    purpose: Purpose,
    account: &Account,
    subjects: &[Subject],
) -> Grants {
    let conventions = Conventions::of(cluster);
    let kind = match conventions.kind {
        ClusterKind::StatefulSet if account.sets_image => ClusterKind::WrittenStatefulSet,
        kind => kind,
    };
    let groups = (conventions.api_groups)(cluster);
    let mut grants = account.grants(purpose, kind, &cluster.reference, &groups, subjects);
    if cluster.blue_revision().is_some() {
        grants.allow_config_map(&cluster.config_map());
    }
    let Some(operator) = cluster.operator() else {
        return grants;
    };
    if operator.profile.names_pods_in_role() && account.writes_server_role(purpose) {
        grants.allow_server_role(&operator.server_account(&cluster.reference), &groups);
    }
    if operator.profile.authorizes_references() && purpose.writes() {
        grants.allow_references(
            &cluster.reference,
            operator.profile.group,
            &operator.spec.references,
        );
    }
    grants
}

impl Account {
    /// Whether the account changes the servers' Role under its own identity.
    fn writes_server_role(&self, purpose: Purpose) -> bool {
        purpose == Purpose::BlueGreen && self.operator.is_none()
    }

    fn grants(
        &self,
        purpose: Purpose,
        kind: ClusterKind,
        cluster: &ClusterRef,
        groups: &[ApiGroup],
        subjects: &[Subject],
    ) -> Grants {
        let operator = self
            .operator
            .as_ref()
            .map(|(namespace, name)| (&**namespace, &**name));
        let mut grants =
            Grants::least_in(groups, purpose.base(), kind, cluster, operator, subjects);
        if self.omits_credentials {
            grants.make_read_only(cluster);
        }
        if let Some(name) = self.logs_in_as.as_ref()
            && purpose != Purpose::Pause
        {
            grants.allow_login_as(name);
        }
        let lock = match (operator, kind) {
            (Some(_), _) => LockAccess::AsOperator,
            (None, ClusterKind::OpenBaoCluster) => LockAccess::Maintenance,
            (None, _) => LockAccess::None,
        };
        if purpose != purpose.base() {
            purpose.extend(&mut grants, kind, cluster, groups, lock, &self.storage);
        }
        if self.holds_rollout && purpose.writes() {
            grants.allow_hold(cluster);
        }
        let starts_runs = purpose.writes() && purpose != Purpose::Pause;
        let is_chart = kind != ClusterKind::OpenBaoCluster && purpose == purpose.base();
        if starts_runs || is_chart && purpose == Purpose::Status {
            grants.allow_comparison();
        }
        if starts_runs {
            grants.allow_events();
            grants.allow_access_reviews();
        }
        if is_chart && purpose != Purpose::Pause {
            grants.allow_cron_jobs();
        }
        if starts_runs && !self.omits_trial {
            grants.allow_trial(cluster);
            if is_chart {
                grants.allow_update_in_place(cluster);
            }
        }
        if self.step_down == StepDownArg::Job && kind == ClusterKind::OpenBaoCluster {
            grants.allow_step_down_job(operator.is_some());
        }
        if lock == LockAccess::Maintenance && starts_runs {
            grants.allow_maintenance(cluster, groups);
        }
        grants
    }
}

/// Returns the cluster's reference if both its name and namespace were given. A Role can then be
/// printed offline.
fn find_named_cluster(
    target: &TargetArgs,
    arguments: &RbacArgs,
) -> Result<Option<ClusterRef>, Error> {
    let Some((namespace, name)) = target.namespace.clone().zip(arguments.cluster.clone()) else {
        return Ok(None);
    };
    if let Some(wrong) = [&namespace, &name].into_iter().find(|it| !is_name(it)) {
        return Err(usage(&format!("{wrong:?} is not a valid name")));
    }
    Ok(Some(ClusterRef { namespace, name }))
}

/// Identifies the cluster. Connects to Kubernetes only if the name or the namespace is missing.
async fn reference(
    destinations: &Destinations,
    target: &TargetArgs,
    arguments: &RbacArgs,
) -> Result<ClusterRef, Error> {
    if let Some(reference) = find_named_cluster(target, arguments)? {
        return Ok(reference);
    }
    let kubernetes =
        KubeSession::open_to_read(destinations, target, arguments.cluster.as_deref()).await?;
    Ok(kubernetes.kube.reference().clone())
}

/// Returns the cluster's namespace and name, and its current state. If the state cannot be read,
/// prints a warning and omits it.
async fn read(
    destinations: &Destinations,
    target: &TargetArgs,
    screen: Screen,
    arguments: &RbacArgs,
) -> Result<(ClusterRef, Option<Cluster>, ChartHold), Error> {
    let typed = find_named_cluster(target, arguments)?;
    let name = arguments.cluster.as_deref();
    let (reference, live, hold) = match (
        KubeSession::open_to_read(destinations, target, name).await,
        typed,
    ) {
        (Ok(kubernetes), _) => (
            kubernetes.kube.reference().clone(),
            kubernetes.cluster().await,
            kubernetes.kube.chart_hold(),
        ),
        (Err(error), Some(typed)) => (typed, Err(error), ChartHold::default()),
        (Err(error), None) => return Err(error),
    };
    if let Err(error) = &live {
        let _ = screen.announce(&format!(
            "{reference} could not be read ({}). Operator 0.3 and later also require permissions \
             on what its spec names, which this Role lacks",
            error.body().message
        ));
    }
    Ok((reference, live.ok(), hold))
}

/// Finds and announces the further sources of a chart cluster's configuration, if the cluster can be read.
async fn other_sources(
    destinations: &Destinations,
    target: &TargetArgs,
    screen: Screen,
    cluster: &ClusterRef,
    writes: bool,
) -> ConfigSources {
    let read = async {
        let kubernetes = KubeSession::open_to_read(destinations, target, Some(&cluster.name))
            .await
            .ok()?;
        let live = kubernetes.cluster().await.ok()?;
        let read = kubernetes.kube.other_sources(&live);
        within(&kubernetes.clock, kubernetes.request_timeout, read)
            .await
            .ok()
    };
    let mut sources = Box::pin(read).await.unwrap_or_default();
    // The check of a pull request has the read-only Role, and its author can edit that check.
    if !writes {
        sources.secrets.clear();
    }
    for (kind, names) in [
        ("ConfigMap", &sources.config_maps),
        ("Secret", &sources.secrets),
    ] {
        for name in names {
            let _ = screen.announce(&format!(
                "this Role can read {kind} {name}, which has a part of the servers' configuration"
            ));
        }
    }
    sources
}

/// Reads the storage that a repair may replace. Without its names, the Roles would apply to all storage.
async fn storage(
    destinations: &Destinations,
    target: &TargetArgs,
    cluster: &ClusterRef,
) -> Result<ReplaceableStorage, Error> {
    let read = async {
        let kubernetes =
            KubeSession::open_to_read(destinations, target, Some(&cluster.name)).await?;
        let kube = kubernetes.with_deadlines();
        let live = kubernetes.cluster().await?;
        let set = kube.workload(&live, Pool::Voters, Freshness::Fresh).await?;
        let set = set.ok_or_else(|| PortError::NotFound(format!("statefulset {cluster}")))?;
        Ok::<_, Error>(kubernetes.kube.replaceable_storage(&set.name).await?)
    };
    Box::pin(read).await.map_err(|error| {
        let cause = error.body();
        let message = format!(
            "no Role was printed, because the claims of {cluster} could not be read: {}",
            cause.message
        );
        Error::new(error.exit_code(), message)
            .steps(cause.next_steps)
            .hint(
                "The Roles must name the claims and volumes that a repair may replace. Run this \
                 command as a user who may get the StatefulSet and its PersistentVolumeClaims",
            )
    })
}

/// Warns if the Role can read Secrets, which is far more access than an upgrade needs.
pub(super) fn announce_secrets(screen: Screen, cluster: &Cluster) {
    let Some(operator) = cluster.operator() else {
        return;
    };
    let references = operator.spec.references.iter();
    let secrets = references.filter(|it| it.kind == ReferenceKind::ReadSecret);
    let secrets: Vec<&str> = secrets.map(|it| it.name.as_str()).collect();
    if !secrets.is_empty() && operator.profile.authorizes_references() {
        let _ = screen.announce(&format!(
            "this Role can read the Secrets {}. baoctl does not read them, but from operator 0.3 \
             an admission policy requires it for any update of the OpenBaoCluster",
            secrets.join(", ")
        ));
    }
}

fn usage(message: &str) -> Error {
    Error::new(ExitCode::Usage, message)
}
