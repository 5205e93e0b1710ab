//! Links the Linux binary against an older glibc than this machine's, and checks that it needs no newer one.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, bail};
use inquisitor_component_build::write_if_changed;

use crate::plugins::target_dir;
use crate::process::{output, run};
use crate::zig;

/// The minor version of the oldest glibc that a release runs on. RHEL 8 and Debian 10 have it.
pub(super) const OLDEST: u32 = 28;

/// The beginnings of the names of libraries that a `manylinux` wheel may expect on every machine.
const SYSTEM_LIBRARIES: [&str; 8] =
    ["ld-linux", "libc.so", "libdl.so", "libgcc_s.so", "libm.so", "libpthread.so", "librt.so", "libutil.so"];

/// Adds the linker to a command `cargo rustc`. Only the binary is linked anew, so all dependencies are shared with other builds.
pub(super) fn link_against_oldest(
    repository: &Path,
    architecture: &str,
    build: &mut Command,
) -> anyhow::Result<()> {
    zig::provide(repository, build)?;
    let target = format!("{architecture}-linux-gnu.2.{OLDEST}");
    let linker = target_dir(repository).join("zig").join(&target);
    write_if_changed(
        &linker,
        format!("#!/bin/sh\nexec cargo-zigbuild zig cc -- -target {target} \"$@\"\n").as_bytes(),
    )?;
    run(Command::new("chmod").arg("+x").arg(&linker))?;
    build.arg("--").arg(format!("-Clinker={}", linker.display()));
    Ok(())
}

/// Fails unless the binary loads on a system with the oldest glibc. readelf reads every architecture.
pub(super) fn check(binary: &Path) -> anyhow::Result<()> {
    let mut readelf = Command::new("readelf");
    let listing =
        output(readelf.args(["--dynamic", "--version-info", "--wide"]).arg(binary).env("LC_ALL", "C"))?;
    check_listing(&listing)
        .with_context(|| format!("{} would not run with glibc 2.{OLDEST}", binary.display()))
}

fn check_listing(listing: &str) -> anyhow::Result<()> {
    for line in listing.lines() {
        if let Some((_, library)) = line.split_once("Shared library: [")
            && !SYSTEM_LIBRARIES.iter().any(|known| library.starts_with(known))
        {
            bail!("it needs the library {}", library.trim_end_matches(']'));
        }
        if line.contains("(RELR)") {
            bail!("it has packed relocations");
        }
        if let Some((_, version)) = line.split_once("Name: GLIBC_2.")
            && let Some((minor, _)) = version.split_once([' ', '.'])
            && minor.parse().is_ok_and(|minor: u32| minor > OLDEST)
        {
            bail!("it needs glibc 2.{minor}");
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LISTING: &str = "
 0x0000000000000001 (NEEDED)             Shared library: [libc.so.6]
  0x0010:   Name: GLIBC_2.2.5  Flags: none  Version: 2
  0x0020:   Name: GLIBC_2.28  Flags: none  Version: 3
  0x0030:   Name: GLIBC_2.9  Flags: none  Version: 4
";

    #[test]
    fn a_binary_that_needs_more_than_the_oldest_system_has_is_refused() {
        check_listing(LISTING).unwrap();
        for (more, expected) in [
            ("  0x0040:   Name: GLIBC_2.34  Flags: none  Version: 5", "it needs glibc 2.34"),
            (" 0x0000000000000024 (RELR)               0x3c58", "it has packed relocations"),
            (
                " 0x0000000000000001 (NEEDED)   Shared library: [libudev.so.1]",
                "it needs the library libudev.so.1",
            ),
        ] {
            assert_eq!(check_listing(&format!("{LISTING}{more}")).unwrap_err().to_string(), expected);
        }
    }
}
