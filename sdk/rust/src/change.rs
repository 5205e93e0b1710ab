//! Declares that a plugin has changed or made its values. Reports and `inquisitor verify` show this.

use crate::{Reading, Series, Value};

/// What a plugin did to the values that it read.
#[derive(Debug, Clone, Copy, PartialEq)]
#[non_exhaustive]
pub enum Change<'a> {
    /// It multiplied them by this. A gain of 1 is not recorded.
    Gain(f64),
    /// It added this, after the gain. An offset of 0 is not recorded.
    Offset(f64),
    /// It made them up.
    Simulated,
    /// Anything else, as words that follow "was": `smoothed over 5 samples`. An empty text is not recorded.
    Other(&'a str),
}

impl Change<'_> {
    fn attribute(self) -> Option<(String, Value)> {
        let (name, value) = match self {
            Self::Gain(1.0) | Self::Offset(0.0) | Self::Other("") => return None,
            Self::Gain(gain) => ("inquisitor:gain", gain.into()),
            Self::Offset(offset) => ("inquisitor:offset", offset.into()),
            Self::Simulated => ("simulated", true.into()),
            Self::Other(how) => ("inquisitor:changed", how.into()),
        };
        Some((name.to_owned(), value))
    }
}

impl Reading {
    /// Declares a change that the value has undergone. Declare each kind at most once.
    #[must_use]
    pub fn changed(mut self, change: Change<'_>) -> Self {
        self.attributes.extend(change.attribute());
        self
    }
}

impl Series {
    /// As [`Reading::changed`], for all values.
    #[must_use]
    pub fn changed(mut self, change: Change<'_>) -> Self {
        self.attributes.extend(change.attribute());
        self
    }
}
