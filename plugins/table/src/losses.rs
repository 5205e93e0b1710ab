//! Rows whose value cannot become a reading. Each is reported as a loss, and the other rows are read as usual.

use std::fmt::Display;

use inquisitor_sdk::{Error, Observation, Reading};

/// Most losses of one column. The last one also stands for all further rows.
const MAX_LOSSES: usize = 1000;

struct Loss {
    /// The earliest and the latest time.
    span: Option<(i64, i64)>,
    why: String,
    /// The least and the greatest number that went with it.
    numbers: Option<(f64, f64)>,
}

/// The losses of one column.
#[derive(Default)]
pub(crate) struct Losses {
    all: Vec<Loss>,
    /// So many losses at the end of `all` wait for the time of the next row.
    waiting: usize,
    /// The time of the last row that had one.
    last: Option<i64>,
    /// The number of rows that wait. One loss may stand for several.
    waiting_rows: i64,
    /// The number of losses and of rows before the first time, until a second time shows the step.
    leading: (usize, i64),
    /// The latest difference between two times that is not zero.
    step: i64,
    /// Whether a row was earlier than the row before it.
    is_unordered: bool,
}

impl Losses {
    /// Notes the times of the next rows, whether or not they have values.
    pub(crate) fn pass_all(&mut self, times: &[i64]) {
        let Some(&next) = times.first() else { return };
        let rows = std::mem::take(&mut self.waiting_rows);
        if self.last.is_none() {
            self.leading = (self.waiting, rows);
        }
        self.note_steps(self.last.unwrap_or(next), times);
        let first = self.all.len() - std::mem::take(&mut self.waiting);
        self.all[first..].iter_mut().for_each(|loss| widen(&mut loss.span, next));
        self.is_unordered |= self.last > Some(next) || !times.is_sorted();
        self.last = times.last().copied();
    }

    /// Notes the last step of the times that follow `before`. The first step gives the leading rows their length.
    fn note_steps(&mut self, before: i64, times: &[i64]) {
        let Some(second) = times.iter().find(|time| **time != before) else { return };
        let (losses, rows) = std::mem::take(&mut self.leading);
        extend(&mut self.all[..losses], before, before.saturating_sub(*second), rows);
        let last = times[times.len() - 1];
        let previous = times.iter().rfind(|time| **time != last).unwrap_or(&before);
        self.step = last.saturating_sub(*previous);
    }

    /// Notes a row whose value cannot count. `number` counts from 1, and is unknown if `where` leaves rows out. A row without a
    /// `time` lies between its neighbours. At either end of the rows, it lasts as long as the nearest step.
    pub(crate) fn add(&mut self, number: Option<u64>, time: Option<i64>, value: impl Display, flaw: &str) {
        self.waiting_rows += i64::from(time.is_none());
        if self.all.len() < MAX_LOSSES {
            let row = number.map_or_else(|| "a row".to_owned(), |number| format!("row {number}"));
            self.all.push(Loss { span: None, why: format!("{row} has {value} and {flaw}"), numbers: None });
            self.waiting += usize::from(time.is_none());
        } else if time.is_none() {
            self.waiting = self.waiting.max(1);
        }
        if let Some((loss, time)) = self.all.last_mut().zip(time.or(self.last)) {
            widen(&mut loss.span, time);
        }
    }

    /// Notes the number that the row of the latest [`Self::add`] held. The host tolerates no loss of one beyond a limit.
    pub(crate) fn note_number(&mut self, number: f64) {
        if let Some(loss) = self.all.last_mut() {
            let (least, greatest) = loss.numbers.unwrap_or((number, number));
            loss.numbers = Some((least.min(number), greatest.max(number)));
        }
    }

    /// Notes that the source failed before its end. Only rows in time order tell from when the rest is.
    pub(crate) fn add_rest(&mut self, why: &str, now: i64) {
        let from = self.last.filter(|_| !self.is_unordered).unwrap_or(0);
        let why = format!("the rest of the rows was not read: {why}");
        self.all.insert(0, Loss { span: Some((from, now.max(from))), why, numbers: None });
    }

    /// Adds the losses to the observation. If no row has a time, they are at `now`.
    pub(crate) fn finish(
        mut self,
        quantity: &str,
        unit: &str,
        now: impl Fn() -> i64,
        observation: &mut Observation,
    ) -> Result<(), Error> {
        if let Some(last) = self.last {
            let first = self.all.len() - self.waiting;
            extend(&mut self.all[first..], last, self.step, self.waiting_rows);
        }
        let mut without_times = None;
        for Loss { span, why, numbers } in self.all {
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
            let Some((least, greatest)) = numbers else {
                observation.push(loss)?;
                continue;
            };
            let loss = loss.attribute("inquisitor:lost-unit", unit);
            if least < greatest {
                observation.push(loss.clone().attribute("inquisitor:lost-value", least))?;
            }
            observation.push(loss.attribute("inquisitor:lost-value", greatest))?;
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

/// Extends losses from `time` by one `step` for each of `rows`.
fn extend(losses: &mut [Loss], time: i64, step: i64, rows: i64) {
    for Loss { span, .. } in losses {
        widen(span, time.saturating_add(step.saturating_mul(rows)));
    }
}

fn widen(span: &mut Option<(i64, i64)>, time: i64) {
    let (from, until) = span.unwrap_or((time, time));
    *span = Some((from.min(time), until.max(time)));
}
