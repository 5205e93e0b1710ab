//! The observation, which collects the readings and the losses of one call.
//!
//! [`Observation::push`] checks every reading against the contract. So a mistake is reported where it is made, not by
//! the host after the call.

mod salvage;

use std::rc::Rc;

pub(crate) use self::salvage::Salvage;
#[cfg(any(target_arch = "wasm32", test))]
use crate::error::Error;
use crate::reading::{
    ANY_QUANTITY, InvalidReading, Quantity, Reading, Series, Value, check_attributes, is_quantity_name,
};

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
///
/// If the call ends with an error, the host still gets the readings and the losses that were added before it.
#[derive(Debug, Clone, PartialEq)]
pub struct Observation {
    quantities: Rc<[Quantity]>,
    readings: Vec<Reading>,
    series: Vec<Series>,
    losses: Vec<Loss>,
    salvage: Salvage,
}

impl Drop for Observation {
    fn drop(&mut self) {
        let salvage = std::mem::take(&mut self.salvage);
        if salvage.is_wanted() && !(self.is_empty() && self.losses.is_empty()) {
            let empty = Self::new(Rc::clone(&self.quantities));
            salvage.add(std::mem::replace(self, empty));
        }
    }
}

impl Observation {
    pub(crate) fn new(quantities: Rc<[Quantity]>) -> Self {
        Self {
            quantities,
            readings: Vec::new(),
            series: Vec::new(),
            losses: Vec::new(),
            salvage: Salvage::default(),
        }
    }

    /// Like [`Self::new`], for an observation whose content outlives an error.
    pub(crate) fn salvaged_by(quantities: Rc<[Quantity]>, salvage: Salvage) -> Self {
        let mut observation = Self::new(quantities);
        observation.salvage = salvage;
        observation
    }

    fn append(&mut self, mut other: Self) {
        self.readings.append(&mut other.readings);
        self.series.append(&mut other.series);
        self.losses.append(&mut other.losses);
    }

    /// Removes the readings and the series, and returns them. Use it before you return an error which shows that they are
    /// wrong, as when an answer belonged to another request.
    pub fn take_readings(&mut self) -> (Vec<Reading>, Vec<Series>) {
        (std::mem::take(&mut self.readings), std::mem::take(&mut self.series))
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
    /// may consist of losses alone.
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
        self.readings.extend(self.losses.drain(..).map(Loss::into_reading));
        self.take_readings()
    }

    /// Like [`Self::into_parts`], for a call that has failed. Contract 1.0 has no result with both readings and an error, so the
    /// error travels as a last reading of text with reserved attributes.
    #[cfg(any(target_arch = "wasm32", test))]
    pub(crate) fn into_parts_with(self, error: Error) -> (Vec<Reading>, Vec<Series>) {
        const KIND: &str = "inquisitor:error";
        let (mut readings, series) = self.into_parts();
        let quantity =
            readings.first().map(|first| &first.quantity).or(series.first().map(|first| &first.quantity));
        let text = Reading::of(quantity.cloned().unwrap_or_default(), error.message()).unit("1");
        readings.push(match error {
            Error::InvalidParameters { pointer, .. } => {
                text.attribute(KIND, "invalid-parameters").attribute("inquisitor:pointer", pointer)
            }
            Error::Unavailable { retry_after: Some(wait), .. } => {
                let nanoseconds = i64::try_from(wait.as_nanos()).unwrap_or(i64::MAX);
                text.attribute(KIND, "unavailable").attribute("inquisitor:retry-after", nanoseconds)
            }
            Error::Unavailable { .. } => text.attribute(KIND, "unavailable"),
            Error::Failed { .. } => text.attribute(KIND, "failed"),
        });
        (readings, series)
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
    fn a_dropped_observation_travels_with_the_error_and_its_copy_does_not() {
        let salvage = Salvage::new();
        let mut observation = Observation::salvaged_by(Rc::clone(&empty().quantities), salvage.share());
        observation.push(Reading::of("temperature", 9.2)).unwrap();
        drop(observation.clone());
        drop(observation);
        let error = Error::unavailable("no answer").retry_after(std::time::Duration::from_nanos(7));
        let expected = Reading::of("temperature", "no answer")
            .unit("1")
            .attribute("inquisitor:error", "unavailable")
            .attribute("inquisitor:retry-after", 7);
        let (readings, _) = salvage.take().unwrap().into_parts_with(error);
        assert_eq!(readings, [Reading::of("temperature", 9.2).unit("Cel"), expected]);
        assert_eq!(salvage.take(), None);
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
