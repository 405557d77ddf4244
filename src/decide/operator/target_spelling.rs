//! The versions and images that baoctl could run, but that stop the operator once they are in the spec
//! (`docs/facts/operator.md` P66).

use crate::{
    decide::facts::image_version,
    model::{image, observation::Observation, run::record::RunRecord, version::Version},
};

/// Why the operator would stop, and the version that it accepts together with a digest.
pub(crate) fn obstacle(run: &RunRecord, observed: &Observation) -> Option<(String, Version)> {
    let to = &run.target.version;
    let mut reported = image_version::of_responding_voters(observed);
    if to.vendor_suffix().is_some() && reported.all(|it| it.vendor_suffix().is_none()) {
        let runs = to.without_vendor_suffix();
        let why = format!(
            "the servers would report {runs}, so the operator would take spec.version {to} for a \
             downgrade, and stop managing the cluster"
        );
        return Some((why, runs));
    }
    let image = run.spec_image().filter(|it| !it.contains('@'))?;
    let tag: Version = image::tag(image)?.parse().ok()?;
    (tag.to_string() != to.to_string()).then(|| {
        let why = format!(
            "the tag of {image} is not exactly {to}, so the operator would stop managing the \
             cluster"
        );
        (why, to.clone())
    })
}
