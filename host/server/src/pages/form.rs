//! Reads the forms that browsers send.

use std::convert::Infallible;

use axum::body::Body;
use bytes::Bytes;
use futures::stream;
use http::{HeaderMap, header};
use multer::Multipart;

use crate::api::extract;
use crate::problem::{Problem, Result};

/// The bytes of a form without files.
const MAX_PLAIN: u64 = 16 << 10;
/// The fields and files of a form.
const MAX_PARTS: usize = 1100;

/// The fields and the files of a form, in their order.
#[derive(Default)]
pub(super) struct Form {
    fields: Vec<(String, String)>,
    /// The name and the content of each file.
    pub(super) files: Vec<(String, Bytes)>,
}

impl Form {
    /// Reads a form without files.
    pub(super) async fn plain(body: Body) -> Result<Self> {
        let bytes = extract::body(body, MAX_PLAIN).await?;
        Ok(Self { fields: url::form_urlencoded::parse(&bytes).into_owned().collect(), files: Vec::new() })
    }

    /// Reads a form with files, of at most `limit` bytes.
    pub(super) async fn with_files(headers: &HeaderMap, body: Body, limit: u64) -> Result<Self> {
        let wrong = |error: multer::Error| Problem::bad_request(format!("the form cannot be read: {error}"));
        let content_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let boundary = multer::parse_boundary(content_type.unwrap_or_default()).map_err(wrong)?;
        let bytes = extract::body(body, limit).await?;
        let mut parts = Multipart::new(stream::iter([Ok::<_, Infallible>(bytes)]), boundary);
        let mut form = Self::default();
        while let Some(part) = parts.next_field().await.map_err(wrong)? {
            if part.index() >= MAX_PARTS {
                return Err(Problem::bad_request(format!("the form has more than {MAX_PARTS} parts")));
            }
            let name = part.name().unwrap_or_default().to_owned();
            match part.file_name().map(str::to_owned) {
                // A file input without a file.
                Some(file) if file.is_empty() => {}
                Some(file) => form.files.push((file, part.bytes().await.map_err(wrong)?)),
                None => form.fields.push((name, part.text().await.map_err(wrong)?)),
            }
        }
        Ok(form)
    }

    /// The value of a field without surrounding space. It is empty if the field is missing.
    pub(super) fn get(&self, name: &str) -> &str {
        self.fields.iter().find(|(known, _)| known == name).map_or("", |(_, value)| value.trim())
    }
}
