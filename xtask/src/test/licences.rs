//! Checks the licences, sources and security advisories of the dependencies with cargo-deny.

use std::path::Path;

use super::left_out::LeftOut;
use crate::advisories::{self, SHIPPED_WORKSPACES, cargo_deny};
use crate::process::{run, succeeds};

pub(super) fn check(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    for workspace in SHIPPED_WORKSPACES {
        let mut deny = cargo_deny(repository, workspace)?;
        run(deny.args(["check", "--hide-inclusion-graph", "bans", "licenses", "sources"]))?;
    }
    // The advisories are in a repository of their own, which not every machine can reach.
    let unreachable = (!succeeds(cargo_deny(repository, "Cargo.toml")?.args(["fetch", "db"])))
        .then(|| "their database cannot be fetched".to_owned());
    if left_out.can_run("security advisories", unreachable)? {
        advisories::check(repository)?;
    }
    Ok(())
}
