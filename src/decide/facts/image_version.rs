//! Which OpenBao version an image contains. The tag is only a hint.

use super::versions::is_one_way;
use crate::model::{
    image::{repository, tag},
    kubernetes::workload::Pod,
    observation::Observation,
    server::node::NodeView,
    version::Version,
};

/// The image of each pod whose server responded, with the version that it reported.
fn list_reported(observed: &Observation) -> impl Iterator<Item = (&str, &Version)> {
    let pods = observed.workloads().flat_map(|workload| &workload.pods);
    pods.filter_map(|pod| {
        let version = observed.node(&pod.pod.name).and_then(NodeView::version)?;
        Some((pod.image.as_deref()?, version))
    })
}

fn parse_tag(image: &str) -> Option<Version> {
    tag(image)?.parse().ok()
}

/// The version that the image's tag states, without a vendor suffix. Returns `None` if the tag is
/// not a reliable indication of the OpenBao version.
pub(crate) fn by_tag(image: &str, observed: &Observation) -> Option<Version> {
    let version = parse_tag(image)?;
    let related =
        list_reported(observed).filter(|(other, _)| repository(other) == repository(image));
    let related: Vec<(Version, &Version)> = related
        .filter_map(|(other, runs)| Some((parse_tag(other)?, runs)))
        .collect();
    // If a running image from this repository reports another release than its tag, the
    // repository's tags are not OpenBao versions.
    if related
        .iter()
        .any(|(tag, runs)| tag.release() != runs.release())
    {
        return None;
    }
    let Some(word) = version.ambiguous_suffix() else {
        return Some(version.without_vendor_suffix());
    };
    // The suffix could be a pre-release or a vendor's label. Decide by what a running image with
    // the same suffix reports.
    let mut related = related.iter();
    let (tag, runs) = related.find(|(tag, _)| tag.ambiguous_suffix() == Some(word))?;
    Some(if tag == *runs {
        version.without_vendor_suffix()
    } else {
        version.release()
    })
}

/// Returns the version in the image's tag if it differs from `version`. If the tag has a vendor
/// suffix, it also matches a pre-release of the same release, because such a tag may omit the
/// pre-release part.
pub(crate) fn contradiction(
    image: &str,
    version: &Version,
    observed: &Observation,
) -> Option<Version> {
    let stated = by_tag(image, observed)?;
    let has_suffix = parse_tag(image)?.vendor_suffix().is_some();
    let fits = stated == *version || has_suffix && stated == version.release();
    (!fits).then_some(stated)
}

/// The version that a server running this exact image reports. Returns `None` unless the image has
/// a digest or a version tag, because a tag such as `latest` can resolve to another image at the
/// next pull.
pub(crate) fn by_server<'a>(image: &str, observed: &'a Observation) -> Option<&'a Version> {
    let is_fixed = image.contains('@') || parse_tag(image).is_some();
    list_reported(observed)
        .find_map(|(other, version)| (is_fixed && other == image).then_some(version))
}

/// The version in an image: the one that a server with this image reports, or else the one in its tag.
pub(crate) fn find(image: &str, observed: &Observation) -> Option<Version> {
    by_server(image, observed)
        .cloned()
        .or_else(|| by_tag(image, observed))
}

/// The version that the tag of the voters' template states.
pub(crate) fn of_template(observed: &Observation) -> Option<Version> {
    by_tag(observed.voters.known()?.image.as_deref()?, observed)
}

/// Whether `image` is a later patch release of the one that `pod` runs, so that the cluster can return from it.
pub(crate) fn is_patch_of(image: &str, pod: &Pod, observed: &Observation) -> bool {
    let is_related = pod
        .image
        .as_deref()
        .is_some_and(|it| repository(it) == repository(image));
    let versions = of_pod(pod, observed).zip(by_tag(image, observed));
    is_related
        && versions.is_some_and(|(now, next)| {
            now < next && now.line() == next.line() && !is_one_way(&now, &next)
        })
}

/// The version that every voter reports, if they all respond and agree.
pub(crate) fn of_voters(observed: &Observation) -> Option<&Version> {
    let pods = observed.voters.known()?.pods.iter();
    let mut versions = pods.map(|pod| observed.node(&pod.pod.name)?.version());
    let first = versions.next()??;
    versions.all(|it| it == Some(first)).then_some(first)
}

/// The versions that the responding voters report.
pub(crate) fn of_responding_voters(
    observed: &Observation,
) -> impl Iterator<Item = &Version> + Clone {
    let pods = observed.voters.known().into_iter().flat_map(|it| &it.pods);
    pods.filter_map(|pod| observed.node(&pod.pod.name)?.version())
}

/// The version that a pod's server reports, or else the one that its tag states.
pub(crate) fn of_pod(pod: &Pod, observed: &Observation) -> Option<Version> {
    let told = observed.node(&pod.pod.name).and_then(NodeView::version);
    told.cloned()
        .or_else(|| by_tag(pod.image.as_deref()?, observed))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::example::Example;

    /// Reads a tag on a cluster whose servers report 2.6.1 and have the tag `running`.
    fn read(tag: &str, running: &str) -> Option<String> {
        let mut world = Example::three("2.6.1");
        for pod in &mut world.voters_mut().pods {
            pod.image = Some(format!("acme/bao:{running}"));
        }
        by_tag(&format!("acme/bao:{tag}"), &world.observed).map(|version| version.to_string())
    }

    #[test]
    fn vendor_suffixes_are_dropped_and_pre_releases_are_kept() {
        for (tag, version) in [
            ("2.6.2-acme-1.0.0", "2.6.2"),
            ("v2.6.2-amd64", "2.6.2"),
            ("2.6.2-alpine3.20", "2.6.2"),
            ("2.6.2-r3", "2.6.2"),
            ("2.7.0-beta20260622", "2.7.0-beta20260622"),
            ("2.7.0-rc.1-ubi", "2.7.0-rc.1"),
        ] {
            assert_eq!(read(tag, "2.6.1").as_deref(), Some(version), "{tag}");
        }
    }

    #[test]
    fn the_user_can_name_a_pre_release_behind_a_vendor_suffix() {
        let observed = Example::three("2.6.1").observed;
        let refuses = |tag: &str, version: &str| {
            let version = version.parse().expect("a version");
            contradiction(&format!("bao:{tag}"), &version, &observed).is_some()
        };
        assert!(!refuses("2.7.0-acme-beta1", "2.7.0-beta1"));
        assert!(refuses("2.7.0-acme", "2.7.1"));
        assert!(refuses("2.7.0", "2.7.0-beta1"));
        assert!(refuses("2.7.0-beta1-ubi", "2.7.0"));
    }

    #[test]
    fn a_moving_tag_is_not_identified_by_the_servers_that_run_it() {
        for (image, known) in [("bao:latest", false), ("bao@sha256:00", true)] {
            let mut world = Example::three("2.6.1");
            world.voters_mut().pods[0].image = Some(image.to_owned());
            assert_eq!(
                by_server(image, &world.observed).is_some(),
                known,
                "{image}"
            );
        }
    }

    #[test]
    fn an_ambiguous_tag_needs_evidence_from_a_running_server() {
        assert_eq!(read("2.6.2-dev", "2.6.1"), None);
        assert_eq!(read("2.6.2-dev", "2.6.1-dev").as_deref(), Some("2.6.2"));
        assert_eq!(read("1.1.0", "1.0.0"), None);
    }
}
