//! Applies the effect of each blue/green action to the test fixture.

use super::{
    hook::job,
    stage::{Stage, file, set, volumes},
};
use crate::{
    decide::example_parts::{node, peer},
    model::{
        blue_green::{hook::HookState, revision::Revision, status::BlueGreenPhase},
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        names::PodName,
        operation_lock::OperationLock,
        run::{
            action::{Action, ColourPart, MemberChange},
            record::RunRecord,
        },
    },
};

impl Stage {
    /// Updates the fixture as the action would update a real cluster.
    pub(super) fn perform(&mut self, action: &Action) {
        let now = self.world.now;
        self.world.history.acted(action, now);
        match action {
            Action::WritePhase { status } => {
                self.world.operator().status.blue_green = Some((**status).clone());
                self.name_voters();
            }
            Action::Declare {
                version,
                image,
                is_default_image,
            } => {
                let spec = &mut self.world.cluster().spec;
                spec.version = version.to_string();
                spec.image = (!is_default_image).then(|| image.clone());
            }
            Action::EmptySelfInit => {
                self.parts().self_init = Some(file("prod-config-init", ""));
            }
            Action::CreateConfig { .. } => {
                let blue = self.blue.clone();
                let cluster = self.world.cluster().clone();
                let text = self.parts().green_text(&cluster, &blue);
                let text = text.expect("blue's").expect("the operator's form");
                self.parts().green_config = Some(file("green", &text));
            }
            Action::WriteVoterConfig { .. } => {
                let file = self.parts().green_config.as_mut().expect("green's");
                file.text = crate::model::blue_green::green::voter_config(&file.text, "prod")
                    .expect("a change");
            }
            Action::CreateStatefulSet { .. } => self.green_comes_up(),
            Action::ChangeMember { member, change, .. } => match change {
                MemberChange::Promote | MemberChange::Demote => {
                    let vote = *change == MemberChange::Promote;
                    self.non_voters().retain(|id| id != member.as_str());
                    if !vote {
                        self.non_voters().push(member.to_string());
                    }
                    self.asked.retain(|(pod, _)| pod != member);
                    self.asked.push((member.clone(), vote));
                }
                MemberChange::Remove => {
                    let peers = &mut self.members().peers;
                    peers.retain(|peer| peer.id != member.as_str());
                }
            },
            Action::MoveService { revision } => {
                let public_service = self.parts().public_service.as_mut().expect("a Service");
                public_service.revision = Some(revision.clone());
            }
            Action::StepDown { node } => self.elect_without(&node.name.clone()),
            Action::ScaleToNone { revision } => {
                let name = revision.statefulset("prod");
                let set = self.set_mut(&name).expect("a StatefulSet");
                set.replicas = 0;
                // A scale-down stalls if two pods are not Ready (`docs/facts/kubernetes.md` K30).
                let unready = |pod: &Pod| !pod.ready;
                let stuck = match set.pods.iter().filter(|pod| unready(pod)).count() {
                    0 | 1 => 0,
                    _ => set
                        .pods
                        .iter()
                        .rposition(unready)
                        .map_or(0, |last| last + 1),
                };
                let gone: Vec<Pod> = set.pods.split_off(stuck);
                for pod in gone {
                    self.world.observed.nodes.remove(&pod.pod.name);
                }
            }
            Action::DeletePart { revision, part } => self.delete(&revision.clone(), *part),
            Action::Record { record } | Action::Begin { record } => {
                self.world.run = RunRecord::clone(record);
                self.store();
            }
            Action::TakeLock { .. } => {
                let holder = self.world.run.holder();
                self.world.operator().status.operation_lock = Some(OperationLock {
                    operation: "Upgrade".to_owned(),
                    holder,
                    message: None,
                    renewed_at: None,
                });
            }
            Action::Complete => {
                let version = self.world.run.target.version.to_string();
                self.world.cluster().current_version = Some(version);
                self.world.operator().status.operation_lock = None;
            }
            Action::RunHook { .. } => {
                let run = self.world.run.id.clone();
                self.world.observed.hook = Fact::Known(Some(job(&run, HookState::Running)));
            }
            Action::DeleteHook { .. } => self.world.observed.hook = Fact::Known(None),
            Action::Relinquish => self.world.cluster().run = Fact::Known(None),
            other => panic!("no act of a blue/green run: {other}"),
        }
    }

