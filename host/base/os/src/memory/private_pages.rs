//! Measures how much of a range of addresses takes memory of this process's own.

use std::fs::File;
use std::ops::Range;
use std::sync::LazyLock;

use crate::file::Positioned as _;

/// Linux describes each page of the process by eight bytes of this file.
static PAGE_MAP: LazyLock<Option<File>> = LazyLock::new(|| File::open("/proc/self/pagemap").ok());

const IS_PRESENT: u64 = 1 << 63;
const IS_SWAPPED: u64 = 1 << 62;
const IS_OF_FILE: u64 = 1 << 61;

/// Returns the bytes of the pages at these addresses that the process has touched. A page that still is that of a mapped
/// file does not count, because all mappings share it. Returns `None` if the system does not tell.
pub fn private_bytes(addresses: Range<usize>) -> Option<usize> {
    let page_bytes = page_bytes()?;
    let pages = addresses.start / page_bytes..addresses.end.div_ceil(page_bytes);
    let mut entries = vec![0; pages.len() * size_of::<u64>()];
    let offset = pages.start * size_of::<u64>();
    PAGE_MAP.as_ref()?.read_exact_at(&mut entries, offset as u64).ok()?;
    let mut private = 0;
    for entry in entries.as_chunks().0 {
        let flags = u64::from_ne_bytes(*entry);
        if flags & (IS_PRESENT | IS_SWAPPED) != 0 && flags & IS_OF_FILE == 0 {
            private += page_bytes;
        }
    }
    Some(private)
}

#[cfg(target_os = "linux")]
#[allow(unsafe_code)]
fn page_bytes() -> Option<usize> {
    // SAFETY: the call only returns a number.
    usize::try_from(unsafe { libc::sysconf(libc::_SC_PAGESIZE) }).ok()
}

#[cfg(not(target_os = "linux"))]
fn page_bytes() -> Option<usize> {
    None
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn only_pages_that_were_touched_count() {
        const MIB: usize = 1 << 20;
        // The allocator takes fresh pages from the system for a block of this size.
        let mut block = vec![0_u8; 256 * MIB];
        block[..16 * MIB].fill(1);
        let start = std::hint::black_box(&block).as_ptr().addr();
        let measured = private_bytes(start..start + block.len()).unwrap();
        assert!((16 * MIB..20 * MIB).contains(&measured), "{measured}");
    }
}
