//! Settles the hour of live rows that begin while the clocks show the same times for the second time, or for the first.
//! No earlier row can tell, so their arrival and the rows after them do.

use super::cells::{self, ColumnState};
use super::content::Content;
use super::dialect::{Dialect, Syntax};
use super::record::Record;
use super::time::zone::Arrival;
use crate::batch::ColumnType;
use crate::cell::Cell;

/// The most rows that are compared. This is enough for both passes of the hour at one row a second.
const MAX_ROWS: u64 = 8192;
/// Rows that lie wholly in the repeated hour are those of its second pass only if they have ended this recently, in nanoseconds.
const MAX_AGE: i64 = 3_600_000_000_000;

/// Returns how to place the local times of rows that arrived at `time`, or `None` if their arrival says nothing.
pub(super) fn of(content: &Content, syntax: &Syntax, dialect: &Dialect, time: i64) -> Option<Arrival> {
    dialect.clock.zone.as_ref()?;
    let mut guesses =
        [false, true].map(|begins_in_first_pass| Guess::new(dialect, time, begins_in_first_pass));
    let mut rows = syntax.rows(content.open()).ok()?;
    let mut record = Record::default();
    while rows.count < MAX_ROWS && rows.read(&mut record, &dialect.join) == Ok(true) {
        let [late, early] = guesses.each_mut().map(|guess| guess.follow(dialect, &record));
        if late.is_some() && late == early {
            break;
        }
    }
    let [late, early] = guesses;
    if early.detour() < late.detour() {
        return Some(early.arrival);
    }
    let is_open = late.detour() == early.detour() && late.latest != early.latest;
    let is_old = late.latest.is_some_and(|latest| time.saturating_sub(latest) > MAX_AGE);
    if is_open && is_old { None } else { Some(late.arrival) }
}

/// The times that the rows have under one guess about their first.
struct Guess {
    arrival: Arrival,
    states: Vec<ColumnState>,
    previous: Option<i64>,
    latest: Option<i64>,
    /// The sums of the steps from one time to a later one, and to an earlier one.
    forward: u64,
    back: u64,
}

impl Guess {
    fn new(dialect: &Dialect, time: i64, begins_in_first_pass: bool) -> Self {
        let arrival = Arrival { time, begins_in_first_pass };
        let states = vec![ColumnState::new(Some(arrival)); dialect.columns.len()];
        Self { arrival, states, previous: None, latest: None, forward: 0, back: 0 }
    }

    /// Returns the length of all steps, and then of those against the rows' order. A wrong guess adds a jump by an hour.
    fn detour(&self) -> (u64, u64) {
        (self.forward.saturating_add(self.back), self.forward.min(self.back))
    }

    /// Returns the time of the next row, if it has one.
    fn follow(&mut self, dialect: &Dialect, record: &Record) -> Option<i64> {
        let is_time = |column: &usize| dialect.columns[*column].info.kind == ColumnType::Timestamp;
        let mut columns = dialect.time_column.into_iter().chain(0..dialect.columns.len()).filter(is_time);
        let time = columns.find_map(|column| {
            match cells::read(dialect, column, record, &mut self.states[column]) {
                Ok(Cell::Timestamp(time)) => Some(time),
                _ => None,
            }
        })?;
        let previous = self.previous.replace(time).unwrap_or(time);
        let sum = if previous < time { &mut self.forward } else { &mut self.back };
        *sum = sum.saturating_add(previous.abs_diff(time));
        self.latest = self.latest.max(Some(time));
        Some(time)
    }
}
