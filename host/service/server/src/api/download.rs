//! Sends a report or a table as a file.
//!
//! The content comes from untrusted manifests and plugins. Browsers therefore receive it as a sandboxed
//! download, which cannot run scripts or make requests, and whose content type is not sniffed.

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderValue, header};
use inquisitor_app::queries::readings::Lines;
use inquisitor_resources::shares::Share;

use super::large;

/// The content security policy for artifacts. It lets browsers only display an artifact, with its inline
/// styles and `data:` images.
const POLICY: &str =
    "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'";

/// Sends a file. `turn` is held until the client has received it.
pub fn response(turn: Share, name: &str, media_type: &'static str, bytes: Vec<u8>) -> Response {
    streamed(name, media_type, bytes.len() as u64, large::body(turn, bytes.into()))
}

pub(super) fn streamed(name: &str, media_type: &'static str, length: u64, body: Body) -> Response {
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static(media_type)),
        (header::CONTENT_LENGTH, HeaderValue::from(length)),
        (header::CONTENT_DISPOSITION, disposition(name)),
        (header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY)),
        (header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
    ];
    (headers, body).into_response()
}

const CSV: &str = "text/csv; charset=utf-8; header=present";

/// Sends a table that is in memory.
pub fn whole_csv(name: &str, text: String) -> Response {
    streamed(name, CSV, text.len() as u64, Body::from(text))
}

pub(super) fn csv(name: &str, lines: Lines) -> Response {
    of_unknown_length(name, CSV, lines)
}

pub(super) fn of_unknown_length(name: &str, media_type: &'static str, parts: Lines) -> Response {
    let mut response = streamed(name, media_type, 0, Body::from_stream(parts));
    response.headers_mut().remove(header::CONTENT_LENGTH);
    response
}

/// Returns the header value that tells browsers to save the report as `name`. Characters other than ASCII
/// letters, digits, `-`, `_` and `.` become `_`.
fn disposition(name: &str) -> HeaderValue {
    let plain: String = name
        .chars()
        .map(|one| if one.is_ascii_alphanumeric() || "-_.".contains(one) { one } else { '_' })
        .collect();
    HeaderValue::try_from(format!("attachment; filename=\"{plain}\""))
        .unwrap_or(HeaderValue::from_static("attachment"))
}

#[cfg(test)]
mod tests {
    use inquisitor_report::media_type;

    use super::*;

    #[test]
    fn a_report_is_saved_under_a_plain_name() {
        assert_eq!(disposition("report-2.md"), "attachment; filename=\"report-2.md\"");
        assert_eq!(disposition("a\"\r\nb/ü"), "attachment; filename=\"a___b__\"");
    }

    #[test]
    fn the_type_follows_the_ending_and_is_never_guessed() {
        assert_eq!(media_type("a.html"), "text/html; charset=utf-8");
        assert_eq!(media_type("a.html.exe"), "application/octet-stream");
        assert_eq!(media_type("html"), "application/octet-stream");
    }
}
