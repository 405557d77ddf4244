//! The conditions that several kinds of repair share.

use super::View;
use crate::{
    decide::{
        facts::{
            absent_servers, image_version, members,
            storage_advice::{self, Release},
            storage_type, versions,
        },
        platform,
        run_choice::Refusal,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::ProblemId,
        cluster::Cluster,
        config::{
            server_config::{SHAMIR, Server},
            storage::Backing,
            store::StoreKind,
        },
        fact::Fact,
        image,
        kubernetes::{
            chart_hold::{ALL_PODS, switch_to_on_delete},
            workload::{Pod, UpdateStrategy, Workload},
        },
        names::PodName,
        repair::{ClaimState, Contents, Goal, Method, Repair, Request, SealKey, Step, Volume},
        survey::Login,
        version::Version,
    },
};

/// The seals whose type a snapshot records under the same name as the configuration. A plugin can
/// have any name.
const KNOWN_SEALS: [&str; 9] = [
    "static",
    "transit",
    "awskms",
    "azurekeyvault",
    "gcpckms",
    "alicloudkms",
    "ocikms",
    "pkcs11",
    "kmip",
];

pub(super) fn uses_raft(view: &View) -> Result<(), Refusal> {
    let mut problems = view.whole.problems.iter();
    if let Some(locked) = problems.find(|it| it.is_locked()) {
        return Err(Refusal::new(&locked.message).steps(locked.next_steps.clone()));
    }
    match storage_type::in_use(
        &view.observed,
        view.servers.known().map_or(&[], Vec::as_slice),
    ) {
        Some(storage) => Err(Refusal::new(format!(
            "this cluster uses {storage} storage, and baoctl repairs only Raft"
        ))
        .steps(
            storage_advice::migrate(&view.observed)
                .filter(|_| StoreKind::named(storage).is_some())
                .map(|it| NextStep::run("To find the data on the volume, and move it to Raft", it)),
        )),
        None => Ok(()),
    }
}

/// Refuses a cluster that cannot be repaired now: another operation is changing it, or part of its
/// state is unknown.
pub(super) fn cluster(cluster: &Cluster, view: &View) -> Result<(), Refusal> {
    let name = &cluster.reference;
    platform::advice::admit_repair(cluster)?;
    if let Fact::Unknown(why) = &cluster.run {
        Err(Refusal::new(format!(
            "the run record cannot be read: {why}"
        )))
    } else if members::are_changing(&view.observed) {
        let why = "an unfinished blue/green upgrade adds and removes its own servers";
        Err(Refusal::new(why).run(
            "To see how to finish it or roll it back",
            Command::baoctl("status", name),
        ))
    } else if let Fact::Unknown(why) = &view.observed.read_replicas {
        Err(Refusal::new(format!(
            "the read replicas are unknown: {why}"
        )))
    } else if !view.observed.knows_the_template() {
        Err(
            Refusal::new("Kubernetes has not yet observed the latest change to the StatefulSet")
                .hint("Run this command again"),
        )
    } else {
        Ok(())
    }
}

/// Refuses a cluster with read replicas, because they would keep serving the old data after the
/// voters' data is replaced.
pub(super) fn no_read_replicas(view: &View) -> Result<(), Refusal> {
    let set = view
        .observed
        .read_replicas
        .known()
        .and_then(Option::as_ref)
        .filter(|it| it.replicas > 0);
    let Some((set, cluster)) = set.zip(view.observed.cluster.known()) else {
        return Ok(());
    };
    let kubectl = |words| Command::kubectl(&cluster.reference.namespace, words);
    Err(Refusal::new(format!(
        "the read replicas in {} would keep serving the old data",
        set.name
    ))
    .run(
        "The operator cannot remove them without a leader. Pause it",
        kubectl("patch openbaocluster")
            .arg(&cluster.reference.name)
            .merge_patch(&serde_json::json!({ "spec": { "paused": true } })),
    )
    .run("Then stop them", absent_servers::scale(cluster, set, 0))
    .hint("After the repair, give them new volumes before you unpause the operator"))
}

