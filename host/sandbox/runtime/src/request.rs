//! The inputs of a session, and the report that the caller gets with the result.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::spec::Parameters;
use inquisitor_model::call::{LogLine, Transcript, Usage};
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::Observation;
use inquisitor_net::Grants;
use inquisitor_net::conversation::Tap;
use inquisitor_resources::reservation::Reservation;
use inquisitor_substrate::batch::Source;
use inquisitor_values::{Failure, InquiryId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use crate::ended::Ended;
use crate::entropy::Entropy;
use crate::handles::{FEW_SOCKETS, MAX_RESOURCES, MAX_SOCKETS};
use crate::purpose::Purpose;
use crate::seat::Seat;
use crate::tape::Tape;

/// The inputs and permissions of a session. The session has no access to anything else.
#[derive(Clone)]
pub struct SessionRequest {
    /// The session's parameters, with secrets already resolved.
    pub parameters: Parameters,
    /// Information about the inquiry and the step that the guest can query.
    pub facts: Facts,
    /// Limits of each call.
    pub limits: Limits,
    /// The host's memory for the step, from [`reserve`](crate::reserve). The session extends it as it grows.
    pub reservation: Reservation,
    /// What the call gives up while its guest waits, if anything.
    pub seat: Option<Arc<dyn Seat>>,
    /// The capabilities granted to the session.
    pub grants: Grants,
    /// The data source, or `None` if the inquiry has none.
    pub substrate: Option<Arc<dyn Source>>,
    /// The state that the instrument stored in an earlier step.
    pub state: Option<Vec<u8>>,
    /// The checkpoint with which a recorded conversation begins, if it took over an open connection.
    pub handover: Option<Vec<u8>>,
    /// The seed of the random bytes. With `None`, a random seed is generated.
    pub seed: Option<[u8; 32]>,
    /// The source of the secure random bytes.
    pub entropy: Entropy,
    /// The tape, which records the host's responses or supplies them in a replay.
    pub tape: Tape,
    /// Whether the rows are recorded on the tape too. If not, a replay needs the same `substrate`. A replay
    /// that has a substrate always reads from it.
    pub tapes_rows: bool,
    /// A token that cancels the session's calls.
    pub cancel: CancellationToken,
    /// Receives log lines and progress reports as the guest produces them.
    pub listener: Option<Arc<dyn Listener>>,
}

/// The default is a session without grants, data, state or tape.
impl Default for SessionRequest {
    fn default() -> Self {
        Self {
            parameters: Parameters::new(),
            facts: Facts::default(),
            limits: Limits::default(),
            reservation: Reservation::default(),
            seat: None,
            grants: Grants::default(),
            substrate: None,
            state: None,
            handover: None,
            seed: None,
            entropy: Entropy::FromSeed,
            tape: Tape::default(),
            tapes_rows: false,
            cancel: CancellationToken::new(),
            listener: None,
        }
    }
}

/// Returns the maximum number of host files and connections that a session with these grants may have open at once.
pub fn files_at_most(grants: &Grants) -> usize {
    match (grants.http.is_empty() && grants.files.is_empty(), grants.may_connect()) {
        (true, false) => FEW_SOCKETS,
        (true, true) => MAX_SOCKETS,
        (false, _) => MAX_RESOURCES,
    }
}

impl SessionRequest {
    /// Returns how far the guest's calendar is behind. A recorded conversation is played at the time of its step.
    pub(crate) fn calendar_lag(&self) -> TimeSpan {
        match self.grants.tap {
            Some(Tap::Player(_)) => Timestamp::now().since(self.facts.started),
            _ => TimeSpan::ZERO,
        }
    }

    pub(crate) fn rows_tape(&self) -> Tape {
        match (self.tapes_rows, &self.substrate) {
            (false, _) => Tape::default(),
            (true, None) => self.tape.clone(),
            (true, Some(_)) => self.tape.preferring_live(),
        }
    }
}

/// Information about the inquiry and the step that the guest can query.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Facts {
    /// Identifier of the inquiry.
    pub inquiry: InquiryId,
    /// Name of the step.
    pub step: String,
    /// Identifier of the instrument.
    pub instrument: String,
    /// The number of the attempt, starting at 1.
    pub attempt: u32,
    /// When the step was started.
    pub started: Timestamp,
    /// The part that the step has in its inquiry.
    pub purpose: Purpose,
}

/// The result size in bytes that every guest is allowed, however little memory it has.
const LEAST_RESULT: u64 = 1 << 20;
/// A result may be this many times as large as the guest's memory, because the host's types are larger than the guest's.
const RESULT_PER_MEMORY: u64 = 3;

/// The maximum number of readings in one observation, however large the input is. This many readings with
/// their timestamps fill the default memory limit.
pub const MAX_READINGS: u64 = 15_000_000;
/// The fewest bytes that a reading takes in a file: a digit and a delimiter.
const LEAST_CELL: u64 = 2;
/// The most bytes that a reading of a series takes, with its time, value and uncertainty.
const MOST_READING: u64 = 24;
/// The time limit of a call is extended by one second for every this many bytes of input. Files are actually
/// read about ten times faster than this.
const BYTES_PER_SECOND: u64 = 4 << 20;

