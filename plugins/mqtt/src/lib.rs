//! `mqtt`: readings of what is published on a broker's topics.
//!
//! The schema of the parameters asks the host to listen. The host passes a row for each value that it finds in a message, and this
//! plugin makes a reading, a missing reading or a loss of each row.

#![deny(missing_docs, unsafe_code)]

mod channels;
mod parameters;
#[cfg(test)]
mod tests;

use inquisitor_columns::notes::{self, FAULTY, NOT_BEFORE, Notes};
use inquisitor_payload::LastMeasured;
use inquisitor_sdk::{
    ANY_QUANTITY, About, Capability, Context, Error, Instrument, NoParameters, Observation, Reading,
    Selection, log,
};
use inquisitor_units::Word;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use channels::{Devices, Found};
use parameters::{Parameters, Topic, dotted};

/// The most readings of one step, so that they fit into a result. Further values are a loss.
const MAX_READINGS: usize = 100_000;
/// The most losses of one step that are reported one by one. Further ones are reported together.
const MAX_LOSSES: usize = 1000;

struct Mqtt(Parameters);

#[derive(Default, Serialize, Deserialize)]
struct State {
    #[serde(default, skip_serializing_if = "Devices::is_empty")]
    devices: Devices,
    /// Each of its keys has a space, so none is `devices`.
    #[serde(flatten)]
    seen: LastMeasured,
}

/// A value in a message.
struct Row<'a> {
    topic: &'a str,
    received: i64,
    is_retained: bool,
    value: Json,
    /// The JSON at the pointer `time`.
    measured: Json,
    notes: Notes,
}

impl Instrument for Mqtt {
    type Parameters = Parameters;
    type Step = NoParameters;

    fn about() -> About {
        About::new("mqtt")
            .quantity(ANY_QUANTITY, "1", "What is published on the topics")
            .capability(Capability::Tcp("*".to_owned()))
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        parameters.check()?;
        Ok(Self(parameters))
    }

    fn observe(&mut self, _step: NoParameters, context: &Context) -> Result<Observation, Error> {
        let state = context.load_state().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let mut state: State = state.unwrap_or_default();
        let mut observation = context.observation();
        let mut found = Vec::new();
        let mut is_heard = vec![false; self.0.topics.len()];
        // The quantity and the span of the values that are beyond the limits.
        let mut rest: Option<(&str, i64, i64)> = None;
        for batch in context.substrate().rows(&Selection::all())? {
            let batch = batch?;
            let (entries, topics) = (batch.i64_column("entry")?, batch.text_column("topic")?);
            let (received, retained) = (batch.time_column("received")?, batch.bool_column("retained")?);
            let (values, measured) = (batch.text_column("value")?, batch.text_column("measured")?);
            // A recorded call may lack this column.
            let notes = batch.text_column(notes::COLUMN).ok();
            for index in 0..batch.rows() {
                let notes = notes.as_ref().and_then(|notes| notes.get(index));
                let position = entries.get(index).and_then(|position| usize::try_from(*position).ok());
                let position = position.filter(|position| *position < is_heard.len());
                let (Some(position), Some(&received)) = (position, received.get(index)) else {
                    return Err(Error::failed("the host passed a row that belongs to no topic"));
                };
                let row = Row {
                    topic: topics.get(index).map_or("", String::as_str),
                    received,
                    is_retained: retained.get(index) == Some(&true),
                    value: json(values.get(index))?,
                    measured: json(measured.get(index))?,
                    notes: notes.map(|cell| Notes::read(cell)).unwrap_or_default(),
                };
                let entry = &self.0.topics[position];
                is_heard[position] = true;
                let time = time_of(entry, &row);
                match self.reading(entry, &row, *time.as_ref().unwrap_or(&received)) {
                    Ok(None) => {}
                    // It was published before the host listened, or it was lost when it was new.
                    Err(why) if row.is_retained => log::warn!("no reading of {}: {why}", entry.quantity),
                    Ok(Some(_))
                        if row.is_retained
                            && let Err(why) = &time =>
                    {
                        log::warn!("no reading of {}: {why}", entry.quantity);
                    }
                    Ok(Some(mut reading)) if found.len() < MAX_READINGS => {
                        // A retained message is sent again with each subscription, also one that was heard when it was new.
                        let is_new = entry.time.is_none()
                            || time.is_err()
                            || state.seen.is_new(&format!("{} {}", row.topic, entry.value), &reading);
                        if !is_new && row.is_retained {
                            continue;
                        }
                        let status = row.notes.fault(&dotted(&entry.value), |name| self.0.heeds(name));
                        let fault = status
                            .map(|status| format!("a message of `{}` has the status `{status}`", row.topic));
                        // Such a value confirms nothing, and still counts as bad news.
                        if let Some(why) = time.err().or(fault) {
                            reading = reading.attribute(FAULTY, true);
                            if !row.is_retained && observation.losses().len() < MAX_LOSSES {
                                observation.note_loss(&entry.quantity, received, received, &why)?;
                            }
                        }
                        found.push(Found { reading, entry, topic: row.topic.to_owned(), notes: row.notes });
                    }
                    Err(why) if observation.losses().len() < MAX_LOSSES => {
                        observation.note_loss(&entry.quantity, received, received, &why)?;
                    }
                    _ => rest = Some((&entry.quantity, rest.map_or(received, |(_, from, _)| from), received)),
                }
            }
        }
        for reading in state.devices.name(found, &self.0) {
            observation.push(reading)?;
        }
        if let Some((quantity, from, until)) = rest {
            let why = format!(
                "one step got more than {MAX_READINGS} values, or more than {MAX_LOSSES} that cannot be read; shorten `window` or \
                 `probeInterval`"
            );
            observation.note_loss(quantity, from, until, &why)?;
        }
        // Rounds without any message are usual, because sensors may publish less often.
        if is_heard.contains(&true) {
            for (entry, _) in self.0.topics.iter().zip(is_heard).filter(|(_, is_heard)| !is_heard) {
                log::warn!("no reading of {}: no message on `{}` had the value", entry.quantity, entry.topic);
            }
        }
        if context.store_state(&serde_json::to_vec(&state)?).is_err() {
            state.devices.keep_only_splits();
            context.store_state(&serde_json::to_vec(&state)?)?;
        }
        Ok(observation)
    }
}

