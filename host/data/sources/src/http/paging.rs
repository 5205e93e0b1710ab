//! Decides which request follows a page, and whether the pages received contain all of the data.

use std::collections::{HashMap, HashSet};

use http::{HeaderName, HeaderValue, Response, StatusCode};
use inquisitor_model::cause::PagingProblem;
use inquisitor_net::redact::REDACTED;
use url::Url;

use super::answer::Page;
use super::client::{Get, MAX_PAGES};
use super::continuation::{self, Continuation};
use super::link;
use super::range::{Part, Range, remainder};
use super::signs::{Next, Signs, Total};

/// The number of consecutive empty pages after which the data count as complete, if the next-page URLs differ
/// only in a rising number. The limit is needed because some servers, such as CKAN, always link to a next
/// page. One empty page is not enough, because a server may filter its rows after it has divided them into
/// pages.
const EMPTY_AT_END: u32 = 5;
/// The number of consecutive empty pages after which the host gives up and reports a loss, if the pages are
/// linked by opaque tokens. Azure sends such empty pages while it searches a table.
const MAX_EMPTY: u32 = 100;
/// Query parameters with which the first request can skip rows. If the first request uses one, the rows
/// received cannot add up to the total that the server announces.
const STARTS: &[&str] = &["offset", "skip", "$skip", "start", "page", "cursor", "after"];

/// The next action after a page has been received.
pub(super) enum Step {
    /// There is another page. [`Pager::get`] returns the request for it.
    Continue,
    End,
    /// The server ignored a token or a range, so this page repeats an earlier one.
    Repeated(PagingProblem),
}

/// Tracks the progress through the pages of one answer.
pub(super) struct Pager {
    url: Url,
    shown: String,
    range: Option<Range>,
    token: Option<(HeaderName, HeaderValue)>,
    /// The digests of the requests so far.
    asked: HashSet<String>,
    skips_rows: bool,
    pages: u64,
    /// The number of rows received so far. `None` if only the file reader can count them.
    rows: Option<u64>,
    /// The number of consecutive empty pages.
    empty: u32,
    /// The totals of rows and pages that the first page announced.
    total_rows: Option<Total>,
    total_pages: Option<Total>,
}

impl Pager {
    /// Starts at `url`. The URL may contain secrets, so messages use `shown` instead.
    pub(super) fn new(url: Url, shown: &str) -> Self {
        let skips_rows = url.query_pairs().any(|(name, value)| {
            STARTS.contains(&&*name) && value != "0" && !(name == "page" && value == "1")
        });
        Self {
            url,
            shown: shown.to_owned(),
            range: None,
            token: None,
            asked: HashSet::new(),
            skips_rows,
            pages: 0,
            rows: Some(0),
            empty: 0,
            total_rows: None,
            total_pages: None,
        }
    }

    /// The request for the next page.
    pub(super) fn get(&self) -> Get<'_> {
        let Self { url, shown, range, token, pages, .. } = self;
        Get { url, shown, is_first: *pages == 0, range: range.as_ref(), token: token.as_ref(), tag: None }
    }

    /// Processes the response to the request from [`Self::get`], and decides what to do next.
    ///
    /// # Errors
    /// Returns the cause of a loss if rows may be missing and the host cannot request them.
    pub(super) fn step(&mut self, head: &Response<()>, page: Page) -> Result<Step, PagingProblem> {
        let Page { count, signs: body, .. } = page;
        let headers = Signs::of_headers(head.headers());
        let address = match &body.next {
            Next::At(address) => Some(address.clone()),
            _ => link::next_page(head.headers()),
        };
        let rest = match self.range.is_some() || address.is_none() {
            true => missing_rows(self.get(), head, count),
            false => Ok(None),
        };
        if self.pages == 0 {
            // Ignore an announced total that is no larger than the first page's row count, because that
            // number may really be the page size.
            let rows =
                [headers.rows, body.rows].into_iter().flatten().filter(|total| Some(total.number) > count);
            self.total_rows = rows.max_by_key(|total| total.number);
            self.total_pages = headers.pages.or(body.pages);
        }
        self.asked.insert(self.digest());
        self.pages += 1;
        self.rows = self.rows.zip(count).map(|(before, count)| before + count);
        self.empty = if count == Some(0) { self.empty + 1 } else { 0 };
        let rest = match rest.map_err(|message| PagingProblem::Partial { message }) {
            Err(why) if self.range.as_ref().is_some_and(|range| range.follows(head.headers())) => {
                return Ok(Step::Repeated(why));
            }
            rest => rest?,
        };
        if rest.is_some() {
            self.range = rest;
            return self.within_limit();
        }
        let has_more = body.has_more.or(headers.has_more);
        match address.map(Continuation::Address).or_else(|| continuation::of(head.headers(), &self.url)) {
            Some(next) => self.follow(next, has_more),
            None => match (body.next, headers.next) {
                (Next::Unclear(why), _) | (_, Next::Unclear(why)) => Err(why),
                _ => Ok(Step::End),
            },
        }
    }

    fn follow(&mut self, next: Continuation, has_more: Option<bool>) -> Result<Step, PagingProblem> {
        let before = self.url.clone();
        let (shown, header) = match next {
            Continuation::Address(address) => {
                (self.url, self.token) = (joined(&before, &address)?, None);
                (format!("the page `{address}`"), None)
            }
            Continuation::Token { name, url, repeated } => {
                (self.url, self.token) = (url, repeated.map(|value| (name.clone(), value)));
                (format!("page {}, to which the header `{name}` leads,", self.pages + 1), Some(name))
            }
        };
        (self.shown, self.range) = (shown, None);
        let may_end = self.empty > 0 && has_more != Some(true);
        if self.asked.contains(&self.digest()) {
            return match header {
                _ if may_end => Ok(Step::End),
                Some(name) if self.empty == 0 => {
                    Ok(Step::Repeated(PagingProblem::TokenIgnored { header: name.to_string() }))
                }
                _ => Err(PagingProblem::Loop),
            };
        }
        let letters = |url: &Url| url.as_str().replace(|letter: char| letter.is_ascii_digit(), "");
        let only_counts = self.token.is_none() && letters(&before) == letters(&self.url);
        let has_all = self.total_rows.as_ref().zip(self.rows).map(|(total, rows)| rows >= total.number);
        if may_end
            && (has_more == Some(false) || (self.empty >= EMPTY_AT_END && has_all.unwrap_or(only_counts)))
        {
            return Ok(Step::End);
        }
        if self.empty >= MAX_EMPTY {
            return Err(PagingProblem::EmptyPages { count: MAX_EMPTY });
        }
        self.within_limit()
    }

    fn within_limit(&self) -> Result<Step, PagingProblem> {
        if self.pages < MAX_PAGES as u64 {
            Ok(Step::Continue)
        } else {
            Err(PagingProblem::TooManyPages { max_pages: MAX_PAGES })
        }
    }

    fn digest(&self) -> String {
        let token = self.token.as_ref().map_or(&[][..], |(_, value)| value.as_bytes());
        inquisitor_manifest::digest(&[self.url.as_str().as_bytes(), b" ", token].concat())
    }

    /// Compares the rows and pages received with the totals that the first page announced. If the rows have
    /// not been counted yet, returns the announced row total, so that the caller can count them with the file
    /// reader and compare.
    ///
    /// # Errors
    /// Returns the cause of a loss if fewer rows or pages arrived than announced.
    pub(super) fn finish(self) -> Result<Option<Total>, PagingProblem> {
        if self.skips_rows && self.pages > 1 {
            return Ok(None);
        }
        let rows = self.total_rows.as_ref().zip(self.rows).and_then(|(total, rows)| total.missing_rows(rows));
        match rows.or_else(|| self.total_pages?.missing_pages(self.pages)) {
            Some(why) => Err(why),
            None => Ok(self.total_rows.filter(|_| self.rows.is_none())),
        }
    }
}

