//! How much of the host's memory a session needs while it is called, and how much it keeps between calls.

use std::ops::Range;

use inquisitor_os::memory::private_bytes;
use inquisitor_resources::memory::MemoryPool;
use inquisitor_resources::reservation::Reservation;

use crate::engine::GUEST_STACK;
use crate::request::Limits;

/// The host's own memory for a call: its buffers, and the stack of its functions.
const CALL_OVERHEAD: u64 = 1 << 20;
/// The host's own memory for an open session: the store, the instance's metadata and the page tables.
const SESSION_OVERHEAD: usize = 128 << 10;

/// Waits until the host has the memory with which a call can begin. `memory` is the size of the linear memories that the
/// call is expected to have, in bytes.
pub async fn reserve(pool: &MemoryPool, tenant: &str, memory: u64, limits: &Limits) -> Reservation {
    let most = limits.memory.saturating_add(limits.result_bytes).saturating_add(2 * CALL_OVERHEAD);
    Reservation::new(pool, tenant, needed_mib(memory, 0), mebibytes(most)).await
}

/// Returns the MiB that a call needs for its linear memories, for a copy of them as its result, and for its tape.
pub(crate) fn needed_mib(memory: u64, tape: usize) -> usize {
    mebibytes(memory.saturating_mul(2).saturating_add(tape as u64).saturating_add(CALL_OVERHEAD))
}

fn mebibytes(bytes: u64) -> usize {
    usize::try_from(bytes.div_ceil(1 << 20)).unwrap_or(usize::MAX)
}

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
