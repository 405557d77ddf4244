# GitHub Actions with the OpenBao Helm chart: checks a merged change, applies it, and restarts the
# servers that it changes. The release and its StatefulSet are named `openbao`.
#
# Save this file as .github/workflows/openbao.yaml. helm-gitlab-ci.yaml describes the image, the
# Role and the flags that some clusters need. You also need:
# - A runner that can reach the API server, and that has the directory /snapshots.
# - The environment `openbao`, with the secrets KUBECONFIG and BAO_TOKEN, and the servers' CA
#   certificate in the variable OPENBAO_CA.
name: openbao

on:
  push:
    branches: [main]
    paths: [values.yaml, .github/workflows/openbao.yaml]

concurrency: openbao

permissions:
  contents: read

jobs:
  upgrade:
    runs-on: self-hosted
    container:
      image: registry.example.com/baoctl:0.9.0-shell
      # The image's own user cannot write to the runner's directories.
      options: --user 0
      volumes: ["/snapshots:/snapshots"]
    environment: openbao
    # Longer than --timeout, so that baoctl stops at a safe point and is not killed.
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - name: Check, apply and restart
        shell: sh
        env:
          CHART_VERSION: 0.29.2
          KUBECONFIG_TEXT: ${{ secrets.KUBECONFIG }}
          BAO_TOKEN: ${{ secrets.BAO_TOKEN }}
          BAO_CACERT_BYTES: ${{ vars.OPENBAO_CA }}
        run: |
          umask 077
          export KUBECONFIG="$RUNNER_TEMP/kubeconfig"
          printenv KUBECONFIG_TEXT > "$KUBECONFIG"
          # With RollingUpdate, first run: baoctl pause openbao -n vault
          helm repo add openbao https://openbao.github.io/openbao-helm
          helm template openbao openbao/openbao -n vault --version "$CHART_VERSION" -f values.yaml > rendered.yaml
          baoctl preflight openbao -n vault -f rendered.yaml --snapshot /snapshots/
          helm upgrade openbao openbao/openbao -n vault --version "$CHART_VERSION" -f values.yaml
          baoctl upgrade rolling openbao -n vault --snapshot /snapshots/ --unattended --timeout 2h
