//! Diagnoses servers that win elections but cannot become active, because a newer version has led.

use super::{clusters::joined, servers::Context};
use crate::{
    decide::facts::{
        image_version, leadership,
        server_log::{self, Logged},
        storage_advice::Release,
        versions::is_one_way,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{NewerLeader, Problem, ProblemId},
        check::CheckId,
        cluster::Cluster,
        image::{repository, tag},
        kubernetes::{
            chart_hold::switch_to_on_delete,
            workload::{Pod, Workload},
        },
        log_cause::LogCause,
        names::PodName,
        version::Version,
    },
};

const RETURN: &str = "To return to the newest version that has led";

impl<'a> Context<'a> {
    fn rejected_setup(self, name: &PodName) -> Option<Logged<'a>> {
        let logged =
            server_log::causes(self.log(name)).find(|it| it.cause == LogCause::TooOldToLead);
        if leadership::is_claimed(self.observed) {
            return None;
        }
        logged
    }

    /// What the logs of a cluster without a leader show about the newest version that has led.
    pub(crate) fn newer_leader(self) -> Option<NewerLeader> {
        let observed = self.observed;
        let cluster = self.observed.cluster.known()?;
        let rejected = observed
            .nodes
            .iter()
            .filter(|(pod, _)| self.rejected_setup(pod).is_some());
        let old = rejected.filter_map(|(_, node)| node.version()).max()?;
        let run = observed.recorded_run();
        let running = image_version::of_responding_voters(observed).cloned();
        let recorded = run
            .iter()
            .flat_map(|it| it.newest_active.iter().chain(&it.abandoned).cloned());
        let upgrade = cluster.rolling_upgrade().into_iter().map(|it| it.from);
        let in_status = upgrade
            .chain(cluster.current_version.as_deref())
            .filter_map(|it| it.parse().ok());
        let in_history = self
            .newer_image(old)
            .and_then(|it| image_version::by_tag(it, observed));
        let mut known = recorded.chain(running).chain(in_status).chain(in_history);
        Some(NewerLeader {
            version: known.find(|it| is_one_way(old, it)),
            locks_out: old.clone(),
        })
    }

    /// The last image of the pod template whose version can lead, unlike `old`.
    fn newer_image(self, old: &Version) -> Option<&'a str> {
        let images = self.evidence.revisions.known()?.iter();
        let images = images.filter_map(|it| Some((it.number, it.image.as_deref()?)));
        Some(images.filter(|(_, it)| self.can_lead(it, old)).max()?.1)
    }

    fn can_lead(self, image: &str, old: &Version) -> bool {
        image_version::by_tag(image, self.observed).is_some_and(|it| is_one_way(old, &it))
    }

    /// The problem that `name` shares with every server that is as old, if there is no leader.
    pub(super) fn too_old(self, name: &PodName) -> Option<Problem> {
        let observed = self.observed;
        let logged = self.rejected_setup(name)?;
        let cluster = observed.cluster.known()?;
        let set = observed.set_of(name)?;
        let version = observed.node(name)?.version()?;
        // A server logs the error only after it wins an election, so find the others by version.
        let is_old = |pod: &&Pod| {
            image_version::of_pod(pod, observed).is_some_and(|it| !is_one_way(version, &it))
        };
        let old: Vec<&PodName> = set
            .pods
            .iter()
            .filter(is_old)
            .map(|it| &it.pod.name)
            .collect();
        let message = format!("{} cannot become leader: {}", joined(&old), logged.what);
        let problem = self.because(Problem::new(ProblemId::CannotLead, message), name, logged);
        let newer = self.newer_leader().and_then(|it| it.version);
        let newer = newer.map_or_else(|| "VERSION".to_owned(), |it| it.to_string());
        Some(if observed.recorded_run().is_some() {
            // An unfinished run has its own advice.
            problem
        } else if cluster.has_user_template() {
            let recreate = NextStep::run(
                "Once the pod template has the newer version, recreate the old pods",
                self.kubectl("delete pod").args(old.iter().copied()),
            );
            problem
                .steps(self.set_newer_image(cluster, set, version, &newer))
                .steps(old.iter().find_map(|it| self.bypass_partition(it)))
                .steps([recreate])
        } else {
            let upgrade =
                Command::baoctl("upgrade rolling", &cluster.reference).flag("--to", newer);
            problem.steps([NextStep::run(RETURN, upgrade)])
        })
    }

    /// The steps for one standby that is too old, while another server leads.
    pub(super) fn upgrade_standby(self, name: &PodName) -> Vec<NextStep> {
        let observed = self.observed;
        let operated = observed.cluster.known().filter(|it| it.is_reconciled());
        let is_upgrading = observed.recorded_run().is_some()
            || operated
                .is_some_and(|it| it.operator_upgrade().is_some() || it.is_locked_for_upgrade());
        if is_upgrading {
            return vec![NextStep::note(
                "Finish the upgrade, which replaces this pod",
            )];
        }
        let purpose = "Give the pod the version that the leader runs";
        // The operator keeps the template and the partition, with which a deleted pod can return as it is.
        if let Some(cluster) = operated {
            let leader = leadership::sole_claimant(observed)
                .and_then(|it| image_version::of_pod(it, observed));
            let set = observed.set_of(name).filter(|it| !it.withholds_template());
            let template = set.and_then(|it| image_version::by_tag(it.image.as_deref()?, observed));
            if template.is_some() && template == leader {
                return vec![NextStep::run(purpose, self.kubectl("delete pod").arg(name))];
            }
            let version = leader.map_or_else(|| "VERSION".to_owned(), |it| it.to_string());
            let upgrade =
                Command::baoctl("upgrade rolling", &cluster.reference).flag("--to", version);
            // The versions differ already, and this upgrade ends that.
            let upgrade = upgrade.flag("--ignore-check", CheckId::BaoVersionsUniform);
            return vec![NextStep::run(purpose, upgrade)];
        }
        let mut steps = vec![NextStep::note(purpose)];
        steps.extend(self.bypass_partition(name));
        steps.push(self.restart(name));
        steps
    }

    /// Below the partition, a deleted pod would return with the previous template.
    fn bypass_partition(self, name: &PodName) -> Option<NextStep> {
        let cluster = self.observed.with_user_template()?;
        let partition = self.observed.set_of(name)?.partition()?;
        (self.observed.pod(name)?.ordinal < partition)
            .then(|| switch_to_on_delete(&cluster.reference))
    }

    /// The step that gives the pod template a version that can lead, unless it has one. After
    /// `kubectl set image`, Helm 4 would refuse the next change of the image as a conflict.
    fn set_newer_image(
        self,
        cluster: &Cluster,
        set: &Workload,
        old: &Version,
        newer: &str,
    ) -> Option<NextStep> {
        let template = set.image.as_deref().filter(|it| !self.can_lead(it, old))?;
        let tag = self.newer_image(old).and_then(tag).unwrap_or(newer);
        let Some(owner) = cluster.template_owner() else {
            let command = self
                .kubectl("set image")
                .arg(format!("statefulset/{}", set.name))
                .arg(format!("openbao={}:{tag}", repository(template)));
            return Some(NextStep::run(RETURN, command));
        };
        Some(match self.evidence.servers().first() {
            Some(server) => Release { cluster, server }.set_tag(RETURN, tag),
            None => NextStep::note(format!(
                "{RETURN}, set server.image.tag to {tag} in your values for {owner}, and apply \
                 them"
            )),
        })
    }
}
