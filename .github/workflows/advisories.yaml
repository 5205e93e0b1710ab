# Looks for security advisories against the dependencies of everything that is shipped.
# New advisories appear without a commit, so this also runs every day.
name: Advisories

on:
  schedule:
    - cron: "23 5 * * *"
  push:
    branches: [main]
    paths: ["**/Cargo.lock", deny.toml, .github/workflows/advisories.yaml]
  pull_request:
    paths: ["**/Cargo.lock", deny.toml, .github/workflows/advisories.yaml]
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - run: cargo xtask advisories
