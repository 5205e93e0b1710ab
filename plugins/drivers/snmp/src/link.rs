//! Exchanges datagrams with an agent, and tells its silence from answers that cannot be used.

use std::io::ErrorKind;

use inquisitor_sdk::{Error, udp};

pub(crate) struct Link {
    pub(crate) socket: udp::Socket,
    /// The likely causes of silence.
    pub(crate) hint: &'static str,
    /// Whether a datagram has been dropped since the last good answer.
    has_dropped: bool,
}

impl Link {
    pub(crate) fn new(socket: udp::Socket, hint: &'static str) -> Self {
        Self { socket, hint, has_dropped: false }
    }

    /// Sends a message, and returns the first answer that `accept` takes.
    pub(crate) fn ask<T>(&mut self, message: &[u8], accept: impl Fn(&[u8]) -> Option<T>) -> Result<T, Error> {
        let answer = self.socket.ask(message, |datagram| {
            let answer = accept(datagram);
            self.has_dropped = answer.is_none();
            answer
        });
        answer.map_err(|error| match error.kind() {
            ErrorKind::TimedOut if self.has_dropped => Error::unavailable(format!(
                "the agent's answers are malformed or belong to other requests ({error}); check its firmware \
                 and the `timeout`"
            )),
            ErrorKind::TimedOut => Error::unavailable(format!("{error}; {}", self.hint)),
            _ => error.into(),
        })
    }
}
