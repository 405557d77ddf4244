//! `baoctl fleet manifests`: an Indexed Job for each wave, with its ServiceAccount and Roles.

use std::{
    collections::BTreeMap,
    io::{self, Write as _},
    path::{Path, PathBuf},
};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde_json::{Value, json};
use serde_yaml::Spanned;

use super::{
    FleetRun,
    clusters::Clusters as _,
    credentials,
    file::{Access, Fleet, Wave},
    member::{self, Member, Scope},
    real::RealClusters,
    values::{AsOperator, Connect},
};
use crate::{
    cli::{fleet::FleetManifestsArgs, reports::ReportArgs, target::TargetArgs},
    commands::{
        connect::{first_reads::Sharing, for_upgrade},
        platform::strategy_of,
        platform::{CHART, Conventions, LoginDefaults, OPERATOR},
        rbac::{self, Account},
        shown,
    },
    decide::trial,
    error::Error,
    model::{
        cluster::Cluster,
        exit_code::ExitCode,
        fleet::{Credential, FleetStrategy},
        kubernetes::chart_hold::ChartHold,
        names::is_name,
        rights::{ClusterKind, Grants, Purpose, ReplaceableStorage, Role, Rule, Subject},
        version_data::VersionData,
    },
    ui::{Format, Screen, manifests},
};

/// Where a Job's pod mounts both the fleet file and the files from `--secret`, so that the fleet
/// file can refer to those files by relative path.
const CONFIG_DIR: &str = "/etc/baoctl";
const SNAPSHOT_DIR: &str = "/snapshots";
/// Holds a projected token for each cluster that logs in as the wave's ServiceAccount.
const TOKEN_DIR: &str = "/var/run/secrets/baoctl";
const FLEET_KEY: &str = "fleet.yaml";
const VERSION_DATA_KEY: &str = "baoctl-version-data.yaml";
const KUBECONFIG_KEY: &str = "kubeconfig";
/// The UID and GID of the user in the baoctl image.
const USER: u32 = 65532;

/// The exit codes that fail a Job's index immediately, because a retry cannot change them.
const FINAL: [ExitCode; 7] = [
    ExitCode::Usage,
    ExitCode::PreflightFailed,
    ExitCode::PreflightWarned,
    ExitCode::Halted,
    ExitCode::HaltedAtRisk,
    ExitCode::Paused,
    ExitCode::Declined,
];

/// A member and the details needed to print its manifests. `local` holds the cluster and the
/// account settings that the member's Roles are built from. It is `None` if the member is not in
/// the Kubernetes cluster that runs the Jobs.
struct Located {
    member: Member,
    local: Option<(Cluster, Account)>,
    token: Option<ProjectedToken>,
}

/// A projected token of the wave's ServiceAccount, for logging in to OpenBao. The Kubernetes API
/// does not accept its audience.
struct ProjectedToken {
    file_name: String,
    audience: String,
}

