//! The trait that an author implements.

use schemars::JsonSchema;
use serde::de::DeserializeOwned;

use crate::about::{About, schema_of};
use crate::context::Context;
use crate::error::Error;
use crate::observation::Observation;
use crate::reading::Value;

/// Largest checkpoint in bytes, as set by the contract.
pub const MAX_CHECKPOINT_BYTES: usize = 1 << 20;

/// An instrument: opened with the parameters of the manifest, calibrated if it asks for that, then observed step by step.
///
/// [`crate::export!`] turns it into a component. Doc comments on the fields of the parameter types become the
/// descriptions in their JSON Schema. Put `#[serde(deny_unknown_fields)]` on these types, so that a misspelt
/// parameter is an error and does not silently leave the default.
pub trait Instrument: Sized + 'static {
    /// The parameters in the manifest's list of instruments; [`crate::NoParameters`] if there are none.
    type Parameters: DeserializeOwned + JsonSchema;
    /// The parameters of a step; [`crate::NoParameters`] if there are none.
    type Step: DeserializeOwned + JsonSchema;

    /// The instrument's description of itself. Must depend on nothing but the code.
    fn about() -> About;

    /// Open the instrument.
    ///
    /// # Errors
    /// [`Error::invalid`] for a parameter with the right type but a wrong value, [`Error::unavailable`] if something
    /// is missing at the moment.
    fn open(parameters: Self::Parameters, context: &Context) -> Result<Self, Error>;

    /// Bring the instrument into a known state and test that it can measure. Called once before the first
    /// observation, if [`About::calibrates`] is set.
    ///
    /// # Errors
    /// If the instrument cannot measure.
    fn calibrate(&mut self, context: &Context) -> Result<Calibration, Error> {
        let _ = context;
        Ok(Calibration::default())
    }

    /// Take readings.
    ///
    /// # Errors
    /// If the readings cannot all be taken; [`Error`] explains which error to use. The host keeps those that were already
    /// added to an [`Observation`].
    fn observe(&mut self, step: Self::Step, context: &Context) -> Result<Observation, Error>;

    /// Save the session's state, so that [`Instrument::restore`] in a fresh instance can continue from it. At most
    /// [`MAX_CHECKPOINT_BYTES`]. Called if [`About::checkpoints`] is set.
    ///
    /// If a parameter has `x-inquisitor-turns: request`, the checkpoint describes the open connection instead. It is
    /// taken when another instrument needs the device. That one connects in `restore`, and gets the same connection.
    ///
    /// # Errors
    /// If the state cannot be saved.
    fn checkpoint(&mut self, context: &Context) -> Result<Vec<u8>, Error> {
        let _ = context;
        Err(Error::failed("this instrument has no checkpoints"))
    }

    /// Continue from a checkpoint that the same version of the instrument made with the same parameters. Called after
    /// `open`, in place of `calibrate`.
    ///
    /// # Errors
    /// If this version cannot read the checkpoint.
    fn restore(&mut self, checkpoint: &[u8], context: &Context) -> Result<(), Error> {
        let _ = (checkpoint, context);
        Err(Error::failed("this instrument has no checkpoints"))
    }
}

/// The JSON Schemas of the instrument's parameters and of a step's parameters.
pub(crate) fn schemas<I: Instrument>() -> (serde_json::Value, serde_json::Value) {
    (schema_of::<I::Parameters>(), schema_of::<I::Step>())
}

/// Take a checkpoint and check its size.
///
/// # Errors
/// The instrument's error, or the checkpoint is too large.
pub(crate) fn checked_checkpoint<I: Instrument>(
    instrument: &mut I,
    context: &Context,
) -> Result<Vec<u8>, Error> {
    let bytes = instrument.checkpoint(context)?;
    if bytes.len() > MAX_CHECKPOINT_BYTES {
        return Err(Error::failed(format!(
            "the checkpoint has {} bytes; at most {MAX_CHECKPOINT_BYTES} are allowed",
            bytes.len()
        )));
    }
    Ok(bytes)
}

/// The result of a calibration.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Calibration {
    /// When the calibration expires, nanoseconds since the Unix epoch; `None` if unknown.
    pub valid_until: Option<i64>,
    /// Values for the record: offsets, gains, residuals.
    pub attributes: Vec<(String, Value)>,
}

impl Calibration {
    /// When the calibration expires, nanoseconds since the Unix epoch.
    #[must_use]
    pub fn valid_until(mut self, time: i64) -> Self {
        self.valid_until = Some(time);
        self
    }

    /// A value for the record.
    #[must_use]
    pub fn attribute(mut self, name: impl Into<String>, value: impl Into<Value>) -> Self {
        self.attributes.push((name.into(), value.into()));
        self
    }
}
