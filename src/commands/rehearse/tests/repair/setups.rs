//! The damaged clusters that the tests start from, each with the command that repairs it.

use std::time::Duration;

use crate::sim::{
    kubernetes::Provisioner,
    repair::{Access, Change, Damage, Installation},
};

pub(super) struct Setup {
    pub(super) name: &'static str,
    /// The repair command. `FILE` is a placeholder for the snapshot's path.
    pub(super) command: &'static str,
    pub(super) installation: Installation,
}

const MEMBER: &str = "baoctl repair member prod -n vault prod-2";
const QUORUM: &str = "baoctl repair quorum prod -n vault --survivor prod-2 --lost prod-0,prod-1";
const DEAD_NODES: &str = "baoctl repair quorum prod -n vault --survivor prod-0 --lost \
                          prod-1,prod-2 --node-off node-1,node-2 --accept-data-loss";
const ALONE: &str = "baoctl repair quorum prod -n vault --survivor prod-0 --accept-data-loss";
const NEW_VOLUME: &str = "baoctl repair member prod -n vault prod-2 --new-volume";
const RESTORE: &str = "baoctl restore prod -n vault FILE";
const REINITIALIZE: &str = "baoctl restore prod -n vault FILE --reinitialize";

const PARALLEL: Installation = Installation {
    shape: "strategy: chart, leader: 0",
    pod_management: "Parallel",
    retry_join: &[0, 1, 2],
    has_login: true,
    provisioner: Provisioner::Local,
    provisioning: Duration::ZERO,
    access: Access::Volumes,
    has_lagging_server: false,
    damage: Damage::Changes(&[]),
    edit_snapshot: |_| {},
};
const ORDERED: Installation = Installation {
    pod_management: "OrderedReady",
    ..PARALLEL
};
/// The chart's defaults: a Shamir seal, and no `retry_join`.
const SHAMIR: Installation = Installation {
    shape: "strategy: chart, leader: 0, keysAfter: 8s",
    retry_join: &[],
    ..ORDERED
};
const OPERATOR: Installation = Installation {
    shape: "leader: 0",
    ..ORDERED
};

const ONE_CORRUPT: Damage = Damage::Changes(&[Change::Corrupt(2)]);
const TWO_CORRUPT: Damage = Damage::Changes(&[Change::Corrupt(0), Change::Corrupt(1)]);

const TWO_DEAD_NODES: Damage =
    Damage::Changes(&[Change::DeadNode(1), Change::DeadNode(2), Change::Writes]);
const TWO_TAINTED_NODES: Damage = Damage::Changes(&[
    Change::DeadNode(1),
    Change::DeadNode(2),
    Change::OutOfService(1),
    Change::OutOfService(2),
]);
const SCALED_DOWN: Damage = Damage::Changes(&[Change::ScaledDown, Change::Writes]);
const CLAIMS_DELETED_ON_DEAD_NODES: Damage = Damage::Changes(&[
    Change::DeadNode(1),
    Change::DeadNode(2),
    Change::ClaimDeleted(1),
    Change::ClaimDeleted(2),
]);
const CLAIMS_DELETED: Damage = Damage::Changes(&[
    Change::ClaimDeleted(0),
    Change::ClaimDeleted(1),
    Change::ClaimDeleted(2),
]);

/// A cluster with other storage, whose user may read all of it.
const fn stored_on(provisioner: Provisioner, installation: Installation) -> Installation {
    Installation {
        provisioner,
        access: Access::Cluster,
        ..installation
    }
}

const fn lagging(installation: Installation) -> Installation {
    Installation {
        has_lagging_server: true,
        ..installation
    }
}

const fn setup(name: &'static str, command: &'static str, installation: Installation) -> Setup {
    Setup {
        name,
        command,
        installation,
    }
}

const fn damaged(installation: Installation, damage: Damage) -> Installation {
    Installation {
        damage,
        ..installation
    }
}

/// One setup for each kind of repair.
pub(super) const MAIN: &[Setup] = &[
    setup("member", MEMBER, PARALLEL),
    setup(
        "member-no-login",
        MEMBER,
        Installation {
            has_login: false,
            ..damaged(OPERATOR, ONE_CORRUPT)
        },
    ),
    setup("quorum", QUORUM, damaged(PARALLEL, TWO_CORRUPT)),
    setup("restore", RESTORE, PARALLEL),
    setup("new-volume", NEW_VOLUME, PARALLEL),
    setup(
        "dead-nodes",
        DEAD_NODES,
        damaged(
            ORDERED,
            Damage::Changes(&[Change::DeadNode(1), Change::DeadNode(2)]),
        ),
    ),
    setup("scaled-down", ALONE, damaged(ORDERED, SCALED_DOWN)),
    setup("reinitialize", REINITIALIZE, PARALLEL),
    setup(
        "new-release",
        REINITIALIZE,
        damaged(ORDERED, Damage::LostClaims(&[0, 1, 2])),
    ),
];

