//! Secret references, which are written as `${NAME}` in string parameters and in paths. Manifests, plans and
//! ledgers hold only the reference. [`resolve`] substitutes the secret when the value is used.

use std::collections::BTreeSet;

use inquisitor_values::text::shorten;
use serde_json::{Map, Value};

use crate::spec::Parameters;

/// Why secret references could not be resolved.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SecretError {
    /// `${` without a closing brace.
    #[error("holds `${{` without a closing brace")]
    Unclosed,
    /// The text between the braces is not a valid secret name.
    #[error("holds a secret reference whose name is not letters, digits and underscores: `{0}`")]
    Name(String),
    /// The name is not known, or not allowed.
    #[error(
        "the secret `{0}` is not known here; set it in the environment or the secret directory, and allow it for the tenant"
    )]
    Unknown(String),
}

/// A segment of a string that may contain secret references.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Piece<'a> {
    /// Text to be used as it is.
    Literal(&'a str),
    /// The name of a secret.
    Secret(&'a str),
}

/// The prefix of the names of the secrets that a host has saved for a tenant.
pub const SAVED_PREFIX: &str = "SAVED_";

/// The maximum length of a secret's name, in characters.
const MAX_NAME: usize = 128;

/// Escapes a text so that a manifest treats it literally, and never as a secret reference.
pub fn escape(text: &str) -> String {
    text.replace("${", "$${")
}

/// Like [`escape`], for each text in a value.
pub fn escape_all(value: &Value) -> Value {
    match value {
        Value::String(text) => escape(text).into(),
        Value::Array(items) => items.iter().map(escape_all).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(name, field)| (name.clone(), escape_all(field))).collect()
        }
        other => other.clone(),
    }
}

/// Split a text into pieces. `$${` stands for a literal `${`; any other `$` is a literal `$`.
pub(crate) fn parse(text: &str) -> Result<Vec<Piece<'_>>, SecretError> {
    let mut pieces = Vec::new();
    let mut rest = text;
    while let Some(at) = rest.find("${") {
        if rest[..at].ends_with('$') {
            // `$${` becomes `${`: keep the text up to the first dollar, skip the second, add the brace.
            pieces.push(Piece::Literal(&rest[..at]));
            pieces.push(Piece::Literal("{"));
            rest = &rest[at + 2..];
            continue;
        }
        if at > 0 {
            pieces.push(Piece::Literal(&rest[..at]));
        }
        let inner = &rest[at + 2..];
        let end = inner.find('}').ok_or(SecretError::Unclosed)?;
        let name = &inner[..end];
        if !is_name(name) {
            return Err(SecretError::Name(shorten(name, 40)));
        }
        pieces.push(Piece::Secret(name));
        rest = &inner[end + 1..];
    }
    if !rest.is_empty() {
        pieces.push(Piece::Literal(rest));
    }
    Ok(pieces)
}

fn is_name(name: &str) -> bool {
    (1..=MAX_NAME).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        && !name.as_bytes()[0].is_ascii_digit()
}

/// The names of the secrets that a text refers to.
pub(crate) fn names(text: &str) -> impl Iterator<Item = &str> {
    let pieces = if text.contains("${") { parse(text).unwrap_or_default() } else { Vec::new() };
    pieces.into_iter().filter_map(|piece| match piece {
        Piece::Secret(name) => Some(name),
        Piece::Literal(_) => None,
    })
}

/// Whether a string consists of exactly one secret reference. The type of such a value is unknown until the
/// secret is resolved.
pub(crate) fn is_whole(text: &str) -> bool {
    text.starts_with("${") && matches!(parse(text).as_deref(), Ok([Piece::Secret(_)]))
}

/// Whether a text refers to a secret.
pub(crate) fn text_has_secret(text: &str) -> bool {
    names(text).next().is_some()
}

/// Whether a text has a malformed reference.
pub(crate) fn is_malformed(text: &str) -> bool {
    text.contains("${") && parse(text).is_err()
}

/// The names of all secrets that parameters refer to.
pub fn names_in(parameters: &Parameters) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for value in parameters.values() {
        visit(value, &mut |text| found.extend(names(text).map(str::to_owned)));
    }
    found
}

/// Whether a value refers to a secret anywhere.
pub(crate) fn value_has_secret(value: &Value) -> bool {
    let mut found = false;
    visit(value, &mut |text| found |= text_has_secret(text));
    found
}

