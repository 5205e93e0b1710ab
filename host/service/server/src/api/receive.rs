//! Receives a component as the body of a request.

use std::io;
use std::path::Path;

use axum::body::Body;
use futures::StreamExt as _;
use http::{HeaderMap, header};
use inquisitor_app::App;
use inquisitor_app::admission::plugins::install::Received;
use inquisitor_resources::blocking::spawn_blocking;
use sha2::{Digest as _, Sha256};
use tokio::io::AsyncWriteExt as _;

use super::extract::{expect_type, too_large, unread};
use crate::problem::{HttpError, Result};

/// Writes the component in the body of a request to a file.
pub async fn component(app: &App, headers: &HeaderMap, body: Body) -> Result<Received> {
    expect_type(headers, &["application/wasm", "application/octet-stream"])?;
    receive(&app.plugins.uploads.incoming, app.config.max_plugin_bytes, headers, body).await
}

/// Writes a body to a new temporary file, and hashes it while writing.
///
/// # Errors
/// 413 if the body exceeds `limit`. 400 if it is empty or ends early.
async fn receive(incoming: &Path, limit: u64, headers: &HeaderMap, body: Body) -> Result<Received> {
    let said = headers.get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    if said.is_some_and(|said| said > limit) {
        return Err(too_large(limit));
    }
    let failed = |error: io::Error| HttpError::internal(&error);
    let folder = incoming.to_owned();
    let file = spawn_blocking(move || {
        let file = tempfile::Builder::new().prefix("upload-").suffix(".wasm").tempfile_in(folder)?;
        let handle = file.reopen()?;
        io::Result::Ok((file, handle))
    });
    let (file, handle) = file.await.map_err(|error| HttpError::internal(&error))?.map_err(failed)?;
    let mut out = tokio::fs::File::from_std(handle);
    let mut hash = Sha256::new();
    let mut size = 0_u64;
    let mut parts = body.into_data_stream();
    while let Some(part) = parts.next().await {
        let part = part.map_err(|error| unread(&error, limit))?;
        size += part.len() as u64;
        if size > limit {
            return Err(too_large(limit));
        }
        hash.update(&part);
        out.write_all(&part).await.map_err(failed)?;
    }
    out.flush().await.map_err(failed)?;
    if size == 0 {
        return Err(HttpError::bad_request("the body is empty; send the bytes of a component"));
    }
    Ok(Received {
        file,
        digest: inquisitor_values::Digest::from_hex(hex::encode(hash.finalize())),
        size,
        pulled: None,
    })
}

#[cfg(test)]
mod tests {
    use futures::stream;

    use super::*;

    fn files(folder: &Path) -> usize {
        std::fs::read_dir(folder).unwrap().count()
    }

    #[tokio::test]
    async fn a_body_becomes_a_file_that_goes_with_its_owner() {
        let folder = tempfile::tempdir().unwrap();
        let received = receive(folder.path(), 3, &HeaderMap::new(), Body::from("abc")).await.unwrap();
        assert_eq!(received.digest, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
        assert_eq!((received.size, files(folder.path())), (3, 1));
        drop(received);
        assert_eq!(files(folder.path()), 0);
    }

    #[tokio::test]
    async fn nothing_stays_of_a_body_that_is_too_large_or_breaks_off() {
        let folder = tempfile::tempdir().unwrap();
        let too_large = receive(folder.path(), 3, &HeaderMap::new(), Body::from("abcd")).await.err().unwrap();
        assert_eq!(too_large.status(), 413);
        let headers = HeaderMap::from_iter([(header::CONTENT_LENGTH, 4.into())]);
        assert_eq!(receive(folder.path(), 3, &headers, Body::empty()).await.err().unwrap().status(), 413);
        let broken = stream::iter([Ok("ab"), Err(io::Error::other("reset"))]);
        let broken =
            receive(folder.path(), 3, &HeaderMap::new(), Body::from_stream(broken)).await.err().unwrap();
        assert_eq!(broken.status(), 400);
        let empty = receive(folder.path(), 3, &HeaderMap::new(), Body::empty()).await.err().unwrap();
        assert!(empty.detail().contains("empty"), "{empty:?}");
        assert_eq!(files(folder.path()), 0);
    }
}
