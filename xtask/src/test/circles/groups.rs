//! Keeps the dependencies between the groups of the host's crates in one direction. Cargo refuses only circles of crates.

use std::path::Path;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::files::slashed;
use crate::process::{cargo, output};

/// The folders in `host/`, from the highest group to the lowest.
const GROUPS: [&str; 6] = ["service", "cluster", "sandbox", "data", "findings", "base"];

/// The other crates in `host/`, such as the binary and the test doubles, are above all groups.
const TOP: usize = 0;

pub(super) fn check(repository: &Path) -> anyhow::Result<()> {
    let metadata = output(cargo(repository).args(["metadata", "--no-deps", "--format-version=1"]))?;
    let upward = upward_dependencies(repository, &serde_json::from_str(&metadata)?)
        .context("cannot read the output of `cargo metadata`")?;
    ensure!(
        upward.is_empty(),
        "a crate may depend only on its own group and on lower ones ({}):\n  {}\n\n\
         Move the items that it needs to a crate of its own group, or of a lower one.",
        GROUPS.join(" > "),
        upward.join("\n  ")
    );
    Ok(())
}

/// Describe each dependency on a higher group. Returns `None` if `metadata` lacks a field.
fn upward_dependencies(repository: &Path, metadata: &Value) -> Option<Vec<String>> {
    let mut upward = Vec::new();
    for package in metadata["packages"].as_array()? {
        let folder = Path::new(package["manifest_path"].as_str()?).parent()?;
        let Some(user) = HostCrate::in_folder(repository, folder) else { continue };
        for dependency in package["dependencies"].as_array()? {
            // A test may use the crates above its own, for example to run with a real conductor.
            if dependency["kind"] == "dev" {
                continue;
            }
            if let Some(folder) = dependency["path"].as_str()
                && let Some(used) = HostCrate::in_folder(repository, Path::new(folder))
                && used.depth < user.depth
            {
                upward.push(format!("{} depends on {}", user.folder, used.folder));
            }
        }
    }
    Some(upward)
}

struct HostCrate {
    /// Relative to the repository.
    folder: String,
    /// How far its group is below [`TOP`].
    depth: usize,
}

impl HostCrate {
    /// Returns `None` for a crate outside `host/`.
    fn in_folder(repository: &Path, folder: &Path) -> Option<Self> {
        let in_host = folder.strip_prefix(repository.join("host")).ok()?;
        let depth = match GROUPS.iter().position(|group| in_host.starts_with(group)) {
            Some(position) => TOP + 1 + position,
            None => TOP,
        };
        Some(Self { folder: format!("host/{}", slashed(in_host)), depth })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Check a workspace in which one crate has one dependency. Cargo's `kind` of a normal dependency is null.
    fn upward(user: &str, used: &str, kind: Option<&str>) -> Vec<String> {
        let metadata = json!({ "packages": [{
            "manifest_path": format!("/repository/{user}/Cargo.toml"),
            "dependencies": [
                { "name": "serde", "kind": null },
                { "path": format!("/repository/{used}"), "kind": kind },
            ],
        }]});
        upward_dependencies(Path::new("/repository"), &metadata).unwrap()
    }

    #[test]
    fn a_dependency_on_a_higher_group_is_named() {
        for (user, used) in [
            ("host/base/values", "host/findings/model"),
            ("host/findings/report", "host/data/codec"),
            ("host/data/sources", "host/sandbox/runtime"),
            ("host/data/sources", "host/cluster/journal"),
            ("host/sandbox/executor", "host/cluster/journal"),
            ("host/cluster/engine", "host/service/notices"),
            ("host/service/app", "host/testing"),
        ] {
            for kind in [None, Some("build")] {
                assert_eq!(upward(user, used, kind), [format!("{user} depends on {used}")]);
            }
        }
    }

    #[test]
    fn the_own_group_lower_groups_and_the_sdk_are_allowed() {
        for (user, used) in [
            ("host/data/sources", "host/data/attempts"),
            ("host/cluster/engine", "host/sandbox/executor"),
            ("host/service/app", "host/base/values"),
            ("host/cli", "host/service/pages"),
            ("host/base/manifest", "sdk/units"),
            ("tests", "host/testing"),
        ] {
            assert_eq!(upward(user, used, None), [""; 0]);
        }
    }

    #[test]
    fn tests_may_use_a_higher_group() {
        assert_eq!(upward("host/cluster/engine", "host/service/notices", Some("dev")), [""; 0]);
    }
}
