//! `mqtt`: reads what is published on a broker's topics while the instrument listens.
//!
//! `parameters` defines the options of the manifest, `broker` talks to the broker, and this file interprets messages.
//! One thing to know about MQTT: a broker stores the last message of a topic if its publisher asks for that, and does
//! not say how old it is.

#![deny(missing_docs, unsafe_code)]

mod broker;
mod parameters;
#[cfg(test)]
mod tests;

use std::cell::LazyCell;
use std::time::Duration;

use inquisitor_payload::LastMeasured;
use inquisitor_sdk::{
    ANY_QUANTITY, About, Capability, Context, Error, Instrument, NoParameters, Observation, Reading, log,
};
use serde_json::Value as Json;

use broker::{Broker, Message};
use parameters::{Parameters, Topic, seconds};

/// Most messages of one observation. If a broker never stops sending, the observation ends here.
const MAX_MESSAGES: usize = 50_000;

struct Mqtt {
    parameters: Parameters,
    /// The connection of the round before, and when that ended, in nanoseconds since the Unix epoch.
    kept: Option<(Broker, i64)>,
}

/// The result for a topic in one observation.
#[derive(Clone, Default)]
struct Heard {
    readings: u32,
    /// Why the last message gave no reading.
    problem: Option<String>,
    /// The same for one that may have had a number.
    unread: Option<String>,
    /// The same for a retained message. It matters only if nothing else came.
    retained: Option<String>,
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
        Ok(Self { parameters, kept: None })
    }

    fn observe(&mut self, _step: NoParameters, context: &Context) -> Result<Observation, Error> {
        let window = seconds(self.parameters.window);
        check_window(window, context)?;
        let kept = context.load_state().and_then(|state| serde_json::from_slice(&state).ok());
        let mut seen: LastMeasured = kept.unwrap_or_default();
        let mut heard = vec![Heard::default(); self.parameters.topics.len()];
        let mut observation = context.observation();
        let (waiting, time, broker) = self.resume(context);
        let was_kept = broker.is_some();
        let mut take = |heard: &mut [Heard], message: &Message, time: i64| {
            let document = LazyCell::new(|| document(message));
            let topics = self.parameters.topics.iter().zip(heard);
            for (topic, heard) in topics.filter(|(topic, _)| topic.matches(&message.topic)) {
                match reading(topic, message, &document, time) {
                    Ok(reading) => {
                        heard.readings += 1;
                        // A retained message is sent again with each subscription, also one that was heard when it was new.
                        let is_new = topic.time.is_none()
                            || seen.is_new(&format!("{} {}", message.topic, topic.value), &reading);
                        if is_new || !message.retained {
                            observation.push(reading)?;
                        }
                    }
                    Err(why) if message.retained => heard.retained = Some(why),
                    Err(why) => {
                        if topic.place().may_hide_number(&document) {
                            heard.unread = Some(why.clone());
                        }
                        heard.problem = Some(why);
                    }
                }
            }
            Ok::<_, Error>(())
        };
        for message in &waiting {
            take(&mut heard, message, time)?;
        }
        let listen = || {
            let mut broker = broker.map_or_else(|| self.connect(context), Ok)?;
            let end = context.monotonic() + window;
            for _ in 0..MAX_MESSAGES {
                let left = end.saturating_sub(context.monotonic());
                let next = if self.is_enough(&heard) { None } else { broker.next(left)? };
                let Some(message) = next else { return Ok(Some(broker)) };
                take(&mut heard, &message, context.now())?;
            }
            let why = format!("stopped listening after {MAX_MESSAGES} messages; ask for fewer topics");
            log::warn!("{why}");
            heard.iter_mut().for_each(|heard| heard.unread = Some(why.clone()));
            Ok::<_, Error>(None)
        };
        match listen() {
            Ok(broker) => {
                self.kept = broker.filter(|broker| !broker.is_broken).map(|broker| (broker, context.now()))
            }
            // What came between the rounds counts, also if the broker has gone since.
            Err(error) if !waiting.is_empty() => log::warn!("stopped listening: {error}"),
            Err(error) => return Err(error),
        }
        // A failed round would close the connection, and a rare message would be missed.
        let only_waits = was_kept && self.kept.is_some() && heard.iter().all(|heard| heard.problem.is_none());
        if let Err(silence) = self.tell_silence(&heard)
            && !only_waits
        {
            return Err(silence);
        }
        for (topic, heard) in self.parameters.topics.iter().zip(&heard) {
            if let Some(why) = &heard.unread {
                observation.note_unread(&topic.quantity, why)?;
            }
        }
        context.store_state(&serde_json::to_vec(&seen)?)?;
        Ok(observation)
    }
}

