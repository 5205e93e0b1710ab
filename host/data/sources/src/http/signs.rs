//! Detects indications that more pages exist, in the JSON around the rows and in the headers.

use http::HeaderMap;
use inquisitor_model::cause::{MAX_SIMILAR, PagingProblem};
use inquisitor_substrate::parameters::nearest;
use serde_json::value::RawValue;

use super::link::has_next;
use super::raw::{self, each_member, escaped, member, text};

/// Limits of the search: the nesting depth of objects, the length of a name in bytes, and the number of
/// members that a message lists.
const MAX_DEPTH: usize = 5;
const MAX_NAME: usize = 100;
const MAX_LISTED: usize = MAX_SIMILAR;

/// Suffixes that may follow `next` or `nextpage` in the name of a JSON member or header that points to the
/// next page. Names are compared in lower case, ignoring everything except letters and digits.
const AFTER_NEXT: &[&str] = &[
    "",
    "url",
    "uri",
    "href",
    "link",
    "path",
    "recordsurl",
    "token",
    "cursor",
    "marker",
    "offset",
    "number",
    "range",
    "key",
    "start",
];
const TOKENS: &[&str] = &[
    "continuation",
    "continuationtoken",
    "nextcontinuationtoken",
    "aftercursor",
    "cursorafter",
    "lastevaluatedkey",
    "resumptiontoken",
];
/// Names that indicate a next page only in a header. In a JSON body, they may describe the current page
/// instead.
const HEADER_TOKENS: &[&str] = &["cursor", "pagetoken", "continue", "scrollid", "searchafter"];
/// Names of JSON members that are true if there is a next page.
const FLAGS: &[&str] =
    &["more", "moreresults", "moredata", "truncated", "istruncated", "exceededtransferlimit"];
/// Names of JSON members that are false if there is a next page.
const LAST_FLAGS: &[&str] = &["islast", "islastpage", "lastpage"];
const PAGE_COUNTS: &[&str] = &["totalpages", "totalpagecount", "pagecount", "lastpage", "pages"];
/// Names of JSON members that give the total number of rows across all pages.
const ROW_COUNTS: &[&str] = &[
    "totalcount",
    "totalelements",
    "totalentries",
    "totalhits",
    "totalitems",
    "totalrecords",
    "totalresults",
    "totalrows",
    "totalsize",
    "numbermatched",
    "odatacount",
    "iotcount",
];
/// Names of JSON members that may hold either the total number of rows or a sum of readings. They count as
/// row totals only if the answer also has a paging member from `OF_A_PAGE`.
const TOTALS: &[&str] = &["total", "count"];
const OF_A_PAGE: &[&str] = &["limit", "offset", "skip", "page", "perpage", "pagesize", "startat"];
/// The words that may precede `total` or `count` in a header that counts rows, as in `X-WP-Total` and `NGSILD-Results-Count`.
const BEFORE_TOTAL: &[&str] = &[
    "x",
    "wp",
    "pagination",
    "paging",
    "result",
    "results",
    "item",
    "items",
    "record",
    "records",
    "row",
    "rows",
];
/// Headers whose names contain these words are about rate limits or byte sizes, and not about paging.
const NOT_PAGING: &[&str] = &["ratelimit", "quota", "size", "retry"];

/// The result of looking for the next page's address in a page.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) enum Next {
    At(String),
    #[default]
    None,
    /// There may be a next page. The problem is recorded as a loss, unless a header leads to that page.
    Unclear(PagingProblem),
}

/// The number of rows or pages that the server announces for the whole answer.
#[derive(Debug)]
pub(super) struct Total {
    /// The name of the JSON member or header that stated the total. Used in messages.
    sign: String,
    pub(super) number: u64,
}

impl Total {
    /// Treats this total as a number of rows, and returns the cause of a loss if the host has read fewer.
    pub(super) fn missing_rows(&self, read: u64) -> Option<PagingProblem> {
        if read >= self.number {
            return None;
        }
        Some(PagingProblem::TooFewRows { sign: self.sign.clone(), announced: self.number, read })
    }

    /// Treats this total as a number of pages, and returns the cause of a loss if the host has read fewer.
    pub(super) fn missing_pages(&self, read: u64) -> Option<PagingProblem> {
        if read >= self.number {
            return None;
        }
        Some(PagingProblem::TooFewPages { sign: self.sign.clone(), announced: self.number, read })
    }
}

