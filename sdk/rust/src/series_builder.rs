//! Collects a series of unknown length from the rows of a source.

use crate::error::Error;
use crate::observation::Observation;
use crate::reading::{Series, Value};

/// Most readings that a host takes from one step, if they come from a file. A reading with an uncertainty of its own
/// counts as one and a half. That many fit into the memory that a call has by default.
pub const MAX_READINGS: usize = 15_000_000;

/// Readings in one part. A single list would need up to four times its size while it grows, because WebAssembly never
/// gives memory back.
const PART: usize = 1 << 16;

/// Collects millions of readings in little more memory than their numbers take. A long series reaches the host as
/// several consecutive ones, which gives the same finding.
///
/// ```
/// use inquisitor_sdk::{Series, SeriesBuilder};
///
/// let mut series = SeriesBuilder::like(Series::of("temperature", Vec::new()).uncertainty(0.1));
/// series.extend(&[4.5, 4.6], &[0, 60_000_000_000]);
/// series.skip(Some(120_000_000_000));
/// assert_eq!((series.len(), series.skipped()), (2, 1));
/// ```
#[derive(Debug)]
pub struct SeriesBuilder {
    /// What all parts have in common.
    template: Series,
    /// The readings that have an uncertainty of their own.
    own: Parts,
    /// The readings that have the uncertainty of the template, or none.
    plain: Parts,
    skipped: u64,
    /// The first and the last time of the skipped rows.
    silence: Option<(i64, i64)>,
}

/// All but the last have [`PART`] readings.
#[derive(Debug, Default)]
struct Parts(Vec<Part>);

#[derive(Debug, Default)]
struct Part {
    values: Vec<f64>,
    times: Vec<i64>,
    uncertainties: Vec<f64>,
}

impl SeriesBuilder {
    /// An empty series with the quantity, unit, confidence and attributes of `template`, and with its uncertainty unless
    /// the readings bring their own.
    pub fn like(template: Series) -> Self {
        Self { template, own: Parts::default(), plain: Parts::default(), skipped: 0, silence: None }
    }

    /// Add a reading. Either all readings have a time or none has. If only some have an uncertainty, the others follow
    /// them in series of their own.
    pub fn push(&mut self, value: f64, time: Option<i64>, uncertainty: Option<f64>) {
        let part = if uncertainty.is_some() { self.own.open() } else { self.plain.open() };
        part.values.push(value);
        part.times.extend(time);
        part.uncertainties.extend(uncertainty);
    }

    /// Add many readings. `times` is empty or has one for each value.
    pub fn extend(&mut self, mut values: &[f64], mut times: &[i64]) {
        while !values.is_empty() {
            let part = self.plain.open();
            let here = values.len().min(PART - part.values.len());
            let timed = times.len().min(here);
            part.values.extend_from_slice(&values[..here]);
            part.times.extend_from_slice(&times[..timed]);
            (values, times) = (&values[here..], &times[timed..]);
        }
    }

    /// Note a row without a value. Its time still belongs to the record; see [`Series::of_record`].
    pub fn skip(&mut self, time: Option<i64>) {
        self.skipped += 1;
        self.silence = time.into_iter().fold(self.silence, widened);
    }

    /// Add an attribute to all readings, also to the earlier ones.
    pub fn set_attribute(&mut self, name: impl Into<String>, value: impl Into<Value>) {
        self.template.attributes.push((name.into(), value.into()));
    }

    /// The number of readings.
    pub fn len(&self) -> usize {
        self.own.len() + self.plain.len()
    }

    /// Whether there are no readings.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The number of rows without a value.
    pub fn skipped(&self) -> u64 {
        self.skipped
    }

    /// Time and value of each reading; nothing if the readings have no times.
    pub fn timed(&self) -> impl Iterator<Item = (i64, f64)> {
        let parts = self.own.0.iter().chain(&self.plain.0);
        parts.flat_map(|part| part.times.iter().copied().zip(part.values.iter().copied()))
    }

