# GitHub Actions: upgrades the cluster `prod` in the namespace `vault`.
#
# To upgrade, open a pull request that changes UPGRADE below. Preflight runs on the pull
# request. The upgrade runs after the merge, when a reviewer approves it.
#
# Save this file as .github/workflows/openbao.yaml. You need:
# - The release's image with a shell (docs/guides/installation.md), preferably pinned by digest.
# - A runner that can reach the API server.
# - The environment `openbao`, with required reviewers and only for the main branch, and
#   the environment `openbao-preflight`.
# - The secret KUBECONFIG in both environments: a kubeconfig with the token of a
#   ServiceAccount that has only these permissions. A pull request can edit this file, so
#   its account may only read (docs/reference/permissions.md#read-only-access). Use
#   expiring tokens:
#     kubectl create serviceaccount baoctl-check -n vault
#     baoctl rbac prod -n vault --for read-only --subject serviceaccount:baoctl-check | kubectl apply -f -
#     kubectl create token baoctl-check -n vault --duration 720h
#     kubectl create serviceaccount baoctl -n vault
#     baoctl rbac prod -n vault --subject serviceaccount:baoctl | kubectl apply -f -
#     kubectl create token baoctl -n vault --duration 720h
# - The variable OPENBAO_CA, because the read-only account cannot read the CA's Secret:
#     kubectl get secret prod-tls-ca -n vault -o jsonpath='{.data.ca\.crt}' | base64 -d
#
# If the runner is lost, or after the exit codes 10, 124, 130 and 143, re-run the failed
# job to finish the upgrade. Investigate any other exit code first (docs/guides/runbook.md).
# After you fix the cause, run this workflow manually to resume.
name: openbao

on:
  pull_request:
    paths: [.github/workflows/openbao.yaml]
  push:
    branches: [main]
    paths: [.github/workflows/openbao.yaml]
  workflow_dispatch:

env:
  # Preflight and upgrade take the same flags. The irreversible upgrade to 2.7 needs more:
  #   --to 2.7.2 --accept-one-way=2.7 --snapshot /snapshots/
  # In the upgrade's job only, mount that directory from storage that outlives the runner:
  # a run that is resumed within an hour does not take another snapshot.
  UPGRADE: --to 2.6.4

permissions: {}

defaults:
  run:
    # Alpine has no bash.
    shell: sh

jobs:
  preflight:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    container:
      image: registry.example.com/baoctl:0.9.0-shell
      # The image's own user cannot write to the runner's directories.
      options: --user 0
    environment: openbao-preflight
    timeout-minutes: 10
    steps:
      - name: Preflight
        env:
          KUBECONFIG_TEXT: ${{ secrets.KUBECONFIG }}
          BAO_CACERT_BYTES: ${{ vars.OPENBAO_CA }}
        run: |
          umask 077
          export KUBECONFIG="$RUNNER_TEMP/kubeconfig"
          printenv KUBECONFIG_TEXT > "$KUBECONFIG"
          # shellcheck disable=SC2086 # UPGRADE holds several flags.
          baoctl preflight prod -n vault $UPGRADE -o json > preflight.json
      - name: Show the report
        if: always()
        run: cat preflight.json
      - name: Keep the report
        if: always()
        uses: actions/upload-artifact@330a01c490aca151604b8cf639adc76d48f6c5d4 # v5.0.0
        with:
          name: preflight-${{ github.run_attempt }}
          path: preflight.json

  upgrade:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-24.04
    container:
      image: registry.example.com/baoctl:0.9.0-shell
      # The image's own user cannot write to the runner's directories.
      options: --user 0
    environment: openbao
    # Longer than --timeout, so that baoctl stops at a safe point and is not killed.
    timeout-minutes: 150
    steps:
      - name: Upgrade or resume
        env:
          KUBECONFIG_TEXT: ${{ secrets.KUBECONFIG }}
        run: |
          umask 077
          export KUBECONFIG="$RUNNER_TEMP/kubeconfig"
          printenv KUBECONFIG_TEXT > "$KUBECONFIG"
          if [ "$GITHUB_EVENT_NAME" = workflow_dispatch ]; then
            baoctl resume prod -n vault --yes --timeout 2h --record upgrade.ndjson
          else
            # shellcheck disable=SC2086 # UPGRADE holds several flags.
            baoctl upgrade rolling prod -n vault $UPGRADE --unattended --timeout 2h --record upgrade.ndjson
          fi
      - name: Keep the events
        if: always()
        uses: actions/upload-artifact@330a01c490aca151604b8cf639adc76d48f6c5d4 # v5.0.0
        with:
          name: upgrade-${{ github.run_attempt }}
          path: upgrade.ndjson