impl Mqtt {
    /// The reading of a row, or `None` if the sensor says that it has none.
    fn reading(&self, entry: &Topic, row: &Row<'_>, time: i64) -> Result<Option<Reading>, String> {
        let is_missing =
            |text: &str| self.0.null_values.iter().any(|null| null.eq_ignore_ascii_case(text.trim()));
        if row.value.is_null() || row.value.as_str().is_some_and(is_missing) {
            return Ok(None);
        }
        let mut reading = match (entry.place().read(&row.value), row.value.as_str()) {
            (Ok(reading), _) => reading,
            (Err(_), Some(text)) if Word::of(text) == Some(Word::Placeholder) => return Ok(None),
            (Err(_), Some(text)) => {
                return Err(row.unreadable(&format!(
                    "`{text:.60}` is no number in {}; if it stands for a missing reading, list it in `null_values`",
                    entry.unit
                )));
            }
            (Err(_), None) => {
                return Err(row.unreadable(&format!("`{}` is a list or an object", entry.value)));
            }
        };
        reading.time = Some(time);
        reading = reading.attribute("topic", row.topic);
        if let Some(kept) = row.notes.kept.filter(|_| entry.time.is_none()) {
            reading = reading.attribute(NOT_BEFORE, kept.from);
        }
        Ok(Some(if row.is_retained { reading.attribute("retained", true) } else { reading }))
    }
}

impl Row<'_> {
    fn unreadable(&self, why: &str) -> String {
        format!("a message of `{}` cannot be read: {why}", self.topic)
    }
}

fn time_of(entry: &Topic, row: &Row<'_>) -> Result<i64, String> {
    let Some(pointer) = &entry.time else { return Ok(row.received) };
    inquisitor_payload::time(&row.measured).ok_or_else(|| {
        row.unreadable(&format!(
            "`{pointer}` is no time; times are RFC 3339, or numbers since 1970-01-01T00:00:00Z"
        ))
    })
}

fn json(cell: Option<&String>) -> Result<Json, Error> {
    Ok(cell.map_or(Ok(Json::Null), |text| serde_json::from_str(text))?)
}

inquisitor_sdk::export!(Mqtt);
