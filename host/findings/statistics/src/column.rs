//! A list of numbers that saves memory by borrowing cells from its input, and by storing a run of equal cells
//! only once.
//!
//! Most properties of a reading are the same for its whole series, and its time and value are already stored
//! in the observation. A column therefore consists of blocks of equal length. A block borrows its cells where
//! it can. A block may also store fewer cells than its length, in which case its last stored cell is repeated
//! for the rest. Looking up a cell takes constant time.

use std::borrow::Cow;
use std::ops::{Index, Range};

use inquisitor_values::Timestamp;

/// The number of cells in a block. Changing one cell copies at most this many.
const BLOCK: usize = 4096;

/// A value that a column can hold.
pub trait Cell: Copy + Default + PartialEq + 'static {
    /// Returns whether the two values are interchangeable.
    fn is(self, other: Self) -> bool {
        self == other
    }
}

impl Cell for bool {}
impl Cell for u32 {}
impl Cell for Option<u32> {}
impl Cell for Timestamp {}
impl Cell for usize {}

impl Cell for f64 {
    /// Compares the bits, so that a NaN equals itself and 0.0 differs from -0.0.
    fn is(self, other: Self) -> bool {
        self.to_bits() == other.to_bits()
    }
}

/// A list of cells, some of which are borrowed or repeated.
#[derive(Debug, Clone)]
pub struct Column<'a, T: Cell> {
    /// The blocks of cells. Each block stores at least one cell.
    blocks: Vec<Cow<'a, [T]>>,
    len: usize,
}

impl<T: Cell> Default for Column<'_, T> {
    fn default() -> Self {
        Self { blocks: Vec::new(), len: 0 }
    }
}

impl<'a, T: Cell> Column<'a, T> {
    /// Returns the number of cells.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Returns whether there are no cells.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the cell at a position.
    pub fn get(&self, at: usize) -> Option<&T> {
        (at < self.len).then(|| &self[at])
    }

    /// Returns the cell at a position, which must exist. Unlike indexing, this cannot panic, which lets the
    /// compiler remove a lookup whose result is unused.
    #[inline(always)]
    pub fn cell(&self, at: usize) -> T {
        self.blocks
            .get(at / BLOCK)
            .and_then(|block| block.get(at % BLOCK).or_else(|| block.last()))
            .copied()
            .unwrap_or_default()
    }

    /// Iterates over the cells in their order.
    pub fn iter(&self) -> impl Iterator<Item = T> + Clone {
        (0..self.len).map(|at| self.cell(at))
    }

    /// Returns a range of the cells. They are borrowed if the range starts at a block boundary, and copied
    /// otherwise.
    pub fn slice(&self, cells: Range<usize>) -> Column<'_, T> {
        if !cells.start.is_multiple_of(BLOCK) {
            return cells.map(|at| self.cell(at)).collect();
        }
        let blocks = cells.clone().step_by(BLOCK).map(|at| {
            let block = &self.blocks[at / BLOCK];
            Cow::Borrowed(&block[..block.len().min(cells.end - at)])
        });
        Column { blocks: blocks.collect(), len: cells.len() }
    }

    /// Returns the common value of all cells, if every block stores only that one value. This is a quick
    /// check: it may return `None` even though all cells are equal.
    pub fn constant(&self) -> Option<T> {
        let first = self.blocks.first()?[0];
        self.blocks.iter().all(|block| matches!(**block, [only] if only.is(first))).then_some(first)
    }

    /// Appends a cell.
    pub fn push(&mut self, cell: T) {
        let offset = self.len % BLOCK;
        match self.blocks.last_mut().filter(|_| offset > 0) {
            None => self.blocks.push(Cow::Owned(vec![cell])),
            Some(block) => {
                let last = block[block.len() - 1];
                if !last.is(cell) {
                    let cells = block.to_mut();
                    cells.resize(offset, last);
                    cells.push(cell);
                }
            }
        }
        self.len += 1;
    }

    /// Appends one cell `times` times.
    pub fn repeat(&mut self, cell: T, mut times: usize) {
        while times > 0 {
            let here = times.min(BLOCK - self.len % BLOCK);
            self.push(cell);
            self.len += here - 1;
            times -= here;
        }
    }

    /// Appends cells by borrowing them. Only the cells that fill up a partly used block are copied.
    pub fn borrow(&mut self, cells: &'a [T]) {
        let room = self.len.next_multiple_of(BLOCK) - self.len;
        let (copied, borrowed) = cells.split_at(room.min(cells.len()));
        copied.iter().for_each(|cell| self.push(*cell));
        self.blocks.extend(borrowed.chunks(BLOCK).map(Cow::Borrowed));
        self.len += borrowed.len();
    }

    /// Sets a cell. No block is copied if the cell already has this value.
    pub fn set(&mut self, at: usize, cell: T) {
        if self[at].is(cell) {
            return;
        }
        let block = at / BLOCK;
        let offset = at % BLOCK;
        let cells = self.blocks[block].to_mut();
        cells.resize((self.len - block * BLOCK).min(BLOCK), cells[cells.len() - 1]);
        cells[offset] = cell;
    }
}

