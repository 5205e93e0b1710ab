//! Groups adjacent registers into blocks, so that one request reads each block. Gaps are never read: registers in
//! them may not exist, and the device would refuse the whole request.

use crate::parameters::Table;
use crate::place::Place;

/// Adjacent registers of one table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Block {
    pub(crate) table: Table,
    pub(crate) first: u16,
    /// Number of registers, or of bits.
    pub(crate) count: u16,
}

impl Block {
    pub(crate) fn has(&self, place: Place) -> bool {
        let Some(start) = place.at.checked_sub(self.first) else { return false };
        place.table == self.table && start.saturating_add(place.words()) <= self.count
    }
}

/// Most registers or bits in one request (Modbus Application Protocol 1.1b3, 6.1 to 6.4).
fn most(table: Table, limit: Option<u16>) -> u32 {
    let standard = if table.is_of_bits() { 2000 } else { 125 };
    limit.map_or(standard, |limit| standard.min(u32::from(limit)))
}

/// The smallest possible number of blocks, ascending. `limit` is the device's own limit for one request.
pub(crate) fn of(mut registers: Vec<Place>, limit: Option<u16>) -> Vec<Block> {
    registers.sort_by_key(|register| (register.table, register.at));
    let mut blocks: Vec<Block> = Vec::new();
    for register in registers {
        let end = u32::from(register.at) + u32::from(register.words());
        if let Some(block) = blocks.last_mut()
            && block.table == register.table
            && u32::from(register.at) <= u32::from(block.first) + u32::from(block.count)
            && end - u32::from(block.first) <= most(block.table, limit)
        {
            // The register may lie within the block already.
            block.count = block.count.max((end - u32::from(block.first)) as u16);
        } else {
            blocks.push(Block { table: register.table, first: register.at, count: register.words() });
        }
    }
    blocks
}
