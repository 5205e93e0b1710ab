//! The frames that an executor sends while it runs an attempt. Each frame consists of a kind, a length, and a
//! body of that length.

use bytes::{Buf as _, Bytes, BytesMut};

/// The maximum size of a frame's body. Most frames have only a few bytes. The largest is a record, which has
/// up to 16 KiB of readings plus the messages about denied requests and a failure.
pub(crate) const MAX_FRAME_BYTES: usize = 1 << 20;

/// The size of a frame's header: one byte for the kind and four bytes for the length.
const HEAD_BYTES: usize = 5;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Frame {
    /// A heartbeat: the executor is still running the attempt.
    Beat,
    /// A message from the instrument, as JSON.
    Message(Bytes),
    /// The attempt's record as JSON. This frame ends the stream.
    Record(Bytes),
    /// The reason why the attempt will have no record. This frame ends the stream.
    Lost(String),
}

impl Frame {
    /// Encodes the frame.
    ///
    /// # Errors
    /// If the frame's body is larger than [`MAX_FRAME_BYTES`].
    pub(crate) fn encode(&self) -> Result<Bytes, String> {
        let (kind, body): (u8, &[u8]) = match self {
            Self::Beat => (0, &[]),
            Self::Message(json) => (1, json),
            Self::Record(json) => (2, json),
            Self::Lost(why) => (3, why.as_bytes()),
        };
        match u32::try_from(body.len()) {
            Ok(length) if body.len() <= MAX_FRAME_BYTES => {
                let mut bytes = BytesMut::with_capacity(HEAD_BYTES + body.len());
                bytes.extend_from_slice(&[kind]);
                bytes.extend_from_slice(&length.to_be_bytes());
                bytes.extend_from_slice(body);
                Ok(bytes.freeze())
            }
            _ => Err(format!("a frame of {} bytes, where {MAX_FRAME_BYTES} are allowed", body.len())),
        }
    }
}

/// Reassembles frames from the network chunks in which they arrive. The buffer holds at most one incomplete
/// frame plus one chunk.
#[derive(Default)]
pub(crate) struct Frames(BytesMut);

impl Frames {
    pub(crate) fn push(&mut self, piece: &[u8]) {
        self.0.extend_from_slice(piece);
    }

    /// Returns the next frame, or `None` if it has not arrived completely yet.
    ///
    /// # Errors
    /// Fails if the bytes are not a valid frame.
    pub(crate) fn next(&mut self) -> Result<Option<Frame>, String> {
        let Some(&[kind, a, b, c, d]) = self.0.first_chunk() else { return Ok(None) };
        let length = u32::from_be_bytes([a, b, c, d]) as usize;
        if length > MAX_FRAME_BYTES {
            return Err(format!("a frame of {length} bytes, where {MAX_FRAME_BYTES} are allowed"));
        }
        if self.0.len() < HEAD_BYTES + length {
            return Ok(None);
        }
        self.0.advance(HEAD_BYTES);
        let body = self.0.split_to(length).freeze();
        match kind {
            0 => Ok(Some(Frame::Beat)),
            1 => Ok(Some(Frame::Message(body))),
            2 => Ok(Some(Frame::Record(body))),
            3 => Ok(Some(Frame::Lost(String::from_utf8_lossy(&body).into_owned()))),
            _ => Err(format!("a frame of the kind {kind}, which is none")),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn frames() -> Vec<Frame> {
        vec![
            Frame::Beat,
            Frame::Message(Bytes::from_static(b"{}")),
            Frame::Lost("it stops".into()),
            Frame::Record(vec![b'x'; 100_000].into()),
        ]
    }

    proptest! {
        #[test]
        fn frames_arrive_whole_in_whatever_pieces(cuts in proptest::collection::vec(1_usize..70_000, 1..8)) {
            let sent: Vec<u8> = frames().iter().flat_map(|frame| frame.encode().unwrap()).collect();
            let (mut arrived, mut stream, mut rest) = (Vec::new(), Frames::default(), sent.as_slice());
            for cut in cuts.iter().cycle() {
                let (piece, after) = rest.split_at((*cut).min(rest.len()));
                stream.push(piece);
                while let Some(frame) = stream.next().unwrap() {
                    arrived.push(frame);
                }
                rest = after;
                if rest.is_empty() {
                    break;
                }
            }
            prop_assert_eq!(arrived, frames());
        }

        #[test]
        fn garbage_is_an_error_or_waits_for_more(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            let mut stream = Frames::default();
            stream.push(&bytes);
            while let Ok(Some(_)) = stream.next() {}
        }
    }

    #[test]
    fn a_frame_has_a_bound_on_both_sides() {
        let large = Frame::Record(vec![0; MAX_FRAME_BYTES + 1].into());
        assert!(large.encode().unwrap_err().contains("1048576 are allowed"));
        let mut stream = Frames::default();
        stream.push(&[2, 0xff, 0, 0, 0]);
        assert!(stream.next().unwrap_err().contains("a frame of 4278190080 bytes"));
    }
}
