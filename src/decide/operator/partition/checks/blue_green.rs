//! The additional checks of a blue/green run.

use crate::{
    decide::preflight::{Preflight, evaluate_fact, with_image},
    model::{
        advice::command::Command,
        blue_green::{blue_green_run::BlueGreenRun, revision::Revision},
        check::{CheckId, finding::Finding},
        fact::Fact,
        names::PodName,
    },
};

pub(crate) fn blue(preflight: &Preflight<'_>, run: &BlueGreenRun) -> Finding {
    const ID: CheckId = CheckId::ColoursBlue;
    let observed = &preflight.survey.observed;
    let name = observed
        .cluster
        .known()
        .map(|cluster| &cluster.reference.name);
    evaluate_fact(ID, "the voters' StatefulSet", &observed.voters, |voters| {
        let ours = [&run.blue, &run.green];
        let named = name.and_then(|name| {
            ours.into_iter()
                .find(|revision| revision.statefulset(name) == voters.name)
        });
        let selected = if preflight.resuming {
            None
        } else {
            named.and_then(Revision::controller_revision)
        };
        let mut pods = voters.pods.iter();
        if let Some(pod) = pods.find(|pod| selected.is_some_and(|it| pod.revision != it)) {
            let message = format!(
                "{} does not have the revision in status.blueGreen.blueControllerRevision, so the \
                 Service and green would not find it",
                pod.pod.name
            );
            return Finding::fail(ID, message).remedy("Wait for the operator to update its status");
        }
        match named {
            Some(revision) => Finding::pass(ID, format!("revision {revision} is serving")),
            None => Finding::fail(
                ID,
                format!(
                    "{} is neither the blue nor the green StatefulSet of this run",
                    voters.name
                ),
            ),
        }
    })
}

pub(crate) fn hook(preflight: &Preflight<'_>, run: &BlueGreenRun) -> Finding {
    const ID: CheckId = CheckId::ColoursHook;
    let observed = &preflight.survey.observed;
    if preflight.run.abandoned.is_some() {
        return Finding::skipped(ID, "the hook does not run during an abort or rollback");
    }
    evaluate_fact(ID, "the cluster resource", &observed.cluster, |cluster| {
        let Some(hook) = cluster.pre_promotion_hook() else {
            return Finding::pass(ID, "none");
        };
        if let Some(at) = run.hook_passed_at {
            let at = at.strftime("%H:%M:%SZ");
            return Finding::pass(ID, format!("{} passed at {at}", hook.image));
        }
        evaluate_fact(ID, "the hook's Job", &observed.hook, |job| match job {
            Some(job) if !job.is_of(&preflight.run.id) && !preflight.run.took_over => {
                Finding::fail(
                    ID,
                    format!(
                        "Job {} already exists and does not belong to this run",
                        job.name
                    ),
                )
                .run(
                    "If the Job is no longer needed, delete it",
                    Command::kubectl(&cluster.reference.namespace, "delete job").arg(&job.name),
                )
            }
            _ => Finding::pass(
                ID,
                format!(
                    "{} runs as a Job before the green servers are promoted, with a timeout of {} \
                     s",
                    hook.image,
                    hook.timeout.as_secs()
                ),
            ),
        })
    })
}

/// Green's pods use the same certificate as blue's, so it must cover their names if it covers blue's.
pub(crate) fn certificate(preflight: &Preflight<'_>, run: &BlueGreenRun) -> Finding {
    const ID: CheckId = CheckId::ColoursCertificate;
    if preflight.run.abandoned.is_some() {
        return Finding::skipped(ID, "an abort or rollback creates no green pods");
    }
    let cluster = preflight.survey.observed.cluster.known();
    if cluster.is_some_and(|cluster| cluster.spec.plain_http) {
        return Finding::pass(ID, "the servers do not use TLS");
    }
    evaluate_fact(
        ID,
        "the server certificate",
        &preflight.survey.certificate,
        |certificate| {
            let blue = run.blue.pod(&preflight.intent.cluster.name, 0);
            if certificate.not_for.contains(&blue) {
                return Finding::pass(ID, "the servers share one TLS name");
            }
            let names: Vec<&str> = certificate.not_for.iter().map(PodName::as_str).collect();
            if names.is_empty() {
                return Finding::pass(ID, "the certificate covers the green pods");
            }
            Finding::fail(
                ID,
                format!("the server certificate does not cover {}", names.join(", ")),
            )
            .remedy(
                "Neither baoctl nor the other servers would trust these pods. Add a wildcard for \
                 the headless Service to the certificate, or add each name with its Service and \
                 namespace (in spec.tls.extraSANs if the operator issues the certificate)",
            )
        },
    )
}

pub(crate) fn volumes(preflight: &Preflight<'_>, run: &BlueGreenRun) -> Finding {
    const ID: CheckId = CheckId::ColoursVolumes;
    let observed = &preflight.survey.observed;
    let volumes = match &observed.colour_parts {
        Fact::Known(Some(parts)) => &parts.green_volumes[..],
        Fact::Known(None) if preflight.resuming => &[],
        Fact::Known(None) => return Finding::unknown(ID, "the green volumes were not read"),
        Fact::Unknown(why) => {
            return Finding::unknown(ID, format!("the green volumes could not be read: {why}"));
        }
    };
    let names: Vec<&str> = (volumes.iter())
        .filter(|volume| !preflight.resuming || run.kept_claims().contains(&volume.uid))
        .map(|volume| volume.name.as_str())
        .collect();
    match (names.is_empty(), preflight.resuming) {
        (true, true) => return Finding::skipped(ID, "the green volumes belong to this run"),
        (true, false) => return Finding::pass(ID, "none"),
        (false, _) => {}
    }
    let found = format!(
        "these volumes are left over from an earlier upgrade: {}",
        names.join(", ")
    );
    if preflight.run.abandoned.is_some() {
        return Finding::pass(ID, format!("{found}; the run keeps them"));
    }
    if preflight.resuming && observed.has_green(&run.green) {
        return Finding::warn(ID, format!("{found}; green's servers use them"));
    }
    if run.delete_leftover_volumes {
        return Finding::warn(ID, format!("{found}; the run deletes them"));
    }
    Finding::fail(ID, found).run(
        "A server on an old volume looks healthy but never joins the cluster. To delete these \
         volumes and their data",
        with_image(preflight, &preflight.run.target.image).arg("--delete-leftover-volumes"),
    )
}