fn server<'a>(pod: &PodName, view: &'a View) -> Result<&'a Server, Refusal> {
    view.server(pod).ok_or_else(|| {
        let why = view.servers.unknown().unwrap_or("it has none");
        Refusal::new(format!("cannot read the configuration of {pod}: {why}"))
    })
}

/// Returns the location of a server's Raft files. Refuses unless they are on one
/// PersistentVolumeClaim, and a recreated pod would use the same location.
pub(super) fn volume(pod: &PodName, view: &View) -> Result<Volume, Refusal> {
    let Server { running, next, .. } = server(pod, view)?;
    let location = next.data_location().ok_or_else(|| {
        let why = next.gap.as_ref().map(|gap| format!(": {gap}"));
        Refusal::new(format!(
            "the Raft path of {pod} is unknown{}",
            why.unwrap_or_default()
        ))
    })?;
    let now = running
        .as_ref()
        .and_then(crate::model::config::server_config::ServerConfig::data_location);
    if let Some(now) = now.filter(|now| !now.is_same_as(&location)) {
        let why = format!("{pod} keeps its data in {now}, but its next pod would use {location}");
        return Err(Refusal::new(why).hint("Undo that change to the pod template or configuration"));
    }
    if view
        .server(pod)
        .is_some_and(|it| it.next.has_read_only_data)
    {
        let refusal = Refusal::new(crate::decide::facts::startup::READ_ONLY_DATA);
        return Err(refusal.hint("Correct the pod template, and then restart the pod"));
    }
    let log = format!("{}/raft", location.path.trim_end_matches('/'));
    let is_split = next
        .mounts
        .iter()
        .any(|it| it.path.trim_end_matches('/') == log);
    match location.backing {
        Backing::Claim(claim) if !is_split => Ok(Volume {
            pod: pod.clone(),
            claim,
            claim_uid: None,
            bound_to: None,
            directory: location.directory,
            path: location.path,
            node_id: (view.peer(pod).map(|peer| peer.id.clone()))
                .or_else(|| running.as_ref().unwrap_or(next).node_id.clone()),
            has_data: false,
        }),
        _ => Err(Refusal::new(format!(
            "baoctl keeps data only if it is on one PersistentVolumeClaim, but that of {pod} is \
             in {location}"
        ))),
    }
}

/// Refuses to empty a server that has `initialize` stanzas, because it would then create a cluster
/// of its own (`docs/facts/openbao.md` O25). Stanzas that the operator adds are allowed, because
/// the repair removes them temporarily. Also refuses a configuration that cannot be read in full,
/// unless `--allow-unread-config` is set.
pub(super) fn starts_empty(pod: &PodName, view: &View, request: &Request) -> Result<(), Refusal> {
    let model = &view.configured_like(pod);
    if view
        .server(model)
        .is_some_and(|it| it.next.initializes_itself)
    {
        return Err(initializes_itself(pod));
    }
    let mut scripts = view
        .server(model)
        .into_iter()
        .flat_map(|it| &it.next.scripts);
    if let Some(script) = scripts.find(|it| it.initializes && !request.options.allows_init_script) {
        return Err(Refusal::new(format!(
            "{} initializes empty servers, so it could create a new cluster on {pod} and \
             overwrite stored unseal keys",
            script.place
        ))
        .hint(
            "Remove it from the pod template until the repair is complete. No pod needs a restart",
        )
        .hint("If it cannot initialize this server, pass --allow-init-script"));
    }
    if let Fact::Unknown(why) = &view.has_self_init {
        return Err(Refusal::new(format!(
            "cannot read the operator's initialize stanzas: {why}"
        )));
    }
    match &server(model, view)?.next.gap {
        Some(gap) if !request.options.allows_unread_config => Err(Refusal::new(format!(
            "baoctl cannot rule out that {pod} has initialize stanzas, with which it would create \
             a cluster of its own: {gap}"
        ))
        .hint("Check the rest of the configuration yourself, then pass --allow-unread-config")),
        _ => Ok(()),
    }
}

/// The warning about automation that could initialize this server once it is empty.
pub(super) fn init_warning(pod: &PodName, view: &View) -> String {
    let scripts = view.server(pod).into_iter().flat_map(|it| &it.next.scripts);
    let places: Vec<&str> = scripts.map(|it| it.place.as_str()).collect();
    let warning = "If a job initializes empty servers, suspend it and copy the keys that it \
                   stored, because it could overwrite them";
    if places.is_empty() {
        warning.to_owned()
    } else {
        format!("{warning}. Also check {}", places.join(", "))
    }
}

