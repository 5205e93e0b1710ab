//! How much of the host's memory a session needs while it is called.

use inquisitor_resources::memory::MemoryPool;
use inquisitor_resources::reservation::Reservation;

use crate::request::Limits;

/// The host's own memory for a call: its buffers, and the stack of its functions.
const CALL_OVERHEAD: u64 = 1 << 20;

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
