//! The streams of a connection whose [conversation](inquisitor_net::conversation) is recorded or replayed.

use std::sync::Arc;
use std::time::Instant;

use async_trait::async_trait;
use bytes::Bytes;
use futures::FutureExt as _;
use inquisitor_net::conversation::{Data, Player, Recorder, Turn};
use wasmtime_wasi::p2::{
    DynInputStream, DynOutputStream, InputStream, OutputStream, Pollable, StreamError, StreamResult,
};

/// The maximum number of bytes that a replayed device accepts in one write.
const ROOM: usize = 64 << 10;

pub(super) struct Recorded<S> {
    pub(super) inner: S,
    pub(super) recorder: Arc<Recorder>,
    pub(super) device: String,
}

#[async_trait]
impl Pollable for Recorded<DynInputStream> {
    async fn ready(&mut self) {
        if self.inner.ready().now_or_never().is_none() {
            self.recorder.wait(&self.device);
            self.inner.ready().await;
            self.recorder.silence(&self.device);
        }
    }
}

impl InputStream for Recorded<DynInputStream> {
    fn read(&mut self, size: usize) -> StreamResult<Bytes> {
        let read = self.inner.read(size);
        match &read {
            Ok(_) if size == 0 => {}
            Ok(bytes) if bytes.is_empty() => self.recorder.silence(&self.device),
            Ok(bytes) => {
                self.recorder.event(&self.device, Turn { receive: Data(bytes.to_vec()), ..Turn::default() });
            }
            Err(_) => self.recorder.event(&self.device, Turn { close: true, ..Turn::default() }),
        }
        read
    }
}

#[async_trait]
impl Pollable for Recorded<DynOutputStream> {
    async fn ready(&mut self) {
        self.inner.ready().await;
    }
}

impl OutputStream for Recorded<DynOutputStream> {
    fn check_write(&mut self) -> StreamResult<usize> {
        self.inner.check_write()
    }

    fn write(&mut self, bytes: Bytes) -> StreamResult<()> {
        self.recorder.event(&self.device, Turn { send: Data(bytes.to_vec()), ..Turn::default() });
        self.inner.write(bytes)
    }

    fn flush(&mut self) -> StreamResult<()> {
        self.inner.flush()
    }
}

/// Returns the input and output streams of a replayed device to which `player` has connected.
pub(super) fn played(player: Arc<Player>, device: String) -> (DynInputStream, DynOutputStream) {
    (Box::new(Answers(player.clone(), device.clone())), Box::new(Questions(player, device)))
}

struct Answers(Arc<Player>, String);

#[async_trait]
impl Pollable for Answers {
    async fn ready(&mut self) {
        while let Some(due) = self.0.readable_at(&self.1) {
            if due <= Instant::now() {
                return;
            }
            tokio::time::sleep_until(due.into()).await;
        }
        // No response is pending, and the guest cannot send a request while it waits here. The stream
        // therefore never becomes ready.
        std::future::pending::<()>().await;
    }
}

impl InputStream for Answers {
    fn read(&mut self, size: usize) -> StreamResult<Bytes> {
        self.0.receive(&self.1, size).map(Bytes::from).ok_or(StreamError::Closed)
    }
}

struct Questions(Arc<Player>, String);

#[async_trait]
impl Pollable for Questions {
    async fn ready(&mut self) {}
}

impl OutputStream for Questions {
    fn check_write(&mut self) -> StreamResult<usize> {
        Ok(ROOM)
    }

    fn write(&mut self, bytes: Bytes) -> StreamResult<()> {
        self.0.send(&self.1, &bytes);
        Ok(())
    }

    fn flush(&mut self) -> StreamResult<()> {
        Ok(())
    }
}
