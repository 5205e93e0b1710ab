//! Finds out what this machine has and allows. Each function `no_…` returns the obstacle, if there is one.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The administrator's programs are not on every user's path.
const SYSTEM_FOLDERS: [&str; 3] = ["/usr/local/sbin", "/usr/sbin", "/sbin"];

/// A program of the system.
pub struct Program {
    /// The program's name, or its absolute path.
    pub name: &'static str,
    /// The Debian package that contains the program.
    pub package: &'static str,
}

impl Program {
    /// Says that the program is missing; `None` if it is installed.
    pub fn obstacle(&self) -> Option<String> {
        unless(
            self.find().is_some(),
            &format!("`{}` is missing (Debian's package {})", self.name, self.package),
        )
    }

    pub(crate) fn find(&self) -> Option<PathBuf> {
        let path = env::var_os("PATH").unwrap_or_default();
        let folders = env::split_paths(&path).chain(SYSTEM_FOLDERS.map(PathBuf::from));
        let suffix = env::consts::EXE_SUFFIX;
        let name = format!("{}{suffix}", self.name.trim_end_matches(".exe"));
        folders.map(|folder| folder.join(&name)).find(|file| file.is_file())
    }
}

/// Says that this user is not root.
pub fn no_root() -> Option<String> {
    unless(output(Command::new("id").arg("-u")).is_some_and(|id| id == "0"), "it needs root")
}

/// Says that Rust's standard library is not installed for a target.
pub fn no_target(target: &str) -> Option<String> {
    let mut rustc = Command::new("rustc");
    rustc.args(["--print", "target-libdir", "--target", target]).current_dir(repository());
    let is_installed = output(&mut rustc).is_some_and(|folder| Path::new(&folder).is_dir());
    unless(is_installed, &format!("it needs `rustup target add {target}`"))
}

pub(crate) fn no_variable(name: &str) -> Option<String> {
    unless(env::var_os(name).is_some(), &format!("{name} is not set"))
}

pub(crate) fn no_cosign() -> Option<String> {
    let target = env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into());
    let folder = repository().join(target).join("kubernetes/bin");
    let has_both = folder.join("cosign").is_file() && folder.join("oras").is_file();
    unless(has_both, "`.ci/install` has not put cosign and oras into the target folder")
}

pub(crate) fn no_recent_node() -> Option<String> {
    let script = "process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)";
    unless(output(Command::new("node").args(["-e", script])).is_some(), "it needs Node.js 26 or later")
}

pub(crate) fn no_namespaces() -> Option<String> {
    let mut trial = Command::new("unshare");
    if no_root().is_some() {
        trial.args(["--user", "--map-root-user"]);
    }
    let folders = SYSTEM_FOLDERS.join(":");
    let script = format!("PATH=$PATH:{folders}; ip link add trial type bridge && nft add table bridge trial");
    trial.args(["--net", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-c", &script]);
    unless(output(&mut trial).is_some(), "this user may not create network namespaces")
}

/// In a container, even root may lack the permission. No other process sees the trial's mount.
pub(crate) fn no_mounts() -> Option<String> {
    let mut trial = Command::new("unshare");
    trial.args(["--mount", "mount", "-t", "tmpfs", "tmpfs"]).arg(env::temp_dir());
    unless(output(&mut trial).is_some(), "it needs root with the permission to mount a volume")
}

fn unless(is_met: bool, obstacle: &str) -> Option<String> {
    if is_met { None } else { Some(obstacle.to_owned()) }
}

/// The standard output of a command; `None` if the command fails.
fn output(command: &mut Command) -> Option<String> {
    let ended = command.output().ok()?;
    if ended.status.success() { Some(String::from_utf8_lossy(&ended.stdout).trim().to_owned()) } else { None }
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}
