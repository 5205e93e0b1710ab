//! A connected device.

use std::io::{self, ErrorKind};
use std::time::Duration;

use inquisitor_sdk::{Context, Error, log, tcp};

use crate::answer::start_of;
use crate::block;
use crate::error_queue::Entry;
use crate::parameters::{LineEnding, Parameters};

/// Most errors that are read from a device's queue. No device stores as many, unless its queue never ends.
const MAX_ERRORS: usize = 100;
/// Most lines that a device may send unasked before an answer, beside one for each command.
const MAX_UNASKED: usize = 20;
/// Errors that are shown.
const TOLD: usize = 5;
/// Longest answer to a query of the manifest, in bytes: 40 for each of the most values.
const MAX_ANSWER: usize = 4 << 20;
/// A serial device has finished sending after this long. One character takes 37 ms at 300 baud.
const SILENCE: Duration = Duration::from_millis(50);

pub(crate) struct Meter {
    connection: tcp::Connection,
    /// The device's identification: maker, model, serial number and firmware.
    pub(crate) identification: String,
    /// What a Telnet port writes before each line, such as `SCPI> `. Empty for a raw socket.
    prompt: String,
    error_query: String,
    line_ending: LineEnding,
    /// The time on the monotonic clock after which the meter sends nothing, if it is in a hurry.
    hurry_until: Option<Duration>,
    /// Whether the last line did not arrive in time, so that it may still come.
    is_answer_late: bool,
    /// Whether a step of a procedure has used the device since its setup.
    pub(crate) needs_setup: bool,
}

impl Meter {
    /// The kept meter if its connection is still usable; else a new one.
    pub(crate) fn ready(
        kept: Option<Self>,
        parameters: &Parameters,
        context: &Context,
    ) -> Result<Self, Error> {
        if let Some(mut meter) = kept
            && meter.connection.is_idle()
        {
            if !meter.needs_setup {
                return Ok(meter);
            }
            // The device may have been restarted or exchanged since the previous step.
            if meter.learn_identification(parameters, context).is_ok() {
                return meter.set_up(parameters, context);
            }
        }
        let mut meter = Self::connect(parameters, context)?;
        meter.learn_identification(parameters, context)?;
        meter.set_up(parameters, context)
    }

    /// Check the identification, empty the error queue and send the setup.
    fn set_up(mut self, parameters: &Parameters, context: &Context) -> Result<Self, Error> {
        self.check_identification(parameters)?;
        self.discard_old_errors(context)?;
        self.command(&parameters.setup, parameters, context)?;
        self.check_errors(context)?;
        self.needs_setup = false;
        Ok(self)
    }

    /// Returns what another instrument must know to go on with this connection, if it is idle.
    pub(crate) fn checkpoint(&mut self) -> Option<Vec<u8>> {
        self.connection.is_idle().then(|| format!("{}\n{}", self.prompt, self.identification).into_bytes())
    }

    /// Goes on with the connection of another instrument, which has identified the device and sent the same setup.
    pub(crate) fn restore(
        checkpoint: &[u8],
        parameters: &Parameters,
        context: &Context,
    ) -> Result<Self, Error> {
        let checkpoint = String::from_utf8_lossy(checkpoint);
        let (prompt, identification) = checkpoint.split_once('\n').unwrap_or_default();
        let meter = Self::connect(parameters, context)?;
        Ok(Self { prompt: prompt.to_owned(), identification: identification.to_owned(), ..meter })
    }

    /// Connect without sending anything.
    pub(crate) fn connect(parameters: &Parameters, context: &Context) -> Result<Self, Error> {
        let mut connection = tcp::connect(context, &parameters.address, parameters.timeout())?;
        if parameters.line_ending != LineEnding::Lf {
            connection.end_lines_at_cr();
        }
        Ok(Self {
            connection,
            identification: String::new(),
            prompt: String::new(),
            error_query: parameters.error_query.clone(),
            line_ending: parameters.line_ending,
            hurry_until: None,
            is_answer_late: false,
            needs_setup: false,
        })
    }

    /// Do some work that waits at most `patience` for an answer, and asks nothing more after that time.
    pub(crate) fn in_a_hurry<T>(
        &mut self,
        patience: Duration,
        parameters: &Parameters,
        context: &Context,
        work: impl FnOnce(&mut Self) -> T,
    ) -> T {
        self.hurry_until = Some(context.monotonic() + patience);
        self.connection.set_timeout(patience);
        let result = work(self);
        self.hurry_until = None;
        self.connection.set_timeout(parameters.timeout());
        result
    }