pub(super) fn initializes_itself(pod: &PodName) -> Refusal {
    Refusal::new(format!(
        "the configuration of {pod} has initialize stanzas, with which an empty server creates a \
         cluster of its own"
    ))
    .hint(
        "Remove them from the chart's values and run helm upgrade. Only a cluster's first start \
         uses them, and no pod needs a restart",
    )
}

/// The image that a pod would be recreated with. A pod below the partition gets the old one.
pub(super) fn next_image<'a>(pod: &PodName, set: &'a Workload) -> Option<&'a String> {
    let UpdateStrategy::RollingUpdate { partition, .. } = set.strategy else {
        return set.image.as_ref();
    };
    let is_held = set
        .pod_names()
        .take(partition as usize)
        .any(|it| it == *pod);
    let held = set
        .pods
        .iter()
        .find(|it| is_held && it.revision == set.current_revision);
    held.map_or(set.image.as_ref(), |it| it.image.as_ref())
}

/// Refuses to create a pod that the partition keeps on an earlier template.
pub(crate) fn gets_template(pod: &PodName, set: &Workload) -> Result<(), Refusal> {
    match set.strategy {
        UpdateStrategy::RollingUpdate { partition, .. }
            if set.current_revision != set.update_revision
                && set
                    .pod_names()
                    .take(partition as usize)
                    .any(|it| it == *pod) =>
        {
            Err(Refusal::new(format!(
                "baoctl cannot create {pod}, because the StatefulSet's partition keeps it on an \
                 earlier template"
            ))
            .hint(
                "Revert the template, or fix the pod that is not Ready so that Kubernetes creates \
                 this one",
            ))
        }
        _ => Ok(()),
    }
}

/// Refuses while a partition withholds the template that belongs to a changed configuration. A
/// restarted server could lack a volume or a variable that the configuration needs.
pub(super) fn template_fits_config(
    goal: &Goal,
    set: &Workload,
    view: &View,
) -> Result<(), Refusal> {
    let cluster = view.observed.with_user_template();
    // A migration always changes the configuration, and checks the partition itself.
    let servers = if matches!(goal, Goal::Migrate | Goal::Use { .. } | Goal::Cancel) {
        None
    } else {
        view.servers.known()
    };
    let mut held = servers
        .into_iter()
        .flatten()
        .filter(|it| gets_template(&it.pod, set).is_err());
    match cluster.zip(held.find_map(|it| it.changed_since_start.first())) {
        Some((cluster, source)) => Err(Refusal::new(format!(
            "a restarted server would read the changed {source}, but the StatefulSet's partition \
             keeps it on the previous pod template"
        ))
        .hint(
            "Revert the Helm values, or let the pods get the new template as follows. Then run \
             this command again",
        )
        .steps([switch_to_on_delete(&cluster.reference)])),
        None => Ok(()),
    }
}

/// Refuses to recreate a pod with an image other than that of the pod `reference`. If the new pod
/// became the leader, it would upgrade the cluster without checks or consent.
pub(super) fn keeps_image(
    pod: &PodName,
    reference: &Pod,
    set: &Workload,
    view: &View,
) -> Result<(), Refusal> {
    let next = next_image(pod, set);
    if next == reference.image.as_ref() {
        return Ok(());
    }
    let [next, now] =
        [next, reference.image.as_ref()].map(|it| it.map_or("no image", String::as_str));
    let name = &reference.pod.name;
    let set_tag = || {
        let cluster = view.observed.with_user_template()?;
        let server = view.servers.known()?.first()?;
        if image::repository(now) != image::repository(next) {
            return None;
        }
        let tag = image::tag(now)?;
        Some(Release { cluster, server }.set_tag("To keep that version", tag))
    };
    let step = set_tag().unwrap_or_else(|| {
        NextStep::note(format!("Set the image of the pod template to {now} first"))
    });
    Err(Refusal::new(format!(
        "{pod} would restart with {next}, but {name} runs {now}"
    ))
    .steps([step]))
}

