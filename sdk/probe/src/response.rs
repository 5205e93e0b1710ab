//! How a probe turns a true value into a reading. The crate's documentation has the model and its sources.

use inquisitor_sdk::{Accuracy, Change, Random, Series};

use crate::Parameters;

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Response {
    offset: f64,
    gain: f64,
    noise: f64,
    precision: Option<f64>,
    /// Combines the contributions that are the same for all readings.
    uncertainty: Option<f64>,
    /// The accuracy, if it depends on the reading.
    varying: Option<Accuracy>,
}

impl Response {
    pub(crate) fn new(parameters: &Parameters<Accuracy>) -> Self {
        let noise = Some(parameters.noise).filter(|noise| *noise > 0.0);
        let accuracy = parameters.accuracy.and_then(|accuracy| accuracy.constant());
        let precision = parameters.precision.map(|step| step / 12.0_f64.sqrt());
        let contributions = [noise, accuracy, precision];
        let uncertainty = if contributions.iter().all(Option::is_none) {
            None
        } else {
            Some(contributions.iter().flatten().map(|u| u * u).sum::<f64>().sqrt())
        };
        Self {
            offset: parameters.offset,
            gain: parameters.gain,
            noise: parameters.noise,
            precision: parameters.precision,
            uncertainty,
            varying: parameters.accuracy.filter(|_| accuracy.is_none()),
        }
    }

    /// The reading for a true value.
    pub(crate) fn of(&self, truth: f64, random: &mut Random) -> f64 {
        let mut value = truth * self.gain + self.offset;
        if self.noise > 0.0 {
            value = random.normal(value, self.noise);
        }
        match self.precision {
            Some(step) => round(value, step),
            None => value,
        }
    }

    /// Declares what [`Self::of`] does to the values of a series.
    pub(crate) fn declared_in(&self, series: Series) -> Series {
        let noise = (self.noise > 0.0).then(|| format!("given noise of {}", self.noise));
        let others = Vec::from_iter(
            noise.into_iter().chain(self.precision.map(|step| format!("rounded to steps of {step}"))),
        );
        series
            .changed(Change::Gain(self.gain))
            .changed(Change::Offset(self.offset))
            .changed(Change::Other(&others.join(" and ")))
    }

    /// The combined standard uncertainty of all readings; `None` if nothing is known about it, or if each has its own.
    pub(crate) fn uncertainty(&self) -> Option<f64> {
        self.uncertainty.filter(|_| self.varying.is_none())
    }

    /// The combined standard uncertainty of one reading; `None` if all have the same, or if the accuracy does not cover it.
    pub(crate) fn own_uncertainty(&self, reading: f64) -> Option<f64> {
        Some(self.varying?.uncertainty(reading)?.hypot(self.uncertainty.unwrap_or(0.0)))
    }
}

/// The nearest multiple of the step. A step such as 0.1 has no exact binary form, but its inverse has. Dividing by
/// the inverse gives the number that a display would show.
fn round(value: f64, step: f64) -> f64 {
    let inverse = (1.0 / step).round();
    if inverse >= 1.0 && (inverse * step - 1.0).abs() < 1e-9 {
        (value * inverse).round() / inverse
    } else {
        (value / step).round() * step
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_rounded_to_what_a_display_would_show() {
        assert_eq!(round(4.26, 0.1), 4.3);
        assert_eq!(round(4.26, 0.25), 4.25);
        assert_eq!(round(47.0, 5.0), 45.0);
        assert_eq!(round(-0.26, 0.1), -0.3);
    }

    #[test]
    fn contributions_add_in_squares() {
        let parameters =
            |noise, accuracy, precision| Parameters { noise, accuracy, precision, ..Parameters::unset() };
        let uncertainty = |parameters| Response::new(&parameters).uncertainty();
        assert_eq!(uncertainty(parameters(0.0, None, None)), None);
        assert_eq!(uncertainty(parameters(0.3, None, None)), Some(0.3));
        let all = uncertainty(parameters(0.3, Some(Accuracy::Absolute(0.5)), Some(0.1))).unwrap();
        let expected = (0.09_f64 + 0.25 / 3.0 + 0.01 / 12.0).sqrt();
        assert!((all - expected).abs() < 1e-15, "{all} {expected}");
    }
}
