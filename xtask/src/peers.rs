//! Third-party programs that tests and benchmarks need. Packages for Python and Node.js are installed into the target
//! folder; programs of the system are only looked for. The programs that single tests declare are in [`Need`].

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, anyhow};
use inquisitor_needs::Need;
pub(crate) use inquisitor_needs::Program;

use crate::files::read;
use crate::plugins;
use crate::process::run;

/// The command that starts Python.
pub(crate) const PYTHON: &str = if cfg!(windows) { "python" } else { "python3" };

/// The folder of a Python environment that has its programs.
const PYTHON_PROGRAMS: &str = if cfg!(windows) { "Scripts" } else { "bin" };

/// The key-value store that our cluster is compared with.
pub(crate) const ETCD: Program = Program { name: "etcd", package: "etcd-server" };

/// The forwarder that a site is compared with.
pub(crate) const VMAGENT: Program = Program { name: "vmagent", package: "victoria-metrics" };

/// Generates HTTP load.
pub(crate) const WRK: Program = Program { name: "wrk", package: "wrk" };

/// Installs packages for Node.js.
pub(crate) const NPM: Program = Program { name: "npm", package: "npm" };

/// The browser in which the pages are tested.
const CHROMIUM: Program = Program { name: "chromium", package: "chromium" };

/// The same without a user interface. The tests prefer it, because it is faster.
const HEADLESS_CHROMIUM: Program =
    Program { name: "chromium-headless-shell", package: "chromium-headless-shell" };

/// Comes with the library that gives a host simulated time.
pub(crate) const FAKETIME: Program = Program { name: "faketime", package: "faketime" };

/// Runs containers, as the kubelet tells it.
pub(crate) const CONTAINERD: Program = Program { name: "containerd", package: "containerd" };

/// Gives pods their network links and addresses.
pub(crate) const CNI: Program = Program { name: "/usr/lib/cni/ptp", package: "containernetworking-plugins" };

pub(crate) const BUILDAH: Program = Program { name: "buildah", package: "buildah" };

/// Creates the Debian system that images are based on.
pub(crate) const DEBOOTSTRAP: Program = Program { name: "debootstrap", package: "debootstrap" };

/// Boots such a system in a container.
pub(crate) const NSPAWN: Program = Program { name: "systemd-nspawn", package: "systemd-container" };

/// Compiles C and links for arm64.
pub(crate) const ARM64_GCC: Program =
    Program { name: "aarch64-linux-gnu-gcc", package: "crossbuild-essential-arm64" };

/// Runs programs for arm64.
pub(crate) const ARM64_QEMU: Program = Program { name: "qemu-aarch64", package: "qemu-user" };

/// Compiles C and links for Windows.
pub(crate) const MINGW: Program =
    Program { name: "x86_64-w64-mingw32-gcc", package: "gcc-mingw-w64-x86-64-win32" };

/// Runs programs for Windows.
pub(crate) const WINE: Program = Program { name: "wine", package: "wine" };

/// Why neither kind of Chromium can run here.
pub(crate) fn no_chromium() -> Option<String> {
    CHROMIUM.obstacle().and(HEADLESS_CHROMIUM.obstacle())
}

/// Require a program.
///
/// # Errors
/// If it is missing; the message names its package.
pub(crate) fn debian(program: &Program) -> anyhow::Result<()> {
    program.obstacle().map_or(Ok(()), |obstacle| Err(anyhow!(obstacle)))
}

/// Fail unless this machine meets a need.
pub(crate) fn require(need: Need) -> anyhow::Result<()> {
    need.obstacle().map_or(Ok(()), |obstacle| Err(anyhow!(obstacle)))
}

/// Third-party Python programs: a Python environment in the target folder with the packages of
/// `tests/requirements.txt`. Installs them again if that list has changed. Returns its folder of programs.
///
/// # Errors
/// When Python is missing or a package cannot be installed.
pub(crate) fn python(repository: &Path) -> anyhow::Result<PathBuf> {
    environment(repository, "python/tests", "tests/requirements.txt")
}

/// Like [`python`], with pandas for the benchmark `files`. Tests do not wait for its installation.
pub(crate) fn pandas(repository: &Path) -> anyhow::Result<PathBuf> {
    environment(repository, "python/pandas", "tests/benches/files/requirements.txt")
}

/// A Python environment in this subfolder of the target folder, with the packages of a list. Returns its folder of programs.
pub(crate) fn environment(repository: &Path, folder: &str, list: &str) -> anyhow::Result<PathBuf> {
    let (folder, list) = (plugins::target_dir(repository).join(folder), repository.join(list));
    let (wanted, done) = (read(&list)?, folder.join("installed.txt"));
    if !read(&done).is_ok_and(|installed| installed == wanted) {
        run(Command::new(PYTHON).args(["-m", "venv"]).arg(&folder))
            .context("Python 3.11 or later with venv is needed (Debian's package python3-venv)")?;
        run(Command::new(folder.join(PYTHON_PROGRAMS).join("python"))
            .args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r"])
            .arg(list))?;
        std::fs::write(&done, wanted).context("cannot note what was installed")?;
    }
    Ok(folder.join(PYTHON_PROGRAMS))
}

/// Install the packages for Node.js that the slow Rust tests use. Does nothing if those tests are left out.
///
/// # Errors
/// When a package cannot be installed.
pub(crate) fn node_packages_of_slow_tests(repository: &Path) -> anyhow::Result<()> {
    if Need::Node.obstacle().is_none() {
        node_packages(repository, "typescript")?;
        node_packages(repository, "javascript")?;
    }
    Ok(())
}

/// Install the packages of `tests/NAME/package.json` into the folder `NAME` of the target folder. Installs them again
/// if that list has changed.
///
/// # Errors
/// When npm is missing or a package cannot be installed.
pub(crate) fn node_packages(repository: &Path, name: &str) -> anyhow::Result<()> {
    let folder = plugins::target_dir(repository).join(name);
    let wanted = read(&repository.join("tests").join(name).join("package.json"))?;
    let done = folder.join("installed.txt");
    if !read(&done).is_ok_and(|installed| installed == wanted) {
        std::fs::create_dir_all(&folder)?;
        std::fs::write(folder.join("package.json"), &wanted)?;
        run(Command::new("npm")
            .args(["install", "--silent", "--no-audit", "--no-fund", "--no-package-lock", "--cache", "cache"])
            .current_dir(&folder))?;
        std::fs::write(&done, wanted).context("cannot note what was installed")?;
    }
    Ok(())
}
