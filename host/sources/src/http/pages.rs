//! Fetches the pages of an API's answer, and writes their rows into a temporary file.

use std::collections::HashMap;
use std::fs::File;
use std::io::Seek as _;
use std::time::Duration;

use bytes::Bytes;
use http::header::{ACCEPT, ETAG, IF_NONE_MATCH, LINK, RETRY_AFTER, USER_AGENT};
use http::{HeaderMap, Request, StatusCode};
use inquisitor_journal::Failure;
use inquisitor_net::redact::REDACTED;
use inquisitor_net::{Answer, Grants};
use tokio::io::AsyncWriteExt as _;
use url::Url;

use super::cache::{Cache, Key};
use super::parameters::Api;
use crate::context::Context;
use crate::failure::{failed, unavailable};
use crate::s3::signed_get;
use crate::shared::spool::{CHUNK, check_room};

/// Bytes of one page, which is held in memory. An answer that is a table goes to the disk as it comes.
const MAX_PAGE: usize = 8 << 20;
/// Bytes of all pages.
const MAX_BYTES: u64 = 256 << 20;
const MAX_PAGES: usize = 10_000;
/// The longest wait to connect, for an answer, and between two parts of it.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The most characters of an error answer that a message shows.
const MAX_SHOWN: usize = 200;

/// The bounds of a `Retry-After` that is honoured between two pages. A longer wait is left to the next attempt.
const MAX_WAIT: Duration = Duration::from_secs(60);
const LEAST_WAIT: Duration = Duration::from_millis(100);

/// Fetches all pages from `url` on, and returns their rows in a temporary file. `url` may hold secrets, so messages never show it.
pub(super) async fn fetch(
    context: &Context<'_>,
    url: &str,
    api: Api,
    grants: Grants,
    cache: &Cache,
    key: &Key,
) -> Result<File, Failure> {
    let (host, shown) = (context.host, context.url());
    let _memory = context.reserve_memory(MAX_PAGE >> 20).await;
    let mut url = Url::parse(url).map_err(|error| failed(format!("`{shown}` is no address: {error}")))?;
    if let Some(keys) = &api.s3 {
        url = signed_get(url, keys);
    }
    let mut shown = shown.to_owned();
    let mut known = cache.get(key);
    let mut rows = tempfile::tempfile().map_err(unavailable)?;
    for page in 0..MAX_PAGES {
        let mut answer = loop {
            let mut request = Request::get(url.as_str())
                .header(ACCEPT, "application/json, */*;q=0.5")
                .header(USER_AGENT, concat!("inquisitor/", env!("CARGO_PKG_VERSION")));
            if let (0, Some((tag, _))) = (page, &known) {
                request = request.header(IF_NONE_MATCH, tag);
            }
            let request = request.body(Bytes::new()).map_err(|error| failed(format!("{shown}: {error}")))?;
            let answer = host.egress.send(grants.clone(), request, TIMEOUT).await?;
            // A client that started over after each 429 would never reach the last page of an API with a rate limit.
            match retry_after(&answer).filter(|_| page > 0) {
                Some(wait) if answer.head.status() == StatusCode::TOO_MANY_REQUESTS && wait <= MAX_WAIT => {
                    tokio::time::sleep(wait.max(LEAST_WAIT)).await;
                }
                _ => break answer,
            }
        };
        if answer.head.status() == StatusCode::NOT_MODIFIED
            && let Some((_, kept)) = known.take()
        {
            return Ok(kept);
        }
        if !answer.head.status().is_success() {
            return Err(refusal(&shown, answer).await);
        }
        let next = if api.is_table {
            rows = save(&shown, &mut answer, rows).await?;
            None
        } else {
            let body = read(&shown, &mut answer, MAX_PAGE).await?;
            let (reader, mut file) = (api.clone(), rows);
            let written = host.threads.spawn_blocking(move || {
                let next = reader.page(&body, &mut file)?;
                Ok::<_, String>((file, next))
            });
            let written = written.await.map_err(unavailable)?;
            let (file, next) = written.map_err(|message| failed(format!("{shown}: {message}")))?;
            rows = file;
            next.or_else(|| linked(answer.head.headers()))
        };
        check_size(&shown, rows.metadata().map_err(unavailable)?.len())?;
        check_room(&rows)?;
        let Some(next) = next else {
            rows.rewind().map_err(unavailable)?;
            if let (0, Some(tag)) = (page, answer.head.headers().get(ETAG)) {
                cache.keep(context.tenant(), key, tag.clone(), &rows);
            }
            return Ok(rows);
        };
        let joined = url.join(&next).map_err(|error| failed(format!("the next page `{next}`: {error}")))?;
        let joined = with_secrets_of(&url, joined);
        if joined == url {
            return Err(failed(format!("{shown} names itself as the next page")));
        }
        if joined.scheme() != url.scheme() {
            let scheme = url.scheme();
            return Err(failed(format!("the next page `{next}` is not reached over {scheme}, as this one")));
        }
        (url, shown) = (joined, format!("the page `{next}`"));
    }
    Err(failed(format!("{shown}: there are more than {MAX_PAGES} pages")))
}

/// The body of an answer, no longer than so many bytes.
async fn read(url: &str, answer: &mut Answer, most: usize) -> Result<Vec<u8>, Failure> {
    let mut body = Vec::new();
    while let Some(bytes) = answer.next().await.map_err(|error| unavailable(format!("{url}: {error}")))? {
        if body.len() + bytes.len() > most {
            let hint = "ask for smaller pages, or for a table with `format: csv`";
            return Err(failed(format!("{url} answers with more than {most} bytes; {hint}")));
        }
        body.extend_from_slice(&bytes);
    }
    Ok(body)
}

