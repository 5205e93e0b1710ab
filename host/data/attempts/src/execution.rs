//! How an attempt reaches the executor that runs it.
//!
//! The host that drives an inquiry leases each step on behalf of an executor, lets that executor run the
//! attempt, and records the result. Only the driver writes records, using the token of the lease. An executor
//! that the driver has given up on therefore changes nothing, even if it is still running.

use std::sync::Arc;

use async_trait::async_trait;
pub use inquisitor_manifest::spec::InputValue;
use inquisitor_model::call::LogLine;
use inquisitor_values::{Digest, InquiryId, TenantName};
use serde::{Deserialize, Serialize};

use crate::answer::Answer;
use crate::events::Event;
use crate::inquiry::Token;
use crate::parts::KeptState;

/// An attempt that is leased to an executor. The executor reads the plan and the tenant's limits from the
/// journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// The inquiry.
    pub inquiry: InquiryId,
    /// Position of the step in its plan.
    pub step: usize,
    /// The round number.
    pub round: u32,
    /// The fencing token of the lease.
    pub token: Token,
    /// The number of other executors that are known to have crashed while running this step.
    #[serde(rename = "deaths")]
    pub crashes: u32,
    /// State that the instrument kept in an earlier step.
    pub state: Option<KeptState>,
    /// The replaced inquiry whose open session this attempt may take over.
    ///
    /// It is not serialized here, so that older hosts can still decode an assignment. A worker receives it in
    /// `Order::predecessor`, in the `leases` crate.
    #[serde(skip)]
    pub predecessor: Option<InquiryId>,
    /// The earlier readings for the step's parameters. They are sent beside the assignment, as `predecessor` is.
    #[serde(skip)]
    pub readings: Vec<InputValue>,
    /// The tracing span that the attempt belongs to, as serialized by [`Propagation`].
    pub trace: Option<String>,
    /// The data that the attempt may access. Only the host that drives the inquiry needs this field, so it is
    /// not sent to other hosts.
    #[serde(skip)]
    pub scope: Scope,
}

/// The data that an attempt may access, in addition to its inquiry's plan and the rows that were pushed for
/// its step.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Scope {
    /// The tenant whose quota the result counts against.
    pub tenant: TenantName,
    /// The blobs that the attempt may read: its plugin, its state and the files that came with the
    /// submission.
    pub blobs: Vec<Digest>,
}

/// The prefix of the executor names of workers. A member's name never contains a slash.
pub const WORKER_PREFIX: &str = "worker/";

/// Whether the executor of this name is a worker and not a member.
pub fn is_worker(executor: &str) -> bool {
    executor.starts_with(WORKER_PREFIX)
}

/// The error for an attempt that gave no answer, because its executor is unreachable, has stopped, or
/// cannot store the result. This does not indicate a fault of the instrument.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct Lost {
    /// Why the attempt was lost. This text is written to the log.
    pub reason: String,
    /// Whether the executor stopped responding, in which case the attempt may have crashed it.
    pub is_silent: bool,
    /// Whether the instrument may have been called.
    pub may_have_run: bool,
}

impl Lost {
    /// Creates the error for an attempt that the executor itself reports as lost.
    pub fn new(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), is_silent: false, may_have_run: true }
    }

    /// Creates the error for an attempt that was lost before the executor started it.
    pub fn unstarted(reason: impl Into<String>) -> Self {
        Self { may_have_run: false, ..Self::new(reason) }
    }

    /// Creates the error for an attempt that was lost because its executor stopped responding.
    pub fn silently(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), is_silent: true, may_have_run: true }
    }
}

/// A callback that receives an instrument's progress and log messages. It must not block.
pub type OnMessage = Arc<dyn Fn(InstrumentMessage) + Send + Sync>;

