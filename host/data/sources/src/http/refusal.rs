//! Converts a response that has no data into the failure of a step.

use http::StatusCode;
use http::header::LOCATION;
use inquisitor_net::StreamedResponse;
use inquisitor_net::http::{error_text, retry_after};
use inquisitor_net::redact::Redactor;
use inquisitor_values::{Failure, TimeSpan};

use crate::failure::failed;

/// Converts an error or redirect response into a failure.
pub(super) async fn refusal(url: &str, mut answer: StreamedResponse) -> Failure {
    let status = answer.head.status();
    if status.is_redirection()
        && let Some(place) = answer.head.headers().get(LOCATION).and_then(|place| place.to_str().ok())
    {
        return failed(format!(
            "{url} answered {status}, to {place}; no redirect is followed, so write that address"
        ));
    }
    // No redactor is needed here, because a source's answers are redacted as they arrive.
    let text = error_text(&mut answer, &Redactor::default()).await;
    let message = format!("{url} answered {text}");
    if status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS {
        let wait = retry_after(answer.head.headers());
        let retry_after = wait.map(TimeSpan::from);
        return Failure::Unavailable { message, retry_after };
    }
    failed(message)
}
