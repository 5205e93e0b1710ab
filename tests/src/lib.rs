//! Shared code of the end-to-end tests. They run the real binary as a user does, with its own home folder.
//!
//! The tests need the results of `cargo xtask plugins` and `cargo build -p inquisitor`. If these are missing, the
//! tests fail and say so.

pub mod cluster;
pub mod devices;
pub mod faults;
pub mod history;
pub mod http;
pub mod netns;
pub mod peers;
pub mod polling;
pub mod scope;
pub mod server;
pub mod stranger;
pub mod usage;
pub mod worker;

pub use inquisitor_needs::{Need, needs};
pub use server::Server;

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output};

use serde_json::Value;

/// Root of the repository.
pub fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap_or(Path::new(".")).to_path_buf()
}

/// Cargo's target folder.
pub fn target() -> PathBuf {
    std::env::var_os("CARGO_TARGET_DIR")
        .map_or_else(|| repository().join("target"), |path| repository().join(path))
}

/// The binary, or another one that `INQUISITOR_TEST_BINARY` names.
///
/// # Panics
/// If it was not built.
pub fn binary() -> PathBuf {
    let other = std::env::var_os("INQUISITOR_TEST_BINARY").map(PathBuf::from);
    existing(other.unwrap_or_else(|| target().join("debug/inquisitor")), "cargo build -p inquisitor")
}

/// A shipped plugin.
///
/// # Panics
/// If it was not built.
pub fn plugin(name: &str) -> PathBuf {
    existing(target().join("plugins").join(name).with_extension("wasm"), "cargo xtask plugins")
}

/// A component made for tests.
///
/// # Panics
/// If it was not built.
pub fn test_component(name: &str) -> PathBuf {
    existing(target().join("test-components").join(name).with_extension("wasm"), "cargo xtask plugins")
}

/// A program of the tests' Python environment.
///
/// # Panics
/// If it was not installed.
pub fn python_program(name: &str) -> PathBuf {
    existing(target().join("python/tests/bin").join(name), "cargo xtask test build")
}

/// The folder `node_modules` with the packages of `tests/NAME/package.json`.
///
/// # Panics
/// If they were not installed.
pub fn node_packages(name: &str) -> PathBuf {
    Need::Node.assert_declared();
    existing(target().join(name).join("node_modules"), "cargo xtask test --all")
}

/// A file of `tests/fixtures`.
pub fn fixture(name: &str) -> PathBuf {
    repository().join("tests/fixtures").join(name)
}

fn existing(path: PathBuf, command: &str) -> PathBuf {
    assert!(path.exists(), "{} is missing; run `{command}` first", path.display());
    path
}

/// The command `inquisitor` with its own home folder and without the settings of the user who runs the tests. Tests
/// share the cache of compiled code, as the runs of one user do.
///
/// # Panics
/// If it was not built.
pub fn inquisitor() -> Command {
    apart(&binary())
}

/// Like [`inquisitor`], with the release binary, or the one that `INQUISITOR_TEST_OPTIMIZED` names: for benchmarks.
///
/// # Panics
/// If it was not built.
pub fn released() -> Command {
    let other = std::env::var_os("INQUISITOR_TEST_OPTIMIZED").map(PathBuf::from);
    apart(&existing(other.unwrap_or_else(|| target().join("release/inquisitor")), "cargo build --release"))
}

/// Like [`inquisitor`], with the binary of the last release.
///
/// # Panics
/// If the test has not declared [`Need::OldRelease`].
pub fn old_release() -> Command {
    apart(&Need::OldRelease.program())
}

/// Like [`inquisitor`], started by a simulator of devices, a Python script that runs its arguments.
///
/// # Panics
/// If it was not built.
pub fn inquisitor_beside(simulator: &Path) -> Command {
    let mut command = Command::new("python3");
    settle(command.arg(simulator).arg(binary()));
    command
}

