//! Rounds for the tests of this crate.

use inquisitor_model::reading::{Observation, Observed, Series};
use inquisitor_values::Timestamp;

use crate::{Origin, Round};

/// Returns the time so many seconds after the watch began.
pub(crate) fn at(second: i64) -> Timestamp {
    Timestamp::from_secs(1_800_000_000 + second)
}

/// Returns a round at `second` with these dates and values.
pub(crate) fn delivery(origin: Origin, second: i64, rows: &[(i64, f64)]) -> Round {
    let mut observation = Observation::default();
    if !rows.is_empty() {
        observation.series.push(Series {
            quantity: "temperature".to_owned(),
            unit: "Cel".to_owned(),
            times: rows.iter().map(|(second, _)| at(*second)).collect(),
            values: rows.iter().map(|(_, value)| *value).collect(),
            uncertainties: vec![0.1],
            confidence: 1.0,
            attributes: Default::default(),
        });
    }
    let observed =
        Observed { instrument: "fridge".into(), step: "read".to_owned(), time: at(second), observation };
    Round { origin, previous_due: at(second - 10), ..Round::of(observed) }
}
