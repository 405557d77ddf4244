//! Aliases and wrappers that keep the public API of earlier baoctl releases working.

#![allow(
    missing_docs,
    clippy::wildcard_imports,
    reason = "the hidden modules share the imports of this file"
)]

pub use super::{
    facts::{absence, leadership, limits, pod_state, server_log, start_steps_done},
    observed::{
        broken, catch_up_progress, caught_up, history, hook_seen, operator_idle, recent_commits,
        voters_from_logs,
    },
    operator::{
        at_rest, hand_over, operation_lock, published_progress, rollout_hold, safe_to_unpause,
    },
    planning::planned_writes,
    safety::{
        cluster_health, gates, irreversible as one_way_door, leader_candidates as heirs,
        leaderless, may_disrupt,
    },
    steps::{cr_only, next_pod, order_choice, preparing, statefulset_step},
    strategy::safe_point,
    waiting::{merge_blockers, requeue, timeouts},
};

use std::time::Duration;

use super::{Decision, world::World};
use crate::model::{
    action::ReleaseBy,
    cluster::Cluster,
    halt::Halt,
    names::{ClusterRef, PodName},
    next_step,
    observation::Observation,
    plan::Plan,
    raft::Membership,
    record::{RunRecord, SnapshotRecord},
    record_supplement::RecordSupplement,
    survey::{Permission, Survey},
    version::Version,
};

pub mod advice {
    use super::*;
    use crate::decide::diagnosis::{advice::Halted, halt_cause};

    /// The next steps after a halt, one line each. `image_in_question` means that the image may be
    /// the cause: nothing points to another container or to the server's environment.
    #[must_use]
    pub fn advice(
        halt: &Halt,
        image_in_question: bool,
        cluster: &ClusterRef,
        run: &RunRecord,
        observed: &Observation,
        start_timeout: Duration,
    ) -> Vec<String> {
        let halted = Halted {
            halt,
            image_in_question,
            cluster,
            run,
            observed,
        };
        let evidence = crate::model::evidence::Evidence::unread();
        let context = crate::decide::assessment::Context {
            observed,
            evidence: &evidence,
        };
        let assessment = crate::decide::assessment::assess(observed, &evidence);
        let diagnosis = halt_cause::diagnose(&mut halt.clone(), None, context, &assessment);
        next_step::lines(&halted.after(diagnosis, start_timeout))
    }
}

pub mod another_target {
    use super::*;

    /// The instructions for a rollback, as text. `on` is `NAME -n NAMESPACE`, and `resume` is the
    /// command that resumes the run.
    #[must_use]
    pub fn how_to_go_back(run: &RunRecord, on: &str, resume: &str) -> String {
        let from = &run.from;
        if run.kind().changes_membership() {
            format!("baoctl upgrade rollback {on}")
        } else if run.template_image.is_some() {
            format!("baoctl upgrade rolling {on} --set-image --to {from}")
        } else if run.follows_template() {
            format!("put the template back to {from}, then {resume}")
        } else {
            format!("baoctl upgrade rolling {on} --to {from}")
        }
    }
}

pub mod in_the_way {
    use super::*;
    use crate::decide::{diagnosis::obstacles::obstacles, facts::members::promotion};

    /// What to fix before an unfinished run can continue, one line each. `about` is a pod that
    /// was already reported.
    #[must_use]
    pub fn in_the_way(
        about: Option<&PodName>,
        run: &RunRecord,
        observed: &Observation,
    ) -> Vec<String> {
        next_step::lines(&obstacles(about, run, observed))
    }

    /// The command that requests a pod's promotion to voter, which autopilot applies in its next
    /// round. The command uses the Raft ID, which can differ from the pod's name.
    #[must_use]
    pub fn give_vote(pod: &PodName, members: Option<&Membership>) -> String {
        promotion(pod, members).to_string()
    }
}

pub mod outline {
    use super::*;
    use crate::decide::planning::outline::outline_with;

    /// Builds the plan of a run's remaining steps.
    #[must_use]
    pub fn outline(run: &RunRecord, survey: &Survey, order_reason: &str) -> Plan {
        outline_with(run, survey, order_reason, &RecordSupplement::default())
    }
}

pub mod permissions {
    use super::*;
    pub use crate::decide::planning::permissions::*;

    /// The permissions that the run needs, each listed once with its purpose.
    #[must_use]
    pub fn permissions(resource: &Cluster, access: &Access, run: &RunRecord) -> Vec<Permission> {
        permissions_with(resource, access, run, ReleaseBy::Eviction)
    }
}

pub mod pinned_target {
    use super::*;
    pub use crate::decide::operator::pinned_target::*;

    /// The command that sets the OpenBaoCluster's spec back to the run's target.
    #[must_use]
    pub fn ask_for_target(run: &RunRecord, cluster: &ClusterRef) -> String {
        patch_to_target(run, cluster).to_string()
    }
}

pub mod pod_failure {
    pub use crate::decide::facts::pod_failure::{
        new_template_may_fix as may_be_mended_by_the_template, *,
    };
}

pub mod quorum {
    use super::*;
    pub use crate::decide::safety::quorum::*;

    /// The commands that remove voters without a pod.
    #[must_use]
    pub fn removals(membership: &Membership, observed: &Observation) -> Vec<String> {
        next_step::lines(&removal_steps(membership, observed))
    }
}

pub mod restore_path {
    use super::*;
    use crate::decide::diagnosis::restore_path::{Downgrade, next_steps};

    /// The steps to restore a snapshot, one line each.
    #[must_use]
    pub fn steps(
        older: &Version,
        snapshot: Option<&SnapshotRecord>,
        cluster: &ClusterRef,
    ) -> Vec<String> {
        next_step::lines(&next_steps(older, snapshot, cluster, Downgrade::Denied))
    }
}

pub mod rolling {
    use super::*;
    use crate::decide::strategy;

    /// Decides on the next step of a run.
    #[must_use]
    pub fn decide(world: &World<'_>) -> Decision {
        strategy::decide(world, &RecordSupplement::default())
    }
}

mod version_facts;

pub mod versions {
    pub use super::version_facts::*;
    pub use crate::decide::facts::versions::{has_point_of_no_return_ahead as door_ahead, *};
}
