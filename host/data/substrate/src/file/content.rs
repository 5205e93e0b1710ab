//! Reads an open file or a message as UTF-8, decompressing and decoding it as needed. Each reader has its own
//! position.

use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use encoding_rs::Encoding;
use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::read::MultiGzDecoder;
use inquisitor_os::file::Positioned as _;

use super::limits::MAX_LINE_BYTES;

/// The magic bytes at the start of a gzip file (RFC 1952).
pub(super) const GZIP: [u8; 2] = [0x1f, 0x8b];

/// A reader for the content of a file.
pub(super) type Input = Box<dyn Read + Send>;

/// The bytes of the content, either in a file or in memory.
#[derive(Clone)]
pub(super) enum Store {
    /// An open file. It is opened only once, because reopening it by name might give a different file.
    File(Arc<File>),
    Memory(Arc<[u8]>),
}

impl Store {
    fn read_at(&self, target: &mut [u8], position: u64) -> io::Result<usize> {
        match self {
            Self::File(file) => file.read_at(target, position),
            Self::Memory(bytes) => bytes.get(position as usize..).unwrap_or_default().read(target),
        }
    }

    fn len(&self) -> io::Result<u64> {
        match self {
            Self::File(file) => Ok(file.metadata()?.len()),
            Self::Memory(bytes) => Ok(bytes.len() as u64),
        }
    }
}

pub(super) struct Content {
    pub(super) store: Store,
    /// The range of bytes in `store` to read.
    pub(super) range: Range<u64>,
    /// The encoding to decode from. `None` leaves the bytes unchanged.
    pub(super) encoding: Option<&'static Encoding>,
    /// Set to cancel reading when the rows are no longer needed.
    pub(super) stop: Arc<AtomicBool>,
}

impl Content {
    pub(super) fn of(bytes: &[u8]) -> Self {
        Self { store: Store::Memory(bytes.into()), range: 0..u64::MAX, encoding: None, stop: Arc::default() }
    }

    /// Opens a reader at the start of the text.
    pub(super) fn open(&self) -> Input {
        self.watched(Arc::default())
    }

    /// Like [`Self::open`], but keeps `position` updated with the current position in the file.
    pub(super) fn watched(&self, position: Arc<AtomicU64>) -> Input {
        position.store(self.range.start, Ordering::Relaxed);
        let file = FromStart { store: self.store.clone(), position, end: self.range.end };
        let mut magic = [0; 2];
        // A read error is ignored here, because it is reported when the content is read.
        let is_packed = self.store.read_at(&mut magic, self.range.start).is_ok() && magic == GZIP;
        let stop = self.stop.clone();
        let bytes: Input = match is_packed {
            true => Box::new(Stoppable { input: MultiGzDecoder::new(file), stop }),
            false => Box::new(Stoppable { input: file, stop }),
        };
        match self.encoding {
            None => bytes,
            encoding => Box::new(DecodeReaderBytesBuilder::new().encoding(encoding).build(bytes)),
        }
    }

    /// Returns the progress at byte offset `position`, as a fraction of the content from 0 to 1.
    pub(super) fn share(&self, position: u64) -> Option<f64> {
        let end = self.store.len().ok()?.min(self.range.end);
        Some(if position >= end { 1.0 } else { position as f64 / end as f64 })
    }
}

/// Returns the length of the file up to the end of its last complete line. A program that writes through a
/// buffer leaves lines half written, and `-18.4` looks like `-1` until the rest arrives. Line ends cannot be
/// found in compressed text, so such a file is taken whole.
pub(super) fn whole_lines(file: &Store) -> io::Result<u64> {
    let mut chunk = [0; 4096];
    let begun = file.read_at(&mut chunk[..GZIP.len()], 0)?;
    if chunk[..begun] == GZIP {
        return Ok(u64::MAX);
    }
    let size = file.len()?;
    let mut end = size;
    // Search no further back than the maximum line length. A longer line is reported when the file is read.
    while size - end <= MAX_LINE_BYTES as u64 {
        let from = end.saturating_sub(chunk.len() as u64);
        let read = file.read_at(&mut chunk, from)?;
        if let Some(at) = memchr::memrchr2(b'\n', b'\r', &chunk[..read]) {
            return Ok(from + at as u64 + 1);
        }
        if from == 0 {
            return Ok(0);
        }
        end = from;
    }
    Ok(u64::MAX)
}

struct FromStart {
    store: Store,
    position: Arc<AtomicU64>,
    end: u64,
}

impl Read for FromStart {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let position = self.position.load(Ordering::Relaxed);
        let left = usize::try_from(self.end.saturating_sub(position)).unwrap_or(usize::MAX);
        let most = target.len().min(left);
        let read = self.store.read_at(&mut target[..most], position)?;
        self.position.store(position + read as u64, Ordering::Relaxed);
        Ok(read)
    }
}

/// A reader that fails once `stop` is set. It is needed because a small gzip file may unpack to many
/// gigabytes.
struct Stoppable<R> {
    input: R,
    stop: Arc<AtomicBool>,
}

impl<R: Read> Read for Stoppable<R> {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        if self.stop.load(Ordering::Relaxed) {
            return Err(io::Error::other("nobody waits for the rows any more"));
        }
        self.input.read(target)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_that_is_half_written_is_left_for_later() {
        let whole = |text: &[u8]| whole_lines(&Store::Memory(text.into())).unwrap();
        assert_eq!(whole(b"t,v\n1,-18.4\n2,-1"), 12);
        assert_eq!(whole(b"t,v\r1,-18.4\r"), 12);
        assert_eq!((whole(b""), whole(b"t,v")), (0, 0));
        let long = [b"a\n".as_slice(), &vec![b'x'; 10_000]].concat();
        assert_eq!(whole(&long), 2);
        assert_eq!(whole(&vec![b'x'; 2 * MAX_LINE_BYTES]), u64::MAX);
        assert_eq!(whole(&GZIP), u64::MAX);
    }
}
