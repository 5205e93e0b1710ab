//! `scpi`: a meter, a power supply or any other device that speaks SCPI (IEEE 488.2) over a raw TCP socket.
//!
//! It identifies the device, sends the queries of the manifest, and reads the device's error queue before it trusts
//! the answers. `parameters` defines the options of the manifest, `meter` talks to the device.

#![deny(missing_docs, unsafe_code)]

mod meter;
mod parameters;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use inquisitor_payload::{OVERLOAD, overload};
use inquisitor_sdk::{
    ANY_QUANTITY, About, Calibration, Capability, Context, Error, Instrument, Observation, Reading, log,
};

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

    /// Identify the device, which also shows that it is there.
    fn calibrate(&mut self, context: &Context) -> Result<Calibration, Error> {
        let meter = Meter::ready(self.meter.take(), &self.parameters, context)?;
        let calibration = Calibration::default().attribute("identification", meter.identification.as_str());
        self.meter = Some(meter);
        Ok(calibration)
    }

    fn observe(&mut self, step: Step, context: &Context) -> Result<Observation, Error> {
        check_queries(&step.queries)?;
        let queries = if step.queries.is_empty() { &self.parameters.queries } else { &step.queries };
        if queries.is_empty() {
            let message =
                "ask for nothing: write `queries: [{ ask: \"MEAS:VOLT:DC?\", quantity: voltage, unit: V }]`";
            return Err(Error::invalid("/queries", message));
        }
        // Take the connection out. If something fails, it is dropped, and late answers with it.
        let mut meter = Meter::ready(self.meter.take(), &self.parameters, context)?;
        meter.command(&step.commands)?;
        let mut observation = context.observation();
        let mut missing = BTreeMap::new();
        for query in queries {
            let answer = meter.ask(&query.ask)?;
            for reading in readings(query, &answer, context.now())? {
                match reading {
                    Ok(reading) => {
                        let reading = reading.attribute("identification", meter.identification.as_str());
                        observation.push(reading)?;
                    }
                    Err(why) => {
                        log::warn!("no reading of {}: {why}", query.quantity);
                        missing.entry(&query.quantity).or_insert(why);
                    }
                }
            }
        }
        if let Err(error) = meter.check_errors() {
            return overloads(&observation, error, context);
        }
        self.meter = Some(meter);
        for (quantity, why) in &missing {
            observation.note_unread(quantity, why)?;
        }
        match missing.into_values().next() {
            Some(why) if observation.is_empty() => Err(Error::failed(why)),
            _ => Ok(observation),
        }
    }
}

/// The overloads of an observation about which the meter reports an error. Many meters report one with each overload.
///
/// # Errors
/// That error, if there is no overload.
fn overloads(observation: &Observation, error: Error, context: &Context) -> Result<Observation, Error> {
    let mut overloads = context.observation();
    for reading in
        observation.readings().iter().filter(|one| one.value.as_f64().map(f64::abs) == Some(OVERLOAD))
    {
        overloads.push(reading.clone())?;
    }
    if overloads.is_empty() {
        return Err(error);
    }
    log::warn!("only the overloads are kept: {error}");
    Ok(overloads)
}

/// The readings in an answer: one number, or several separated by commas.
///
/// # Errors
/// If there are several values and the query does not say which one is meant. The others may be of another quantity,
/// such as a current or a time.
fn readings<'a>(
    query: &'a Query,
    answer: &'a str,
    time: i64,
) -> Result<impl Iterator<Item = Result<Reading, String>> + 'a, Error> {
    let values = answer.split(',').count();
    let wanted = match query.field {
        Some(field) if (1..=values).contains(&field) => field..=field,
        None if query.all || values == 1 => 1..=values,
        _ => {
            let (ask, quantity) = (&query.ask, &query.quantity);
            return Err(Error::failed(format!(
                "`{ask}` was answered with {values} values, `{}`; say which one is the {quantity}, as `field: 1`, or `all: true` where \
                 each is",
                answer.trim().chars().take(100).collect::<String>()
            )));
        }
    };
    let chosen = answer.split(',').skip(wanted.start() - 1).take(wanted.count());
    Ok(chosen.map(move |text| {
        let value = number(without_unit(text, &query.unit))
            .map_err(|why| format!("`{}` was answered with {why}", query.ask))?;
        let mut reading = Reading::of(query.quantity.as_str(), value).unit(query.unit.as_str()).at(time);
        reading.uncertainty = query.accuracy.and_then(|accuracy| accuracy.uncertainty(value));
        Ok(reading)
    }))
}

/// Some devices write the unit behind the number, as `5.0012 V`. Only the one that the manifest says is understood.
fn without_unit<'a>(text: &'a str, unit: &str) -> &'a str {
    let is_name = unit.starts_with(|first: char| !first.is_ascii_digit());
    text.trim().strip_suffix(unit).filter(|_| is_name).unwrap_or(text)
}

/// Parses an SCPI number. 9.9E37 stands for infinity, which means an overload, and 9.91E37 for "not a number"
/// (SCPI-1999, volume 1, 7.2.1.4 and 7.2.1.5). An overload is passed on: the host knows the number, and must learn that the
/// value was large.
fn number(text: &str) -> Result<f64, String> {
    let text = text.trim();
    match text.parse::<f64>() {
        Ok(value) if value.abs() == 9.91e37 || value.is_nan() => Err(format!("`{text}`, which is no number")),
        Ok(value) if value.abs() >= OVERLOAD => Ok(OVERLOAD.copysign(value)),
        Ok(value) => Ok(value),
        Err(_) => overload(text)
            .ok_or_else(|| format!("`{}`, which is no number", text.chars().take(100).collect::<String>())),
    }
}

inquisitor_sdk::export!(Scpi);
