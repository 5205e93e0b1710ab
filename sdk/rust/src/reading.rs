//! The results of an instrument: readings, and series of readings.

/// Most attributes of a reading, a series or a calibration, as set by the contract.
pub const MAX_ATTRIBUTES: usize = 32;
/// Longest name of an attribute in characters, as set by the contract.
pub const MAX_ATTRIBUTE_NAME: usize = 64;

/// Longest name of an instrument, an alias or a quantity in characters, as set by the contract.
pub(crate) const MAX_NAME: usize = 64;
/// The name for any quantity. An instrument that declares it may give readings of every quantity that its parameters name.
pub const ANY_QUANTITY: &str = "*";

pub(crate) const CHANNEL: &str = "inquisitor:channel";
const COUNTER: &str = "inquisitor:counter";
const RANGE: &str = "inquisitor:range";
const CHANNEL_COUNT: &str = "inquisitor:channels";

/// One typed value.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// A real number; in a reading always finite.
    Number(f64),
    /// An integer, for values that would lose digits as a real number.
    Integer(i64),
    /// UTF-8 text.
    Text(String),
    /// True or false.
    Boolean(bool),
    /// Uninterpreted bytes.
    Bytes(Vec<u8>),
}

impl Value {
    /// The value as a real number, if it is a number or an integer (exact up to 2^53).
    pub fn as_f64(&self) -> Option<f64> {
        match self {
            Self::Number(number) => Some(*number),
            Self::Integer(integer) => Some(*integer as f64),
            _ => None,
        }
    }

    /// The value as text, if it is text.
    pub fn as_str(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }
}

/// Conversions without loss into one variant.
macro_rules! value_from {
    ($($from:ty => $variant:ident),* $(,)?) => {$(
        impl From<$from> for Value {
            fn from(value: $from) -> Self {
                Self::$variant(value.into())
            }
        }
    )*};
}

value_from!(
    f64 => Number, f32 => Number,
    i64 => Integer, i32 => Integer, i16 => Integer, i8 => Integer, u32 => Integer, u16 => Integer, u8 => Integer,
    String => Text, &str => Text, bool => Boolean, Vec<u8> => Bytes, &[u8] => Bytes,
);

/// A quantity that an instrument may give readings of. See [`crate::About::quantity`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Quantity {
    /// Lower case, digits and underscores, a letter first; [`ANY_QUANTITY`] if the parameters decide.
    pub name: String,
    /// UCUM code of the usual unit.
    pub unit: String,
    /// What it is, in a sentence.
    pub description: String,
}

/// Why a reading or a series was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the reading of `{quantity}` breaks the contract: {problem}")]
pub struct InvalidReading {
    /// The quantity that the reading names.
    pub quantity: String,
    /// What is wrong with it and what would be right.
    pub problem: String,
}

/// A reading: one value of one quantity.
///
/// ```
/// # use inquisitor_sdk::Reading;
/// let reading = Reading::of("temperature", 4.2).unit("Cel").uncertainty(0.1).confidence(0.9).attribute("range", 3);
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct Reading {
    /// What was measured: one of the quantities that the instrument declares.
    pub quantity: String,
    /// The measured value.
    pub value: Value,
    /// UCUM code. If it is empty, pushing the reading sets the unit declared for the quantity.
    pub unit: String,
    /// Standard uncertainty (k = 1) in the reading's unit; `None` if unknown.
    pub uncertainty: Option<f64>,
    /// How far the instrument trusts the reading, 0 to 1.
    pub confidence: f64,
    /// When the quantity had the value, nanoseconds since the Unix epoch. `None` means while the step ran.
    pub time: Option<i64>,
    /// Further information; at most [`MAX_ATTRIBUTES`].
    pub attributes: Vec<(String, Value)>,
}

impl Reading {
    /// A reading in the declared unit of the quantity, with full confidence, no known uncertainty and no time.
    pub fn of(quantity: impl Into<String>, value: impl Into<Value>) -> Self {
        Self {
            quantity: quantity.into(),
            value: value.into(),
            unit: String::new(),
            uncertainty: None,
            confidence: 1.0,
            time: None,
            attributes: Vec::new(),
        }
    }

    /// UCUM code of the unit, if it is not the declared one.
    #[must_use]
    pub fn unit(mut self, unit: impl Into<String>) -> Self {
        self.unit = unit.into();
        self
    }

