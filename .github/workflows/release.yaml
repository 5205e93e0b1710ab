# A tag v* publishes the image, the chart and a GitHub release with the archives, wheels and packages.
# A push to main publishes only the image. Nothing is published unless the tests have passed.
# Each job waits for the one before it, so the chart never names a missing image, and the release appears last.
name: Release

on:
  push:
    branches: [main]
    tags: ["v*"]

permissions: {}

# One run at a time for each ref, so that a slow build cannot move `latest` back to an older commit.
concurrency:
  group: release-${{ github.ref }}

defaults:
  run:
    shell: bash

env:
  IMAGE: ghcr.io/wadelabs/inquisitor
  CHARTS: oci://ghcr.io/wadelabs/charts

jobs:
  test:
    uses: ./.github/workflows/test.yaml
    permissions:
      contents: read

  check:
    # A fork cannot write to the addresses above.
    if: github.repository == 'wadelabs/inquisitor'
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Compare the tag with the versions
        if: github.ref_type == 'tag'
        run: .github/check-tag "$GITHUB_REF_NAME"

  archive:
    needs: check
    if: github.ref_type == 'tag'
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu }
    runs-on: ${{ matrix.runner }}
    # The Dockerfile builds in the same image. C code that is compiled with newer headers cannot be linked against glibc 2.28.
    container: rust:1.100-bookworm
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Install venv for the plugin python
        run: apt-get update && apt-get install --yes --no-install-recommends python3-venv
      - name: Build the archive, the wheels and the package
        # RUST_VERSION is set by the container's image, and names its toolchain.
        run: RUSTUP_TOOLCHAIN="$RUST_VERSION" RUSTUP_AUTO_INSTALL=0 cargo xtask dist --target ${{ matrix.target }}
      - name: Test the wheels
        run: |
          python3 -m venv target/pytest
          target/pytest/bin/pip install --constraint tests/requirements.txt pytest
          INQUISITOR_TEST_WHEELS=target/dist target/pytest/bin/pytest sdk/python-cli -m slow
      # Every platform builds this wheel under the same name, and the release takes one.
      - name: Leave out the SDK's wheel
        if: matrix.target != 'x86_64-unknown-linux-gnu'
        run: rm target/dist/inquisitor_sdk-*
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: target/dist/
          if-no-files-found: error

  archive-windows-macos:
    needs: check
    if: github.ref_type == 'tag'
    strategy:
      matrix:
        include:
          - { runner: windows-2025, target: x86_64-pc-windows-msvc }
          - { runner: macos-15, target: aarch64-apple-darwin }
          - { runner: macos-15-intel, target: x86_64-apple-darwin }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    permissions:
      contents: read
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - name: Build the archive and the wheels
        run: cargo xtask dist --target ${{ matrix.target }}
      - name: Test the wheels
        run: |
          python -m pip install --constraint tests/requirements.txt pytest
          INQUISITOR_TEST_WHEELS=target/dist python -m pytest sdk/python-cli -m slow
      - name: Leave out the SDK's wheel
        run: rm target/dist/inquisitor_sdk-*
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: target/dist/
          if-no-files-found: error

  image:
    needs: [test, check, archive, archive-windows-macos]
    # On main, the archives are skipped, which would skip this job too.
    if: >-
      !cancelled() && needs.test.result == 'success' && needs.check.result == 'success'
      && (github.ref_type == 'branch' || (needs.archive.result == 'success' && needs.archive-windows-macos.result == 'success'))
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, architecture: amd64 }
          - { runner: ubuntu-24.04-arm, architecture: arm64 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Build the image
        run: docker build --file deployments/docker/Dockerfile --build-arg "REVISION=$GITHUB_SHA" --tag inquisitor .
      - name: Check that the image starts
        run: docker run --rm inquisitor --version
      - name: Push the image
        env:
          TOKEN: ${{ github.token }}
          ARCHITECTURE: ${{ matrix.architecture }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker tag inquisitor "$IMAGE:sha-${GITHUB_SHA:0:7}-$ARCHITECTURE"
          docker push "$IMAGE:sha-${GITHUB_SHA:0:7}-$ARCHITECTURE"

  # The tags that users pull name both architectures.
  tags:
    needs: image
    if: ${{ !cancelled() && needs.image.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      packages: write
    steps:
      - name: Tag the images
        env:
          TOKEN: ${{ github.token }}
        run: |
          commit=sha-${GITHUB_SHA:0:7}
          if [[ $GITHUB_REF_TYPE == tag ]]; then
            tags=("$GITHUB_REF_NAME")
          else
            tags=("$commit" latest)
          fi
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          for tag in "${tags[@]}"; do
            docker buildx imagetools create --tag "$IMAGE:$tag" "$IMAGE:$commit-amd64" "$IMAGE:$commit-arm64"
          done

  chart:
    needs: tags
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v5
        with:
          version: v4.2.0
      - name: Package the chart
        run: |
          helm lint --strict deployments/kubernetes/helm/inquisitor
          helm package deployments/kubernetes/helm/inquisitor --destination dist
      - name: Push the chart
        env:
          TOKEN: ${{ github.token }}
        run: |
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm push "dist/inquisitor-${GITHUB_REF_NAME#v}.tgz" "$CHARTS"
      - uses: actions/upload-artifact@v7
        with:
          name: chart
          path: dist/
          if-no-files-found: error

  # The only job that can write to the repository. It runs none of the repository's code.
  release:
    needs: [archive, archive-windows-macos, chart]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: dist
          merge-multiple: true
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          options=(--verify-tag --generate-notes)
          if [[ $GITHUB_REF_NAME == *-* ]]; then
            options+=(--prerelease)
          fi
          gh release create "$GITHUB_REF_NAME" "${options[@]}" dist/*
