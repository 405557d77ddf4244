//! The run record: what a later run cannot observe and must know.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    blue_green_run::{BlueGreenRun, Until},
    command::Command,
    intent::Order,
    names::{ClusterRef, PodRef},
    revision::Revision,
    run_kind::{RunKind, TargetSource},
    service::TrackedService,
    upgrade_line::{Opening, UpgradeLine},
    version::Version,
    waiver::Waiver,
};

/// The value of the annotation `baoctl.openbao.org/run`. It may forbid, never
/// permit: every step is derived from the live cluster, and where the two
/// differ the cluster is right.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent fields of a stored format"
)]
pub struct RunRecord {
    /// Format version. A record of another format is refused, not guessed at.
    pub v: u32,
    /// The run's id: time and a random part, unique among runs.
    pub id: String,
    /// Who started it, as the API server knows them.
    pub user: String,
    /// When.
    pub started_at: Timestamp,
    /// The version the cluster ran when the run began.
    pub from: Version,
    /// The image it ran then: where the way back leads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_image: Option<String>,
    /// What the run aims at. Pinned: a change of any part stops the run.
    pub target: PinnedTarget,
    /// The order chosen when the run began.
    pub order: Order,
    /// `spec.paused` before the run, put back as the last act.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_before: Option<bool>,
    /// Where a snapshot was asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot_wanted: Option<String>,
    /// The verified snapshot, once there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<SnapshotRecord>,
    /// Waivers the user gave by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waivers: Vec<Waiver>,
    /// The newest version any node was ever seen active with. At the target of
    /// a one-way pair the point of no return has passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newest_active: Option<Version>,
    /// The target an unfinished run gave up for the present one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub abandoned: Option<Version>,
    /// The version of a target that this run replaced with another version or image. The spec
    /// may still name it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub superseded: Option<Version>,
    /// The run took over an upgrade the operator had left unfinished.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub took_over: bool,
    /// Nothing but the resource is written: the operator whose upgrade this was
    /// releases its last pod itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cr_only: bool,
    /// It stops before the first act that cannot be undone, and has not yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub until_no_return: bool,
    /// The run was given a `--verify` command. The command itself is never stored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub verify: bool,
    /// The run puts its image into the template itself, where no operator does. `None`
    /// where others write the template.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template_image: Option<TemplateImage>,
    /// UIDs of the pods that a restart began with: each is replaced although its template
    /// has not changed. Empty for an upgrade.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restarts: Vec<String>,
    /// The Services that reached the leader before the run, and must reach it afterwards.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub services: Vec<TrackedService>,
    /// The strategy is blue/green; `None` for a rolling run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub blue_green: Option<BlueGreenRun>,
}

impl RunRecord {
    /// The format this program writes. A new kind of run that a released baoctl would
    /// misread needs a higher one (`docs/compatibility.md`).
    pub const FORMAT: u32 = 1;
    /// The format of a blue/green run with an unrevisioned blue, and the newest that can be read.
    pub(crate) const FORMAT_UNREVISIONED: u32 = 2;
    /// The annotation's key.
    pub const ANNOTATION: &'static str = "baoctl.openbao.org/run";

    /// Makes it a blue/green run.
    pub(crate) fn set_colours(&mut self, colours: BlueGreenRun) {
        if colours.blue.controller_revision().is_some() {
            self.v = Self::FORMAT_UNREVISIONED;
        }
        self.blue_green = Some(colours);
    }

    /// The revisions of the colour that is to serve in the end and of the one
    /// that is to go: exchanged on the way back. `None` for a rolling run.
    #[must_use]
    pub fn rising_and_falling(&self) -> Option<(&Revision, &Revision)> {
        let colours = self.blue_green.as_ref()?;
        Some(if self.abandoned.is_some() {
            (&colours.blue, &colours.green)
        } else {
            (&colours.green, &colours.blue)
        })
    }

    /// The version that is left: on the way back the one that was given up.
    #[must_use]
    pub fn leaves(&self) -> &Version {
        self.abandoned.as_ref().unwrap_or(&self.from)
    }

    /// Whether it replaces pods that are as their template has them, and changes nothing
    /// else.
    #[must_use]
    pub const fn is_restart(&self) -> bool {
        self.kind().is_restart()
    }

    /// Whether a restart has yet to replace this incarnation.
    #[must_use]
    pub fn restarts(&self, pod: &PodRef) -> bool {
        self.restarts.contains(&pod.uid)
    }

    /// The holder written into the operation lock and the lease.
    #[must_use]
    pub fn holder(&self) -> String {
        format!("baoctl/{}/{}", self.user, self.id)
    }