    /// Standard uncertainty (k = 1) in the reading's unit: finite, zero or more.
    #[must_use]
    pub fn uncertainty(mut self, uncertainty: f64) -> Self {
        self.uncertainty = Some(uncertainty);
        self
    }

    /// How far the instrument trusts the reading, 0 (not at all) to 1 (fully).
    #[must_use]
    pub fn confidence(mut self, confidence: f64) -> Self {
        self.confidence = confidence;
        self
    }

    /// When the quantity had the value, nanoseconds since the Unix epoch.
    #[must_use]
    pub fn at(mut self, time: i64) -> Self {
        self.time = Some(time);
        self
    }

    /// Set when the whole record of the quantity began and ended, as [`Series::of_record`] does. It is enough that one
    /// reading says so.
    #[must_use]
    pub fn of_record(self, from: i64, until: i64) -> Self {
        self.attribute("record_from", from).attribute("record_until", until)
    }

    /// Names the sensor, if the instrument reads several under this quantity. The host then judges each on its own.
    /// `count` says how many there are at least, so that the host misses one that never gives a reading.
    #[must_use]
    pub fn channel(self, name: impl Into<String>, count: usize) -> Self {
        self.attribute(CHANNEL, name.into()).attribute(CHANNEL_COUNT, count as i64)
    }

    /// Marks the quantity as one that only counts up, apart from a reset, such as a meter's energy. Prometheus gets it as a
    /// counter.
    #[must_use]
    pub fn counter(self) -> Self {
        self.attribute(COUNTER, true)
    }

    /// For an overload: the largest magnitude that the device could have measured, in the reading's unit.
    #[must_use]
    pub fn beyond_range(self, range: f64) -> Self {
        self.attribute(RANGE, range)
    }

    /// Further information about the reading.
    #[must_use]
    pub fn attribute(mut self, name: impl Into<String>, value: impl Into<Value>) -> Self {
        self.attributes.push((name.into(), value.into()));
        self
    }
}

/// Many numeric readings of one quantity, as a column. Far cheaper than as many single [`Reading`]s, because the
/// column crosses the sandbox as one copy of memory.
#[derive(Debug, Clone, PartialEq)]
pub struct Series {
    /// What was measured: one of the quantities that the instrument declares.
    pub quantity: String,
    /// UCUM code. If it is empty, pushing the series sets the unit declared for the quantity.
    pub unit: String,
    /// The values, all finite.
    pub values: Vec<f64>,
    /// The time of each value, nanoseconds since the Unix epoch: empty, or one for each value.
    pub times: Vec<i64>,
    /// Standard uncertainties: empty if unknown, one for all values, or one for each.
    pub uncertainties: Vec<f64>,
    /// How far the instrument trusts each of the readings, 0 to 1.
    pub confidence: f64,
    /// Information about all readings; at most [`MAX_ATTRIBUTES`].
    pub attributes: Vec<(String, Value)>,
}

impl Series {
    /// A series in the declared unit of the quantity, with full confidence, no known uncertainty and no times.
    pub fn of(quantity: impl Into<String>, values: Vec<f64>) -> Self {
        Self {
            quantity: quantity.into(),
            unit: String::new(),
            values,
            times: Vec::new(),
            uncertainties: Vec::new(),
            confidence: 1.0,
            attributes: Vec::new(),
        }
    }

    /// A waveform: values that were sampled every `sample_interval` seconds, the first of them at `start`, in
    /// nanoseconds since the Unix epoch.
    ///
    /// The times are rounded to nanoseconds. The attribute `sample_interval` keeps the exact interval, which may be shorter.
    ///
    /// ```
    /// # use inquisitor_sdk::Series;
    /// let series = Series::waveform("voltage", vec![0.0, 1.6, 3.3], 1_000, 2e-6)?.unit("V");
    /// assert_eq!(series.times, [1_000, 3_000, 5_000]);
    /// # Ok::<(), inquisitor_sdk::Error>(())
    /// ```
    ///
    /// # Errors
    /// If the interval is not above zero, or is so long that the last sample has no valid time.
    pub fn waveform(
        quantity: impl Into<String>,
        values: Vec<f64>,
        start: i64,
        sample_interval: f64,
    ) -> Result<Self, InvalidReading> {
        let nanoseconds = sample_interval * 1e9;
        let end = start as f64 + values.len() as f64 * nanoseconds;
        let is_valid = sample_interval > 0.0 && end < i64::MAX as f64;
        if !is_valid {
            let problem = format!(
                "the sample interval is {sample_interval:?} s; it must be above zero, and the waveform must end before the year 2262"
            );
            return Err(InvalidReading { quantity: quantity.into(), problem });
        }
        let time_of = |index: usize| start.saturating_add((index as f64 * nanoseconds).round() as i64);
        let times = (0..values.len()).map(time_of).collect();
        Ok(Self::of(quantity, values).times(times).attribute("sample_interval", sample_interval))
    }

