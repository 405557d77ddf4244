//! The one stretch of a blue/green run in which nobody may leave it.

use crate::{
    decide::facts::leadership,
    model::{observation::Observation, record::RunRecord, revision::Revision},
};

/// Whether leadership has come to the colour that rises and the rest has not:
/// clients are led to standbys that cannot forward to their leader any more
/// (`docs/facts/operator.md` P39), or the other colour still votes, which past
/// a one-way door cannot lead. And whether the clients have gone ahead of it while the
/// other colour leads on, and can be sent back.
///
/// Without a leader, or a view of the resource, nobody is held back.
pub(in crate::decide) fn is_changing_over(run: &RunRecord, observed: &Observation) -> bool {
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
        // They wait for nobody who is missing, and neither does a request to stop.
        return public_service == Some(rising) && takes_clients == run.target.replicas as usize;
    }
    // What cannot be seen now will be in a moment.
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
