//! Parses a submission that is sent as a multipart form (RFC 7578). The form contains the manifest and the
//! files that the manifest refers to.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures::stream;
use http::{HeaderMap, header};
use inquisitor_access::error::shortened;
use inquisitor_app::admission::{Draft, SentFiles};
use inquisitor_manifest::spec::MAX_FILES;
use multer::Multipart;
use utoipa::ToSchema;

use crate::problem::{HttpError, Result};

pub(super) const FORM: &str = "multipart/form-data";

/// The parts of the form.
#[derive(ToSchema)]
#[allow(dead_code, reason = "described, and read part by part")]
pub(super) struct SubmissionForm {
    /// The manifest, as YAML or JSON.
    manifest: String,
    /// A data file that one of the manifest's sources names or matches. Set `filename` to the file's path as
    /// written in the manifest. Repeat this part for each file.
    #[schema(value_type = Option<String>, format = Binary)]
    file: Option<Vec<u8>>,
}

/// Splits a form into its parts. If the body is not a form, the whole body is the manifest.
pub(super) async fn read(headers: &HeaderMap, body: Bytes) -> Result<Draft> {
    let content_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let Some(content_type) = content_type.filter(|given| given.to_ascii_lowercase().starts_with(FORM)) else {
        return Ok(Draft::new(body));
    };
    let wrong = |error: multer::Error| HttpError::bad_request(format!("the form cannot be read: {error}"));
    let boundary = multer::parse_boundary(content_type).map_err(wrong)?;
    let mut form = Multipart::new(stream::iter([Ok::<_, !>(body)]), boundary);
    let mut manifest = None;
    let mut files = BTreeMap::new();
    while let Some(part) = form.next_field().await.map_err(wrong)? {
        let name = part.name().unwrap_or_default().to_owned();
        let path = part.file_name().map(str::to_owned);
        let content = part.bytes().await.map_err(wrong)?;
        match (name.as_str(), path) {
            ("manifest", _) if manifest.is_none() => manifest = Some(content),
            ("file", Some(_)) if files.len() == MAX_FILES => {
                return Err(HttpError::bad_request(format!("the form has more than {MAX_FILES} files")));
            }
            ("file", Some(path)) if files.contains_key(&path) => {
                return Err(HttpError::bad_request(format!(
                    "the form has the file `{}` twice",
                    shortened(&path)
                )));
            }
            ("file", Some(path)) => drop(files.insert(path, content)),
            ("file", None) => {
                return Err(HttpError::bad_request(
                    "the part `file` has no `filename`: write the path there as the manifest has it",
                ));
            }
            _ => {
                return Err(HttpError::bad_request(format!(
                    "the form has one part `manifest` and a part `file` for each file, and not another `{}`",
                    shortened(&name)
                )));
            }
        }
    }
    let manifest = manifest.ok_or_else(|| HttpError::bad_request("the form has no part `manifest`"))?;
    Ok(Draft { files: SentFiles(files), ..Draft::new(manifest) })
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn read(parts: &str) -> Result<Draft> {
        let content_type = "Multipart/Form-Data; boundary=b".parse().unwrap();
        let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, content_type)]);
        super::read(&headers, Bytes::from(parts.replace('\n', "\r\n"))).await
    }

    fn part(disposition: &str, content: &str) -> String {
        format!("--b\nContent-Disposition: form-data; {disposition}\n\n{content}\n")
    }

    #[tokio::test]
    async fn a_form_is_a_manifest_and_its_files() {
        let manifest = part("name=\"manifest\"", "id: a");
        let file = part("name=\"file\"; filename=\"data/a.csv\"", "x,y");
        let other = part("name=\"file\"; filename=\"b.csv\"", "z");
        let sent = read(&format!("{file}{manifest}{other}--b--\n")).await.unwrap();
        assert_eq!((&sent.text[..], &sent.files.0["data/a.csv"][..]), (&b"id: a"[..], &b"x,y"[..]));
        assert_eq!([sent.files.names_in("data/"), sent.files.names_in("")], [["a.csv"], ["b.csv"]]);
        for wrong in [
            String::new(),
            "--b--\n".to_owned(),
            file.clone(),
            format!("{file}--b--\n"),
            format!("{manifest}{manifest}--b--\n"),
            format!("{manifest}{file}{file}--b--\n"),
            format!("{manifest}{}--b--\n", part("name=\"file\"", "")),
            format!("{manifest}{}--b--\n", part("name=\"other\"", "")),
        ] {
            let error = read(&wrong).await.map(|_| ()).unwrap_err();
            assert_eq!(error.status(), 400, "{wrong}");
        }
    }

    #[tokio::test]
    async fn a_body_that_is_no_form_is_the_manifest() {
        let sent = super::read(&HeaderMap::new(), Bytes::from_static(b"id: a")).await.unwrap();
        assert!(sent.text == "id: a" && sent.files.0.is_empty());
    }
}
