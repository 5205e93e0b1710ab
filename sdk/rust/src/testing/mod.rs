//! A test bench: runs an instrument natively, under a plain `cargo test`, with a host that does exactly what the test says.
//!
//! Nothing on it is real. The clock moves only when the instrument sleeps, and sleeping takes no real time. Random
//! numbers come from a seed, and the substrate is a table in memory. Parameters go through the same parser as in a
//! component, so a test also finds parameters that a manifest would be refused for. Not for use in components.
//!
//! ```
//! # use inquisitor_sdk::{About, Context, Error, Instrument, NoParameters, Observation, Reading};
//! # struct Thermometer;
//! # impl Instrument for Thermometer {
//! #     type Parameters = NoParameters;
//! #     type Step = NoParameters;
//! #     fn about() -> About { About::new("thermometer").quantity("temperature", "Cel", "") }
//! #     fn open(_: NoParameters, _: &Context) -> Result<Self, Error> { Ok(Self) }
//! #     fn observe(&mut self, _: NoParameters, context: &Context) -> Result<Observation, Error> {
//! #         let mut observation = context.observation();
//! #         observation.push(Reading::of("temperature", 4.0).at(context.now()))?;
//! #         Ok(observation)
//! #     }
//! # }
//! use inquisitor_sdk::testing::{Bench, json};
//!
//! let bench = Bench::<Thermometer>::new().clock(1_000);
//! let observation = bench.observe(json!({})).unwrap();
//! assert_eq!(observation.readings()[0].time, Some(1_000));
//! ```

mod clock;
mod columns;
mod damage;
mod fake;
mod logger;
mod network;

use std::marker::PhantomData;
use std::rc::Rc;
use std::time::Duration;

pub use columns::Columns;
pub use damage::damaged;
pub use network::Answer;
pub use serde_json::{Value as Json, json};

use crate::about::Capability;
use crate::context::Context;
use crate::error::Error;
use crate::host::Facts;
use crate::http::{Request, Response};
use crate::instrument::{Calibration, Instrument, checked_checkpoint, schemas};
use crate::logging::LogLine;
use crate::observation::Observation;
use crate::parameters;
use crate::reading::{Quantity, check_attributes};
use fake::Fake;

/// The description of the instrument that a host would get.
#[derive(Debug, Clone, PartialEq)]
pub struct Description {
    /// Its name.
    pub name: String,
    /// Other names for it.
    pub aliases: Vec<String>,
    /// Quantities that it may give readings of.
    pub quantities: Vec<Quantity>,
    /// JSON Schema of the parameters.
    pub parameters_schema: Json,
    /// JSON Schema of a step's parameters.
    pub step_parameters_schema: Json,
    /// The access that it would like to have.
    pub capabilities: Vec<Capability>,
    /// Whether a host calls [`Instrument::calibrate`].
    pub calibrates: bool,
    /// Whether a host calls [`Instrument::checkpoint`] and [`Instrument::restore`].
    pub checkpoints: bool,
}

/// A test bench for one instrument. Configure it, then call [`Bench::observe`] or, for several calls, [`Bench::open`].
pub struct Bench<I> {
    parameters: Json,
    fake: Rc<Fake>,
    instrument: PhantomData<I>,
}

impl<I: Instrument> Default for Bench<I> {
    fn default() -> Self {
        Self::new()
    }
}

impl<I: Instrument> Bench<I> {
    /// A bench with empty parameters, no substrate, no stored state, seed 0, and the clock at 2026-01-01T00:00:00Z.
    pub fn new() -> Self {
        logger::install();
        Self { parameters: json!({}), fake: Rc::new(Fake::new()), instrument: PhantomData }
    }

    /// The instrument's parameters, a JSON object.
    #[must_use]
    pub fn parameters(mut self, parameters: Json) -> Self {
        self.parameters = parameters;
        self
    }

    /// The data under inquiry.
    #[must_use]
    pub fn substrate(self, columns: Columns) -> Self {
        *self.fake.substrate.borrow_mut() = Some(columns);
        self
    }

    /// The time of day, nanoseconds since the Unix epoch.
    #[must_use]
    pub fn clock(self, now: i64) -> Self {
        self.fake.clock.wall.set(now);
        self
    }

    /// The seed of the random numbers.
    #[must_use]
    pub fn seed(self, seed: u64) -> Self {
        self.fake.seed(seed);
        self
    }

