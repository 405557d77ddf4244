//! Determines a cluster's current image and derives its target image.

use super::goal::{ColourGoal, Goal};
use crate::model::{
    cluster::Cluster, image::is_reference, observation::Observation, version::Version,
    version_data::VersionData,
};

/// If the goal has a version but no image, adds the vendor suffix of the current `spec.version` to
/// that version. The operator requires `spec.version` to match the image tag.
pub(crate) fn with_vendor_suffix(goal: &Goal, cluster: &Cluster) -> Goal {
    let mut goal = goal.clone();
    if let Goal::To {
        version: Some(version),
        image: None,
    }
    | Goal::Colours(ColourGoal::To {
        version,
        image: None,
        ..
    }) = &mut goal
        && let Ok(current) = cluster.spec.version.parse()
    {
        *version = version.in_variant_of(&current);
    }
    goal
}

/// The image of the first outdated pod, or of the first pod if all match the template.
pub(crate) fn old_image(observed: &Observation) -> Option<String> {
    let voters = observed.voters.known()?;
    voters
        .pods
        .iter()
        .find(|pod| pod.revision != voters.update_revision)
        .or(voters.pods.first())?
        .image
        .clone()
}

/// Derives the target image by replacing the version in the current image's tag, keeping its vendor
/// suffix. Returns `None` if the tag is not the current version, if the image has a digest, or if
/// the target is not valid in a tag, such as `2.7.2+hsm`.
pub(crate) fn derive_from_current(
    cluster: &Cluster,
    observed: &Observation,
    from: &Version,
    to: &Version,
) -> Option<String> {
    let present = cluster.spec.image.clone().or_else(|| {
        observed
            .voters
            .known()
            .and_then(|voters| voters.image.clone())
    })?;
    // If the tag is not `from`, try `spec.version`: the spec may already name a newer version and
    // its image.
    let declared = || swap_tag(&present, &cluster.spec.version.parse().ok()?, to);
    swap_tag(&present, from, to).or_else(declared)
}

/// Replaces the version `from` in an image's tag with `to`. Returns `None` if the image has a
/// digest, its tag is not `from`, or the result is invalid or not published by OpenBao.
pub(crate) fn swap_tag(image: &str, from: &Version, to: &Version) -> Option<String> {
    if image.contains('@') {
        return None;
    }
    let (repository, tag) = image.rsplit_once(':')?;
    let prefix = if tag.starts_with('v') { "v" } else { "" };
    let tag = tag.parse::<Version>().ok().filter(|tag| tag == from)?;
    let image = format!("{repository}:{prefix}{}", to.in_variant_of(&tag));
    let discontinued = VersionData::built_in().discontinued(&image, from, to);
    (is_reference(&image) && discontinued.is_none()).then_some(image)
}

#[cfg(test)]
mod tests {
    use super::swap_tag;

    #[test]
    fn a_discontinued_image_is_not_derived() {
        for (image, from, to, is_derived) in [
            ("quay.io/openbao/openbao-hsm:2.6.2", "2.6.2", "2.7.2", false),
            ("r.io:5000/openbao-hsm-ubi:2.5.5", "2.5.5", "2.7.0", false),
            ("openbao/openbao-hsm:2.6.2", "2.6.2", "2.6.6", true),
            ("r.io/openbao-hsm:2.7.0", "2.7.0", "2.7.2", true),
            ("r.io/openbao-hsm/openbao:2.6.2", "2.6.2", "2.7.2", true),
            ("openbao/openbao:2.5.5-arm64", "2.5.5", "2.6.3", false),
            ("openbao/openbao-ubi:2.4.4-amd64", "2.4.4", "2.7.2", false),
            ("openbao/openbao:2.4.4-arm64", "2.4.4", "2.5.5", true),
        ] {
            let [from, to] = [from, to].map(|it| it.parse().expect("a version"));
            assert_eq!(swap_tag(image, &from, &to).is_some(), is_derived, "{image}");
        }
    }

    #[test]
    fn only_a_tag_that_is_the_present_version_is_replaced() {
        let v = |text: &str| text.parse().expect("a version");
        let swap = |image: &str| swap_tag(image, &v("2.6.2"), &v("2.7.2"));
        assert_eq!(
            swap("openbao/openbao:2.6.2").as_deref(),
            Some("openbao/openbao:2.7.2")
        );
        assert_eq!(
            swap("r.io:5000/bao:v2.6.2").as_deref(),
            Some("r.io:5000/bao:v2.7.2")
        );
        let hsm = swap_tag("openbao/openbao:2.6.2", &v("2.6.2"), &v("2.7.2+hsm"));
        assert_eq!(hsm, None);
        assert_eq!(
            swap("r.io/bao:2.6.2-ubi").as_deref(),
            Some("r.io/bao:2.7.2-ubi")
        );
        let variant = swap_tag("r.io/bao:2.6.2-ubi", &v("2.6.2"), &v("2.7.2-fips"));
        assert_eq!(variant.as_deref(), Some("r.io/bao:2.7.2-fips"));
        assert_eq!(swap("openbao/openbao:latest"), None);
        assert_eq!(swap("r.io:5000/bao"), None);
        assert_eq!(swap("openbao/openbao@sha256:0123"), None);
        assert_eq!(swap("openbao/openbao:2.6.2@sha256:0123"), None);
    }
}
