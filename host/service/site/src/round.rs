//! A round that a site has recorded, and has yet to forward.

use inquisitor_model::loss::Loss;
use inquisitor_model::reading::{Observation, RECORD_FROM, RECORD_UNTIL, Series, Value};
use inquisitor_values::{Failure, InquiryId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

/// One round of one step.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Round {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The inquiry that runs the watch at the centre.
    pub revision: InquiryId,
    /// The name of the step.
    pub step: String,
    /// When the round began, by the site's calendar. This is the time of a reading that has none.
    pub started: Timestamp,
    /// The site's calendar may have dated a reading up to this long before or after `started`. A date outside that comes
    /// from a device's own clock, and is not corrected.
    pub reach: TimeSpan,
    /// The readings.
    #[serde(default, skip_serializing_if = "Observation::is_empty")]
    pub readings: Observation,
    /// The data that were not read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub losses: Vec<Loss>,
    /// Why the round has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
}

impl Round {
    /// Splits the round into parts of at most `most` readings. Only the last part has the losses and the failure.
    pub(crate) fn split(mut self, most: usize) -> Vec<Self> {
        if self.readings.len() <= most {
            return vec![self];
        }
        let Observation { readings, series } = std::mem::take(&mut self.readings);
        let mut parts = Vec::new();
        for readings in readings.chunks(most) {
            parts.push(Observation { readings: readings.to_vec(), series: Vec::new() });
        }
        for whole in &series {
            for start in (0..whole.values.len()).step_by(most) {
                parts.push(Observation { readings: Vec::new(), series: vec![part_of(whole, start, most)] });
            }
        }
        let empty = Self { losses: Vec::new(), failure: None, ..self.clone() };
        self.readings = parts.pop().unwrap_or_default();
        parts.into_iter().map(|readings| Self { readings, ..empty.clone() }).chain([self]).collect()
    }

    /// Gives each reading a time, and adds `correction` nanoseconds to those that the site's calendar has dated.
    pub(crate) fn date(&mut self, correction: i64) {
        let Self { started, reach, .. } = *self;
        let corrected =
            |time: Timestamp| if time.abs_diff(started) <= reach { time.shifted(correction) } else { time };
        let mut attributes = Vec::new();
        for reading in &mut self.readings.readings {
            reading.time = Some(corrected(reading.time.unwrap_or(started)));
            attributes.extend(&mut reading.attributes);
        }
        for series in &mut self.readings.series {
            series.times.resize(series.values.len(), started);
            series.times.iter_mut().for_each(|time| *time = corrected(*time));
            attributes.extend(&mut series.attributes);
        }
        for (name, value) in attributes {
            if let (RECORD_FROM | RECORD_UNTIL, Value::Integer(time)) = (name.as_str(), value) {
                *time = corrected(Timestamp::from_nanos(*time)).as_nanos();
            }
        }
        for loss in &mut self.losses {
            loss.from = loss.from.shifted(correction);
            loss.until = loss.until.shifted(correction);
        }
    }
}

fn part_of(whole: &Series, start: usize, length: usize) -> Series {
    fn part<T: Copy>(all: &[T], start: usize, length: usize) -> Vec<T> {
        all.iter().skip(start).take(length).copied().collect()
    }
    // A single uncertainty holds for all values.
    let uncertainties = match whole.uncertainties[..] {
        [common] => vec![common],
        _ => part(&whole.uncertainties, start, length),
    };
    Series {
        quantity: whole.quantity.clone(),
        unit: whole.unit.clone(),
        times: part(&whole.times, start, length),
        values: part(&whole.values, start, length),
        uncertainties,
        confidence: whole.confidence,
        attributes: whole.attributes.clone(),
    }
}