/// Variants of the `MAIN` setups with other seals, platforms and damage.
pub(super) const VARIANTS: &[Setup] = &[
    setup("member-shamir", MEMBER, damaged(SHAMIR, ONE_CORRUPT)),
    setup("member-operator", MEMBER, damaged(OPERATOR, ONE_CORRUPT)),
    setup("quorum-shamir", QUORUM, damaged(SHAMIR, TWO_CORRUPT)),
    setup(
        "quorum-lost-claims",
        QUORUM,
        damaged(ORDERED, Damage::LostClaims(&[0, 1])),
    ),
    setup(
        "withheld",
        "baoctl repair start prod -n vault",
        damaged(
            SHAMIR,
            Damage::Changes(&[
                Change::Corrupt(0),
                Change::Deleted(0),
                Change::Deleted(1),
                Change::Deleted(2),
            ]),
        ),
    ),
    setup(
        "dead-node",
        "baoctl repair member prod -n vault prod-2 --node-off node-2",
        damaged(SHAMIR, Damage::Changes(&[Change::DeadNode(2)])),
    ),
    setup(
        "scaled-down-lagging",
        ALONE,
        lagging(damaged(PARALLEL, SCALED_DOWN)),
    ),
    setup(
        "scaled-down-reinitialize",
        REINITIALIZE,
        damaged(ORDERED, SCALED_DOWN),
    ),
    setup(
        "old-directory-member",
        NEW_VOLUME,
        stored_on(Provisioner::NamedDirectory, PARALLEL),
    ),
    setup(
        "old-directory-corrupt",
        "baoctl repair quorum prod -n vault --survivor prod-2 --lost prod-0,prod-1 --new-volume",
        stored_on(Provisioner::NamedDirectory, damaged(PARALLEL, TWO_CORRUPT)),
    ),
    setup(
        "network-volumes",
        DEAD_NODES,
        stored_on(
            Provisioner::Network,
            lagging(damaged(PARALLEL, TWO_DEAD_NODES)),
        ),
    ),
    setup(
        "tainted-nodes",
        "baoctl repair quorum prod -n vault --survivor prod-0 --lost prod-1,prod-2 \
         --accept-data-loss",
        lagging(damaged(PARALLEL, TWO_TAINTED_NODES)),
    ),
    setup("restore-shamir", RESTORE, SHAMIR),
    setup("restore-operator", RESTORE, OPERATOR),
    setup(
        "restore-tls-key",
        RESTORE,
        Installation {
            edit_snapshot: |data| data.tls_key = u32::MAX,
            damage: Damage::Changes(&[Change::Writes]),
            ..PARALLEL
        },
    ),
    setup("reinitialize-shamir", REINITIALIZE, SHAMIR),
    setup("reinitialize-operator", REINITIALIZE, OPERATOR),
];

/// Setups whose command must halt, because the new claims bring the quorum back.
pub(super) const HALTING: &[Setup] = &[
    setup(
        "old-directory",
        DEAD_NODES,
        stored_on(
            Provisioner::NamedDirectory,
            damaged(ORDERED, TWO_DEAD_NODES),
        ),
    ),
    setup(
        "old-directory-late",
        DEAD_NODES,
        Installation {
            provisioning: Duration::from_secs(30),
            ..stored_on(
                Provisioner::NamedDirectory,
                damaged(PARALLEL, TWO_DEAD_NODES),
            )
        },
    ),
];

/// Setups that only individual tests use.
const OTHERS: &[Setup] = &[
    setup(
        "claims-deleted-on-dead-nodes",
        DEAD_NODES,
        stored_on(
            Provisioner::Network,
            lagging(damaged(PARALLEL, CLAIMS_DELETED_ON_DEAD_NODES)),
        ),
    ),
    setup("reinitialize-ordered", REINITIALIZE, ORDERED),
    setup(
        "reinitialize-old-directory",
        REINITIALIZE,
        Installation {
            provisioning: Duration::from_secs(60),
            ..stored_on(Provisioner::NamedDirectory, PARALLEL)
        },
    ),
    setup("claims-deleted", RESTORE, damaged(PARALLEL, CLAIMS_DELETED)),
    setup(
        "no-provisioner",
        NEW_VOLUME,
        stored_on(Provisioner::None, PARALLEL),
    ),
    setup(
        "restore-no-login",
        RESTORE,
        Installation {
            has_login: false,
            ..OPERATOR
        },
    ),
    setup(
        "quorum-crashing",
        "baoctl repair quorum prod -n vault --survivor prod-2 --lost prod-0,prod-1 \
         --accept-data-loss",
        damaged(
            PARALLEL,
            Damage::Changes(&[Change::Crashing(0), Change::Crashing(1)]),
        ),
    ),
    setup(
        "quorum-partitioned",
        QUORUM,
        damaged(PARALLEL, Damage::Changes(&[Change::Minority(2)])),
    ),
    setup(
        "quorum-unlisted",
        QUORUM,
        Installation {
            retry_join: &[0, 1],
            ..damaged(PARALLEL, TWO_CORRUPT)
        },
    ),
    setup(
        "reinitialize-seal-key",
        REINITIALIZE,
        Installation {
            edit_snapshot: |data| data.seal_key = u32::MAX,
            ..PARALLEL
        },
    ),
];

pub(super) fn named(name: &str) -> &'static Setup {
    let mut all = MAIN.iter().chain(VARIANTS).chain(HALTING).chain(OTHERS);
    all.find(|it| it.name == name)
        .unwrap_or_else(|| panic!("unknown setup {name}"))
}
