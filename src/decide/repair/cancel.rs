//! The plan of `repair cancel`.

use super::{Plan, View, joined};
use crate::{
    decide::run_choice::Refusal,
    model::{
        names::PodName,
        repair::{Goal, Repair, Step},
    },
};

/// Plans the cancellation of the repair `stored`. The plan puts the old data back, unless the
/// cluster may have continued without that data. The plan deletes running pods only if it cancels a
/// restore that had already begun to replace the pods.
pub(super) fn cancellation(stored: &Repair, view: &View) -> Result<Plan, Refusal> {
    let reached = |is_it: fn(&Step) -> bool| stored.reached().any(is_it);
    let blocked = stored.reached().filter_map(|step| match step {
        Step::SetAside { pod } => Some(pod.clone()),
        _ => None,
    });
    let blocked: Vec<PodName> = blocked.collect();
    let (mut steps, mut warnings) = (Vec::new(), Vec::new());
    if stored.has_reinitialized()
        || reached(|it| matches!(it, Step::RemovePeer { .. } | Step::Recover { .. }))
    {
        let has_led = stored.completed().any(|it| matches!(it, Step::Lead { .. }));
        steps.extend(stored.reached().find_map(|step| match step {
            Step::Recover { pod, .. } if !has_led => Some(Step::Withdraw { pod: pod.clone() }),
            _ => None,
        }));
        warnings.push(format!(
            "The old data of {} stays set aside, because the cluster may have continued without it",
            joined(&blocked)
        ));
    } else if let Some(first) = blocked.first() {
        if matches!(stored.goal, Goal::Restore { .. })
            && reached(|it| matches!(it, Step::Replace { .. }))
        {
            let template = view
                .observed
                .voters
                .known()
                .and_then(|it| it.image.as_ref());
            if let Some(image) = stored.image.as_ref().filter(|it| Some(*it) != template) {
                let why = format!(
                    "the old data was written by {image}, which the pod template no longer has"
                );
                return Err(
                    Refusal::new(why).hint("Set that image again, then repeat this command")
                );
            }
            if reached(|it| matches!(it, Step::Unblock { .. })) {
                steps.push(Step::Discard { pod: first.clone() });
            }
            // Recreate the pods from the template, because they may still have the image that was
            // set for the restore.
            steps.push(Step::Replace {
                pods: blocked.clone(),
            });
        }
        steps.extend(blocked.iter().map(|pod| Step::PutBack { pod: pod.clone() }));
        steps.push(Step::Revive { pods: blocked });
    } else if stored.marker.is_some() {
        warnings.push(
            "The snapshot may have been restored. Standbys then grant access by the old policies until you restart them".to_owned(),
        );
    }
    if stored.steps.contains(&Step::HideSelfInit) {
        steps.push(Step::ShowSelfInit);
    }
    // Keep the old steps in the record, because they show where data was set aside.
    let interrupted = stored
        .step()
        .filter(|it| matches!(it, Step::SetAside { .. } | Step::Recover { .. }));
    let kept: Vec<Step> = stored.completed().chain(interrupted).cloned().collect();
    let repair = Repair {
        goal: Goal::Cancel,
        done: kept.len(),
        steps: [kept, steps].concat(),
        replacing: None,
        marker: None,
        ..stored.clone()
    };
    Ok(Plan { repair, warnings })
}
