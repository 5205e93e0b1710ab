//! `scpi`: a meter, a power supply or any other device that speaks SCPI (IEEE 488.2) over a raw TCP socket or a
//! serial port.
//!
//! It identifies the device, sends the queries of the manifest, and reads the device's error queue before it trusts
//! the answers. `parameters` defines the options of the manifest, `meter` talks to the device, and `collect`
//! gathers the readings of a step. `answer`, `block`, `waveform` and `error_queue` parse what the device sends.
//! `cleanup` sends the commands of a cleanup step.

#![deny(missing_docs, unsafe_code)]

mod answer;
mod block;
mod cleanup;
mod collect;
mod error_queue;
mod meter;
mod neighbours;
mod parameters;
#[cfg(test)]
mod tests;
mod waveform;

use inquisitor_sdk::{
    ANY_QUANTITY, About, Calibration, Capability, Channel, Context, Error, Instrument, Observation, log,
};

use collect::Collector;
use meter::Meter;
use parameters::{Parameters, Query, Step, check_queries};

struct Scpi {
    parameters: Parameters,
    /// Kept open between calls.
    meter: Option<Meter>,
}

impl Instrument for Scpi {
    type Parameters = Parameters;
    type Step = Step;

    fn about() -> About {
        About::new("scpi")
            .quantity(ANY_QUANTITY, "1", "What the queries ask for")
            .capability(Capability::Tcp("*".to_owned()))
            .calibrates()
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        parameters.check()?;
        Ok(Self { parameters, meter: None })
    }

    /// Identify the device, which also shows that it is there. A cleanup must not depend on that.
    fn calibrate(&mut self, context: &Context) -> Result<Calibration, Error> {
        if self.parameters.is_cleanup {
            return Ok(Calibration::default());
        }
        let meter = Meter::ready(self.meter.take(), &self.parameters, context)?;
        let calibration = Calibration::default().attribute("identification", meter.identification.as_str());
        self.meter = Some(meter);
        Ok(calibration)
    }

    fn observe(&mut self, step: Step, context: &Context) -> Result<Observation, Error> {
        if self.parameters.is_cleanup && !step.commands.is_empty() {
            let meter = cleanup::send(&step.commands, &self.parameters, context)?;
            if step.queries.is_empty() {
                return Ok(context.observation());
            }
            check_queries(&step.queries)?;
            return self.read(meter, &step.queries, context).map(|(observation, _)| observation);
        }
        check_queries(&step.queries)?;
        let queries = if step.queries.is_empty() { &self.parameters.queries } else { &step.queries };
        if queries.is_empty() && step.commands.is_empty() {
            let message =
                "ask for nothing: write `queries: [{ ask: \"MEAS:VOLT:DC?\", quantity: voltage, unit: V }]`";
            return Err(Error::invalid("/queries", message));
        }
        // Take the connection out. If something fails, it is dropped, and late answers with it.
        let mut meter = Meter::ready(self.meter.take(), &self.parameters, context)?;
        meter.needs_setup = self.parameters.is_procedure;
        meter.command(&step.commands, &self.parameters, context)?;
        // The readings are kept even if the last check is never answered, so a rejected command must be known before them.
        if !self.parameters.is_procedure && !step.commands.is_empty() && !queries.is_empty() {
            meter.check_errors(context)?;
        }
        let (observation, meter) = self.read(meter, queries, context)?;
        self.meter = meter;
        Ok(observation)
    }

    fn checkpoint(&mut self, _context: &Context) -> Result<Vec<u8>, Error> {
        self.meter
            .as_mut()
            .and_then(Meter::checkpoint)
            .ok_or_else(|| Error::failed("the connection is not idle"))
    }

    fn restore(&mut self, checkpoint: &[u8], context: &Context) -> Result<(), Error> {
        self.meter = Some(Meter::restore(checkpoint, &self.parameters, context)?);
        Ok(())
    }
}

impl Scpi {
    /// Ask the queries and check the error queue. Returns the meter too, if it can be used again.
    ///
    /// After an error, the host gets the readings that the collector still has.
    fn read(
        &self,
        mut meter: Meter,
        queries: &[Query],
        context: &Context,
    ) -> Result<(Observation, Option<Meter>), Error> {
        let mut collector = Collector::new(&self.parameters, context);
        let channels = Channel::all(queries.iter().map(|query| (query.quantity(), query.name())));
        let asked = queries
            .iter()
            .zip(&channels)
            .try_for_each(|(query, channel)| collector.ask(query, channel, &mut meter));
        let failure = match asked {
            Ok(()) => None,
            // An answer that cannot be used casts doubt on those before it, so the checks below still apply to them.
            Err(error @ Error::Failed { .. }) if collector.has_readings() => Some(error),
            Err(error) => return Err(error),
        };
        match (meter.reported_errors(context), failure) {
            (Ok(None), None) => Ok((collector.finish()?, Some(meter))),
            (Ok(Some(error)), failure) => {
                collector.distrust(&error)?;
                // Many meters report an error with each overload, which is then the result of the step.
                if failure.is_none() && collector.has_overload() {
                    log::warn!("only the overloads are trusted: {error}");
                    return Ok((collector.finish()?, None));
                }
                Err(failure.unwrap_or(error))
            }
            (Err(error @ Error::Unavailable { .. }), None) | (Ok(None), Some(error)) => Err(error),
            (Err(error), failure) => {
                // The answers may belong to other queries.
                collector.keep_only_overloads()?;
                Err(failure.unwrap_or(error))
            }
        }
    }
}

inquisitor_sdk::export!(Scpi);
