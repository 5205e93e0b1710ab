//! The components that are committed in built form, so that building and testing the host needs no WebAssembly toolchain.
//!
//! Each folder of built components has a record with the hashes of the components and of everything that they were built from.
//! Comparing that record needs no compiler, so a stale component is noticed with any version of Rust.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};
use inquisitor_component_build::{Component, Request, Toolchain, build, write_if_changed};
use sha2::{Digest, Sha256};

use crate::drivers;
use crate::files::{entries, files_below, read, slashed};
use crate::process::{cargo, output};

/// The compiler that builds the committed components. Another version gives other bytes.
pub(crate) const COMPILER: &str = "1.100.1";

/// Cargo profile of the components, defined in the Cargo.toml of each workspace.
const PROFILE: &str = "component";

/// Name of the record in a folder of built components.
const RECORD: &str = "sources.txt";

/// The crates in the subfolders of one folder. Their components are in its subfolder `built`.
pub(crate) struct Group {
    /// The folder of the crates, relative to the repository.
    pub(crate) crates: &'static str,
    /// The Cargo.toml of their workspace.
    pub(crate) workspace: &'static str,
    /// Where tests find a copy of the components, relative to the target folder.
    pub(crate) copies: &'static str,
    /// Cargo's working folder. Workspaces have different compiler flags, so they would rebuild each other's dependencies.
    work: &'static str,
}

/// The plugins that every host loads at its start.
const PLUGINS: Group =
    Group { crates: "plugins", workspace: "Cargo.toml", copies: "plugins", work: "component-build" };

/// The built-in plugins that a host loads on demand. Their copies must not be in a folder that a host loads at its start.
pub(crate) const DRIVERS: Group = Group {
    crates: drivers::FOLDER,
    workspace: "plugins/drivers/Cargo.toml",
    copies: "drivers",
    work: "component-build-drivers",
};

/// The built-in plugins, and the components that tests load.
pub(crate) const GROUPS: [Group; 3] = [
    PLUGINS,
    DRIVERS,
    Group {
        crates: "tests/guests",
        workspace: "tests/guests/Cargo.toml",
        copies: "test-components",
        work: "component-build-guests",
    },
];

/// The committed components that the binary includes.
pub(crate) fn built_in(repository: &Path) -> anyhow::Result<Vec<PathBuf>> {
    Ok([PLUGINS.components(repository)?, DRIVERS.components(repository)?].concat())
}

/// Hashes by the name of what was hashed.
type Record = BTreeMap<String, String>;

impl Group {
    fn built(&self, repository: &Path) -> PathBuf {
        repository.join(self.crates).join("built")
    }

    /// The committed components.
    pub(crate) fn components(&self, repository: &Path) -> anyhow::Result<Vec<PathBuf>> {
        let mut files = entries(&self.built(repository))?;
        files.retain(|file| file.extension().is_some_and(|ending| ending == "wasm"));
        Ok(files)
    }

    /// What has changed since the components were built; empty if they are current.
    pub(crate) fn changes(&self, repository: &Path) -> anyhow::Result<Vec<String>> {
        let recorded = std::fs::read_to_string(self.built(repository).join(RECORD)).unwrap_or_default();
        Ok(differences(&parse(&recorded), &self.record(repository)?))
    }

    /// Build the components, and replace the committed ones and their record.
    pub(crate) fn rebuild(&self, repository: &Path, target: &Path) -> anyhow::Result<()> {
        let installed = compiler(repository)?;
        ensure!(
            installed == COMPILER,
            "the components in {}/built are built with Rust {COMPILER}, and this is Rust {installed}; run\n    \
             rustup toolchain install {COMPILER} --target wasm32-wasip2\n    cargo +{COMPILER} xtask plugins",
            self.crates
        );
        let toolchain = Toolchain::find(repository, target, &mut |line| eprintln!("{line}"))?;
        ensure!(
            toolchain == Toolchain::Wasip2,
            "the target is missing; run `rustup target add wasm32-wasip2`"
        );
        let components = self.build(repository, target)?;
        for file in self.components(repository)? {
            if !components.contains_key(&file) {
                std::fs::remove_file(&file).with_context(|| format!("cannot remove {}", file.display()))?;
            }
        }
        for (file, bytes) in &components {
            write_if_changed(file, bytes)?;
        }
        write_if_changed(&self.built(repository).join(RECORD), text(&self.record(repository)?).as_bytes())?;
        Ok(())
    }

    /// Build the components. Returns their bytes by the path of their committed file.
    pub(crate) fn build(
        &self,
        repository: &Path,
        target: &Path,
    ) -> anyhow::Result<BTreeMap<PathBuf, Vec<u8>>> {
        let mut sources = repository.join(self.crates);
        if self.crates == drivers::FOLDER {
            sources = target.join(self.work).join("sources");
            drivers::stage(repository, &sources)?;
        }
        let crates = crate_dirs(&sources)?;
        let request = Request { crates: &crates, target_dir: &target.join(self.work), profile: PROFILE };
        let named = |Component { crate_dir, bytes }| {
            let name = crate_dir.file_name().unwrap_or_default();
            (self.built(repository).join(name).with_extension("wasm"), bytes)
        };
        Ok(build(&Toolchain::Wasip2, &request)?.into_iter().map(named).collect())
    }