/// Runs attempts that a driver leased to it.
#[async_trait]
pub trait Executor: Send + Sync {
    /// Runs an attempt to completion. A failure of the instrument is also an answer. All blobs
    /// that the answer refers to are in the journal by the time it is returned. `on_message` receives the
    /// instrument's messages while it runs. Dropping the future ends the attempt.
    ///
    /// # Errors
    /// Fails if the attempt will give no answer. Another executor may then get the step.
    async fn run(&self, assignment: &Assignment, on_message: OnMessage) -> Result<Answer, Lost>;
}

/// An executor that reports how many attempts it accepts.
pub trait Worker: Executor {
    /// Returns how many attempts this executor currently accepts.
    ///
    /// # Errors
    /// If it accepts no attempts.
    fn offer(&self) -> Result<Offer, Declined>;

    /// Returns the names of this executor's serial ports.
    fn serial_ports(&self) -> Vec<String> {
        Vec::new()
    }
}

/// Why a worker takes no attempts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Declined {
    /// The worker has not loaded its plugins yet.
    #[error("its plugins are loading")]
    Starting,
    /// The worker could not store a result.
    #[error("its disk is almost full")]
    DiskFull,
    /// The worker is shutting down.
    #[error("it is stopping")]
    Stopping,
}

/// The executors that a driver can choose from. The leader keeps this set up to date. Removing an executor
/// does not affect its running attempts, because each attempt detects a lost executor through its own
/// connection.
pub trait Executors: Send + Sync {
    /// Adds an executor with its [`Offer`] of slots. If the executor is already known, replaces its previous
    /// offer.
    fn offer(&self, name: &str, executor: Arc<dyn Executor>, offer: Offer);

    /// Notes the names of an executor's serial ports. They are remembered while the executor is withdrawn.
    fn set_serial_ports(&self, name: &str, ports: Vec<String>);

    /// Removes an executor until it is offered again.
    fn withdraw(&self, name: &str);

    /// Removes the executors for whose names `keeps` returns false.
    fn retain(&self, keeps: &dyn Fn(&str) -> bool);
}

/// The number of attempts that an executor accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// The number of attempts that the executor runs at once. If this is 0, it accepts only attempts that
    /// need its serial ports.
    #[serde(rename = "places")]
    pub slots: u32,
    /// The number of slots that other calls occupy. Leased attempts are not included, because the driver
    /// counts them itself.
    pub busy: u32,
}

/// Propagates the tracing context from one host to another. The default methods propagate nothing.
pub trait Propagation: Send + Sync {
    /// Returns the current span as a W3C `traceparent`.
    fn current(&self) -> Option<String> {
        None
    }

    /// Makes a span that has not started yet a child of `parent`, a value returned by
    /// [`Propagation::current`]. An invalid `parent` is ignored.
    fn adopt(&self, span: &tracing::Span, parent: &str) {
        let _ = (span, parent);
    }
}

/// A [`Propagation`] that propagates no tracing context.
pub struct Untraced;

impl Propagation for Untraced {}

/// A message from a running instrument, which the executor forwards to the driver. Other events are not
/// forwarded, because the metrics count each call on the host that makes it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InstrumentMessage {
    /// A progress report.
    Progress {
        /// The progress, from 0 to 1.
        fraction: f64,
        /// A description of what the instrument is doing.
        message: String,
    },
    /// A log line.
    Log(LogLine),
    /// The attempt waits for a device or a server, and takes no call slot meanwhile.
    Waiting,
}

impl InstrumentMessage {
    /// Converts an event into an instrument's message. Returns `None` if the event is not from an instrument.
    pub fn of(event: &Event) -> Option<Self> {
        match event {
            Event::StepProgress { fraction, message, .. } => {
                Some(Self::Progress { fraction: *fraction, message: message.clone() })
            }
            Event::StepLog { line, .. } => Some(Self::Log(line.clone())),
            _ => None,
        }
    }

    /// Converts the message into an event of the step named `step`. Returns `None` if it is only for the driver.
    pub fn into_event(self, step: String) -> Option<Event> {
        match self {
            Self::Progress { fraction, message } => Some(Event::StepProgress { step, fraction, message }),
            Self::Log(line) => Some(Event::StepLog { step, line }),
            Self::Waiting => None,
        }
    }
}
