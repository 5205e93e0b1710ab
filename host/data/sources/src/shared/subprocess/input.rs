//! Reads the child's standard input, which is a file. Each reader tracks its own position, because the file's
//! offset is shared with other processes.

use std::io::{self, Read, Seek, SeekFrom};

use inquisitor_os::child;
use inquisitor_os::file::Positioned as _;

/// Returns the size in bytes of the file on standard input.
pub(crate) fn length() -> u64 {
    child::input().metadata().map_or(0, |metadata| metadata.len())
}

/// A reader of the file on standard input. The field is the byte offset of the next read.
#[derive(Clone)]
pub(crate) struct From(pub(crate) u64);

impl Read for From {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let read = child::input().read_at(target, self.0)?;
        self.0 += read as u64;
        Ok(read)
    }
}

impl Seek for From {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(step) => length().checked_add_signed(step),
            SeekFrom::Current(step) => self.0.checked_add_signed(step),
        };
        self.0 = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.0)
    }
}
