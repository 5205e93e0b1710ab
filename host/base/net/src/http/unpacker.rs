//! Decompresses the body of a response, part by part.

use std::io::{self, Write as _};

use flate2::write::MultiGzDecoder;
use flate2::{Decompress, FlushDecompress, Status};

/// The room that each step of deflate gets for its output.
const ROOM: usize = 32 << 10;

pub(super) enum Unpacker {
    Gzip(Box<MultiGzDecoder<Vec<u8>>>),
    /// The decoder is `None` before the first byte.
    Deflate {
        decoder: Option<Box<Decompress>>,
        has_ended: bool,
    },
}

impl Unpacker {
    pub(super) fn gzip() -> Self {
        Self::Gzip(Box::new(MultiGzDecoder::new(Vec::new())))
    }

    pub(super) fn deflate() -> Self {
        Self::Deflate { decoder: None, has_ended: false }
    }

    /// Appends what `part` unpacks to.
    pub(super) fn unpack(&mut self, mut part: &[u8], output: &mut Vec<u8>) -> io::Result<()> {
        match self {
            Self::Gzip(decoder) => {
                decoder.write_all(part)?;
                output.append(decoder.get_mut());
            }
            Self::Deflate { decoder, has_ended } => {
                // RFC 9110 asks for the header of zlib, whose first byte ends in 8. Many servers leave it out.
                let has_header = part.first().is_some_and(|byte| byte & 0x0f == 8);
                let decoder = decoder.get_or_insert_with(|| Box::new(Decompress::new(has_header)));
                while !*has_ended {
                    output.reserve(ROOM);
                    let before = (decoder.total_in(), output.len());
                    *has_ended =
                        decoder.decompress_vec(part, output, FlushDecompress::None)? == Status::StreamEnd;
                    part = &part[(decoder.total_in() - before.0) as usize..];
                    if before == (decoder.total_in(), output.len()) {
                        break;
                    }
                }
            }
        }
        Ok(())
    }

    /// Appends the rest, and returns whether the data were whole.
    pub(super) fn finish(&mut self, output: &mut Vec<u8>) -> bool {
        match self {
            Self::Gzip(decoder) => {
                let is_whole = decoder.try_finish().is_ok();
                output.append(decoder.get_mut());
                is_whole
            }
            // The answer 304 has no body.
            Self::Deflate { decoder, has_ended } => *has_ended || decoder.is_none(),
        }
    }
}