/// Refuse more bytes of rows than an answer may have.
fn check_size(url: &str, bytes: u64) -> Result<(), Failure> {
    let is_too_large = bytes > MAX_BYTES;
    if is_too_large { Err(failed(format!("{url} answers with more than {MAX_BYTES} bytes"))) } else { Ok(()) }
}

/// Write the body of an answer to the end of a file.
async fn save(url: &str, answer: &mut Answer, rows: File) -> Result<File, Failure> {
    let mut rows = tokio::fs::File::from_std(rows);
    let mut written = 0;
    let mut unchecked = usize::MAX;
    while let Some(bytes) = answer.next().await.map_err(|error| unavailable(format!("{url}: {error}")))? {
        written += bytes.len() as u64;
        check_size(url, written)?;
        unchecked = unchecked.saturating_add(bytes.len());
        if unchecked >= CHUNK {
            check_room(&rows)?;
            unchecked = 0;
        }
        rows.write_all(&bytes).await.map_err(unavailable)?;
    }
    rows.flush().await.map_err(unavailable)?;
    Ok(rows.into_std().await)
}

/// How long to wait before the next request, where the answer says it.
fn retry_after(answer: &Answer) -> Option<Duration> {
    let seconds = answer.head.headers().get(RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds))
}

/// What an answer that has no rows means.
async fn refusal(url: &str, mut answer: Answer) -> Failure {
    let status = answer.head.status();
    let mut text = Vec::new();
    // What came until it broke off says enough.
    while let (true, Ok(Some(bytes))) = (text.len() < 4 * MAX_SHOWN, answer.next().await) {
        text.extend_from_slice(&bytes);
    }
    let text: String = String::from_utf8_lossy(&text).chars().take(MAX_SHOWN).collect();
    let mut message = format!("{url} answered {status}");
    if status.is_redirection()
        && let Some(place) = answer.head.headers().get("location").and_then(|place| place.to_str().ok())
    {
        message.push_str(&format!(", to {place}; no redirect is followed, so write that address"));
    } else if !text.trim().is_empty() {
        message.push_str(&format!(": {}", text.trim()));
    }
    if status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS {
        let retry_after = retry_after(&answer).map(|wait| u64::try_from(wait.as_nanos()).unwrap_or(u64::MAX));
        return Failure::Unavailable { message, retry_after };
    }
    failed(message)
}

/// An address that an answer named. Many APIs repeat the key that they were asked with, which was redacted from the answer: it is put
/// back from the address that was asked, where the same server is meant.
fn with_secrets_of(asked: &Url, mut named: Url) -> Url {
    if asked.origin() != named.origin() || !named.query_pairs().any(|(_, value)| value == REDACTED) {
        return named;
    }
    let known: HashMap<_, _> = asked.query_pairs().collect();
    let pairs: Vec<(String, String)> = named
        .query_pairs()
        .map(|(name, value)| {
            let value = known.get(&name).filter(|_| value == REDACTED).unwrap_or(&value);
            (name.to_string(), value.to_string())
        })
        .collect();
    named.query_pairs_mut().clear().extend_pairs(pairs);
    named
}

/// The address of the next page in the header `Link` (RFC 8288).
fn linked(headers: &HeaderMap) -> Option<String> {
    let links = headers.get_all(LINK).iter().filter_map(|links| links.to_str().ok());
    // An address may have commas and semicolons itself, so each begins at its `<`.
    links.flat_map(|links| links.split('<').skip(1)).find_map(|link| {
        let (address, parameters) = link.split_once('>')?;
        let is_next = |parameter: &str| {
            let relations = parameter.trim().trim_end_matches(',').strip_prefix("rel=");
            relations.is_some_and(|names| names.trim_matches('"').split(' ').any(|name| name == "next"))
        };
        parameters.split(';').any(is_next).then(|| address.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_page_is_found_among_links() {
        let linked = |text: &str| {
            let mut headers = HeaderMap::new();
            headers.insert(LINK, text.parse().unwrap());
            linked(&headers)
        };
        let next = "<https://a/1>; rel=\"prev\", <https://a/3?x=y>; title=\"x\"; rel=\"next\"";
        assert_eq!(linked(next).as_deref(), Some("https://a/3?x=y"));
        assert_eq!(linked("</3>; rel=next").as_deref(), Some("/3"));
        let with_commas = "<https://a/1>; rel=\"prev\", <https://a/2?fields=time,level;x>; rel=\"last next\", </9>; rel=last";
        assert_eq!(linked(with_commas).as_deref(), Some("https://a/2?fields=time,level;x"));
        assert_eq!(linked("<https://a/1>; rel=\"last\""), None);
        assert_eq!(linked("nonsense"), None);
    }

    #[test]
    fn a_key_that_was_redacted_from_the_next_address_is_put_back() {
        let next = |named: &str| {
            let asked = Url::parse("https://a.example/rows?key=s%26same&page=1").unwrap();
            with_secrets_of(&asked, asked.join(named).unwrap()).to_string()
        };
        assert_eq!(next("?key=[secret]&page=2"), "https://a.example/rows?key=s%26same&page=2");
        assert_eq!(next("?page=2&x=a%20b"), "https://a.example/rows?page=2&x=a%20b");
        assert_eq!(next("https://b.example/?key=[secret]"), "https://b.example/?key=[secret]");
    }
}
