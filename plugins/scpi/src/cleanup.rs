//! Sends the commands of a cleanup step.
//!
//! Other steps check the device first, and send their commands only if all is well. A cleanup leaves a device safe, so
//! it sends its commands whenever it has a connection, and checks afterwards. Only a wrong identification stops it.

use std::time::Duration;

use inquisitor_sdk::{Context, Error, log};

use crate::meter::Meter;
use crate::parameters::Parameters;

/// How long the commands wait for an answer that they can do without.
const PATIENCE: Duration = Duration::from_secs(1);
/// How long the commands wait for the identification, if the manifest declares one.
const PATIENCE_FOR_IDENTIFICATION: Duration = Duration::from_secs(3);

/// Send the setup and the commands.
///
/// # Errors
/// If the commands were not sent, or the device did not confirm them without an error.
pub(crate) fn send(commands: &[String], parameters: &Parameters, context: &Context) -> Result<Meter, Error> {
    let mut meter = Meter::connect(parameters, context)?;
    let is_identified = prepare(&mut meter, parameters, context)?;
    match send_together(&mut meter, is_identified, commands, parameters, context) {
        Ok(()) => Ok(meter),
        Err(Error::Unavailable { message, .. }) => {
            // Many devices accept only one connection at a time.
            drop(meter);
            send_separately(commands, parameters, context);
            Err(Error::unavailable(format!("the device did not confirm the commands: {message}")))
        }
        Err(Error::Failed { message }) if !context.cancelled() => {
            Err(Error::failed(format!("the commands were sent, but {message}")))
        }
        Err(error) => Err(error),
    }
}

/// Identify the device and empty its error queue, as far as that is quick. Returns whether it was identified.
///
/// # Errors
/// If the device is not the declared one.
fn prepare(meter: &mut Meter, parameters: &Parameters, context: &Context) -> Result<bool, Error> {
    let is_declared = parameters.identification.is_some();
    let patience = if is_declared { PATIENCE_FOR_IDENTIFICATION } else { PATIENCE };
    let identified = meter.in_a_hurry(patience.min(parameters.timeout()), parameters, context, |meter| {
        meter.learn_identification(parameters, context)
    });
    match identified {
        Ok(()) => meter.check_identification(parameters)?,
        // The device has answered, and not with an identification.
        Err(error @ Error::Failed { .. }) if is_declared => return Err(error),
        Err(error) => {
            log::warn!("the commands are sent without the device's identification: {error}");
            return Ok(false);
        }
    }
    let patience = PATIENCE.min(parameters.timeout());
    if let Err(error) =
        meter.in_a_hurry(patience, parameters, context, |meter| meter.discard_old_errors(context))
    {
        log::warn!("the error queue was not emptied before the commands: {error}");
    }
    Ok(true)
}

/// Send everything without waiting in between, and then check that the device has taken it.
fn send_together(
    meter: &mut Meter,
    is_identified: bool,
    commands: &[String],
    parameters: &Parameters,
    context: &Context,
) -> Result<(), Error> {
    for command in parameters.setup.iter().chain(commands) {
        meter.send(command, context)?;
    }
    let late_answer = meter.late_answer()?;
    if !is_identified {
        match late_answer {
            Some(identification) => meter.identification = identification,
            None => meter.learn_identification(parameters, context)?,
        }
        meter.check_identification(parameters)?;
    }
    meter.skip_answers(parameters.setup.len() + commands.len(), context)?;
    meter.check_errors(context)
}

/// Send each command on a new connection, without the setup. An earlier line may have made the device close the
/// connection, or stop reading from it.
fn send_separately(commands: &[String], parameters: &Parameters, context: &Context) {
    for command in commands {
        let sent = Meter::connect(parameters, context).and_then(|mut meter| {
            meter.send(command, context)?;
            // The answer does not matter. Waiting for it keeps the connection open until the command has been read.
            let patience = PATIENCE.min(parameters.timeout());
            let _ = meter.in_a_hurry(patience, parameters, context, |meter| meter.ask("*IDN?", context));
            Ok(())
        });
        if let Err(error) = sent {
            log::warn!("`{command}` was not sent again: {error}");
        }
    }
}
