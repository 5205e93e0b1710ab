//! Downloads one page into a temporary file.

use std::time::Duration;

use bytes::Bytes;
use http::header::{ACCEPT, ETAG, IF_NONE_MATCH, LAST_MODIFIED, RANGE, USER_AGENT};
use http::{HeaderName, HeaderValue, Request, Response, StatusCode};
use inquisitor_net::http::{HostRange, retry_after};
use inquisitor_net::{Grants, StreamedResponse};
use inquisitor_values::Failure;
use tokio::io::AsyncWriteExt as _;
use url::Url;

use super::range::{Part, Range, remainder};
use super::refusal::refusal;
use crate::context::Context;
use crate::disk_slot::CHUNK;
use crate::failure::{failed, unavailable};
use crate::shared::spool::check_room;

/// The maximum size in bytes of a JSON page whose rows are nested in other JSON (an envelope). The limit is
/// needed because such a page is searched in memory.
pub(super) const MAX_JSON: usize = 8 << 20;
/// The maximum size in bytes of all pages together, after gzip is unpacked.
const MAX_BYTES: u64 = 256 << 20;
/// The maximum number of pages, and also the maximum number of byte ranges for one page.
pub(super) const MAX_PAGES: usize = 10_000;
/// The timeout for connecting, for the start of a response, and between two parts of a response.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The longest and the shortest wait between two pages when the server sends `Retry-After`. If the server
/// asks for more than `MAX_WAIT`, this attempt does not wait, and leaves the retry to the next attempt.
const MAX_WAIT: Duration = Duration::from_secs(60);
const LEAST_WAIT: Duration = Duration::from_millis(100);
/// The maximum number of retries of one page after a 503. Retries after a 429 are limited only by the step's
/// timeout.
const MAX_RETRIES: u32 = 3;

/// Sends the requests of one attempt.
pub(super) struct Client<'a, 'c> {
    pub(super) context: &'a Context<'c>,
    pub(super) grants: Grants,
    pub(super) has_envelope: bool,
}

/// The request for a page.
#[derive(Clone, Copy)]
pub(super) struct Get<'a> {
    /// The URL. It may contain secrets, so messages use `shown` instead.
    pub(super) url: &'a Url,
    pub(super) shown: &'a str,
    pub(super) is_first: bool,
    pub(super) range: Option<&'a Range>,
    /// A continuation header from the previous response, which this request sends back.
    pub(super) token: Option<&'a (HeaderName, HeaderValue)>,
    /// The `ETag` of the cached response.
    pub(super) tag: Option<&'a HeaderValue>,
}

impl Client<'_, '_> {
    /// Writes the body of a page into a file, and returns the response's status and headers. Writes nothing
    /// if the page is unchanged, or if the requested range is beyond the end of the data.
    pub(super) async fn page(
        &self,
        get: Get<'_>,
        body: &mut tokio::fs::File,
    ) -> Result<Response<()>, Failure> {
        let mut answer = self.send(get).await?;
        let is_unchanged = get.tag.is_some() && answer.head.status() == StatusCode::NOT_MODIFIED;
        if is_unchanged || (get.range.is_some() && is_beyond_end(&answer)) {
            return Ok(answer.head);
        }
        if !answer.head.status().is_success() {
            return Err(refusal(get.shown, answer).await);
        }
        self.context.answer_begins();
        let length = self.save(get.shown, &mut answer, body, 0).await?;
        let part = Part::of(answer.head.headers()).ok().flatten();
        let head = answer.head;
        if let Some(part) = part.filter(|part| part.is_bytes() && !part.is_whole()) {
            self.complete(get, &head, part, body, length).await?;
        }
        Ok(head)
    }

