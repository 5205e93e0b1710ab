//! Adds secret headers to a request, and removes the secrets from the response before the caller can read it.

use bytes::Bytes;
use futures::stream;
use http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_LENGTH, IF_RANGE, RANGE};
use http::{HeaderMap, HeaderValue, Request, Response};
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::Frame;

use super::unpacker::Unpacker;
use crate::grants::HostHeaders;
use crate::http_link::{Body, HttpError};
use crate::redact::{REDACTED, Redactor};

/// A marker in a request's extensions. It shows that the host itself set the `Range` header, to resume a
/// partial response. Only such a request keeps its `Range` header. A guest cannot set extensions.
///
/// The host must not join two parts of a response if their boundary may split a secret.
#[derive(Debug, Clone, Copy)]
pub struct HostRange;

/// Adds the host's headers to a request. They replace any headers of the same name that the guest set.
pub(super) fn add<B>(request: &mut Request<B>, added: &HostHeaders) {
    let keeps_range = request.extensions().get::<HostRange>().is_some();
    let headers = request.headers_mut();
    for (name, value) in &added.headers {
        headers.insert(name, value.clone());
    }
    // Ask for a complete, uncompressed response, because secrets cannot be found reliably in a partial or
    // compressed one.
    if !keeps_range {
        headers.remove(RANGE);
    }
    headers.remove(IF_RANGE);
    headers.insert(ACCEPT_ENCODING, HeaderValue::from_static("identity"));
}

/// The content codings in which secrets can be found. gzip is included because an object store sends it
/// regardless of what the request accepts.
const READABLE: [&str; 5] = ["", "identity", "gzip", "x-gzip", DEFLATE];
const DEFLATE: &str = "deflate";

/// Decompresses the answer to a request that has asked for no compression. Small servers keep only the compressed form.
///
/// # Errors
/// If the response has a further coding.
pub fn unpacked(response: Response<Body>) -> Result<Response<Body>, HttpError> {
    if codings(response.headers()).iter().any(|coding| coding.ends_with("gzip") || coding == DEFLATE) {
        redact(response, Redactor::default())
    } else {
        Ok(response)
    }
}

fn codings(headers: &HeaderMap) -> Vec<String> {
    let mut all = Vec::new();
    for value in headers.get_all(CONTENT_ENCODING) {
        let text = String::from_utf8_lossy(value.as_bytes()).to_ascii_lowercase();
        all.extend(text.split(',').map(|coding| coding.trim().to_owned()));
    }
    all
}

/// Removes the secrets from a response. A compressed body is decompressed while it is read, so the reader's size
/// limit applies to the decompressed size.
///
/// # Errors
/// Fails if the response uses a content coding other than gzip, deflate or identity.
pub(super) fn redact(response: Response<Body>, redactor: Redactor) -> Result<Response<Body>, HttpError> {
    let (mut parts, body) = response.into_parts();
    for value in parts.headers.values_mut() {
        let mut bytes = value.as_bytes().to_vec();
        redactor.redact_bytes(&mut bytes);
        if bytes != value.as_bytes() {
            *value = HeaderValue::from_bytes(&bytes).unwrap_or_else(|_| HeaderValue::from_static(REDACTED));
        }
    }
    let codings = codings(&parts.headers);
    if !codings.iter().all(|coding| READABLE.contains(&coding.as_str())) {
        return Err(HttpError::ContentCoding(codings.join(", ")));
    }
    parts.headers.remove(CONTENT_ENCODING);
    // Redaction changes the length of the body.
    parts.headers.remove(CONTENT_LENGTH);
    let (packed, held) = Default::default();
    let answer = RedactedResponse {
        body: Some(body),
        is_plain: false,
        is_torn: false,
        unpacker: if codings.iter().any(|coding| coding == DEFLATE) {
            Some(Unpacker::deflate())
        } else {
            None
        },
        packed,
        held,
        redactor,
    };
    let body = StreamBody::new(stream::try_unfold(answer, RedactedResponse::next)).boxed_unsync();
    Ok(Response::from_parts(parts, body))
}

/// The magic bytes at the start of gzip data (RFC 1952). A body is decompressed if it starts with them. The
/// headers are not enough, because a file such as `.csv.gz` is served without a header that marks it as
/// compressed.
const GZIP: [u8; 2] = [0x1f, 0x8b];
/// The number of compressed bytes that are unpacked at a time. They may expand a thousandfold.
const UNPACKED_AT_ONCE: usize = 256;

struct RedactedResponse {
    /// The rest of the body, or `None` once it has ended.
    body: Option<Body>,
    /// Whether the first bytes showed that the body is not gzip.
    is_plain: bool,
    /// Whether the compressed data are truncated. The error is returned after the bytes that could be unpacked.
    is_torn: bool,
    unpacker: Option<Unpacker>,
    /// Bytes that have been received but not decompressed yet.
    packed: Bytes,
    /// The most recent bytes. They are held back because they may contain the start of a secret.
    held: Vec<u8>,
    redactor: Redactor,
}

