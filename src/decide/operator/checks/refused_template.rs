//! Builds the preflight failure for a run that needs the operator to render a pod template, when
//! this operator release refuses to do so (`docs/facts/operator.md` P47). The finding lists other
//! commands that reach the target version.

use crate::{
    decide::{
        operator::{template::Reason, template_waiver::CHECK},
        preflight::Preflight,
        run_choice::swap_tag,
        safety::irreversible,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{CheckId, finding::Finding, waiver::Waiver},
        cluster::Cluster,
        image::repository,
        run::{record::RunRecord, upgrade_line::UpgradeLine},
        version::Version,
    },
};

/// The version to upgrade to first: the earliest 2.6 release whose servers work while an older
/// version is the leader. It needs no new listener configuration, and the operator accepts a
/// further upgrade from it.
const INTERMEDIATE: Version = Version::new(2, 6, 3);

pub(crate) fn finding(preflight: &Preflight<'_>, cluster: &Cluster, reason: Reason) -> Finding {
    let run = preflight.run;
    let from = &run.from;
    let to = &run.target.version;
    let message = format!(
        "the operator must render the pod template because it {reason}, but this operator release \
         renders nothing for an upgrade from {from} to {to}"
    );
    // Once a server of the target version has been the leader, no older version can be, so the only
    // option is to finish the upgrade.
    if irreversible::find_lockout(from, run, &preflight.survey.observed).is_some() {
        let step = without_operator(
            add_waiver(run.clone(), CHECK),
            cluster,
            "Finish the upgrade",
        );
        return Finding::fail(CHECK, message).steps([step]);
    }
    let is_split =
        (cluster.operator()).is_some_and(|it| it.profile.changes_listener(&INTERMEDIATE, to));
    let first = if is_split {
        to_intermediate(run)
    } else {
        run.clone()
    };
    let description = format!(
        "Upgrade to {} first, which needs no new template",
        first.target.version
    );
    let mut steps = vec![without_operator(first, cluster, &description)];
    let reference = &cluster.reference;
    if is_split {
        let second = UpgradeLine::to_start(&from_intermediate(run), reference);
        steps.push(NextStep::run(format!("Then upgrade to {to}"), second));
    }
    if is_split && reason == Reason::Configuration {
        steps.push(NextStep::run(
            "To upgrade in one run instead, after which the operator restarts every pod again",
            UpgradeLine::to_start(&add_waiver(run.clone(), CHECK), reference),
        ));
    }
    if preflight.resuming {
        let rollback = Command::baoctl("upgrade rollback", reference);
        let rollback = rollback.args(run.took_over.then_some("--take-over"));
        steps.push(NextStep::run(format!("To stay on {from}"), rollback));
    }
    Finding::fail(CHECK, message).steps(steps)
}

/// The step that upgrades without the operator rendering the template. If the cluster verifies
/// images, the step tells the user to verify and pin the image, as the operator would have.
fn without_operator(mut run: RunRecord, cluster: &Cluster, description: &str) -> NextStep {
    let image = run.target.image.clone();
    let description = if !cluster.verifies_images() {
        description.to_owned()
    } else if image.contains('@') {
        format!("Verify {image} with `cosign verify`, then upgrade without the operator")
    } else {
        run.target.ask_for("IMAGE".to_owned());
        format!(
            "Verify {image} with `cosign verify`, then upgrade without the operator. Replace \
             IMAGE with {image}@sha256:DIGEST"
        )
    };
    if cluster.verifies_images() {
        run = add_waiver(add_waiver(run, CHECK), CheckId::ImageVerification);
    }
    NextStep::run(description, UpgradeLine::to_start(&run, &cluster.reference))
}

fn to_intermediate(run: &RunRecord) -> RunRecord {
    let image = &run.target.image;
    let tagged = image.split('@').next().unwrap_or(image);
    let image = swap_tag(tagged, &run.target.version, &INTERMEDIATE)
        .unwrap_or_else(|| format!("{}:{INTERMEDIATE}", repository(image)));
    let mut first = run.clone();
    first.superseded = Some(run.target.version.clone());
    first.target.version = INTERMEDIATE;
    first.target.ask_for(image);
    first.until_no_return = false;
    first.waivers.retain(|it| *it != Waiver::AcceptOneWay);
    first
}

fn from_intermediate(run: &RunRecord) -> RunRecord {
    let mut second = run.clone();
    second.took_over = false;
    // Use another file name, because baoctl refuses to overwrite the first upgrade's snapshot.
    let file = run.snapshot_wanted.as_ref();
    second.snapshot_wanted = file.map(|file| format!("{file}.{INTERMEDIATE}"));
    second
}

fn add_waiver(mut run: RunRecord, check: CheckId) -> RunRecord {
    let waiver = Waiver::IgnoreCheck(check);
    if !run.waives(&waiver) {
        run.waivers.push(waiver);
    }
    run
}