/// The indications, found in one page's JSON or headers, of whether more pages exist.
#[derive(Debug, Default)]
pub(super) struct Signs {
    pub(super) next: Next,
    /// The value of a flag such as `has_more`.
    pub(super) has_more: Option<bool>,
    pub(super) rows: Option<Total>,
    pub(super) pages: Option<Total>,
}

impl Signs {
    /// Finds the indications of more pages in a page's JSON. `rows` is the part of `document` that holds the
    /// rows, or `None` if the document itself is a single row. `pointer` is the parameter `next`.
    pub(super) fn of_body(
        document: &RawValue,
        rows: Option<&RawValue>,
        pointer: Option<&[String]>,
        is_first: bool,
    ) -> Self {
        let mut value = pointer.map(|_| document);
        let mut has_parent = true;
        for name in pointer.unwrap_or_default() {
            has_parent = value.is_some();
            if value.is_some_and(is_unset) {
                value = None;
                break;
            }
            value = value.and_then(|parent| member(parent, name));
        }
        let wanted = pointer.and_then(<[String]>::last).map(|name| plain(name));
        let mut found = Found { wanted, ..Found::default() };
        found.search(document, rows, "", 0);
        if rows.is_none() && !found.describes_a_page {
            // The document is a single row, so a count in it is a reading and not a row total.
            found.rows = None;
        }
        let next = match value {
            Some(value) => address(value),
            None => found.unfollowed(pointer, is_first && !has_parent),
        };
        found.into_signs(next)
    }

    /// Finds the indications of more pages in a page's headers. A header's name may begin with arbitrary
    /// vendor words, as in `Fiware-Total-Count`.
    pub(super) fn of_headers(headers: &HeaderMap) -> Self {
        let mut found = Found { describes_a_page: true, ..Found::default() };
        for (name, value) in headers {
            let name = name.as_str();
            let value = String::from_utf8_lossy(value.as_bytes());
            let whole = plain(name);
            if name.len() > MAX_NAME || NOT_PAGING.iter().any(|word| whole.contains(word)) {
                continue;
            }
            let json = serde_json::from_str::<Box<RawValue>>(&value)
                .or_else(|_| serde_json::value::to_raw_value(&value));
            let Ok(json) = json else { continue };
            if json.get().starts_with('{') && (whole.contains("pagination") || whole.contains("paging")) {
                found.search(&json, None, name, 0);
                continue;
            }
            let words: Vec<&str> = name.split(['-', '_']).collect();
            let is_backwards =
                words.iter().any(|word| ["prev", "previous", "before", "current"].contains(word));
            for start in 0..words.len() {
                let end = words[start..].concat();
                let is_other_total = TOTALS.contains(&end.as_str())
                    && words[..start].last().is_some_and(|word| !BEFORE_TOTAL.contains(word));
                let is_token = !is_backwards
                    && (HEADER_TOKENS.contains(&end.as_str()) || end.starts_with("continuation"));
                if !is_other_total && found.note(&end, &json, name, is_token) {
                    break;
                }
            }
        }
        let sign = found.addresses.first().or(found.unreachable());
        let next =
            sign.map_or(Next::None, |sign| Next::Unclear(PagingProblem::Unreachable { sign: sign.clone() }));
        found.into_signs(next)
    }
}

/// Extracts the next page's address from the member that the `next` parameter points to. The member may be an
/// address, a link object with `href`, or a list of links.
fn address(value: &RawValue) -> Next {
    if is_unset(value) {
        return Next::None;
    }
    if value.get().starts_with('[') && member(value, "0").is_some_and(|link| relation(link).is_some()) {
        return in_links(value).map_or(Next::None, Next::At);
    }
    let found = member(value, "href").unwrap_or(value);
    match text(found) {
        _ if is_unset(found) => Next::None,
        Some(address) => Next::At(address),
        None => Next::Unclear(PagingProblem::NextIsNoAddress),
    }
}

/// Returns the URL of the next page from a list of links such as `[{ "rel": "next", "href": "…" }]`.
fn in_links(list: &RawValue) -> Option<String> {
    let mut found = None;
    each_member(list, &mut |_, link| {
        if found.is_none() && relation(link).as_deref().is_some_and(has_next) {
            found = member(link, "href").or_else(|| member(link, "url")).and_then(text);
        }
    });
    found.filter(|address| !address.is_empty())
}

