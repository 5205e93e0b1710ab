//! TCP connections that report readiness only when there is something to read. They are encrypted if the
//! grant requires it.
//!
//! wasmtime's TCP stream stays ready until a read finds nothing, so it reports more data to a guest that has
//! read everything. `select` in Python then returns and the read finds nothing. Libraries such as pymodbus
//! and pyvisa then treat the connection as broken, or wait past their timeouts. The stream in this module
//! therefore reads ahead, and is ready only if that read returned something.

use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use inquisitor_net::Secured;
use inquisitor_net::conversation::{Tap, Turn};
use tokio::time::timeout;
use wasmtime::component::Resource;
use wasmtime_wasi::p2::bindings::sockets::network::ErrorCode;
use wasmtime_wasi::p2::bindings::sockets::tcp::HostTcpSocket as _;
use wasmtime_wasi::p2::pipe::{ClosedInputStream, ClosedOutputStream};
use wasmtime_wasi::p2::{
    DynInputStream, InputStream, Pollable, SocketResult, StreamError, StreamResult, TcpSocket,
};
use wasmtime_wasi::sockets::WasiSocketsView as _;

use super::serial::{self, Streams};
use super::tap::Recorded;
use super::tls;
use crate::guest::Guest;

/// The maximum number of bytes to read ahead.
const AHEAD: usize = 16 << 10;

/// How long a server may take to complete the TLS handshake.
const TLS_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) async fn finish_connect(guest: &mut Guest, socket: Resource<TcpSocket>) -> SocketResult<Streams> {
    let (input, output) = match guest.wasi.serial_sockets.contains_key(&socket.rep()) {
        true => serial::finish_connect(guest, &socket)?,
        false => finish_tcp(guest, Resource::new_borrow(socket.rep())).await?,
    };
    if let Some(Tap::Recorder(recorder)) = guest.wasi.gate.grants().tap.clone() {
        let address = serial::remote_address(guest, socket)?;
        let device = guest.wasi.gate.device_at(address.into());
        recorder.event(&device, Turn { connect: true, ..Turn::default() });
        let inner = std::mem::replace(guest.table.get_mut(&input)?, Box::new(ClosedInputStream));
        *guest.table.get_mut(&input)? =
            Box::new(Recorded { inner, recorder: recorder.clone(), device: device.clone() });
        let inner = std::mem::replace(guest.table.get_mut(&output)?, Box::new(ClosedOutputStream));
        *guest.table.get_mut(&output)? = Box::new(Recorded { inner, recorder, device });
    }
    Ok((input, output))
}

async fn finish_tcp(guest: &mut Guest, socket: Resource<TcpSocket>) -> SocketResult<Streams> {
    let same = Resource::new_borrow(socket.rep());
    let (input, output) = guest.sockets().finish_connect(socket)?;
    let address = guest.sockets().remote_address(same)?.into();
    let mut inner = std::mem::replace(guest.table.get_mut(&input)?, Box::new(ClosedInputStream));
    let secured = guest.wasi.gate.secured(address).map_err(|error| {
        let why = error.to_string();
        guest.wasi.gate.fail_connection(&why);
        ErrorCode::ConnectionAborted
    })?;
    if let Some(Secured { to, name, config }) = secured {
        let outer = std::mem::replace(guest.table.get_mut(&output)?, Box::new(ClosedOutputStream));
        let agreed = match timeout(TLS_TIMEOUT, tls::connect(config, name, inner, outer)).await {
            Ok(agreed) => agreed,
            Err(_) => Err(format!("the server did not answer within {} s", TLS_TIMEOUT.as_secs())),
        };
        match agreed {
            Ok((plain, outer)) => {
                inner = plain;
                *guest.table.get_mut(&output)? = outer;
            }
            Err(why) => {
                guest.table.delete(input)?;
                guest.table.delete(output)?;
                guest.wasi.gate.fail_connection(&format!("TLS with {to}: {why}"));
                return Err(ErrorCode::ConnectionAborted.into());
            }
        }
    }
    *guest.table.get_mut(&input)? = Box::new(ReadAhead { inner, ahead: Bytes::new(), ended: None });
    Ok((input, output))
}

struct ReadAhead {
    inner: DynInputStream,
    ahead: Bytes,
    /// The error that stopped the read-ahead. It is kept until the guest reads it.
    ended: Option<StreamError>,
}

#[async_trait]
impl Pollable for ReadAhead {
    async fn ready(&mut self) {
        while self.ahead.is_empty() && self.ended.is_none() {
            self.inner.ready().await;
            match self.inner.read(AHEAD) {
                // The stream reported that it was ready but had no data. After this empty read, `ready` polls
                // the operating system again.
                Ok(nothing) if nothing.is_empty() => tokio::task::yield_now().await,
                Ok(bytes) => self.ahead = bytes,
                Err(error) => self.ended = Some(error),
            }
        }
    }
}

impl InputStream for ReadAhead {
    fn read(&mut self, size: usize) -> StreamResult<Bytes> {
        if !self.ahead.is_empty() {
            return Ok(self.ahead.split_to(size.min(self.ahead.len())));
        }
        match self.ended.take() {
            Some(error) => Err(error),
            None => self.inner.read(size),
        }
    }
}
