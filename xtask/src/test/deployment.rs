//! Runs the tests of `tests/deployment`: the chart, its controller, the image and the Debian package.

use std::path::{Path, PathBuf};
use std::process::Command;

use inquisitor_needs::{Need, no_root};

use super::junit;
use super::left_out::LeftOut;
use crate::process::path_with;
use crate::{peers, plugins};

/// The folder in which `.ci/install` puts the programs of `tests/deployment/programs.txt`.
fn programs(repository: &Path) -> PathBuf {
    plugins::target_dir(repository).join("kubernetes/bin")
}

/// Why the chart cannot be rendered here.
pub(super) fn no_helm(repository: &Path) -> Option<String> {
    let programs = programs(repository);
    (!programs.join("helm").is_file())
        .then(|| format!("Helm and Kubernetes are not in {}", programs.display()))
}

/// Why a Kubernetes cannot run here.
pub(super) fn no_kubernetes(repository: &Path) -> Option<String> {
    let needed = [&peers::CONTAINERD, &peers::CNI, &peers::BUILDAH, &peers::DEBOOTSTRAP];
    no_root()
        .or_else(|| no_helm(repository))
        .or_else(|| Need::Namespaces.obstacle())
        .or_else(|| needed.into_iter().find_map(peers::Program::obstacle))
}

/// Why no Debian can be booted here.
pub(super) fn no_debian() -> Option<String> {
    no_root().or_else(|| peers::DEBOOTSTRAP.obstacle()).or_else(|| peers::NSPAWN.obstacle())
}

/// Check the objects that Helm makes of the chart.
pub(super) fn rendered(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    left_out.run_pytest(command(repository, "python")?.args([
        "-m",
        "pytest",
        "--ignore=cluster",
        "-m",
        "not long",
    ]))
}

/// Run the controller between an API server and a host, without a node.
pub(super) fn controller(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    left_out.run_pytest(command(repository, "python")?.args(["-m", "pytest", "test_controller.py"]))
}

/// Install the Debian package in a container.
pub(super) fn package(repository: &Path, file: &Path) -> anyhow::Result<()> {
    junit::run_pytest(
        command(repository, "python")?
            .args(["-m", "pytest", "test_package.py"])
            .env("INQUISITOR_TEST_PACKAGE", file),
    )
}

/// Build the image and install the chart. `short` leaves out the tests that take a minute or more.
pub(super) fn in_kubernetes(repository: &Path, short: bool, left_out: &LeftOut) -> anyhow::Result<()> {
    left_out.note("deployment/cluster/test_old_release.py", "it needs `isolated.sh --old-release`");
    left_out
        .run_pytest(command(repository, "./isolated.sh")?.args(["-m", if short { "not long" } else { "" }]))
}

/// A command in the folder of the deployment tests, with the programs that they need on the path.
fn command(repository: &Path, program: &str) -> anyhow::Result<Command> {
    let path = path_with(vec![peers::python(repository)?, programs(repository)])?;
    let home = plugins::target_dir(repository).join("test-home");
    let mut command = Command::new(program);
    command
        .current_dir(repository.join("tests/deployment"))
        .env("PATH", path)
        // Do not write caches beside the sources or in the user's home folder.
        .env("HOME", &home)
        .env("XDG_CONFIG_HOME", home.join("config"))
        .env("XDG_CACHE_HOME", home.join("cache"))
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .env("PYTEST_ADDOPTS", "-q -rs -p no:cacheprovider");
    Ok(command)
}
