//! An inquiry while it is driven: the state that all parts of the work share, and the signals that stop it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use inquisitor_findings::Memory;
use inquisitor_journal::Inquiry;
use inquisitor_journal::events::{Event, Observer};
use tokio_util::sync::CancellationToken;

use crate::Engine;
use crate::notify::Told;
use crate::suspects::Suspects;

/// Why no further step is started.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Stop {
    /// Somebody asked for the inquiry to end.
    Asked,
    /// The time of the whole inquiry is over.
    TimedOut,
    /// This host hands the inquiry back: somebody drives it on later.
    HandedBack,
    /// A step with `break_on_failure` failed.
    Broken { step: String, message: String },
    /// No finding can be drawn.
    NoFinding { message: String },
}

/// What may stop a drive from outside.
pub(crate) struct Signals {
    pub(crate) end: CancellationToken,
    pub(crate) hand_back: CancellationToken,
    /// When the time of the whole inquiry is over.
    pub(crate) deadline: Option<tokio::time::Instant>,
}

impl Signals {
    /// Waits for the first signal.
    pub(crate) async fn stopped(&self) -> Stop {
        tokio::select! {
            biased;
            () = self.end.cancelled() => Stop::Asked,
            () = past(self.deadline) => Stop::TimedOut,
            () = self.hand_back.cancelled() => Stop::HandedBack,
        }
    }

    /// Waits until this host is to hand the inquiry back.
    pub(crate) async fn handed_back(&self) {
        self.hand_back.cancelled().await;
    }

    /// The signals that count while the inquiry is being ended: only the one to hand it back.
    pub(crate) fn while_ending(&self) -> Self {
        Self { end: CancellationToken::new(), hand_back: self.hand_back.clone(), deadline: None }
    }
}

/// Waits until the deadline; for ever if it is `None`.
pub(crate) async fn past(deadline: Option<tokio::time::Instant>) {
    match deadline {
        Some(deadline) => tokio::time::sleep_until(deadline).await,
        None => std::future::pending().await,
    }
}

pub(crate) struct Run<'a> {
    pub(crate) engine: &'a Engine,
    /// As it stood when the drive began, without the histories of its steps.
    pub(crate) inquiry: &'a Inquiry,
    pub(crate) observer: Arc<dyn Observer>,
    /// Whether it observes again and again.
    pub(crate) continuous: bool,
    pub(crate) signals: Signals,
    /// Ends the calls that are under way.
    pub(crate) calls: CancellationToken,
    /// A summary of forgotten rounds, which goes into the next final record.
    pub(crate) memory: Mutex<Option<Box<Memory>>>,
    pub(crate) suspects: Suspects,
    pub(crate) told: Told,
    /// The executor that ran each step last, by position, for steps whose instrument may still be connected there.
    pub(crate) connected: Mutex<BTreeMap<usize, String>>,
}

impl Run<'_> {
    pub(crate) fn say(&self, event: Event) {
        self.observer.event(&self.inquiry.id, event);
    }

    /// Put this summary into the next final record.
    pub(crate) fn remember(&self, memory: Box<Memory>) {
        *self.memory.lock().unwrap_or_else(PoisonError::into_inner) = Some(memory);
    }

    pub(crate) fn connected(&self) -> MutexGuard<'_, BTreeMap<usize, String>> {
        self.connected.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Steps that run at once.
    pub(crate) fn workers(&self) -> usize {
        usize::try_from(self.inquiry.plan.execution.max_workers).unwrap_or(1).max(1)
    }
}
