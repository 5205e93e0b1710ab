//! Collects the values of one poll, of which some may be missing.

use crate::channel::Channel;
use crate::context::Context;
use crate::error::Error;
use crate::observation::Observation;
use crate::reading::{Reading, Series};

/// The values of one poll. A value that is missing does not cost the others, and never lets them confirm a requirement alone.
///
/// ```
/// # use inquisitor_sdk::{Channel, Context, Error, Observation, Poll, Reading};
/// # fn observe(context: &Context) -> Result<Observation, Error> {
/// let channels = Channel::all([("temperature", "left".to_owned()), ("temperature", "right".to_owned())]);
/// let mut poll = Poll::new(context);
/// poll.add(&channels[0], Ok(Reading::of("temperature", 4.5)))?;
/// poll.add(&channels[1], Err(Error::failed("the probe is unplugged")))?;
/// poll.finish()
/// # }
/// ```
#[derive(Debug)]
pub struct Poll {
    observation: Observation,
    /// The first reason of each channel.
    missing: Vec<(Channel, Error)>,
}

impl Poll {
    /// A poll without values.
    pub fn new(context: &Context) -> Self {
        Self { observation: context.observation(), missing: Vec::new() }
    }

    /// Adds a reading of this channel, or the reason why there is none.
    ///
    /// # Errors
    /// As for [`Observation::push`].
    pub fn add(&mut self, channel: &Channel, reading: Result<Reading, Error>) -> Result<(), Error> {
        match reading {
            Ok(reading) => self.observation.push(channel.mark(reading))?,
            Err(_) if self.missing.iter().any(|(known, _)| known == channel) => {}
            Err(why) => self.missing.push((channel.clone(), why)),
        }
        Ok(())
    }

    /// Adds a series.
    ///
    /// # Errors
    /// As for [`Observation::push_series`].
    pub fn add_series(&mut self, channel: &Channel, series: Series) -> Result<(), Error> {
        Ok(self.observation.push_series(channel.mark_series(series))?)
    }

    /// The readings so far.
    pub fn observation(&self) -> &Observation {
        &self.observation
    }

    /// The readings so far, for changing them.
    pub fn observation_mut(&mut self) -> &mut Observation {
        &mut self.observation
    }

    /// The result of the step. Each missing value is logged.
    ///
    /// # Errors
    /// The first reason, if every value is missing.
    pub fn finish(mut self) -> Result<Observation, Error> {
        for (channel, why) in &self.missing {
            let quantity = channel.quantity();
            log::warn!("no reading of {quantity}: {}", why.message());
            // As in `Observation::note_unread`, the text keeps the other readings from confirming alone.
            if self.observation.has(quantity) {
                self.observation.push(channel.unread(why.message(), self.observation.readings()))?;
            }
        }
        match self.missing.into_iter().next() {
            Some((_, why)) if self.observation.is_empty() => Err(why),
            _ => Ok(self.observation),
        }
    }
}
