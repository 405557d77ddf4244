# GitLab CI with the OpenBao Helm chart: `helm upgrade` applies each commit, and baoctl
# restarts the servers that it changes. The release and its StatefulSet are named `openbao`.
#
# Set up the runner, the environment `openbao` and KUBECONFIG as in gitlab-ci.yaml. You need:
# - The image with a shell (docs/guides/installation.md), built on a base that has Helm.
# - The Role from `baoctl rbac openbao -n vault --kind statefulset` instead of the
#   operator's, and permissions for Helm's own writes.
# - The protected variable BAO_TOKEN, with a token that has the policy from
#   `baoctl rbac --openbao-policy`. To store no token that can expire, log in with
#   --auth-role and --service-account instead (docs/reference/authentication.md).
# - The variable SNAPSHOTS, with a directory that outlives the runner.
# - The File variable OPENBAO_CA, with the servers' CA certificate. If the servers have no
#   TLS (the chart's default), omit --ca-cert.
#
# Add --allow-downtime to the upgrade if you have one or two servers. With a Shamir seal, add
# --wait-for-unseal only if an unsealer enters the keys. The check needs neither.
#
# Do not run baoctl as a chart hook or under `helm upgrade --rollback-on-failure`. If
# the pods fail, Helm restores the old template while some pods are already upgraded.
upgrade:
  image: &image
    name: registry.example.com/baoctl:0.9.0-shell
    # The image's entrypoint is baoctl, but the runner needs to start a shell.
    entrypoint: [""]
  variables: &variables
    CHART_VERSION: 0.29.2
    # The image's user has no home directory.
    HELM_CACHE_HOME: /tmp/helm/cache
    HELM_CONFIG_HOME: /tmp/helm/config
  stage: deploy
  environment: openbao
  resource_group: openbao
  interruptible: false
  timeout: 150 minutes
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      changes: [values.yaml, .gitlab-ci.yml]
  retry:
    max: 2
    # If your GitLab version rejects one of these reasons, remove it. Before GitLab 19.0,
    # also add stuck_or_timeout_failure.
    when:
      - runner_system_failure
      - runner_external_dependency_failure
      - runner_interrupted
      - no_updates_running
    exit_codes: [10, 124, 137, 143]
  script:
    - helm repo add openbao https://openbao.github.io/openbao-helm
    - helm template openbao openbao/openbao -n vault --version "$CHART_VERSION" -f values.yaml > rendered.yaml
    # With RollingUpdate, first run: baoctl pause openbao -n vault
    # An irreversible upgrade requires --accept-one-way=2.7 in both commands, where it can then stay.
    - baoctl preflight openbao -n vault -f rendered.yaml --ca-cert "$OPENBAO_CA" --snapshot "${SNAPSHOTS:?}/"
    - helm upgrade openbao openbao/openbao -n vault --version "$CHART_VERSION" -f values.yaml
    - baoctl upgrade rolling openbao -n vault --ca-cert "$OPENBAO_CA" --snapshot "${SNAPSHOTS:?}/" --unattended --timeout 2h --record upgrade.ndjson
  artifacts:
    when: always
    paths: [upgrade.ndjson]

# Checks a merge request against the live cluster, and changes nothing. A merge request can
# edit this job, so give the environment `openbao-check` its own read-only credentials:
# - The Role from `baoctl rbac openbao -n vault --kind statefulset --for read-only`.
# - A read-only token (docs/reference/permissions.md#read-only-access).
check:
  image: *image
  variables: *variables
  stage: test
  environment: { name: openbao-check, action: verify }
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      changes: [values.yaml, .gitlab-ci.yml]
  script:
    - helm repo add openbao https://openbao.github.io/openbao-helm
    - helm template openbao openbao/openbao -n vault --version "$CHART_VERSION" -f values.yaml > rendered.yaml
    # Add --accept-one-way=2.7 here when you add it to the upgrade.
    - baoctl preflight openbao -n vault -f rendered.yaml --ca-cert "$OPENBAO_CA"