impl Located {
    /// Returns the login defaults for this member's platform: the operator or the Helm chart. A
    /// cluster in another context is not read, so it is assumed to be an operator cluster.
    fn login(&self) -> &'static LoginDefaults {
        let local = self.local.as_ref();
        &local.map_or(OPERATOR, |(it, _)| Conventions::of(it)).login
    }

    /// If the member logs in as a wave's ServiceAccount, requests the JWT with a dedicated
    /// audience. The OpenBao role still sees the same account, but the servers cannot use the JWT
    /// to call the Kubernetes API and reach the other clusters.
    fn restrict_login(&mut self, fleet: &Fleet, namespace: &str) {
        if self.member.is_alone || !self.login().uses_api_audience {
            return;
        }
        let credential = credentials::of(&self.member, self.login());
        let is_wave_account = matches!(&credential, Some(Credential::ServiceAccount { name, .. })
            if self.is_wave_account(name, fleet, namespace));
        let cluster = &self.member.id.cluster;
        let access = &mut self.member.entry.access;
        let own_audience = || format!("baoctl:{cluster}");
        match credential {
            Some(Credential::PodToken) => {
                let file_name = format!("{}_{}", cluster.namespace, cluster.name);
                access.jwt_file = Some(format!("{TOKEN_DIR}/{file_name}").into());
                let audience = access.jwt_audience.take().unwrap_or_else(own_audience);
                self.token = Some(ProjectedToken {
                    file_name,
                    audience,
                });
            }
            _ if is_wave_account => {
                access.jwt_audience.get_or_insert_with(own_audience);
            }
            _ => {}
        }
    }

    /// Refuses a login with which the Job would fail. Call it after [`Self::restrict_login`].
    fn check_login(&self, fleet: &Fleet, namespace: &str, screen: Screen) -> Result<(), Error> {
        let member = &self.member;
        let id = &self.member.id;
        // A cluster in another context is not read, so its kind is unknown. Use the Helm chart's
        // login defaults, which are the strictest case.
        let audience = match credentials::of(member, &CHART.login) {
            Some(Credential::PodToken) if self.local.is_none() => {
                let problem = format!(
                    "{id}: a Job cannot log in to a Helm chart cluster in another context with \
                     `authRole` alone"
                );
                let remedy = "Set `serviceAccount` or `jwtFile` in its `access`";
                if member.declared_kind() != ClusterKind::OpenBaoCluster {
                    return Err(usage(problem).hint(remedy));
                }
                // Only warn: the cluster was not read, and may be an operator cluster, which logs
                // in with its own upgrade ServiceAccount.
                let _ = screen.announce(&format!(
                    "{problem}. {remedy}, unless it is an operator cluster"
                ));
                None
            }
            Some(Credential::ServiceAccount { name, audience })
                if self.local.is_some()
                    && !member.is_alone
                    && self.is_wave_account(&name, fleet, namespace) =>
            {
                audience
            }
            _ => self.token.as_ref().map(|token| token.audience.clone()),
        };
        match audience.filter(|it| credentials::is_usual_api_audience(it)) {
            Some(audience) => Err(usage(format!(
                "the Job would refuse to log in to {id}, because the Kubernetes API accepts the \
                 audience {audience}"
            ))
            .hint("Remove `jwtAudience`, or set it to an audience that is only for OpenBao")),
            None => Ok(()),
        }
    }

    /// Whether this ServiceAccount in the member's namespace runs one of the Jobs.
    fn is_wave_account(&self, name: &str, fleet: &Fleet, namespace: &str) -> bool {
        let mut accounts = fleet.waves.iter().map(|it| fleet.job_name(&it.value));
        self.member.id.cluster.namespace == namespace && accounts.any(|it| it == name)
    }
}

struct Manifests<'a> {
    fleet: &'a Fleet,
    members: Vec<Located>,
    /// The kubeconfig context that was used to read the entries that specify no context.
    context: Option<String>,
    namespace: String,
    arguments: &'a FleetManifestsArgs,
    versions: &'a VersionData,
}

pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &FleetManifestsArgs,
    versions: &VersionData,
) -> Result<ExitCode, Error> {
    if !matches!(screen.format, Format::Human | Format::Yaml) {
        return Err(usage("the manifests can be printed only as YAML".to_owned()).hint("Omit -o"));
    }
    let run = FleetRun::read(&arguments.file, screen, ReportArgs::default(), versions)?;
    let mut names = [
        &arguments.snapshot_claim,
        &arguments.secret,
        &target.namespace,
    ]
    .into_iter()
    .flatten();
    if let Some(wrong) = names.find(|name| !is_name(name)) {
        return Err(usage(format!("{wrong:?} is not a valid name")));
    }
    let clusters = run
        .real_clusters(target, Some(Path::new(".")))?
        .with_current_context();
    let target = &clusters.shared.target;
    let scope = Scope {
        context: target.context.clone(),
        namespace: None,
    };
    let mut members = member::resolve(&run.fleet, &run.file, &scope, &clusters).await?;
    if arguments.snapshot_claim.is_none()
        && let Some(member) = members.iter().find(|it| it.takes_snapshot())
    {
        return Err(
            usage(format!("{} needs a volume for its snapshot", member.id))
                .hint("Pass --snapshot-claim NAME, or waive the snapshot with allowNoSnapshot"),
        );
    }
    let keys = secret_keys(&mut members)?;
    if arguments.secret.is_none() && !keys.is_empty() {
        let keys: Vec<&str> = keys.keys().map(String::as_str).collect();
        return Err(usage(format!(
            "the Jobs need a Secret with these keys: {}",
            keys.join(", ")
        ))
        .hint("Create it in the namespace of the Jobs, and pass --secret NAME"));
    }
    let located = stream::iter(members).map(|member| locate(&clusters, member));
    let mut manifests = Manifests {
        fleet: &run.fleet,
        members: Box::pin(located.buffered(8).try_collect()).await?,
        context: scope.context,
        namespace: match &target.namespace {
            Some(namespace) => namespace.clone(),
            None => clusters
                .destinations
                .connection(target)?
                .default_namespace()
                .to_owned(),
        },
        arguments,
        versions,
    };
    for located in &mut manifests.members {
        located.restrict_login(&run.fleet, &manifests.namespace);
        located.check_login(&run.fleet, &manifests.namespace, screen)?;
    }
    if let Some(notice) = manifests.where_to_apply() {
        // The manifests also contain this notice, so a failed write loses nothing.
        let _ = screen.announce(&notice);
    }
    for Located { member, local, .. } in &manifests.members {
        match local {
            Some((cluster, _)) => rbac::announce_secrets(screen, cluster),
            // A failed write to stderr cannot be reported.
            None => drop(screen.announce(&format!(
                "no Role is printed for {}; grant the user of its kubeconfig the Role from \
                 `baoctl rbac`",
                member.id
            ))),
        }
    }
    let text = manifests.text()?;
    let mut out = io::stdout().lock();
    shown(
        out.write_all(&text).and_then(|()| out.flush()),
        ExitCode::Ok,
    )
}

fn usage(message: String) -> Error {
    Error::new(ExitCode::Usage, message)
}

/// Replaces each file path in the members' access settings with its key in the `--secret` Secret.
/// Returns the keys that the Secret must have, including `kubeconfig` if a member has a context.
fn secret_keys(members: &mut [Member]) -> Result<BTreeMap<String, PathBuf>, Error> {
    let mut keys =
        BTreeMap::from([FLEET_KEY, KUBECONFIG_KEY].map(|key| (key.to_owned(), PathBuf::new())));
    for file in members
        .iter_mut()
        .flat_map(|it| it.entry.access.files_mut())
    {
        let is_valid = |key: &&str| {
            key.chars()
                .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
        };
        let key = file
            .file_name()
            .and_then(|name| name.to_str())
            .filter(is_valid)
            .map(str::to_owned);
        let Some(key) =
            key.filter(|key| keys.entry(key.clone()).or_insert_with(|| file.clone()) == file)
        else {
            return Err(usage(format!(
                "{} cannot become a key of the Secret",
                file.display()
            ))
            .hint(
                "Give each file a unique name of letters, digits, hyphens, underscores and dots, \
                 other than fleet.yaml and kubeconfig",
            ));
        };
        *file = key.into();
    }
    keys.remove(FLEET_KEY);
    if members.iter().all(|it| it.entry.context.is_none()) {
        keys.remove(KUBECONFIG_KEY);
    }
    Ok(keys)
}

