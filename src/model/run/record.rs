//! The run record: the state that a resumed run needs and cannot read from the cluster.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    advice::command::Command,
    blue_green::{blue_green_run::BlueGreenRun, revision::Revision},
    check::{CheckId, waiver::Waiver},
    cluster::Cluster,
    image,
    kubernetes::service::TrackedService,
    names::{ClusterRef, PodName, PodRef},
    run::{intent::Order, upgrade_line::UpgradeLine},
    text::lenient,
    version::Version,
};

/// The record of an unfinished run, stored in the annotation `baoctl.openbao.org/run`. It holds the
/// run's target and options, and past events that cannot be observed later. baoctl derives the next
/// step from the live cluster instead of storing it. If the record and the cluster disagree, the
/// cluster takes precedence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent fields of a stored format"
)]
pub struct RunRecord {
    /// The format version of the record. A record in an unknown format is rejected.
    pub v: u32,
    /// The unique id of the run, made of a time and a random part.
    pub id: String,
    /// The Kubernetes user who started the run.
    pub user: String,
    /// The time when the run started.
    pub started_at: Timestamp,
    /// The version the cluster ran when the run began.
    pub from: Version,
    /// The image that the cluster ran when the run began, which a rollback returns to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_image: Option<String>,
    /// The repository from which the operator derives the image, absent if `spec.image` was set when the
    /// run began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_repository: Option<String>,
    /// The target that was pinned when the run began. If the cluster stops matching it, the run
    /// halts.
    pub target: PinnedTarget,
    /// The order in which the pods are replaced, chosen when the run began. It does not apply to a
    /// blue/green run.
    pub order: Order,
    /// The value of `spec.paused` before the run, which the last step restores.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_before: Option<bool>,
    /// The path of the requested snapshot file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot_wanted: Option<String>,
    /// The verified snapshot, once there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<SnapshotRecord>,
    /// The safety rules that the user explicitly waived.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waivers: Vec<Waiver>,
    /// The checks whose doubt a person has accepted. Any other failure of such a check still stops the run.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Vec::is_empty"
    )]
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub accepted_doubts: Vec<CheckId>,
    /// The other fields of the OpenBaoCluster that had a pending change during the checks.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub pending_spec: Option<BTreeSet<String>>,
    /// Whether the target has yet to pass the checks that need a leader.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub lacks_checks: bool,
    /// The newest version that has been leader, or may have been. baoctl records a version before
    /// any step-down that could make it leader. Once this equals the target of an irreversible
    /// upgrade, baoctl treats the point of no return as passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newest_active: Option<Version>,
    /// The target version that the run abandoned in order to roll back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub abandoned: Option<Version>,
    /// The previous target version, if this run replaced it with a new target. `spec.version` may
    /// still have the previous value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub superseded: Option<Version>,
    /// Whether the run took over an upgrade that the operator had left unfinished.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub took_over: bool,
    /// Whether the run writes only to the OpenBaoCluster, and leaves the operator to replace the
    /// last pod of its own upgrade.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cr_only: bool,
    /// Whether the run will stop before its first irreversible action, as requested with
    /// `--until-point-of-no-return`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub until_no_return: bool,
    /// Whether the run was given a `--verify` command. The command itself is never stored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub verify: bool,
    /// The progress of writing the image to the pod template with `--set-image`, absent if the run
    /// does not use that flag.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template_image: Option<TemplateImage>,
    /// The UIDs of the pods that a restart must replace although their template has not changed,
    /// empty for an upgrade.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restarts: Vec<String>,
    /// The Services that reached the leader before the run, and must reach it afterwards.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub services: Vec<TrackedService>,
    /// The details of a blue/green run, absent for a rolling run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub blue_green: Option<BlueGreenRun>,
    /// The pods of a cure, whose run replaces no other. A release that ignores this finishes the whole
    /// change as a resumed run.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Vec::is_empty"
    )]
    pub cures: Vec<PodName>,
    /// Whether `restarts` comes from a changed configuration, and not from `--restart`. A release that
    /// ignores this restarts those pods even if the change has been reverted.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub restarts_for_config: bool,
    /// The mounts that did not work when the run began.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Vec::is_empty"
    )]
    pub failed_mounts: Vec<String>,
    /// Whether the last process ran with `--step-down-via job`.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub uses_step_down_job: bool,
    /// Whether the run has stopped for `--until-point-of-no-return`, which clears `untilNoReturn`.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub has_stopped_early: bool,
    /// The most recent halt.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub last_halt: Option<LastHalt>,
}

