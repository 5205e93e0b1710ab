//! What an instrument has learned about its device. The host keeps it as the instrument's state.

use std::collections::BTreeSet;

use inquisitor_sdk::{Context, log};

use crate::blocks::Block;
use crate::parameters::Table;

const TABLES: [Table; 4] = [Table::Holding, Table::Input, Table::Coil, Table::Discrete];

/// The state has the fields in this order. That of an earlier version ends after the first.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Memory {
    /// The usual response time of Modbus RTU in milliseconds, or 0.
    pub(crate) response_time: u32,
    /// When the blocks were found, in nanoseconds since the Unix epoch.
    pub(crate) learned: i64,
    /// The requests of a poll that the device has answered.
    pub(crate) blocks: BTreeSet<Block>,
}

impl Memory {
    pub(crate) fn load(context: &Context) -> Self {
        let state = context.load_state().unwrap_or_default();
        let mut memory = Self::default();
        let Some((response_time, rest)) = state.split_first_chunk() else { return memory };
        memory.response_time = u32::from_le_bytes(*response_time);
        let Some((learned, rest)) = rest.split_first_chunk() else { return memory };
        memory.learned = i64::from_le_bytes(*learned);
        for &[table, first_low, first_high, count_low, count_high] in rest.as_chunks().0 {
            let first = u16::from_le_bytes([first_low, first_high]);
            let count = u16::from_le_bytes([count_low, count_high]);
            memory.blocks.extend(TABLES.get(usize::from(table)).map(|&table| Block { table, first, count }));
        }
        memory
    }

    pub(crate) fn store(&self, context: &Context) {
        let mut state = self.response_time.to_le_bytes().to_vec();
        if !self.blocks.is_empty() {
            state.extend(self.learned.to_le_bytes());
        }
        for Block { table, first, count } in &self.blocks {
            state.extend(TABLES.iter().position(|one| one == table).map(|number| number as u8));
            state.extend(first.to_le_bytes());
            state.extend(count.to_le_bytes());
        }
        if let Err(error) = context.store_state(&state) {
            log::debug!("what is known about the device is not kept: {error}");
        }
    }
}
