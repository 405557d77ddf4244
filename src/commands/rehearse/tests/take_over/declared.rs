//! Upgrades whose target is in the spec before baoctl runs.

use std::{env, fs, process, time::Duration};

use serde_json::{Value, json};

use super::{BLUE_GREEN, Cluster, NEW, OLD, RESOURCE, ROLLING, cluster, image};
use crate::{
    commands::rehearse::{
        process::USER,
        tests::{
            blue_green::on_a_thread,
            cluster::{DONE, REFUSED},
        },
    },
    model::{check::finding::Verdict, exit_code::ExitCode, run::pause::PauseRequest},
    sim::{executor::Ended, kubernetes::Kind},
};

const HALTED: Ended<ExitCode> = Ended::With(ExitCode::Halted);

const STRATEGIES: [(&str, &str); 2] = [
    (ROLLING, "baoctl upgrade rolling prod -n vault"),
    (BLUE_GREEN, "baoctl upgrade bluegreen prod -n vault"),
];

/// Patches the `OpenBaoCluster` as `baoctl pause` does.
fn pause(cluster: &Cluster, by: &str) {
    let request = PauseRequest {
        by: by.to_owned(),
        at: cluster.world.lock().now().wall(),
        reason: None,
        paused_before: None,
    };
    let request = serde_json::to_string(&request).expect("JSON");
    let patch = json!({
        "metadata": { "annotations": { "baoctl.openbao.org/pause-requested": request } },
        "spec": { "paused": true },
    });
    cluster.patch(RESOURCE, patch, "baoctl");
    cluster.wait(Duration::from_secs(5));
}

fn is_paused(cluster: &Cluster) -> bool {
    cluster.object(RESOURCE)["spec"]["paused"] == true
}

#[test]
#[ignore = "long"]
fn the_spec_version_is_the_target_with_or_without_the_to_flag() {
    on_a_thread(|| {
        for (shape, command) in STRATEGIES {
            for flags in [String::new(), format!("--to {NEW}")] {
                let mut cluster = cluster(shape, None);
                pause(&cluster, USER);
                cluster.declare(NEW);
                cluster.world.lock().oracle.declared_by_others();
                assert_eq!(cluster.status().next, [command]);
                cluster.assert_finishes(&format!("{command} {flags}"), NEW);
            }
        }
    });
}

#[test]
fn status_prints_the_snapshot_that_the_blue_green_spec_requires() {
    on_a_thread(|| {
        let mut cluster = cluster(BLUE_GREEN, None);
        pause(&cluster, USER);
        let upgrade = json!({ "blueGreen": { "preUpgradeSnapshot": true } });
        cluster.patch(
            RESOURCE,
            json!({ "spec": { "upgrade": upgrade } }),
            "kubectl",
        );
        cluster.declare(NEW);
        cluster.world.lock().oracle.declared_by_others();
        let command = cluster.status().next.remove(0);
        assert_eq!(command, format!("{} --snapshot prod.snap", STRATEGIES[1].1));

        let file = env::temp_dir().join(format!("baoctl-required-{}.snap", process::id()));
        cluster.assert_finishes(&command.replace("prod.snap", &file.to_string_lossy()), NEW);
        fs::remove_file(file).expect("a snapshot");
    });
}

#[test]
fn no_pause_ends_while_the_spec_declares_an_unchecked_upgrade() {
    on_a_thread(|| {
        for (shape, command) in STRATEGIES {
            let mut cluster = cluster(shape, None);
            pause(&cluster, USER);
            cluster.declare(NEW);
            cluster.world.lock().oracle.declared_by_others();
            for flags in ["", "--end-pause", "--hand-over"] {
                assert_eq!(cluster.resume(flags), REFUSED, "{flags}");
                assert!(is_paused(&cluster));
            }
            let steps = cluster.refusal.clone().expect("an error").next_steps;
            let printed = steps[0].command.as_ref().expect("a command").to_string();
            assert_eq!(printed, command);
            if shape == ROLLING {
                cluster.assert_finishes(&printed, NEW);
            } else {
                cluster.declare(OLD);
                assert_eq!(cluster.resume(""), DONE, "{}", cluster.report());
                assert!(!is_paused(&cluster));
            }
        }
    });
}