impl RunRecord {
    /// The record of a rolling upgrade without any option.
    #[must_use]
    pub const fn new(
        id: String,
        user: String,
        started_at: Timestamp,
        from: Version,
        target: PinnedTarget,
    ) -> Self {
        Self {
            v: Self::FORMAT,
            id,
            user,
            started_at,
            from,
            from_image: None,
            default_repository: None,
            target,
            order: Order::LeaderLast,
            paused_before: None,
            snapshot_wanted: None,
            snapshot: None,
            waivers: Vec::new(),
            accepted_doubts: Vec::new(),
            pending_spec: None,
            lacks_checks: false,
            newest_active: None,
            abandoned: None,
            superseded: None,
            took_over: false,
            cr_only: false,
            until_no_return: false,
            verify: false,
            template_image: None,
            restarts: Vec::new(),
            services: Vec::new(),
            blue_green: None,
            cures: Vec::new(),
            restarts_for_config: false,
            failed_mounts: Vec::new(),
            uses_step_down_job: false,
            has_stopped_early: false,
            last_halt: None,
        }
    }

    /// Whether this command or an earlier one of the run has given the waiver.
    pub(crate) fn waives(&self, waiver: &Waiver) -> bool {
        self.waivers.contains(waiver)
    }

    /// The waivers, and those that stand for the accepted doubts.
    pub(crate) fn all_waivers(&self) -> Vec<Waiver> {
        let doubts = self
            .accepted_doubts
            .iter()
            .copied()
            .map(Waiver::IgnoreCheck);
        let doubts = doubts.filter(|it| !self.waivers.contains(it));
        self.waivers.iter().cloned().chain(doubts).collect()
    }

    /// Whether the run continues despite a doubt of this check.
    pub(crate) fn accepts_doubt(&self, id: CheckId) -> bool {
        self.accepted_doubts.contains(&id) || self.waives(&Waiver::IgnoreCheck(id))
    }

    pub(crate) const fn is_cure(&self) -> bool {
        !self.cures.is_empty()
    }

    /// The value of `spec.image` that declares the target. The field stays unset if the operator derives
    /// the same image, because a later commit of only `spec.version` would otherwise keep this one.
    pub(crate) fn spec_image(&self) -> Option<&str> {
        let PinnedTarget { image, version, .. } = &self.target;
        // The operator's tag is the text of `spec.version`.
        let old_tag = self.from_image.as_deref().and_then(image::tag);
        let v = if old_tag.is_some_and(|it| it.starts_with('v')) {
            "v"
        } else {
            ""
        };
        let is_derived = self.default_repository.as_ref().is_some_and(|repository| {
            *image == format!("{repository}:{v}{version}")
                || self.abandoned.is_some() && self.from_image.as_ref() == Some(image)
        });
        (!is_derived).then_some(image)
    }

    /// The revision that the operator computes once the spec declares the target.
    pub(crate) fn declared_revision(&self, cluster: &Cluster) -> Revision {
        let image = self.spec_image().unwrap_or_default();
        Revision::of(
            &cluster.spell(&self.target.version),
            image,
            self.target.replicas,
        )
    }

    /// The format version that baoctl writes by default. If earlier baoctl releases would misread a
    /// new kind of run, give its record a higher version (`docs/development/formats.md`).
    pub const FORMAT: u32 = 1;
    /// The format version for a blue/green run in which blue's object names have no revision
    /// suffix.
    pub(crate) const FORMAT_UNREVISIONED: u32 = 2;
    /// The format version of a run with `Protocol::OnDelete`, which earlier releases must not continue. The
    /// versions in between are those of repairs.
    pub(crate) const FORMAT_ON_DELETE: u32 = 6;
    /// The annotation's key.
    pub const ANNOTATION: &'static str = "baoctl.openbao.org/run";

    /// Makes this a blue/green run, and raises the format version if blue has no revision suffix.
    pub(crate) fn set_blue_green(&mut self, colours: BlueGreenRun) {
        if colours.blue.controller_revision().is_some() {
            self.v = Self::FORMAT_UNREVISIONED;
        }
        self.blue_green = Some(colours);
    }

    /// Returns two revisions: the one that serves clients when the run is complete, and the one
    /// that the run removes. That is (green, blue), or (blue, green) during a rollback. Returns
    /// `None` for a rolling run.
    #[must_use]
    pub fn rising_and_falling(&self) -> Option<(&Revision, &Revision)> {
        let colours = self.blue_green.as_ref()?;
        Some(if self.abandoned.is_some() {
            (&colours.blue, &colours.green)
        } else {
            (&colours.green, &colours.blue)
        })
    }

