//! Collects the values of one poll, of which some may be missing.

use crate::context::Context;
use crate::error::Error;
use crate::reading::{Observation, Reading};

/// The values of one poll. A value that is missing does not cost the others, and never lets them confirm a requirement alone.
///
/// ```
/// # use inquisitor_sdk::{Context, Error, Observation, Poll, Reading};
/// # fn observe(context: &Context) -> Result<Observation, Error> {
/// let mut poll = Poll::new(context);
/// poll.add("temperature", Ok(Reading::of("temperature", 4.5)))?;
/// poll.add("humidity", Err(Error::failed("the probe is unplugged")))?;
/// poll.finish()
/// # }
/// ```
#[derive(Debug)]
pub struct Poll {
    observation: Observation,
    missing: Vec<(String, Error)>,
}

impl Poll {
    /// A poll without values.
    pub fn new(context: &Context) -> Self {
        Self { observation: context.observation(), missing: Vec::new() }
    }

    /// Adds a reading of this quantity, or the reason why there is none.
    ///
    /// # Errors
    /// As for [`Observation::push`].
    pub fn add(&mut self, quantity: &str, reading: Result<Reading, Error>) -> Result<(), Error> {
        match reading {
            Ok(reading) => self.observation.push(reading)?,
            Err(why) => self.missing.push((quantity.to_owned(), why)),
        }
        Ok(())
    }

    /// The result of the step. Each missing value is logged.
    ///
    /// # Errors
    /// The first reason, if every value is missing.
    pub fn finish(mut self) -> Result<Observation, Error> {
        for (quantity, why) in &self.missing {
            log::warn!("no reading of {quantity}: {why}");
            self.observation.note_unread(quantity, &why.to_string())?;
        }
        match self.missing.into_iter().next() {
            Some((_, why)) if self.observation.is_empty() => Err(why),
            _ => Ok(self.observation),
        }
    }
}