    /// UCUM code of the unit, if it is not the declared one.
    #[must_use]
    pub fn unit(mut self, unit: impl Into<String>) -> Self {
        self.unit = unit.into();
        self
    }

    /// The time of each value, nanoseconds since the Unix epoch; as many as there are values.
    #[must_use]
    pub fn times(mut self, times: Vec<i64>) -> Self {
        self.times = times;
        self
    }

    /// Set when the whole record began and ended, if its first or last values are missing, as when a logger wrote
    /// rows without a measurement. The host treats the time without values as not observed.
    #[must_use]
    pub fn of_record(self, ends: Option<(i64, i64)>) -> Self {
        let Some((from, until)) = ends else { return self };
        let (first, last) = (self.times.iter().min().copied(), self.times.iter().max().copied());
        if first.is_none_or(|first| first <= from) && last.is_none_or(|last| last >= until) {
            return self;
        }
        self.attribute("record_from", first.unwrap_or(from).min(from))
            .attribute("record_until", last.unwrap_or(until).max(until))
    }

    /// One standard uncertainty (k = 1) for all values.
    #[must_use]
    pub fn uncertainty(mut self, uncertainty: f64) -> Self {
        self.uncertainties = vec![uncertainty];
        self
    }

    /// A standard uncertainty (k = 1) for each value.
    #[must_use]
    pub fn uncertainties(mut self, uncertainties: Vec<f64>) -> Self {
        self.uncertainties = uncertainties;
        self
    }

    /// How far the instrument trusts each of the readings, 0 to 1.
    #[must_use]
    pub fn confidence(mut self, confidence: f64) -> Self {
        self.confidence = confidence;
        self
    }

    /// Names the sensor, as [`Reading::channel`] does.
    #[must_use]
    pub fn channel(self, name: impl Into<String>, count: usize) -> Self {
        self.attribute(CHANNEL, name.into()).attribute(CHANNEL_COUNT, count as i64)
    }

    /// Marks the quantity as a counter, as [`Reading::counter`] does.
    #[must_use]
    pub fn counter(self) -> Self {
        self.attribute(COUNTER, true)
    }

    /// States the range for the overloads among the values, as [`Reading::beyond_range`] does.
    #[must_use]
    pub fn beyond_range(self, range: f64) -> Self {
        self.attribute(RANGE, range)
    }

    /// Further information about every reading.
    #[must_use]
    pub fn attribute(mut self, name: impl Into<String>, value: impl Into<Value>) -> Self {
        self.attributes.push((name.into(), value.into()));
        self
    }
}

/// Whether a quantity may have this name: lower case, digits and underscores, a letter first, at most 64 characters.
pub fn is_quantity_name(name: &str) -> bool {
    name.len() <= MAX_NAME
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_')
}

/// Check attributes against the limits of the contract.
pub(crate) fn check_attributes(attributes: &[(String, Value)]) -> Result<(), String> {
    if attributes.len() > MAX_ATTRIBUTES {
        return Err(format!(
            "there are {} attributes; at most {MAX_ATTRIBUTES} are allowed",
            attributes.len()
        ));
    }
    for (name, value) in attributes {
        if name.is_empty() || name.chars().count() > MAX_ATTRIBUTE_NAME {
            return Err(format!(
                "the attribute name `{name}` must have between 1 and {MAX_ATTRIBUTE_NAME} characters"
            ));
        }
        if matches!(value, Value::Number(number) if !number.is_finite()) {
            return Err(format!("the attribute `{name}` is not finite"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_waveform_keeps_an_interval_below_a_nanosecond() {
        let series = Series::waveform("temperature", vec![0.0; 6], 100, 4e-10).unwrap();
        assert_eq!(series.times, [100, 100, 101, 101, 102, 102]);
        assert_eq!(series.attributes, [("sample_interval".to_owned(), Value::Number(4e-10))]);
        for interval in [0.0, -1.0, f64::NAN, f64::INFINITY, 1e30] {
            assert!(Series::waveform("temperature", vec![0.0; 2], 0, interval).is_err(), "{interval}");
        }
    }
}
