//! A relay between a host and a server, which breaks connections on demand.

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

use crate::devices::device;

pub(crate) struct Relay {
    pub(crate) address: String,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    clients: Vec<TcpStream>,
    /// A connection ends after this many bytes from the server.
    limit: Option<u64>,
    /// Whether a connection ends before it reaches the server.
    is_refusing: bool,
}

impl Relay {
    pub(crate) fn to(server: &str) -> Self {
        let state = Arc::<Mutex<State>>::default();
        let (shared, server) = (state.clone(), server.to_owned());
        let address = device(move |client| {
            let limit = {
                let mut state = shared.lock().unwrap();
                if state.is_refusing {
                    return Ok(());
                }
                state.clients.push(client.try_clone()?);
                state.limit.unwrap_or(u64::MAX)
            };
            let server = TcpStream::connect(&server)?;
            let (mut requests, mut onward) = (client.try_clone()?, server.try_clone()?);
            thread::spawn(move || {
                let _ = io::copy(&mut requests, &mut onward);
                onward.shutdown(Shutdown::Both)
            });
            let _ = io::copy(&mut server.take(limit), client);
            client.flush()?;
            client.shutdown(Shutdown::Write)
        });
        Self { address, state }
    }

    /// Ends all connections, and each new one after this many bytes from the server.
    pub(crate) fn cut(&self, after: u64) {
        let mut state = self.state.lock().unwrap();
        state.limit = Some(after);
        for client in state.clients.drain(..) {
            // It may be closed already.
            let _ = client.shutdown(Shutdown::Both);
        }
    }

    /// Ends all connections, and lets no new one reach the server.
    pub(crate) fn refuse(&self) {
        self.state.lock().unwrap().is_refusing = true;
        self.cut(0);
    }

    /// Passes new connections whole again.
    pub(crate) fn mend(&self) {
        let mut state = self.state.lock().unwrap();
        state.limit = None;
        state.is_refusing = false;
    }

    /// How many clients have connected since the last cut.
    pub(crate) fn clients(&self) -> usize {
        self.state.lock().unwrap().clients.len()
    }

    /// Whether a client has connected since the last cut.
    pub(crate) fn has_client(&self) -> bool {
        self.clients() > 0
    }
}
