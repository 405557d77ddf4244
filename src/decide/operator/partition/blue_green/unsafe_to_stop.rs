//! Detects the cutover, the only part of a blue/green run during which it is unsafe to stop.

use crate::{
    decide::facts::leadership,
    model::{blue_green::revision::Revision, observation::Observation, run::record::RunRecord},
};

/// Whether a cutover to the incoming side (green, or blue in a rollback) is partly done. That is
/// the case if:
///
/// - The incoming side leads, but the Service still selects standbys that can no longer forward
///   to the leader (`docs/facts/operator.md` P39).
/// - The incoming side leads, but the outgoing side still has voters, which cannot lead after
///   an irreversible upgrade.
/// - The outgoing side still leads, and the Service has already moved and can be moved back.
///
/// Returns false if there is no leader or the OpenBaoCluster cannot be read.
pub(crate) fn is_changing_over(run: &RunRecord, observed: &Observation) -> bool {
    let (Some(cluster), Some((rising, falling)), Ok(leader)) = (
        observed.cluster.known(),
        run.rising_and_falling(),
        leadership::leader(observed),
    ) else {
        return false;
    };
    let pods = |revision: &Revision| revision.pods(&cluster.reference.name, run.target.replicas);
    let public_service = observed.colour_parts.known().and_then(|parts| {
        let public_service = parts.as_ref()?.public_service.as_ref()?;
        public_service.revision.as_ref()
    });
    if !pods(rising).contains(&leader.pod.pod.name) {
        let set = falling.statefulset(&cluster.reference.name);
        let sets = observed.workloads().filter(|it| it.name == set);
        let pods = sets.flat_map(|it| &it.pods);
        let takes_clients = pods.filter(|pod| pod.ready && !pod.terminating).count();
        // The Service can only be moved back while every outgoing pod is Ready. If one is not,
        // there is no reason to delay a stop.
        return public_service == Some(rising) && takes_clients == run.target.replicas as usize;
    }
    // If the Service or the Raft configuration is unknown, treat the cutover as unfinished. Both
    // are normally readable again in a moment.
    let (Some(Some(parts)), Some(members)) =
        (observed.colour_parts.known(), observed.membership.known())
    else {
        return true;
    };
    let elsewhere = parts.public_service.is_some() && public_service != Some(rising);
    let falling = pods(falling);
    let votes = |id: &str| falling.iter().any(|pod| pod.as_str() == id);
    elsewhere || members.voters().any(|peer| votes(&peer.id))
}