    /// The record of the repository as it is now.
    fn record(&self, repository: &Path) -> anyhow::Result<Record> {
        let (crates, dependencies) = self.dependencies(repository)?;
        let workspace = String::from_utf8(read(&repository.join(self.workspace))?)?;
        let mut record = Record::from([
            (format!("rustc {COMPILER}"), hash([COMPILER])),
            ("dependencies".to_owned(), hash(dependencies)),
            ("profile".to_owned(), hash(profile(&workspace))),
        ]);
        let mut add = |path: &Path, files: Vec<PathBuf>| {
            let mut parts = Vec::new();
            for file in files {
                parts.extend([slashed(file.strip_prefix(repository)?).into_bytes(), read(&file)?]);
            }
            record.insert(slashed(path.strip_prefix(repository)?), hash(parts));
            anyhow::Ok(())
        };
        for folder in crates {
            let mut files = files_below(&folder.join("src"))?;
            files.extend(
                ["Cargo.toml", "build.rs"]
                    .map(|name| folder.join(name))
                    .into_iter()
                    .filter(|file| file.is_file()),
            );
            add(&folder, files)?;
        }
        let contract = repository.join("wit");
        let mut files = files_below(&contract)?;
        files.retain(|file| file.extension().is_some_and(|ending| ending == "wit"));
        add(&contract, files)?;
        // That file has the compiler flags.
        let flags = repository.join("sdk/component-build/src/cargo.rs");
        for file in self.components(repository)?.into_iter().chain([flags]) {
            add(&file, vec![file.clone()])?;
        }
        Ok(record)
    }

    /// What the crates are built from: the folders of this repository's crates, and every crate with its version and features.
    fn dependencies(&self, repository: &Path) -> anyhow::Result<(BTreeSet<PathBuf>, BTreeSet<String>)> {
        // The drivers' macros and build script have other dependencies on each system, but the record must be the same.
        let target = if self.crates == drivers::FOLDER { "all" } else { "wasm32-wasip2" };
        let mut tree = cargo(repository);
        tree.args(["tree", "--quiet", "--manifest-path", self.workspace, "--target", target]);
        tree.args([
            "--edges",
            "normal,build",
            "--prefix",
            "none",
            "--color",
            "never",
            "--format",
            "{p}|{f}|",
        ]);
        for folder in crate_dirs(&repository.join(self.crates))? {
            let manifest = String::from_utf8(read(&folder.join("Cargo.toml"))?)?;
            let name = manifest.lines().find_map(|line| line.strip_prefix("name = "));
            let name = name.with_context(|| format!("the crate in {} has no name", folder.display()))?;
            tree.args(["--package", name.trim_matches('"')]);
        }
        let (mut folders, mut crates) = (BTreeSet::new(), BTreeSet::new());
        let own = format!(" ({}{}", repository.display(), std::path::MAIN_SEPARATOR);
        for line in output(&mut tree)?.lines() {
            let mut fields = line.split('|');
            let (Some(package), Some(features)) = (fields.next(), fields.next()) else { continue };
            let (package, folder) = package.split_once(&own).unwrap_or((package, ""));
            folders.extend(folder.strip_suffix(')').map(|folder| repository.join(folder)));
            crates.insert(format!("{package} {features}"));
        }
        Ok((folders, crates))
    }
}

/// The subfolders that contain a crate.
fn crate_dirs(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut folders = entries(folder)?;
    folders.retain(|folder| folder.join("Cargo.toml").is_file() && folder.join("src").is_dir());
    Ok(folders)
}

/// The version of the active Rust compiler.
pub(crate) fn compiler(repository: &Path) -> anyhow::Result<String> {
    let said = output(Command::new("rustc").arg("--version").current_dir(repository))?;
    Ok(said.split(' ').nth(1).unwrap_or_default().to_owned())
}

/// The settings in a workspace's Cargo.toml that apply to components. Their profile inherits from `release`.
fn profile(manifest: &str) -> Vec<&str> {
    let mut applies = false;
    let settings = manifest.lines().filter(|line| {
        if line.starts_with('[') {
            applies = line.starts_with("[profile.component") || line.starts_with("[profile.release");
        }
        applies && !line.is_empty() && !line.starts_with('#')
    });
    settings.collect()
}

fn hash(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update(Sha256::digest(part));
    }
    hex::encode(hash.finalize())
}

fn text(record: &Record) -> String {
    let lines: String = record.iter().map(|(name, hash)| format!("{hash}  {name}\n")).collect();
    format!("# Hashes of these components and their sources, written by `cargo xtask plugins`.\n{lines}")
}

fn parse(text: &str) -> Record {
    let pairs = text.lines().filter_map(|line| line.split_once("  "));
    pairs.map(|(hash, name)| (name.to_owned(), hash.to_owned())).collect()
}

fn differences(one: &Record, other: &Record) -> Vec<String> {
    let names: BTreeSet<&String> = one.keys().chain(other.keys()).collect();
    names.into_iter().filter(|name| one.get(*name) != other.get(*name)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_new_and_removed_sources_are_named() {
        let record = |pairs: [(&str, &str); 3]| {
            Record::from(pairs.map(|(name, text)| (name.to_owned(), hash([text]))))
        };
        let before = record([("wit", "a"), ("sdk/rust", "b"), ("plugins/old", "c")]);
        let after = record([("wit", "a"), ("sdk/rust", "B"), ("plugins/new", "c")]);
        assert_eq!(parse(&text(&before)), before);
        assert_eq!(differences(&before, &after), ["plugins/new", "plugins/old", "sdk/rust"]);
    }

    #[test]
    fn only_the_profile_of_components_counts() {
        let manifest = "[profile.dev]\ndebug = 1\n\n[profile.component]\n# Small.\nlto = true\n\n[workspace]\nmembers = []\n";
        assert_eq!(profile(manifest), ["[profile.component]", "lto = true"]);
    }
}