/// Like [`keeps_image`], but also allows an image that belongs to an unfinished upgrade. If that
/// upgrade requested a snapshot, the exception applies only once the snapshot has been taken.
pub(super) fn rejoins(
    pod: &PodName,
    reference: &Pod,
    set: &Workload,
    view: &View,
) -> Result<(), Refusal> {
    if belongs_to_upgrade(next_image(pod, set), set, view) {
        Ok(())
    } else {
        keeps_image(pod, reference, set, view)
    }
}

pub(super) fn belongs_to_upgrade(next: Option<&String>, set: &Workload, view: &View) -> bool {
    if let Some(run) = view.observed.recorded_run() {
        let images = [
            Some(&run.target.image),
            run.target.admitted_image.as_ref(),
            run.from_image.as_ref(),
        ];
        images.contains(&next) && (run.snapshot_wanted.is_none() || run.snapshot.is_some())
    } else {
        let cluster = view.observed.cluster.known();
        cluster.is_some_and(|it| it.operator_upgrade().is_some())
            && set.pods.iter().any(|it| it.image.as_ref() == next)
    }
}

/// Refuses a snapshot if a server of `version` could not become leader with its data, because a
/// newer version has written to it (`docs/facts/openbao.md` O1).
pub(super) fn version_fits(version: &Version, contents: &Contents) -> Result<(), Refusal> {
    match &contents.version {
        Some(newest) if versions::is_one_way(version, newest) => Err(Refusal::new(format!(
            "OpenBao {newest} has written to the data in this snapshot, so {version} cannot use it"
        ))
        .hint("Use a snapshot from before the upgrade")),
        _ => Ok(()),
    }
}

/// The OpenBao version of a recreated pod, from a server that runs its image or else from the tag.
pub(super) fn next_version(set: &Workload, view: &View) -> Option<Version> {
    let image = match set.partition() {
        Some(ALL_PODS) => next_image(&PodName::of(&set.name, 0), set),
        _ => set.image.as_ref(),
    }?;
    image_version::find(image, &view.observed)
}

/// Refuses a server whose Raft address is its pod IP, because the others could not reach it after
/// its pod is recreated.
pub(super) fn keeps_address(pod: &PodName, view: &View) -> Result<(), Refusal> {
    let next = server(pod, view)?.next.cluster_address.as_deref();
    let listed = view
        .observed
        .pod(pod)
        .and_then(|it| members::address_by_ip(it, &view.observed));
    match listed.or(next.filter(|it| it.contains("POD_IP"))) {
        Some(address) => Err(Refusal::new(format!(
            "the Raft address of {pod} is {address}, and its restart would give it another IP"
        ))
        .hint(
            "Set cluster_addr to the pod's DNS name, and replace each member with `baoctl repair \
             member` first",
        )),
        None => Ok(()),
    }
}

/// Refuses a snapshot that does not fit the version or seal that this pod would restart with.
pub(super) fn snapshot_fits(
    pod: &PodName,
    set: &Workload,
    contents: &Contents,
    view: &View,
) -> Result<(), Refusal> {
    let version = next_version(set, view);
    version.map_or(Ok(()), |version| version_fits(&version, contents))?;
    let differ = |a: &str, b: &str| {
        a != b && ([a, b].contains(&SHAMIR) || [a, b].iter().all(|it| KNOWN_SEALS.contains(it)))
    };
    match (server(pod, view)?.next_seal(), contents.seal.as_deref()) {
        (Some(next), Some(stored)) if differ(next, stored) => Err(Refusal::new(format!(
            "the snapshot needs a {stored} seal, but {pod} would restart with a {next} seal"
        ))
        .hint("Configure the snapshot's seal in the pod template first")),
        _ => Ok(()),
    }
}

/// Refuses a restart that would also change the seal's settings, which select its key.
pub(super) fn keeps_seal(pod: &PodName, view: &View) -> Result<(), Refusal> {
    let is_read = server(pod, view)?
        .running
        .as_ref()
        .is_some_and(|it| it.gap.is_none());
    match view.server(pod).map(|it| (&it.running, &it.next)) {
        Some((Some(running), next)) if is_read && running.seal_settings != next.seal_settings => {
            Err(Refusal::new(format!(
                "{pod} would restart with other settings of its seal"
            ))
            .hint("Undo that change, and restart no pod"))
        }
        _ => Ok(()),
    }
}

