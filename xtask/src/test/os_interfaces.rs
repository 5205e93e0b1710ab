//! Keeps the interfaces of operating systems in one crate of the host. Test code and build scripts do not count.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::ensure;

use super::sources::{Crate, Sources};
use crate::files::slashed;

/// The crate that may use these interfaces.
const OS_CRATE: &str = "host/base/os";

/// A crate that consists of test code.
const TESTING_CRATE: &str = "host/testing";

/// The crates and modules that differ between systems.
const PATHS: [&str; 9] = [
    "libc",
    "rustix",
    "sd_notify",
    "std::os",
    "tokio::io::unix",
    "tokio::net::unix",
    "tokio::net::windows",
    "tokio::signal",
    "windows_sys",
];

/// The conditions of `cfg` that tell systems apart.
const CONDITIONS: [&str; 5] = ["target_family", "target_os", "target_vendor", "unix", "windows"];

pub(super) fn check(repository: &Path, crates: &[Crate]) -> anyhow::Result<()> {
    let mut found = BTreeSet::new();
    for Crate { folder, sources, .. } in crates {
        if folder.starts_with("host/") && folder != OS_CRATE && folder != TESTING_CRATE {
            found.extend(uses(repository, sources)?);
        }
    }
    ensure!(
        found.is_empty(),
        "only {OS_CRATE} may depend on the operating system:\n  {}\n\n\
         Call a function of that crate instead, or add one that works on Linux, macOS and Windows.",
        Vec::from_iter(found).join("\n  ")
    );
    Ok(())
}

/// Describe the forbidden uses in a crate.
fn uses(repository: &Path, sources: &Sources) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for path in sources.other_paths.iter().filter(|path| is_forbidden(&path.text)) {
        found.push(format!("{} uses `{}`", slashed(path.file.strip_prefix(repository)?), path.text));
    }
    for word in sources.conditions.iter().filter(|word| CONDITIONS.contains(&word.text.as_str())) {
        found.push(format!(
            "{} has a `cfg` on `{}`",
            slashed(word.file.strip_prefix(repository)?),
            word.text
        ));
    }
    Ok(found)
}

fn is_forbidden(path: &str) -> bool {
    let mut rests = PATHS.iter().filter_map(|start| path.strip_prefix(start));
    rests.any(|rest| rest.is_empty() || rest.starts_with("::"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn uses_in(source: &str) -> Vec<String> {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().join("lib.rs");
        std::fs::write(&root, source).unwrap();
        uses(folder.path(), &Sources::read(&root).unwrap()).unwrap()
    }

    #[test]
    fn each_way_to_reach_the_system_is_named() {
        for (source, expected) in [
            ("use std::os::unix::fs::MetadataExt as _;", "uses `std::os::unix::fs::MetadataExt`"),
            ("use {std::{fs, os}};", "uses `std::os`"),
            ("use ::libc::*;", "uses `libc::*`"),
            ("use rustix as system;", "uses `rustix`"),
            ("mod a { use tokio::io::{unix::AsyncFd, Interest}; }", "uses `tokio::io::unix::AsyncFd`"),
            ("fn f() { select! { _ = tokio::signal::ctrl_c() => {} } }", "uses `tokio::signal::ctrl_c`"),
            ("#![cfg(unix)]", "has a `cfg` on `unix`"),
            ("#[cfg(any(test, not(windows)))] fn f() {}", "has a `cfg` on `windows`"),
            ("#[cfg_attr(target_os = \"linux\", inline)] fn f() {}", "has a `cfg` on `target_os`"),
            ("const A: bool = std::cfg!(target_family = \"unix\");", "has a `cfg` on `target_family`"),
            ("cfg_select! { unix => {} _ => {} }", "has a `cfg` on `unix`"),
        ] {
            assert_eq!(uses_in(source), [format!("lib.rs {expected}")], "{source}");
        }
    }

    #[test]
    fn tests_comments_and_similar_names_are_allowed() {
        for source in [
            "#[cfg(test)] mod tests { use std::os::unix; #[cfg(unix)] fn f() {} }",
            "#[cfg(all(test, unix))] use rustix::fs;",
            "#[cfg(unix)] #[cfg(test)] mod tests;",
            "/// Unlike `std::os::unix`.\nconst A: &str = \"cfg!(unix)\";",
            "use inquisitor_os::signal; use libcst::Tree; fn f(unix: &[u8]) { unix.windows(2); }",
            "#[cfg(target_arch = \"aarch64\")] #[arg(windows)] fn f() {}",
        ] {
            assert_eq!(uses_in(source), [""; 0], "{source}");
        }
    }
}
