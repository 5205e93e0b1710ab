//! Extractors and helpers that read parts of a request. They report invalid input as an [`HttpError`].

use std::collections::BTreeMap;

use axum::extract::{FromRequestParts, rejection};
use bytes::Bytes;
use http::request::Parts;
use http::{HeaderMap, Uri, header};
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use inquisitor_access::error::{AppError, shortened};
use inquisitor_api_types::inquiries::INPUT_PREFIX;
use inquisitor_manifest::spec::MAX_INPUTS;
use serde::de::DeserializeOwned;

use crate::problem::{HttpError, Result};

/// Extracts the query parameters. The target types deny unknown fields, so a misspelt parameter gets a 400
/// response that names it.
pub struct Query<T>(pub T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for Query<T> {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self> {
        query(&parts.uri).map(Self)
    }
}

fn query<T: DeserializeOwned>(uri: &Uri) -> Result<T> {
    match axum::extract::Query::<T>::try_from_uri(uri) {
        Ok(query) => Ok(query.0),
        Err(error) => Err(HttpError::bad_request(format!(
            "the query is not what this endpoint takes: {}",
            text(&error)
        ))),
    }
}

/// Like [`Query`], and also extracts the values of the parameters `input.NAME`, by name.
pub(crate) struct QueryAndInputs<T>(pub(crate) T, pub(crate) BTreeMap<String, String>);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for QueryAndInputs<T> {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self> {
        let mut inputs = BTreeMap::new();
        let mut others = url::form_urlencoded::Serializer::new(String::new());
        for (name, value) in url::form_urlencoded::parse(parts.uri.query().unwrap_or_default().as_bytes()) {
            let Some(input) = name.strip_prefix(INPUT_PREFIX) else {
                others.append_pair(&name, &value);
                continue;
            };
            if inputs.insert(input.to_owned(), value.into_owned()).is_some() {
                return Err(HttpError::bad_request(format!("the query has `{}` twice", shortened(&name))));
            }
            if inputs.len() > MAX_INPUTS {
                return Err(HttpError::bad_request(format!("the query has more than {MAX_INPUTS} inputs")));
            }
        }
        let others = Uri::try_from(format!("/?{}", others.finish()))
            .map_err(|error| HttpError::bad_request(format!("the query cannot be read: {error}")))?;
        Ok(Self(query(&others)?, inputs))
    }
}

/// An extractor for endpoints without query parameters. Any parameter gets a 400 response that names it.
pub(crate) struct NoQuery;

impl<S: Send + Sync> FromRequestParts<S> for NoQuery {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self> {
        let first = parts.uri.query().and_then(|query| query.split(['&', '=']).find(|name| !name.is_empty()));
        match first {
            None => Ok(Self),
            Some(name) => {
                let name: String = name.chars().take(64).collect();
                Err(HttpError::bad_request(format!("this endpoint takes no parameters, and `{name}` is one")))
            }
        }
    }
}

/// Parameters of the path.
pub struct Path<T>(pub T);

impl<S: Send + Sync, T: DeserializeOwned + Send> FromRequestParts<S> for Path<T> {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self> {
        match axum::extract::Path::<T>::from_request_parts(parts, state).await {
            Ok(path) => Ok(Self(path.0)),
            // Respond with 404, because a path that cannot be parsed cannot refer to an existing resource.
            Err(rejection::PathRejection::FailedToDeserializePathParams(_)) => {
                Err(HttpError::not_found("there is nothing under this path"))
            }
            Err(error) => Err(HttpError::internal(&error)),
        }
    }
}

/// Returns the message of the innermost error, because axum's own message omits the reason.
fn text(error: &dyn std::error::Error) -> String {
    let mut deepest = error;
    while let Some(source) = deepest.source() {
        deepest = source;
    }
    deepest.to_string()
}

/// Reads the whole body, which may have at most `limit` bytes.
///
/// # Errors
/// 413 if the body exceeds the limit, regardless of `Content-Length`. 400 if the connection ends early. If a
/// middleware layer aborted the body, for example on a timeout, that layer's error is returned.
pub async fn body(body: axum::body::Body, limit: u64) -> Result<Bytes> {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    match Limited::new(body, limit).collect().await {
        Ok(whole) => Ok(whole.to_bytes()),
        Err(error) => Err(unread(error.as_ref(), limit as u64)),
    }
}

/// Converts an error from reading a request body into an [`HttpError`]. If a layer of [`crate::listen`]
/// aborted the body, the error wraps that layer's own [`HttpError`], which is returned.
pub(crate) fn unread(error: &(dyn std::error::Error + 'static), limit: u64) -> HttpError {
    let mut cause = Some(error);
    while let Some(error) = cause {
        if error.is::<LengthLimitError>() {
            return too_large(limit);
        }
        if let Some(own) = error.downcast_ref::<HttpError>() {
            return own.clone();
        }
        cause = error.source();
    }
    HttpError::bad_request("the body ended before it was whole")
}

pub(crate) fn too_large(limit: u64) -> HttpError {
    HttpError::App(AppError::TooLarge(format!(
        "the body is larger than the {limit} bytes that are read here at most"
    )))
}

/// The content type without its parameters, in lower case. `None` if the header is missing.
///
/// # Errors
/// If the header is not text.
pub fn content_type(headers: &HeaderMap) -> Result<Option<String>> {
    let Some(value) = headers.get(header::CONTENT_TYPE) else { return Ok(None) };
    let value = value.to_str().map_err(|_| HttpError::bad_request("the header Content-Type is not text"))?;
    let essence = value.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    Ok(Some(essence))
}

/// Checks that the body has one of the content types `types`, or no `Content-Type` at all. Also rejects
/// compressed bodies, because they could expand to any size.
pub(crate) fn expect_type(headers: &HeaderMap, types: &[&str]) -> Result<()> {
    let is_other = |name, usual: &[u8]| {
        headers.get_all(name).iter().any(|coding| !coding.as_bytes().eq_ignore_ascii_case(usual))
    };
    if is_other(header::CONTENT_ENCODING, b"identity") {
        let detail = "a body with Content-Encoding is not read here; send it as it is";
        return Err(HttpError::UnsupportedMediaType(detail.to_owned()));
    }
    // The server cannot decode other transfer encodings, such as `gzip, chunked`.
    if is_other(header::TRANSFER_ENCODING, b"chunked") {
        let detail =
            "a body with another Transfer-Encoding than `chunked` is not read here; send it as it is";
        return Err(HttpError::UnsupportedMediaType(detail.to_owned()));
    }
    match content_type(headers)? {
        Some(given) if !types.contains(&given.as_str()) => {
            let detail = format!("`{given}` is not read here; send {}", types.join(" or "));
            Err(HttpError::UnsupportedMediaType(detail))
        }
        _ => Ok(()),
    }
}

/// Returns whether `If-None-Match` shows that the client already has the version with the ETag `tag`. Pass
/// `tag` without quotes.
pub(crate) fn has_already(headers: &HeaderMap, tag: &str) -> bool {
    headers
        .get_all(header::IF_NONE_MATCH)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(','))
        .map(|one| one.trim().trim_start_matches("W/").trim_matches('"'))
        .any(|one| one == "*" || one == tag)
}

/// Returns whether the `Accept` header prefers `wanted` to `usual`, taking `q` weights into account. A type
/// that the header does not cover counts as not accepted.
pub(crate) fn prefers(headers: &HeaderMap, wanted: &str, usual: &str) -> bool {
    let accepts: Vec<&str> =
        headers.get_all(header::ACCEPT).iter().filter_map(|value| value.to_str().ok()).collect();
    let quality = |media: &str| {
        let group = media.split_once('/').map_or("", |(group, _)| group);
        let mut best: Option<(u8, f32)> = None;
        for range in accepts.iter().flat_map(|value| value.split(',')) {
            let mut parts = range.split(';').map(str::trim);
            let name = parts.next().unwrap_or_default().to_ascii_lowercase();
            // If several media ranges match, use the weight of the most specific range.
            let rank = match name.as_str() {
                name if name == media => 3,
                name if name.strip_suffix("/*") == Some(group) => 2,
                "*/*" => 1,
                _ => continue,
            };
            let weight =
                parts.find_map(|part| part.strip_prefix("q=")).and_then(|q| q.parse().ok()).unwrap_or(1.0);
            if best.is_none_or(|(known, _)| rank > known) {
                best = Some((rank, weight));
            }
        }
        best
    };
    match (quality(wanted), quality(usual)) {
        (Some((_, wanted)), None) => wanted > 0.0,
        // If both types have the same weight, prefer the type that matched the more specific media range.
        (Some((rank, wanted)), Some((usual_rank, usual))) => {
            wanted > usual || (wanted == usual && wanted > 0.0 && rank > usual_rank)
        }
        (None, _) => false,
    }
}

/// The query of an endpoint for what a tenant owns.
#[derive(Debug, serde::Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct TenantQuery {
    /// The tenant. Defaults to the key's tenant, or to `default` if the key has none.
    #[param(max_length = 63)]
    pub(super) tenant: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn accept(value: &str) -> HeaderMap {
        HeaderMap::from_iter([(header::ACCEPT, value.parse().unwrap())])
    }

    #[test]
    fn the_more_specific_and_the_heavier_range_wins() {
        let csv = |value| prefers(&accept(value), "text/csv", "application/json");
        assert!(csv("text/csv"));
        assert!(csv("text/*"));
        assert!(csv("text/csv, */*;q=0.1"));
        assert!(csv("text/csv, */*"));
        assert!(!csv("*/*"));
        assert!(!csv("application/json, text/csv;q=0.5"));
        assert!(!csv("text/csv;q=0"));
        assert!(!csv("text/html"));
        assert!(!prefers(&HeaderMap::new(), "text/csv", "application/json"));
    }

    #[test]
    fn a_type_is_read_without_its_parameters() {
        let headers =
            HeaderMap::from_iter([(header::CONTENT_TYPE, "Text/YAML; charset=utf-8".parse().unwrap())]);
        assert_eq!(content_type(&headers).unwrap().as_deref(), Some("text/yaml"));
        assert!(expect_type(&headers, &["application/yaml", "text/yaml"]).is_ok());
        let error = expect_type(&headers, &["application/json"]).unwrap_err();
        assert_eq!(error.status(), 415);
        assert!(
            error.detail().contains("text/yaml") && error.detail().contains("application/json"),
            "{error:?}"
        );
        assert!(expect_type(&HeaderMap::new(), &["application/json"]).is_ok());
    }

    #[test]
    fn a_compressed_body_is_not_read() {
        let of = |encoding: &str| {
            let headers = HeaderMap::from_iter([(header::CONTENT_ENCODING, encoding.parse().unwrap())]);
            expect_type(&headers, &["application/json"]).map_err(|error| error.status().as_u16())
        };
        assert_eq!(of("identity"), Ok(()));
        for encoding in ["gzip", "br", "identity, gzip", ""] {
            assert_eq!(of(encoding), Err(415), "{encoding}");
        }
        let in_parts = |coding: &str| {
            let headers = HeaderMap::from_iter([(header::TRANSFER_ENCODING, coding.parse().unwrap())]);
            expect_type(&headers, &["application/json"]).map_err(|error| error.status().as_u16())
        };
        assert_eq!(in_parts("Chunked"), Ok(()));
        assert_eq!(in_parts("gzip, chunked"), Err(415));
    }

    #[test]
    fn a_tag_is_found_among_others() {
        let headers = HeaderMap::from_iter([(header::IF_NONE_MATCH, "\"x\", W/\"abc\"".parse().unwrap())]);
        assert!(has_already(&headers, "abc") && has_already(&headers, "x"));
        assert!(!has_already(&headers, "ab") && !has_already(&HeaderMap::new(), "abc"));
    }

    #[tokio::test]
    async fn a_body_is_read_up_to_its_bound() {
        let whole = body(axum::body::Body::from("four"), 4).await.unwrap();
        assert_eq!(whole, "four");
        assert_eq!(body(axum::body::Body::from("four!"), 4).await.unwrap_err().status(), 413);
    }
}
