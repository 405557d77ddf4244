//! Chooses the run that replaces the servers that do not serve, before the rest of a change.

use super::template_run;
use crate::{
    decide::{
        assessment::assess,
        facts::{cure, data_version, image_version, leadership, versions::is_one_way},
        run_choice::{
            Beginning, Goal, Refusal,
            work::{Aim, Facts, Purpose, Run},
        },
        safety::gates,
    },
    model::{
        advice::command::Command,
        config::pending_change::PendingChange,
        evidence::{Evidence, VolumeVersion},
        kubernetes::workload::{Pod, Workload},
        names::PodName,
        run::{intent::DriverChange, record::RunRecord},
        version::Version,
    },
};

/// Returns `None` if no server is to be cured, and no cure is to be finished.
pub(crate) fn choose(aim: Aim<'_>, facts: Facts<'_>) -> Result<Option<Run>, Refusal> {
    let observed = &*cure::without_its_record(facts.beginning.observed);
    let earlier = facts.beginning.observed.recorded_cure();
    let asked = match aim.goal {
        _ if aim.driver_change != DriverChange::None => return Ok(None),
        Goal::To {
            version,
            image: None,
        } => version.as_ref(),
        Goal::Resume { .. } if earlier.is_some() => None,
        _ => return Ok(None),
    };
    let mut pods = match cure::suspects(observed).next() {
        Some(_) => assess(observed, facts.evidence).to_cure,
        None => Vec::new(),
    };
    if pods.is_empty() {
        let run = earlier.filter(|it| asked.is_none_or(|asked| *asked == it.target.version));
        return Ok(run.and_then(|it| awaiting_gates(it, facts)));
    }
    let beginning = Beginning {
        observed,
        ..facts.beginning
    };
    let mut record = new_record(aim, asked, earlier, &pods, facts.evidence, &beginning)?;
    refuse_newer_candidate(&record, &pods, &beginning)?;
    if let Some(earlier) = earlier {
        record.id.clone_from(&earlier.id);
        record.waivers.clone_from(&earlier.waivers);
        record.accepted_doubts.clone_from(&earlier.accepted_doubts);
        if earlier.target.version == record.target.version {
            record.snapshot.clone_from(&earlier.snapshot);
        }
        record.failed_mounts.clone_from(&earlier.failed_mounts);
        record.last_halt.clone_from(&earlier.last_halt);
        pods.extend(earlier.cures.iter().cloned());
        pods.sort_by_key(|it| (it.as_str().len(), it.clone()));
        pods.dedup();
    }
    record.cures = pods;
    record.restarts_for_config = record.is_restart();
    Ok(Some(Run::new(Box::new(record), false)))
}

/// The recorded cure, if its pods only have to pass their gates. After another commit, it continues as any
/// unfinished run does.
fn awaiting_gates(run: &RunRecord, facts: Facts<'_>) -> Option<Run> {
    let set = facts.beginning.observed.voters.known()?;
    let is_replaced = |pod: &Pod| {
        let change = facts.evidence.pending.of_pod(&pod.pod.name);
        pod.terminating
            || gates::is_new(pod, set, run)
                && !matches!(change, Some((_, PendingChange::Settings(_))))
    };
    let mut own = set
        .pods
        .iter()
        .filter(|it| run.cures.contains(&it.pod.name));
    let is_current = run.target.revision.as_ref() == Some(&set.update_revision)
        && run.target.replicas == set.replicas
        && run.target.cluster_uid == facts.beginning.cluster.uid;
    (is_current && own.all(is_replaced)).then(|| Run::new(Box::new(run.clone()), true))
}

/// The run starts from the version of the data, which the broken pods may never have reached.
fn new_record(
    aim: Aim<'_>,
    asked: Option<&Version>,
    earlier: Option<&RunRecord>,
    pods: &[PodName],
    evidence: &Evidence,
    beginning: &Beginning<'_>,
) -> Result<RunRecord, Refusal> {
    let set = template_run::observed_statefulset(beginning)?;
    let observed = beginning.observed;
    let to = template_run::template_version(asked, earlier, set, beginning)?;
    // The upgrade reads the volume next, and then chooses again.
    let is_open =
        aim.purpose == Purpose::Perform && evidence.volume_version == VolumeVersion::NotRead;
    // A proposal may end an outage, and the upgrade that applies it reads the volume.
    let is_final = !is_open && aim.purpose != Purpose::CheckProposal;
    // The last cure may have deleted the only log that showed an election.
    let recorded = earlier.and_then(|it| it.newest_active.clone());
    let led = data_version::of_leader(observed).or_else(|| {
        match data_version::known(observed, evidence) {
            Some(known) => recorded.filter(|it| is_one_way(&known, it)).or(Some(known)),
            None => recorded,
        }
    });
    let from = led
        .clone()
        .or_else(|| data_version::guess(pods, &to, is_final, observed, evidence))
        .or_else(|| is_open.then(|| to.clone()))
        .ok_or_else(|| unknown_version(&pods[0], beginning))?;
    let from_image = images(set, evidence)
        .find(|it| image_version::by_tag(it, observed).as_ref() == Some(&from))
        .map(str::to_owned);
    let target =
        template_run::pin_target(to, set.image.clone().unwrap_or_default(), set, beginning);
    let mut run = template_run::new_record(from, from_image, target, beginning);
    let current = set
        .pods
        .iter()
        .filter(|it| pods.contains(&it.pod.name) && it.revision == set.update_revision);
    run.newest_active = led;
    run.restarts = current.map(|it| it.pod.uid.clone()).collect();
    Ok(run)
}

fn images<'a>(set: &'a Workload, evidence: &'a Evidence) -> impl Iterator<Item = &'a str> {
    let history = evidence.revisions.known().into_iter().flatten();
    let pods = set.pods.iter().map(|it| &it.image);
    let all = [&set.image].into_iter().chain(pods);
    all.chain(history.map(|it| &it.image))
        .filter_map(Option::as_deref)
}

/// A cure can restore the quorum, with which a server of a version that was reverted could be elected.
fn refuse_newer_candidate(
    run: &RunRecord,
    pods: &[PodName],
    beginning: &Beginning<'_>,
) -> Result<(), Refusal> {
    let observed = beginning.observed;
    let to = &run.target.version;
    let mut others = observed.nodes.iter().filter(|it| !pods.contains(it.0));
    let newer = others.find_map(|(pod, node)| {
        let version = node.version().filter(|it| is_one_way(to, it))?;
        Some((pod, version))
    });
    match newer {
        Some((pod, version)) if !leadership::is_claimed(observed) && run.from <= *to => {
            let why = format!(
                "{pod} runs {version}, and could make that upgrade irreversible once {} has \
                 restored the quorum",
                pods[0]
            );
            let delete = Command::kubectl(&beginning.cluster.reference.namespace, "delete pod");
            let step = format!("To return it to {to} before you repeat this command");
            Err(Refusal::new(why).run(step, delete.arg(pod)))
        }
        _ => Ok(()),
    }
}

fn unknown_version(pod: &PodName, beginning: &Beginning<'_>) -> Refusal {
    let why = format!(
        "{pod} does not serve, and the version that last ran is unknown, because the history of \
         its template cannot be read"
    );
    Refusal::new(why).run(
        "To print a Role that may read it",
        Command::baoctl("rbac", &beginning.cluster.reference),
    )
}