    pub(crate) fn learn_identification(
        &mut self,
        parameters: &Parameters,
        context: &Context,
    ) -> Result<(), Error> {
        // A serial device may still be answering the previous connection, even with its identification.
        let is_serial = tcp::is_serial_port(&parameters.address);
        if is_serial {
            self.connection.drain(SILENCE)?;
        }
        self.identification = self.identify(context)?;
        if is_serial && !self.connection.drain(SILENCE)?.is_empty() {
            self.identification = self.identify(context)?;
        }
        if let Some((word, rest)) = self.identification.split_once("> ")
            && !word.contains([',', ' '])
        {
            self.prompt = format!("{word}> ");
            self.identification = rest.to_owned();
        }
        Ok(())
    }

    /// Fail if the device is not the one that the manifest declares.
    pub(crate) fn check_identification(&self, parameters: &Parameters) -> Result<(), Error> {
        if let Some(wanted) = &parameters.identification
            && !self.identification.contains(wanted)
        {
            let message = format!("{} is `{}`, and not `{wanted}`", parameters.address, self.identification);
            return Err(Error::failed(message));
        }
        Ok(())
    }

    pub(crate) fn discard_old_errors(&mut self, context: &Context) -> Result<(), Error> {
        let old = self.errors(context)?;
        if !old.is_empty() {
            log::info!("the device had errors from before: {}", old.join("; "));
        }
        Ok(())
    }

    /// The device's identification. We ask twice: after a greeting, every answer would otherwise belong to the query before.
    fn identify(&mut self, context: &Context) -> Result<String, Error> {
        let mut before = self.ask("*IDN?", context)?;
        self.read_until(MAX_UNASKED, context, |answer| {
            std::mem::replace(&mut before, answer.to_owned()) == answer
        })
    }

    /// Send commands, and wait until the device has taken them. In a procedure, none follows one that it has rejected.
    pub(crate) fn command(
        &mut self,
        commands: &[String],
        parameters: &Parameters,
        context: &Context,
    ) -> Result<(), Error> {
        if !parameters.is_procedure || self.error_query.is_empty() {
            return self.send_together(commands, context);
        }
        for group in commands.chunk_by(|command, next| waits_for_trigger(command, next)) {
            self.send_together(group, context)?;
            let errors = self.errors(context)?;
            if !errors.is_empty() {
                let message =
                    format!("the device reports {} after `{}`", errors.join("; "), group.join("`, `"));
                return Err(Error::failed(message));
            }
        }
        Ok(())
    }

    fn send_together(&mut self, commands: &[String], context: &Context) -> Result<(), Error> {
        for command in commands {
            self.send(command, context)?;
        }
        self.skip_answers(commands.len(), context)
    }

    /// Read what the device answers to the last commands: `*OPC?` is a query, and some devices confirm each command. Left unread,
    /// such an answer would pass for that to the next query.
    pub(crate) fn skip_answers(&mut self, commands: usize, context: &Context) -> Result<(), Error> {
        if commands > 0 {
            let identification = self.identification.clone();
            self.read_until(commands + MAX_UNASKED, context, |answer| answer.trim() == identification)?;
        }
        Ok(())
    }

    /// Wait for the answer that did not arrive in time, if there is one.
    pub(crate) fn late_answer(&mut self) -> Result<Option<String>, Error> {
        if !self.is_answer_late {
            return Ok(None);
        }
        Ok(Some(self.line()?.trim().to_owned()))
    }

    /// Ask for the identification, and read until an answer `is_it`.
    fn read_until(
        &mut self,
        most: usize,
        context: &Context,
        mut is_it: impl FnMut(&str) -> bool,
    ) -> Result<String, Error> {
        self.send("*IDN?", context)?;
        for _ in 0..most {
            let answer = self.line().map_err(|error| Error::unavailable(format!("`*IDN?`: {error}")))?;
            if is_it(&answer) {
                return Ok(answer.trim().to_owned());
            }
        }
        Err(Error::failed("the device answers `*IDN?` with something else each time"))
    }

    /// Send one line. A cancelled call sends nothing, because a cleanup may be about to switch the device off.
    pub(crate) fn send(&mut self, command: &str, context: &Context) -> Result<(), Error> {
        if context.cancelled() {
            return Err(Error::failed(format!("`{command}` was not sent, because the step was cancelled")));
        }
        if self.hurry_until.is_some_and(|until| context.monotonic() > until) {
            return Err(Error::unavailable("the device answers too slowly"));
        }
        Ok(self.connection.send(format!("{command}{}", self.line_ending.text()))?)
    }

    fn line(&mut self) -> io::Result<String> {
        let line = self.connection.line();
        self.is_answer_late = line.as_ref().is_err_and(|error| error.kind() == ErrorKind::TimedOut);
        let mut line = line?;
        // Each command without an answer adds a prompt.
        let prompts = line.len() - line.trim_start_matches(&self.prompt).len();
        line.drain(..prompts);
        Ok(line)
    }

