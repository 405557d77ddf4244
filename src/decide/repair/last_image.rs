//! Whether servers without a pod last ran the image that the pod template has now.
//!
//! Under `OnDelete`, Kubernetes before 1.37 never advances `status.currentRevision`. It names the
//! template of the first installation, and so says nothing about the version of the data.

use super::View;
use crate::{
    decide::facts::pod_failure,
    model::{
        image::is_mirror,
        kubernetes::{template_revision::TemplateRevision, workload::Workload},
        names::PodName,
    },
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum LastImage<'a> {
    /// Every template that the servers can have run has the same image.
    Same,
    /// A server that still has its pod last ran another image.
    Other { pod: &'a PodName, image: &'a str },
    /// The servers may have run another image, for this reason.
    Unknown(String),
    /// The template is that of the first installation, and later ones cannot be read.
    FirstTemplate,
}

pub(super) fn of<'a>(set: &'a Workload, view: &View) -> LastImage<'a> {
    let is_same = |image: Option<&str>| {
        let both = image.zip(set.image.as_deref());
        both.is_some_and(|(image, now)| image == now || is_mirror(image, now))
    };
    let started = set.pods.iter().filter(|it| !pod_failure::never_ran(it));
    let mut images = started.filter_map(|it| Some((&it.pod.name, it.image.as_deref()?)));
    if let Some((pod, image)) = images.find(|(_, image)| !is_same(Some(image))) {
        return LastImage::Other { pod, image };
    }
    match view.revisions.known().and_then(|it| may_have_run(set, it)) {
        Some(revisions) if revisions.iter().all(|it| is_same(it.image.as_deref())) => {
            LastImage::Same
        }
        Some(_) => LastImage::Unknown("the pod template has had other images".to_owned()),
        None if set.current_revision != set.update_revision => {
            let why = view.revisions.unknown().unwrap_or("it is incomplete");
            LastImage::Unknown(format!(
                "the pod template has changed, and its history cannot be read: {why}"
            ))
        }
        None if set.partition().is_none() && set.generation > 1 => LastImage::FirstTemplate,
        None => LastImage::Same,
    }
}

/// The templates from `currentRevision` on. Returns `None` if that one is missing.
fn may_have_run<'a>(
    set: &Workload,
    all: &'a [TemplateRevision],
) -> Option<Vec<&'a TemplateRevision>> {
    let current = all.iter().find(|it| it.name == set.current_revision)?;
    // A return to the first template gives it the highest number, although no pod was replaced.
    let is_later = |it: &&TemplateRevision| {
        it.number >= current.number || set.partition().is_none() && it.created >= current.created
    };
    Some(all.iter().filter(is_later).collect())
}
