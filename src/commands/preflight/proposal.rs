//! A pod template that a chart cluster does not have yet. The checks see it as if Helm had applied it.

use std::{
    collections::BTreeSet,
    io,
    path::{Path, PathBuf},
    rc::Rc,
};

use super::pending;
use crate::{
    bao::Transport,
    cli::preflight::PreflightArgs,
    commands::connect::session::{KubeSession, Session},
    decide::{
        facts::image_version,
        preflight::{ProposedSet, Subject},
        run_choice::swap_tag,
    },
    error::Error,
    input::{self, Limit},
    k8s::{Comparing, Manifests, RenderedObjects},
    model::{
        config::pending_change::Pending, exit_code::ExitCode, fact::Fact, image,
        kubernetes::workload::Workload, names::Pool, observation::Observation, survey::Survey,
        version::Version,
    },
    ports::{Checkpoints as _, Clock, Freshness, Inspection, of_requests, within},
};

pub(crate) struct Proposal {
    /// Its revision is that of a pod with the same template. Otherwise, it has none yet.
    workload: Workload,
    /// `None` if only the image changes.
    objects: Option<Rc<RenderedObjects>>,
    is_revert: bool,
}

fn input_error(why: &str) -> Error {
    Error::new(
        ExitCode::Usage,
        format!("cannot use the input of --filename: {why}"),
    )
    .hint(
        "Pass the output of helm template, rendered with the name, namespace and values of the \
         release",
    )
}

/// Reads files, directories and standard input. Returns `None` without any.
pub(super) fn read(paths: &[PathBuf]) -> Result<Option<Manifests>, Error> {
    let mut manifests = Manifests::default();
    let mut size = 0;
    let mut pending: Vec<PathBuf> = paths.iter().rev().cloned().collect();
    while let Some(path) = pending.pop() {
        let unread = |error: io::Error| input_error(&format!("{}: {error}", path.display()));
        let text = if path == Path::new("-") {
            input::read_stdin(Limit::MANIFESTS)
        } else if path.is_dir() {
            pending.extend(manifest_paths(&path).map_err(unread)?.into_iter().rev());
            continue;
        } else {
            input::read_text(&path, Limit::MANIFESTS)
        };
        let text = text.map_err(unread)?;
        size += text.len();
        if size > Limit::MANIFESTS.bytes() {
            return Err(input_error(&Limit::MANIFESTS.exceeded().to_string()));
        }
        manifests
            .add(&text)
            .map_err(|why| input_error(&format!("{}: {why}", path.display())))?;
    }
    if paths.is_empty() {
        return Ok(None);
    }
    manifests.check().map_err(input_error)?;
    Ok(Some(manifests))
}

/// The manifests and the subdirectories in a directory, as `helm template --output-dir` writes them.
fn manifest_paths(directory: &Path) -> io::Result<BTreeSet<PathBuf>> {
    let mut found = BTreeSet::new();
    for entry in directory.read_dir()? {
        let entry = entry?;
        let path = entry.path();
        let is_manifest = path.extension().is_some_and(|it| {
            ["yaml", "yml", "json"]
                .iter()
                .any(|known| it.eq_ignore_ascii_case(known))
        });
        // A link to a directory is not followed, because it can form a cycle.
        if entry.file_type()?.is_dir() || is_manifest && path.is_file() {
            found.insert(path);
        }
    }
    Ok(found)
}

/// The template's image with the version `to`. Returns `None` unless it is known to have another one.
pub(crate) fn image_with_version(to: &Version, observed: &Observation) -> Option<String> {
    let set = observed.voters.known()?;
    let current = set.image.as_deref()?;
    let running = set
        .pods
        .iter()
        .filter(|it| it.revision == set.update_revision)
        .find_map(|it| observed.node(&it.pod.name)?.version());
    let from = image_version::contradiction(current, to, observed).or_else(|| {
        running
            .filter(|it| *it != to && image_version::by_tag(current, observed).is_none())
            .cloned()
    })?;
    Some(
        swap_tag(current, &from, to)
            .unwrap_or_else(|| format!("{}:{to}", image::repository(current))),
    )
}

impl Proposal {
    /// Returns `None` if the checks apply to the cluster as it is.
    pub(super) fn of(
        arguments: &PreflightArgs,
        manifests: Option<&Manifests>,
        observed: &Observation,
    ) -> Result<Option<Self>, Error> {
        let cluster = observed.cluster.known();
        match (manifests, cluster.filter(|it| it.has_user_template())) {
            (Some(manifests), Some(cluster)) => {
                let objects = manifests
                    .select(&cluster.reference)
                    .map_err(|why| input_error(&why))?;
                Ok(Some(Self {
                    workload: objects.workload.clone(),
                    objects: Some(objects),
                    is_revert: false,
                }))
            }
            (Some(_), None) => Err(match observed.cluster.unknown() {
                Some(why) => Error::new(
                    ExitCode::Unreachable,
                    format!("cannot read the cluster: {why}"),
                ),
                None => Error::new(
                    ExitCode::Usage,
                    "--filename applies only to Helm chart clusters",
                )
                .hint("To check an OpenBaoCluster before you change it, pass --to VERSION"),
            }),
            (None, cluster) => Ok(cluster.and_then(|_| Self::of_image(arguments, observed))),
        }
    }

