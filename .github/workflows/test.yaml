# This workflow is linted by `.ci/full workflow`, but has not run on GitHub.
name: test

on:
  pull_request:
  push:
    branches: [main]
  # The release workflow runs the tests first.
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Install Rust
        # A newer clippy can have new lints.
        run: |
          rustup toolchain install 1.100.1 --profile default
          rustup default 1.100.1
      - name: Test
        env:
          # The runner's Go downloads this version.
          GOTOOLCHAIN: go1.27.5
        # The real clusters need root.
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Check licenses, advisories and workflows
        run: .ci/full licenses workflow
