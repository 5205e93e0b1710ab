//! Reads the forms that browsers send.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{FromRequest, Request};
use bytes::Bytes;
use futures::stream;
use http::{HeaderMap, header};
use inquisitor_access::gate::Principal;
use inquisitor_app::App;
use inquisitor_model::format::date;
use inquisitor_server::api::extract;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_substrate::file::list::DateReader;
use inquisitor_values::TimeSpan;
use jiff::civil::Date;
use multer::Multipart;

pub(super) const GRANT: &str = "grant";
pub(super) const REASON: &str = "reason";
const REVISION: &str = "revision";
/// The maximum size in bytes of a form without files.
const MAX_PLAIN: u64 = 32 << 10;
/// The maximum number of fields and files in a form.
const MAX_PARTS: usize = 5000;

/// The fields and files of a form, in the order in which they were submitted.
#[derive(Clone, Default)]
pub(crate) struct Form {
    fields: Vec<(String, String)>,
    /// Whether the form was submitted. If not, the request asks for the page with the form, and the fields
    /// come from the query.
    pub(crate) is_sent: bool,
    /// The name and the content of each file.
    pub(crate) files: Vec<(String, Bytes)>,
}

impl Form {
    /// Reads a form without files.
    pub(crate) async fn plain(body: Body) -> Result<Self> {
        Ok(Self::parse(&extract::body(body, MAX_PLAIN).await?))
    }

    fn parse(encoded: &[u8]) -> Self {
        Self { fields: url::form_urlencoded::parse(encoded).into_owned().collect(), ..Self::default() }
    }

    /// Reads a form with files, of at most `limit` bytes.
    pub(crate) async fn with_files(headers: &HeaderMap, body: Body, limit: u64) -> Result<Self> {
        let wrong =
            |error: multer::Error| HttpError::bad_request(format!("the form cannot be read: {error}"));
        let content_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let boundary = multer::parse_boundary(content_type.unwrap_or_default()).map_err(wrong)?;
        let bytes = extract::body(body, limit).await?;
        let mut parts = Multipart::new(stream::iter([Ok::<_, !>(bytes)]), boundary);
        let mut form = Self::default();
        while let Some(part) = parts.next_field().await.map_err(wrong)? {
            if part.index() >= MAX_PARTS {
                return Err(HttpError::bad_request(format!("the form has more than {MAX_PARTS} parts")));
            }
            let name = part.name().unwrap_or_default().to_owned();
            match part.file_name().map(str::to_owned) {
                // Ignore a file input in which no file was selected.
                Some(file) if file.is_empty() => {}
                Some(file) => form.files.push((file, part.bytes().await.map_err(wrong)?)),
                None => form.fields.push((name, part.text().await.map_err(wrong)?)),
            }
        }
        Ok(form)
    }

    /// The value of a field without surrounding space. It is empty if the field is missing.
    pub(crate) fn get(&self, name: &str) -> &str {
        self.raw(name).trim()
    }

    /// Returns a field's value without trimming it. This matters for passwords, which may end with a space.
    pub(crate) fn raw(&self, name: &str) -> &str {
        self.fields.iter().find(|(known, _)| known == name).map_or("", |(_, value)| value)
    }

    pub(crate) fn filled(&self, name: &str) -> Option<&str> {
        Some(self.get(name)).filter(|value| !value.is_empty())
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.fields.iter().map(|(name, _)| name.as_str())
    }

