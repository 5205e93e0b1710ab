//! The building blocks of the stored form.

use std::collections::HashMap;
use std::vec::IntoIter;

use inquisitor_codec::packed::{pack_times, unpack_times};
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::BlockError;

/// The memory that decoding may still use, in bytes.
pub(super) struct Budget(pub(super) usize);

impl Budget {
    pub(super) fn spend(&mut self, bytes: usize) -> Result<(), BlockError> {
        self.0 = self.0.checked_sub(bytes).ok_or(BlockError::TooLarge)?;
        Ok(())
    }
}

/// Gives equal values one index.
pub(super) struct Table<T> {
    pub(super) values: Vec<T>,
    /// By the value's encoding, because a value with a floating-point number has no hash.
    indexes: HashMap<Vec<u8>, usize>,
    last: usize,
}

impl<T: PartialEq + Serialize> Table<T> {
    pub(super) fn new() -> Self {
        Self { values: Vec::new(), indexes: HashMap::new(), last: 0 }
    }

    pub(super) fn index(&mut self, value: T) -> Result<usize, BlockError> {
        // Values mostly repeat, or come in the same order again.
        let is_equal = |index: &usize| self.values.get(*index) == Some(&value);
        self.last = match [self.last, self.last + 1].into_iter().find(is_equal) {
            Some(index) => index,
            None => *self.indexes.entry(postcard::to_stdvec(&value)?).or_insert(self.values.len()),
        };
        if self.last == self.values.len() {
            self.values.push(value);
        }
        Ok(self.last)
    }
}

/// Returns the largest of a second, a millisecond, a microsecond and a nanosecond that divides all these nanoseconds.
fn unit_of(nanoseconds: impl Iterator<Item = i64>) -> i64 {
    let mut unit = 1_000_000_000;
    for one in nanoseconds {
        while one % unit != 0 {
            unit /= 1000;
        }
    }
    unit
}

/// Numbers that grow about evenly, such as the times of one step's rounds.
#[derive(Serialize, Deserialize)]
pub(super) struct Rising {
    unit: i64,
    packed: Vec<u8>,
}

impl Rising {
    pub(super) fn of(mut times: Vec<Timestamp>) -> Self {
        let unit = unit_of(times.iter().map(|time| time.as_nanos()));
        for time in &mut times {
            *time = Timestamp::from_nanos(time.as_nanos() / unit);
        }
        Self { unit, packed: pack_times(&times) }
    }

    pub(super) fn unpack(&self) -> Column<Timestamp> {
        let mut times = unpack_times(&self.packed);
        for time in &mut times {
            *time = Timestamp::from_nanos(time.as_nanos().wrapping_mul(self.unit));
        }
        times.into()
    }
}

/// Nanoseconds that stay about the same, such as the durations of calls.
#[derive(Serialize, Deserialize)]
pub(super) struct Steady {
    unit: i64,
    multiples: Vec<i64>,
}

impl Steady {
    pub(super) fn of(nanoseconds: Vec<i64>) -> Self {
        let unit = unit_of(nanoseconds.iter().copied());
        Self { unit, multiples: nanoseconds.into_iter().map(|one| one / unit).collect() }
    }

    pub(super) fn unpack(self) -> Column<i64> {
        Vec::from_iter(self.multiples.into_iter().map(|multiple| multiple.wrapping_mul(self.unit))).into()
    }
}

/// A column while it is read.
pub(super) struct Column<T>(IntoIter<T>);

impl<T> From<Vec<T>> for Column<T> {
    fn from(values: Vec<T>) -> Self {
        Self(values.into_iter())
    }
}

impl<T> Column<T> {
    pub(super) fn next(&mut self) -> Result<T, BlockError> {
        self.0.next().ok_or(BlockError::Columns)
    }

    pub(super) fn take(&mut self, count: usize) -> Result<Vec<T>, BlockError> {
        if count > self.0.len() {
            return Err(BlockError::Columns);
        }
        // The series of a large file is its whole column, and needs no copy.
        if count == self.0.len() {
            return Ok(std::mem::take(&mut self.0).collect());
        }
        Ok(self.0.by_ref().take(count).collect())
    }
}
