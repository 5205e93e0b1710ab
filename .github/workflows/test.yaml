# The usual tier on Linux, and a short set on Windows and macOS.
name: Test

on:
  # For main and for tags, the release workflow calls this one.
  push:
    branches-ignore: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

env:
  CARGO_INCREMENTAL: "0"
  # A newer Rust brings new lints, which must not hold up a release.
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  linux:
    runs-on: ubuntu-24.04
    container:
      # .ci/install needs Debian and root.
      image: rust:1.100-bookworm
      # Tests mount volumes, create network namespaces, and wait for orphaned processes to end.
      options: --privileged --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # Debian's Node.js is too old for plugins in TypeScript.
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-nextest
      - name: Install the tools
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends python3-venv
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt --no-self-update
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  short:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: windows-2025, binary: inquisitor.exe }
          - { runner: macos-15, binary: inquisitor }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - name: Install the tools
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt --no-self-update
          python -m pip install --constraint tests/requirements.txt pytest
      - name: Check the sources and build the binary
        run: cargo xtask test
      - name: Test the interfaces of the operating system
        run: cargo test --locked -p inquisitor-os
      - name: Run manifests with the binary
        env:
          INQUISITOR_BINARY: ${{ github.workspace }}/target/debug/${{ matrix.binary }}
        run: python -m pytest sdk/python-cli