    pub(crate) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.fields.iter().filter(move |(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Pre-fills a field of a form that is shown for the first time. This value takes precedence over any
    /// value in the link's query.
    pub(crate) fn suggest(&mut self, name: &str, value: impl Into<String>) {
        if !self.is_sent {
            self.fields.insert(0, (name.to_owned(), value.into()));
        }
    }

    /// Gives a field another value, as if the user had typed it.
    pub(crate) fn set(&mut self, name: &str, value: impl Into<String>) {
        self.fields.retain(|(known, _)| known != name);
        self.fields.push((name.to_owned(), value.into()));
    }

    /// Returns the principal with the reason that the user has typed.
    pub(crate) fn with_reason(&self, principal: &Principal) -> Result<Principal> {
        Ok(principal.because(self.get(REASON))?)
    }

    /// Notes which revision of a watch or a receiver a form shows, so that the form can later tell whether somebody
    /// else has changed it.
    pub(crate) fn show_revision(&mut self, revision: &str) {
        self.suggest(REVISION, revision);
    }

    /// Notes that the form's values now belong to a later revision.
    pub(crate) fn replace_revision(&mut self, revision: &str) {
        self.fields.insert(0, (REVISION.to_owned(), revision.to_owned()));
    }

    /// Returns the revision that the form showed when it was opened.
    pub(crate) fn revision(&self) -> Option<&str> {
        self.filled(REVISION)
    }

    /// Replaces the fields that the user has left as they were `before` with the values that they have `now`. So the
    /// form does not undo what somebody else has changed since it was opened.
    ///
    /// # Errors
    /// If both have given one field different new values.
    pub(crate) fn rebase(&mut self, before: &Self, now: &Self) -> Result<()> {
        for (name, value) in &mut self.fields {
            if before.all(name).next().is_none() {
                continue;
            }
            if before.get(name) == value.trim() {
                now.raw(name).clone_into(value);
            } else if ![before.get(name), value.trim()].contains(&now.get(name)) {
                return Err(HttpError::conflict(format!(
                    "somebody has changed `{name}` to “{}” in the meantime; open the form again",
                    now.get(name)
                )));
            }
        }
        Ok(())
    }

    /// Parses a field as a number. A decimal comma is accepted unless it could be a thousands separator.
    pub(crate) fn number(&self, name: &str) -> Result<Option<f64>> {
        let read = |text: &str| {
            let number =
                text.trim_start_matches(['±', ' ']).replace(',', ".").replace('−', "-").parse::<f64>().ok();
            let number = number.filter(|number| {
                number.is_finite() && text.split_once(',').is_none_or(|(_, rest)| rest.len() != 3)
            });
            number.ok_or_else(|| {
                HttpError::bad_request(format!("`{name}` must be a number without a unit, such as 2.5"))
            })
        };
        self.filled(name).map(read).transpose()
    }

    /// Returns a field's date as a manifest has it. A date that may mean several days is refused.
    pub(crate) fn date(&self, name: &str) -> Result<Option<String>> {
        let Some(text) = self.filled(name) else { return Ok(None) };
        if text.contains(':') || text.parse::<Date>().is_ok() {
            return Ok(Some(text.to_owned()));
        }
        match DateReader::of([]).meanings(text)[..] {
            [day] => Ok(Some(date(day))),
            [one, other, ..] => Err(HttpError::bad_request(format!(
                "`{name}` is {text}, which may be {} or {}; write it in that way",
                date(one),
                date(other)
            ))),
            [] => Err(HttpError::bad_request(format!("`{name}` must be a date such as 2030-06-30"))),
        }
    }

    /// Whether the user ticked the checkbox that grants access to addresses.
    pub(crate) fn grants(&self) -> bool {
        self.filled(GRANT).is_some()
    }

    /// Parses a field as a duration.
    pub(crate) fn duration(&self, name: &str) -> Result<Option<TimeSpan>> {
        let read = |text: &str| {
            let words = [
                ("minute", "min"),
                ("mins", "min"),
                ("hour", "h"),
                ("hs", "h"),
                ("day", "d"),
                ("seconds", "s"),
                ("ds", "d"),
            ];
            let text = words
                .iter()
                .fold(text.replace(' ', "").to_lowercase(), |text, (word, unit)| text.replace(word, unit));
            let length = inquisitor_manifest::duration(&text)
                .filter(|length| *length > TimeSpan::ZERO && text.ends_with(char::is_alphabetic));
            length.ok_or_else(|| {
                HttpError::bad_request(format!(
                    "`{name}` must be a length of time with its unit, such as 30 min or 2 h"
                ))
            })
        };
        self.filled(name).map(read).transpose()
    }

    /// Parses a field that has one HTTP header on each line.
    pub(crate) fn headers(&self, name: &str) -> Result<BTreeMap<String, String>> {
        let lines = self.get(name).lines().filter(|line| !line.trim().is_empty());
        let pairs = lines.map(|line| {
            line.split_once(':').map(|(name, value)| (name.trim().to_owned(), value.trim().to_owned()))
        });
        pairs.collect::<Option<_>>().ok_or_else(|| {
            HttpError::bad_request(format!("each line of `{name}` needs a name, a colon and a value"))
        })
    }

    /// Returns the path in the field `back` if it is a path on this host, and `otherwise` if it is not.
    pub(crate) fn back<'a>(&'a self, otherwise: &'a str) -> &'a str {
        own_path(self.get("back")).unwrap_or(otherwise)
    }
}

/// Returns a text if it is a path on this host.
pub(crate) fn own_path(text: &str) -> Option<&str> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if is_plain && text.starts_with('/') && !text.starts_with("//") { Some(text) } else { None }
}

/// Extracts the fields of the request body, followed by the fields of the query string.
impl FromRequest<Arc<App>> for Form {
    type Rejection = HttpError;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self> {
        let (parts, body) = request.into_parts();
        let is_sent = !parts.method.is_safe();
        let mut form = match extract::content_type(&parts.headers)?.as_deref() {
            _ if !is_sent => Self::default(),
            Some("multipart/form-data") if parts.extensions.get::<Principal>().is_some() => {
                Self::with_files(&parts.headers, body, app.config.max_body_bytes).await?
            }
            _ => {
                let form = tokio::time::timeout(app.config.header_timeout, Self::plain(body)).await;
                form.map_err(|_| HttpError::Timeout("the form did not arrive in time".to_owned()))??
            }
        };
        let query = Self::parse(parts.uri.query().unwrap_or_default().as_bytes()).fields;
        // Never take the grant checkbox from the query. An unticked box sends nothing, so a link could
        // otherwise tick it.
        form.fields.extend(query.into_iter().filter(|(name, _)| name != GRANT));
        Ok(Self { is_sent, ..form })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(name: &str, value: &str) -> Form {
        Form { fields: vec![(name.into(), value.into())], ..Form::default() }
    }

    #[test]
    fn an_old_form_keeps_another_change_and_never_overwrites_it() {
        let rebased = |typed: &str| {
            let mut form = with("max", typed);
            form.rebase(&with("max", "8"), &with("max", "6")).ok().map(|()| form.get("max").to_owned())
        };
        assert_eq!(["8", "6", "9"].map(rebased), [Some("6".to_owned()), Some("6".to_owned()), None]);
    }

    #[test]
    fn a_form_never_leads_to_another_site() {
        assert_eq!(with("back", "/inquiries?tag=a%20b").back("/"), "/inquiries?tag=a%20b");
        for foreign in
            ["", "https://a.example", "//a.example", "/\\a.example", "/\t/a.example", "javascript:1"]
        {
            assert_eq!(with("back", foreign).back("/"), "/", "{foreign}");
        }
    }

    #[test]
    fn numbers_and_times_are_read_where_they_are_unambiguous() {
        let numbers =
            ["± 0,5", "−25", "1,000", "8 °C", "NaN"].map(|text| with("a", text).number("a").ok().flatten());
        assert_eq!(numbers, [Some(0.5), Some(-25.0), None, None, None]);
        let seconds = ["30 minutes", "1 h 5 min", "2 Days", "9 seconds", "30"]
            .map(|text| Some(with("a", text).duration("a").ok()??.as_secs()));
        assert_eq!(seconds, [Some(1800), Some(3900), Some(172_800), Some(9), None]);
    }
}
