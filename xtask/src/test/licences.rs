//! Checks the licences, sources and security advisories of the dependencies with cargo-deny.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::left_out::LeftOut;
use crate::committed::DRIVERS;
use crate::plugins;
use crate::process::{cargo, run, succeeds};

/// The licence checker. Installed into the target folder if it is not on the path.
const CARGO_DENY: &str = "cargo-deny";

pub(super) fn check(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let program = deny(repository)?;
    let deny = |workspace: &str| {
        let mut deny = Command::new(&program);
        deny.current_dir(repository).args(["--manifest-path", workspace]);
        deny
    };
    let workspaces = ["Cargo.toml", DRIVERS.workspace];
    for workspace in workspaces {
        run(deny(workspace).args(["check", "--hide-inclusion-graph", "bans", "licenses", "sources"]))?;
    }
    // The advisories are in a repository of their own, which not every machine can reach.
    let unreachable = (!succeeds(deny("Cargo.toml").args(["fetch", "db"])))
        .then(|| "their database cannot be fetched".to_owned());
    if left_out.can_run("security advisories", unreachable)? {
        for workspace in workspaces {
            run(deny(workspace).args(["check", "advisories"]))?;
        }
    }
    Ok(())
}

/// The licence checker: the one on the path, else the one in the target folder, which is installed if needed.
fn deny(repository: &Path) -> anyhow::Result<PathBuf> {
    if succeeds(Command::new(CARGO_DENY).arg("--version")) {
        return Ok(PathBuf::from(CARGO_DENY));
    }
    let tools = plugins::target_dir(repository).join("tools");
    let program = tools.join("bin").join(CARGO_DENY);
    if !program.is_file() {
        let mut install = cargo(repository);
        install.args(["install", "--locked", "--quiet", CARGO_DENY, "--root"]).arg(&tools);
        // Without optimization: it runs for two seconds, and optimizing would take minutes.
        install.args(["--profile", "dev"]);
        run(&mut install)?;
    }
    Ok(program)
}