impl<T: Cell> FromIterator<T> for Column<'_, T> {
    fn from_iter<I: IntoIterator<Item = T>>(cells: I) -> Self {
        let mut column = Self::default();
        cells.into_iter().for_each(|cell| column.push(cell));
        column
    }
}

impl<T: Cell> Index<usize> for Column<'_, T> {
    type Output = T;

    #[inline]
    fn index(&self, at: usize) -> &T {
        debug_assert!(at < self.len, "cell {at} of {}", self.len);
        let block = &self.blocks[at / BLOCK];
        &block[(at % BLOCK).min(block.len() - 1)]
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn owned_cells<T: Cell>(column: &Column<'_, T>) -> usize {
        column.blocks.iter().filter(|block| matches!(block, Cow::Owned(_))).map(|block| block.len()).sum()
    }

    proptest! {
        #[test]
        fn a_column_reads_like_a_vector(
            changes in prop::collection::vec((0..4_u8, 0..3_u32, 0..3 * BLOCK), 0..12),
        ) {
            let input: Vec<u32> = (0..).map(|i| i % 3).take(3 * BLOCK).collect();
            let mut column = Column::default();
            let mut vector = Vec::new();
            for (change, cell, n) in changes {
                match change {
                    0 => {
                        column.push(cell);
                        vector.push(cell);
                    }
                    1 => {
                        column.repeat(cell, n);
                        vector.resize(vector.len() + n, cell);
                    }
                    2 => {
                        column.borrow(&input[..n]);
                        vector.extend(&input[..n]);
                    }
                    _ if vector.is_empty() => {}
                    _ => {
                        let at = n % vector.len();
                        column.set(at, cell);
                        vector[at] = cell;
                    }
                }
            }
            prop_assert_eq!((0..).map_while(|at| column.get(at).copied()).collect::<Vec<_>>(), vector);
        }
    }

    #[test]
    fn only_changed_blocks_take_memory() {
        let input: Vec<f64> = (0..1_000_000).map(f64::from).collect();
        let mut column = Column::default();
        column.borrow(&input);
        column.set(7, 7.0);
        assert_eq!(owned_cells(&column), 0);
        column.set(0, -0.0);
        assert!(column[0].is_sign_negative());
        assert_eq!(owned_cells(&column), BLOCK);

        let mut unknown = Column::default();
        unknown.repeat(f64::NAN, 10 * BLOCK);
        unknown.set(7, f64::NAN);
        assert_eq!(owned_cells(&unknown), 10);
        assert!(unknown.constant().is_some_and(f64::is_nan));
        unknown.push(1.0);
        assert_eq!((unknown.constant(), column.constant()), (None, None));
    }
}
