//! The results of an instrument: readings, series of readings, and the observation that collects both.
//!
//! [`Observation::push`] checks every reading against the contract. So a mistake is reported where it is made, not by
//! the host after the call.

use std::rc::Rc;

/// Most attributes of a reading, a series or a calibration, as set by the contract.
pub const MAX_ATTRIBUTES: usize = 32;
/// Longest name of an attribute in characters, as set by the contract.
pub const MAX_ATTRIBUTE_NAME: usize = 64;

/// Longest name of an instrument, an alias or a quantity in characters, as set by the contract.
pub(crate) const MAX_NAME: usize = 64;
/// The name for any quantity. An instrument that declares it may give readings of every quantity that its parameters name.
pub const ANY_QUANTITY: &str = "*";

pub(crate) const CHANNEL: &str = "inquisitor:channel";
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

    /// Further information about every reading.
    #[must_use]
    pub fn attribute(mut self, name: impl Into<String>, value: impl Into<Value>) -> Self {
        self.attributes.push((name.into(), value.into()));
        self
    }
}

/// Data of a quantity that existed and were not read. See [`Observation::note_loss`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Loss {
    /// The quantity whose values are missing.
    pub quantity: String,
    /// The earliest time that the data may be from, nanoseconds since the Unix epoch.
    pub from: i64,
    /// The latest such time; never before `from`.
    pub until: i64,
    /// The cause, as the finding shows it.
    pub why: String,
}

impl Loss {
    /// Contract 1.0 has no type for a loss, so a loss travels as a reading of text with two reserved attributes.
    #[cfg(any(target_arch = "wasm32", test))]
    fn into_reading(self) -> Reading {
        Reading::of(self.quantity, self.why)
            .unit("1")
            .attribute("inquisitor:lost-from", self.from)
            .attribute("inquisitor:lost-until", self.until)
    }
}

/// The readings of one call. [`crate::Context::observation`] creates an empty one that knows the declared quantities.
#[derive(Debug, Clone, PartialEq)]
pub struct Observation {
    quantities: Rc<[Quantity]>,
    readings: Vec<Reading>,
    series: Vec<Series>,
    losses: Vec<Loss>,
}

impl Observation {
    pub(crate) fn new(quantities: Rc<[Quantity]>) -> Self {
        Self { quantities, readings: Vec::new(), series: Vec::new(), losses: Vec::new() }
    }

    /// Add a reading. If it has no unit, it gets the one declared for its quantity.
    ///
    /// # Errors
    /// If the quantity is not declared, a number is not finite, the uncertainty is negative, the confidence is
    /// outside 0 to 1, or there are too many attributes or one with an invalid name.
    pub fn push(&mut self, mut reading: Reading) -> Result<(), InvalidReading> {
        let problem = |problem: String| InvalidReading { quantity: reading.quantity.clone(), problem };
        let declared = self.declared(&reading.quantity).map_err(problem)?;
        if let Value::Number(number) = reading.value
            && !number.is_finite()
        {
            return Err(problem(format!("the value is {number}; a reading holds a finite number")));
        }
        check_uncertainties(reading.uncertainty.as_slice()).map_err(problem)?;
        check_confidence(reading.confidence).map_err(problem)?;
        check_attributes(&reading.attributes).map_err(problem)?;
        if reading.unit.is_empty() {
            reading.unit.clone_from(&declared.unit);
        }
        self.readings.push(reading);
        Ok(())
    }

    /// Say why a value of a quantity could not be read, after all others were added. Otherwise these others would confirm a
    /// requirement alone. The reason becomes a reading of text. Without others it is left out: the host sees that gap by itself.
    ///
    /// # Errors
    /// As for [`Observation::push`].
    pub fn note_unread(&mut self, quantity: &str, why: &str) -> Result<(), InvalidReading> {
        if self.has(quantity) { self.push(Reading::of(quantity, why)) } else { Ok(()) }
    }

    pub(crate) fn has(&self, quantity: &str) -> bool {
        self.readings.iter().any(|one| one.quantity == quantity)
            || self.series.iter().any(|one| one.quantity == quantity)
    }