fn relation(link: &RawValue) -> Option<String> {
    member(link, "rel").or_else(|| member(link, "relation")).and_then(text)
}

/// The result of searching a page for paging information. It identifies JSON members outside the rows by
/// their JSON Pointers, and headers by their names.
#[derive(Default)]
struct Found {
    /// The last segment of the JSON Pointer in the `next` parameter.
    wanted: Option<String>,
    addresses: Vec<String>,
    /// The largest value found for each of [`ROW_COUNTS`], [`TOTALS`] and [`PAGE_COUNTS`].
    rows: Option<Total>,
    total: Option<Total>,
    pages: Option<Total>,
    describes_a_page: bool,
    /// The locations of the flags, such as `has_more`, that indicate a next page.
    more: Vec<String>,
    /// The locations of cursors and page numbers. They do not prove that there is a next page, because some
    /// APIs also send them on the last page.
    tokens: Vec<String>,
    /// Whether a flag such as `has_more` marks this page as the last.
    is_last: bool,
    /// Members that the user may have meant in the `next` parameter, whatever their value.
    similar: Vec<String>,
    /// Whether the answer has any member besides the rows.
    has_members: bool,
}

impl Found {
    fn search(&mut self, parent: &RawValue, rows: Option<&RawValue>, path: &str, depth: usize) {
        if depth == MAX_DEPTH || rows.is_some_and(|rows| std::ptr::eq(parent.get(), rows.get())) {
            return;
        }
        let parent_name = plain(path.rsplit('/').next().unwrap_or_default());
        let is_in_next = is_next(&parent_name) || TOKENS.contains(&parent_name.as_str());
        each_member(parent, &mut |name, value| {
            let has_rows =
                rows.is_some_and(|rows| value.get().as_bytes().as_ptr_range().contains(&rows.get().as_ptr()));
            self.has_members |= !has_rows;
            if name.len() > MAX_NAME {
                return;
            }
            let path = format!("{path}/{}", escaped(name));
            if has_rows || value.get().starts_with('{') {
                self.search(value, rows, &path, depth + 1);
            } else {
                self.note(&plain(name), value, &path, is_in_next);
            }
        });
    }

    /// Records a member or a header if its name concerns paging. Returns whether it does.
    fn note(&mut self, name: &str, value: &RawValue, path: &str, is_in_next: bool) -> bool {
        let add = |list: &mut Vec<String>| {
            if list.len() < MAX_LISTED {
                list.push(path.to_owned());
            }
        };
        let is_similar = self.wanted.as_deref().is_some_and(|wanted| nearest(wanted, &[name]).is_some());
        let is_named = is_next(name) || TOKENS.contains(&name);
        let is_has_more = name.starts_with("hasmore") || name.starts_with("hasnext");
        if is_similar || is_named {
            add(&mut self.similar);
        }
        self.describes_a_page |= is_named || OF_A_PAGE.contains(&name);
        let word = value.get().trim_matches('"');
        let counts =
            [(ROW_COUNTS, &mut self.rows), (TOTALS, &mut self.total), (PAGE_COUNTS, &mut self.pages)];
        if let Ok(number) = word.parse::<u64>()
            && let Some((_, total)) = counts.into_iter().find(|(names, _)| names.contains(&name))
        {
            if total.as_ref().is_none_or(|total| total.number < number) {
                *total = Some(Total { sign: path.to_owned(), number });
            }
        } else if value.get().starts_with('[') && in_links(value).is_some() {
            add(&mut self.addresses);
        } else if is_has_more || FLAGS.contains(&name) {
            self.is_last |= is_has_more && word.eq_ignore_ascii_case("false");
            if ["true", "yes", "1"].iter().any(|yes| word.eq_ignore_ascii_case(yes)) {
                add(&mut self.more);
            }
        } else if LAST_FLAGS.contains(&name) {
            if word.eq_ignore_ascii_case("false") {
                add(&mut self.more);
            }
        } else if text(value).as_deref().is_some_and(is_address) {
            // Exclude names that are similar only by chance: every link has an `href` or a `url`, and
            // `last_page_url` is not a misspelling of `next_page_url`.
            let is_other = AFTER_NEXT.contains(&name)
                || ["first", "last", "prev"].iter().any(|other| name.contains(other))
                || self.wanted.as_deref().is_some_and(is_next);
            if is_named || is_in_next || (is_similar && !is_other) {
                add(&mut self.addresses);
            }
        } else if !is_named && !is_in_next {
            return false;
        } else if !is_unset(value) && !is_no_token(word) {
            add(&mut self.tokens);
        }
        true
    }

