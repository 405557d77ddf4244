//! The steps that change the number of a chart cluster's servers, in the order that keeps quorum.

use std::path::Path;

use super::{Preflight, Restart, Subject};
use crate::{
    decide::facts::{
        absent_servers, leadership,
        maintenance::{self, GUIDE},
        members,
        storage_advice::{self, Release},
        unreached,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::Assessment,
        check::{CheckId, Excuse, finding::Finding},
        inventory::Inventory,
        kubernetes::workload::Workload,
        names::PodName,
        observation::Observation,
        server::{
            node::NodeView,
            raft::{Membership, Peer},
        },
    },
};

const ID: CheckId = CheckId::WorkloadStatefulset;
const APPLY: &str = "Keep these values";

/// The finding with the steps of the scaling, or else one that says what must change first.
type Steps = Result<Finding, Box<Finding>>;

/// Manifests that have another number of replicas than the cluster.
pub(super) struct Scaling<'a> {
    observed: &'a Observation,
    set: &'a Workload,
    replicas: u32,
    /// Its server has the proposed configuration.
    release: Release<'a>,
    inventory: &'a Inventory,
    assessment: &'a Assessment,
    changes_version: bool,
    /// Whether an init container or the server could create the Raft directory on a new volume.
    may_create_directory: bool,
}

impl<'a> Scaling<'a> {
    pub(super) fn of(preflight: &Preflight<'a>) -> Option<Self> {
        let evidence = &preflight.survey.evidence;
        let (Subject::Manifests(proposed), Restart::ByScaling) =
            (&preflight.intent.subject, preflight.restart())
        else {
            return None;
        };
        let run = preflight.run;
        let observed = &preflight.survey.observed;
        Some(Self {
            observed,
            set: observed.voters.known()?,
            replicas: proposed.replicas,
            release: Release {
                cluster: observed.cluster.known()?,
                server: evidence.servers().first()?,
            },
            inventory: &evidence.inventory,
            assessment: preflight.assessment,
            changes_version: run.from != run.target.version,
            may_create_directory: proposed.has_init_container
                || run.target.version.line() >= (2, 7),
        })
    }

    /// Returns the finding of `workload.statefulset`.
    pub(super) fn check(&self, others: &[Finding]) -> Finding {
        let what = format!(
            "the manifests scale the StatefulSet from {} to {} replicas",
            self.set.replicas, self.replicas
        );
        let result = if self.replicas > self.set.replicas {
            self.up(&what)
        } else if self.undoes_scale_up() {
            Ok(self.back(&what))
        } else {
            self.down(&what)
        };
        // The steps assume a healthy cluster, and values that work.
        let obstacle = others
            .iter()
            .find(|it| it.verdict.stops() && !it.id.is_excused_by(Excuse::UserSteps));
        let finding = match (result, obstacle) {
            (Ok(steps), Some(other)) => Finding::new(ID, steps.verdict, steps.message).remedy(
                format!("Fix {}, and repeat this command to see the steps", other.id),
            ),
            (Ok(finding), None) => finding,
            (Err(finding), _) => *finding,
        };
        finding.remedy(format!("See {GUIDE}"))
    }

