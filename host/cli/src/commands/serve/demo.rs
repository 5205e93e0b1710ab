//! `serve --demo`: a host in a temporary folder, with examples as its declared manifests.

use anyhow::Context as _;
use tempfile::TempDir;

use crate::settings::Settings;

macro_rules! examples {
    ($($name:literal: $path:literal),+ $(,)?) => { [$(($name, include_str!(concat!("../../../../../examples/", $path)))),+] };
}

/// The names and the contents of the files.
const FILES: [(&str, &str); 6] = examples![
    "cold-room.yaml": "cold-room/inquiry.yaml",
    "freezers.yaml": "demo/freezers.yaml",
    "incubator.yaml": "demo/incubator.yaml",
    "vaccine-fridge.yaml": "demo/vaccine-fridge.yaml",
    "cold-chain.yaml": "cold-chain/inquiry.yaml",
    "shipment.csv": "cold-chain/shipment.csv",
];

/// Writes the examples to a temporary folder, and points the settings to that folder. The folder is removed
/// when the returned value is dropped.
///
/// A demo never uses the configured folders or cluster, because the demo's inquiries would stay in that
/// ledger forever.
pub(super) fn prepare(effective: &mut Settings) -> anyhow::Result<TempDir> {
    let folder = tempfile::Builder::new()
        .prefix("inquisitor-demo-")
        .tempdir()
        .context("cannot create a folder for the demo")?;
    let manifests = folder.path().join("manifests");
    std::fs::create_dir(&manifests)?;
    for (name, content) in FILES {
        std::fs::write(manifests.join(name), content)
            .with_context(|| format!("cannot write {name} for the demo"))?;
    }
    (effective.data_dir, effective.manifest_dir) = (Some(folder.path().join("data")), Some(manifests));
    (effective.artifact_dir, effective.substrate_dir) = (None, None);
    (effective.role, effective.raft_peers, effective.raft_listen) = (None, None, None);
    tracing::info!("this is a demo with simulated instruments; its data are removed when it stops");
    Ok(folder)
}
