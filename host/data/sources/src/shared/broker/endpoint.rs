//! The information that is needed to connect to a broker. A client gets this instead of a connection, because
//! it may need several connections.

use std::time::Duration;

use inquisitor_net::{Encryption, Grants, Stream, Trust};
use inquisitor_resources::threads::Threads;
use inquisitor_values::Failure;

use super::parameters::Topics;

#[derive(Clone)]
pub(crate) struct Endpoint {
    /// The broker's address as shown in error messages. It contains no secret.
    pub(crate) url: String,
    /// `host:port`.
    pub(crate) authority: String,
    pub(crate) encryption: Encryption,
    /// The URL of the WebSocket that carries the protocol, if one does. It may contain a secret.
    pub(crate) websocket: Option<String>,
    pub(crate) grants: Grants,
    /// The low-priority threads that read all data from the broker. They are needed because a broker may send
    /// without pause.
    pub(crate) threads: Threads,
}

impl Endpoint {
    pub(crate) async fn connect(&self, timeout: Duration) -> Result<Box<dyn Stream>, Failure> {
        inquisitor_net::connect(self.grants.clone(), &self.authority, self.encryption, timeout).await
    }

    /// Returns a digest of all that two subscribers must have in common to share a connection. It stays in memory, because
    /// it covers the password.
    pub(super) fn login(&self, asked: &Topics) -> String {
        let is_encrypted = !matches!(self.encryption, Encryption::None);
        let trust = self.grants.trust.iter().find(|trust| trust.to().eq_ignore_ascii_case(&self.authority));
        let server = (self.authority.to_lowercase(), is_encrypted, &self.websocket, trust.map(Trust::digest));
        // A second connection with the same client id would disconnect the first.
        let settings =
            if asked.fixed_id.is_some() { None } else { Some((asked.keep_alive, asked.max_queued)) };
        let all = serde_json::json!([server, asked.user, asked.token, asked.fixed_id, settings]);
        inquisitor_manifest::digest(all.to_string().as_bytes())
    }

    /// Returns the error message for a broker that accepts the connection and then sends nothing.
    pub(crate) fn silence(&self, timeout: Duration) -> String {
        format!("{} did not answer within {} s", self.url, timeout.as_secs_f64())
    }
}
