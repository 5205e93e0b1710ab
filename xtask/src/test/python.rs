//! Checks of this repository's Python code.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use super::junit;
use crate::process::{output, run};
use crate::profile::Profile;
use crate::{peers, plugins};

/// A program of the tests' Python environment. It writes no caches beside the sources.
pub(super) fn program(repository: &Path, name: &str) -> anyhow::Result<Command> {
    let mut command = Command::new(peers::python(repository)?.join(name));
    command.current_dir(repository).env("PYTHONDONTWRITEBYTECODE", "1");
    command.env("RUFF_NO_CACHE", "true");
    // Each run would otherwise analyse the standard library again.
    command.env("MYPY_CACHE_DIR", plugins::target_dir(repository).join("python/mypy"));
    Ok(command)
}

/// Test and type-check the SDK.
pub(super) fn sdk(repository: &Path) -> anyhow::Result<()> {
    let sdk = repository.join("sdk/python");
    junit::run_pytest(
        program(repository, "pytest")?.args(["-q", "-p", "no:cacheprovider"]).current_dir(&sdk),
    )?;
    run(program(repository, "mypy")?.current_dir(&sdk))
}

/// Test the package that runs manifests from Python, with the real binary.
pub(super) fn cli(repository: &Path) -> anyhow::Result<()> {
    junit::run_pytest(
        program(repository, "pytest")?
            .args(["-q", "-p", "no:cacheprovider"])
            .current_dir(repository.join("sdk/python-cli"))
            .env("INQUISITOR_BINARY", Profile::Dev.binary(repository))
            .env("XDG_CACHE_HOME", plugins::target_dir(repository).join("test-home/cache")),
    )
}

/// Run ruff on every file that `ruff.toml` does not exclude, and mypy on those that are not tests.
pub(super) fn lints(repository: &Path) -> anyhow::Result<()> {
    run(program(repository, "ruff")?.arg("check"))?;
    let checked = output(program(repository, "ruff")?.args(["check", "--show-files"]))?;
    let mut by_folder: BTreeMap<_, Vec<&Path>> = BTreeMap::new();
    for file in checked.lines().map(Path::new) {
        if is_source(file.strip_prefix(repository).unwrap_or(file)) {
            by_folder.entry(file.parent()).or_default().push(file);
        }
    }
    // One run for each folder, because scripts in different folders may have the same name.
    for files in by_folder.values() {
        let mut mypy = program(repository, "mypy")?;
        run(mypy.args(["--strict", "--follow-imports=silent"]).args(files).env("MYPYPATH", "sdk/python"))?;
    }
    Ok(())
}

fn is_source(file: &Path) -> bool {
    let is_test = file.iter().any(|part| part == "tests" || part.as_encoded_bytes().starts_with(b"test_"));
    !is_test && file.extension().is_some_and(|ending| ending == "py")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_need_no_type_annotations() {
        for (file, expected) in [
            ("examples/oven/simulate.py", true),
            ("sdk/python/inquisitor/testing.py", true),
            ("sdk/python/tests/helpers.py", false),
            ("examples/oven/test_simulate.py", false),
            ("plugins/python/pyproject.toml", false),
        ] {
            assert_eq!(is_source(Path::new(file)), expected, "{file}");
        }
    }
}
