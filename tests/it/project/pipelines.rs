//! Settings of the pipeline examples that depend on how Argo CD, GitLab and Kubernetes behave.

use std::{fs, path::Path};

use serde_json::{Value, json};

const HOOK: &str = "argocd.argoproj.io/hook";

fn manifests(name: &str) -> Vec<Value> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("examples/{name}.yaml"));
    serde_yaml::from_multiple(&fs::read_to_string(file).expect(name)).expect(name)
}

fn jobs(name: &str) -> Vec<Value> {
    let mut jobs = manifests(name);
    jobs.retain(|manifest| manifest["kind"] == "Job");
    assert!(!jobs.is_empty(), "{name} has no Job");
    jobs
}

#[test]
fn every_job_has_the_settings_that_restricted_pod_security_requires() {
    for name in [
        "job",
        "pipelines/argo-cd-operator",
        "pipelines/flux-operator",
    ] {
        for job in jobs(name) {
            let pod = &job["spec"]["template"]["spec"];
            let context = &pod["securityContext"];
            assert_eq!(context["runAsNonRoot"], true, "{name}");
            assert_eq!(
                context["seccompProfile"]["type"], "RuntimeDefault",
                "{name}"
            );
            for container in pod["containers"].as_array().expect("containers") {
                let context = &container["securityContext"];
                assert_eq!(context["allowPrivilegeEscalation"], false, "{name}");
                assert_eq!(
                    context["capabilities"],
                    json!({ "drop": ["ALL"] }),
                    "{name}"
                );
            }
        }
    }
}

/// Argo CD starts a later phase or wave only after the StatefulSet is healthy, which it never is
/// while a broken pod waits for baoctl to replace it.
#[test]
fn the_hook_of_the_chart_runs_in_the_same_step_as_the_statefulset() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/chart/templates");
    let files = fs::read_dir(folder).expect("the templates").flatten();
    let text: String = files.flat_map(|it| fs::read_to_string(it.path())).collect();
    let steps = text
        .lines()
        .map(str::trim)
        .filter(|it| it.starts_with(&format!("{HOOK}:")) || it.contains("sync-wave"));
    assert_eq!(steps.collect::<Vec<_>>(), [format!("{HOOK}: Sync")]);
}

/// Within one wave, Argo CD creates a Job before it applies a custom resource.
#[test]
fn the_argo_cd_operator_hooks_run_before_and_after_the_spec_is_applied() {
    let jobs = jobs("pipelines/argo-cd-operator");
    let steps = jobs.iter().map(|job| {
        let container = &job["spec"]["template"]["spec"]["containers"][0];
        json!([container["args"][0], job["metadata"]["annotations"][HOOK]])
    });
    assert_eq!(
        steps.collect::<Value>(),
        json!([["pause", "PreSync"], ["upgrade", "PostSync"]])
    );
}

/// Real scenarios run both policies.
#[test]
fn the_gitops_examples_bind_the_same_rule_for_a_new_version() {
    let [argo_cd, flux] = ["argo-cd-operator", "flux-operator"].map(|name| {
        let mut manifests = manifests(&format!("pipelines/{name}"));
        let binding = manifests.pop().expect(name);
        let mut policy = manifests.pop().expect(name);
        assert_eq!(binding["spec"]["policyName"], policy["metadata"]["name"]);
        assert_eq!(binding["spec"]["validationActions"], json!(["Deny"]));
        policy["spec"]["validations"][0]["message"] = Value::Null;
        policy
    });
    assert_eq!(argo_cd, flux);
}

/// Without a limit, an automated sync is retried five times, and each retry resumes a halted run.
#[test]
fn argo_cd_does_not_retry_a_failed_sync() {
    let application = &manifests("pipelines/argo-cd-application")[0];
    assert_eq!(application["spec"]["syncPolicy"]["retry"]["limit"], 0);
}

/// A reason such as `script_failure` would also retry a halt.
#[test]
fn gitlab_retries_only_runner_failures_and_safe_exit_codes() {
    for (name, job) in [("gitlab-ci", ".change"), ("helm-gitlab-ci", "upgrade")] {
        let retry = &manifests(&format!("pipelines/{name}"))[0][job]["retry"];
        let reasons = json!([
            "runner_system_failure",
            "runner_external_dependency_failure",
            "runner_interrupted",
            "no_updates_running",
        ]);
        assert_eq!(retry["when"], reasons, "{name}");
        assert_eq!(retry["exit_codes"], json!([10, 124, 137, 143]), "{name}");
    }
}

/// The suggested `--snapshot` is a relative path, and the root file system is read-only.
#[test]
fn the_gitops_jobs_work_in_a_directory_that_outlives_the_pod() {
    let claim = &manifests("pipelines/snapshot-claim")[0]["metadata"]["name"];
    for name in ["argo-cd-operator", "flux-operator"] {
        let job = jobs(&format!("pipelines/{name}")).pop().expect(name);
        let pod = &job["spec"]["template"]["spec"];
        let container = &pod["containers"][0];
        let volume = &pod["volumes"][0];
        assert_eq!(&volume["persistentVolumeClaim"]["claimName"], claim);
        assert_eq!(
            container["volumeMounts"][0],
            json!({ "name": volume["name"], "mountPath": container["workingDir"] })
        );
        assert!(pod["securityContext"]["fsGroup"].is_number(), "{name}");
    }
}
