//! Reads a [late answer](inquisitor_api_types::late).

use bytes::BytesMut;
use futures::{StreamExt as _, stream};
use inquisitor_api_types::late::{Head, MEDIA_TYPE};
use reqwest::header::CONTENT_TYPE;
use reqwest::{Body, Response, ResponseBuilderExt as _};

use crate::error::ClientError;

/// The most bytes of the line with the status and the headers.
const MAX_HEAD: usize = 64 << 10;

/// Waits for the real response inside a late answer. Returns any other response as it is.
pub(crate) async fn unwrapped(server: &str, mut response: Response) -> Result<Response, ClientError> {
    if response.headers().get(CONTENT_TYPE).is_none_or(|media_type| media_type != MEDIA_TYPE) {
        return Ok(response);
    }
    let url = response.url().clone();
    let not_understood = |reason: String| ClientError::NotUnderstood { url: url.to_string(), reason };
    let mut received = BytesMut::new();
    let head: Head = loop {
        if let Some(end) = received.iter().position(|byte| *byte == b'\n') {
            let line = received.split_to(end + 1);
            if end > 0 {
                break serde_json::from_slice(&line).map_err(|error| not_understood(error.to_string()))?;
            }
            continue;
        }
        match response.chunk().await.map_err(|error| ClientError::of_transport(server, &error))? {
            Some(chunk) if received.len() <= MAX_HEAD => received.extend_from_slice(&chunk),
            _ => return Err(not_understood("it has no status".to_owned())),
        }
    };
    let mut real = http::Response::builder().status(head.status).url(url.clone());
    for (name, value) in head.headers {
        real = real.header(name, value);
    }
    let body = Body::wrap_stream(stream::iter([Ok(received.freeze())]).chain(response.bytes_stream()));
    real.body(body).map(Response::from).map_err(|error| not_understood(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_real_answer_is_found_however_the_bytes_are_cut() {
        let text = "\n\n{\"status\":422,\"headers\":[[\"etag\",\"a\"]]}\n\nbody";
        for size in 1..text.len() {
            let chunks = text.as_bytes().chunks(size).map(Ok::<_, std::io::Error>);
            let late = http::Response::builder().header(CONTENT_TYPE, MEDIA_TYPE);
            let late = late.body(Body::wrap_stream(stream::iter(chunks))).unwrap();
            let real = unwrapped("host", late.into()).await.unwrap();
            assert_eq!((real.status().as_u16(), real.headers()["etag"].as_bytes()), (422, &b"a"[..]));
            assert_eq!(real.text().await.unwrap(), "\nbody");
        }
    }
}
