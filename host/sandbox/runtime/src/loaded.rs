//! The compiled component and the limits that a plugin shares with its sessions.

use std::sync::Arc;

use tokio::sync::Semaphore;
use wasmtime::Engine;

use crate::description::Description;
use crate::request::Limits;
use crate::ticker::Ticker;
use crate::world_v1;

/// The data that a plugin shares with all of its sessions.
pub(crate) struct Loaded {
    pub(crate) digest_hex: String,
    pub(crate) description: Description,
    pub(crate) pre: world_v1::Pre,
    /// The section with the [lines](crate::lines) of the sources.
    pub(crate) lines: Option<Arc<[u8]>>,
    pub(crate) engine: Engine,
    pub(crate) ticker: Ticker,
    pub(crate) slots: Arc<Semaphore>,
    /// The upper bounds on every session's limits.
    pub(crate) caps: Caps,
}

/// The host's upper bounds for the limits that a session requests.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Caps {
    pub(crate) memory: u64,
    pub(crate) table_elements: u64,
    pub(crate) instances: u32,
}

impl Caps {
    /// Clamps `limits` to this host's upper bounds.
    pub(crate) fn lower(&self, limits: &mut Limits) {
        limits.memory = limits.memory.min(self.memory);
        limits.result_bytes = limits.result_bytes.min(self.memory);
        limits.table_elements = limits.table_elements.min(self.table_elements);
        limits.instances = limits.instances.min(self.instances);
    }
}