/// The same by a script that finds it on its path, and beside it the Python that tests have.
///
/// # Panics
/// When it was not built.
pub fn inquisitor_by(script: &Path) -> Command {
    let mut path = binary().with_file_name("").into_os_string();
    path.push(":");
    path.push(target().join("python/tests/bin:"));
    // Most machines have these programs, so a missing declaration would go unnoticed. A script that fails takes their place.
    for (need, program) in [(Need::Curl, "curl"), (Need::Node, "node"), (Need::OpenSsl, "openssl")] {
        if !need.is_declared() {
            path.push(repository().join("tests/needs/undeclared").join(program));
            path.push(":");
        }
    }
    path.push(std::env::var_os("PATH").unwrap_or_default());
    let mut command = apart(script);
    command.env("PATH", path);
    command
}

fn apart(binary: &Path) -> Command {
    let mut command = Command::new(binary);
    settle(&mut command);
    command
}

/// Give a command that runs the binary its own home folder, and remove the user's settings.
pub(crate) fn settle(command: &mut Command) {
    command.current_dir(repository());
    for name in [
        "DATA_DIR",
        "ARTIFACT_DIR",
        "LOG_LEVEL",
        "LOG_FORMAT",
        "INQUISITOR_CONFIG",
        "INQUISITOR_OUTPUT",
        "INQUISITOR_PLUGIN_DIR",
        "INQUISITOR_SERVER",
        "INQUISITOR_KEY",
        "INQUISITOR_CONTEXT",
        "API_KEY",
        "LEDGER_KEY",
        "LEDGER_KEY_FILE",
        "MANIFEST_DIR",
        "SUBSTRATE_DIR",
    ] {
        command.env_remove(name);
    }
    let home = target().join("test-home");
    command
        .env("HOME", &home)
        .env("XDG_CONFIG_HOME", home.join("config"))
        .env("XDG_CACHE_HOME", home.join("cache"))
        // Each test gets its own notes on devices, because a later test may get the same port.
        .env("XDG_STATE_HOME", home.join("state").join(STATE_FOLDER.as_str()))
        // The memory limit of the Helm chart. A test about another size passes `--max-memory`.
        .env("MAX_MEMORY", "2GiB")
        .env("NO_COLOR", "1");
}

static STATE_FOLDER: std::sync::LazyLock<String> = std::sync::LazyLock::new(|| {
    let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
    format!("{}-{}", now.as_nanos(), std::process::id())
});

/// Send a signal, such as `TERM`, to a process. The shell sends it, because a minimal system has no program `kill`.
///
/// # Panics
/// If it cannot be sent.
pub fn signal(child: &Child, name: &str) {
    let sent = Command::new("sh").args(["-c", &format!("kill -s {name} {}", child.id())]).status();
    assert!(sent.is_ok_and(|status| status.success()), "cannot send {name}");
}

/// The result of a finished command.
#[derive(Debug)]
pub struct Ended {
    /// Exit code; -1 if a signal ended it.
    pub code: i32,
    /// Standard output.
    pub stdout: String,
    /// Standard error.
    pub stderr: String,
}

impl Ended {
    /// Standard output as JSON.
    ///
    /// # Panics
    /// If it is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.stdout)
            .unwrap_or_else(|error| panic!("not JSON ({error}):\n{}\n{}", self.stdout, self.stderr))
    }
}

impl From<Output> for Ended {
    fn from(output: Output) -> Self {
        Self {
            code: output.status.code().unwrap_or(-1),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }
}

/// Run `inquisitor` with these arguments to its end.
///
/// # Panics
/// If it cannot be started.
pub fn run<I: IntoIterator<Item = S>, S: AsRef<std::ffi::OsStr>>(arguments: I) -> Ended {
    inquisitor()
        .args(arguments)
        .output()
        .unwrap_or_else(|error| panic!("cannot run the binary: {error}"))
        .into()
}

/// Run a manifest given as text, and read its document.
///
/// # Panics
/// If the manifest cannot be written.
pub fn run_manifest(folder: &Path, manifest: &str, more: &[&str]) -> Ended {
    let file = folder.join("inquiry.yaml");
    std::fs::write(&file, manifest).unwrap_or_else(|error| panic!("cannot write the manifest: {error}"));
    let mut command = inquisitor();
    command.arg("run").arg(&file).args(["--output", "json"]).args(more);
    command.output().unwrap_or_else(|error| panic!("cannot run the binary: {error}")).into()
}