/// Refuses a repair while a claim is being deleted, unless the repair retains and replaces it. The
/// restart of its pod would destroy the volume.
pub(super) fn keeps_claims(
    repair: &Repair,
    view: &View,
    is_affected: impl Fn(&PodName) -> bool,
) -> Result<(), Refusal> {
    let is_endangered = |pod: &PodName| {
        is_affected(pod)
            && repair.volume(pod).is_some()
            && !repair.steps.iter().any(|it| it.renews(pod))
    };
    let mut problems = view.whole.problems.iter();
    match problems.find(|it| it.id == ProblemId::ClaimDeleting && it.pods.iter().any(is_endangered))
    {
        Some(problem) => Err(Refusal::new(&problem.message).steps(problem.next_steps.clone())),
        None => Ok(()),
    }
}

/// Returns true if the claim is bound, and false if it is missing or pending. Refuses a claim that
/// the helper pod, which moves the Raft files, cannot mount.
pub(crate) fn check_claim(
    volume: &Volume,
    repair: &Repair,
    state: Option<ClaimState>,
) -> Result<bool, Refusal> {
    let Volume { pod, claim, .. } = volume;
    match state {
        Some(ClaimState::Bound) => Ok(true),
        Some(ClaimState::Exclusive) if repair.recovers(pod) => Ok(true),
        None | Some(ClaimState::Pending) => Ok(false),
        Some(ClaimState::Deleting) => Err(Refusal::new(format!("claim {claim} is being deleted"))
            .hint(format!(
                "Do not restart {pod}. `baoctl status` prints how to save the volume"
            ))),
        Some(ClaimState::Exclusive) => Err(Refusal::new(format!(
            "claim {claim} is ReadWriteOncePod, so a helper pod cannot mount it beside {pod}"
        ))
        .hint(if repair.goal == Goal::Migrate {
            "Scale the StatefulSet to 0, and run `bao operator migrate` in a pod of your own"
        } else {
            "Restore into running servers, for example those of a new release"
        })),
    }
}

pub(crate) const REMOVE_PEER: (&str, &str) = ("sys/storage/raft/remove-peer", "update");

/// The paths that the token must be able to use, each with its capability.
pub(crate) fn token_paths(repair: &Repair) -> Vec<(&'static str, &'static str)> {
    const SNAPSHOT: &str = "sys/storage/raft/snapshot";
    let upload = match repair.goal {
        Goal::Restore {
            method: Method::Running,
            seal: SealKey::Different,
            ..
        } => "sys/storage/raft/snapshot-force",
        _ => SNAPSHOT,
    };
    let paths = repair.remaining().flat_map(|step| match step {
        Step::RemovePeer { .. } => vec![REMOVE_PEER],
        Step::Save => vec![(SNAPSHOT, "read")],
        Step::Upload => vec![(upload, "update"), ("sys/wrapping/wrap", "update")],
        _ => Vec::new(),
    });
    paths.collect()
}

/// Refuses a token that lacks one of the `needed` (path, capability) pairs. A path that could not
/// be checked passes, because a denied request changes nothing.
pub(crate) fn check_token(login: &Login, needed: &[(&str, &str)]) -> Result<(), Refusal> {
    let is_denied = |(path, capability): &&(&str, &str)| {
        let mut found = login.capabilities.iter();
        found.any(|(it, granted)| {
            it == path && !granted.iter().any(|it| it == capability || it == "root")
        })
    };
    let lacking = needed.iter().filter(is_denied);
    let lacking: Vec<String> = lacking
        .map(|(path, it)| format!("{it} on {path}"))
        .collect();
    if lacking.is_empty() {
        return Ok(());
    }
    Err(Refusal::new(format!(
        "the token ({}) lacks {}",
        login.source,
        lacking.join(" and ")
    ))
    .run(
        "Pass a token with this policy",
        Command::new(Command::BAOCTL, "rbac --for repair --openbao-policy"),
    ))
}