    /// Fetches and appends the remaining bytes of a page. `body` already has the first `length` bytes.
    async fn complete(
        &self,
        get: Get<'_>,
        head: &Response<()>,
        part: Part,
        body: &mut tokio::fs::File,
        mut length: u64,
    ) -> Result<(), Failure> {
        let shown = get.shown;
        let partial = |why: &str| failed(format!("{shown} answers with only some of its bytes, and {why}"));
        // Each response is redacted separately, so joining two of them could reassemble a secret that was
        // split between them.
        if !self.context.secrets.redactor().is_empty() {
            return Err(partial("a source with secrets must send them all at once"));
        }
        let mut part = Some(part);
        let mut asked = None;
        let mut count = length;
        for _ in 0..MAX_PAGES {
            asked = remainder(part.as_ref(), asked.as_ref(), Some(0), Some(count))
                .map_err(|why| partial(&why))?;
            if asked.is_none() {
                return Ok(());
            }
            let mut answer =
                self.send(Get { is_first: false, range: asked.as_ref(), tag: None, ..get }).await?;
            part = Part::of(answer.head.headers()).map_err(|why| partial(&why))?;
            if is_beyond_end(&answer) {
                count = 0;
                continue;
            }
            if !answer.head.status().is_success() {
                return Err(refusal(shown, answer).await);
            }
            if [ETAG, LAST_MODIFIED]
                .iter()
                .any(|name| answer.head.headers().get(name) != head.headers().get(name))
            {
                return Err(unavailable(format!("{shown} changed while the host read it")));
            }
            count = self.save(shown, &mut answer, body, length).await?;
            length += count;
        }
        Err(partial(&format!("there are more than {MAX_PAGES} parts")))
    }

    async fn send(&self, get: Get<'_>) -> Result<StreamedResponse, Failure> {
        let mut retries = 0;
        loop {
            let mut request = Request::get(get.url.as_str())
                .header(ACCEPT, "application/json, */*;q=0.5")
                .header(USER_AGENT, concat!("inquisitor/", env!("CARGO_PKG_VERSION")));
            if let Some(tag) = get.tag {
                request = request.header(IF_NONE_MATCH, tag);
            }
            if let Some((name, value)) = get.token {
                request = request.header(name, value);
            }
            if let Some(range) = get.range {
                request = request.header(RANGE, range.header()).extension(HostRange);
            }
            let request =
                request.body(Bytes::new()).map_err(|error| failed(format!("{}: {error}", get.shown)))?;
            let answer = self.context.host.egress.send(self.grants.clone(), request, TIMEOUT).await?;
            let is_busy = match answer.head.status() {
                StatusCode::TOO_MANY_REQUESTS => true,
                StatusCode::SERVICE_UNAVAILABLE => {
                    retries += 1;
                    retries <= MAX_RETRIES
                }
                _ => false,
            };
            // Wait and retry this page. Starting over after each 429 would never reach the last page of a
            // rate-limited API.
            match retry_after(answer.head.headers()) {
                Some(wait) if is_busy && !get.is_first && wait <= MAX_WAIT => {
                    drop(answer);
                    tokio::time::sleep(wait.max(LEAST_WAIT)).await;
                }
                _ => return Ok(answer),
            }
        }
    }

    /// Appends the body of a response to a file that already has `before` bytes. Returns the length of the
    /// body.
    async fn save(
        &self,
        url: &str,
        answer: &mut StreamedResponse,
        file: &mut tokio::fs::File,
        before: u64,
    ) -> Result<u64, Failure> {
        let mut written = before;
        let mut unchecked = usize::MAX;
        while let Some(bytes) = answer.next().await.map_err(|error| unavailable(format!("{url}: {error}")))? {
            written += bytes.len() as u64;
            if self.has_envelope && written > MAX_JSON as u64 {
                let hint = "ask for smaller pages, or for a table with `format: csv`";
                return Err(failed(format!("{url} answers with more than {MAX_JSON} bytes; {hint}")));
            }
            check_size(url, written)?;
            self.context.disk_slot.take_for(written).await;
            unchecked = unchecked.saturating_add(bytes.len());
            if unchecked >= CHUNK {
                check_room(&*file)?;
                unchecked = 0;
            }
            file.write_all(&bytes).await.map_err(unavailable)?;
        }
        Ok(written - before)
    }
}

/// Whether the response to a `Range` request reports that the range is empty.
fn is_beyond_end(answer: &StreamedResponse) -> bool {
    matches!(answer.head.status(), StatusCode::RANGE_NOT_SATISFIABLE | StatusCode::NO_CONTENT)
}

/// Fails if `bytes` exceeds the size limit for the rows of a response.
pub(super) fn check_size(url: &str, bytes: u64) -> Result<(), Failure> {
    let is_too_large = bytes > MAX_BYTES;
    if is_too_large { Err(failed(format!("{url} answers with more than {MAX_BYTES} bytes"))) } else { Ok(()) }
}
