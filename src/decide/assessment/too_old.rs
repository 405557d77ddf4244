//! Diagnoses servers that win elections but cannot become active, because a newer version has led.

use super::{clusters::joined, servers::Context};
use crate::{
    decide::facts::{image_version, leadership, server_log, versions::is_one_way},
    model::{
        assessment::{Problem, ProblemId},
        chart_hold::switch_to_on_delete,
        command::Command,
        image::repository,
        names::PodName,
        next_step::NextStep,
        version::Version,
        workload::{Pod, Workload},
    },
};

const SET_IMAGE: &str = "Return to the newest version that has led. Also set it in the Helm \
                         values, or the next sync or `helm upgrade` reverts this";

impl Context<'_> {
    /// The problem that `name` shares with every server that is as old, if there is no leader.
    pub(super) fn too_old(self, name: &PodName) -> Option<Problem> {
        let observed = self.observed;
        let cause =
            server_log::causes(self.log(name)).find(|it| it.what == server_log::TOO_OLD_TO_LEAD)?;
        let cluster = observed
            .cluster
            .known()
            .filter(|_| !leadership::is_claimed(observed))?;
        let (set, version) = (observed.set_of(name)?, observed.node(name)?.version()?);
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
        let message = format!("{} cannot become leader: {}", joined(&old), cause.what);
        let problem =
            Problem::new(ProblemId::CannotLead, message).evidence(self.quoted(name, Some(cause)));
        Some(if observed.recorded_run().is_some() {
            // An unfinished run has its own advice.
            problem
        } else if cluster.chart.is_some() {
            let recreate = NextStep::run(
                "Once the pod template has the newer version, recreate the old pods",
                self.kubectl("delete pod").args(old.iter().copied()),
            );
            problem
                .steps(self.set_newer_image(set, version))
                .steps(old.iter().find_map(|it| self.bypass_partition(it)))
                .steps([recreate])
        } else {
            let upgrade =
                Command::baoctl("upgrade rolling", &cluster.reference).words("--to VERSION");
            problem.steps([NextStep::run(
                "To return to the newest version that has led",
                upgrade,
            )])
        })
    }

    /// The steps for one standby that is too old, while another server leads.
    pub(super) fn upgrade_standby(self, name: &PodName) -> Vec<NextStep> {
        if self.observed.recorded_run().is_some() {
            return vec![NextStep::note(
                "Finish the upgrade, which replaces this pod",
            )];
        }
        let mut steps = vec![NextStep::note(
            "Give the pod the version that the leader runs",
        )];
        steps.extend(self.bypass_partition(name));
        steps.push(self.restart(name));
        steps
    }

    /// Below the partition, a deleted pod would return with the previous template.
    fn bypass_partition(self, name: &PodName) -> Option<NextStep> {
        let cluster = self
            .observed
            .cluster
            .known()
            .filter(|it| it.chart.is_some())?;
        let partition = self.observed.set_of(name)?.partition()?;
        (self.observed.pod(name)?.ordinal < partition)
            .then(|| switch_to_on_delete(&cluster.reference))
    }

    /// The step that gives the pod template a version that can lead, unless it has one.
    fn set_newer_image(self, set: &Workload, old: &Version) -> Option<NextStep> {
        let can_lead = |image: &str| {
            image_version::by_tag(image, self.observed).is_some_and(|it| is_one_way(old, &it))
        };
        let template = set.image.as_deref().filter(|it| !can_lead(it))?;
        let command = self
            .kubectl("set image")
            .arg(format!("statefulset/{}", set.name))
            .arg(format!("openbao={}:VERSION", repository(template)));
        Some(NextStep::run(SET_IMAGE, command))
    }
}