    /// Check all series of an observation against [`MAX_READINGS`]. Call this after each batch, so that the rest of a
    /// source that is too large is never read.
    ///
    /// # Errors
    /// Says what the limit is, and what to do.
    pub fn check_limit<'a>(all: impl IntoIterator<Item = &'a Self>) -> Result<(), Error> {
        let (mut readings, mut limit, mut kind) = (0, MAX_READINGS, "");
        for one in all {
            readings += one.len();
            if one.own.len() > 0 {
                (limit, kind) = (MAX_READINGS / 3 * 2, " with an uncertainty each");
            }
        }
        if readings <= limit {
            return Ok(());
        }
        Err(Error::failed(format!(
            "the data have more than {} million readings{kind}, which is the limit for one instrument; split the file \
             into shorter periods, or read fewer columns",
            limit / 1_000_000
        )))
    }

    /// Add the readings to an observation.
    ///
    /// # Errors
    /// As for [`Observation::push_series`].
    pub fn finish(self, observation: &mut Observation) -> Result<(), Error> {
        let span = self.silence.and_then(|_| self.timed().map(|(time, _)| time).fold(None, widened));
        let ends = span.map(|(first, last)| vec![first, last]).unwrap_or_default();
        let template = self.template.times(ends).of_record(self.silence);
        for Part { values, times, uncertainties } in self.own.0.into_iter().chain(self.plain.0) {
            let mut series = Series { values, times, ..template.clone() };
            if !uncertainties.is_empty() {
                series.uncertainties = uncertainties;
            }
            observation.push_series(series)?;
        }
        Ok(())
    }
}

impl Parts {
    /// The number of readings.
    fn len(&self) -> usize {
        self.0.last().map_or(0, |last| (self.0.len() - 1) * PART + last.values.len())
    }

    /// The last part, which has room for another reading.
    fn open(&mut self) -> &mut Part {
        match self.0.last() {
            None => self.0.push(Part::default()),
            Some(full) if full.values.len() == PART => self.0.push(Part {
                values: Vec::with_capacity(PART),
                times: Vec::with_capacity(full.times.len()),
                uncertainties: Vec::with_capacity(full.uncertainties.len()),
            }),
            Some(_) => {}
        }
        let last = self.0.len() - 1;
        &mut self.0[last]
    }
}

/// The first and the last time, with one more.
fn widened(span: Option<(i64, i64)>, time: i64) -> Option<(i64, i64)> {
    let (first, last) = span.unwrap_or((time, time));
    Some((first.min(time), last.max(time)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reading::{Quantity, Value};

    fn builder() -> SeriesBuilder {
        SeriesBuilder::like(Series::of("level", Vec::new()).uncertainty(0.1))
    }

    #[test]
    fn a_long_series_comes_in_parts_that_keep_every_reading() {
        let values: Vec<f64> = (0..150_000).map(f64::from).collect();
        let times: Vec<i64> = (0..150_000).collect();
        let mut series = builder();
        series.push(values[0], Some(0), None);
        series.extend(&values[1..], &times[1..]);
        series.skip(Some(200_000));
        assert_eq!(series.len(), 150_000);

        let level = Quantity { name: "level".into(), unit: "m".into(), description: String::new() };
        let mut observation = Observation::new([level].into());
        series.finish(&mut observation).unwrap();
        let parts = observation.series();
        assert_eq!(parts.len(), 3);
        assert!(parts.iter().flat_map(|part| &part.values).eq(&values));
        assert!(parts.iter().flat_map(|part| &part.times).eq(&times));
        let record =
            [("record_from".into(), Value::Integer(0)), ("record_until".into(), Value::Integer(200_000))];
        assert!(parts.iter().all(|part| part.uncertainties == [0.1] && part.attributes == record));
    }

    #[test]
    fn the_limit_holds_for_all_series_together() {
        let zeros = vec![0.0; MAX_READINGS / 2];
        let mut both = [builder(), builder()];
        both.iter_mut().for_each(|series| series.extend(&zeros, &[]));
        assert_eq!(SeriesBuilder::check_limit(&both), Ok(()));
        both[0].push(0.0, None, None);
        let refusal = SeriesBuilder::check_limit(&both).unwrap_err().to_string();
        assert!(refusal.contains("more than 15 million readings, which is the limit"), "{refusal}");
    }
}