    /// The answer to a query of the manifest, which may hold many samples.
    pub(crate) fn measure(&mut self, query: &str, context: &Context) -> Result<String, Error> {
        let usual = self.connection.set_max_line(MAX_ANSWER);
        let answer = self.ask(query, context);
        self.connection.set_max_line(usual);
        answer
    }

    /// The data of the block that answers a query. The block may have `most` bytes.
    pub(crate) fn block(&mut self, query: &str, most: usize, context: &Context) -> Result<Vec<u8>, Error> {
        self.send(query, context)?;
        let header = self.connection.message(block::header_length);
        let header = header.map_err(|error| self.explain(query, &error, context))?;
        let Some(length) = block::data_length(&header) else {
            return Err(Error::failed(format!(
                "`{query}` was answered with `{}`, which begins no block of definite length; set a binary format, as in \
                 `setup: [\":WAV:FORM WORD\"]`",
                start_of(&header.trim_ascii().escape_ascii().to_string())
            )));
        };
        if length > most {
            return Err(Error::failed(format!(
                "`{query}` was answered with a block of {length} bytes, and it may have at most {most}; take fewer samples"
            )));
        }
        let data = self
            .connection
            .bytes(length)
            .map_err(|error| Error::unavailable(format!("`{query}`: {error}")))?;
        // Devices end a block with no, one or two line endings. Anything else means that the length was wrong.
        let next = self.read_until(MAX_UNASKED, context, |answer| !answer.trim().is_empty())?;
        if next != self.identification {
            return Err(Error::failed(format!(
                "`{query}` was answered with more than the {length} bytes that its block announced"
            )));
        }
        Ok(data)
    }

    pub(crate) fn ask(&mut self, query: &str, context: &Context) -> Result<String, Error> {
        self.send(query, context)?;
        self.line().map_err(|error| self.explain(query, &error, context))
    }

    /// The error for a query without an answer. The device's error queue often has the reason.
    fn explain(&mut self, query: &str, error: &io::Error, context: &Context) -> Error {
        let mut message = format!("`{query}`: {error}");
        if error.kind() == ErrorKind::TimedOut
            && self.hurry_until.is_none()
            && self.connection.is_idle()
            && let Ok(errors) = self.errors(context)
            && !errors.is_empty()
        {
            message.push_str("; the device says ");
            message.push_str(&errors.join("; "));
        }
        Error::unavailable(message)
    }

    /// Fail if the device reports an error. After a refused command, it is not in the state that the manifest
    /// describes. The question also shows whether each answer belonged to its query.
    pub(crate) fn check_errors(&mut self, context: &Context) -> Result<(), Error> {
        self.reported_errors(context)?.map_or(Ok(()), Err)
    }

    /// Like [`Self::check_errors`], but it fails only if the device does not answer, or answers out of order.
    pub(crate) fn reported_errors(&mut self, context: &Context) -> Result<Option<Error>, Error> {
        if self.error_query.is_empty() {
            return self.check_order(context).map(|()| None);
        }
        let errors = self.errors(context)?;
        if errors.is_empty() {
            return Ok(None);
        }
        Ok(Some(Error::failed(format!("the device reports {}", errors.join("; ")))))
    }

    /// Fail unless the next answer belongs to the next query.
    fn check_order(&mut self, context: &Context) -> Result<(), Error> {
        let answer = self.read_until(1, context, |_| true)?;
        if answer == self.identification || self.identification.is_empty() {
            return Ok(());
        }
        let answer: String = answer.chars().take(200).collect();
        Err(Error::failed(format!(
            "the device sends more than it is asked for: `{answer}` came in place of its name"
        )))
    }

    fn errors(&mut self, context: &Context) -> Result<Vec<String>, Error> {
        let mut errors = Vec::new();
        if self.error_query.is_empty() {
            return Ok(errors);
        }
        for _ in 0..MAX_ERRORS {
            self.send(&self.error_query.clone(), context)?;
            let error = self.line().map_err(|error| {
                Error::unavailable(format!(
                    "`{}`: {error}; write `error_query: \"\"` for a device that has no queue of errors",
                    self.error_query
                ))
            })?;
            match Entry::of(&error) {
                Entry::End => return Ok(errors),
                Entry::Zero if !errors.is_empty() => return Ok(errors),
                Entry::Zero => return self.check_order(context).map(|()| errors),
                Entry::Error => {}
                Entry::Unknown => {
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

/// Whether the device may wait for `next` after `command`. Some meters answer nothing between `INIT` and their last
/// trigger. A device that has rejected `INIT` ignores the trigger.
fn waits_for_trigger(command: &str, next: &str) -> bool {
    let has_header = |line: &str, headers: [&str; 2]| {
        let line = line.trim().trim_start_matches(':').to_ascii_uppercase();
        !line.contains(';') && headers.iter().any(|header| line.starts_with(header))
    };
    has_header(command, ["INIT", "*TRG"]) && has_header(next, ["*TRG", "ABOR"])
}