    /// The command that starts the run again, if nothing of it is stored in the cluster.
    pub(crate) fn begin_command(&self, cluster: &ClusterRef, order: Option<&str>) -> Command {
        let until = self.blue_green.as_ref().map(|colours| colours.until);
        if self.took_over && self.abandoned.is_some() {
            return Command::baoctl("upgrade rollback", cluster).arg("--take-over");
        }
        let is_redirected = self.superseded.is_some() && self.kind().replaces_pods();
        let line = UpgradeLine {
            opening: match self.kind() {
                _ if self.took_over && !is_redirected => Opening::TakeOver {
                    cr_only: self.cr_only,
                },
                RunKind::BlueGreen => Opening::BlueGreen,
                RunKind::Restart | RunKind::ChartRestart => Opening::Restart,
                RunKind::ChartSetImage => Opening::SetImage,
                RunKind::Rolling | RunKind::CrOnly | RunKind::ChartRollout => Opening::Rolling,
            },
            cluster,
            to: &self.target.version,
            order: order.filter(|_| self.kind().replaces_pods()),
            options: match until {
                _ if self.took_over && is_redirected => "--take-over",
                _ if self.took_over => "",
                _ if self.until_no_return => "--until-point-of-no-return",
                Some(Until::Done) | None => "",
                Some(until) => until.flag(),
            },
            image: Some(self.target.image.as_str())
                .filter(|_| self.kind().target_source() != TargetSource::Template),
            waivers: &self.waivers,
            snapshot: self.snapshot_wanted.as_deref(),
        };
        line.command().words(self.verify_flag())
    }

    /// Whether a command that continues the run needs `--verify` or `--no-verify`. A rollback
    /// does not.
    pub(crate) const fn requires_verify(&self) -> bool {
        self.verify && self.abandoned.is_none()
    }

    /// What such a command ends with when it is printed. The user's command can contain
    /// secrets, so this is a placeholder.
    pub(crate) const fn verify_flag(&self) -> &'static str {
        if self.requires_verify() {
            "--verify COMMAND"
        } else {
            ""
        }
    }

    /// The command that continues the run. It repeats the flag of a pending snapshot.
    pub(crate) fn resume_command(&self, cluster: &ClusterRef) -> Command {
        if self.cr_only {
            // Until its last pod is new, the upgrade is the operator's.
            return self.begin_command(cluster, None);
        }
        let snapshot = self.pending_snapshot();
        let command = Command::baoctl("resume", cluster).words(self.verify_flag());
        command.optional("--snapshot", snapshot)
    }

    /// The file of a snapshot that is still to be taken. If the run has one already, that one stays
    /// in the record until its replacement is verified.
    pub(crate) fn pending_snapshot(&self) -> Option<&String> {
        let taken = self.snapshot.as_ref().map(|snapshot| &snapshot.file);
        let wanted = self.snapshot_wanted.as_ref();
        wanted.filter(|wanted| Some(*wanted) != taken)
    }
}

/// How far a run is that puts its image into the template itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum TemplateImage {
    /// It has yet to: `target.revision` is that of the template before.
    Pending,
    /// It has.
    Written,
}

/// The pinned target of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PinnedTarget {
    /// The version to reach.
    pub version: Version,
    /// The image that carries it.
    pub image: String,
    /// The same image as admission wrote it into the template, where a policy
    /// adds a digest or names a mirror.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admitted_image: Option<String>,
    /// The revision of the template, where others write it and the run brings the pods
    /// to it: the StatefulSet itself is left alone then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    /// Voters when the run began.
    pub replicas: u32,
    /// UID of the `OpenBaoCluster`, or of the StatefulSet where there is none.
    pub cluster_uid: String,
    /// `cluster_id` that every node must answer with, once known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
}

impl PinnedTarget {
    /// Whether a template's image is the one the run asked for, as asked for or
    /// as the API server stored it in answer.
    #[must_use]
    pub fn is_image(&self, image: Option<&str>) -> bool {
        image == Some(self.image.as_str())
            || (self.admitted_image.is_some() && image == self.admitted_image.as_deref())
    }

    /// Another image is asked for; how that one is stored is not known yet.
    pub fn ask_for(&mut self, image: String) {
        self.image = image;
        self.admitted_image = None;
    }
}

/// A snapshot that was downloaded, verified and made durable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SnapshotRecord {
    /// Where it lies, as given.
    pub file: String,
    /// The raft index it contains, from its own metadata.
    pub index: u64,
    /// Its size.
    pub bytes: u64,
    /// SHA-256 of the whole file, hex.
    pub sha256: String,
    /// When it was verified.
    pub at: Timestamp,
}