    /// Facts about the step. The step's name is set only while the instrument observes.
    #[must_use]
    pub fn facts(self, facts: Facts) -> Self {
        *self.fake.facts.borrow_mut() = facts;
        self
    }

    /// State that an earlier step stored.
    #[must_use]
    pub fn state(self, bytes: impl Into<Vec<u8>>) -> Self {
        *self.fake.state.borrow_mut() = Some(bytes.into());
        self
    }

    /// Whether the inquiry was cancelled.
    #[must_use]
    pub fn cancelled(self, cancelled: bool) -> Self {
        self.fake.cancelled.set(cancelled);
        self
    }

    /// A device at `host:port`. `device` returns the answer to everything that the instrument sends. If it stays
    /// silent, the instrument waits until its timeout, which takes no real time.
    ///
    /// ```
    /// # use inquisitor_sdk::testing::{Answer, Bench};
    /// # fn plug<I: inquisitor_sdk::Instrument>(bench: Bench<I>) -> Bench<I> {
    /// bench.tcp("10.0.0.7:5025", |sent| match sent {
    ///     b"MEAS:VOLT:DC?\n" => "4.998\n".into(),
    ///     b"*IDN?\n" => Answer::from("ACME,").then_closes(),
    ///     _ => Answer::silence(),
    /// })
    /// # }
    /// ```
    #[must_use]
    pub fn tcp(self, address: &str, device: impl FnMut(&[u8]) -> Answer + 'static) -> Self {
        self.fake.network.add_device(address, Box::new(device));
        self
    }

    /// A device that sends by itself, from the start of each connection. The address is `host:port` or the name of a
    /// serial port. Use [`Session::wait`] for the time between two rounds, and [`Bench::tcp`] if the device answers too.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use inquisitor_sdk::testing::{Answer, Bench};
    /// # fn plug<I: inquisitor_sdk::Instrument>(bench: Bench<I>) -> Bench<I> {
    /// bench.sends("gauge", Answer::from("1.5\n").then_after(Duration::from_secs(1), "1.6\n"))
    /// # }
    /// ```
    #[must_use]
    pub fn sends(self, address: &str, sent: impl Into<Answer>) -> Self {
        self.fake.network.add_unasked(address, sent.into());
        self
    }

    /// A device at a UDP address. `device` gets each datagram. Its answer is one datagram, and each
    /// [`Answer::then_after`] adds another.
    #[must_use]
    pub fn udp(self, address: &str, device: impl FnMut(&[u8]) -> Answer + 'static) -> Self {
        self.fake.network.add_udp_device(address, Box::new(device));
        self
    }

    /// A server at an authority (`host`, or `host:port` as in the URL). `server` returns the answer to each request;
    /// `None` means no answer.
    #[must_use]
    pub fn http(self, authority: &str, server: impl FnMut(&Request) -> Option<Response> + 'static) -> Self {
        self.fake.network.add_server(authority, Box::new(server));
        self
    }

    /// The description of the instrument that a host would get.
    ///
    /// # Panics
    /// If `about()` breaks the contract: a bad name, no quantity, or a quantity without a unit. A component would trap.
    pub fn describe(&self) -> Description {
        let about = I::about();
        if let Err(problem) = about.check() {
            panic!("`about()` breaks the contract: {problem}");
        }
        let (parameters_schema, step_parameters_schema) = schemas::<I>();
        Description {
            name: about.name,
            aliases: about.aliases,
            quantities: about.quantities,
            parameters_schema,
            step_parameters_schema,
            capabilities: about.capabilities,
            calibrates: about.calibrates,
            checkpoints: about.checkpoints,
        }
    }

    /// Open the instrument.
    ///
    /// # Errors
    /// The errors that a host would get: from parsing the parameters, or from the instrument.
    ///
    /// # Panics
    /// If `about()` breaks the contract.
    pub fn open(&self) -> Result<Session<I>, Error> {
        let quantities = self.describe().quantities;
        logger::capture(Rc::clone(&self.fake.logs));
        let context = Context::new(Rc::clone(&self.fake) as _, quantities.into());
        let parameters = parameters::parse(&self.parameters.to_string())?;
        let instrument = I::open(parameters, &context)?;
        Ok(Session { instrument, context, fake: Rc::clone(&self.fake) })
    }

