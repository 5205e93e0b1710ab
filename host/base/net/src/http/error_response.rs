//! Extracts the server's message and the retry delay from an error response.

use std::time::Duration;

use http::header::RETRY_AFTER;
use http::{HeaderMap, StatusCode};
use inquisitor_values::text::shorten;
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;

use super::response::StreamedResponse;
use crate::redact::Redactor;

/// The maximum number of bytes to read from an error response, and the maximum number of its characters to
/// show in a message.
const MAX_READ: usize = 8 << 10;
const MAX_SHOWN: usize = 200;

/// The wait that `Retry-After` asks for, in seconds or as a date (RFC 9110, 10.2.3).
pub fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if let Ok(seconds) = text.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let date = DateTimeParser::new().parse_timestamp(text).ok()?;
    Some(Duration::try_from(date.duration_since(Timestamp::now())).unwrap_or_default())
}

/// Returns the status of an error response with the beginning of its body. For an S3 error, only the code and
/// the message are shown.
pub async fn error_text(answer: &mut StreamedResponse, redactor: &Redactor) -> String {
    let body = answer.beginning(MAX_READ).await;
    describe_error(answer.head.status(), body, redactor)
}

/// Like [`error_text`], for a body that has been read.
pub fn describe_error(status: StatusCode, mut body: Vec<u8>, redactor: &Redactor) -> String {
    // Redact before truncating, because truncation could leave part of a secret that would no longer be
    // recognized.
    redactor.redact_bytes(&mut body);
    let text = summary(&String::from_utf8_lossy(&body));
    if text.is_empty() { status.to_string() } else { format!("{status}: {text}") }
}

fn summary(body: &str) -> String {
    let element = |name: &str| {
        let (_, rest) = body.split_once(&format!("<{name}>"))?;
        rest.split_once('<').map(|(text, _)| text)
    };
    let text = match (element("Code"), element("Message")) {
        (Some(code), Some(message)) => format!("{code}: {message}"),
        (Some(code), None) => code.to_owned(),
        (None, _) => body.to_owned(),
    };
    shorten(text.trim(), MAX_SHOWN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let wait = |text: &str| {
            let mut headers = HeaderMap::new();
            headers.insert(RETRY_AFTER, text.parse().unwrap());
            retry_after(&headers)
        };
        assert_eq!(wait("7"), Some(Duration::from_secs(7)));
        assert_eq!(wait("Fri, 31 Dec 1999 23:59:59 GMT"), Some(Duration::ZERO));
        assert!(wait("Fri, 01 Jan 2100 00:00:00 GMT") > Some(Duration::from_secs(3600)));
        assert_eq!(wait("soon"), None);
    }

    #[test]
    fn an_error_of_a_store_is_shown_by_code_and_message() {
        let body = "<?xml version=\"1.0\"?>\n<Error><Code>ExpiredToken</Code><Message>Too old.</Message><Token-0>x</Token-0></Error>";
        assert_eq!(summary(body), "ExpiredToken: Too old.");
        assert_eq!(summary(" wrong key\n"), "wrong key");
    }
}