#[test]
fn an_unattended_run_applies_the_spec_and_then_finds_nothing_to_do() {
    on_a_thread(|| {
        let mut cluster = cluster(ROLLING, None);
        pause(&cluster, USER);
        cluster.declare(NEW);
        cluster.world.lock().oracle.declared_by_others();
        let command = "baoctl upgrade rolling prod -n vault --unattended";
        cluster.assert_finishes(command, NEW);
        let pods = cluster.pod_uids();
        assert_eq!(cluster.paste(command), DONE, "{}", cluster.report());
        pause(&cluster, "colleague");
        assert_eq!(cluster.paste(command), Ended::With(ExitCode::Paused));
        assert_eq!(cluster.pod_uids(), pods);
    });
}

#[test]
fn a_halted_gitops_upgrade_rolls_back_to_the_previous_image() {
    on_a_thread(|| {
        for (shape, command) in STRATEGIES {
            let mut cluster = cluster(shape, Some("imageMissing"));
            pause(&cluster, USER);
            cluster.declare(NEW);
            assert_ne!(cluster.paste(command), DONE);
            for steps in [
                cluster.result().halt.expect("a halt").next_steps.to_vec(),
                cluster.status().next_steps,
            ] {
                assert!(
                    steps
                        .iter()
                        .any(|it| it.description.contains("in Git first")),
                    "{steps:?}"
                );
            }
            cluster.expect_rollback();
            cluster.assert_finishes("baoctl upgrade rollback prod -n vault", OLD);
        }
    });
}

#[test]
#[ignore = "long"]
fn changing_only_the_spec_image_replaces_every_pod() {
    on_a_thread(|| {
        for (shape, command) in STRATEGIES {
            let image = format!("mirror.example/openbao:{OLD}");
            let mut cluster = Cluster::new(&format!(
                "name: image\nto: {OLD}\nimage: {image}\ncluster: {{ version: {OLD}, {shape} }}\n"
            ));
            pause(&cluster, USER);
            cluster.patch(
                RESOURCE,
                json!({ "spec": { "image": image } }),
                "argocd-controller",
            );
            cluster.assert_finishes(command, OLD);
            let pods = cluster.status().pods;
            assert!(
                pods.iter().all(|pod| pod.image.as_ref() == Some(&image)),
                "{pods:?}"
            );
        }
    });
}

#[test]
fn an_upgrade_with_nothing_to_do_ends_the_users_own_pause_but_not_another_users() {
    on_a_thread(|| {
        for (shape, command) in STRATEGIES {
            let mut cluster = cluster(shape, None);
            let pods = cluster.pod_uids();
            assert_eq!(cluster.paste(command), DONE);
            pause(&cluster, USER);
            assert_eq!(cluster.paste(&format!("{command} --dry-run")), DONE);
            assert!(is_paused(&cluster));
            assert_eq!(cluster.paste(command), DONE);
            assert!(!is_paused(&cluster));
            pause(&cluster, "another-user");
            assert_eq!(cluster.paste(command), DONE);
            assert!(is_paused(&cluster));
            assert_eq!(cluster.pod_uids(), pods);
        }
    });
}

#[test]
#[ignore = "long"]
fn preflight_lists_the_steps_if_git_still_holds_the_old_version() {
    on_a_thread(|| {
        for (shape, command) in STRATEGIES {
            let mut cluster = cluster(shape, None);
            cluster.stop_operator();
            // Change the version and revert it, so that Argo CD becomes its field manager.
            cluster.declare(NEW);
            cluster.declare(OLD);
            assert_eq!(cluster.paste(&format!("{command} --to {NEW}")), REFUSED);
            let finding = cluster.finding("cluster.gitops-owner");
            assert_eq!((finding.verdict, finding.is_doubt), (Verdict::Fail, true));
            let remedy = finding.remedy.expect("a remedy");
            let steps = ["baoctl pause prod", "spec.version 2.6.2", command]
                .map(|step| remedy.find(step).expect(step));
            assert!(steps.is_sorted(), "{remedy}");
        }
    });
}

/// A cluster under the admission lock, whose user has only the Role that the examples grant.
fn with_printed_role(fault: Option<&str>) -> Cluster {
    let mut cluster = cluster("operator: since0.4, lock: since0.4", fault);
    cluster.bind_rolling_role();
    cluster
}

/// The ServiceAccount and arguments of each Job in an example, in the order in which they run.
fn jobs(example: &str) -> Vec<(Value, String)> {
    let manifests = serde_yaml::from_multiple::<Value>(example).expect("YAML");
    let jobs = manifests.iter().filter(|it| it["kind"] == "Job");
    jobs.map(|job| {
        let pod = &job["spec"]["template"]["spec"];
        let arguments: Vec<String> =
            serde_json::from_value(pod["containers"][0]["args"].clone()).expect("arguments");
        (
            pod["serviceAccountName"].clone(),
            format!("baoctl {}", arguments.join(" ")),
        )
    })
    .collect()
}

