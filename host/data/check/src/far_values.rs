//! Finds values that no such sensor gives, on the side that has no limit. Loggers write such values for a missing
//! probe, and a negative number that is read without its sign becomes one. They would pass any one-sided limit.

use std::collections::BTreeSet;

use inquisitor_decision::error_codes::{ERROR_CODES, MAX_DISTANCE, wrap_above};
use inquisitor_model::format;
use inquisitor_model::reading::is_overload;
use inquisitor_substrate::batch::{Source, SourceError};
use inquisitor_units::FAHRENHEIT;

use crate::asked::{Asked, converted};
use crate::cells::{Sensor, each_cell};
use crate::question::{Choice, Question};

/// No temperature changes by more kelvins than this between two rows, unless it keeps rising or falling.
const MAX_JUMP: f64 = 50.0;
/// The largest number of values that an answer lists.
const MAX_LISTED: usize = 16;

/// One column of one sensor.
pub(crate) struct Readings<'a> {
    pub(crate) source: &'a dyn Source,
    pub(crate) column: &'a str,
    pub(crate) sensor: &'a Sensor,
    pub(crate) unit: Option<&'a str>,
    pub(crate) is_temperature: bool,
}

impl Readings<'_> {
    /// Returns a question if the limits have only one side, and there are far values on the other side.
    pub(crate) fn question(&self, asked: &Asked<'_>) -> Result<Option<Question>, SourceError> {
        // The sign turns the values, so that the side without a limit is the upper one.
        let (limit, sign, option) = match (asked.min, asked.max.or(asked.max_mkt)) {
            (Some(min), None) => (min, 1.0, "max"),
            (None, Some(max)) => (max, -1.0, "min"),
            _ => return Ok(None),
        };
        let limit = sign * converted(limit, asked.unit, self.unit);
        let Some(boundary) = self.boundary(limit, sign)? else { return Ok(None) };

        let mut far = BTreeSet::new();
        let mut farthest = boundary;
        self.each_value(|value| {
            if sign * value > boundary {
                farthest = farthest.max(sign * value);
                if far.len() <= MAX_LISTED {
                    far.insert(format::plain(value));
                }
            }
        })?;
        let as_limit = |turned: f64| {
            let limit = converted(sign * turned, self.unit, asked.unit).round();
            Choice::new(&format!("{}{option}", asked.prefix()), [limit])
        };
        let text = format!(
            "the column \"{}\" holds {}, which looks like a code or a fault of the logger, and passes only because there \
             is no {} limit. Is it a missing reading, a true one, or out of limits? For the last two, give the \
             limit of your procedure. The numbers below only lie on either side of the value.",
            self.column,
            format::plain(sign * farthest),
            if sign > 0.0 { "upper" } else { "lower" },
        );
        // This limit lies far enough beyond a true value for any guard band.
        let beyond = farthest + farthest.abs().max(farthest - limit);
        let mut question = Question::guess(text, vec![as_limit(beyond), as_limit(boundary)]);
        if far.len() <= MAX_LISTED {
            question.answers.insert(0, Choice::new("null-value", far));
        } else {
            // Neither limit may be assumed, because the report would show it as the user's.
            question.likely = None;
        }
        Ok(Some(question))
    }

    /// Returns a turned value that separates the far values from the others, if there are any.
    fn boundary(&self, limit: f64, sign: f64) -> Result<Option<f64>, SourceError> {
        let kelvin = if self.unit == Some(FAHRENHEIT) { 1.8 } else { 1.0 };
        let mut nearest = f64::INFINITY;
        let mut nearest_far = f64::INFINITY;
        // The last four turned values. The step between the middle ones is examined.
        let mut window: Option<[f64; 4]> = None;
        let mut visit = |value: f64| {
            let turned = sign * value;
            let [_, earlier, from, to] = window.unwrap_or([turned; 4]);
            window = Some([earlier, from, to, turned]);
            let outer = from.max(to);
            let step = (to - from).abs();
            // An oven heats up in several similar steps, but a probe fails at once.
            let is_ramp = [from - earlier, turned - to].iter().any(|other| other / (to - from) > 0.5);
            let has_jumped = self.is_temperature && !is_ramp && step.min(outer - limit) > MAX_JUMP * kelvin;
            let has_wrapped = wrap_above(sign * outer).is_some_and(|wrap| step > 0.9 * wrap);
            if has_jumped || has_wrapped {
                nearest_far = nearest_far.min(outer);
            }
            if ERROR_CODES.contains(&value) && turned > limit {
                nearest_far = nearest_far.min(turned);
            }
            nearest = nearest.min(turned);
        };
        let mut last = None;
        self.each_value(|value| {
            visit(value);
            last = Some(value);
        })?;
        // The last step has no value after it.
        if let Some(last) = last {
            visit(last);
        }
        // A probe that has failed throughout shows no jump, and never comes near the limit.
        if self.is_temperature && nearest - limit > MAX_DISTANCE * kelvin {
            nearest_far = nearest;
        }
        // Values drift while they are wrong, so leave them some room.
        let room = (nearest_far - limit) / 10.0;
        Ok(if nearest_far.is_finite() && room > 0.0 { Some(nearest_far - room) } else { None })
    }

    fn each_value(&self, mut visit: impl FnMut(f64)) -> Result<(), SourceError> {
        each_cell(self.source, None, self.column, self.sensor, |cell| {
            if let Some(value) = cell.value.filter(|value| !is_overload(*value)) {
                visit(value);
            }
            true
        })
    }
}