    /// Returns the version that the run moves away from. During a rollback, this is the abandoned
    /// target.
    #[must_use]
    pub fn leaves(&self) -> &Version {
        self.abandoned.as_ref().unwrap_or(&self.from)
    }

    /// Returns true if the run only replaces pods that already match their template.
    #[must_use]
    pub const fn is_restart(&self) -> bool {
        !self.restarts.is_empty()
    }

    /// Returns true if this instance of the pod is one that the restart must replace.
    #[must_use]
    pub fn restarts(&self, pod: &PodRef) -> bool {
        self.restarts.contains(&pod.uid)
    }

    /// The holder written into the operation lock and the lease.
    #[must_use]
    pub fn holder(&self) -> String {
        format!("baoctl/{}/{}", self.user, self.id)
    }

    /// Whether a command that continues the run needs `--verify` or `--no-verify`. A rollback
    /// does not.
    pub(crate) const fn requires_verify(&self) -> bool {
        self.verify && self.abandoned.is_none()
    }

    /// Returns the `--verify` flag for a printed command. The user's command can contain secrets,
    /// so the flag has a placeholder.
    pub(crate) const fn verify_flag(&self) -> &'static str {
        if self.requires_verify() {
            "--verify COMMAND"
        } else {
            ""
        }
    }

    /// Returns the command that continues the run. It includes `--snapshot` if the requested
    /// snapshot has not been taken yet.
    pub(crate) fn resume_command(&self, cluster: &ClusterRef) -> Command {
        if self.cr_only {
            // The operator owns the upgrade until its last pod has been replaced, so the user must
            // repeat the takeover instead of a plain `resume`.
            return UpgradeLine::to_start(self, cluster);
        }
        let snapshot = self.pending_snapshot();
        let command = Command::baoctl("resume", cluster).words(self.verify_flag());
        command.optional("--snapshot", snapshot)
    }

    /// Returns the path of the requested snapshot, if it has not been taken yet. The paths are
    /// compared because the record can still hold an earlier snapshot, which stays until the new
    /// one is verified.
    pub(crate) fn pending_snapshot(&self) -> Option<&String> {
        let taken = self.snapshot.as_ref().map(|snapshot| &snapshot.file);
        let wanted = self.snapshot_wanted.as_ref();
        wanted.filter(|wanted| Some(*wanted) != taken)
    }
}

/// Why and when the run halted. The reason is a string, so that reasons from later releases can be
/// read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct LastHalt {
    pub reason: String,
    pub message: String,
    pub at: Timestamp,
    /// When the configuration with which the run has halted was written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_written_at: Option<Timestamp>,
}

/// Whether a run with `--set-image` has written its image to the pod template.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum TemplateImage {
    /// The image is not written yet, so `target.revision` refers to the previous template.
    Pending,
    /// The image has been written.
    Written,
}

/// The pinned target of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PinnedTarget {
    /// The version to reach.
    pub version: Version,
    /// The image that contains the target version.
    pub image: String,
    /// The image as stored in the pod template, if an admission policy added a digest or
    /// substituted a mirror.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admitted_image: Option<String>,
    /// For a Helm chart cluster, the revision of the StatefulSet's pod template that the run rolls
    /// out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    /// For a Helm chart cluster, when the configuration that the checks have covered was written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_written_at: Option<Timestamp>,
    /// The value of `spec.replicas` when the run began.
    pub replicas: u32,
    /// The UID of the `OpenBaoCluster`, or of the StatefulSet for a Helm chart cluster.
    pub cluster_uid: String,
    /// The `cluster_id` that every server must report, once it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
}

impl PinnedTarget {
    /// Returns true if `image` is the target image, either as requested or as the API server stored
    /// it after admission.
    #[must_use]
    pub fn is_image(&self, image: Option<&str>) -> bool {
        image == Some(self.image.as_str())
            || (self.admitted_image.is_some() && image == self.admitted_image.as_deref())
    }

    /// Changes the target image, and clears the admitted image, which is not known yet.
    pub fn ask_for(&mut self, image: String) {
        self.image = image;
        self.admitted_image = None;
    }
}

/// A snapshot that was downloaded, verified and flushed to disk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SnapshotRecord {
    /// The path of the file, as the user specified it.
    pub file: String,
    /// The Raft index of the snapshot, read from its metadata.
    pub index: u64,
    /// The size of the file, in bytes.
    pub bytes: u64,
    /// The SHA-256 of the whole file, in hexadecimal.
    pub sha256: String,
    /// The time when the snapshot was verified.
    pub at: Timestamp,
    /// The version of the server that wrote the snapshot of a run, if that is known.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub version: Option<Version>,
}
