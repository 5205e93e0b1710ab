//! TLS that the host handles for a guest. The guest has a plain connection, and the host encrypts the traffic
//! on the network. An instrument therefore needs neither certificates nor a TLS library, in any language.

use std::io::{ErrorKind, Read as _, Write as _};
use std::sync::Arc;

use async_trait::async_trait;
use bytes::{Bytes, BytesMut};
use inquisitor_net::explain_tls_error;
use parking_lot::{Mutex, MutexGuard};
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection};
use wasmtime_wasi::p2::{
    DynInputStream, DynOutputStream, InputStream, OutputStream, Pollable, StreamError, StreamResult,
};

/// The maximum number of encrypted bytes that are read from the network at once.
const WIRE: usize = 16 << 10;
/// The maximum number of bytes that a guest may write at once. This is the size of one TLS record (RFC 8446,
/// section 5.1).
const RECORD: usize = 16 << 10;
/// Bytes that encryption may add to what the guest wrote.
const OVERHEAD: usize = 1 << 10;

/// The TLS connection, shared by the input and output streams.
#[derive(Clone)]
struct Shared(Arc<Mutex<ClientConnection>>);

impl Shared {
    fn lock(&self) -> MutexGuard<'_, ClientConnection> {
        self.0.lock()
    }

    /// Takes the encrypted bytes that are waiting to be sent.
    fn outgoing(&self) -> Result<Bytes, String> {
        let (mut connection, mut bytes) = (self.lock(), Vec::new());
        while connection.wants_write() {
            connection.write_tls(&mut bytes).map_err(|error| error.to_string())?;
        }
        Ok(bytes.into())
    }
}

/// Does the TLS handshake over connected streams. The streams that are returned carry plain text.
///
/// # Errors
/// A sentence that says why the handshake failed.
pub(super) async fn connect(
    config: Arc<ClientConfig>,
    name: ServerName<'static>,
    input: DynInputStream,
    mut output: DynOutputStream,
) -> Result<(DynInputStream, DynOutputStream), String> {
    let connection = ClientConnection::new(config, name).map_err(|error| explain_tls_error(&error))?;
    let shared = Shared(Arc::new(Mutex::new(connection)));
    let mut reader = Reader { shared: shared.clone(), wire: input, plain: BytesMut::new(), is_over: false };
    loop {
        let outgoing = shared.outgoing()?;
        if !outgoing.is_empty() {
            output.write_ready().await.and_then(|_| output.write(outgoing)).map_err(told)?;
        }
        if !shared.lock().is_handshaking() {
            break;
        }
        reader.wire.ready().await;
        let bytes = reader.wire.read(WIRE).map_err(told)?;
        if let Err(error) = reader.decrypt(&bytes) {
            if let Ok(alert) = shared.outgoing() {
                let _ = output.write(alert);
            }
            return Err(error);
        }
    }
    Ok((Box::new(reader), Box::new(Writer { shared, wire: output })))
}

fn told(error: StreamError) -> String {
    match error {
        StreamError::Closed => "the server closed the connection; does it speak TLS at this port?".to_owned(),
        other => other.to_string(),
    }
}

struct Reader {
    shared: Shared,
    wire: DynInputStream,
    /// Decrypted bytes that the guest has not read yet.
    plain: BytesMut,
    /// Whether the server has signalled the end of its data.
    is_over: bool,
}

impl Reader {
    fn decrypt(&mut self, mut bytes: &[u8]) -> Result<(), String> {
        let mut connection = self.shared.lock();
        while !bytes.is_empty() && !self.is_over {
            connection.read_tls(&mut bytes).map_err(|error| error.to_string())?;
            let state = connection.process_new_packets().map_err(|error| explain_tls_error(&error))?;
            let mut plain = vec![0; state.plaintext_bytes_to_read()];
            match connection.reader().read_exact(&mut plain) {
                Err(error) if error.kind() != ErrorKind::WouldBlock => return Err(error.to_string()),
                _ => self.plain.extend_from_slice(&plain),
            }
            self.is_over = state.peer_has_closed();
        }
        Ok(())
    }
}

#[async_trait]
impl Pollable for Reader {
    async fn ready(&mut self) {
        if self.plain.is_empty() && !self.is_over {
            self.wire.ready().await;
        }
    }
}

impl InputStream for Reader {
    fn read(&mut self, size: usize) -> StreamResult<Bytes> {
        if self.plain.is_empty() {
            if self.is_over {
                return Err(StreamError::Closed);
            }
            let bytes = self.wire.read(WIRE).map_err(|error| match error {
                // An attacker on the path can cut the connection, which must not be mistaken for a regular
                // close.
                StreamError::Closed => failed("the connection was cut off"),
                other => other,
            })?;
            self.decrypt(&bytes).map_err(|error| failed(&error))?;
        }
        Ok(self.plain.split_to(size.min(self.plain.len())).freeze())
    }
}

struct Writer {
    shared: Shared,
    wire: DynOutputStream,
}

#[async_trait]
impl Pollable for Writer {
    async fn ready(&mut self) {
        self.wire.ready().await;
    }
}

impl OutputStream for Writer {
    fn check_write(&mut self) -> StreamResult<usize> {
        Ok(self.wire.check_write()?.saturating_sub(OVERHEAD).min(RECORD))
    }

    fn write(&mut self, bytes: Bytes) -> StreamResult<()> {
        self.shared.lock().writer().write_all(&bytes).map_err(|error| failed(&error.to_string()))?;
        let outgoing = self.shared.outgoing().map_err(|error| failed(&error))?;
        self.wire.write(outgoing)
    }

    fn flush(&mut self) -> StreamResult<()> {
        self.wire.flush()
    }
}

impl Drop for Writer {
    /// Sends a TLS close notification, if that is possible without waiting.
    fn drop(&mut self) {
        self.shared.lock().send_close_notify();
        if let (Ok(outgoing), Ok(1..)) = (self.shared.outgoing(), self.wire.check_write()) {
            let _ = self.wire.write(outgoing);
        }
    }
}

fn failed(why: &str) -> StreamError {
    StreamError::LastOperationFailed(wasmtime::format_err!("TLS: {why}"))
}
