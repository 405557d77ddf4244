//! Tests volume claims that have green's names but existed before the upgrade.

use std::time::Duration;

use serde_json::json;

use super::{BLUE_GREEN, Cluster, NEW, OLD, cluster};
use crate::{
    commands::rehearse::tests::{
        blue_green::on_a_thread,
        cluster::{DONE, KILLED, REFUSED},
    },
    sim::kubernetes::Kind,
};

const UPGRADE: &str = "baoctl upgrade bluegreen prod -n vault --to 2.6.2";
const ROLLBACK: &str = "baoctl upgrade rollback prod -n vault --take-over";

impl Cluster {
    fn claims(&self) -> Vec<String> {
        let world = self.world.lock();
        let claims = world
            .kubernetes
            .objects(Kind::PersistentVolumeClaim, "vault");
        claims.map(|(key, _)| key.name.clone()).collect()
    }

    fn plan_step(&self, beginning: &str) -> Option<String> {
        let mut steps = self.shown_plan().steps.into_iter().map(|step| step.text);
        steps.find(|text| text.starts_with(beginning))
    }
}

#[test]
#[ignore = "long"]
fn volume_claims_kept_by_a_finished_upgrade_survive_a_reverted_spec() {
    on_a_thread(|| {
        for operator_runs in [false, true] {
            let mut cluster = cluster(BLUE_GREEN, None);
            assert_eq!(cluster.paste(UPGRADE), DONE, "{}", cluster.report());
            if !operator_runs {
                cluster.stop_operator();
            }
            let spec = json!({ "spec": { "version": OLD, "image": super::image(OLD) } });
            cluster.patch(super::RESOURCE, spec, "argocd-controller");
            cluster.wait(Duration::from_secs(30));
            let before = cluster.claims();
            assert_eq!(before.len(), 6);
            assert_eq!(cluster.paste(ROLLBACK), DONE, "{}", cluster.report());
            assert_eq!(cluster.claims(), before);
            let kept = cluster.plan_step("keep the volume claims").expect("a step");
            assert!(kept.contains(&cluster.scenario.cluster.voters()), "{kept}");
            assert_eq!(cluster.plan_step("delete"), None);
        }
    });
}

#[test]
fn a_rollback_deletes_and_names_the_claims_that_the_operator_created() {
    on_a_thread(|| {
        let mut cluster = cluster(BLUE_GREEN, None);
        let before = cluster.claims();
        cluster.declare(NEW);
        cluster.wait_for_phase("Syncing");
        let mut created = cluster.claims();
        created.retain(|name| !before.contains(name));
        cluster.expect_rollback();
        cluster.assert_finishes(ROLLBACK, OLD);
        assert_eq!(cluster.claims(), before);
        let step = cluster.plan_step("delete green's").expect("a step");
        assert!(
            created.len() == 3 && step.ends_with(&created.join(", ")),
            "{step}"
        );
    });
}

#[test]
fn preexisting_volume_claims_survive_a_crash_and_a_delete_retention_policy() {
    on_a_thread(|| {
        let mut cluster = Cluster::new(
            "name: earlier\nto: 2.6.2\ncluster: { version: 2.6.1, strategy: blueGreen, retention: \
             { whenScaled: Delete, whenDeleted: Delete } }\nfaults: [{ when: { write: 6 }, what: \
             { crash: {} } }]\n",
        );
        cluster.world.lock().keep_earlier_claims(3);
        let before = cluster.claims();
        cluster.declare(NEW);
        cluster.wait_for_phase("Syncing");
        cluster.expect_rollback();
        assert_eq!(cluster.paste(ROLLBACK), KILLED);
        cluster.assert_finishes("baoctl resume prod -n vault", OLD);
        assert_eq!(cluster.claims(), before);
    });
}

#[test]
fn a_take_over_deletes_preexisting_claims_only_with_delete_leftover_volumes() {
    on_a_thread(|| {
        let mut cluster = cluster(BLUE_GREEN, None);
        cluster.world.lock().keep_earlier_claims(3);
        cluster.stop_operator();
        cluster.declare(NEW);
        let line = format!("{UPGRADE} --take-over");
        assert_eq!(cluster.paste(&line), REFUSED, "{}", cluster.report());
        assert!(cluster.finding("colours.volumes").verdict.stops());
        cluster.assert_finishes(&format!("{line} --delete-leftover-volumes"), NEW);
        assert!(cluster.plan_step("delete the leftover").is_some());
    });
}