    /// Compares each pod with the proposed one.
    pub(super) async fn compare<C: Clock + Clone + 'static>(
        &mut self,
        kubernetes: &KubeSession<C>,
        observed: &Observation,
    ) -> Result<pending::Comparison, Error> {
        let Some(objects) = &mut self.objects else {
            return Ok(Pending::NotRead.into());
        };
        let live = || {
            kubernetes
                .kube
                .statefulset(&self.workload.name, Pool::Voters, Freshness::Watched)
        };
        // The comparison reports a read that keeps failing.
        if let Ok(Some(live)) = kubernetes.first_reads.read(&kubernetes.clock, live).await {
            Rc::make_mut(objects).merge(&live);
        }
        let server = || async { kubernetes.with_deadlines().server().await };
        if let Ok((version, _)) = kubernetes.first_reads.read(&kubernetes.clock, server).await {
            Rc::make_mut(objects).discard_unknown_fields(&version);
        }
        let read = pending::read_with_retries(kubernetes, observed, Comparing::Proposal(objects));
        let compared = Box::pin(read).await?;
        let pending = &compared.pending;
        self.is_revert = pending.is_revert(observed);
        let same = pending
            .pod_with_same_template()
            .and_then(|it| observed.pod(it));
        self.workload.update_revision = same.map_or_default(|it| it.revision.clone());
        Ok(compared)
    }

    pub(super) fn objects(&self) -> Option<&RenderedObjects> {
        self.objects.as_deref()
    }

    fn of_image(arguments: &PreflightArgs, observed: &Observation) -> Option<Self> {
        let set = observed.voters.known()?;
        let derived = || image_with_version(arguments.to.as_ref()?, observed);
        let image = Some(arguments.image.clone().or_else(derived)?);
        let mut workload = set.clone();
        if image != set.image {
            workload.update_revision.clear();
            workload.image = image;
        }
        Some(Self {
            workload,
            objects: None,
            is_revert: false,
        })
    }

    /// Fails if `--to` contradicts the proposed image, or if neither shows the version.
    pub(super) fn check_version(
        &self,
        arguments: &PreflightArgs,
        observed: &Observation,
    ) -> Result<(), Error> {
        let image = self.workload.image.as_deref().unwrap_or_default();
        let is_known = image_version::by_tag(image, observed).is_some()
            || image_version::by_server(image, observed).is_some();
        let why = match &arguments.to {
            Some(to) => image_version::contradiction(image, to, observed)
                .map(|tag| format!("has version {tag}, not {to}")),
            None => (!is_known).then(|| "has no version in its tag".to_owned()),
        };
        why.map_or(Ok(()), |why| {
            Err(Error::new(
                ExitCode::PreflightFailed,
                format!("the proposed image {image} {why}"),
            )
            .hint("Repeat this command with the image's version in --to"))
        })
    }

    /// Gives the observed StatefulSet the proposed template.
    pub(super) fn apply(&self, observed: &mut Observation) {
        if let Fact::Known(set) = &mut observed.voters {
            let next = self.workload.clone();
            // Applying `RollingUpdate` again keeps the partition.
            let keeps_strategy = set.partition().is_some() && next.partition() == Some(0);
            *set = Workload {
                image: next.image,
                update_revision: next.update_revision,
                strategy: if keeps_strategy {
                    set.strategy
                } else {
                    next.strategy
                },
                grace_seconds: next.grace_seconds,
                spares_sealed: next.spares_sealed,
                startup_seconds: next.startup_seconds,
                probe_seconds: next.probe_seconds,
                ..set.clone()
            };
        }
    }

    /// Replaces the configuration of the next pods with that of the manifests.
    pub(super) async fn replace_configuration<T: Transport, C: Clock + 'static>(
        &self,
        session: &Session<T, C>,
        survey: &mut Survey,
    ) {
        let (Some(objects), Some(set), Some(live)) = (
            &self.objects,
            survey.observed.voters.known(),
            survey.evidence.configuration.known(),
        ) else {
            return;
        };
        let kubernetes = &session.kubernetes;
        let read = kubernetes.kube.read_servers_with(
            &session.cluster,
            set,
            Inspection::Containers,
            Some(objects),
        );
        let read = within(
            &kubernetes.clock,
            of_requests(kubernetes.request_timeout),
            read,
        )
        .await;
        survey.evidence.configuration = Fact::from(read).map(|mut servers| {
            for (server, live) in servers.iter_mut().zip(live) {
                server.reported.clone_from(&live.reported);
            }
            servers
        });
    }

    /// What the checks need to know besides the proposed pods.
    pub(super) async fn subject<C: Clock + 'static>(&self, kubernetes: &KubeSession<C>) -> Subject {
        let Some(objects) = &self.objects else {
            return Subject::Image;
        };
        let live = kubernetes
            .kube
            .statefulset(&self.workload.name, Pool::Voters, Freshness::Fresh);
        let live = live.await;
        Subject::Manifests(ProposedSet {
            replicas: self.workload.replicas,
            only_changes_other_claims: matches!(&live, Ok(Some(it)) if objects.only_changes_other_claims(it)),
            immutable_changes: Fact::from(live)
                .map(|live| live.map_or_default(|it| objects.immutable_changes(&it))),
            is_revert: self.is_revert,
            active_route: objects.active_route,
            has_init_container: objects.has_init_container(),
        })
    }
}
