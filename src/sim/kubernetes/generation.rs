//! The generations of the operator, and how they differ.

use super::kind::Kind;

/// A generation of the operator and of its CustomResourceDefinition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Generation {
    /// Releases before 0.4.
    #[default]
    Before0_4,
    /// Releases from 0.4 and before 0.6.
    Since0_4,
    /// Release 0.6.3.
    V0_6,
    /// Release 0.7, which serves the API group `kubebao.org`.
    V0_7,
    /// Release 0.8, which replaces the voters itself.
    V0_8,
}

/// The API and the behavior of one operator generation.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent capabilities")]
pub(crate) struct Profile {
    /// The operator's OpenBaoCluster kind, which determines the API group.
    pub(crate) cluster: Kind,
    /// The image of the operator's step-down Jobs.
    pub(crate) upgrade_image: &'static str,
    /// The operator has the status fields, field managers and rolling upgrade introduced in 0.4.
    pub(crate) since_0_4: bool,
    /// `status.upgrade` has `executionID` instead of `lastError*`, and the spec has `probes`.
    pub(crate) schema_0_6: bool,
    /// The operator's admission policies validate each OpenBaoCluster update and enforce image
    /// digests.
    pub(crate) validates: bool,
    /// The operator annotates its objects with the UID of their OpenBaoCluster.
    pub(crate) marks_owner: bool,
    /// The operator renders workloads as 0.6 does, including a configuration that depends on the
    /// OpenBao version.
    pub(crate) renders_0_6: bool,
    /// The operator blocks pod replacement before it changes the voters' template, waits for Raft
    /// before each replacement, and limits the duration of an upgrade.
    pub(crate) guards_voters: bool,
    /// The operator refuses an upgrade from a version before 2.6 to 2.6 or later.
    pub(crate) refuses_crossing_2_6: bool,
    /// The voters always use `OnDelete`, and the operator deletes their pods. It has no blue/green upgrades.
    pub(crate) deletes_voters: bool,
}

const BEFORE_0_4: Profile = Profile {
    cluster: Kind::OpenBaoCluster,
    upgrade_image: "ghcr.io/dc-tec/openbao-upgrade:0.0.0",
    since_0_4: false,
    schema_0_6: false,
    validates: false,
    marks_owner: false,
    renders_0_6: false,
    guards_voters: false,
    refuses_crossing_2_6: false,
    deletes_voters: false,
};

const SINCE_0_4: Profile = Profile {
    since_0_4: true,
    validates: true,
    marks_owner: true,
    ..BEFORE_0_4
};

const V0_6: Profile = Profile {
    upgrade_image: "ghcr.io/dc-tec/openbao-upgrade:0.6.3",
    schema_0_6: true,
    renders_0_6: true,
    guards_voters: true,
    ..SINCE_0_4
};

const V0_7: Profile = Profile {
    cluster: Kind::KubebaoCluster,
    upgrade_image: "ghcr.io/kubebao/openbao-upgrade:0.7.0",
    refuses_crossing_2_6: true,
    ..V0_6
};

const V0_8: Profile = Profile {
    deletes_voters: true,
    ..V0_7
};

impl Generation {
    pub(crate) const fn profile(self) -> &'static Profile {
        match self {
            Self::Before0_4 => &BEFORE_0_4,
            Self::Since0_4 => &SINCE_0_4,
            Self::V0_6 => &V0_6,
            Self::V0_7 => &V0_7,
            Self::V0_8 => &V0_8,
        }
    }

    /// The API group of this generation's custom resources.
    pub(crate) fn group(self) -> &'static str {
        self.profile().cluster.group()
    }
}