#[test]
fn the_gitops_examples_upgrade_a_changed_spec_and_unpause_an_unchanged_one() {
    on_a_thread(|| {
        for example in [
            include_str!("../../../../../examples/pipelines/argo-cd-operator.yaml"),
            include_str!("../../../../../examples/pipelines/flux-operator.yaml"),
        ] {
            let [(pauses_as, before), (upgrades_as, _)] = &jobs(example)[..] else {
                panic!("an example has two Jobs");
            };
            assert_eq!(pauses_as, upgrades_as);
            assert!(before.starts_with("baoctl pause prod --namespace=vault"));
            let upgrade = upgrade_command(example);
            let mut unchanged = with_printed_role(None);
            pause(&unchanged, USER);
            assert_eq!(unchanged.paste(&upgrade), DONE, "{}", unchanged.report());
            assert!(!is_paused(&unchanged));
            let mut cluster = with_printed_role(None);
            pause(&cluster, USER);
            cluster.declare(NEW);
            cluster.assert_finishes(&upgrade, NEW);
        }
    });
}

/// The upgrade command of an example, without the flags that the test harness adds or that name
/// a file in the pod.
fn upgrade_command(example: &str) -> String {
    let (_, command) = jobs(example).pop().expect("a Job");
    let words = command.split(' ');
    let words = words.filter(|word| *word != "--yes" && !word.contains("=/"));
    words.collect::<Vec<_>>().join(" ")
}

fn set_template_image(cluster: &Cluster, image: &str) {
    let set = (Kind::StatefulSet, "prod");
    let mut containers = cluster.object(set)["spec"]["template"]["spec"]["containers"].take();
    containers[0]["image"] = json!(image);
    let patch = json!({ "spec": { "template": { "spec": { "containers": containers } } } });
    cluster.patch(set, patch, "argocd-controller");
    cluster.wait(Duration::from_secs(1));
}

#[test]
fn the_chart_hook_replaces_a_broken_pod_after_a_commit_corrects_or_reverts_the_image() {
    on_a_thread(|| {
        let upgrade = "baoctl upgrade rolling prod -n vault --unattended".to_owned();
        for image in [format!("mirror.example/openbao:{NEW}"), image(OLD)] {
            let mut cluster = cluster("strategy: chart", Some("imageMissing"));
            assert_eq!(cluster.paste(&upgrade), HALTED, "{}", cluster.report());
            assert!(cluster.status().pods.iter().any(|pod| !pod.ready));
            set_template_image(&cluster, &image);
            assert_eq!(cluster.paste(&upgrade), DONE, "{}", cluster.report());
            let pods = cluster.status().pods;
            assert_eq!(pods.len(), 3);
            for pod in pods {
                assert!(pod.ready && pod.image.as_ref() == Some(&image), "{pod:?}");
            }
        }
    });
}

#[test]
fn the_operator_hook_follows_a_commit_that_corrects_an_image_that_never_ran() {
    on_a_thread(|| {
        let example = include_str!("../../../../../examples/pipelines/argo-cd-operator.yaml");
        let upgrade = upgrade_command(example);
        let mut cluster = with_printed_role(Some("imageMissing"));
        pause(&cluster, USER);
        cluster.declare(NEW);
        assert_eq!(cluster.paste(&upgrade), HALTED, "{}", cluster.report());
        let corrected = format!("mirror.example/openbao:{NEW}");
        let spec = json!({ "spec": { "image": corrected } });
        pause(&cluster, USER);
        cluster.patch(RESOURCE, spec, "argocd-controller");
        assert_eq!(cluster.paste(&upgrade), DONE, "{}", cluster.report());
        for pod in cluster.status().pods {
            assert!(
                pod.ready && pod.image.as_ref() == Some(&corrected),
                "{pod:?}"
            );
        }
        assert!(!is_paused(&cluster));
    });
}