/// The rows to request next, according to `Content-Range`.
fn missing_rows(get: Get<'_>, head: &Response<()>, count: Option<u64>) -> Result<Option<Range>, String> {
    let part = Part::of(head.headers())?;
    if part.is_none() && head.status() == StatusCode::PARTIAL_CONTENT && get.is_first {
        return Err("it has the status 206 without a `Content-Range`".to_owned());
    }
    let offset = get.url.query_pairs().find(|(name, _)| name == "offset");
    let offset = offset.and_then(|(_, value)| value.parse::<u64>().ok()).unwrap_or(0);
    // Ignore a range of bytes, because the client has already fetched all bytes of the page.
    let part = part.filter(|part| !part.is_bytes());
    remainder(part.as_ref(), get.range, get.is_first.then_some(offset), count)
}

/// Resolves `next`, the address of the next page, relative to the current page's `url`.
fn joined(url: &Url, next: &str) -> Result<Url, PagingProblem> {
    let joined = url.join(next).map_err(|error| PagingProblem::WrongAddress {
        address: next.to_owned(),
        message: error.to_string(),
    })?;
    if joined.scheme() != url.scheme() {
        return Err(PagingProblem::OtherScheme { address: next.to_owned(), scheme: url.scheme().to_owned() });
    }
    Ok(with_secrets_of(url, joined))
}

/// Restores the secrets in `named`, a next-page URL from a response. Many APIs repeat the request's key in
/// that URL, and the host redacted the key when the response arrived. If `named` has the same origin as the
/// requested URL `asked`, the key is copied back from `asked`.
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates a server that sends pages with the row counts `counts`, and then empty pages. Every page
    /// links to a next page. Returns the number of pages read, or the cause of the loss.
    fn end(counts: &[u64], total: Option<u64>, link: fn(usize) -> String) -> Result<usize, PagingProblem> {
        let mut pager = Pager::new(Url::parse("https://a.example/").unwrap(), "");
        for pages in 1.. {
            let head = Response::builder().header("link", format!("<{}>; rel=next", link(pages)));
            let head = head.header("x-total-count", total.unwrap_or(0)).body(()).unwrap();
            let page = Page { count: Some(counts.get(pages - 1).copied().unwrap_or(0)), ..Page::default() };
            if !matches!(pager.step(&head, page)?, Step::Continue) {
                return pager.finish().map(|_| pages);
            }
        }
        unreachable!()
    }

    #[test]
    fn empty_pages_end_an_answer_only_if_nothing_speaks_of_more() {
        let offset = |page| format!("?offset={page}0");
        let opaque = |page| format!("?token={}", "a".repeat(page));
        assert_eq!(end(&[10, 0, 0, 5], None, offset), Ok(9));
        assert_eq!(end(&[10, 5], Some(15), opaque), Ok(7));
        assert_eq!(end(&[10], None, |_| "?same".to_owned()), Ok(2));
        assert_eq!(end(&[10, 5], None, opaque), Err(PagingProblem::EmptyPages { count: 100 }));
        assert!(end(&[10, 5], Some(16), offset).is_err());
        assert_eq!(end(&[10, 5], None, |_| "?same".to_owned()), Err(PagingProblem::Loop));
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
