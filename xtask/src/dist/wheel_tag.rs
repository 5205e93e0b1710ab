//! The platform tag of a wheel, by which pip refuses a machine that cannot run the binary.

use std::path::Path;
use std::process::Command;

use super::platform::{OLDEST_MACOS, Platform};
use crate::process::output;

/// The minor version of the oldest glibc that Rust's standard library supports.
const OLDEST_GLIBC: u32 = 17;

/// The minor version of the first glibc that loads packed relocations, which `host/cli/build.rs` asks for.
const GLIBC_WITH_PACKED_RELOCATIONS: u32 = 36;

/// The beginnings of the names of libraries that a `manylinux` wheel may expect on every machine.
const SYSTEM_LIBRARIES: [&str; 8] =
    ["ld-linux", "libc.so", "libdl.so", "libgcc_s.so", "libm.so", "libpthread.so", "librt.so", "libutil.so"];

/// The tag for a binary, or `None` if no wheel is built for its platform.
pub(super) fn of(platform: &Platform, binary: &Path) -> anyhow::Result<Option<String>> {
    Ok(Some(match platform.tuple() {
        "x86_64-unknown-linux-gnu" => linux("x86_64", &readelf(binary)?),
        "aarch64-unknown-linux-gnu" => linux("aarch64", &readelf(binary)?),
        "x86_64-apple-darwin" => format!("macosx_{OLDEST_MACOS}_0_x86_64"),
        "aarch64-apple-darwin" => format!("macosx_{OLDEST_MACOS}_0_arm64"),
        "x86_64-pc-windows-msvc" | "x86_64-pc-windows-gnu" => "win_amd64".to_owned(),
        _ => return Ok(None),
    }))
}

/// Lists the libraries that a binary needs, and their versions. readelf comes with the linker, and reads every architecture.
fn readelf(binary: &Path) -> anyhow::Result<String> {
    output(
        Command::new("readelf")
            .args(["--dynamic", "--version-info", "--wide"])
            .arg(binary)
            .env("LC_ALL", "C"),
    )
}

fn linux(architecture: &str, listing: &str) -> String {
    let mut glibc = OLDEST_GLIBC;
    for line in listing.lines() {
        if let Some((_, library)) = line.split_once("Shared library: [")
            && !SYSTEM_LIBRARIES.iter().any(|known| library.starts_with(known))
        {
            // This tag promises nothing about other machines.
            return format!("linux_{architecture}");
        }
        if line.contains("(RELR)") {
            glibc = glibc.max(GLIBC_WITH_PACKED_RELOCATIONS);
        }
        if let Some((_, version)) = line.split_once("Name: GLIBC_2.")
            && let Some((minor, _)) = version.split_once([' ', '.'])
            && let Ok(minor) = minor.parse()
        {
            glibc = glibc.max(minor);
        }
    }
    format!("manylinux_2_{glibc}_{architecture}")
}

#[cfg(test)]
mod tests {
    use super::*;

    const LISTING: &str = "
 0x0000000000000001 (NEEDED)             Shared library: [libc.so.6]
  0x0010:   Name: GLIBC_2.2.5  Flags: none  Version: 2
  0x0020:   Name: GLIBC_2.34  Flags: none  Version: 3
  0x0030:   Name: GLIBC_2.9  Flags: none  Version: 4
";

    #[test]
    fn the_tag_promises_no_more_than_the_binary_can_keep() {
        for (more, expected) in [
            ("", "manylinux_2_34_x86_64"),
            (" 0x0000000000000024 (RELR)               0x3c58", "manylinux_2_36_x86_64"),
            (" 0x0000000000000001 (NEEDED)             Shared library: [libudev.so.1]", "linux_x86_64"),
        ] {
            assert_eq!(linux("x86_64", &format!("{LISTING}{more}")), expected);
        }
    }
}
