//! The messages of OPC UA over TCP (OPC 10000-6, 7.1). Each has three letters for its type, one for its place among the
//! chunks, and its length.

use std::time::Duration;

use inquisitor_sdk::{Context, Error, tcp};
use opcua_types::{StatusCode, UAString};

use crate::encoding::{MAX_MESSAGE, decode, encode, status_name};

pub(crate) const HEADER_BYTES: usize = 8;
/// The largest chunk in either direction, and the smallest limit that a server may state.
const MAX_CHUNK: u32 = 65_535;
const MIN_CHUNK: u32 = 8192;

pub(crate) struct Transport {
    pub(crate) connection: tcp::Connection,
    /// The largest chunk that the server takes.
    pub(crate) max_chunk: usize,
}

/// The beginning of a chunk whose body has this length.
pub(crate) fn header(kind: &[u8; 3], place: u8, body_bytes: usize) -> Vec<u8> {
    let length = (HEADER_BYTES + body_bytes) as u32;
    [&kind[..], &[place], &length.to_le_bytes()].concat()
}

impl Transport {
    pub(crate) fn connect(
        address: &str,
        url: &str,
        timeout: Duration,
        context: &Context,
    ) -> Result<Self, Error> {
        let mut transport = Self { connection: tcp::connect(context, address, timeout)?, max_chunk: 0 };
        // The protocol's version, the chunks in both directions, the size of a message, and any number of chunks.
        let limits = [0, MAX_CHUNK, MAX_CHUNK, MAX_MESSAGE as u32, 0];
        let hello = [limits.map(u32::to_le_bytes).concat(), encode(&UAString::from(url))].concat();
        transport.connection.send([header(b"HEL", b'F', hello.len()), hello].concat())?;
        let acknowledgement = transport.receive(b"ACK")?;
        let mut limits = &acknowledgement[HEADER_BYTES..];
        let _version: u32 = decode(&mut limits)?;
        transport.max_chunk = decode::<u32>(&mut limits)?.clamp(MIN_CHUNK, MAX_CHUNK) as usize;
        Ok(transport)
    }

    /// The next chunk with its header. It must be of this kind.
    pub(crate) fn receive(&mut self, kind: &[u8; 3]) -> Result<Vec<u8>, Error> {
        let mut chunk = self.connection.bytes(HEADER_BYTES)?;
        let length = decode::<u32>(&mut &chunk[4..])?;
        let is_error = chunk.starts_with(b"ERR");
        if !(is_error || chunk.starts_with(kind)) || !(HEADER_BYTES as u32..=MAX_CHUNK).contains(&length) {
            return Err(Error::unavailable("the answer is not a message of OPC UA; is the port right?"));
        }
        chunk.extend(self.connection.bytes(length as usize - HEADER_BYTES)?);
        if is_error {
            let mut body = &chunk[HEADER_BYTES..];
            return Err(refusal(decode(&mut body)?));
        }
        Ok(chunk)
    }
}

/// The error for a request that the server refused as a whole.
pub(crate) fn refusal(status: StatusCode) -> Error {
    let name = status_name(status);
    let advice = match status {
        StatusCode::BadSecurityChecksFailed | StatusCode::BadCertificateUntrusted => {
            "make the server trust the plugin's `certificate`"
        }
        StatusCode::BadCertificateInvalid
        | StatusCode::BadCertificateTimeInvalid
        | StatusCode::BadCertificateUriInvalid
        | StatusCode::BadCertificateUseNotAllowed => {
            "check the plugin's `certificate`, and the server's clock"
        }
        StatusCode::BadUserAccessDenied
        | StatusCode::BadIdentityTokenRejected
        | StatusCode::BadIdentityTokenInvalid => "check `user` and `password`",
        _ => return Error::unavailable(format!("the server answered {name}")),
    };
    Error::failed(format!("the server answered {name}; {advice}"))
}
