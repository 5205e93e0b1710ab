//! Streams the output of blocking code to async code, piece by piece.

use std::io::{BufWriter, ErrorKind, Write};

use bytes::Bytes;
use tokio::sync::mpsc;

use crate::error::{ConductorError, Result};
use crate::storage::blocking::blocking;

/// The most bytes in one piece.
pub(crate) const PIECE_BYTES: usize = 1 << 20;

/// A stream of the bytes that a blocking thread writes, in pieces. The thread blocks until its pieces are
/// consumed, and ends when the stream is dropped.
pub(crate) struct Pieces(mpsc::Receiver<Result<Bytes>>);

impl Pieces {
    pub(crate) fn of(write: impl FnOnce(&mut dyn Write) -> Result<()> + Send + 'static) -> Self {
        let (sender, pieces) = mpsc::channel(1);
        let failures = sender.clone();
        let written = blocking(move || {
            let mut out = BufWriter::with_capacity(PIECE_BYTES, PieceWriter(sender));
            write(&mut out)?;
            out.flush().map_err(|_| ConductorError::Closed)
        });
        tokio::spawn(async move {
            if let Err(error) = written.await {
                // The stream may already have been dropped.
                let _ = failures.send(Err(error)).await;
            }
        });
        Self(pieces)
    }

    /// The next piece, which is never empty; `None` at the end.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>> {
        self.0.recv().await.transpose()
    }
}

struct PieceWriter(mpsc::Sender<Result<Bytes>>);

impl Write for PieceWriter {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        for piece in bytes.chunks(PIECE_BYTES) {
            self.0.blocking_send(Ok(Bytes::copy_from_slice(piece))).map_err(|_| ErrorKind::BrokenPipe)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}
