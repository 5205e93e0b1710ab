//! Conversions between the WIT world's types and the host's own types. They are written by hand, so that the
//! world can change without affecting the host's types.

use std::collections::BTreeMap;

use inquisitor_model::reading::{Observation, Reading, Series, Value};
use inquisitor_model::reserved::Reserved;
use inquisitor_values::text::escape;
use inquisitor_values::{Failure, TimeSpan, Timestamp};

use super::bindings::exports::inquisitor::instrument::metadata;
use super::bindings::inquisitor::instrument::types;
use crate::contract;
use crate::description::{Capability, Description, Lifecycle, Quantity};
use crate::inspect::Inspection;

/// The maximum total size of all texts in a description. The host keeps the descriptions of all plugins in
/// memory.
const MAX_DESCRIPTION: usize = 256 << 10;
/// The maximum number of readings outside of series, regardless of the limit on all readings. Each takes a
/// few hundred bytes of the host's memory.
const MAX_SINGLE_READINGS: u64 = 1_000_000;
/// The maximum length of a guest's error message, in bytes.
const MAX_MESSAGE: usize = 4 << 10;

pub(super) fn error(error: types::Error) -> Failure {
    let text = |text: &str| escape(text, MAX_MESSAGE);
    match error {
        types::Error::InvalidParameters(wrong) => {
            Failure::InvalidParameters { pointer: text(&wrong.pointer), message: text(&wrong.message) }
        }
        types::Error::Unavailable(what) => Failure::Unavailable {
            message: text(&what.message),
            retry_after: what.retry_after.map(TimeSpan::from_nanos),
        },
        types::Error::Failed(message) => Failure::Failed { message: text(&message) },
    }
}

/// Removes the last single reading if it reports an error, and returns that error. Contract 1.0 has no result with both
/// readings and an error.
pub(super) fn take_failure(observation: &mut Observation) -> Option<Failure> {
    let last = observation.readings.last()?;
    let Value::Text(message) = &last.value else { return None };
    let mut failure = Reserved(&last.attributes).failure(message)?;
    for text in failure.texts() {
        *text = escape(text, MAX_MESSAGE);
    }
    observation.readings.pop();
    Some(failure)
}

fn value(value: types::Value) -> Value {
    match value {
        types::Value::Number(number) => Value::Number(number),
        types::Value::Integer(integer) => Value::Integer(integer),
        types::Value::Text(text) => Value::Text(text),
        types::Value::Boolean(boolean) => Value::Boolean(boolean),
        types::Value::Bytes(bytes) => Value::Bytes(bytes),
    }
}

/// Converts a list of attributes into a map by name. `owner` describes the item that they belong to, for
/// error messages.
pub(super) fn attributes(
    list: Vec<types::Attribute>,
    owner: impl Fn() -> String,
) -> Result<BTreeMap<String, Value>, Failure> {
    if list.len() > contract::MAX_ATTRIBUTES {
        let message =
            format!("{} has {} attributes, {} are allowed", owner(), list.len(), contract::MAX_ATTRIBUTES);
        return Err(Failure::ContractViolation { message });
    }
    let mut map = BTreeMap::new();
    for attribute in list {
        contract::check_attribute(&attribute.name)
            .map_err(|wrong| Failure::ContractViolation { message: format!("{}: {wrong}", owner()) })?;
        let value = value(attribute.value);
        if let Value::Number(number) = value
            && !number.is_finite()
        {
            let message =
                format!("{}: attribute `{}` is {number}, not a finite number", owner(), attribute.name);
            return Err(Failure::ContractViolation { message });
        }
        if map.contains_key(&attribute.name) {
            let message = format!("{}: attribute `{}` comes twice", owner(), attribute.name);
            return Err(Failure::ContractViolation { message });
        }
        map.insert(attribute.name, value);
    }
    Ok(map)
}

/// Converts a guest's observation into the host's type. The columns are moved rather than copied.
pub(super) fn observation(observation: types::Observation, limit: u64) -> Result<Observation, Failure> {
    let singles = observation.readings.len() as u64;
    let count = singles + observation.series.iter().map(|series| series.values.len() as u64).sum::<u64>();
    contract::check_limit("readings", count, limit)?;
    contract::check_limit("single readings", singles, MAX_SINGLE_READINGS)?;
    let mut readings = Vec::with_capacity(observation.readings.len());
    for (index, reading) in observation.readings.into_iter().enumerate() {
        let attributes = if reading.attributes.is_empty() {
            BTreeMap::new()
        } else {
            attributes(reading.attributes, || format!("reading {index}"))?
        };
        readings.push(Reading {
            quantity: reading.quantity,
            value: value(reading.value),
            unit: reading.unit,
            uncertainty: reading.uncertainty,
            confidence: reading.confidence,
            time: reading.time.map(Timestamp::from_nanos),
            attributes,
        });
    }
    let mut columns = Vec::with_capacity(observation.series.len());
    for (index, series) in observation.series.into_iter().enumerate() {
        columns.push(Series {
            quantity: series.quantity,
            unit: series.unit,
            times: series.times.into_iter().map(Timestamp::from_nanos).collect(),
            values: series.values,
            uncertainties: series.uncertainties,
            confidence: series.confidence,
            attributes: attributes(series.attributes, || format!("series {index}"))?,
        });
    }
    Ok(Observation { readings, series: columns })
}

/// Converts and checks a description.
///
/// # Errors
/// Returns the problem, with a hint on how to fix it.
pub(super) fn description(told: metadata::Description, found: &Inspection) -> Result<Description, String> {
    let of_quantities =
        told.quantities.iter().map(|one| one.name.len() + one.unit.len() + one.description.len());
    let bytes = told.parameters_schema.len()
        + told.step_parameters_schema.len()
        + told.summary.len()
        + told.aliases.iter().map(String::len).sum::<usize>()
        + of_quantities.sum::<usize>();
    if bytes > MAX_DESCRIPTION {
        return Err(format!("the description has {bytes} bytes, and may have {MAX_DESCRIPTION}"));
    }
    let mut imports = found.imports.clone();
    imports.sort();
    let description = Description {
        parameters_schema: contract::schema("parameters-schema", &told.parameters_schema)?,
        step_parameters_schema: contract::schema("step-parameters-schema", &told.step_parameters_schema)?,
        name: told.name,
        version: told.version,
        summary: told.summary,
        aliases: told.aliases,
        quantities: told
            .quantities
            .into_iter()
            .map(|quantity| Quantity {
                name: quantity.name,
                unit: quantity.unit,
                description: quantity.description,
            })
            .collect(),
        capabilities: told
            .capabilities
            .into_iter()
            .map(|capability| match capability {
                metadata::Capability::Http(target) => Capability::Http(target),
                metadata::Capability::Tcp(target) => Capability::Tcp(target),
                metadata::Capability::ReadFiles(target) => Capability::ReadFiles(target),
                metadata::Capability::WriteFiles(target) => Capability::WriteFiles(target),
            })
            .collect(),
        lifecycle: Lifecycle {
            calibrate: told.lifecycle.contains(metadata::Lifecycle::CALIBRATE),
            checkpoint: told.lifecycle.contains(metadata::Lifecycle::CHECKPOINT),
        },
        minimum_memory: found.minimum_memory,
        minimum_table_elements: found.minimum_table_elements,
        imports,
    };
    contract::check_description(&description)?;
    Ok(description)
}