impl RedactedResponse {
    /// Reads the next bytes of the response, and appends them to `held`.
    async fn read(&mut self) -> Result<(), HttpError> {
        if let Some(unpacker) = self.unpacker.as_mut().filter(|_| !self.packed.is_empty()) {
            let part = self.packed.split_to(self.packed.len().min(UNPACKED_AT_ONCE));
            return unpacker.unpack(&part, &mut self.held).map_err(|_| HttpError::DamagedBody);
        }
        let Some(body) = &mut self.body else { return Ok(()) };
        // Trailers are left out: instruments have no use for them.
        let data = body.frame().await.transpose()?.map(|frame| frame.into_data().unwrap_or_default());
        match (data, &mut self.unpacker) {
            (Some(data), Some(_)) => self.packed = data,
            (Some(data), None) => self.held.extend_from_slice(&data),
            (None, unpacker) => {
                self.body = None;
                if let Some(unpacker) = unpacker {
                    self.is_torn = !unpacker.finish(&mut self.held);
                }
            }
        }
        Ok(())
    }

    async fn next(mut self) -> Result<Option<(Frame<Bytes>, Self)>, HttpError> {
        while self.body.is_some() {
            // Yield so that other tasks can use the thread. Decompressing and searching for secrets can run
            // for a long time without ever waiting for the network.
            tokio::task::yield_now().await;
            self.read().await?;
            if !self.is_plain && self.held.starts_with(&GZIP) {
                // A body that is compressed twice is refused.
                if self.unpacker.replace(Unpacker::gzip()).is_some() {
                    return Err(HttpError::DamagedBody);
                }
                self.packed = std::mem::take(&mut self.held).into();
            }
            self.is_plain |= self.held.len() >= GZIP.len();
            let ready = if self.body.is_some() || self.is_torn {
                self.redactor.take_finished(&mut self.held)
            } else {
                self.redactor.redact_bytes(&mut self.held);
                std::mem::take(&mut self.held)
            };
            if !ready.is_empty() {
                return Ok(Some((Frame::data(ready.into()), self)));
            }
        }
        if self.is_torn { Err(HttpError::DamagedBody) } else { Ok(None) }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    fn answer(parts: &'static [&'static str]) -> Response<Body> {
        let frames = parts.iter().map(|part| Ok(Frame::data(Bytes::from_static(part.as_bytes()))));
        Response::new(StreamBody::new(stream::iter(frames)).boxed_unsync())
    }

    async fn read(response: Response<Body>) -> String {
        String::from_utf8(response.into_body().collect().await.unwrap().to_bytes().to_vec()).unwrap()
    }

    #[test]
    fn only_a_range_of_the_host_is_sent() {
        let added = HostHeaders::new("a:80".to_owned(), [], Redactor::default()).unwrap();
        let mut of_guest = Request::get("/").header(RANGE, "bytes=0-3").body(()).unwrap();
        let mut of_host = Request::get("/").header(RANGE, "10-19").extension(HostRange).body(()).unwrap();
        add(&mut of_guest, &added);
        add(&mut of_host, &added);
        assert!(!of_guest.headers().contains_key(RANGE) && of_host.headers().contains_key(RANGE));
    }

    #[tokio::test]
    async fn a_secret_is_redacted_however_it_is_cut() {
        let redactor = || Redactor::new(["hunter22".to_owned()]);
        for (parts, left) in [
            (&["you sent hunter22."][..], "you sent [secret]."),
            (&["you sent hun", "ter", "22."], "you sent [secret]."),
            (&["h", "u", "n", "ter22", "hunter22"], "[secret][secret]"),
            (&["hunt", "ing, hunter2"], "hunting, hunter2"),
        ] {
            assert_eq!(read(redact(answer(parts), redactor()).unwrap()).await, left);
        }
    }

    #[tokio::test]
    async fn headers_are_redacted_and_unknown_codings_refused() {
        let redactor = || Redactor::new(["hunter22".to_owned()]);
        let mut echoed = answer(&[]);
        echoed.headers_mut().insert("x-you-sent", HeaderValue::from_static("Bearer hunter22"));
        assert_eq!(redact(echoed, redactor()).unwrap().headers()["x-you-sent"], "Bearer [secret]");
        for (coding, is_read) in
            [("GZip", true), ("x-gzip, identity", true), ("br", false), ("gzip, br", false)]
        {
            let mut compressed = answer(&[]);
            compressed.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static(coding));
            let is_plain = redact(compressed, redactor()).map(|plain| plain.headers().is_empty());
            assert_eq!(is_plain.ok(), is_read.then_some(true), "{coding}");
        }
    }

    #[tokio::test]
    async fn a_compressed_file_is_unpacked_and_redacted_or_refused() {
        let pack = |bytes: &[u8]| {
            let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            gzip.write_all(bytes).and_then(|()| gzip.finish()).unwrap()
        };
        let redacted = |bytes: &[u8]| {
            let frames = [&bytes[..1], &bytes[1..]].map(|part| Ok(Frame::data(Bytes::copy_from_slice(part))));
            let answer = Response::new(StreamBody::new(stream::iter(frames)).boxed_unsync());
            redact(answer, Redactor::new(["hunter22".to_owned()])).unwrap()
        };
        let text: String = (0..10_000).map(|row| format!("{row},hunter22\n")).collect();
        let packed = pack(text.as_bytes());
        assert_eq!(read(redacted(&packed)).await, text.replace("hunter22", "[secret]"));
        for wrong in [&pack(&packed), &packed[..4], &packed[..packed.len() / 2]] {
            let read = redacted(wrong).into_body().collect().await;
            assert!(matches!(read, Err(HttpError::DamagedBody)));
        }
    }
}
