//! The parts of a host that are needed to send notices.

use std::sync::Arc;

use inquisitor_conductor::Conductor;
use inquisitor_engine::{Engine, Vitals};
use inquisitor_executor::LocalExecutor;
use inquisitor_net::http::Transport;
use inquisitor_values::Timestamp;

use crate::services::MailSessions;

/// The parts of a host that are needed to send notices. `inquisitor run` also provides them.
pub struct Sender {
    pub(super) conductor: Arc<Conductor>,
    pub(super) executor: Arc<LocalExecutor>,
    pub(super) vitals: Arc<Vitals>,
    pub(super) pages: PagesAddress,
    pub(super) mail: Arc<MailSessions>,
    /// Takes the place of the network in a simulation.
    pub(super) transport: Option<Arc<dyn Transport + Send>>,
    calendar: Box<dyn Fn() -> Timestamp + Send + Sync>,
}

/// The address of the host's web pages, which notices link to.
#[derive(Default)]
pub struct PagesAddress {
    /// The base URL for links.
    pub url: String,
    /// Whether the operator configured `url`. If not, links prefer the address that a browser used when it
    /// saved the receiver.
    pub is_stated: bool,
}

impl Sender {
    /// A sender whose notices link to these pages.
    pub fn new(conductor: Arc<Conductor>, engine: &Engine, pages: PagesAddress) -> Self {
        Self {
            conductor,
            executor: engine.executor().clone(),
            vitals: engine.vitals().clone(),
            pages,
            mail: Arc::default(),
            transport: None,
            calendar: Box::new(Timestamp::now),
        }
    }

    /// Replaces the network and the system clock, for a simulation.
    #[must_use]
    pub fn simulated(
        self,
        transport: Arc<dyn Transport + Send>,
        calendar: impl Fn() -> Timestamp + Send + Sync + 'static,
    ) -> Self {
        Self { transport: Some(transport), calendar: Box::new(calendar), ..self }
    }

    pub(super) fn now(&self) -> Timestamp {
        (self.calendar)()
    }
}
