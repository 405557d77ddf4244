//! Tests upgrades with each value of `spec.imageVerification.failurePolicy`.

use serde_json::json;

use super::{Cluster, DONE, HALTED, REFUSED, WAIVER, cluster, on_a_thread};
use crate::model::{check::finding::Verdict, run::halt::HaltReason};

const ROLLING: &str = "baoctl upgrade rolling prod -n vault --to 2.6.2 --as-operator";

/// No simulated image is signed with a custom key, so every verification fails.
fn unsigned(shape: &str, policy: &str) -> Cluster {
    let cluster = cluster("0.7", ("2.6.1", "2.6.2"), shape);
    let verification = json!({ "enabled": true, "failurePolicy": policy, "publicKey": "key" });
    cluster.edit_spec(&json!({ "imageVerification": verification }));
    cluster
}

fn signed(shape: &str) -> Cluster {
    let shape = format!("imageVerification: enabled, {shape}");
    let cluster = cluster("0.7", ("2.6.1", "2.6.2"), &shape);
    cluster.edit_spec(&json!({ "imageVerification": { "failurePolicy": "Warn" } }));
    cluster
}

impl Cluster {
    fn reports_failed_verification(&self) -> bool {
        let warnings = self.result().warnings;
        warnings
            .iter()
            .any(|it| it.contains("operator could not verify"))
    }
}

#[test]
fn with_policy_block_a_failed_image_verification_halts_a_rolling_upgrade() {
    on_a_thread(|| {
        let mut cluster = unsigned("", "Block");
        let pods = cluster.pods();
        cluster.ends(ROLLING, HALTED);
        let halt = cluster.result().halt.expect("a halt");
        assert_eq!(halt.reason, HaltReason::TemplateNotRendered);
        assert_eq!(cluster.pods(), pods);
    });
}

#[test]
fn with_policy_warn_a_rolling_upgrade_continues_and_reports_a_failed_verification() {
    on_a_thread(|| {
        for (mut cluster, fails) in [(unsigned("", "Warn"), true), (signed(""), false)] {
            cluster.ends(ROLLING, DONE);
            assert_eq!(cluster.finding("image.verification").verdict, Verdict::Warn);
            assert_eq!(cluster.reports_failed_verification(), fails);
            cluster.assert_at_rest("2.6.2");
        }
    });
}

#[test]
#[ignore = "long"]
fn with_policy_warn_blue_green_needs_neither_a_waiver_nor_a_digest() {
    on_a_thread(|| {
        let shape = "strategy: blueGreen";
        for mut cluster in [unsigned(shape, "Warn"), signed(shape)] {
            cluster.ends(&ROLLING.replace("rolling", "bluegreen"), DONE);
            for id in ["image.verification", "image.pinned"] {
                assert_eq!(cluster.finding(id).verdict, Verdict::Warn, "{id}");
            }
            assert!(!cluster.has_pending_rollout());
        }
    });
}

#[test]
fn with_policy_warn_ignoring_the_template_check_needs_no_other_waiver() {
    on_a_thread(|| {
        let line = format!("{ROLLING} {WAIVER}");
        unsigned("", "Block").ends(&line, REFUSED);
        unsigned("", "Warn").ends(&line, DONE);
    });
}

#[test]
fn with_policy_warn_an_operator_before_0_6_still_requires_an_image_digest() {
    on_a_thread(|| {
        let mut cluster = Cluster::new(
            "name: warn\nto: 2.6.2\ncluster: { version: 2.6.1, operator: since0.4 }\n",
        );
        let verification = json!({ "enabled": true, "failurePolicy": "Warn" });
        cluster.edit_spec(&json!({ "imageVerification": verification }));
        cluster.ends("baoctl upgrade rolling prod -n vault --to 2.6.2", REFUSED);
        assert_eq!(cluster.finding("image.verification").verdict, Verdict::Warn);
        assert_eq!(cluster.finding("image.pinned").verdict, Verdict::Fail);
    });
}
