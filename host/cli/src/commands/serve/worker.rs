//! Sets up `inquisitor serve --role worker`.

use std::net::SocketAddr;

use anyhow::{Context as _, bail};
use inquisitor_app::config::ServerConfig;
use inquisitor_conductor::PeerList;
use inquisitor_executor::ExecutorConfig;
use inquisitor_runtime::Runtime;
use inquisitor_server::WorkerParts;

use crate::settings::Settings;

/// Creates the parts of a worker.
///
/// # Errors
/// If the settings name no members or no worker secret.
pub(super) fn parts(
    effective: &Settings,
    server: &ServerConfig,
    runtime: Runtime,
    executor: ExecutorConfig,
    on_listening: Box<dyn FnOnce(SocketAddr) + Send>,
) -> anyhow::Result<WorkerParts> {
    let peers = effective
        .raft_peers
        .as_deref()
        .context("a worker needs members; set RAFT_PEERS to the list that they have")?;
    let peers: PeerList = peers.parse().context("RAFT_PEERS")?;
    let credentials = server.worker_credentials.clone().context(
        "a worker must prove itself; set WORKER_SECRET to the same on workers and members, as `openssl rand -hex 32` prints one",
    )?;
    if !executor.takes_steps {
        bail!("MAX_STEPS=0 is for members, because a worker exists to run steps; leave it out");
    }
    let unused = only_for_members(effective, server);
    if !unused.is_empty() {
        tracing::warn!(
            settings = unused.join(", "),
            "only members use these settings; remove them from this worker"
        );
    }
    // The crash guard leaves a marker on the disk while work runs. Keep these markers in the cache folder,
    // which survives a restart of the container.
    let running_dir = effective.cache_dir.as_ref().map(|cache| cache.join("running").join(&executor.name));
    Ok(WorkerParts {
        name: executor.name.parse().context("RAFT_NODE_ID")?,
        credentials,
        members: peers.iter().map(|(name, address)| (name.clone(), address.clone())).collect(),
        runtime,
        executor: ExecutorConfig { running_dir, ..executor },
        on_listening,
    })
}

/// Returns the names of the configured settings that have no effect on a worker. Folder settings are not
/// reported, because the container image sets them.
fn only_for_members(effective: &Settings, server: &ServerConfig) -> Vec<&'static str> {
    let usual = ServerConfig::new(server.http_listen);
    let settings = [
        ("API_KEY", server.api_key.is_some()),
        ("CLUSTER_SECRET", effective.cluster_secret.is_some() || effective.cluster_secret_file.is_some()),
        ("PREVIOUS_CLUSTER_SECRET", effective.previous_cluster_secret.is_some()),
        ("LEDGER_KEY", effective.ledger_key.is_some() || effective.ledger_key_file.is_some()),
        ("SECRETS_KEY", effective.secrets_key.is_some() || effective.secrets_key_file.is_some()),
        ("OIDC_ISSUER", server.provider.is_some()),
        ("RAFT_TLS_KEY", effective.raft_tls_key.is_some()),
        ("RAFT_LISTEN", effective.raft_listen.is_some()),
        ("RAFT_ELECTION_TIMEOUT", effective.raft_election_timeout.is_some()),
        ("RAFT_REJOIN", effective.raft_rejoin.is_some()),
        ("STRICT_READINESS", effective.strict_readiness.is_some()),
        ("HOLD_DATA_FORMAT", effective.hold_data_format.is_some()),
        ("ALLOW_ORIGIN", !server.origins.is_empty()),
        ("MAX_PLUGIN_SIZE", server.max_plugin_bytes != usual.max_plugin_bytes),
        ("MAX_BODY_SIZE", server.max_body_bytes != usual.max_body_bytes),
        ("MAX_REQUESTS", server.max_requests != usual.max_requests),
        ("MAX_EVENT_STREAMS", server.max_event_streams != usual.max_event_streams),
        ("MAX_RUNNING", server.max_running != usual.max_running),
        ("BODY_TIMEOUT", server.body_timeout != usual.body_timeout),
        ("KEEP_INQUIRIES", effective.keep_inquiries.is_some()),
        ("KEEP_READINGS", effective.keep_readings.is_some()),
        ("KEEP_NEWEST", effective.keep_newest.is_some()),
        ("--plugin-dir", !effective.plugin_dir.is_empty()),
    ];
    settings.into_iter().filter_map(|(name, is_set)| is_set.then_some(name)).collect()
}
