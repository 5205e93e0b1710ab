//! Collects the readings of one step.

use std::collections::BTreeSet;

use inquisitor_columns::notes::FAULTY;
use inquisitor_payload::OVERLOAD;
use inquisitor_sdk::{Channel, Context, Error, Observation, Poll, Reading, Series};

use crate::meter::Meter;
use crate::parameters::{Parameters, Query};
use crate::{answer, neighbours};

pub(crate) struct Collector<'a> {
    parameters: &'a Parameters,
    context: &'a Context,
    poll: Poll,
    /// When the step's first waveform was asked for. All its waveforms end then, so that the samples of two channels
    /// have the same times.
    waveforms_end: Option<i64>,
}

impl<'a> Collector<'a> {
    pub(crate) fn new(parameters: &'a Parameters, context: &'a Context) -> Self {
        Self { parameters, context, poll: Poll::new(context), waveforms_end: None }
    }

    /// Ask a query, and keep its readings.
    pub(crate) fn ask(&mut self, query: &Query, channel: &Channel, meter: &mut Meter) -> Result<(), Error> {
        let context = self.context;
        if let Some(waveform) = &query.waveform {
            let end = *self.waveforms_end.get_or_insert_with(|| context.now());
            let series = waveform.read(query, end, meter, context)?;
            let series = series.attribute("identification", meter.identification.as_str());
            return self.poll.add_series(channel, series);
        }
        let answer = meter.measure(&query.ask, context)?;
        let time = context.now();
        let neighbours = neighbours::read(query, &answer, meter, context)?;
        let mut add = |reading: Result<Reading, String>| {
            let reading =
                reading.map(|reading| reading.attribute("identification", meter.identification.as_str()));
            self.poll.add(channel, reading.map_err(Error::failed))
        };
        if query.text {
            return add(answer::text(query, &answer, &neighbours).map(|reading| reading.at(time)));
        }
        answer::readings(query, &self.parameters.units, &answer, &neighbours, time)?.try_for_each(add)
    }

    /// The observation of a step whose queries were all answered.
    ///
    /// # Errors
    /// If the answers have no value.
    pub(crate) fn finish(self) -> Result<Observation, Error> {
        self.poll.finish()
    }

    pub(crate) fn has_readings(&self) -> bool {
        !self.poll.observation().is_empty()
    }

    pub(crate) fn has_overload(&self) -> bool {
        let observation = self.poll.observation();
        observation.readings().iter().any(is_overload)
            || observation.series().iter().any(|series| first_overload(series).is_some())
    }

    /// Marks the readings as faulty and their true values as lost, because the device may have had the wrong settings.
    /// Such a reading confirms nothing, but counts if it is beyond a limit.
    pub(crate) fn distrust(&mut self, error: &Error) -> Result<(), Error> {
        let observation = self.poll.observation_mut();
        let (readings, series) = observation.take_readings();
        let mut lost = BTreeSet::new();
        for reading in readings {
            if is_overload(&reading) {
                observation.push(reading)?;
            } else if reading.value.as_f64().is_some() {
                lost.insert(reading.quantity.clone());
                observation.push(reading.attribute(FAULTY, true))?;
            } else {
                // A text is beyond no limit, and no later step may use it.
                observation.push(reading.confidence(0.0))?;
            }
        }
        for series in series {
            lost.insert(series.quantity.clone());
            observation.push_series(series.attribute(FAULTY, true))?;
        }
        let now = self.context.now();
        for quantity in lost {
            observation.note_loss(&quantity, now, now, error.message())?;
        }
        Ok(())
    }

    /// Drops all readings but overloads, which are bad news whichever query they answer.
    pub(crate) fn keep_only_overloads(&mut self) -> Result<(), Error> {
        let observation = self.poll.observation_mut();
        let (readings, series) = observation.take_readings();
        for overload in
            readings.into_iter().filter(is_overload).chain(series.iter().filter_map(first_overload))
        {
            observation.push(overload)?;
        }
        Ok(())
    }
}

fn is_overload(reading: &Reading) -> bool {
    reading.value.as_f64().is_some_and(|value| value.abs() == OVERLOAD)
}

/// Returns the first sample that is an overload, as a single reading.
fn first_overload(series: &Series) -> Option<Reading> {
    let index = series.values.iter().position(|value| value.abs() == OVERLOAD)?;
    let mut reading = Reading::of(series.quantity.as_str(), series.values[index]);
    // The sample keeps its channel, but is no waveform.
    reading.attributes.clone_from(&series.attributes);
    reading.attributes.retain(|(name, _)| name != "sample_interval");
    Some(reading.unit(series.unit.as_str()).at(series.times[index]))
}
