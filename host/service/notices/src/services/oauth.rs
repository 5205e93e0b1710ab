//! Gets a token for a mail server, with the client credentials of OAuth 2 (RFC 6749, 4.4).

use http::Request;
use http::header::CONTENT_TYPE;
use inquisitor_net::http::describe_error;
use serde_json::Value;

use super::channel::{Channel, is_loopback};
use super::undelivered::{AFTER_REFUSAL, SendResult, Undelivered};

/// The scope with which Microsoft 365 issues tokens for SMTP.
const DEFAULT_SCOPE: &str = "https://outlook.office365.com/.default";

pub(super) async fn token(channel: &Channel) -> SendResult<String> {
    let receiver = &channel.receiver;
    let url = receiver.token_url.as_deref().unwrap_or_default();
    if !url.starts_with("https:")
        && !receiver.token_authority().is_some_and(|authority| is_loopback(&authority))
    {
        return Err("`token_url` must begin with `https://`, so the client secret was not sent".into());
    }
    let form = url::form_urlencoded::Serializer::new(String::new())
        .append_pair("grant_type", "client_credentials")
        .append_pair("client_id", receiver.client_id.as_deref().unwrap_or_default())
        .append_pair("client_secret", receiver.secret.as_deref().unwrap_or_default().trim())
        .append_pair("scope", receiver.scope.as_deref().unwrap_or(DEFAULT_SCOPE))
        .finish();
    let request =
        Request::post(url).header(CONTENT_TYPE, "application/x-www-form-urlencoded").body(form.into())?;
    let (head, body) = channel.exchange(request).await?.into_parts();
    if !head.status.is_success() {
        let why = format!("`token_url` answered {}", describe_error(head.status, body, &channel.redactor));
        let retry_after = if head.status.is_client_error() { AFTER_REFUSAL } else { Default::default() };
        return Err(Undelivered { why, is_of_notice: false, retry_after });
    }
    let answer: Value = serde_json::from_slice(&body).unwrap_or_default();
    Ok(answer["access_token"].as_str().ok_or("the answer of `token_url` has no `access_token`")?.to_owned())
}
