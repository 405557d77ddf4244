//! Merges an error that several pods share.

/// The placeholder for the pod's name in an error that is otherwise the same for several pods.
const POD: &str = "<pod>";

struct Group {
    pods: Vec<String>,
    error: String,
    pattern: String,
}

/// Formats pairs of a pod and its error as `prod-0, prod-1: refused; prod-2: timed out`.
pub(super) fn merged(errors: impl IntoIterator<Item = (String, String)>) -> Option<String> {
    let mut groups: Vec<Group> = Vec::new();
    for (pod, error) in errors {
        let pattern = error.replace(pod.as_str(), POD);
        let is_same = |group: &Group| group.error == error || group.pattern == pattern;
        if let Some(index) = groups.iter().position(is_same) {
            let group = &mut groups[index];
            if group.error != error {
                group.error = pattern;
            }
            group.pods.push(pod);
        } else {
            groups.push(Group {
                pods: vec![pod],
                error,
                pattern,
            });
        }
    }
    let parts: Vec<String> = groups
        .iter()
        .map(|group| format!("{}: {}", group.pods.join(", "), group.error))
        .collect();
    (!parts.is_empty()).then(|| parts.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(errors: &[&str]) -> Option<String> {
        let pods = errors.iter().enumerate();
        merged(pods.map(|(nth, error)| (format!("prod-{nth}"), (*error).to_owned())))
    }

    #[test]
    fn pods_with_the_same_error_are_listed_together() {
        assert_eq!(of(&[]), None);
        assert_eq!(
            of(&["refused", "timed out", "refused"]).as_deref(),
            Some("prod-0, prod-2: refused; prod-1: timed out")
        );
    }

    #[test]
    fn errors_that_differ_only_in_the_pod_name_are_merged() {
        assert_eq!(
            of(&["no route to prod-0", "no route to prod-1"]).as_deref(),
            Some("prod-0, prod-1: no route to <pod>")
        );
        assert_eq!(
            of(&["valid for prod-0", "valid for prod-0"]).as_deref(),
            Some("prod-0, prod-1: valid for prod-0")
        );
    }
}
