//! `baoctl snapshot verify --trial`: opens a snapshot with a cluster's seal.

use super::{
    connect::{first_reads::FirstReads, session::KubeSession},
    process::signals,
    trial::{FromFile, Planned},
};
use crate::{
    cli::target::TargetArgs,
    decide::trial::report,
    error::Error,
    model::{
        config::server_config::SHAMIR,
        exit_code::ExitCode,
        repair::Contents,
        trial::{Assignment, Coverage, Data, Outcome, Reason, Skeleton, Stage},
    },
    ui::{Screen, document::UpgradeResult},
};

const NEEDS_KEYS: &str = "a Shamir seal needs the unseal keys, which baoctl never handles";

/// Adds what the trial has shown to `result`. Fails unless the snapshot has opened.
pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    name: Option<&str>,
    contents: &Contents,
    skeleton: Result<Skeleton, String>,
    result: &mut UpgradeResult,
) -> Result<(), Error> {
    if contents.seal.as_deref() == Some(SHAMIR) {
        return Err(not_tried(NEEDS_KEYS));
    }
    let reads = FirstReads::patient(target.request_timeout);
    let kubernetes = KubeSession::open(target, name, None, reads).await?;
    let cluster = kubernetes.cluster().await?;
    let work = Box::pin(async {
        let assignment = Assignment::new(Reason::Requested);
        let planned = Box::pin(Planned::of_template(
            &kubernetes,
            &cluster,
            None,
            assignment,
        ))
        .await?;
        // A failed write to stderr cannot be reported.
        let _ = screen.note(&planned.description("open the snapshot"));
        let name = &cluster.reference;
        let refused = |why: &str| {
            let message = format!("the snapshot is complete, but does not open in {name}: {why}");
            Error::new(ExitCode::PreflightFailed, message).hint(
                "To restore it, the cluster needs the seal key that the snapshot was taken with, \
                 and the same or a newer version",
            )
        };
        let mounts = match planned.outcome(&FromFile(skeleton)).await {
            Outcome::Passed(Coverage { data, .. }) => match data {
                Data::Loaded(mounts) => mounts,
                Data::Shamir => {
                    return Err(refused(
                        "it was taken with auto-unseal, and the cluster has a Shamir seal",
                    ));
                }
                Data::NotLoaded(why) => return Err(not_tried(&why)),
            },
            Outcome::Failed(symptom) if symptom.stage == Stage::Load => {
                return Err(refused(&report::failure_text(&symptom)));
            }
            Outcome::Failed(symptom) => return Err(not_tried(&report::failure_text(&symptom))),
            Outcome::Outdated(source) => return Err(not_tried(&report::outdated(&source))),
            Outcome::NotRun(why) => return Err(not_tried(&why)),
            Outcome::Started { limit, .. } => return Err(not_tried(&limit.unwrap_or_default())),
        };
        let verified = result.message.take().unwrap_or_default();
        result.message = Some(format!(
            "{verified}. It opens with the seal of {name}, and {} mounts load. The values of the \
             secrets were not read",
            mounts.loaded
        ));
        let dead = report::dead_mounts(&mounts).map(|it| format!("the cluster's image {it}"));
        let untried = report::untried_mounts(&mounts).map(|it| format!("not tried: {it}"));
        result.warnings.extend(dead.into_iter().chain(untried));
        result.cluster = Some(name.clone());
        Ok(ExitCode::Ok)
    });
    let ended = signals::unless_stopped(work).await;
    kubernetes.kube.end_trial().await;
    ended.map(drop)
}

/// The user asked whether the snapshot opens, so no answer must not look like a success.
fn not_tried(why: &str) -> Error {
    let message = format!("the snapshot is complete, but whether it opens is unknown: {why}");
    Error::new(ExitCode::Unreachable, message)
}
