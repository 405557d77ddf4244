# GitLab CI: upgrades the cluster `prod` in the namespace `vault`.
#
# To upgrade, open a merge request that changes UPGRADE below. Preflight runs on the
# merge request. After the merge, start the upgrade job manually.
#
# Save this file as .gitlab-ci.yml. You need:
# - GitLab 16.11 or later. Not every version has all the `retry` reasons below.
# - The release's image with a shell (docs/guides/installation.md), preferably pinned by digest.
# - A runner that can reach the API server.
# - The environment `openbao-preflight`, and the protected environment `openbao`. If your
#   edition has no protected environments, restrict the project instead.
# - The File variable KUBECONFIG for both environments: a kubeconfig with the token of a
#   ServiceAccount that has only these permissions. A merge request can edit this file, so
#   its account may only read (docs/reference/permissions.md#read-only-access). Use
#   expiring tokens:
#     kubectl create serviceaccount baoctl-check -n vault
#     baoctl rbac prod -n vault --for read-only --subject serviceaccount:baoctl-check | kubectl apply -f -
#     kubectl create token baoctl-check -n vault --duration 720h
#     kubectl create serviceaccount baoctl -n vault
#     baoctl rbac prod -n vault --subject serviceaccount:baoctl | kubectl apply -f -
#     kubectl create token baoctl -n vault --duration 720h
# - The file ca.pem in your repository, because that account cannot read the CA's Secret:
#     kubectl get secret prod-tls-ca -n vault -o jsonpath='{.data.ca\.crt}' | base64 -d > ca.pem
variables:
  # Preflight and upgrade take the same flags. The irreversible upgrade to 2.7 needs more:
  #   --to 2.7.2 --accept-one-way=2.7 --snapshot /snapshots/
  # In the upgrade's job only, mount that directory from storage that outlives the runner:
  # a run that is resumed within an hour does not take another snapshot.
  UPGRADE: --to 2.6.4

default:
  image:
    name: registry.example.com/baoctl:0.9.0-shell
    # The image's entrypoint is baoctl, but the runner needs to start a shell.
    entrypoint: [""]

preflight:
  stage: test
  environment: openbao-preflight
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      changes: [.gitlab-ci.yml]
  script:
    - baoctl preflight prod -n vault $UPGRADE --ca-cert ca.pem -o json > preflight.json
  after_script:
    - cat preflight.json
  artifacts:
    when: always
    paths: [preflight.json]

.change:
  stage: deploy
  environment: openbao
  # The lease already prevents concurrent runs. This makes a second run wait instead of
  # exiting with code 9.
  resource_group: openbao-prod
  interruptible: false
  # Longer than --timeout, so that baoctl stops at a safe point and is not killed.
  timeout: 150 minutes
  # After a lost runner or these exit codes, a retry finishes the upgrade. Investigate
  # any other exit code first (docs/guides/runbook.md).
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
  artifacts:
    when: always
    paths: [upgrade.ndjson]

upgrade:
  extends: .change
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      changes: [.gitlab-ci.yml]
      when: manual
      allow_failure: false
  script:
    - baoctl upgrade rolling prod -n vault $UPGRADE --unattended --timeout 2h --record upgrade.ndjson

# Run this job after you fix the cause of a halt.
resume:
  extends: .change
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      when: manual
      allow_failure: true
  script:
    - baoctl resume prod -n vault --yes --timeout 2h --record upgrade.ndjson
