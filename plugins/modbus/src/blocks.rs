//! Groups registers into blocks, so that one request reads each block. This module does no I/O.

use std::cmp::Reverse;

use crate::parameters::Table;
use crate::place::Place;

/// Consecutive registers of one table.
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

    /// Returns whether no register lies between the block and a place that does not begin before it.
    pub(crate) fn touches(&self, place: Place) -> bool {
        place.at - self.first <= self.count
    }
}

/// Most registers or bits in one request (Modbus Application Protocol 1.1b3, 6.1 to 6.4).
fn most(table: Table, limit: Option<u16>) -> u32 {
    let standard = if table.is_of_bits() { 2000 } else { 125 };
    limit.map_or(standard, |limit| standard.min(u32::from(limit)))
}

/// The places that one request reads, in ascending order. There is at least one.
#[derive(Debug, Clone)]
pub(crate) struct Group {
    pub(crate) block: Block,
    places: Vec<Place>,
}

/// Returns the fewest groups, ascending. `limit` is the device's own limit for one request. `may_join` tells whether a place
/// may be read with the block before it.
pub(crate) fn of(
    mut places: Vec<Place>,
    limit: Option<u16>,
    may_join: impl Fn(&Block, Place) -> bool,
) -> Vec<Group> {
    places.sort_by_key(|place| (place.table, place.at, place.words()));
    let mut groups: Vec<Group> = Vec::new();
    for place in places {
        let end = u32::from(place.at) + u32::from(place.words());
        if let Some(Group { block, places }) = groups.last_mut()
            && block.table == place.table
            && end - u32::from(block.first) <= most(block.table, limit)
            && ((place.at == block.first && block.has(place)) || may_join(block, place))
        {
            // The place may lie within the block already.
            block.count = block.count.max((end - u32::from(block.first)) as u16);
            places.push(place);
        } else {
            let block = Block { table: place.table, first: place.at, count: place.words() };
            groups.push(Group { block, places: vec![place] });
        }
    }
    groups
}

impl Group {
    /// Returns the parts that read no register which nobody wants.
    pub(crate) fn without_gaps(&self) -> Vec<Self> {
        of(self.places.clone(), None, |block, place| block.touches(place))
    }

    pub(crate) fn reads(&self, place: Place) -> bool {
        self.places.contains(&place)
    }

    pub(crate) fn has_gaps(&self) -> bool {
        self.without_gaps().len() > 1
    }

    /// Splits the group at its widest gap, which is the likeliest to have a register that does not exist. Among equal gaps,
    /// the one in the middle counts. Places that all begin at one register are split by their lengths. Returns `None` if they are equal.
    pub(crate) fn halves(&self) -> Option<Vec<Self>> {
        let places = &self.places;
        let gap = |at: usize| {
            places[at].at.saturating_sub(places[at - 1].at.saturating_add(places[at - 1].words()))
        };
        let starts = (1..places.len()).filter(|at| places[*at].at > places[at - 1].at);
        let parts = match starts.max_by_key(|at| (gap(*at), Reverse(at.abs_diff(places.len() / 2)))) {
            Some(second) => {
                let start = places[second].at;
                of(places.clone(), None, |block, place| place.at != start || block.first == start)
            }
            None => of(places.clone(), None, |_, _| false),
        };
        if parts.len() > 1 { Some(parts) } else { None }
    }
}
