//! The settings that make a host part of a cluster: its peers, and the credentials of members and workers.

use std::net::Ipv4Addr;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, bail};
use inquisitor_conductor::{
    CertificatePaths, ClusterConfig, ConductorConfig, Credentials, PeerList, directory_format,
};
use inquisitor_values::DataFormat;

use super::config::RAFT_PORT;
use super::volumes;
use crate::ledger_key;
use crate::quantity::Period;
use crate::secret::Secret;
use crate::settings::Settings;

/// The shortest allowed election timeout. With a shorter timeout, a brief load spike on one machine could
/// make the cluster lose its leader.
const MIN_ELECTION_TIMEOUT: Duration = Duration::from_millis(100);
const MAX_ELECTION_TIMEOUT: Duration = Duration::from_secs(60);

/// Builds the conductor's configuration, either for a single host or for a member of the cluster that the
/// peers define.
///
/// # Errors
/// If the list of peers is invalid, or if the members do not have exactly one way to authenticate each other.
pub(super) async fn conductor(effective: &Settings) -> anyhow::Result<ConductorConfig> {
    let data_dir = effective.data_dir.clone().context("there is no data directory")?;
    if effective.hold_data_format == Some(true) {
        refuse_older_format(&data_dir)?;
    }
    let mut config = ConductorConfig::new(data_dir, effective.raft_node_id.clone().unwrap_or_default());
    config.signer = ledger_key::configured(effective)?;
    if let Some(keys) =
        Secret::given_or_read(effective.secrets_key.as_ref(), effective.secrets_key_file.as_deref())?
    {
        let vault = inquisitor_conductor::Vault::parse(keys.expose());
        config.vault = vault
            .context("SECRETS_KEY must be 32 bytes in Base64, as `openssl rand -base64 32` prints")?
            .into();
    }
    let Some(peers) = &effective.raft_peers else {
        if effective.worker_secret.is_some() || effective.max_steps == Some(0) {
            bail!(
                "a host without RAFT_PEERS has no Raft port for workers, and must run its steps itself; set RAFT_PEERS, \
                 which may name this host alone, or leave out WORKER_SECRET and MAX_STEPS=0"
            );
        }
        return Ok(config);
    };
    let peers: PeerList = peers.parse().context("RAFT_PEERS")?;
    let listen = effective.raft_listen.unwrap_or((Ipv4Addr::UNSPECIFIED, RAFT_PORT).into());
    let mut cluster = ClusterConfig::new(peers, listen, member_credentials(effective).await?);
    cluster.rejoins = effective.raft_rejoin.unwrap_or(false);
    if let Some(Period(timeout)) = effective.raft_election_timeout {
        if !(MIN_ELECTION_TIMEOUT..=MAX_ELECTION_TIMEOUT).contains(&timeout) {
            bail!("the election timeout is 100ms to 60s, and not {timeout:?}");
        }
        (cluster.election_timeout, cluster.heartbeat) = (timeout, timeout / 5);
    }
    config.cluster = Some(cluster);
    Ok(config)
}

/// This program writes only the newest data format, so running at all would rule out the rollback.
fn refuse_older_format(data_dir: &Path) -> anyhow::Result<()> {
    let newest = DataFormat::NEWEST;
    if let Some(found) = directory_format(data_dir)?
        && found < newest
    {
        bail!(
            "HOLD_DATA_FORMAT is set, and {} has data format {found}. This release works only in format {newest}, which \
             rules out a rollback. Nothing was changed: start the previous release again, or take a backup with it and \
             then remove HOLD_DATA_FORMAT",
            data_dir.display()
        );
    }
    Ok(())
}

async fn member_credentials(effective: &Settings) -> anyhow::Result<Credentials> {
    let files = (&effective.raft_tls_ca, &effective.raft_tls_cert, &effective.raft_tls_key);
    let secret =
        Secret::given_or_read(effective.cluster_secret.as_ref(), effective.cluster_secret_file.as_deref())?;
    let previous = effective.previous_cluster_secret.as_ref();
    let secret = match (files, secret) {
        ((Some(ca), Some(certificate), Some(key)), None) if previous.is_none() => {
            let paths = CertificatePaths { ca: ca.clone(), certificate: certificate.clone(), key: key.clone() };
            return Ok(Credentials::from_files(paths).await?);
        }
        ((None, None, None), Some(secret)) => secret,
        ((None, None, None), None) => volumes::shared_secret(effective)?.context(
            "members of a cluster prove themselves: set CLUSTER_SECRET to the same on all, as `openssl rand -hex 32` prints one, \
             or name certificates with RAFT_TLS_CA, RAFT_TLS_CERT and RAFT_TLS_KEY",
        )?,
        (_, None) if previous.is_none() => {
            bail!("certificates of members are three files: RAFT_TLS_CA, RAFT_TLS_CERT and RAFT_TLS_KEY")
        }
        _ => bail!("members prove themselves with a secret or with certificates; leave one out"),
    };
    let of_workers = [effective.worker_secret.as_ref(), effective.previous_worker_secret.as_ref()];
    let of_members = [Some(&secret), previous].into_iter().flatten();
    if of_members.map(bytes).any(|secret| of_workers.iter().flatten().any(|other| bytes(other) == secret)) {
        bail!(
            "WORKER_SECRET is the cluster's secret, so a worker could act as a member; draw another with `openssl rand -hex 32`"
        );
    }
    Ok(Credentials::from_secrets(bytes(&secret), previous.map(bytes))?)
}

/// Returns the workers' credentials, or `None` if no worker secret is set. A secret file may be standard
/// input, so it is read only once, here, and its content is stored in the settings.
///
/// # Errors
/// If the secret cannot be read, or is too short.
pub(super) fn worker_credentials(effective: &mut Settings) -> anyhow::Result<Option<Credentials>> {
    effective.worker_secret =
        Secret::given_or_read(effective.worker_secret.as_ref(), effective.worker_secret_file.as_deref())?;
    match (&effective.worker_secret, effective.previous_worker_secret.as_ref()) {
        (Some(secret), previous) => Ok(Some(Credentials::of_workers(bytes(secret), previous.map(bytes))?)),
        (None, Some(_)) => {
            bail!("PREVIOUS_WORKER_SECRET is set without WORKER_SECRET; set the new secret too")
        }
        (None, None) => Ok(None),
    }
}

fn bytes(secret: &Secret) -> &[u8] {
    secret.expose().trim().as_bytes()
}
