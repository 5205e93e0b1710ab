//! Packs the Python packages as wheels. setuptools writes their metadata, and `wheel` their lists of files.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, bail};

use super::platform::Platform;
use super::tools::python;
use crate::files::{copy, entries, files_below, read};
use crate::process::run;

/// The place of the plugin `python` below an installation prefix, such as a virtual environment.
pub(super) const PYTHON_PLUGIN: &str = "lib/inquisitor/plugins/python.wasm";

/// A Python project of this repository.
struct Project {
    folder: &'static str,
    /// The name by which its package is imported.
    package: &'static str,
}

const SDK: Project = Project { folder: "sdk/python", package: "inquisitor" };
const CLI: Project = Project { folder: "sdk/python-cli", package: "inquisitor_cli" };

/// Write the SDK's wheel into the folder `dist`, and return its path.
pub(super) fn sdk(repository: &Path, dist: &Path) -> anyhow::Result<PathBuf> {
    let work = tempfile::tempdir_in(dist).context("cannot make a temporary folder")?;
    move_into(dist, &pure_wheel(repository, &SDK, work.path())?)
}

/// Write the wheel with the binary and the plugin `python` into the folder `dist`, and return its path. Both come from
/// the installation in `prefix`.
///
/// The compiled plugins are left out, because a host does not trust them in a folder that a user can write to.
pub(super) fn cli(
    repository: &Path,
    platform: &Platform,
    platform_tag: &str,
    prefix: &Path,
    dist: &Path,
) -> anyhow::Result<PathBuf> {
    let work = tempfile::tempdir_in(dist).context("cannot make a temporary folder")?;
    let pure = pure_wheel(repository, &CLI, work.path())?;
    let unpacked = work.path().join("unpacked");
    run(wheel_tool(repository, "unpack")?.arg(pure).arg("--dest").arg(&unpacked))?;
    let root = only_entry(&unpacked)?;
    let name_and_version = root.file_name().unwrap_or_default().display();

    // pip puts `scripts` into the environment's folder of programs, and `data` into the parent of that folder.
    let scripts = root.join(format!("{name_and_version}.data/scripts"));
    std::fs::create_dir_all(&scripts)?;
    let binary = prefix.join("bin").join(platform.binary_name());
    std::fs::copy(&binary, scripts.join(platform.binary_name()))
        .with_context(|| format!("cannot copy {}", binary.display()))?;
    copy(&prefix.join(PYTHON_PLUGIN), &root.join(format!("{name_and_version}.data/data/{PYTHON_PLUGIN}")))?;

    let description = root.join(format!("{name_and_version}.dist-info/WHEEL"));
    let tagged = String::from_utf8(read(&description)?)?
        .replace("Root-Is-Purelib: true", "Root-Is-Purelib: false")
        .replace("py3-none-any", &format!("py3-none-{platform_tag}"));
    std::fs::write(&description, tagged)?;

    let packed = work.path().join("packed");
    std::fs::create_dir(&packed)?;
    run(wheel_tool(repository, "pack")?.arg(&root).arg("--dest-dir").arg(&packed))?;
    move_into(dist, &only_entry(&packed)?)
}

/// Build a project's Python code below `work`. The build uses a copy, because setuptools writes beside the sources.
fn pure_wheel(repository: &Path, project: &Project, work: &Path) -> anyhow::Result<PathBuf> {
    let original = repository.join(project.folder);
    let sources = work.join("sources");
    let mut files = files_below(&original.join(project.package))?;
    files.extend([original.join("pyproject.toml"), original.join("README.md")]);
    for file in files {
        copy(&file, &sources.join(file.strip_prefix(&original)?))?;
    }
    copy(&repository.join("LICENSE"), &sources.join("LICENSE"))?;

    let built = work.join("pure");
    run(python(repository)?
        .args([
            "-m",
            "pip",
            "wheel",
            "--quiet",
            "--no-index",
            "--no-deps",
            "--no-build-isolation",
            "--wheel-dir",
        ])
        .arg(&built)
        .arg(&sources))?;
    only_entry(&built)
}

fn wheel_tool(repository: &Path, subcommand: &str) -> anyhow::Result<Command> {
    let mut command = python(repository)?;
    command.args(["-m", "wheel", subcommand]);
    Ok(command)
}

/// The file or folder that a tool has written into an empty folder. Its name has the version in Python's spelling.
fn only_entry(folder: &Path) -> anyhow::Result<PathBuf> {
    match entries(folder)?.as_slice() {
        [entry] => Ok(entry.clone()),
        found => bail!("expected one entry in {}, but found {}", folder.display(), found.len()),
    }
}

fn move_into(folder: &Path, file: &Path) -> anyhow::Result<PathBuf> {
    let moved = folder.join(file.file_name().unwrap_or_default());
    std::fs::rename(file, &moved).with_context(|| format!("cannot write {}", moved.display()))?;
    Ok(moved)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wheels_have_the_version_of_the_binary() {
        let expected = format!("version = \"{}\"", env!("CARGO_PKG_VERSION"));
        for project in [SDK, CLI] {
            let file =
                Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(project.folder).join("pyproject.toml");
            let text = std::fs::read_to_string(&file).unwrap();
            assert!(text.lines().any(|line| line == expected), "{} lacks `{expected}`", file.display());
        }
    }
}