async fn locate(clusters: &RealClusters, mut member: Member) -> Result<Located, Error> {
    // Default to port-forward, because the operator's NetworkPolicy blocks direct connections from
    // other pods.
    member
        .entry
        .access
        .connect
        .get_or_insert(Connect::PortForward);
    if member.entry.context.is_some() {
        return Ok(Located {
            member,
            local: None,
            token: None,
        });
    }
    let request = clusters
        .shared
        .request(&member, FleetStrategy::Rolling, clusters.now())?;
    let kubernetes = for_upgrade::open(&clusters.destinations, &request, Sharing::Off).await?;
    let cluster = kubernetes.cluster().await?;
    // Write the name of the operator's ServiceAccount into the entry. The Jobs cannot discover it
    // themselves, because they lack permission to read the admission policies.
    if let Some(operator) = &kubernetes.operator {
        let account = operator.to_string().try_into().map_err(usage)?;
        member.entry.access.as_operator = Some(AsOperator::Named(account));
    }
    let account = Account {
        step_down: request.change.run.step_down_via,
        storage: ReplaceableStorage::default(),
        omits_trial: request.change.waivers.waivers().contains(&trial::waiver()),
        omits_credentials: false,
        holds_rollout: kubernetes.kube.chart_hold() != ChartHold::Unneeded,
        operator: kubernetes.operator.map(|it| (it.namespace, it.name)),

        sets_image: member.sets_image(),
        logs_in_as: request.change.access.service_account,
    };
    Ok(Located {
        member,
        local: Some((cluster, account)),
        token: None,
    })
}

