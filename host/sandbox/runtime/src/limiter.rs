//! Limits the memory and table sizes of one session. The limits apply to the totals over all of the session's
//! instances. A memory grows only when the host has reserved the room for it.

use async_trait::async_trait;
use inquisitor_resources::reservation::Reservation;
use inquisitor_values::Failure;
use wasmtime::ResourceLimiterAsync;

use crate::call_memory::needed_mib;
use crate::request::Limits;

/// The maximum numbers of linear memories and of tables in a session. These limit their count and not their
/// size. The instance pool allows fewer for each component; see `engine`.
const MOST_MEMORIES: usize = 32;
const MOST_TABLES: usize = 256;

/// Counts memory and tables, and refuses growth beyond a limit. The guest then gets -1, as WebAssembly
/// specifies, and may continue. The refusal is remembered, so that if the guest traps, the failure names the
/// limit and not just the trap.
pub(crate) struct Limiter {
    /// The host's memory for the present step.
    pub(crate) reservation: Reservation,
    memory_limit: u64,
    table_limit: u64,
    instance_limit: u32,
    memory: u64,
    table_elements: u64,
    refused: Option<Failure>,
}

impl Limiter {
    pub(crate) fn new(limits: &Limits, reservation: Reservation) -> Self {
        Self {
            reservation,
            memory_limit: limits.memory,
            table_limit: limits.table_elements,
            instance_limit: limits.instances,
            memory: 0,
            table_elements: 0,
            refused: None,
        }
    }

    /// The total size of the linear memories, in bytes. They never shrink.
    pub(crate) fn memory(&self) -> u64 {
        self.memory
    }

    /// The total size of the tables, in bytes.
    pub(crate) fn table_bytes(&self) -> u64 {
        self.table_elements * size_of::<usize>() as u64
    }

    /// Returns and clears the failure that describes the last memory or table growth that was denied during
    /// this call, if any.
    pub(crate) fn take_refused(&mut self) -> Option<Failure> {
        self.refused.take()
    }
}

#[async_trait]
impl ResourceLimiterAsync for Limiter {
    async fn memory_growing(
        &mut self,
        current: usize,
        desired: usize,
        maximum: Option<usize>,
    ) -> wasmtime::Result<bool> {
        let asked = (self.memory + desired as u64).saturating_sub(current as u64);
        if asked > self.memory_limit {
            self.refused = Some(Failure::MemoryLimit { limit: self.memory_limit, asked });
            return Ok(false);
        }
        // The request exceeds the memory's own declared maximum, which is not one of our limits. The growth
        // fails, and nothing is counted.
        if maximum.is_some_and(|maximum| desired > maximum) {
            return Ok(false);
        }
        self.reservation.cover(needed_mib(asked, 0)).await;
        self.memory = asked;
        Ok(true)
    }

    async fn table_growing(
        &mut self,
        current: usize,
        desired: usize,
        maximum: Option<usize>,
    ) -> wasmtime::Result<bool> {
        let asked = (self.table_elements + desired as u64).saturating_sub(current as u64);
        if asked > self.table_limit {
            self.refused = Some(Failure::TableLimit { limit: self.table_limit, asked });
            return Ok(false);
        }
        if maximum.is_some_and(|maximum| desired > maximum) {
            return Ok(false);
        }
        self.table_elements = asked;
        Ok(true)
    }

    fn instances(&self) -> usize {
        self.instance_limit as usize
    }

    fn memories(&self) -> usize {
        MOST_MEMORIES
    }

    fn tables(&self) -> usize {
        MOST_TABLES
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limiter(memory: u64, table_elements: u64) -> Limiter {
        Limiter::new(&Limits { memory, table_elements, ..Limits::default() }, Reservation::default())
    }

    #[tokio::test]
    async fn memories_are_counted_together() {
        let mut limiter = limiter(100, 10);
        assert!(limiter.memory_growing(0, 60, None).await.unwrap());
        assert!(limiter.memory_growing(0, 40, None).await.unwrap());
        assert!(!limiter.memory_growing(40, 41, None).await.unwrap());
        assert_eq!(limiter.take_refused(), Some(Failure::MemoryLimit { limit: 100, asked: 101 }));
        assert_eq!(limiter.take_refused(), None);
        assert_eq!(limiter.memory(), 100);
    }

    #[tokio::test]
    async fn a_memorys_own_maximum_is_not_our_limit() {
        let mut limiter = limiter(100, 10);
        assert!(!limiter.memory_growing(0, 60, Some(50)).await.unwrap());
        assert_eq!(limiter.take_refused(), None);
        assert_eq!(limiter.memory(), 0);
    }

    #[tokio::test]
    async fn tables_are_counted_together() {
        let mut limiter = limiter(100, 10);
        assert!(limiter.table_growing(0, 8, None).await.unwrap());
        assert!(!limiter.table_growing(0, 3, None).await.unwrap());
        assert_eq!(limiter.take_refused(), Some(Failure::TableLimit { limit: 10, asked: 11 }));
    }
}
