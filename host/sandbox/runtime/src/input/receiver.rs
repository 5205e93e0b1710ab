//! Moves the input of a connection into its inbox as it arrives, whether or not the guest is running.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::BoxStream;
use inquisitor_values::Timestamp;
use parking_lot::Mutex;
use wasmtime_wasi::p2::{StreamError, StreamResult};

use super::inbox::Inbox;
use super::queue::Arrival;

/// The input of a connection, in pieces that are not empty.
pub(crate) type Source = BoxStream<'static, StreamResult<Bytes>>;

pub(super) struct Receiver {
    pub(super) inbox: Inbox,
    /// `None` once the connection has ended.
    source: Option<Source>,
    /// The error that ended the connection. It is kept until the guest reads it.
    error: Option<StreamError>,
    task: Waker,
    guest: Option<Waker>,
}

impl Receiver {
    /// Starts a task that receives until the connection ends or is closed.
    pub(super) fn start(inbox: Inbox, source: Source) -> Arc<Mutex<Self>> {
        let task = Waker::noop().clone();
        let receiver =
            Arc::new(Mutex::new(Self { inbox, source: Some(source), error: None, task, guest: None }));
        let shared = Arc::clone(&receiver);
        tokio::spawn(poll_fn(move |context| {
            let mut receiver = shared.lock();
            receiver.task.clone_from(context.waker());
            receiver.fill();
            if receiver.is_readable()
                && let Some(guest) = receiver.guest.take()
            {
                guest.wake();
            }
            if receiver.is_open() { Poll::Pending } else { Poll::Ready(()) }
        }));
        receiver
    }

    /// Receives what has arrived, and arranges for the task to go on. Call this whenever the inbox gets room.
    ///
    /// The guest's own calls do this too, so that a busy host does not make a device look silent.
    pub(super) fn fill(&mut self) {
        while self.inbox.has_room()
            && let Some(source) = &mut self.source
            && let Poll::Ready(next) = source.poll_next_unpin(&mut Context::from_waker(&self.task))
        {
            match next.unwrap_or(Err(StreamError::Closed)) {
                Ok(bytes) => self.inbox.receive(&bytes, Timestamp::now()),
                Err(error) => {
                    self.error = Some(error);
                    self.close();
                }
            }
        }
    }

    pub(super) fn is_open(&self) -> bool {
        self.source.is_some()
    }

    /// Lets go of the device at once, because another step may be about to use it.
    pub(super) fn close(&mut self) {
        self.source = None;
        self.task.wake_by_ref();
    }

    fn is_readable(&self) -> bool {
        !self.inbox.is_empty() || !self.is_open()
    }

    pub(super) fn poll_readable(&mut self, context: &Context<'_>) -> Poll<()> {
        self.fill();
        if self.is_readable() {
            return Poll::Ready(());
        }
        self.guest = Some(context.waker().clone());
        Poll::Pending
    }

    pub(super) fn read(&mut self, most: usize) -> StreamResult<(Bytes, Vec<Arrival>)> {
        self.fill();
        if self.inbox.is_empty() && !self.is_open() {
            return Err(self.error.take().unwrap_or(StreamError::Closed));
        }
        let read = self.inbox.read(most);
        self.fill();
        Ok(read)
    }
}
