//! The error for a chart cluster whose StatefulSet was deleted.

use std::time::Duration;

use crate::{
    error::Error,
    k8s,
    model::{
        chart::{PLACEHOLDERS, helm_upgrade},
        exit_code::ExitCode,
    },
    ports::{Clock, PortError, within},
};

/// Returns an error that names what remains of the cluster `name`, or of any cluster if the user
/// has named none.
pub(super) async fn remains(
    client: &k8s::Client,
    (clock, timeout): (&impl Clock, Duration),
    namespace: &str,
    name: Option<&str>,
) -> Option<Error> {
    let read = async { Ok::<_, PortError>(k8s::find_remains(client, namespace).await) };
    let found = within(clock, timeout, Box::pin(read)).await.ok()?;
    let (set, left) = found
        .iter()
        .find(|(set, _)| name.is_none_or(|it| it == *set))?;
    let lists = [("pods", &left.pods), ("claims", &left.claims)];
    let lists = lists.iter().filter(|(_, names)| !names.is_empty());
    let lists: Vec<String> = lists
        .map(|(kind, names)| format!("the {kind} {}", names.join(", ")))
        .collect();
    let message = format!(
        "StatefulSet {namespace}/{set} does not exist, but {} remain",
        lists.join(" and ")
    );
    let error = Error::new(ExitCode::Unreachable, message)
        .hint("Delete no pod or claim. A new StatefulSet with the same name uses them");
    let Some(release) = &left.release else {
        return Some(error);
    };
    let description = format!(
        "Sync the release {release} again, or install it with the same values if it was \
         uninstalled. With Helm, {PLACEHOLDERS}. `helm list` shows the chart's version"
    );
    Some(error.run(
        description,
        helm_upgrade(release, namespace, left.chart.as_deref()),
    ))
}