    /// Returns a flag or a cursor that indicates a next page without giving that page's address.
    fn unreachable(&self) -> Option<&String> {
        self.more.first().or(self.tokens.first().filter(|_| !self.is_last))
    }

    /// Decides whether there may be a next page when the `next` parameter is not set, or points to nothing in
    /// this page.
    fn unfollowed(&self, pointer: Option<&[String]>, may_be_mistyped: bool) -> Next {
        let next = pointer.map(raw::pointer);
        if let Some(sign) = self.addresses.first().or(self.unreachable()) {
            let is_address = !self.addresses.is_empty();
            return Next::Unclear(PagingProblem::NotFollowed { sign: sign.clone(), is_address, next });
        }
        match next {
            Some(next) if may_be_mistyped && self.has_members => {
                Next::Unclear(PagingProblem::NoNext { next, similar: self.similar.clone() })
            }
            _ => Next::None,
        }
    }

    fn into_signs(self, next: Next) -> Signs {
        let has_more = if self.more.is_empty() { self.is_last.then_some(false) } else { Some(true) };
        let totals = self.rows.into_iter().chain(self.total.filter(|_| self.describes_a_page));
        Signs { next, has_more, rows: totals.max_by_key(|total| total.number), pages: self.pages }
    }
}

/// Returns whether the text is a placeholder that servers send instead of a cursor on the last page.
pub(super) fn is_no_token(text: &str) -> bool {
    ["", "0", "-1", "null", "none", "false"].iter().any(|none| text.eq_ignore_ascii_case(none))
}

pub(super) fn is_next(name: &str) -> bool {
    let after = name.strip_prefix("nextpage").or(name.strip_prefix("next"));
    // The suffix `nextlink` matches names such as `@odata.nextLink` and `@iot.nextLink`.
    name.ends_with("nextlink")
        || name == "hydranext"
        || after.is_some_and(|after| AFTER_NEXT.contains(&after))
}

fn is_address(text: &str) -> bool {
    text.contains('?') || ["http://", "https://", "/", "./"].iter().any(|start| text.starts_with(start))
}

fn is_unset(value: &RawValue) -> bool {
    matches!(value.get(), "null" | "false" | "\"\"" | "[]" | "{}")
}

fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase()).collect()
}

#[cfg(test)]
mod tests {
    use inquisitor_model::legacy::losses::sentence;

    use super::*;

