//! The steps that restore a snapshot into a newly initialized server.

use super::{Act, Decision, Grace, Pass, store};
use crate::{
    decide::{
        repair::{
            checks, pins,
            temporary::{self, Data},
        },
        run_choice::Refusal,
    },
    model::{
        names::PodName,
        repair::{Repair, SealKey, Step},
    },
};

/// The maximum number of attempts to initialize an empty server. Each failed attempt leaves its
/// files on the volume.
const ATTEMPTS: usize = 12;

impl Pass<'_> {
    pub(super) fn bootstrap(self, pod: &PodName) -> Decision {
        let repair = self.repair;
        let view = self.view;
        let memory = self.memory;
        let Some(health) = view.health(pod) else {
            return self.wait_for(pod);
        };
        let is_outdated = view
            .observed
            .pod(pod)
            .is_some_and(|it| pins::is_outdated(it, view));
        let is_leader = view.leader().is_some_and(|it| it.pod.name == *pod);
        let is_uploaded = memory.since(&Act::Upload).is_some();
        let is_forced = self.is_forced() || memory.temporary == Some(SealKey::Different);
        let applying = format!("{pod} has not applied the snapshot yet");
        match temporary::data(pod, repair, view) {
            Data::Restored => store(repair.applied().advanced()),
            Data::Nothing | Data::Temporary if is_outdated => self.start_again(pod, repair),
            Data::Nothing => match health
                .version
                .as_ref()
                .map(|it| checks::version_fits(it, &memory.contents))
            {
                Some(Err(refusal)) => Decision::Fail(refusal),
                _ => self.initialize(pod),
            },
            // The temporary cluster is unusable without its root token.
            Data::Temporary if memory.temporary.is_none() => self.start_again(pod, repair),
            Data::Temporary if is_leader => self.restore_alone(pod),
            Data::Temporary => self.after(
                Grace::Startup,
                format!("{pod} is not the leader yet"),
                || self.start_again(pod, repair),
            ),
            // A server seals itself when it applies a snapshot with another key.
            Data::Unknown if is_uploaded && is_forced && health.sealed => Decision::Done,
            Data::Unknown if is_uploaded && !health.sealed => Decision::Wait(applying),
            // The next step restarts the server, which then shows what it holds.
            Data::Unknown if repair.marker.is_some() => {
                self.after(Grace::Confirmation, applying, || Decision::Done)
            }
            Data::Unknown | Data::Foreign => {
                Decision::Wait(format!("cannot read the seal status of {pod}"))
            }
        }
    }

    fn initialize(self, pod: &PodName) -> Decision {
        let repair = self.repair;
        let act = Act::Initialize(pod.clone());
        let latecomers = temporary::latecomers(repair, self.view);
        // An interrupted initialization leaves a server that is uninitialized but refuses to be
        // initialized, so it must be emptied again.
        if self.memory.last.as_ref().is_some_and(|it| it.act == act) {
            let why = format!("{pod} is not initialized yet");
            self.after(Grace::Confirmation, why, || self.start_again(pod, repair))
        } else if !latecomers.is_empty() {
            store(repair.preceded_by(temporary::discards(latecomers)))
        } else if temporary::is_recognizable(repair) {
            self.others_stopped(pod).unwrap_or(Decision::Act(act))
        } else {
            store(Repair {
                temporary_shares: Some(Repair::TEMPORARY_SHARES),
                ..repair.clone()
            })
        }
    }

    /// Restores the snapshot once no other server can join the temporary cluster. Such a server
    /// would get a Raft TLS key that the restored cluster rejects, and could become a voter.
    ///
    /// A server cannot be blocked until it has a volume, and `OrderedReady` creates the second pod
    /// only when the first is Ready. So the first temporary cluster serves only to get that pod,
    /// which then keeps the later ones from being created.
    fn restore_alone(self, pod: &PodName) -> Decision {
        let repair = self.repair;
        let view = self.view;
        let decision = self.restore_on(pod);
        let can_join = |other: &PodName| {
            repair.was_never_blocked(other)
                && view.server(other).is_some_and(|it| it.next.joins_itself)
        };
        let count = if self.set.ordered_ready {
            1
        } else {
            usize::MAX
        };
        match (
            &decision,
            self.set.pod_names().skip(1).take(count).find(can_join),
        ) {
            (Decision::Act(_), _) if temporary::latecomers(repair, view).iter().any(can_join) => {
                self.start_again(pod, repair)
            }
            (Decision::Act(Act::CreateMarker), Some(other)) => {
                let why = format!(
                    "{other} needs a volume, so that baoctl can keep it from joining too early"
                );
                self.after(Grace::Provisioning, why, || decision)
            }
            _ => decision,
        }
    }

    /// Empties the server for another attempt. The current step of `repair` is `Bootstrap`.
    fn start_again(self, pod: &PodName, repair: &Repair) -> Decision {
        let discard = Step::Discard { pod: pod.clone() };
        if repair.completed().filter(|it| **it == discard).count() < ATTEMPTS {
            return store(temporary::emptied(pod, repair, self.view));
        }
        let why = format!("baoctl could not restore the snapshot on {pod} in {ATTEMPTS} attempts");
        Decision::Fail(Refusal::new(why).hint(format!("Read the log of {pod} for the cause")))
    }

    pub(super) fn unseal(self, pod: &PodName) -> Decision {
        let repair = self.repair;
        let view = self.view;
        let id = view.health(pod).and_then(|it| it.cluster_id.clone());
        match temporary::data(pod, repair, view) {
            Data::Restored if id.is_some() => store(Repair {
                cluster_id: id,
                ..repair.applied().advanced()
            }),
            Data::Temporary => {
                let again =
                    repair.preceded_by([Step::Bootstrap { pod: pod.clone() }, Step::replace(pod)]);
                self.start_again(
                    pod,
                    &Repair {
                        marker: None,
                        ..again
                    },
                )
            }
            _ => self.wait_for(pod),
        }
    }
}
