//! Decides which part of a text is a secret.
//!
//! A setting that is taken for a secret is hidden from the auditor and redacted from the readings. So a name such as
//! `key`, which has other meanings too, counts only with a value that looks like a key.

use std::ops::Range;

use crate::secret::is_sensitive;

/// A name with one of these endings, apart from its case and its separators, always means a secret.
const CERTAIN: [&str; 14] = [
    "accesskey",
    "apikey",
    "appid",
    "authorization",
    "community",
    "cookie",
    "passphrase",
    "passwd",
    "password",
    "privatekey",
    "pwd",
    "secret",
    "secretkey",
    "token",
];
/// The beginnings of the names of headers that describe a request, and never its sender's login.
const ORDINARY_HEADERS: [&str; 8] =
    ["accept", "cache-control", "content-", "if-", "origin", "prefer", "referer", "user-agent"];
/// The length from which a text with letters and digits looks like a key.
const SHORTEST_KEY: usize = 8;
/// The length from which the value of an unknown header counts as a secret.
const SHORTEST_HEADER: usize = 12;
/// The length from which any word looks like a key. A token in a path is at least as long.
const SHORTEST_TOKEN: usize = 20;

/// Whether a field of this name holds a secret, if it has this value.
pub(super) fn is_secret_field(name: &str, value: &str) -> bool {
    let letters = name.to_ascii_lowercase().replace(['-', '_'], "");
    letters == "pass"
        || CERTAIN.iter().any(|ending| letters.ends_with(ending))
        || (is_sensitive(name) && looks_like_key(value))
        || (value.starts_with("-----BEGIN") && value.contains("PRIVATE KEY-----"))
}

/// Whether a header holds a secret, if it has this value.
pub(crate) fn is_secret_header(name: &str, value: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let is_ordinary = ORDINARY_HEADERS.iter().any(|beginning| name.starts_with(beginning));
    is_sensitive(&name) || is_secret_field(&name, value) || (!is_ordinary && value.len() >= SHORTEST_HEADER)
}

fn looks_like_key(value: &str) -> bool {
    let has_digit = value.contains(|one: char| one.is_ascii_digit());
    !value.contains(char::is_whitespace)
        && value.len() >= if has_digit { SHORTEST_KEY } else { SHORTEST_TOKEN }
}

/// Returns the range of a secret field's whole value. Every SNMP agent's default community is no secret.
pub(super) fn whole(name: &str, value: &str) -> Option<Range<usize>> {
    if name == "community" && value == "public" { None } else { Some(0..value.len()) }
}

/// Returns the range of a header's value without its scheme, so that the token is also redacted where it stands alone.
pub(super) fn after_scheme(value: &str) -> Range<usize> {
    let scheme = ["Basic ", "Bearer ", "Token "].into_iter().find(|scheme| value.starts_with(scheme));
    scheme.map_or(0, str::len)..value.len()
}

/// Returns the range of the user, the host and the port in a URL.
fn authority_of(url: &str) -> Option<Range<usize>> {
    let (scheme, rest) = url.split_once("://")?;
    if scheme.contains(char::is_whitespace) {
        return None;
    }
    let start = url.len() - rest.len();
    Some(start..start + rest.find(['/', '?', '#']).unwrap_or(rest.len()))
}

pub(super) fn password_in_url(url: &str) -> Option<Range<usize>> {
    let authority = authority_of(url)?;
    let (login, _) = url[authority.clone()].rsplit_once('@')?;
    Some(authority.start + login.find(':')? + 1..authority.start + login.len())
}

/// Returns the range of a URL's path and query, without the first slash.
pub(super) fn path_of(url: &str) -> Option<Range<usize>> {
    let end = authority_of(url)?.end;
    if url[end..].starts_with('/') { Some(end + 1..url.len()) } else { None }
}

/// Returns the segments of a URL's path that look like tokens. Many services of chat and automation have those.
pub(super) fn tokens_in_path(url: &str) -> Vec<Range<usize>> {
    let Some(path) = path_of(url) else { return Vec::new() };
    let mut tokens = Vec::new();
    let mut start = path.start;
    for segment in url[path].split(['?', '#']).next().unwrap_or_default().split('/') {
        if segment.len() >= SHORTEST_TOKEN
            && segment.contains(|one: char| one.is_ascii_digit() || one.is_ascii_uppercase())
        {
            tokens.push(start..start + segment.len());
        }
        start += segment.len() + 1;
    }
    tokens
}

/// Returns the secrets within a text that is a URL, the body of a form, or JSON.
pub(super) fn within(text: &str) -> Vec<Range<usize>> {
    if text.trim_start().starts_with(['{', '[']) {
        return in_json(text);
    }
    // Several lines are a script or a query.
    if text.trim_end().contains('\n') {
        return Vec::new();
    }
    let mut ranges = Vec::from_iter(password_in_url(text));
    // A single pair is a command to a device. A step whose parameters have a secret would lose its session.
    if !text.contains(['?', '&']) {
        return ranges;
    }
    let mut start = 0;
    for pair in text.trim_end().split(['?', '&', '#']) {
        if let Some((name, value)) = pair.split_once('=')
            && name.chars().all(|one| one.is_ascii_alphanumeric() || "-._".contains(one))
            && !value.contains(char::is_whitespace)
            && is_secret_field(name, value)
        {
            ranges.push(start + name.len() + 1..start + pair.len());
        }
        start += pair.len() + 1;
    }
    ranges
}

/// Finds the pairs `"name": "value"`. The text need not be valid JSON, because a template has placeholders.
fn in_json(text: &str) -> Vec<Range<usize>> {
    let mut strings = Vec::new();
    let mut open = None;
    let mut is_escaped = false;
    for (position, byte) in text.bytes().enumerate() {
        if byte == b'"' && !is_escaped {
            match open.take() {
                Some(start) => strings.push(start..position),
                None => open = Some(position + 1),
            }
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    let mut ranges = Vec::new();
    for (name, value) in strings.iter().zip(strings.iter().skip(1)) {
        let is_pair = text[name.end + 1..value.start - 1].trim() == ":";
        if is_pair && is_secret_field(&text[name.clone()], &text[value.clone()]) {
            ranges.push(value.clone());
        }
    }
    ranges
}
