//! Collects the readings of one step.

use std::collections::BTreeMap;

use inquisitor_payload::OVERLOAD;
use inquisitor_sdk::{Context, Error, Observation, Reading, log};

use crate::answer;
use crate::meter::Meter;
use crate::parameters::{Parameters, Query};

pub(crate) struct Collector<'a> {
    parameters: &'a Parameters,
    context: &'a Context,
    observation: Observation,
    /// For each quantity, the first reason why a value gave no reading.
    missing: BTreeMap<&'a str, String>,
    /// When the step's first waveform was asked for. All its waveforms end then, so that the samples of two channels
    /// have the same times.
    waveforms_end: Option<i64>,
}

impl<'a> Collector<'a> {
    pub(crate) fn new(parameters: &'a Parameters, context: &'a Context) -> Self {
        let observation = context.observation();
        Self { parameters, context, observation, missing: BTreeMap::new(), waveforms_end: None }
    }

    /// Ask a query, and keep its readings.
    pub(crate) fn ask(&mut self, query: &'a Query, meter: &mut Meter) -> Result<(), Error> {
        let context = self.context;
        if let Some(waveform) = &query.waveform {
            let end = *self.waveforms_end.get_or_insert_with(|| context.now());
            let series = waveform.read(query, end, meter, context)?;
            let series = series.attribute("identification", meter.identification.as_str());
            return Ok(self.observation.push_series(series)?);
        }
        let answer = meter.measure(&query.ask, context)?;
        for reading in answer::readings(query, &self.parameters.units, &answer, context.now())? {
            match reading {
                Ok(reading) => {
                    let reading = reading.attribute("identification", meter.identification.as_str());
                    self.observation.push(reading)?;
                }
                Err(why) if !self.missing.contains_key(query.quantity.as_str()) => {
                    log::warn!("no reading of {}: {why}", query.quantity);
                    self.missing.insert(&query.quantity, why);
                }
                Err(_) => {}
            }
        }
        Ok(())
    }

    /// The observation of a step in which the device reported no error.
    ///
    /// # Errors
    /// If the queries were answered, but with no value.
    pub(crate) fn finish(mut self) -> Result<Observation, Error> {
        for (quantity, why) in &self.missing {
            self.observation.note_unread(quantity, why)?;
        }
        match self.missing.into_values().next() {
            Some(why) if self.observation.is_empty() => Err(Error::failed(why)),
            _ => Ok(self.observation),
        }
    }

    /// The overloads of a step that ends with an error. Many meters report an error with each overload.
    ///
    /// # Errors
    /// That error, if there is no overload.
    pub(crate) fn overloads(self, error: Error) -> Result<Observation, Error> {
        let is_overload = |value: f64| value.abs() == OVERLOAD;
        let mut overloads = self.context.observation();
        for reading in self.observation.readings() {
            if reading.value.as_f64().is_some_and(is_overload) {
                overloads.push(reading.clone())?;
            }
        }
        for series in self.observation.series() {
            if let Some(index) = series.values.iter().copied().position(is_overload) {
                let reading = Reading::of(series.quantity.as_str(), series.values[index]);
                overloads.push(reading.unit(series.unit.as_str()).at(series.times[index]))?;
            }
        }
        if overloads.is_empty() {
            return Err(error);
        }
        log::warn!("only the overloads are kept: {error}");
        Ok(overloads)
    }
}