fn visit(value: &Value, each: &mut dyn FnMut(&str)) {
    match value {
        Value::String(text) => each(text),
        Value::Array(items) => items.iter().for_each(|item| visit(item, each)),
        Value::Object(fields) => fields.values().for_each(|field| visit(field, each)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// A resolved value, and which secrets it used.
#[derive(Debug, Clone, PartialEq)]
pub struct Resolved<T> {
    /// The value with each reference replaced by its secret. Do not log it.
    pub value: T,
    /// The names that were looked up.
    pub used: BTreeSet<String>,
}

/// Replace the references in parameters with their secrets, and `$${` with `${`. References inside a secret are not resolved.
///
/// # Errors
/// A reference is malformed, or `lookup` does not know its name.
pub fn resolve(
    parameters: &Parameters,
    lookup: &mut dyn FnMut(&str) -> Option<String>,
) -> Result<Resolved<Parameters>, SecretError> {
    let mut used = BTreeSet::new();
    let value = resolve_fields(parameters, lookup, &mut used)?;
    Ok(Resolved { value, used })
}

/// Like [`resolve`], for one text such as a path.
///
/// # Errors
/// As for [`resolve`].
pub fn resolve_text(
    text: &str,
    lookup: &mut dyn FnMut(&str) -> Option<String>,
) -> Result<Resolved<String>, SecretError> {
    let mut used = BTreeSet::new();
    let value = resolve_string(text, lookup, &mut used)?;
    Ok(Resolved { value, used })
}

type Lookup<'a> = &'a mut dyn FnMut(&str) -> Option<String>;

fn resolve_fields(
    fields: &Map<String, Value>,
    lookup: Lookup<'_>,
    used: &mut BTreeSet<String>,
) -> Result<Map<String, Value>, SecretError> {
    fields.iter().map(|(key, value)| Ok((key.clone(), resolve_value(value, lookup, used)?))).collect()
}

fn resolve_value(
    value: &Value,
    lookup: Lookup<'_>,
    used: &mut BTreeSet<String>,
) -> Result<Value, SecretError> {
    Ok(match value {
        Value::String(text) => Value::String(resolve_string(text, lookup, used)?),
        Value::Array(items) => Value::Array(
            items.iter().map(|item| resolve_value(item, lookup, used)).collect::<Result<_, SecretError>>()?,
        ),
        Value::Object(fields) => Value::Object(resolve_fields(fields, lookup, used)?),
        Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
    })
}

fn resolve_string(
    text: &str,
    lookup: Lookup<'_>,
    used: &mut BTreeSet<String>,
) -> Result<String, SecretError> {
    let mut resolved = String::with_capacity(text.len());
    for piece in parse(text)? {
        match piece {
            Piece::Literal(literal) => resolved.push_str(literal),
            Piece::Secret(name) => {
                let secret = lookup(name).ok_or_else(|| SecretError::Unknown(name.to_owned()))?;
                used.insert(name.to_owned());
                resolved.push_str(&secret);
            }
        }
    }
    Ok(resolved)
}

/// Whether the name of a field, such as `api_key`, suggests that its value is secret.
pub fn is_sensitive(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    [
        "password",
        "pass",
        "passwd",
        "pwd",
        "passphrase",
        "secret",
        "token",
        "key",
        "auth",
        "appid",
        "app_id",
        "sig",
        "cookie",
    ]
    .iter()
    .any(|word| name.ends_with(word))
}

/// Whether a JSON Schema marks its value as secret.
pub fn is_marked(schema: &serde_json::Value) -> bool {
    schema["writeOnly"] == true || schema["format"] == "password"
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn lookup(name: &str) -> Option<String> {
        match name {
            "USER" => Some("ada".into()),
            "TRICK" => Some("${USER}".into()),
            _ => None,
        }
    }

    fn text(text: &str) -> Result<String, SecretError> {
        resolve_text(text, &mut lookup).map(|resolved| resolved.value)
    }

    #[test]
    fn references_and_escapes() {
        assert_eq!(text("plain $5 {x}").unwrap(), "plain $5 {x}");
        assert_eq!(text("${USER}").unwrap(), "ada");
        assert_eq!(text("a-${USER}-${USER}!").unwrap(), "a-ada-ada!");
        assert_eq!(text("$${USER}").unwrap(), "${USER}");
        assert_eq!(text("$$${USER}").unwrap(), "$${USER}");
        assert_eq!(text("$${${USER}").unwrap(), "${ada");
        for plain in ["${USER}", "$${USER}", "a${${", "$"] {
            assert_eq!(text(&escape(plain)).unwrap(), plain);
        }
        assert_eq!(text("${TRICK}").unwrap(), "${USER}");
    }

    #[test]
    fn malformed_and_unknown_references_are_told() {
        assert_eq!(text("${USER"), Err(SecretError::Unclosed));
        assert_eq!(text("${}"), Err(SecretError::Name(String::new())));
        assert_eq!(text("${a b}"), Err(SecretError::Name("a b".into())));
        assert_eq!(text("${1A}"), Err(SecretError::Name("1A".into())));
        assert_eq!(text("${NOBODY}"), Err(SecretError::Unknown("NOBODY".into())));
    }

    #[test]
    fn parameters_are_resolved_in_their_depth_and_names_told() {
        let parameters = json!({ "a": ["x", { "b": "Bearer ${USER}" }], "n": 1, "${USER}": "key" });
        let parameters = parameters.as_object().unwrap();
        assert_eq!(names_in(parameters), BTreeSet::from(["USER".to_owned()]));
        let resolved = resolve(parameters, &mut lookup).unwrap();
        assert_eq!(
            Value::Object(resolved.value),
            json!({ "a": ["x", { "b": "Bearer ada" }], "n": 1, "${USER}": "key" })
        );
        assert_eq!(resolved.used, BTreeSet::from(["USER".to_owned()]));
    }

    #[test]
    fn whole_references_are_told_from_parts() {
        assert!(is_whole("${A}"));
        assert!(!is_whole("x${A}"));
        assert!(!is_whole("${A}${B}"));
        assert!(!is_whole("$${A}"));
    }
}
