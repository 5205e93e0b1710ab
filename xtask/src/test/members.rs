//! The members of the workspace, and how to select some of them without building their dependencies again.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde_json::Value;

use crate::files::{files_below, read};
use crate::process::{cargo, output};

/// The name of the binary and of its package.
pub(super) const BINARY: &str = "inquisitor";

pub(super) struct Member {
    pub(super) package: String,
    pub(super) folder: PathBuf,
    /// The root files of its library and its binaries, such as `src/lib.rs`.
    pub(super) roots: Vec<PathBuf>,
    /// Cargo's option for each target that has tests, such as `--lib` and `--test=host`.
    pub(super) targets: Vec<String>,
    /// The source folders of the targets that say `test = false`.
    pub(super) untested: Vec<PathBuf>,
}

impl Member {
    /// Whether this is the name of its folder or of its package.
    pub(super) fn is_called(&self, word: &str) -> bool {
        self.folder.ends_with(word) || self.package == word
    }

    pub(super) fn rust_files(&self) -> anyhow::Result<Vec<PathBuf>> {
        let mut files = files_below(&self.folder)?;
        files.retain(|file| file.extension().is_some_and(|ending| ending == "rs"));
        Ok(files)
    }

    /// The text of all its Rust files.
    pub(super) fn source(&self) -> anyhow::Result<String> {
        let mut source = String::new();
        for file in self.rust_files()? {
            source.push_str(&String::from_utf8_lossy(&read(&file)?));
        }
        Ok(source)
    }
}

pub(super) fn all(repository: &Path) -> anyhow::Result<Vec<Member>> {
    let metadata = output(cargo(repository).args(["metadata", "--no-deps", "--format-version=1"]))?;
    let metadata: Value = serde_json::from_str(&metadata)?;
    let member = |package: &Value| {
        let tested = package["targets"].as_array()?.iter().filter(|target| target["test"] == true);
        let option = |target: &Value| match target["kind"][0].as_str()? {
            kind @ ("bin" | "test") => Some(format!("--{kind}={}", target["name"].as_str()?)),
            _ => Some("--lib".to_owned()),
        };
        Some(Member {
            package: package["name"].as_str()?.to_owned(),
            folder: Path::new(package["manifest_path"].as_str()?).parent()?.to_owned(),
            roots: roots(package)?,
            untested: untested(package)?,
            targets: tested.map(option).collect::<Option<_>>()?,
        })
    };
    let members = metadata["packages"].as_array().and_then(|packages| packages.iter().map(member).collect());
    members.context("cannot read the output of `cargo metadata`")
}

fn roots(package: &Value) -> Option<Vec<PathBuf>> {
    let mut roots = Vec::new();
    for target in package["targets"].as_array()? {
        if !matches!(target["kind"][0].as_str()?, "test" | "bench" | "example" | "custom-build") {
            roots.push(PathBuf::from(target["src_path"].as_str()?));
        }
    }
    Some(roots)
}

fn untested(package: &Value) -> Option<Vec<PathBuf>> {
    let mut folders = Vec::new();
    for target in package["targets"].as_array()? {
        if target["test"] == false
            && !matches!(target["kind"][0].as_str()?, "bench" | "example" | "custom-build")
        {
            folders.push(Path::new(target["src_path"].as_str()?).parent()?.to_owned());
        }
    }
    Some(folders)
}

/// Cargo's options that select these members, and the package of the binary too. That package gives the dependencies the
/// features that they have in the whole workspace. It has no library, so `--lib` and `--doc` build nothing of it.
pub(super) fn selection(members: &[&Member]) -> Vec<String> {
    let packages = members.iter().map(|member| member.package.as_str()).chain([BINARY]);
    packages.map(|package| format!("--package={package}")).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_binary_gives_its_dependencies_the_features_of_the_workspace() {
        let packages = |selection: &str| -> BTreeSet<String> {
            let mut tree = cargo(&crate::repository());
            tree.args(["tree", "--offline", "--prefix=none", "--format={p} {f}", selection]);
            output(&mut tree).unwrap().lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
        };
        let (binary, workspace) = (packages(&format!("--package={BINARY}")), packages("--workspace"));
        let differing: Vec<&String> = binary.difference(&workspace).collect();
        assert!(
            differing.is_empty(),
            "add the missing features to host/cli's dev-dependencies: {differing:#?}"
        );
    }
}
