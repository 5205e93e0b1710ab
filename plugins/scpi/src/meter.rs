//! A connected device.

use inquisitor_sdk::{Context, Error, log, tcp};

use crate::parameters::Parameters;

/// Most errors that are read from a device's queue. No device stores as many, unless its queue never ends.
const MAX_ERRORS: usize = 100;
/// Most lines that a device may send unasked before an answer, beside one for each command.
const MAX_UNASKED: usize = 20;
/// Errors that are shown.
const TOLD: usize = 5;

pub(crate) struct Meter {
    connection: tcp::Connection,
    /// The device's identification: maker, model, serial number and firmware.
    pub(crate) identification: String,
    error_query: String,
}

impl Meter {
    /// The kept meter if its connection is still usable; else a new one.
    pub(crate) fn ready(
        kept: Option<Self>,
        parameters: &Parameters,
        context: &Context,
    ) -> Result<Self, Error> {
        match kept.and_then(|mut meter| meter.connection.is_idle().then_some(meter)) {
            Some(meter) => Ok(meter),
            None => Self::open(parameters, context),
        }
    }

    /// Connect, identify the device, empty its error queue and set it up.
    fn open(parameters: &Parameters, context: &Context) -> Result<Self, Error> {
        let connection = tcp::connect(context, &parameters.address, parameters.timeout())?;
        let mut meter =
            Self { connection, identification: String::new(), error_query: parameters.error_query.clone() };
        meter.identification = meter.identify()?;
        if let Some(wanted) = &parameters.identification
            && !meter.identification.contains(wanted)
        {
            let message = format!("{} is `{}`, and not `{wanted}`", parameters.address, meter.identification);
            return Err(Error::failed(message));
        }
        let old = meter.errors()?;
        if !old.is_empty() {
            log::info!("the device had errors from before: {}", old.join("; "));
        }
        meter.command(&parameters.setup)?;
        meter.check_errors()?;
        Ok(meter)
    }

    /// The device's identification. We ask twice: after a greeting, every answer would otherwise belong to the query before.
    fn identify(&mut self) -> Result<String, Error> {
        let mut before = self.ask("*IDN?")?;
        self.read_until(MAX_UNASKED, |answer| std::mem::replace(&mut before, answer.to_owned()) == answer)
    }

    /// Send commands, and read what the device answers to them: `*OPC?` is a query, and some devices confirm each command. Left unread,
    /// such an answer would pass for that to the next query.
    pub(crate) fn command(&mut self, commands: &[String]) -> Result<(), Error> {
        for command in commands {
            self.send(command)?;
        }
        if !commands.is_empty() {
            let identification = self.identification.clone();
            self.read_until(commands.len() + MAX_UNASKED, |answer| answer.trim() == identification)?;
        }
        Ok(())
    }

    /// Ask for the identification, and read until an answer `is_it`.
    fn read_until(&mut self, most: usize, mut is_it: impl FnMut(&str) -> bool) -> Result<String, Error> {
        self.send("*IDN?")?;
        for _ in 0..most {
            let answer =
                self.connection.line().map_err(|error| Error::unavailable(format!("`*IDN?`: {error}")))?;
            if is_it(&answer) {
                return Ok(answer.trim().to_owned());
            }
        }
        Err(Error::failed("the device answers `*IDN?` with something else each time"))
    }

    fn send(&mut self, command: &str) -> Result<(), Error> {
        Ok(self.connection.send(format!("{command}\n"))?)
    }

    /// The answer to a query. If none comes, the device's error queue often has the reason.
    pub(crate) fn ask(&mut self, query: &str) -> Result<String, Error> {
        self.send(query)?;
        self.connection.line().map_err(|error| {
            let mut message = format!("`{query}`: {error}");
            if error.kind() == std::io::ErrorKind::TimedOut
                && self.connection.is_idle()
                && let Ok(errors) = self.errors()
                && !errors.is_empty()
            {
                message.push_str("; the device says ");
                message.push_str(&errors.join("; "));
            }
            Error::unavailable(message)
        })
    }

    /// Fail if the device reports an error. After a refused command, it is not in the state that the manifest
    /// describes, so its values cannot be used. The question also shows whether each answer belonged to its query.
    pub(crate) fn check_errors(&mut self) -> Result<(), Error> {
        if self.error_query.is_empty() {
            return self.check_order();
        }
        let errors = self.errors()?;
        if errors.is_empty() {
            return Ok(());
        }
        Err(Error::failed(format!("the device reports {}", errors.join("; "))))
    }

    /// Fail unless the next answer belongs to the next query.
    fn check_order(&mut self) -> Result<(), Error> {
        let answer = self.read_until(1, |_| true)?;
        if answer == self.identification || self.identification.is_empty() {
            return Ok(());
        }
        let answer: String = answer.chars().take(200).collect();
        Err(Error::failed(format!(
            "the device sends more than it is asked for: `{answer}` came in place of its name"
        )))
    }

    fn errors(&mut self) -> Result<Vec<String>, Error> {
        let mut errors = Vec::new();
        if self.error_query.is_empty() {
            return Ok(errors);
        }
        for _ in 0..MAX_ERRORS {
            self.connection.send(format!("{}\n", self.error_query))?;
            let error = self.connection.line().map_err(|error| {
                Error::unavailable(format!(
                    "`{}`: {error}; write `error_query: \"\"` for a device that has no queue of errors",
                    self.error_query
                ))
            })?;
            let has_words = error.split(',').nth(1).is_some_and(|rest| rest.trim().parse::<f64>().is_err());
            // Some devices write a sign before the number.
            match error.split(',').next().and_then(|code| code.trim().parse::<i64>().ok()) {
                // The end of the queue: `0,"No error"`.
                Some(0) if has_words || !errors.is_empty() => return Ok(errors),
                // `0` or `0,5` may also be values that are left over.
                Some(0) => return self.check_order().map(|()| errors),
                Some(_) => {}
                None => {
                    let (query, answer) =
                        (&self.error_query, error.trim().chars().take(200).collect::<String>());
                    return Err(Error::failed(format!(
                        "`{query}` was answered with `{answer}`, which is no error with its number; write `error_query: \"\"` for a device \
                         that has no queue of errors"
                    )));
                }
            }
            if errors.len() < TOLD {
                errors.push(error.chars().take(200).collect());
            }
        }
        Err(Error::failed(format!("the device has more than {MAX_ERRORS} errors: {}", errors.join("; "))))
    }
}
