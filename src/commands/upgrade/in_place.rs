//! An upgrade that only updates the labels of the running pods.

use crate::{
    bao::Transport,
    commands::{connect::session::Session, pause::end_pause},
    decide::run_choice::pending::Relabeling,
    engine::{
        Events,
        unrecorded::{self, Failure},
    },
    error::Error,
    model::{
        cluster::Cluster,
        exit_code::ExitCode,
        plan::{Plan, PlanStep},
    },
    ports::{Clock, WriteMode, within},
};

fn describe_update(relabeling: &Relabeling) -> String {
    let pods: Vec<&str> = relabeling
        .pods
        .iter()
        .map(|it| it.0.name.as_str())
        .collect();
    format!("the labels of {} without a restart", pods.join(", "))
}

pub(super) fn plan(cluster: &Cluster, relabeling: &Relabeling) -> Plan {
    let step = PlanStep::says(format!("update {}", describe_update(relabeling)));
    Plan::without_record(
        &cluster.reference,
        &relabeling.run,
        relabeling.leader.clone(),
        "no server restarts",
        vec![step],
    )
}

/// Updates the labels, and ends the cluster's pause as a run would. Returns the result's message.
pub(super) async fn run<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    process: (&Events, &str),
    (cluster, relabeling): (&Cluster, &Relabeling),
) -> Result<String, Error> {
    let kubernetes = &session.kubernetes;
    let revision = relabeling
        .run
        .target
        .revision
        .as_deref()
        .unwrap_or_default();
    let updated = unrecorded::relabel(
        session.ports(),
        process,
        (cluster, relabeling),
        async |pod, labels| {
            let write = kubernetes
                .kube
                .relabel(pod, labels, revision, WriteMode::Real);
            within(&kubernetes.clock, kubernetes.request_timeout, write).await
        },
    );
    Box::pin(updated).await.map_err(|failure| {
        let (code, why) = match failure {
            Failure::Lease(halt) => (halt.reason.exit_code(), halt.message),
            Failure::Claim(risk) => (ExitCode::PreflightFailed, risk.message()),
            Failure::Request(error) => (ExitCode::Unreachable, error.to_string()),
        };
        Error::new(code, format!("cannot update the labels of the pods: {why}"))
            .hint("No server was restarted. Run this command again")
    })?;
    let mut message = format!(
        "{} already runs {}; updated {}",
        cluster.reference,
        relabeling.run.from,
        describe_update(relabeling)
    );
    if let Some(pause) = &cluster.pause_requested {
        Box::pin(end_pause(kubernetes, pause)).await?;
        message.push_str(", and ended the pause");
    }
    Ok(message)
}