impl Mqtt {
    fn connect(&self, context: &Context) -> Result<Broker, Error> {
        let mut broker = Broker::connect(&self.parameters, context)?;
        broker.subscribe(&self.parameters)?;
        Ok(broker)
    }

    /// The messages that came since the round before, their time, and the connection if it still works. Nobody noted when
    /// each of them came, so they get the time at which they are read. Invented times would hide a silence.
    fn resume(&mut self, context: &Context) -> (Vec<Message>, i64, Option<Broker>) {
        let Some((mut broker, since)) = self.kept.take() else { return (Vec::new(), 0, None) };
        let waiting = broker.resume(&self.parameters, MAX_MESSAGES);
        if broker.is_broken {
            log::warn!("the connection broke since the last round, so messages may be missing");
            return (waiting, since, None);
        }
        (waiting, context.now(), Some(broker))
    }

    fn is_enough(&self, heard: &[Heard]) -> bool {
        let Some(enough) = self.parameters.stop_after else { return false };
        heard.iter().all(|heard| heard.readings >= enough)
    }

    /// Log the topics that gave no reading.
    ///
    /// # Errors
    /// If no topic gave a reading.
    fn tell_silence(&self, heard: &[Heard]) -> Result<(), Error> {
        let mut silent = Vec::new();
        for (topic, heard) in self.parameters.topics.iter().zip(heard) {
            let why = match &heard.problem {
                Some(problem) => problem.clone(),
                None if heard.readings == 0 => heard.retained.clone().unwrap_or_else(|| {
                    format!("nothing came on `{}` within {} s", topic.topic, self.parameters.window)
                }),
                None => continue,
            };
            log::warn!("no reading of {}: {why}", topic.quantity);
            silent.push(why);
        }
        if heard.iter().any(|heard| heard.readings > 0) {
            return Ok(());
        }
        silent.truncate(5);
        Err(Error::unavailable(format!("{}: {}", self.parameters.address, silent.join("; "))))
    }
}

/// Refuse to listen for longer than the call may last: it would end without any reading.
fn check_window(window: Duration, context: &Context) -> Result<(), Error> {
    let Some(deadline) = context.facts().deadline else { return Ok(()) };
    let left = Duration::from_nanos(u64::try_from(deadline.saturating_sub(context.now())).unwrap_or(0));
    if window < left {
        return Ok(());
    }
    let message = format!(
        "is {} s, and a call may take {} s; listen for less, or write `limits: {{ wall: {}s }}`",
        window.as_secs_f64(),
        left.as_secs(),
        window.as_secs() + 10
    );
    Err(Error::invalid("/window", message))
}

/// A message as JSON, or else as text.
fn document(message: &Message) -> Json {
    serde_json::from_slice(&inquisitor_loose_json::strict(&message.payload))
        .unwrap_or_else(|_| Json::String(String::from_utf8_lossy(&message.payload).into_owned()))
}

fn reading(topic: &Topic, message: &Message, document: &Json, now: i64) -> Result<Reading, String> {
    let mut reading =
        topic.place().read(document).map_err(|why| format!("the message on `{}`: {why}", message.topic))?;
    if reading.time.is_none() {
        if message.retained && !topic.retained_is_current {
            return Err(format!(
                "`{}` has only a retained message, which may be of any age; name the time in it, as `time: /at`, or write \
                 `retained_is_current: true` where each change is published",
                message.topic
            ));
        }
        reading.time = Some(now);
    }
    reading = reading.attribute("topic", message.topic.as_str());
    Ok(if message.retained { reading.attribute("retained", true) } else { reading })
}

inquisitor_sdk::export!(Mqtt);
