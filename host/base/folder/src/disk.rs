//! Checks of the free space on a disk that tenants share with each other, and often with the host.

use std::io;

use inquisitor_os::disk::{AsHandle, space_of};

/// The divisor for the default reserve, which is the space that must stay free. That reserve is the disk's
/// size divided by this number, but at most [`MOST_KEPT`] bytes.
const KEPT_PART: u64 = 10;
const MOST_KEPT: u64 = 1 << 30;

/// Returns whether the disk that holds `file` has at least `kept` bytes free. If `kept` is `None`, uses the
/// default reserve: a tenth of the disk, up to 1 GiB.
///
/// # Errors
/// Fails if the operating system does not report the free space.
pub fn has_room(file: impl AsHandle, kept: Option<u64>) -> io::Result<bool> {
    let (free, default_reserve) = free(file)?;
    Ok(free >= kept.unwrap_or(default_reserve))
}

/// Returns whether the disk has room for large data. It does if the free space is more than twice the default
/// reserve. This margin is kept for small data that matters more, such as the log.
///
/// # Errors
/// Fails if the operating system does not report the free space.
pub fn has_room_for_large_data(file: impl AsHandle) -> io::Result<bool> {
    room_for_large_data(file).map(|room| room > 0)
}

/// Returns the total number of bytes that large data may still use. See [`has_room_for_large_data`].
///
/// # Errors
/// Fails if the operating system does not report the free space.
pub fn room_for_large_data(file: impl AsHandle) -> io::Result<u64> {
    let (free, default_reserve) = free(file)?;
    Ok(free.saturating_sub(2 * default_reserve))
}

/// Returns the free space and the default reserve, both in bytes.
fn free(file: impl AsHandle) -> io::Result<(u64, u64)> {
    let disk = space_of(file)?;
    Ok((disk.free, (disk.size / KEPT_PART).min(MOST_KEPT)))
}
