//! Limits how much memory a server can make the client use. The limit is needed because the client library
//! trusts the message lengths that a server announces.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use inquisitor_net::Stream;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// The maximum size of a message from the server, in bytes. A message contains at most one row.
const MAX_MESSAGE: u32 = 2 << 20;
/// The maximum total size in bytes of all messages other than the query's rows. The client may keep such
/// messages in memory, so each one counts as its length plus [`OVERHEAD`] bytes.
const MAX_OTHERS: u32 = 512 << 10;
const OVERHEAD: u32 = 256;
/// The maximum number of requests that the server may answer. The client looks up each unknown type, and then
/// the types that it consists of. A hostile server could keep inventing types until the client's stack
/// overflows.
const MAX_ANSWERS: u32 = 64;
/// The type of a message that is a row.
const ROW: u8 = b'D';
/// The type of the message that ends an answer.
const READY: u8 = b'Z';

/// A stream wrapper that ends the connection if the server announces a message that is too long. The client
/// would otherwise hold the whole message in memory.
pub(super) struct Bounded {
    server: Box<dyn Stream>,
    /// Type and length of the current message.
    head: [u8; 5],
    /// The number of bytes of `head` that have been received.
    known: usize,
    /// Bytes of the current message that are still to come.
    rest: usize,
    /// Whether the query has been sent. From then on, row messages are part of the query's result and do not
    /// count towards `others`.
    reads_rows: Arc<AtomicBool>,
    /// The total size in bytes of all messages other than the query's rows.
    others: u32,
    /// The number of requests that the server has answered.
    answers: u32,
}

impl Bounded {
    pub(super) fn new(server: Box<dyn Stream>, reads_rows: Arc<AtomicBool>) -> Self {
        Self { server, reads_rows, head: [0; 5], known: 0, rest: 0, others: 0, answers: 0 }
    }

    fn look(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while let Some((first, others)) = bytes.split_first() {
            if self.rest > 0 {
                let passed = self.rest.min(bytes.len());
                (bytes, self.rest) = (&bytes[passed..], self.rest - passed);
                continue;
            }
            self.head[self.known] = *first;
            (bytes, self.known) = (others, self.known + 1);
            if let [kind, length @ ..] = self.head
                && self.known == self.head.len()
            {
                let length = u32::from_be_bytes(length);
                if kind != ROW || !self.reads_rows.load(Ordering::Relaxed) {
                    self.others = self.others.saturating_add(length).saturating_add(OVERHEAD);
                }
                self.answers += u32::from(kind == READY);
                if self.others > MAX_OTHERS || self.answers > MAX_ANSWERS {
                    return Err(io::Error::other("the server says too much beside rows"));
                }
                if length > MAX_MESSAGE {
                    return Err(io::Error::other(format!(
                        "a row has {length} bytes, and may have {MAX_MESSAGE}"
                    )));
                }
                // The length includes its own four bytes.
                (self.known, self.rest) = (0, length.saturating_sub(4) as usize);
            }
        }
        Ok(())
    }
}

impl AsyncRead for Bounded {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = into.filled().len();
        ready!(Pin::new(&mut self.server).poll_read(context, into))?;
        Poll::Ready(self.look(&into.filled()[before..]))
    }
}

impl AsyncWrite for Bounded {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.server).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.server).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.server).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_told_apart_wherever_they_are_cut() {
        let small = [b"D\0\0\0\x06ab".as_slice(), b"Z\0\0\0\x05I", b"1\0\0\0\x04"].concat();
        let large = [&small[..], b"D\0\x30\0\0"].concat();
        for size in 1..large.len() {
            let mut bounded = Bounded::new(Box::new(tokio::io::empty()), Arc::default());
            small.chunks(size).for_each(|part| bounded.look(part).unwrap());
            let mut bounded = Bounded::new(Box::new(tokio::io::empty()), Arc::default());
            assert!(large.chunks(size).any(|part| bounded.look(part).is_err()), "{size}");
        }
    }

    #[test]
    fn a_server_cannot_have_the_client_ask_without_end() {
        let mut bounded = Bounded::new(Box::new(tokio::io::empty()), Arc::default());
        let answer = b"Z\0\0\0\x05I".as_slice();
        (0..MAX_ANSWERS).for_each(|_| bounded.look(answer).unwrap());
        assert!(bounded.look(answer).is_err());
        // Rows that arrive before the query has been sent count towards the memory limit too.
        let mut bounded = Bounded::new(Box::new(tokio::io::empty()), Arc::default());
        let row = [b"D\0\x10\0\0".as_slice(), &[0; (1 << 20) - 4]].concat();
        assert!((0..5).any(|_| bounded.look(&row).is_err()));
    }
}
