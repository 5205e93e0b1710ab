//! The platform tag of a wheel, by which pip refuses a machine that cannot run the binary.

use super::glibc;
use super::platform::{OLDEST_MACOS, Platform};

/// The tag for a platform, or `None` if no wheel is built for it.
pub(super) fn of(platform: &Platform) -> Option<String> {
    if let Some(architecture) = platform.linux_architecture() {
        return Some(format!("manylinux_2_{}_{architecture}", glibc::OLDEST));
    }
    match platform.tuple() {
        "x86_64-apple-darwin" => Some(format!("macosx_{OLDEST_MACOS}_0_x86_64")),
        "aarch64-apple-darwin" => Some(format!("macosx_{OLDEST_MACOS}_0_arm64")),
        "x86_64-pc-windows-msvc" | "x86_64-pc-windows-gnu" => Some("win_amd64".to_owned()),
        _ => None,
    }
}
