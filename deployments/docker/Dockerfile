# syntax=docker/dockerfile:1

# The host with its command line and the plugins that come with it. Build from the root of the repository:
#   docker build -f deployments/docker/Dockerfile -t inquisitor .

ARG RUST=1.100
ARG DEBIAN=bookworm

FROM rust:${RUST}-${DEBIAN} AS toolchain
# rust-toolchain.toml says "stable", which rustup would download. The base image sets RUST_VERSION to the name of its own
# toolchain, such as 1.100.1 for the tag 1.100. If that toolchain is missing, the build fails instead of downloading one.
ENV RUSTUP_TOOLCHAIN=${RUST_VERSION} RUSTUP_AUTO_INSTALL=0 CARGO_TERM_COLOR=never
RUN cargo install cargo-chef --locked --version 0.1.78
WORKDIR /src

# What the dependencies are, without a line of our own code, so that the next stage is cached until they change.
FROM toolchain AS plan
COPY . .
RUN cargo chef prepare --recipe-path recipe.json

FROM toolchain AS build
COPY --from=plan /src/recipe.json recipe.json
RUN cargo chef cook --release --locked --recipe-path recipe.json --package inquisitor --bin inquisitor
COPY . .
RUN cargo build --release --locked --package inquisitor --bin inquisitor
# For the plugin `python`. The others are committed in built form.
RUN apt-get update && apt-get install --yes --no-install-recommends python3-venv
RUN cargo run --quiet --locked --package xtask -- plugins --check
# An interpreter takes half a minute and 1 GiB to compile, which no host of this image needs to spend.
RUN target/release/inquisitor plugin compile target/plugins/*.wasm target/drivers/*.wasm --out target/compiled

# A distribution with a shell, for `kubectl exec`, and with certificate authorities, for what instruments are granted.
FROM debian:${DEBIAN}-slim
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates \
    && rm -rf /var/lib/apt/lists/* \
    && groupadd --gid 10001 inquisitor \
    && useradd --uid 10001 --gid 10001 --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin inquisitor \
    && install --directory --owner 10001 --group 10001 \
        /app/data /app/artifacts /app/manifests /var/cache/inquisitor
COPY --from=build /src/target/release/inquisitor /usr/local/bin/inquisitor
# The binary looks in ../lib/inquisitor/plugins beside it. The built-in plugins are there too, for deployments that name this folder.
COPY --from=build /src/target/plugins/ /usr/local/lib/inquisitor/plugins/
# Root's, so that a host trusts it as it does the binary.
COPY --from=build /src/target/compiled/ /usr/local/lib/inquisitor/compiled/
COPY LICENSE /usr/share/doc/inquisitor/LICENSE

# A container is reached only through the ports that its operator publishes. Without API_KEY, the host stays on loopback.
ENV DATA_DIR=/app/data \
    ALLOW_PLAIN_HTTP=true \
    ARTIFACT_DIR=/app/artifacts \
    MANIFEST_DIR=/app/manifests \
    INQUISITOR_CACHE_DIR=/var/cache/inquisitor
# A number, so that Kubernetes can see that it is not root.
USER 10001:10001
EXPOSE 8000 4321
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/bin/inquisitor"]
CMD ["serve"]

ARG VERSION=0.1.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Inquisitor" \
      org.opencontainers.image.description="A host for instruments that are WebAssembly components" \
      org.opencontainers.image.source="https://github.com/wadelabs/inquisitor" \
      org.opencontainers.image.documentation="https://github.com/wadelabs/inquisitor/blob/main/docs/operate/docker.md" \
      org.opencontainers.image.vendor="The Inquisitor Authors" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