    /// Why a failure of this check does not matter, if it can only concern servers that stop.
    pub(super) fn exemption(&self, id: CheckId) -> Option<&'static str> {
        if self.replicas > self.set.replicas {
            return None;
        }
        if self.undoes_scale_up() {
            return (id.is_excused_by(Excuse::UndoneScaleUp)
                || id.is_excused_by(Excuse::FormerMember))
            .then_some("this change stops only servers that do not work");
        }
        let list = self.members()?;
        let removed: Vec<PodName> = self.pods().filter(|it| list.peer(it).is_none()).collect();
        let works = |pod: &PodName| {
            self.observed.pod(pod).is_some_and(|it| it.ready)
                && self.assessment.condition_of(pod).is_none()
        };
        let members_work = self
            .set
            .pod_names()
            .all(|it| removed.contains(&it) || works(&it));
        (!removed.is_empty() && members_work && id.is_excused_by(Excuse::FormerMember))
            .then_some("it concerns servers that are not Raft members")
    }

    /// The Raft configuration, if it was read and every member has a pod.
    fn members(&self) -> Option<&Membership> {
        let list = self.observed.membership.known();
        list.filter(|it| !it.assumed && it.peers.iter().all(|it| it.pod.is_some()))
    }

    /// The pods that only one of the two sizes has.
    fn pods(&self) -> impl Iterator<Item = PodName> {
        let now = self.set.replicas;
        let next = self.replicas;
        // No cluster has that many servers, and the number comes from a file.
        (now.min(next)..now.max(next))
            .take(100)
            .map(|it| PodName::of(&self.set.name, it))
    }

    /// Deletes the claims that hold the Raft data of these pods. Others can hold audit logs.
    fn deletion(&self, pods: impl Iterator<Item = PodName>) -> Option<Command> {
        let server = self.release.server;
        let template = storage_advice::data_mount(&server.next)?
            .1
            .strip_suffix(server.pod.as_str())?;
        let claims: Vec<String> = pods.map(|it| format!("{template}{it}")).collect();
        let command = Command::kubectl(
            &self.release.cluster.reference.namespace,
            "delete pvc --ignore-not-found",
        );
        (!claims.is_empty()).then(|| command.args(claims))
    }

    fn cleanup(&self) -> Option<NextStep> {
        self.deletion(self.pods()).map(|it| {
            NextStep::run(
                "Once the pods are gone and the cluster works, delete their data, which a \
                 scale-up must not reuse",
                it,
            )
        })
    }

    fn up(&self, what: &str) -> Steps {
        let cluster = &self.release.cluster.reference;
        let next = &self.release.server.next;
        let template = storage_advice::data_mount(next)
            .and_then(|it| it.1.strip_suffix(self.release.server.pod.as_str()));
        let has_data = |pod: &PodName| {
            let mut claims = self.inventory.claims_of(pod).into_iter().flatten();
            claims.any(|it| it.volume.is_some() && it.name.strip_suffix(pod.as_str()) == template)
        };
        let list = self.observed.membership.known().filter(|it| !it.assumed);
        let is_former = |pod: &PodName| {
            list.is_some_and(|it| {
                it.peers
                    .iter()
                    .all(|it| absent_servers::pod_of(it, self.set).is_some_and(|it| it != *pod))
            })
        };
        if let Some(deletion) =
            self.deletion(self.pods().filter(|it| has_data(it) && is_former(it)))
        {
            return Err(Box::new(
                Finding::fail(
                    ID,
                    format!(
                        "{what}, onto the claims of servers that are not Raft members. With old \
                         data, they would not join, and could elect their own leader"
                    ),
                )
                .run(
                    "Unless you need that data, delete the claims, and repeat this command",
                    deletion,
                ),
            ));
        }
        let has_new_volume = !self.pods().all(|it| has_data(&it));
        if has_new_volume && next.initializes_itself {
            return Err(Box::new(
                Finding::fail(
                    ID,
                    format!("{what}, and a new server could initialize a cluster of its own"),
                )
                .remedy("Remove the initialize stanzas, which have already run"),
            ));
        }
        let is_mounted = |path: &&String| {
            next.mounts
                .iter()
                .any(|it| Path::new(&it.path) == Path::new(path))
        };
        if let Some(path) = next
            .path
            .as_ref()
            .filter(|it| has_new_volume && !self.may_create_directory && !is_mounted(it))
        {
            return Err(Box::new(
                Finding::fail(
                    ID,
                    format!(
                        "{what}, and a new server would exit, because nothing creates {path} on \
                         its empty volume"
                    ),
                )
                .remedy("Keep that path, and create the directory in your values"),
            ));
        }
        if self.changes_version {
            return Err(Box::new(
                Finding::warn(
                    ID,
                    format!(
                        "{what}, and the added pods start at once with the new version, without \
                         checks"
                    ),
                )
                .remedy("Scale first, and upgrade afterwards"),
            ));
        }
        Ok(Finding::warn(
            ID,
            format!("{what}, and the added pods start at once without checks"),
        )
        .steps([self.release.apply(APPLY)])
        .run(
            "Repeat this, and follow its steps for each new server, until it exits with 0",
            Command::baoctl("status", cluster).arg("--check"),
        )
        .remedy("If it then shows outdated pods, roll the change out to them"))
    }

    /// Whether the servers that stay work, and the others have neither started to work nor joined.
    fn undoes_scale_up(&self) -> bool {
        let observed = self.observed;
        let is_unsealed = |pod: &PodName| observed.node(pod).is_some_and(NodeView::is_unsealed);
        let list = observed
            .membership
            .known()
            .filter(|it| !it.assumed)
            .or(self.assessment.logged_members.as_ref());
        let has_not_joined = |pod: PodName| {
            !is_unsealed(&pod)
                && observed
                    .pod(&pod)
                    .is_none_or(|it| !it.ready || !unreached::may_run(it, observed))
                && match list {
                    Some(list) => {
                        list.peer(&pod).is_none() && list.peers.iter().all(|it| it.pod.is_some())
                    }
                    // A server can lead alone only if it is the only voter.
                    None => self.replicas == 1,
                }
        };
        !self.changes_version
            && leadership::sole_claimant(observed).is_some()
            && self
                .set
                .pod_names()
                .take(self.replicas as usize)
                .all(|it| is_unsealed(&it))
            && self.pods().all(has_not_joined)
    }

    fn back(&self, what: &str) -> Finding {
        Finding::warn(
            ID,
            format!("{what}, and the servers that stop are not Raft members"),
        )
        .steps([self.release.apply(APPLY)])
        // Beside an unconfirmed leader, those claims may have the original cluster.
        .steps(leadership::find_followed(self.observed).and_then(|_| self.cleanup()))
    }

    fn down(&self, what: &str) -> Steps {
        let refusal = Finding::fail(
            ID,
            format!("{what}, which stops voters without removing them from Raft"),
        );
        let (Some(list), Some(leader)) = (self.members(), leadership::find_followed(self.observed))
        else {
            return Err(Box::new(refusal.remedy(
                "The steps need a leader, a token, and a pod for every Raft member",
            )));
        };
        let is_healthy = |pod: &PodName| {
            list.peer(pod).is_some_and(|it| it.voter)
                && self.observed.node(pod).is_some_and(NodeView::is_unsealed)
        };
        if self.replicas == 0
            || self.changes_version
            || !self
                .set
                .pod_names()
                .take(self.replicas as usize)
                .all(|it| is_healthy(&it))
        {
            return Err(Box::new(refusal.remedy(
                "Keep the version, and at least one server. Each server that stays must be an \
                 unsealed voter",
            )));
        }
        let mut leaving: Vec<(PodName, &Peer)> = self
            .pods()
            .filter_map(|it| Some((it.clone(), list.peer(&it)?)))
            .collect();
        // The leader cannot choose its successor, so the others leave first.
        leaving.sort_by_key(|(pod, _)| *pod == leader);
        let mut finding = if leaving.is_empty() {
            Finding::warn(
                ID,
                format!("{what}, and the servers that stop have left Raft"),
            )
        } else {
            refusal.steps([maintenance::snapshot(
                &self.release.cluster.reference,
                &format!("scaling-to-{}", self.replicas),
            )])
        };
        for (pod, peer) in leaving {
            let mut description = format!("Remove {pod} from Raft");
            if pod == leader {
                finding = finding.run(
                    "Move the leader to a server that stays",
                    maintenance::step_down(),
                );
                description.push_str(
                    ", but only once baoctl status shows another leader. A leader that removes \
                     itself hangs",
                );
            }
            finding = finding.run(description, members::removal(&peer.id));
        }
        Ok(finding
            .steps([self.release.apply(&format!(
                "{APPLY} ready, because a removed server serves outdated reads"
            ))])
            .steps(self.cleanup()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::{assessment::assess, example::Example},
        model::{
            check::finding::Verdict,
            config::{
                server_config::{Server, ServerConfig},
                storage::{Backing, Mount},
            },
            evidence::Evidence,
            fact::Fact,
        },
    };

    /// The verdict, and the last word of each command.
    fn checked(example: &Example, replicas: u32, path: &str) -> (Verdict, String) {
        let mount = Mount {
            path: "/data".to_owned(),
            sub_path: String::new(),
            backing: Backing::Claim("data-prod-0".to_owned()),
        };
        let server = &Server {
            pod: PodName::of("prod", 0),
            reported: None,
            running: None,
            next: ServerConfig {
                path: Some(path.to_owned()),
                mounts: vec![mount],
                ..ServerConfig::default()
            },
            next_labels: [].into(),
            changed_since_start: [].into(),
            uses_host_network: false,
        };
        let scaling = Scaling {
            assessment: &assess(&example.observed, &Evidence::unread()),
            observed: &example.observed,
            set: example.voters(),
            replicas,
            release: Release {
                cluster: example.observed.cluster.known().expect("a cluster"),
                server,
            },
            inventory: &Inventory::default(),
            changes_version: false,
            may_create_directory: false,
        };
        let unready = example.voters().pods.iter().filter(|it| !it.ready);
        let fails =
            unready.count() > 0 && scaling.exemption(CheckId::WorkloadReplicasReady).is_none();
        let others = Vec::from_iter(
            fails.then(|| Finding::fail(CheckId::WorkloadReplicasReady, "not Ready")),
        );
        let finding = scaling.check(&others);
        let words: Vec<String> = finding
            .next_steps
            .into_iter()
            .filter_map(|it| it.command?.args.pop())
            .collect();
        (finding.verdict, words.join(" "))
    }

    #[test]
    fn a_leader_that_leaves_steps_down_once_only_the_remaining_servers_can_succeed_it() {
        let mut example = Example::three("2.7.2");
        example.lead(1);
        let steps = "prod-before-scaling-to-1.snap prod-2 step-down prod-1 data-prod-2";
        assert_eq!(
            checked(&example, 1, "/data"),
            (Verdict::Fail, steps.to_owned())
        );
        example.down(0);
        assert_eq!(
            checked(&example, 1, "/data"),
            (Verdict::Fail, String::new())
        );
    }

    #[test]
    fn a_scale_down_passes_once_its_servers_have_left_raft() {
        let mut example = Example::of("2.7.2", 5);
        let Fact::Known(list) = &mut example.observed.membership else {
            panic!("no list")
        };
        list.peers.truncate(3);
        assert_eq!(
            checked(&example, 3, "/data"),
            (Verdict::Warn, "data-prod-4".to_owned())
        );
    }

    #[test]
    fn a_pod_that_never_joined_does_not_withhold_the_steps() {
        let mut example = Example::three("2.7.2");
        example.down(2);
        example.voters_mut().pods[2].ready = false;
        let Fact::Known(list) = &mut example.observed.membership else {
            panic!("no list")
        };
        list.peers.truncate(2);
        let steps = "prod-before-scaling-to-1.snap prod-1 data-prod-2";
        assert_eq!(
            checked(&example, 1, "/data"),
            (Verdict::Fail, steps.to_owned())
        );
        example.voters_mut().pods[1].ready = false;
        assert_eq!(checked(&example, 1, "/data").1, "");
    }

    #[test]
    fn a_scale_up_needs_a_raft_directory_that_exists_on_an_empty_volume() {
        let example = Example::of("2.7.2", 1);
        assert_eq!(checked(&example, 3, "/data/").0, Verdict::Warn);
        assert_eq!(checked(&example, 3, "/data/raft").0, Verdict::Fail);
    }
}
