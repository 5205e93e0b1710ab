//! Ends an idle session when another instrument needs its device. The session hands over its connection, or logs out.
//!
//! The plugin's checkpoint says what the next session must know about the connection, such as its keys.

use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_manifest::spec::Parameters;
use inquisitor_net::HANDOVER;
use inquisitor_resources::reservation::Reservation;
use inquisitor_values::Failure;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::Session;
use crate::loaded::Loaded;
use crate::tape::Tape;
use crate::wasi_state::HandedOver;

/// How long an idle instrument may take for its checkpoint, and to log out.
const PATIENCE: Duration = Duration::from_secs(2);

impl Session {
    /// Returns whether the plugin hands over connections, and this session has exactly one.
    pub fn can_hand_over(&mut self) -> bool {
        let guest = self.store.data();
        self.connection_parameters.is_some()
            && guest.wasi.latest_connection.is_some_and(|connection| connection.is_open(&guest.table))
            && self.is_alive()
            && !self.is_listening()
            && self.connections() == 1
    }

    /// Makes the next step open a session of its own, which takes over the connection of this one.
    pub fn keep_only_connection(&mut self) {
        self.is_resumable = false;
    }

    /// Returns whether the next step continues this session.
    pub fn is_resumable(&self) -> bool {
        self.is_resumable
    }

    /// Returns whether an instrument would make the same connection as this one has, with the same login.
    pub(crate) fn connects_like(&self, plugin: &Loaded, parameters: &Parameters) -> bool {
        self.plugin.digest_hex == plugin.digest_hex
            && self.connection_parameters == plugin.description.connection_parameters(parameters)
    }

    /// Gives the connection to `next`, and returns its checkpoint. Logs out if the plugin refuses that.
    pub(crate) async fn hand_over(mut self, next: &mut Self, reservation: Reservation) -> Option<Vec<u8>> {
        self.leave_step(reservation.clone());
        if let Ok(Ok(checkpoint)) = timeout(PATIENCE, self.checkpoint()).await
            && let Some(connection) = self.take_connection()
        {
            next.store.data_mut().wasi.handed_over = Some(Box::new(connection));
            // The instrument's destructor does not run, because it would log out.
            return Some(checkpoint);
        }
        self.free_device(reservation).await;
        None
    }

    /// Lets the instrument connect to the connection that [`Self::hand_over`] has given it.
    pub(crate) async fn take_over(&mut self, checkpoint: &[u8]) -> Result<(), Failure> {
        let restored = self.restore(checkpoint).await;
        // From now on, an instrument that connects wants a new connection.
        self.store.data_mut().wasi.handed_over = None;
        restored
    }

    /// Closes an instrument that waits between two steps. Its destructor runs with the memory of `reservation`.
    pub fn close(mut self, reservation: Reservation) -> BoxFuture<'static, ()> {
        self.leave_step(reservation);
        Box::pin(async move { drop(timeout(PATIENCE, self.finish()).await) })
    }

    /// Like [`Self::close`], and waits until the device takes another connection.
    pub(crate) async fn free_device(self, reservation: Reservation) {
        self.close(reservation).await;
        sleep(HANDOVER).await;
    }

    fn take_connection(&mut self) -> Option<HandedOver> {
        let guest = self.store.data_mut();
        HandedOver::take(
            guest.wasi.latest_connection?,
            &mut guest.table,
            &guest.wasi.gate,
            &mut guest.wasi.inputs,
        )
    }

    /// What follows belongs to no step, so nothing of it is recorded.
    fn leave_step(&mut self, reservation: Reservation) {
        self.store.data_mut().limiter.reservation = reservation;
        self.store.data_mut().tape = Tape::default();
        self.store.data_mut().cancel = CancellationToken::new();
    }
}
