//! Logs rejected connections. The log has enough detail to diagnose a wrong secret, and is rate-limited so
//! that strangers cannot fill a disk.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::error::{ErrorKind, PeerError};

/// The minimum time between two warnings.
const PAUSE: Duration = Duration::from_secs(10);

/// Counts the connections that were rejected since the last warning.
#[derive(Debug, Default)]
pub(crate) struct RejectionLog(Mutex<(u64, Option<Instant>)>);

impl RejectionLog {
    /// Logs a peer that failed to authenticate, or that this member must not talk to.
    pub(crate) fn turned_away(&self, address: SocketAddr, error: &PeerError) {
        let why = match error.kind() {
            ErrorKind::Unproven => {
                "it does not know the cluster's secret or, if it is a worker, WORKER_SECRET".to_owned()
            }
            ErrorKind::Refused => "it left before it had proved itself".to_owned(),
            kind => kind.to_string(),
        };
        self.count(address, &why);
    }

    /// Records that an unauthenticated connection was closed to make room for others.
    pub(crate) fn pushed_out(&self, address: SocketAddr) {
        self.count(address, "too many connections at a time that had not proved themselves");
    }

    fn count(&self, address: SocketAddr, why: &str) {
        tracing::debug!(%address, why, "a connection was turned away");
        let mut state = self.0.lock();
        let (count, warned) = &mut *state;
        *count += 1;
        if warned.is_none_or(|warned| warned.elapsed() >= PAUSE) {
            tracing::warn!(connections = *count, latest = %address, why, "connections to the members' port were turned away");
            (*count, *warned) = (0, Some(Instant::now()));
        }
    }
}