    /// Returns the paging outcome for a first page whose JSON has `members` after the rows.
    fn outcome(pointer: Option<&str>, members: &str) -> String {
        let text = format!(r#"{{"data": [{{"next": "/a-row"}}]{members}}}"#);
        let document: &RawValue = serde_json::from_str(&text).unwrap();
        let pointer: Option<Vec<String>> =
            pointer.map(|pointer| pointer.split('/').skip(1).map(str::to_owned).collect());
        told(Signs::of_body(document, member(document, "data"), pointer.as_deref(), true))
    }

    /// Describes the paging outcome as text, assuming that one page with one row was read.
    fn told(signs: Signs) -> String {
        let missing_rows = signs.rows.and_then(|total| total.missing_rows(1));
        let missing = missing_rows.or(signs.pages.and_then(|total| total.missing_pages(1)));
        match (signs.next, missing) {
            (Next::At(address), _) => address,
            (Next::Unclear(problem), _) | (Next::None, Some(problem)) => sentence(&problem.into()),
            (Next::None, None) => "last".to_owned(),
        }
    }

    #[test]
    fn headers_that_announce_more_are_told_from_others() {
        let told = |header: &str| {
            let (name, value) = header.split_once(": ").unwrap();
            told(Signs::of_headers(&HeaderMap::from_iter([(name.parse().unwrap(), value.parse().unwrap())])))
        };
        for header in [
            "x-total-count: 2",
            "total: 2",
            "x-wp-total: 2",
            "x-wp-totalpages: 2",
            "fiware-total-count: 2",
            "ngsild-results-count: 2",
            "x-pagination-page-count: 2",
            "x-has-more: True",
            "x-result-truncated: true",
            "x-is-last-page: false",
            "x-cursor: a",
            "x-acme-next-token: a",
            "next-range: ]a..; max=1",
            "x-continuation-id: a",
            r#"x-pagination: {"HasNext": true}"#,
        ] {
            let name = header.split(':').next().unwrap();
            assert!(told(header).starts_with(&format!("the header `{name}")), "{header}: {}", told(header));
        }
        for header in [
            "x-total-count: 1",
            "x-next-page: ",
            "x-next-token: null",
            "x-has-more: false",
            "x-prev-cursor: a",
            "x-nextjs-cache: HIT",
            "x-ratelimit-total: 99",
            "x-request-count: 9",
            "x-total-size: 4096",
            "content-length: 99",
        ] {
            assert_eq!(told(header), "last", "{header}");
        }
    }

    #[test]
    fn the_member_that_next_names_has_the_address_or_ends_the_pages() {
        for (pointer, members, expected) in [
            ("/links/next", r#", "links": {"next": "/2"}"#, "/2"),
            ("/links/next", r#", "links": {"next": {"href": "/2"}}"#, "/2"),
            ("/links", r#", "links": [{"rel": "self", "href": "/1"}, {"rel": "next", "href": "/2"}]"#, "/2"),
            ("/links", r#", "links": [{"rel": "self", "href": "/1"}]"#, "last"),
            ("/next", r#", "next": false"#, "last"),
            ("/next", r#", "next": """#, "last"),
            ("/links/next", r#", "links": null"#, "last"),
            ("/links/next", r#", "links": {"self": "/1"}"#, "last"),
            ("/@odata.nextLink", r#", "@odata.deltaLink": "/delta""#, "last"),
            ("/paging/next/link", "", "last"),
        ] {
            assert_eq!(outcome(Some(pointer), members), expected, "{members}");
        }
    }

    #[test]
    fn a_mistyped_pointer_is_an_error() {
        for (pointer, members, expected) in [
            ("/link/next", r#", "links": {"next": "/2"}"#, "write `next: /links/next`"),
            ("/links/nxt", r#", "links": {"next": "/2"}"#, "write `next: /links/next`"),
            ("/meta/next", r#", "meta": null, "next": "/2""#, "write `next: /next`"),
            ("/folowing", r#", "following": "/2""#, "write `next: /following`"),
            ("/link/next", r#", "links": {"next": null}"#, "similar members: `/links/next`"),
            ("/next", r#", "has_more": true"#, "it has `/has_more`"),
        ] {
            let outcome = outcome(Some(pointer), members);
            assert!(outcome.contains(expected), "{outcome}");
        }
    }

    #[test]
    fn a_next_page_is_not_overlooked_without_a_pointer() {
        for (members, expected) in [
            (r#", "next": "https://a/2""#, "write `next: /next`"),
            (r#", "@odata.nextLink": "rows?$skip=9""#, "write `next: /@odata.nextLink`"),
            (r#", "_links": {"next": {"href": "/2"}}"#, "write `next: /_links/next/href`"),
            (r#", "links": [{"rel": "next", "href": "/2"}]"#, "write `next: /links`"),
            (r#", "meta": {"hasMore": true}"#, "at `/meta/hasMore`"),
            (r#", "nextPageToken": "abc""#, "at `/nextPageToken`"),
            (r#", "total_pages": 2"#, "`/total_pages` announces 2"),
            (r#", "@odata.count": "2""#, "`/@odata.count` announces 2"),
            (r#", "count": 2, "next": null"#, "`/count` announces 2"),
            (r#", "LastEvaluatedKey": {"id": "a"}"#, "at `/LastEvaluatedKey"),
            (r#", "total": 17"#, "last"),
            (r#", "next_cursor": "abc", "has_more": false"#, "last"),
            (r#", "next": null, "next_calibration": "2027-01-01", "total_pages": 1"#, "last"),
        ] {
            let outcome = outcome(None, members);
            assert!(outcome == expected || (expected != "last" && outcome.contains(expected)), "{outcome}");
        }
    }
}