    /// Report that values of a quantity existed and were not read, as when a connection broke or a buffer overflowed. The
    /// times are nanoseconds since the Unix epoch. An `until` before `from`, as after a step of the clock, counts as `from`.
    ///
    /// The host counts the span as unseen, so the remaining readings cannot confirm a requirement alone. An observation
    /// may consist of losses alone. Return the observation and not an error: an error discards the loss, and the retry
    /// observes a later time.
    ///
    /// ```
    /// # use inquisitor_sdk::{Context, Error, Observation};
    /// # fn observe(context: &Context, last_sample: i64) -> Result<Observation, Error> {
    /// let mut observation = context.observation();
    /// observation.note_loss("voltage", last_sample, context.now(), "the logger's buffer overflowed")?;
    /// Ok(observation)
    /// # }
    /// ```
    ///
    /// # Errors
    /// If the quantity is not declared.
    pub fn note_loss(
        &mut self,
        quantity: &str,
        from: i64,
        until: i64,
        why: &str,
    ) -> Result<(), InvalidReading> {
        self.declared(quantity)
            .map_err(|problem| InvalidReading { quantity: quantity.to_owned(), problem })?;
        self.losses.push(Loss {
            quantity: quantity.to_owned(),
            from,
            until: until.max(from),
            why: why.to_owned(),
        });
        Ok(())
    }

    /// Add a series. If it has no unit, it gets the one declared for its quantity. An empty series is dropped.
    ///
    /// # Errors
    /// As for [`Observation::push`], and if the number of times or uncertainties does not match the values.
    pub fn push_series(&mut self, mut series: Series) -> Result<(), InvalidReading> {
        let problem = |problem: String| InvalidReading { quantity: series.quantity.clone(), problem };
        let declared = self.declared(&series.quantity).map_err(problem)?;
        if let Some(row) = series.values.iter().position(|value| !value.is_finite()) {
            return Err(problem(format!(
                "value {row} of the series is {}; a reading holds a finite number",
                series.values[row]
            )));
        }
        let rows = series.values.len();
        if !series.times.is_empty() && series.times.len() != rows {
            return Err(problem(format!("there are {} times for {rows} values", series.times.len())));
        }
        if series.uncertainties.len() > 1 && series.uncertainties.len() != rows {
            return Err(problem(format!(
                "there are {} uncertainties for {rows} values; give none, one, or one for each",
                series.uncertainties.len()
            )));
        }
        check_uncertainties(&series.uncertainties).map_err(problem)?;
        check_confidence(series.confidence).map_err(problem)?;
        check_attributes(&series.attributes).map_err(problem)?;
        if series.unit.is_empty() {
            series.unit.clone_from(&declared.unit);
        }
        if rows > 0 {
            self.series.push(series);
        }
        Ok(())
    }

    /// The readings that were added one by one.
    pub fn readings(&self) -> &[Reading] {
        &self.readings
    }

    /// The series that were added.
    pub fn series(&self) -> &[Series] {
        &self.series
    }

    /// The losses that were noted.
    pub fn losses(&self) -> &[Loss] {
        &self.losses
    }

    /// The number of readings, including every value of every series. Losses do not count.
    pub fn len(&self) -> usize {
        self.readings.len() + self.series.iter().map(|series| series.values.len()).sum::<usize>()
    }

    /// Whether there are no readings. There may still be [losses](Observation::losses).
    pub fn is_empty(&self) -> bool {
        self.readings.is_empty() && self.series.is_empty()
    }

    #[cfg(any(target_arch = "wasm32", test))]
    pub(crate) fn into_parts(mut self) -> (Vec<Reading>, Vec<Series>) {
        self.readings.extend(self.losses.into_iter().map(Loss::into_reading));
        (self.readings, self.series)
    }

    fn declared(&self, name: &str) -> Result<&Quantity, String> {
        let named = |name: &str| self.quantities.iter().find(|quantity| quantity.name == name);
        let any = || if is_quantity_name(name) { named(ANY_QUANTITY) } else { None };
        named(name).filter(|_| name != ANY_QUANTITY).or_else(any).ok_or_else(|| {
            let names: Vec<&str> = self.quantities.iter().map(|quantity| quantity.name.as_str()).collect();
            format!("it is not declared in `about()`, which names {}", names.join(", "))
        })
    }
}

/// Whether a quantity may have this name: lower case, digits and underscores, a letter first, at most 64 characters.
pub fn is_quantity_name(name: &str) -> bool {
    name.len() <= MAX_NAME
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_')
}

fn check_uncertainties(uncertainties: &[f64]) -> Result<(), String> {
    match uncertainties.iter().find(|&&uncertainty| !(uncertainty.is_finite() && uncertainty >= 0.0)) {
        Some(bad) => Err(format!("the uncertainty is {bad}; it must be finite and zero or more")),
        None => Ok(()),
    }
}