#[test]
#[ignore = "long"]
fn the_target_can_be_lowered_only_if_no_server_has_run_the_original_target() {
    on_a_thread(|| {
        for (strategy, fault, version) in [
            ("chart", "imageMissing", "2.7.2"),
            ("rollingUpdate", "imageMissing", "2.7.2"),
            ("chart", "crashLoop", "2.6.2"),
            ("rollingUpdate", "crashLoop", "2.6.2"),
        ] {
            let mut cluster = super::between(
                &format!("strategy: {strategy}"),
                ("2.6.2", "2.7.3"),
                Some(fault),
            );
            let first = "baoctl upgrade rolling prod -n vault --to 2.7.3 --accept-one-way \
                         --allow-no-snapshot";
            assert_eq!(cluster.paste(first), HALTED, "{}", cluster.report());
            let ended = if strategy == "chart" {
                set_template_image(&cluster, &image("2.7.2"));
                cluster.follow_halt()
            } else {
                cluster.declare("2.7.2");
                cluster.resume("");
                let next = "baoctl upgrade rolling prod -n vault";
                let steps = cluster.finding("cluster.unfinished-upgrade").next_steps;
                let printed = steps[0].command.as_ref().expect("a command").to_string();
                assert_eq!(printed == next, fault == "imageMissing", "{printed}");
                cluster.paste(next)
            };
            assert_eq!(
                ended == DONE,
                fault == "imageMissing",
                "{strategy}: {}",
                cluster.report()
            );
            assert_eq!(cluster.status().pods[0].image, Some(image(version)));
        }
    });
}

fn recreate(cluster: &Cluster, pod: &str) {
    let now = cluster.world.lock().now();
    cluster
        .world
        .lock()
        .kubernetes
        .delete_pod("vault", pod, false, now);
    cluster.wait(Duration::from_secs(60));
}

#[test]
fn an_upgrade_replaces_the_broken_pod_after_a_bad_tag_is_corrected() {
    on_a_thread(|| {
        let mut cluster = super::between(
            "strategy: chart, leader: 0",
            ("2.6.2", "2.7.3"),
            Some("imageMissing"),
        );
        recreate(&cluster, "prod-1");
        set_template_image(&cluster, &image("2.7.2"));
        let ended = cluster
            .paste("baoctl upgrade rolling prod -n vault --accept-one-way --allow-no-snapshot");
        assert_eq!(ended, DONE, "{}", cluster.report());
    });
}

#[test]
fn after_the_spec_is_reverted_mid_upgrade_the_suggested_rollback_succeeds() {
    on_a_thread(|| {
        let mut cluster = super::between("strategy: rollingUpdate", ("2.6.2", "2.7.2"), None);
        cluster.paste(
            "baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way --allow-no-snapshot \
             --until-point-of-no-return",
        );
        cluster.declare("2.6.2");
        let step = cluster
            .checked("cluster.unfinished-upgrade")
            .next_steps
            .pop();
        let printed = step
            .and_then(|it| it.command)
            .expect("a command")
            .to_string();
        assert_eq!(cluster.paste(&printed), DONE, "{}", cluster.report());
        assert!(
            cluster
                .status()
                .pods
                .iter()
                .all(|it| it.image == Some(image("2.6.2")))
        );
    });
}

#[test]
fn an_unset_spec_image_stays_unset() {
    on_a_thread(|| {
        for (shape, command) in STRATEGIES {
            let without_image = |fault| {
                let cluster = cluster(shape, fault);
                cluster.world.lock().unset_spec_image(&cluster.scenario);
                cluster.wait(Duration::from_secs(10));
                cluster
            };
            let mut upgraded = without_image(None);
            upgraded.assert_finishes(&format!("{command} --to {NEW}"), NEW);
            assert_eq!(upgraded.object(RESOURCE)["spec"].get("image"), None);

            let mut halted = without_image(Some("imageMissing"));
            assert_ne!(halted.paste(&format!("{command} --to {NEW}")), DONE);
            halted.expect_rollback();
            halted.assert_finishes("baoctl upgrade rollback prod -n vault", OLD);
            assert_eq!(halted.object(RESOURCE)["spec"].get("image"), None);
        }
    });
}

#[test]
fn an_unset_spec_image_stays_unset_after_a_stop_before_the_point_of_no_return() {
    on_a_thread(|| {
        let mut cluster = cluster(ROLLING, None);
        cluster.world.lock().unset_spec_image(&cluster.scenario);
        cluster.wait(Duration::from_secs(10));
        let upgrade = "baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way \
                       --allow-no-snapshot --until-point-of-no-return";
        assert_eq!(cluster.paste(upgrade), Ended::With(ExitCode::Paused));
        assert_eq!(cluster.paste("baoctl resume prod -n vault"), DONE);
        assert_eq!(cluster.object(RESOURCE)["spec"].get("image"), None);
    });
}
