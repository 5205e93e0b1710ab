//! The names by which a formula refers to readings, such as `voltage`, `dut.temperature` or `rms(voltage)`.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::Value;

use super::Parameters;

/// A number that describes a whole waveform.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WaveformFigure {
    /// The greatest sample minus the least one.
    PeakToPeak,
    /// The root mean square of the samples.
    Rms,
    /// The time in which the first rising edge goes from 10 % to 90 %.
    RiseTime,
}

impl WaveformFigure {
    pub(super) const ALL: [Self; 3] = [Self::PeakToPeak, Self::Rms, Self::RiseTime];

    /// Returns the figure that a function of this name calculates.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|figure| figure.name() == name)
    }

    /// Returns whether a formula calls the function of this figure.
    pub fn is_called_in(self, expression: &str) -> bool {
        expression.split(self.name()).skip(1).any(|after| after.trim_start().starts_with('('))
    }

    /// Returns the name of the function in a formula.
    pub fn name(self) -> &'static str {
        match self {
            Self::PeakToPeak => "peak_to_peak",
            Self::Rms => "rms",
            Self::RiseTime => "rise_time",
        }
    }
}

/// One input of a formula.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Term<'a> {
    /// The name of a quantity, or of a variable of `for_each`.
    pub quantity: &'a str,
    /// The id of the only instrument whose readings are meant.
    pub instrument: Option<&'a str>,
    /// The figure that stands for all samples of a call.
    pub figure: Option<WaveformFigure>,
}

impl<'a> Term<'a> {
    /// Returns the term for all readings of a quantity.
    pub fn of(quantity: &'a str) -> Self {
        Self { quantity, instrument: None, figure: None }
    }

    /// Parses a name of a compiled formula, which has the form that `Display` writes.
    pub fn parse(name: &'a str) -> Self {
        let call = name.strip_suffix(')').and_then(|call| call.split_once('('));
        let figure = call.and_then(|(function, _)| WaveformFigure::named(function));
        let inner = call.map_or(name, |(_, argument)| argument);
        match inner.split_once('.') {
            Some((instrument, quantity)) => Self { quantity, instrument: Some(instrument), figure },
            None => Self { quantity: inner, instrument: None, figure },
        }
    }

    /// Returns whether the term is only the name of a quantity.
    pub fn is_plain(self) -> bool {
        self.instrument.is_none() && self.figure.is_none()
    }
}

impl fmt::Display for Term<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let inner = match self.instrument {
            Some(instrument) => format!("{instrument}.{}", self.quantity),
            None => self.quantity.to_owned(),
        };
        match self.figure {
            Some(figure) => write!(formatter, "{}({inner})", figure.name()),
            None => formatter.write_str(&inner),
        }
    }
}

/// Returns the value of each field `quantity` in the parameters, at any depth.
pub fn named_quantities(parameters: &Parameters) -> BTreeSet<&str> {
    let mut found = BTreeSet::new();
    found.extend(parameters.get("quantity").and_then(Value::as_str));
    let mut values: Vec<&Value> = parameters.values().collect();
    while let Some(value) = values.pop() {
        match value {
            Value::Object(fields) => found.extend(named_quantities(fields)),
            Value::Array(items) => values.extend(items),
            _ => {}
        }
    }
    found
}
