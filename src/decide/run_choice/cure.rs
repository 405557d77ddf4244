//! Builds the run whose checks decide whether a server that is down may be replaced. It is never stored.

use super::{Beginning, Refusal, template};
use crate::{
    decide::facts::{cure, image_version, versions::is_one_way},
    model::{
        command::Command, observation::Observation, record::RunRecord,
        template_revision::TemplateRevision, version::Version, workload::Pod,
    },
};

/// The newest version that has led, according to a server's volume.
pub(crate) enum DataVersion {
    /// It is not needed, or the command only checks.
    NotRead,
    Unreadable,
    Known(Version),
}

/// `asked` is the value of `--to`, and `history` has the StatefulSet's revisions that could be read.
pub(crate) fn new_record(
    asked: Option<&Version>,
    history: &[TemplateRevision],
    data: &DataVersion,
    beginning: &Beginning<'_>,
) -> Result<RunRecord, Refusal> {
    let (set, observed) = (
        template::observed_statefulset(beginning)?,
        beginning.observed,
    );
    let to = template::template_version((asked, None), set, beginning)?;
    let served = set
        .pods
        .iter()
        .filter(|it| cure::may_have_served(it, observed));
    let from = match (
        template::starting_version(served, &to, beginning)?,
        data,
        set.outdated().next(),
    ) {
        (Some(from), ..) => from,
        (None, DataVersion::Known(version), _) => (version.clone(), None),
        (None, _, Some(pod)) => {
            let guess = by_history(pod, history, &to, data, observed);
            (guess.ok_or_else(|| unknown_version(pod, beginning))?, None)
        }
        (None, _, None) => (to.clone(), set.image.clone()),
    };
    let target = template::pin_target(to, set.image.clone().unwrap_or_default(), set, beginning);
    let mut run = template::new_record(from, target, beginning);
    let current = set
        .pods
        .iter()
        .filter(|it| it.revision == set.update_revision);
    run.restarts = current.map(|it| it.pod.uid.clone()).collect();
    Ok(run)
}

/// Guesses the data's version from the templates before that of a pod that never served. Any of them may
/// never have run. Returns `None` if the history lacks the pod's own.
fn by_history(
    pod: &Pod,
    history: &[TemplateRevision],
    to: &Version,
    data: &DataVersion,
    observed: &Observation,
) -> Option<Version> {
    let own = history.iter().find(|it| it.name == pod.revision)?;
    // A template that is applied again keeps its time, and gets a new number.
    let mut earlier: Vec<_> = history
        .iter()
        .filter(|it| it.number < own.number || it.created < own.created)
        .collect();
    earlier.sort_by_key(|it| -it.number);
    let mut versions = earlier
        .iter()
        .filter_map(|it| image_version::by_tag(it.image.as_deref()?, observed));
    // A check may assume a revert, because the upgrade reads the volume. If that fails, it needs consent.
    Some(
        match (data, versions.clone().find(|it| is_one_way(it, to))) {
            (DataVersion::Unreadable, Some(older)) => older,
            _ if versions.clone().any(|it| it == *to) => to.clone(),
            _ => versions.next().unwrap_or_else(|| to.clone()),
        },
    )
}

fn unknown_version(pod: &Pod, beginning: &Beginning<'_>) -> Refusal {
    let why = format!(
        "{} does not serve, and the version that last ran is unknown, because the history of its \
         template cannot be read",
        pod.pod.name
    );
    Refusal::new(why).run(
        "To print a Role that may read it",
        Command::baoctl("rbac", &beginning.cluster.reference),
    )
}
