//! Everything that an instrument can learn and do while it works.

use std::rc::Rc;
use std::time::Duration;

use crate::error::Error;
use crate::host::{Facts, Host};
use crate::observation::{Observation, Salvage};
use crate::random::Random;
use crate::reading::Quantity;
use crate::rows::Substrate;

/// An instrument's access to everything outside of it. In a component this is the host; on a test bench it is a fake.
/// The instrument cannot tell the difference.
///
/// Log lines do not go through the context but through the `log` crate ([`crate::log`]): `log::info!("opened {port}")`.
pub struct Context {
    host: Rc<dyn Host>,
    quantities: Rc<[Quantity]>,
    salvage: Salvage,
}

impl std::fmt::Debug for Context {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Context").field("quantities", &self.quantities).finish_non_exhaustive()
    }
}

impl Context {
    pub(crate) fn new(host: Rc<dyn Host>, quantities: Rc<[Quantity]>) -> Self {
        Self { host, quantities, salvage: Salvage::new() }
    }

    /// Runs an instrument's `observe`. An error comes with the readings and the losses from before it, if there are any.
    pub(crate) fn observe(
        &self,
        observe: impl FnOnce() -> Result<Observation, Error>,
    ) -> Result<Observation, (Error, Option<Box<Observation>>)> {
        // What `open`, `calibrate` or a test has dropped belongs to no step.
        self.salvage.take();
        let result = observe();
        let salvaged = self.salvage.take();
        result.map_err(|error| (error, salvaged))
    }

    pub(crate) fn host(&self) -> Rc<dyn Host> {
        Rc::clone(&self.host)
    }

    /// An empty observation, to push readings into. It knows the quantities that `about()` declares.
    pub fn observation(&self) -> Observation {
        Observation::salvaged_by(Rc::clone(&self.quantities), self.salvage.share())
    }

    /// Facts about the running step.
    pub fn facts(&self) -> Facts {
        self.host.facts()
    }

    /// The time of day, nanoseconds since the Unix epoch.
    pub fn now(&self) -> i64 {
        self.host.now()
    }

    /// Time since a moment that is fixed for the session. Use it to measure how long something takes.
    pub fn monotonic(&self) -> Duration {
        Duration::from_nanos(self.host.monotonic())
    }

    /// Wait. The call's time limit keeps running.
    pub fn sleep(&self, duration: Duration) {
        if !duration.is_zero() {
            self.host.sleep(duration);
        }
    }

    /// Random numbers that the host seeds and records. Each call continues the session's sequence where the last one
    /// stopped reading.
    pub fn random(&self) -> Random {
        Random::new(Rc::clone(&self.host))
    }

    /// The data under inquiry.
    pub fn substrate(&self) -> Substrate<'_> {
        Substrate::new(&*self.host)
    }

    /// The state that an earlier step of this inquiry stored for this instrument, if any.
    pub fn load_state(&self) -> Option<Vec<u8>> {
        self.host.load_state()
    }

    /// Store state for later steps of this inquiry. It replaces the previous state, but only if the step succeeds.
    ///
    /// # Errors
    /// If the state is larger than the host accepts (1 MiB by default).
    pub fn store_state(&self, bytes: &[u8]) -> Result<(), Error> {
        self.host.store_state(bytes).map_err(|bound| {
            Error::failed(format!("the state has {} bytes; the host keeps at most {bound}", bytes.len()))
        })
    }

    /// Report progress: a fraction from 0 to 1, and what is being done. Cheap enough to call for every batch.
    pub fn progress(&self, fraction: f64, message: &str) {
        // Zero of zero rows gives NaN; nothing was done yet.
        let fraction = if fraction.is_nan() { 0.0 } else { fraction.clamp(0.0, 1.0) };
        self.host.progress(fraction, message);
    }

    /// Whether the inquiry was cancelled. An instrument that works for long should check this now and then, and
    /// return early with any error.
    pub fn cancelled(&self) -> bool {
        self.host.cancelled()
    }
}