fn check_confidence(confidence: f64) -> Result<(), String> {
    if (0.0..=1.0).contains(&confidence) {
        Ok(())
    } else {
        Err(format!("the confidence is {confidence}; it must lie between 0 and 1"))
    }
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

    fn empty() -> Observation {
        let quantity = |name: &str, unit: &str| Quantity {
            name: name.into(),
            unit: unit.into(),
            description: String::new(),
        };
        Observation::new([quantity("temperature", "Cel"), quantity("count", "1")].into())
    }

    #[test]
    fn a_reading_without_a_unit_gets_the_declared_one() {
        let mut observation = empty();
        observation.push(Reading::of("temperature", 4.5)).unwrap();
        observation.push(Reading::of("temperature", 277.65).unit("K")).unwrap();
        let units: Vec<&str> = observation.readings().iter().map(|reading| reading.unit.as_str()).collect();
        assert_eq!(units, ["Cel", "K"]);
    }

    #[test]
    fn where_the_parameters_decide_any_well_formed_quantity_goes() {
        let any = Quantity { name: ANY_QUANTITY.into(), unit: "1".into(), description: String::new() };
        let mut observation = Observation::new([any].into());
        observation.push(Reading::of("resistivity", 97.0).unit("Ohm.cm")).unwrap();
        assert!(observation.push(Reading::of("Resistivity", 97.0)).is_err());
        assert!(observation.push(Reading::of("*", 97.0)).is_err());
    }

    #[test]
    fn what_breaks_the_contract_is_named() {
        let cases = [
            (Reading::of("pressure", 1.0), "not declared in `about()`, which names temperature, count"),
            (Reading::of("temperature", f64::NAN), "the value is NaN"),
            (Reading::of("temperature", 1.0).uncertainty(-0.1), "the uncertainty is -0.1"),
            (Reading::of("temperature", 1.0).uncertainty(f64::INFINITY), "the uncertainty is inf"),
            (Reading::of("temperature", 1.0).confidence(1.5), "the confidence is 1.5"),
            (Reading::of("temperature", 1.0).confidence(f64::NAN), "the confidence is NaN"),
            (Reading::of("temperature", 1.0).attribute("", 1), "between 1 and 64 characters"),
            (Reading::of("temperature", 1.0).attribute("x", f64::NAN), "the attribute `x` is not finite"),
            (
                (0..33).fold(Reading::of("count", 1), |reading, n| reading.attribute(format!("a{n}"), n)),
                "there are 33 attributes",
            ),
        ];
        for (reading, expected) in cases {
            let mut observation = empty();
            let error = observation.push(reading).unwrap_err().to_string();
            assert!(error.contains(expected), "{error:?} should contain {expected:?}");
            assert!(observation.is_empty());
        }
    }

    #[test]
    fn a_loss_travels_as_a_reading_of_text_with_its_span() {
        let mut observation = empty();
        observation.note_loss("temperature", 10, 20, "the cable was cut").unwrap();
        observation.note_loss("count", 30, 25, "the clock went back").unwrap();
        assert!(observation.note_loss("pressure", 10, 20, "not declared").is_err());
        assert!(observation.is_empty());
        assert_eq!((observation.losses()[1].from, observation.losses()[1].until), (30, 30));
        let expected = Reading::of("temperature", "the cable was cut")
            .unit("1")
            .attribute("inquisitor:lost-from", 10)
            .attribute("inquisitor:lost-until", 20);
        let (readings, _) = observation.into_parts();
        assert_eq!((readings.len(), &readings[0]), (2, &expected));
    }

    #[test]
    fn a_waveform_keeps_an_interval_below_a_nanosecond() {
        let series = Series::waveform("temperature", vec![0.0; 6], 100, 4e-10).unwrap();
        assert_eq!(series.times, [100, 100, 101, 101, 102, 102]);
        assert_eq!(series.attributes, [("sample_interval".to_owned(), Value::Number(4e-10))]);
        for interval in [0.0, -1.0, f64::NAN, f64::INFINITY, 1e30] {
            assert!(Series::waveform("temperature", vec![0.0; 2], 0, interval).is_err(), "{interval}");
        }
    }

    #[test]
    fn a_series_has_lists_of_one_length() {
        let mut observation = empty();
        observation
            .push_series(Series::of("temperature", vec![1.0, 2.0]).times(vec![10, 20]).uncertainty(0.5))
            .unwrap();
        observation.push_series(Series::of("temperature", Vec::new())).unwrap();
        assert_eq!((observation.len(), observation.series().len()), (2, 1));

        let short =
            observation.push_series(Series::of("temperature", vec![1.0, 2.0]).times(vec![10])).unwrap_err();
        assert!(short.problem.contains("1 times for 2 values"), "{short}");
        let uneven = Series::of("temperature", vec![1.0, 2.0, 3.0]).uncertainties(vec![0.1, 0.2]);
        let uneven = observation.push_series(uneven).unwrap_err();
        assert!(uneven.problem.contains("2 uncertainties for 3 values"), "{uneven}");
        let infinite =
            observation.push_series(Series::of("temperature", vec![1.0, f64::INFINITY])).unwrap_err();
        assert!(infinite.problem.contains("value 1 of the series is inf"), "{infinite}");
    }
}
