//! Handles partial responses: parses `Content-Range` (RFC 9110, 14.4), and decides which `Range` to request
//! next. PostgREST's ranges count rows and have no unit.

use http::HeaderMap;
use http::header::CONTENT_RANGE;
use inquisitor_substrate::parameters::shown;

/// The range of the data that a response contains, according to its `Content-Range`.
#[derive(Debug)]
pub(super) struct Part {
    /// The range unit, in lower case. Empty if the server gives no unit.
    unit: String,
    /// The first and the last position. `None` for `*`.
    span: Option<(u64, u64)>,
    total: Option<u64>,
}

/// The range of rows or bytes to request next.
#[derive(Debug)]
pub(super) struct Range {
    unit: String,
    first: u64,
    last: u64,
    /// The total that the previous answer stated.
    total: Option<u64>,
}

impl Part {
    /// Parses the `Content-Range` header. Returns `None` if the header is absent.
    pub(super) fn of(headers: &HeaderMap) -> Result<Option<Self>, String> {
        let Some(header) = headers.get(CONTENT_RANGE) else { return Ok(None) };
        let text = String::from_utf8_lossy(header.as_bytes());
        let part = Self::parse(&text).map(Some);
        part.ok_or_else(|| format!("the host cannot read the `Content-Range` {}", shown(&text)))
    }

    fn parse(text: &str) -> Option<Self> {
        let (range, total) = text.rsplit_once('/')?;
        let range = range.trim();
        let (unit, span) = range.rsplit_once([' ', '=']).unwrap_or(("", range));
        let total: Option<u64> = if total.trim() == "*" { None } else { Some(total.trim().parse().ok()?) };
        // Servers also write an empty list as `0-0/0` or `0--1/0`.
        let span = if span == "*" || total == Some(0) {
            None
        } else {
            let (first, last) = span.split_once('-')?;
            let (first, last) = (first.parse::<u64>().ok()?, last.parse::<u64>().ok()?);
            if last < first {
                return None;
            }
            Some((first, last))
        };
        Some(Self { unit: unit.trim().to_ascii_lowercase(), span, total })
    }

    pub(super) fn is_bytes(&self) -> bool {
        self.unit == "bytes"
    }

    pub(super) fn is_whole(&self) -> bool {
        match self.span {
            Some((first, last)) => first == 0 && self.total == Some(last.saturating_add(1)),
            None => self.total == Some(0),
        }
    }
}

impl Range {
    /// Returns whether the `Content-Range` in `headers` ends before this range begins. Such a response
    /// contains only data that the host has already read.
    pub(super) fn follows(&self, headers: &HeaderMap) -> bool {
        let span = Part::of(headers).ok().flatten().and_then(|part| part.span);
        span.is_some_and(|(_, last)| last < self.first)
    }

    /// The value of the `Range` header.
    pub(super) fn header(&self) -> String {
        let Self { unit, first, last, .. } = self;
        if unit.is_empty() { format!("{first}-{last}") } else { format!("{unit}={first}-{last}") }
    }
}

/// Returns the range to request after a response, or `None` if nothing is missing.
///
/// `asked` is the range of the request. If the request had no range, the response must begin at `start`.
/// `start` is `None` if the request followed a link. `count` is the number of rows or bytes in the response.
/// It may be `None` if the number is unknown, but an empty response must have `Some(0)`.
pub(super) fn remainder(
    part: Option<&Part>,
    asked: Option<&Range>,
    start: Option<u64>,
    count: Option<u64>,
) -> Result<Option<Range>, String> {
    let total = part.and_then(|part| part.total).or(asked.and_then(|asked| asked.total));
    let expected = asked.map_or(start, |asked| Some(asked.first));
    let ignored = |asked: &Range| format!("the server does not follow `Range: {}`", asked.header());
    if asked.is_none() && count.is_some() && count == total {
        return Ok(None);
    }
    let Some(Part { unit, span: Some((first, last)), .. }) = part else {
        return match (asked, expected, total) {
            (Some(asked), ..) if count != Some(0) => Err(ignored(asked)),
            (_, Some(read), Some(total)) if read < total => {
                Err(format!("the server announces a total of {total}, but sends nothing after {read}"))
            }
            _ => Ok(None),
        };
    };
    let (first, last) = (*first, *last);
    if let Some(asked) = asked.filter(|asked| asked.unit != *unit || asked.first != first) {
        return Err(ignored(asked));
    }
    if expected.is_some_and(|expected| expected != first) {
        return Err(format!("its `Content-Range` begins at {first}"));
    }
    let (size, next) = ((last - first).saturating_add(1), last.saturating_add(1));
    if let Some(count) = count.filter(|count| *count != size) {
        return Err(format!("its `Content-Range` is {first}-{last}, but its length is {count}"));
    }
    if total == Some(next) {
        return Ok(None);
    }
    // Ignore a total that the data received already exceed, because such a total was only an estimate.
    let total = total.filter(|total| *total > next);
    if total.is_none() && expected.is_none() {
        // This server links its pages and has linked no further page, so the answer is complete.
        return Ok(None);
    }
    let last = last.saturating_add(size).min(total.map_or(u64::MAX, |total| total - 1));
    Ok(Some(Range { unit: unit.clone(), first: next, last, total }))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the requests that follow a series of responses. Each response is given as a `Content-Range`
    /// and a count.
    fn requests(answers: &[(&str, u64)]) -> String {
        let (mut asked, mut all) = (None, Vec::new());
        for (header, count) in answers {
            match remainder(Part::parse(header).as_ref(), asked.as_ref(), Some(0), Some(*count)) {
                Ok(range) => asked = range,
                Err(why) => return why,
            }
            all.push(asked.as_ref().map_or_else(|| "end".to_owned(), Range::header));
        }
        all.join(" ")
    }

    #[test]
    fn a_partial_answer_is_continued_to_its_end() {
        assert_eq!(requests(&[("0-9/25", 10), ("10-19/25", 10), ("20-24/25", 5)]), "10-19 20-24 end");
        assert_eq!(requests(&[("Items 0-9/20", 10), ("items 10-19/20", 10)]), "items=10-19 end");
        assert_eq!(requests(&[("bytes 0-9/12", 10), ("bytes 10-11/12", 2)]), "bytes=10-11 end");
        assert_eq!(requests(&[("0-9/*", 10), ("10-12/*", 3), ("*/*", 0)]), "10-19 13-15 end");
        assert_eq!(requests(&[("0-9/4", 10), ("", 0)]), "10-19 end");
        for whole in
            [("*/0", 0), ("*/*", 0), ("items 0--1/0", 0), ("0-9/10", 10), ("posts 0-10/10", 10), ("", 3)]
        {
            assert_eq!(requests(&[whole]), "end", "{whole:?}");
        }
    }

    #[test]
    fn a_part_that_cannot_be_continued_is_an_error() {
        for second in [("0-9/20", 10), ("11-19/20", 9), ("bytes 10-19/20", 10), ("", 10)] {
            assert_eq!(requests(&[("0-9/20", 10), second]), "the server does not follow `Range: 10-19`");
        }
        assert!(requests(&[("0-9/20", 10), ("", 0)]).ends_with("sends nothing after 10"));
        assert!(requests(&[("*/20", 0)]).ends_with("sends nothing after 0"));
        assert!(requests(&[("10-19/20", 10)]).ends_with("begins at 10"));
        assert!(requests(&[("0-10/20", 10)]).ends_with("its length is 10"));
    }
}