impl Manifests<'_> {
    fn text(&self) -> Result<Vec<u8>, Error> {
        let mut text = Vec::new();
        writeln!(text, "---")?;
        for line in self.overview() {
            // Replace line breaks, which would end the YAML comment.
            let line = line.replace(|c: char| c.is_control() || c.is_whitespace(), " ");
            writeln!(text, "# {line}")?;
        }
        write!(text, "{}", yaml(&self.config_map()?)?)?;
        for (at, wave) in self.fleet.waves.iter().enumerate() {
            let name = self.fleet.job_name(&wave.value);
            let account = json!({
                "apiVersion": "v1", "kind": "ServiceAccount", "metadata": self.metadata(&name),
                "automountServiceAccountToken": false,
            });
            document(&mut text, &account)?;
            writeln!(text, "---")?;
            manifests::yaml(&mut text, &self.grants(at, &name))?;
        }
        // Print the Jobs last: a Job starts as soon as it is applied, so its permissions must
        // already exist.
        for (at, wave) in self.fleet.waves.iter().enumerate() {
            document(&mut text, &self.job(at, &wave.value))?;
        }
        Ok(text)
    }

    /// Returns a notice that names the context in which to apply the manifests. Entries without a
    /// context refer to the Kubernetes cluster that runs the Jobs, so applying the manifests
    /// elsewhere would upgrade other clusters.
    fn where_to_apply(&self) -> Option<String> {
        let has_local = self.members.iter().any(|it| it.local.is_some());
        if !has_local {
            return None;
        }
        let context = self.context.as_ref()?;
        Some(format!(
            "apply these manifests in context {context}, where the entries without a context were \
             resolved"
        ))
    }

    /// Returns the lines of the header comment: the clusters of each wave in index order, and the
    /// clusters that receive each credential.
    fn overview(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(self.where_to_apply());
        for (at, wave) in self.fleet.waves.iter().enumerate() {
            lines.push(format!("wave {} upgrades:", wave.value.name));
            lines.extend(self.of_wave(at).map(|it| format!("  {}", it.member.id)));
        }
        for used in credentials::uses(self.members.iter().map(|it| (&it.member, it.login()))) {
            lines.push(format!("These clusters receive {}:", used.credential));
            lines.extend(used.clusters.iter().map(|cluster| format!("  {cluster}")));
        }
        lines
    }

    fn metadata(&self, name: &str) -> Value {
        json!({ "name": name, "namespace": self.namespace, "labels": self.labels() })
    }

    fn labels(&self) -> Value {
        json!({ "baoctl.openbao.org/fleet": self.fleet.name })
    }

    fn of_wave(&self, wave: usize) -> impl Iterator<Item = &Located> {
        self.members.iter().filter(move |it| it.member.wave == wave)
    }

    fn config_name(&self) -> String {
        format!("baoctl-{}", self.fleet.name)
    }

    /// Builds the ConfigMap that holds the fleet file. Each selector is replaced by the clusters
    /// that it matches, so that a Job index always refers to the same cluster.
    fn config_map(&self) -> Result<Value, Error> {
        let mut fleet = self.fleet.clone();
        for (
            at,
            Spanned {
                value: wave,
                referenced,
                defined,
            },
        ) in fleet.waves.iter_mut().enumerate()
        {
            let entry = |it: &Located| Spanned::new(it.member.entry.clone(), *referenced, *defined);
            wave.clusters = self.of_wave(at).map(entry).collect();
            (wave.access, wave.waivers) = (Access::default(), Vec::new());
        }
        let mut data = json!({ FLEET_KEY: yaml(&fleet)? });
        if self.versions.file().is_some() {
            data[VERSION_DATA_KEY] = yaml(self.versions.facts())?.into();
        }
        Ok(json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": self.metadata(&self.config_name()),
            // An edit could change which cluster an index of a running Job refers to.
            "immutable": true,
            "data": data,
        }))
    }

    /// Builds the Roles of a wave's Job, which upgrades its own clusters, observes those of the
    /// previous wave, and reads the Jobs of both waves.
    fn grants(&self, wave: usize, name: &str) -> Grants {
        let previous = wave.checked_sub(1);
        let jobs = previous.into_iter().chain([wave]);
        let mut roles = vec![Role {
            name: name.to_owned(),
            namespace: Some(self.namespace.clone()),
            rules: vec![Rule {
                group: "batch",
                resource: "jobs",
                objects: jobs
                    .map(|at| self.fleet.job_name(&self.fleet.waves[at].value))
                    .collect(),
                verbs: vec!["get"],
                why: vec!["to wait for the previous wave, and to start nothing after a failure"],
            }],
        }];
        for Located { member, local, .. } in &self.members {
            let Some((cluster, account)) = local else {
                continue;
            };
            let purpose = match strategy_of(cluster) {
                _ if Some(member.wave) == previous => Purpose::Status,
                _ if member.wave != wave => continue,
                FleetStrategy::Rolling => Purpose::Rolling,
                FleetStrategy::BlueGreen => Purpose::BlueGreen,
            };
            for mut role in rbac::for_cluster(cluster, purpose, account, &[]).roles {
                // Name the Role after the Job. With the default name, its RoleBinding would
                // overwrite the one from `baoctl rbac`, and that binding's subjects would lose
                // their access.
                role.name = role.name.replacen("baoctl", name, 1);
                roles.push(role);
            }
        }
        let subject = Subject::ServiceAccount {
            namespace: Some(self.namespace.clone()),
            name: name.to_owned(),
        };
        Grants {
            roles,
            subjects: vec![subject],
        }
    }

    fn job(&self, at: usize, wave: &Wave) -> Value {
        let name = self.fleet.job_name(wave);
        let on = |action: &str, codes: &[ExitCode]| {
            json!({ "action": action,
                "onExitCodes": { "containerName": "baoctl", "operator": "In", "values": codes } })
        };
        json!({
            "apiVersion": "batch/v1", "kind": "Job", "metadata": self.metadata(&name),
            "spec": {
                "completionMode": "Indexed",
                "completions": self.of_wave(at).count(),
                "parallelism": wave.parallelism,
                "backoffLimitPerIndex": 3,
                "podFailurePolicy": { "rules": [
                    // This rule must come first, so that a halted upgrade is not retried even if
                    // its pod was being evicted.
                    on("FailIndex", &FINAL),
                    { "action": "Ignore",
                        "onPodConditions": [{ "type": "DisruptionTarget", "status": "True" }] },
                    // Also retry after SIGTERM without counting a failure. This covers a pod that
                    // is deleted directly, which gets no DisruptionTarget condition.
                    on("Ignore", &[ExitCode::Terminated]),
                ] },
                "template": {
                    "metadata": {
                        "labels": self.labels(),
                        "annotations": { "cluster-autoscaler.kubernetes.io/safe-to-evict": "false" },
                    },
                    "spec": self.pod(at, wave, &name),
                },
            },
        })
    }

    fn pod(&self, at: usize, wave: &Wave, account: &str) -> Value {
        let mut args = vec![
            "fleet".to_owned(),
            "job".to_owned(),
            format!("{CONFIG_DIR}/{FLEET_KEY}"),
            format!("--wave={}", wave.name),
        ];
        if self.versions.file().is_some() {
            args.push(format!("--version-data={CONFIG_DIR}/{VERSION_DATA_KEY}"));
        }
        let mut sources = vec![json!({ "configMap": { "name": self.config_name() } })];
        sources.extend(
            self.arguments
                .secret
                .iter()
                .map(|name| json!({ "secret": { "name": name } })),
        );
        if self.members.iter().any(|it| it.local.is_none()) {
            args.push(format!("--remote-kubeconfig={CONFIG_DIR}/{KUBECONFIG_KEY}"));
        }
        let mut volumes = vec![json!({ "name": "config", "projected": { "sources": sources } })];
        let mut mounts =
            vec![json!({ "name": "config", "mountPath": CONFIG_DIR, "readOnly": true })];
        if let Some(claim) = &self.arguments.snapshot_claim {
            args.push(format!("--snapshot-dir={SNAPSHOT_DIR}"));
            volumes.push(
                json!({ "name": "snapshots", "persistentVolumeClaim": { "claimName": claim } }),
            );
            mounts.push(json!({ "name": "snapshots", "mountPath": SNAPSHOT_DIR }));
        }
        // Include the previous wave's tokens, because the pod logs in to those clusters to check
        // their health.
        let waves = at.checked_sub(1).into_iter().chain([at]);
        let tokens: Vec<Value> = waves
            .flat_map(|wave| self.of_wave(wave))
            .filter_map(|it| it.token.as_ref())
            .map(|token| {
                json!({ "serviceAccountToken": { "path": token.file_name, "audience": token.audience } })
            })
            .collect();
        if !tokens.is_empty() {
            volumes.push(json!({ "name": "tokens", "projected": { "sources": tokens } }));
            mounts.push(json!({ "name": "tokens", "mountPath": TOKEN_DIR, "readOnly": true }));
        }
        json!({
            "restartPolicy": "Never",
            "serviceAccountName": account,
            "automountServiceAccountToken": true,
            // After SIGTERM, baoctl continues to its next safe point, which can take as long as an
            // OpenBao pod takes to start.
            "terminationGracePeriodSeconds": 900,
            "securityContext": {
                "runAsNonRoot": true, "runAsUser": USER, "runAsGroup": USER, "fsGroup": USER,
                // With the default policy, the kubelet would make existing snapshots group-readable
                // each time it mounts the volume.
                "fsGroupChangePolicy": "OnRootMismatch",
                "seccompProfile": { "type": "RuntimeDefault" },
            },
            "containers": [{
                "name": "baoctl",
                "image": self.arguments.image,
                "command": ["baoctl"],
                "args": args,
                "resources": {
                    "requests": { "cpu": "100m", "memory": "64Mi" },
                    "limits": { "memory": "256Mi" },
                },
                "securityContext": {
                    "allowPrivilegeEscalation": false,
                    "readOnlyRootFilesystem": true,
                    "capabilities": { "drop": ["ALL"] },
                },
                "volumeMounts": mounts,
            }],
            "volumes": volumes,
        })
    }
}

fn yaml(value: &impl serde::Serialize) -> Result<String, Error> {
    let text = serde_yaml::to_string(value);
    text.map_err(|error| Error::new(ExitCode::Unexpected, format!("cannot write YAML: {error}")))
}

fn document(out: &mut Vec<u8>, object: &Value) -> Result<(), Error> {
    Ok(write!(out, "---\n{}", yaml(object)?)?)
}
