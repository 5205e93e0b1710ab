//! The readings that a recording expects, and how others differ from them.

use std::fmt;
use std::ops::RangeInclusive;

use inquisitor_model::reading::{Observation, Value as Measured};
use inquisitor_net::conversation::Data;
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The relative tolerance for comparing values, because two languages may round the same formula differently.
const ROUNDING: f64 = 1e-14;

/// The maximum number of differing readings that are listed for one recording.
const MAX_LISTED: usize = 10;

/// A reading, or one value of a series.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Expected {
    quantity: String,
    pub(crate) value: Value,
    unit: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    uncertainty: Option<f64>,
    /// The confidence. `None` means 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    confidence: Option<f64>,
    /// The time. `None` matches any time.
    #[serde(skip_serializing_if = "Option::is_none")]
    time: Option<jiff::Timestamp>,
}

impl Expected {
    /// Like [`Self::all`], without the times that fall within the call. They come from the host's clock, and would
    /// differ in each replay.
    pub(crate) fn lasting(observation: &Observation, call: &RangeInclusive<Timestamp>) -> Vec<Self> {
        let seconds = call.start().as_secs()..=call.end().as_secs();
        let mut all = Self::all(observation);
        for reading in &mut all {
            reading.time.take_if(|time| seconds.contains(&time.as_second()));
        }
        all
    }

    /// The readings of a call.
    pub(crate) fn all(observation: &Observation) -> Vec<Self> {
        let new =
            |quantity: &str, value, unit: &str, uncertainty, confidence: f64, time: Option<Timestamp>| Self {
                quantity: quantity.to_owned(),
                value,
                unit: unit.to_owned(),
                uncertainty,
                confidence: (confidence < 1.0).then_some(confidence),
                time: time.map(Timestamp::to_jiff),
            };
        let mut all = Vec::new();
        for one in &observation.readings {
            let value = match &one.value {
                Measured::Number(number) => json!(number),
                Measured::Integer(integer) => json!(integer),
                Measured::Text(text) => json!(text),
                Measured::Boolean(boolean) => json!(boolean),
                Measured::Bytes(bytes) => json!(Data(bytes.clone())),
            };
            all.push(new(&one.quantity, value, &one.unit, one.uncertainty, one.confidence, one.time));
        }
        for one in &observation.series {
            for (at, value) in one.values.iter().enumerate() {
                let uncertainty = one.uncertainties.get(at).or(one.uncertainties.first()).copied();
                all.push(new(
                    &one.quantity,
                    json!(value),
                    &one.unit,
                    uncertainty,
                    one.confidence,
                    one.times.get(at).copied(),
                ));
            }
        }
        all
    }

    pub(crate) fn fits(&self, now: &Self) -> bool {
        let is_near = |a: Option<f64>, b: Option<f64>| {
            a.zip(b).is_some_and(|(a, b)| (a - b).abs() <= ROUNDING * a.abs())
        };
        let may_round = self.value.is_f64() || now.value.is_f64();
        (&self.quantity, &self.unit, self.confidence) == (&now.quantity, &now.unit, now.confidence)
            && (self.value == now.value || (may_round && is_near(self.value.as_f64(), now.value.as_f64())))
            && (self.uncertainty == now.uncertainty || is_near(self.uncertainty, now.uncertainty))
            && (self.time.is_none() || self.time == now.time)
    }
}

impl fmt::Display for Expected {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} = {}", self.quantity, self.value)?;
        self.uncertainty.iter().try_for_each(|uncertainty| write!(formatter, " ± {uncertainty}"))?;
        write!(formatter, " {}", self.unit)?;
        self.confidence.iter().try_for_each(|confidence| write!(formatter, ", confidence {confidence}"))?;
        self.time.iter().try_for_each(|time| write!(formatter, " at {time}"))
    }
}

pub(crate) fn differing_readings(recorded: &[Expected], now: &[Expected]) -> Vec<String> {
    let mut found = Vec::new();
    for index in 0..recorded.len().max(now.len()) {
        match (recorded.get(index), now.get(index)) {
            (Some(recorded), Some(now)) if recorded.fits(now) => {}
            (recorded, now) => {
                found.push(difference(&format!("reading {}", index + 1), &shown(recorded), &shown(now)));
            }
        }
        if found.len() == MAX_LISTED {
            break;
        }
    }
    found
}

fn shown(reading: Option<&Expected>) -> String {
    reading.map_or("nothing".to_owned(), ToString::to_string)
}

pub(crate) fn difference(what: &str, recorded: &str, now: &str) -> String {
    format!("{what}\n  recorded: {recorded}\n  now:      {now}")
}
