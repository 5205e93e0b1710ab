//! Third-party programs that tests and benchmarks need. Packages for Python and Node.js are installed into the target
//! folder; programs of the system are only looked for.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, anyhow};

use crate::files::read;
use crate::plugins;
use crate::process::{run, succeeds};

/// A program and the Debian package that contains it.
pub(crate) struct Program {
    pub(crate) name: &'static str,
    pub(crate) package: &'static str,
}

/// Checks alert rules.
pub(crate) const PROMTOOL: Program = Program { name: "promtool", package: "prometheus" };

/// Scrapes metrics.
pub(crate) const PROMETHEUS: Program = Program { name: "prometheus", package: "prometheus" };

/// The key-value store that our cluster is compared with.
pub(crate) const ETCD: Program = Program { name: "etcd", package: "etcd-server" };

/// Generates HTTP load.
pub(crate) const WRK: Program = Program { name: "wrk", package: "wrk" };

/// Creates links and addresses in the private networks of tests.
pub(crate) const IPROUTE: Program = Program { name: "ip", package: "iproute2" };

/// Cuts members of a cluster off from each other.
pub(crate) const NFTABLES: Program = Program { name: "nft", package: "nftables" };

/// Installs packages for Node.js.
pub(crate) const NPM: Program = Program { name: "npm", package: "npm" };

/// The browser in which the pages are tested.
const CHROMIUM: Program = Program { name: "chromium", package: "chromium" };

/// The same without a user interface. The tests prefer it, because it is faster.
const HEADLESS_CHROMIUM: Program =
    Program { name: "chromium-headless-shell", package: "chromium-headless-shell" };

/// Sends the HTTP requests of the tutorials.
pub(crate) const CURL: Program = Program { name: "/usr/bin/curl", package: "curl" };

/// Creates a key in a tutorial.
pub(crate) const OPENSSL: Program = Program { name: "/usr/bin/openssl", package: "openssl" };

/// Stores plugins.
pub(crate) const REGISTRY: Program = Program { name: "/usr/bin/docker-registry", package: "docker-registry" };
/// A database server.
pub(crate) const MARIADB: Program = Program { name: "/usr/sbin/mariadbd", package: "mariadb-server" };

/// Another database server; its programs are not on the path.
pub(crate) const POSTGRESQL: Program = Program { name: "pg_lsclusters", package: "postgresql" };

/// Delays or kills a program at its system calls.
pub(crate) const STRACE: Program = Program { name: "strace", package: "strace" };

/// An MQTT broker, to which devices publish.
pub(crate) const MOSQUITTO: Program = Program { name: "/usr/sbin/mosquitto", package: "mosquitto" };

/// Another one, with a protocol of its own.
pub(crate) const NATS: Program = Program { name: "nats-server", package: "nats-server" };

/// Comes with the library that gives a host simulated time.
pub(crate) const FAKETIME: Program = Program { name: "faketime", package: "faketime" };

/// An SNMP agent.
pub(crate) const SNMPD: Program = Program { name: "/usr/sbin/snmpd", package: "snmpd" };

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

impl Program {
    /// Says that the program is missing; `None` if it is installed. Also looks into `sbin`, as the tests do.
    pub(crate) fn obstacle(&self) -> Option<String> {
        let script = "PATH=$PATH:/usr/sbin:/sbin; command -v \"$0\"";
        let is_installed = succeeds(Command::new("sh").args(["-c", script, self.name]));
        (!is_installed).then(|| format!("`{}` is missing (Debian's package {})", self.name, self.package))
    }
}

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

fn environment(repository: &Path, folder: &str, list: &str) -> anyhow::Result<PathBuf> {
    let (folder, list) = (plugins::target_dir(repository).join(folder), repository.join(list));
    let (wanted, done) = (read(&list)?, folder.join("installed.txt"));
    if !read(&done).is_ok_and(|installed| installed == wanted) {
        run(Command::new("python3").args(["-m", "venv"]).arg(&folder))
            .context("Python 3.11 or later with venv is needed (Debian's package python3-venv)")?;
        run(Command::new(folder.join("bin/python"))
            .args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r"])
            .arg(list))?;
        std::fs::write(&done, wanted).context("cannot note what was installed")?;
    }
    Ok(folder.join("bin"))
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