    fn green_comes_up(&mut self) {
        let green = self.green.clone();
        let set = set(&green, "2.7.2");
        for pod in &set.pods {
            self.world
                .observed
                .nodes
                .insert(pod.pod.name.clone(), node("2.7.2", false));
            let mut member = peer(pod);
            member.voter = false;
            self.members().peers.push(member);
            let candidates = &mut self.world.observed.candidates;
            candidates.insert(pod.pod.name.clone(), Fact::Known(true));
        }
        for name in (0..3).map(|ordinal| self.blue.pod("prod", ordinal)) {
            self.world
                .observed
                .candidates
                .insert(name, Fact::Known(true));
        }
        self.world.observed.other_colour = Fact::Known(Some(set));
        self.parts().green_volumes = volumes(&green);
        let leader = self.leader().expect("a leader");
        let index = self.world.observed.nodes[&leader].applied_index();
        for node in self.world.observed.nodes.values_mut() {
            if let Fact::Known(answer) = &mut node.leader {
                answer.leader_address = Some(format!("https://{leader}.prod.vault.svc:8200"));
                answer.applied_index = index;
                answer.committed_index = index;
            }
        }
    }

    /// Whether blue is being removed or has been removed.
    pub(super) fn is_cleaning_up(&mut self) -> bool {
        let status = self.world.cluster().blue_green().cloned();
        let green = self.green.clone();
        status.is_some_and(|it| {
            it.phase == Some(BlueGreenPhase::Cleanup) || it.blue_revision == Some(green)
        })
    }

    fn elect_without(&mut self, old: &PodName) {
        let voters = self.voters();
        let heir = voters.iter().find(|id| id.as_str() != old.as_str());
        let heir = PodName(heir.expect("a voter").clone());
        self.lead(&heir);
    }

    pub(super) fn set_mut(&mut self, name: &str) -> Option<&mut Workload> {
        let observed = &mut self.world.observed;
        let voters = match &mut observed.voters {
            Fact::Known(voters) => Some(voters),
            Fact::Unknown(_) => None,
        };
        let other = match &mut observed.other_colour {
            Fact::Known(other) => other.as_mut(),
            Fact::Unknown(_) => None,
        };
        voters.into_iter().chain(other).find(|set| set.name == name)
    }

    /// Makes `observed.voters` the StatefulSet that the OpenBaoCluster's status names as blue.
    fn name_voters(&mut self) {
        let status = self.world.cluster().blue_green().cloned();
        let blue = status
            .and_then(|status| status.blue_revision)
            .expect("a revision");
        let name = blue.statefulset("prod");
        let observed = &mut self.world.observed;
        let is_other = observed.other_colour().is_some_and(|set| set.name == name);
        if let (true, Fact::Known(voters), Fact::Known(Some(other))) =
            (is_other, &mut observed.voters, &mut observed.other_colour)
        {
            std::mem::swap(voters, other);
        }
    }

    fn delete(&mut self, revision: &Revision, part: ColourPart) {
        let green = *revision == self.green;
        match part {
            ColourPart::StatefulSet => {
                let other = self.world.observed.other_colour().expect("a StatefulSet");
                assert_eq!(other.name, revision.statefulset("prod"), "the voters' own");
                self.world.observed.other_colour = Fact::Known(None);
            }
            ColourPart::ConfigMap if green => self.parts().green_config = None,
            ColourPart::ConfigMap => self.parts().blue_config = None,
            ColourPart::Volumes if green => self.parts().green_volumes.clear(),
            ColourPart::Volumes => self.parts().blue_volumes.clear(),
        }
    }
}