    /// Open the instrument, calibrate it if `about()` declares that, and take readings once.
    ///
    /// # Errors
    /// The error of the first call that fails.
    ///
    /// # Panics
    /// If `about()` breaks the contract.
    pub fn observe(&self, step: Json) -> Result<Observation, Error> {
        let mut session = self.open()?;
        if I::about().calibrates {
            session.calibrate()?;
        }
        session.observe(step)
    }

    /// The readings and the losses that the latest observation had taken when it failed. A host keeps them.
    pub fn salvaged(&self) -> Option<Observation> {
        self.fake.salvaged.borrow().clone()
    }

    /// All log lines so far.
    pub fn logs(&self) -> Vec<LogLine> {
        self.fake.logs.borrow().clone()
    }

    /// The progress reported so far.
    pub fn progress(&self) -> Vec<(f64, String)> {
        self.fake.progress.borrow().clone()
    }

    /// The length of each sleep. They took no real time.
    pub fn sleeps(&self) -> Vec<Duration> {
        self.fake.sleeps.borrow().clone()
    }

    /// State that is stored for later steps: from the last successful observation that stored any, else from [`Bench::state`].
    pub fn kept_state(&self) -> Option<Vec<u8>> {
        self.fake.state.borrow().clone()
    }
}

/// An instrument that was opened on a test bench.
pub struct Session<I> {
    instrument: I,
    context: Context,
    fake: Rc<Fake>,
}

impl<I: Instrument> Session<I> {
    /// Calibrate the instrument.
    ///
    /// # Errors
    /// The instrument's error, or the calibration breaks the contract.
    ///
    /// # Panics
    /// If `about()` does not declare [`crate::About::calibrates`]: no host would make this call.
    pub fn calibrate(&mut self) -> Result<Calibration, Error> {
        assert!(I::about().calibrates, "no host calls `calibrate`, because `about()` lacks `.calibrates()`");
        self.capture();
        let calibration = self.instrument.calibrate(&self.context)?;
        check_attributes(&calibration.attributes)
            .map_err(|problem| Error::failed(format!("the calibration breaks the contract: {problem}")))?;
        Ok(calibration)
    }

    /// Take readings. `step` is a JSON object with the parameters of a step. State is stored only if the call succeeds.
    ///
    /// # Errors
    /// The errors that a host would get: from parsing the parameters, or from the instrument.
    pub fn observe(&mut self, step: Json) -> Result<Observation, Error> {
        self.capture();
        let step = parameters::parse(&step.to_string())?;
        self.fake.salvaged.take();
        let result =
            self.fake.in_step(|| self.context.observe(|| self.instrument.observe(step, &self.context)));
        result.map_err(|(error, salvaged)| {
            self.fake.salvaged.replace(salvaged.map(|salvaged| *salvaged));
            error
        })
    }

    /// Let time pass, as between two rounds. This takes no real time.
    pub fn wait(&mut self, duration: Duration) {
        self.fake.clock.pass(duration);
    }

    /// Save the session's state.
    ///
    /// # Errors
    /// The instrument's error, or the state is larger than a host accepts.
    ///
    /// # Panics
    /// If `about()` does not declare [`crate::About::checkpoints`]: no host would make this call.
    pub fn checkpoint(&mut self) -> Result<Vec<u8>, Error> {
        must_have_checkpoints::<I>();
        self.capture();
        checked_checkpoint(&mut self.instrument, &self.context)
    }

    /// Continue from a checkpoint.
    ///
    /// # Errors
    /// The instrument's error.
    ///
    /// # Panics
    /// If `about()` does not declare [`crate::About::checkpoints`]: no host would make this call.
    pub fn restore(&mut self, checkpoint: &[u8]) -> Result<(), Error> {
        must_have_checkpoints::<I>();
        self.capture();
        self.instrument.restore(checkpoint, &self.context)
    }

    fn capture(&self) {
        logger::capture(Rc::clone(&self.fake.logs));
    }
}

impl<I: std::fmt::Debug> std::fmt::Debug for Session<I> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Session").field("instrument", &self.instrument).finish_non_exhaustive()
    }
}

fn must_have_checkpoints<I: Instrument>() {
    let (schema, _) = crate::instrument::schemas::<I>();
    let mut parameters = schema["properties"].as_object().into_iter().flatten();
    let hands_over_connections = parameters.any(|(_, schema)| schema["x-inquisitor-turns"] == "request");
    assert!(
        I::about().checkpoints || hands_over_connections,
        "no host calls `checkpoint` or `restore`, because `about()` lacks `.checkpoints()`"
    );
}

#[cfg(test)]
mod tests;
