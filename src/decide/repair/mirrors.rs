//! Keeps a webhook that rewrites the images of pods from looking like a change of the template.

use crate::model::{fact::Fact, image, observation::Observation};

/// Gives each pod that runs the template's image the name that the template uses.
pub(crate) fn resolve_mirrors(observed: &mut Observation) {
    let Fact::Known(set) = &mut observed.voters else {
        return;
    };
    let Some(wanted) = &set.image else { return };
    for pod in &mut set.pods {
        let Some(pulled) = &mut pod.image else {
            continue;
        };
        // The tag is compared too, because a pod's image can be changed in place.
        let is_from_template = pod.revision == set.update_revision
            && image::tag(pulled).is_none_or(|it| Some(it) == image::tag(wanted));
        if is_from_template || image::is_mirror(pulled, wanted) {
            pulled.clone_from(wanted);
        }
    }
}
