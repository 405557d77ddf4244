//! Builds the run whose checks decide whether a server that is down may be replaced. It is never stored.

use super::{Beginning, Refusal, template};
use crate::{
    decide::facts::{cure, image_version},
    model::{
        command::Command,
        record::RunRecord,
        template_revision::TemplateRevision,
        version::Version,
        workload::{Pod, Workload},
    },
};

/// `asked` is the value of `--to`, and `history` has the StatefulSet's revisions that could be read.
pub(crate) fn new_record(
    asked: Option<&Version>,
    history: &[TemplateRevision],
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
        set.outdated().next(),
    ) {
        (None, Some(pod)) => {
            let earlier =
                earlier_images(pod, set, history).ok_or_else(|| unknown_version(pod, beginning))?;
            earlier
                .into_iter()
                .find_map(|it| Some((image_version::by_tag(it, observed)?, Some(it.to_owned()))))
        }
        (from, _) => from,
    };
    let from = from.unwrap_or_else(|| (to.clone(), set.image.clone()));
    let target = template::pin_target(to, set.image.clone().unwrap_or_default(), set, beginning);
    let mut run = template::new_record(from, target, beginning);
    let current = set
        .pods
        .iter()
        .filter(|it| it.revision == set.update_revision);
    run.restarts = current.map(|it| it.pod.uid.clone()).collect();
    Ok(run)
}

/// The images of the templates before that of a pod that never served, the latest first. The list is
/// empty if the pod's predecessor is the template again. Returns `None` if the history lacks either one.
fn earlier_images<'a>(
    pod: &Pod,
    set: &Workload,
    history: &'a [TemplateRevision],
) -> Option<Vec<&'a str>> {
    let find = |name: &str| history.iter().find(|it| it.name == name);
    let own = find(&pod.revision)?;
    // A proposal has no revision, and the upgrade checks it again.
    let may_be_older =
        set.update_revision.is_empty() || find(&set.update_revision)?.created < own.created;
    let mut earlier: Vec<_> = history.iter().filter(|it| it.number < own.number).collect();
    earlier.sort_by_key(|it| -it.number);
    // A template that is applied again keeps its time, and its new number leaves a gap.
    if may_be_older && earlier.first().is_none_or(|it| it.number + 1 < own.number) {
        earlier.clear();
    }
    Some(
        earlier
            .into_iter()
            .filter_map(|it| it.image.as_deref())
            .collect(),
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
