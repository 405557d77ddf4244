# For a tag such as v1.2.3, builds and attests the release files, pushes the image and the chart, and
# creates a draft release.
# This workflow is linted by `.ci/full workflow`, but has not run on GitHub.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  # The version that test.yaml installs.
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile default
      - name: Build
        run: .ci/release.py "$RUNNER_TEMP/files" --macos
      - name: Rehearse
        working-directory: ${{ runner.temp }}
        run: |
          tar -xzf files/baoctl-aarch64-darwin.tar.gz baoctl
          ./baoctl rehearse rolling --to 2.7.2 --speed max
      - uses: actions/upload-artifact@330a01c490aca151604b8cf639adc76d48f6c5d4 # v5.0.0
        with:
          name: macos
          path: ${{ runner.temp }}/files

  release:
    needs: [test, macos]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      actions: read
      attestations: write
      contents: write
      id-token: write
      packages: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile default
      - name: Download the macOS archive
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh run download "$GITHUB_RUN_ID" --name macos --dir "$RUNNER_TEMP/macos"
      - name: Build
        run: |
          .ci/release.py "$RUNNER_TEMP/files" \
            --url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME" \
            --macos-archive "$RUNNER_TEMP/macos/baoctl-aarch64-darwin.tar.gz" \
            --shell-base docker.io/library/alpine:3
      - name: Compare the version with the tag, and rehearse
        working-directory: ${{ runner.temp }}
        run: |
          tar -xzf files/baoctl-x86_64-linux.tar.gz baoctl
          test "v$(./baoctl version -o 'jsonpath={.version}')" = "$GITHUB_REF_NAME"
          ./baoctl rehearse rolling --to 2.7.2 --speed max
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-checksums: ${{ runner.temp }}/files/SHA256SUMS
      - name: Push the image and the chart
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          printenv GH_TOKEN | skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          printenv GH_TOKEN | helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          .ci/push "$RUNNER_TEMP/files" "ghcr.io/${GITHUB_REPOSITORY,,}"
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" "$RUNNER_TEMP"/files/* --draft --verify-tag \
            --title "baoctl $GITHUB_REF_NAME" --notes "See CHANGELOG.md for the changes and the upgrade steps."
