//! The messages of Prometheus' remote read, with the fields that the host uses. Times are in milliseconds.

use inquisitor_access::error::{AppError, Result, shortened};
use prost::Message;
use regex::{Regex, RegexBuilder};

/// The maximum size of a request, before and after unpacking.
pub const MAX_REQUEST: usize = 256 << 10;
/// The maximum size of a compiled regular expression, in bytes.
const MAX_PATTERN: usize = 1 << 20;

#[derive(Message)]
pub(super) struct ReadRequest {
    #[prost(message, repeated, tag = "1")]
    pub(super) queries: Vec<Query>,
    /// The kinds of response that the client reads. An empty list means only [`SAMPLES`].
    #[prost(int32, repeated, tag = "2")]
    accepted: Vec<i32>,
}

/// The kind of response that the host gives. Its field 1 has a result for each query, and field 1 of a result has each
/// [`TimeSeries`].
const SAMPLES: i32 = 0;

/// Both ends are included.
#[derive(Message)]
pub(super) struct Query {
    #[prost(int64, tag = "1")]
    pub(super) start: i64,
    #[prost(int64, tag = "2")]
    pub(super) end: i64,
    #[prost(message, repeated, tag = "3")]
    pub(super) matchers: Vec<LabelMatcher>,
}

#[derive(Message)]
pub(super) struct LabelMatcher {
    #[prost(int32, tag = "1")]
    operator: i32,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(string, tag = "3")]
    value: String,
}

/// The labels are sorted by name, and the samples by time.
#[derive(Message)]
pub(super) struct TimeSeries {
    #[prost(message, repeated, tag = "1")]
    pub(super) labels: Vec<Label>,
    #[prost(message, repeated, tag = "2")]
    pub(super) samples: Vec<Sample>,
}

#[derive(Message, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Label {
    #[prost(string, tag = "1")]
    pub(super) name: String,
    #[prost(string, tag = "2")]
    pub(super) value: String,
}

#[derive(Clone, Copy, PartialEq, Message)]
pub(super) struct Sample {
    #[prost(double, tag = "1")]
    pub(super) value: f64,
    #[prost(int64, tag = "2")]
    pub(super) time: i64,
}

impl ReadRequest {
    pub(super) fn unpack(body: &[u8]) -> Result<Self> {
        let malformed =
            || AppError::invalid("the body is no request of Prometheus' remote read, packed with Snappy");
        if snap::raw::decompress_len(body).map_err(|_| malformed())? > MAX_REQUEST {
            return Err(AppError::invalid(format!("a request has at most {MAX_REQUEST} bytes")));
        }
        let bytes = snap::raw::Decoder::new().decompress_vec(body).map_err(|_| malformed())?;
        let request = Self::decode(bytes.as_slice()).map_err(|_| malformed())?;
        if !request.accepted.is_empty() && !request.accepted.contains(&SAMPLES) {
            return Err(AppError::invalid(
                "the host answers with SAMPLES, which the request does not accept",
            ));
        }
        Ok(request)
    }
}

/// A condition on one label. A label that a series lacks counts as empty.
pub(super) struct Matcher {
    pub(super) name: String,
    test: Test,
    is_negated: bool,
}

enum Test {
    Equals(String),
    Matches(Regex),
}

impl Matcher {
    pub(super) fn of(LabelMatcher { operator, name, value }: LabelMatcher) -> Result<Self> {
        // The operators are `=`, `!=`, `=~` and `!~`, in this order.
        let test = match operator {
            0 | 1 => Test::Equals(value),
            2 | 3 => {
                let whole = RegexBuilder::new(&format!("^(?s:{value})$")).size_limit(MAX_PATTERN).build();
                let unreadable =
                    |_| AppError::invalid(format!("the host cannot use the pattern `{}`", shortened(&value)));
                Test::Matches(whole.map_err(unreadable)?)
            }
            _ => return Err(AppError::invalid(format!("there is no operator {operator} for labels"))),
        };
        Ok(Self { name, test, is_negated: operator % 2 == 1 })
    }

    pub(super) fn passes(&self, value: &str) -> bool {
        let fits = match &self.test {
            Test::Equals(wanted) => wanted == value,
            Test::Matches(pattern) => pattern.is_match(value),
        };
        fits != self.is_negated
    }

    /// Returns the only value that passes, if there is only one.
    pub(super) fn only(&self) -> Option<&str> {
        match &self.test {
            Test::Equals(value) if !self.is_negated => Some(value),
            _ => None,
        }
    }
}
