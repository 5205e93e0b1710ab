//! A set of positions.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::block::Position;

/// Ranges of positions in ascending order. No two of them touch.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Positions(Vec<(Position, Position)>);

impl Positions {
    /// Adds a range.
    pub fn insert(&mut self, range: Range<Position>) {
        if range.is_empty() {
            return;
        }
        let mut start = range.start;
        let mut end = range.end;
        for (from, until) in
            self.0.extract_if(.., |(from, until)| *from <= range.end && range.start <= *until)
        {
            start = start.min(from);
            end = end.max(until);
        }
        self.0.insert(self.0.partition_point(|(from, _)| *from < start), (start, end));
    }

    /// Removes the positions from `end` on.
    pub fn truncate(&mut self, end: Position) {
        self.0.retain(|(from, _)| *from < end);
        if let Some((_, until)) = self.0.last_mut() {
            *until = end.min(*until);
        }
    }

    /// Returns the parts of a range that the set lacks, in ascending order.
    pub fn missing(&self, range: Range<Position>) -> Vec<Range<Position>> {
        let mut missing = Vec::new();
        let mut start = range.start;
        for (from, until) in &self.0 {
            missing.push(start..range.end.min(*from));
            start = start.max(*until);
        }
        missing.push(start..range.end);
        missing.retain(|part| !part.is_empty());
        missing
    }

    /// Returns whether the set has all positions of a range.
    pub fn covers(&self, range: Range<Position>) -> bool {
        self.missing(range).is_empty()
    }

    /// Returns the position after the last one.
    pub fn end(&self) -> Position {
        self.0.last().map(|(_, until)| *until).unwrap_or_default()
    }

    /// Returns the number of gaps before the last position.
    pub fn gaps(&self) -> usize {
        self.missing(Position(0)..self.end()).len()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn the_missing_positions_are_those_that_no_range_has_added(
            ranges in prop::collection::vec((0..40_u64, 0..8_u64), 0..12),
            cut in 0..60_u64,
            (from, until) in (0..50_u64, 0..50_u64),
        ) {
            let mut positions = Positions::default();
            let mut expected = BTreeSet::from_iter(from..until);
            for (start, length) in ranges {
                positions.insert(Position(start)..Position(start + length));
                expected.retain(|one| *one >= cut || !(start..start + length).contains(one));
            }
            positions.truncate(Position(cut));
            let missing = positions.missing(Position(from)..Position(until));
            prop_assert!(missing.is_sorted_by(|one, next| one.end < next.start));
            prop_assert_eq!(BTreeSet::from_iter(missing.iter().flat_map(|part| part.start.0..part.end.0)), expected);
        }
    }
}