/// Limits of each call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// The maximum total size of the component's linear memories, in bytes.
    pub memory: u64,
    /// The maximum total number of elements in the component's tables.
    pub table_elements: u64,
    /// The maximum number of core WebAssembly instances.
    pub instances: u32,
    /// Wall time of one call.
    pub wall: Duration,
    /// Fuel of one call. With `None`, only the wall time limits the CPU.
    pub fuel: Option<u64>,
    /// The maximum number of host calls during one call into the guest.
    pub host_calls: u64,
    /// The maximum bytes of log lines that are kept for one call. Further lines are dropped and only counted.
    pub log_bytes: u64,
    /// The maximum number of readings in one observation.
    pub readings: u64,
    /// The maximum size of one result, in bytes.
    pub result_bytes: u64,
    /// The maximum size of the stored state and of a checkpoint, in bytes.
    pub state_bytes: u64,
    /// The number of bytes that must remain free on a disk that the guest can write to. See
    /// [`inquisitor_folder::Folder::has_room`].
    #[serde(default)]
    pub free_disk: Option<u64>,
}

impl Limits {
    /// Lowers the memory limit to at most `memory`, and the result limit to a quarter of the memory limit.
    /// Results need a limit because a guest can return the same text from its memory many times, and the host
    /// holds each copy.
    #[must_use]
    pub fn within(mut self, memory: u64) -> Self {
        self.memory = self.memory.min(memory);
        self.result_bytes = self.result_bytes.min((self.memory / 4).max(LEAST_RESULT));
        self
    }

    /// Returns the size limit of a result of a guest that has `memory` bytes. The host has reserved little for a small
    /// guest, so such a guest must not be able to return the same text many times.
    pub(crate) fn result_of_memory(&self, memory: u64) -> u64 {
        self.result_bytes.min(memory.saturating_mul(RESULT_PER_MEMORY).max(LEAST_RESULT))
    }

    /// Raises the limits to allow as many readings as a file of `file_bytes` bytes can hold, up to
    /// [`MAX_READINGS`]. The result limit is not raised above the memory limit or above `spare`. `spare` is
    /// the number of bytes that the host has available in addition to the memory limit.
    #[must_use]
    pub fn with_result_of(mut self, file_bytes: u64, spare: u64) -> Self {
        let readings = (file_bytes / LEAST_CELL).min(MAX_READINGS);
        self.readings = self.readings.max(readings);
        self.result_bytes = self.result_bytes.max((readings * MOST_READING).min(self.memory).min(spare));
        self
    }

    /// Writes the limits that can affect a component's behaviour to the tape. In a replay, replaces them with
    /// the recorded limits. A replay keeps its own limits on time and on the log.
    pub(crate) fn through(&mut self, tape: &Tape) -> Result<(), Ended> {
        let sizes = (self.memory, self.table_elements, self.result_bytes, self.state_bytes);
        let counts = (self.instances, self.fuel, self.host_calls, self.readings);
        (
            (self.memory, self.table_elements, self.result_bytes, self.state_bytes),
            (self.instances, self.fuel, self.host_calls, self.readings),
        ) = tape.answer("limits", || (sizes, counts))?;
        Ok(())
    }

    /// Returns the failure of a call that has used up its wall time.
    pub(crate) fn out_of_time(&self) -> Failure {
        Failure::WallLimit { limit_ms: u64::try_from(self.wall.as_millis()).unwrap_or(u64::MAX) }
    }

    /// Extends the wall time by enough to read a file of this size.
    #[must_use]
    pub fn with_time_for(mut self, file_bytes: u64) -> Self {
        self.wall = self.wall.saturating_add(Duration::from_secs(file_bytes / BYTES_PER_SECOND));
        self
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            memory: 256 << 20,
            table_elements: 100_000,
            instances: 100,
            wall: Duration::from_secs(30),
            fuel: None,
            host_calls: 1_000_000,
            log_bytes: 256 << 10,
            readings: 1_000_000,
            result_bytes: 64 << 20,
            state_bytes: 1 << 20,
            free_disk: None,
        }
    }
}

/// Receives a session's log lines and progress while it runs. It must not block.
pub trait Listener: Send + Sync {
    /// Receives a log line. Lines that exceed the log limit are not passed on.
    fn log(&self, line: &LogLine);
    /// Receives a progress report. `fraction` is between 0 and 1.
    fn progress(&self, fraction: f64, message: &str);
}

/// The result of a session, together with its logs, resource usage and state.
#[derive(Debug, Clone, PartialEq)]
pub struct Report {
    /// The observation, or why there is none.
    pub result: Result<Observation, Failure>,
    /// The readings that the instrument had taken when it failed.
    pub salvaged: Option<Observation>,
    /// Log lines, in order.
    pub logs: Vec<LogLine>,
    /// Resources used.
    pub usage: Usage,
    /// The seed of the guest's random numbers, and the digest of the rows that the guest read.
    pub transcript: Transcript,
    /// State to keep, if the guest stored any.
    pub state: Option<Vec<u8>>,
    /// The requests that were denied, such as `tcp 10.0.0.5:502`. The guest may have continued without them.
    pub denials: Vec<String>,
    /// What devices sent, and the guest did not get.
    pub losses: Vec<Loss>,
}

impl Report {
    /// Returns the readings of the call, whether or not it has failed.
    pub fn readings(&self) -> Option<&Observation> {
        self.result.as_ref().ok().or(self.salvaged.as_ref())
    }

    /// Like [`Self::readings`], for changing them.
    pub fn readings_mut(&mut self) -> Option<&mut Observation> {
        self.result.as_mut().ok().or(self.salvaged.as_mut())
    }

    /// The report of a call that never reached the instrument.
    pub fn failed(failure: Failure) -> Self {
        Self {
            result: Err(failure),
            salvaged: None,
            logs: Vec::new(),
            usage: Usage::default(),
            transcript: Transcript::default(),
            state: None,
            denials: Vec::new(),
            losses: Vec::new(),
        }
    }
}
