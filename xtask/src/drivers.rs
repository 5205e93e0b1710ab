//! Copies the drivers and the SDK into one folder, in which the committed components are built.
//!
//! Cargo hashes the absolute path of a crate that lies outside the workspace's folder. Built in place, the drivers would
//! have other bytes in each checkout.

use std::path::Path;

use anyhow::Context as _;
use inquisitor_component_build::write_if_changed;

use crate::files::{copy, files_below, read};

/// The drivers' workspace in the repository.
pub(crate) const FOLDER: &str = "plugins/drivers";

/// Replace the folder `stage` with a copy of the drivers' workspace that contains the SDK.
pub(crate) fn stage(repository: &Path, stage: &Path) -> anyhow::Result<()> {
    if stage.exists() {
        std::fs::remove_dir_all(stage).with_context(|| format!("cannot remove {}", stage.display()))?;
    }
    copy_folder(&repository.join(FOLDER), stage)?;
    for folder in ["sdk/rust", "sdk/units", "wit"] {
        copy_folder(&repository.join(folder), &stage.join(folder))?;
    }
    let drivers = String::from_utf8(read(&stage.join("Cargo.toml"))?)?;
    write_if_changed(&stage.join("Cargo.toml"), drivers.replace("../../sdk", "sdk").as_bytes())?;

    // The SDK's crates inherit settings from the root manifest. Only the host needs serde's feature `rc`, which would
    // enter the hashes that the released drivers were built with.
    let root = String::from_utf8(read(&repository.join("Cargo.toml"))?)?;
    write_if_changed(&stage.join("sdk/Cargo.toml"), root.replace(r#", "rc""#, "").as_bytes())?;
    Ok(())
}

fn copy_folder(from: &Path, to: &Path) -> anyhow::Result<()> {
    for file in files_below(from)? {
        copy(&file, &to.join(file.strip_prefix(from)?))?;
    }
    Ok(())
}
