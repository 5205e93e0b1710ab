//! A guest's lookup of a name. Wasmtime's own lookup takes a thread without any limit, and keeps it while the name server
//! is silent. This one shares the host's bounded threads.

use std::net::IpAddr;
use std::time::Duration;

use futures::FutureExt as _;
use url::Host;
use wasmtime_wasi::p2::Pollable;
use wasmtime_wasi::p2::bindings::sockets::network::ErrorCode;
use wasmtime_wasi::runtime::{AbortOnDropJoinHandle, spawn};

type Found = Result<std::vec::IntoIter<IpAddr>, ErrorCode>;

/// The entry in a guest's table for a `resolve-address-stream`.
pub(super) enum Lookup {
    Running(AbortOnDropJoinHandle<Found>),
    Done(Found),
}

impl Lookup {
    /// Starts to look a name up. An IP address needs no name server.
    pub(super) fn start(name: &str) -> Result<Self, ErrorCode> {
        // The parser also turns a name with letters beyond ASCII into Punycode.
        let address = match Host::parse(name) {
            Ok(Host::Domain(domain)) => return Ok(Self::Running(spawn(find(domain)))),
            Ok(Host::Ipv4(address)) => address.into(),
            Ok(Host::Ipv6(address)) => address.into(),
            Err(_) => name.parse().map_err(|_| ErrorCode::InvalidArgument)?,
        };
        Ok(Self::Done(Ok(vec![address].into_iter())))
    }

    pub(super) fn next_address(&mut self) -> Result<Option<IpAddr>, ErrorCode> {
        if let Self::Running(task) = self
            && let Some(found) = task.now_or_never()
        {
            *self = Self::Done(found);
        }
        match self {
            Self::Running(_) => Err(ErrorCode::WouldBlock),
            Self::Done(Ok(addresses)) => Ok(addresses.next()),
            Self::Done(Err(code)) => Err(*code),
        }
    }
}

#[wasmtime_wasi::async_trait]
impl Pollable for Lookup {
    async fn ready(&mut self) {
        if let Self::Running(task) = self {
            *self = Self::Done(task.await);
        }
    }
}

async fn find(domain: String) -> Found {
    // The time limit of the guest's call ends the wait.
    let found =
        inquisitor_net::resolve(&domain, 0, Duration::MAX).await.map_err(|_| ErrorCode::NameUnresolvable)?;
    Ok(Vec::from_iter(found.iter().map(|address| address.ip().to_canonical())).into_iter())
}
