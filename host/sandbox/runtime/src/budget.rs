//! The memory that the host may use, and the part of it that plugins do not get.

/// The number of bytes to assume if neither a container limit nor the machine's memory size can be read.
const FALLBACK: u64 = 2 << 30;

/// Bytes of memory that this process may use.
pub(crate) fn detect() -> u64 {
    inquisitor_os::memory::available().unwrap_or(FALLBACK)
}

/// Returns the part of the memory `budget` that the host reserves for itself: for consensus, its state,
/// requests, large responses and compiled code. For comparison, the host uses about 200 MiB under the
/// combined load of all attack tests.
pub(crate) fn reserve(budget: u64) -> u64 {
    ((192 << 20) + budget / 8).min(budget / 2)
}
