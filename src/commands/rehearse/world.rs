//! `--from-cluster`: reads a real cluster to build a simulation of it.

use std::ffi::OsString;

use crate::{
    cli::{Cli, Command, change::OrderArg, target::TargetArgs},
    commands::connect::{Destinations, Use, session::KubeSession},
    decide::facts::leadership,
    engine,
    error::Error,
    model::{
        exit_code::ExitCode,
        image::repository,
        names::Pool,
        operator::profile::{OperatorGeneration, OperatorProfile, Protocol},
        platform::ApiGroup,
        run::intent::StepDownVia,
    },
    ports::Freshness,
    sim::{
        scenario::{OperatorState, Shape},
        strategy::Strategy,
    },
};

/// Reads a real cluster's version, size, leader and other settings.
pub(super) async fn like(target: &TargetArgs, name: &str) -> Result<Shape, Error> {
    let kubernetes =
        KubeSession::open_to_read(&Destinations::default(), target, Some(name)).await?;
    // Use the default access flags of `status`, which is also read-only.
    let typed = Cli::of(&["baoctl", "status"].map(OsString::from))
        .map_err(|error| Error::new(ExitCode::Unexpected, error.to_string()))?;
    let Command::Status(status) = &typed.command else {
        return Err(Error::new(ExitCode::Unexpected, "not a status"));
    };
    let cluster = kubernetes.cluster().await?;
    let session = kubernetes
        .open_session(cluster, &status.access, Use::Read, StepDownVia::Direct)
        .await?;
    if let Some(error) = &session.no_trust {
        return Err(error.repeated());
    }
    let observe = Box::pin(engine::observe(session.ports(), Freshness::Fresh));
    let observed = session.leaving_no_token(observe).await;
    let voters = observed.workload(Pool::Voters).ok_or_else(|| {
        Error::new(
            ExitCode::Unreachable,
            "the cluster's StatefulSet could not be read",
        )
    })?;
    let leader = leadership::leader(&observed).map_err(|blocker| {
        Error::new(
            ExitCode::Unreachable,
            format!("the cluster must have a leader to be simulated: {blocker}"),
        )
    })?;
    let cluster = &session.cluster;
    let image = voters.image.clone().unwrap_or_default();
    // On a chart cluster the pod template holds the target version, so use the running one.
    let (strategy, version) = match (cluster.chart(), &cluster.current_version) {
        (Some(_), Some(running)) => (Strategy::Chart, running),
        _ => (Strategy::default(), &cluster.spec.version),
    };

    Ok(Shape {
        name: cluster.reference.name.clone(),
        namespace: cluster.reference.namespace.clone(),
        strategy,
        version: version.parse().map_err(|_| {
            Error::new(
                ExitCode::PreflightFailed,
                format!("{version:?} is not a valid OpenBao version"),
            )
        })?,
        repository: repository(&image).to_owned(),
        replicas: voters.replicas,
        leader: leader.pod.ordinal,
        read_replicas: cluster.spec.read_replicas,
        operator: simulate_operator(cluster.operator().map_or_default(|it| it.profile)),
        grace_period: u32::try_from(voters.grace_seconds).ok(),
        min_ready_seconds: voters.min_ready_seconds,
        retention: voters.retention,
        budget: observed
            .disruptions_allowed
            .known()
            .is_some_and(Option::is_some),
        ..Shape::default()
    })
}

/// The value of `--order` for this order.
pub(super) const fn order_name(order: OrderArg) -> &'static str {
    match order {
        OrderArg::Auto => "auto",
        OrderArg::ReverseOrdinal => "reverse-ordinal",
        OrderArg::LeaderLast => "leader-last",
    }
}

/// The simulated operator that is closest to a real one.
const fn simulate_operator(profile: OperatorProfile) -> OperatorState {
    use OperatorGeneration::{
        AcceptsStrategy, GuardsTemplate, Initial, ObservesGeneration, RecordsTemplate,
    };
    match (profile.protocol, profile.group) {
        (Protocol::OnDelete, _) => OperatorState::V0_8,
        (Protocol::Partition(_), ApiGroup::KubeBao) => OperatorState::V0_7,
        (Protocol::Partition(RecordsTemplate | GuardsTemplate), _) => OperatorState::V0_6,
        (Protocol::Partition(AcceptsStrategy), _) => OperatorState::Since0_4,
        (Protocol::Partition(Initial | ObservesGeneration), _) => OperatorState::Before0_4,
    }
}
