//! The error for a chart cluster whose StatefulSet was deleted.

use std::time::Duration;

use crate::{
    error::Error,
    k8s,
    model::{
        chart::{PLACEHOLDERS, helm_upgrade},
        exit_code::ExitCode,
        inventory,
    },
    ports::{Clock, PortError, within},
};

/// Returns an error that names what remains of the cluster `name`, or of any cluster if the user
/// has named none.
pub(super) async fn remains(
    client: &k8s::Client,
    clock: &impl Clock,
    timeout: Duration,
    namespace: &str,
    name: Option<&str>,
) -> Option<Error> {
    let read = async { Ok::<_, PortError>(k8s::find_remains(client, namespace).await) };
    let found = within(clock, timeout, Box::pin(read)).await.ok()?;
    let (set, left) = found
        .iter()
        .find(|(set, _)| name.is_none_or(|it| it == *set))?;
    Some(describe(namespace, set, left))
}

fn describe(namespace: &str, set: &str, left: &k8s::Remains) -> Error {
    let lists = [("pods", &left.pods), ("claims", &left.claims)];
    let lists = lists.iter().filter(|(_, names)| !names.is_empty());
    let lists: Vec<String> = lists
        .map(|(kind, names)| format!("the {kind} {}", names.join(", ")))
        .collect();
    let message = format!(
        "StatefulSet {namespace}/{set} does not exist, but {} remain",
        lists.join(" and ")
    );
    let error = Error::new(ExitCode::Unreachable, message);
    let error = if left.endangered.is_empty() {
        error.hint("Delete no pod or claim. A new StatefulSet with the same name uses them")
    } else {
        let warning =
            "Claims are being deleted, and disappear when a new StatefulSet replaces their pods";
        error
            .hint(warning)
            .steps([inventory::reserve(&left.endangered)])
    };
    let Some(release) = &left.release else {
        return error;
    };
    // No hold protects the pods of a new StatefulSet, and no check covers its template.
    let version = match left.tags.first() {
        Some(tag) if left.tags.len() == 1 => format!("set server.image.tag to {tag}"),
        _ => "keep the version that last ran".to_owned(),
    };
    let description = format!(
        "The new StatefulSet can restart the servers unchecked, so revert any pending change in \
         your values, and {version}. Then sync the release {release} again, or install it if it \
         was uninstalled. With Helm, {PLACEHOLDERS}. `helm list` shows the chart's version"
    );
    error.run(
        description,
        helm_upgrade(release, namespace, left.chart.as_deref()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn steps(left: &k8s::Remains) -> Vec<String> {
        let steps = describe("vault", "prod", left).body().next_steps;
        steps.iter().map(ToString::to_string).collect()
    }

    fn left() -> k8s::Remains {
        k8s::Remains {
            pods: vec!["prod-0".to_owned()],
            claims: vec!["data-prod-0".to_owned()],
            tags: ["2.6.1".to_owned()].into(),
            release: Some("bao".to_owned()),
            ..k8s::Remains::default()
        }
    }

    #[test]
    fn the_volumes_of_deleted_claims_are_saved_before_helm_replaces_the_pods() {
        let mut left = left();
        assert!(!steps(&left).concat().contains("persistentvolume"));
        left.endangered.push("pv-0".to_owned());
        let steps = steps(&left);
        let position = |text| steps.iter().position(|it| it.contains(text)).expect(text);
        assert!(position("patch persistentvolume pv-0") < position("helm upgrade"));
    }

    #[test]
    fn the_new_statefulset_gets_the_version_of_the_remaining_pods() {
        let mut left = left();
        assert!(steps(&left).concat().contains("server.image.tag to 2.6.1"));
        left.tags.insert("2.6.2".to_owned());
        assert!(!steps(&left).concat().contains("server.image.tag"));
    }
}
