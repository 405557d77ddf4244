//! What the commands do differently on each platform: the operator or the Helm chart. Shared code
//! reads these tables instead of testing the platform.

use crate::model::{
    cluster::Cluster,
    fleet::FleetStrategy,
    platform::{ApiGroup, Platform},
    rights::ClusterKind,
    version::Version,
};

#[derive(Debug)]
pub(crate) struct Conventions {
    pub(crate) kind: ClusterKind,
    /// The API groups that a Role for the cluster covers.
    pub(crate) api_groups: fn(&Cluster) -> Vec<ApiGroup>,
    /// Returns the version in the cluster's spec. A support bundle uses it as the target version if
    /// `--to` is omitted. Returns `None` for a chart cluster, whose pod template defines the
    /// target.
    pub(crate) declared_version: fn(&Cluster) -> Option<Version>,
    /// Whether the user configures the listeners. If so, baoctl must read their port and scheme
    /// from the server configuration.
    pub(crate) has_own_listeners: bool,
    /// Where the servers' containers have their certificate, if the platform decides that.
    pub(crate) certificate_file: fn(&Cluster) -> Option<&'static str>,
    pub(crate) ca: CaLookup,
    pub(crate) login: LoginDefaults,
    pub(crate) pause: Pause,
}

/// Where to look for the servers' CA without `--ca-cert`.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum CaLookup {
    /// The Secret `CLUSTER-tls-ca`, then the environment.
    OperatorSecret,
    /// The environment, then the Secret that the listener mounts.
    Environment,
}

/// The defaults for login settings that the user does not pass as flags.
#[derive(Debug)]
pub(crate) struct LoginDefaults {
    /// The default OpenBao role. Without one, baoctl logs in only if the user asks for it.
    pub(crate) role: fn(&Cluster) -> Option<&str>,
    pub(crate) jwt: DefaultJwt,
    /// The default auth mount path. `None` keeps the default of `--auth-mount`.
    pub(crate) mount: Option<&'static str>,
    /// Whether the JWT is requested with the API server's audience if `--jwt-audience` is omitted.
    pub(crate) uses_api_audience: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum DefaultJwt {
    UpgradeAccount,
    PodToken,
}

/// When a pause takes effect, and how it is reported.
#[derive(Debug)]
pub(crate) struct Pause {
    /// Whether a recorded pause request is still in effect.
    pub(crate) is_in_effect: fn(&Cluster) -> bool,
    pub(crate) is_acknowledged: fn(&Cluster) -> bool,
    pub(crate) during_run: &'static str,
    pub(crate) without_run: &'static str,
    /// Follows the state of the run.
    pub(crate) acknowledged: &'static str,
    pub(crate) ended: &'static str,
}

pub(crate) const OPERATOR: &Conventions = &Conventions {
    kind: ClusterKind::OpenBaoCluster,
    api_groups: |cluster| Vec::from_iter(cluster.api_group()),
    declared_version: |cluster| cluster.spec.version.parse().ok(),
    has_own_listeners: false,
    certificate_file: |cluster| {
        cluster
            .acme_domain()
            .is_none()
            .then_some("/etc/bao/tls/tls.crt")
    },
    ca: CaLookup::OperatorSecret,
    login: LoginDefaults {
        role: Cluster::login_role,
        jwt: DefaultJwt::UpgradeAccount,
        mount: None,
        uses_api_audience: false,
    },
    pause: Pause {
        is_in_effect: Cluster::is_paused,
        is_acknowledged: Cluster::has_acknowledged_pause,
        during_run: "paused: a running upgrade stops at its next safe point, and the operator \
                     stays paused until you resume. Do not edit spec.paused to end the pause",
        without_run: "paused: the operator does not reconcile the cluster until you end the pause",
        acknowledged: ". The operator has acknowledged the pause",
        ended: "the pause has ended, and the operator resumes reconciling the cluster",
    },
};

pub(crate) const CHART: &Conventions = &Conventions {
    kind: ClusterKind::StatefulSet,
    api_groups: |_| ApiGroup::ALL.to_vec(),
    declared_version: |_| None,
    has_own_listeners: true,
    certificate_file: |_| None,
    ca: CaLookup::Environment,
    login: LoginDefaults {
        role: |_| None,
        jwt: DefaultJwt::PodToken,
        mount: Some("kubernetes"),
        uses_api_audience: true,
    },
    pause: Pause {
        is_in_effect: |_| true,
        is_acknowledged: |_| true,
        during_run: "paused: a running upgrade stops at its next safe point until you resume it",
        without_run: "paused: other users cannot start an upgrade until you end the pause",
        acknowledged: ". Other users cannot start an upgrade until you end the pause",
        ended: "the pause has ended",
    },
};

impl Conventions {
    pub(crate) fn of(cluster: &Cluster) -> &'static Self {
        Self::on(cluster.platform())
    }

    pub(crate) const fn on(platform: Platform) -> &'static Self {
        match platform {
            Platform::Operator(_) => OPERATOR,
            Platform::Chart => CHART,
        }
    }
}

/// Returns the strategy of the unfinished run if there is one, and otherwise the strategy in the
/// spec.
pub(super) fn strategy_of(cluster: &Cluster) -> FleetStrategy {
    let run = cluster.run.known().and_then(Option::as_ref);
    if run.map_or(cluster.uses_blue_green(), |run| {
        run.kind().changes_membership()
    }) {
        FleetStrategy::BlueGreen
    } else {
        FleetStrategy::Rolling
    }
}
