//! How much of the host's memory a session keeps while its guest does not run.

use std::ops::Range;

use inquisitor_os::memory::private_bytes;

use crate::engine::GUEST_STACK;

/// The host's own memory for an open session: the store, the instance's metadata and the page tables.
const SESSION_OVERHEAD: usize = 128 << 10;

/// Where an instance lies in the host's address space.
///
/// Most of a new linear memory is never written: it is the guest's unused stack, or data that all instances of the plugin
/// share. A Python instance has 31 MiB, and writes about 5.
#[derive(Clone, Default)]
pub(crate) struct Addresses {
    /// The main linear memory, as large as it was when the instrument had opened.
    pub(crate) memory: Range<usize>,
    /// The address near which the guest's frames begin on the stack of its calls. The session keeps that stack.
    pub(crate) stack_top: usize,
}

/// What a session holds of the host while its guest does not run.
pub struct Footprint {
    pub(crate) addresses: Addresses,
    /// The size of all linear memories, in bytes.
    pub(crate) memory: usize,
    /// The bytes outside the instance.
    pub(crate) beside: usize,
    /// The number of sockets and HTTP requests.
    pub connections: usize,
}

impl Footprint {
    /// Measures the bytes of the host's memory. What cannot be measured counts in full.
    pub fn bytes(&self) -> usize {
        let Addresses { memory, stack_top } = &self.addresses;
        let written = private_bytes(memory.clone()).unwrap_or(memory.len());
        let elsewhere = self.memory.saturating_sub(memory.len());
        let stack =
            private_bytes(stack_top.saturating_sub(GUEST_STACK)..*stack_top).unwrap_or(SESSION_OVERHEAD);
        written + elsewhere + stack + self.beside + SESSION_OVERHEAD
    }
}
