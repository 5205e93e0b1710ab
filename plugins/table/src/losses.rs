//! Rows whose value cannot become a reading. Each is reported as a loss, and the other rows are read as usual.

use std::fmt::Display;

use inquisitor_sdk::{Error, Observation, Reading};

/// Most losses of one column. The last one also stands for all further rows.
const MAX_LOSSES: usize = 1000;

/// The losses of one column.
#[derive(Default)]
pub(crate) struct Losses {
    /// The earliest and the latest time of each loss, and its cause.
    all: Vec<(Option<(i64, i64)>, String)>,
    /// So many losses at the end of `all` wait for the time of the next row.
    waiting: usize,
    /// The time of the last row that had one.
    last: Option<i64>,
    /// Whether a row was earlier than the row before it.
    is_unordered: bool,
}

impl Losses {
    /// Notes the times of the next rows, whether or not they have values.
    pub(crate) fn pass_all(&mut self, times: &[i64]) {
        let Some(&next) = times.first() else { return };
        let first = self.all.len() - std::mem::take(&mut self.waiting);
        self.all[first..].iter_mut().for_each(|(span, _)| widen(span, next));
        self.is_unordered |= self.last > Some(next) || !times.is_sorted();
        self.last = times.last().copied();
    }

    /// Notes a row that lacks something. `number` counts from 1, and is unknown if `where` leaves rows out. A row without a
    /// `time` lies between its neighbours.
    pub(crate) fn add(&mut self, number: Option<u64>, time: Option<i64>, value: impl Display, lacks: &str) {
        if self.all.len() < MAX_LOSSES {
            let row = number.map_or_else(|| "a row".to_owned(), |number| format!("row {number}"));
            self.all.push((None, format!("{row} has {value} and no {lacks}")));
            self.waiting += usize::from(time.is_none());
        } else if time.is_none() {
            self.waiting = self.waiting.max(1);
        }
        if let Some(((span, _), time)) = self.all.last_mut().zip(time.or(self.last)) {
            widen(span, time);
        }
    }

    /// Notes that the source failed before its end. Only rows in time order tell from when the rest is.
    pub(crate) fn add_rest(&mut self, why: &str, now: i64) {
        let from = self.last.filter(|_| !self.is_unordered).unwrap_or(0);
        self.all
            .insert(0, (Some((from, now.max(from))), format!("the rest of the rows was not read: {why}")));
    }

    /// Adds the losses to the observation. If no row has a time, they are at `now`.
    pub(crate) fn finish(
        self,
        quantity: &str,
        now: impl Fn() -> i64,
        observation: &mut Observation,
    ) -> Result<(), Error> {
        let mut without_times = None;
        for (span, why) in self.all {
            let (from, until) = span.unwrap_or_else(|| {
                let now = *without_times.get_or_insert_with(&now);
                (now, now)
            });
            // `Observation::note_loss` reports an outage, which would end an excursion.
            let loss = Reading::of(quantity, why)
                .unit("1")
                .attribute("inquisitor:lost-from", from)
                .attribute("inquisitor:lost-until", until)
                .attribute("inquisitor:lost-row", true);
            observation.push(loss)?;
        }
        Ok(())
    }
}

/// Reports the time from each row without a value to the next reading. No value holds during that time.
pub(crate) fn note_outages(
    quantity: &str,
    mut outages: Vec<i64>,
    readings: impl Iterator<Item = i64>,
    observation: &mut Observation,
) -> Result<(), Error> {
    outages.sort_unstable();
    let Some(&last) = outages.last() else { return Ok(()) };
    let mut readings: Vec<i64> = readings.collect();
    readings.sort_unstable();
    let next = |time: i64| readings.get(readings.partition_point(|reading| *reading < time)).copied();
    outages.dedup_by_key(|time| next(*time));
    for (number, from) in outages.iter().enumerate().take(MAX_LOSSES) {
        let until = next(if number + 1 == MAX_LOSSES { last } else { *from }).unwrap_or(last);
        observation.note_loss(quantity, *from, until, "the sensor was unavailable")?;
    }
    Ok(())
}

fn widen(span: &mut Option<(i64, i64)>, time: i64) {
    let (from, until) = span.unwrap_or((time, time));
    *span = Some((from.min(time), until.max(time)));
}
