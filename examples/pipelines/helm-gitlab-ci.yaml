# GitLab CI with the OpenBao Helm chart: `helm upgrade` changes the pod template, and
# baoctl replaces the pods. The release and its StatefulSet are named `openbao`.
#
# In addition to the requirements in gitlab-ci.yaml, you need helm in the image, the
# Role from `baoctl rbac openbao -n vault --kind statefulset`, permissions for Helm's
# own writes, and the protected variable BAO_TOKEN with a token that has the policy from
# `baoctl rbac --openbao-policy`.
# If the servers have no TLS (the chart's default), pass --allow-plain-http so that
# baoctl sends the token. Otherwise, pass their CA with --ca-cert.
#
# Do not run baoctl as a chart hook or under `helm upgrade --rollback-on-failure`. If
# the pods fail, Helm restores the old template while some pods are already upgraded.
upgrade:
  image: registry.example.com/baoctl-and-helm:0.1.0
  stage: deploy
  environment: openbao
  resource_group: openbao
  interruptible: false
  timeout: 150 minutes
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      changes: [values.yaml]
  retry:
    max: 2
    when: [runner_system_failure, stuck_or_timeout_failure]
    exit_codes: [10, 124, 137, 143]
  script:
    - helm upgrade openbao openbao/openbao -n vault --version 0.29.2 -f values.yaml
    # If every pod is up to date, this exits with code 0 immediately. An irreversible
    # upgrade also requires --accept-one-way, and --snapshot with a file that outlives
    # the runner.
    - baoctl upgrade rolling openbao -n vault --yes --timeout 2h -o ndjson > upgrade.ndjson
  artifacts:
    when: always
    paths: [upgrade.ndjson]
