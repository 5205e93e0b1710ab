//! Finds the passwords and tokens that are written out in a manifest, and puts references in their place.
//!
//! `finder` knows the fields that can hold a secret, and `parts` knows which part of such a field is the secret.

mod finder;
mod parts;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use inquisitor_values::Digest;
use inquisitor_values::json::Json as _;
use serde_json::{Value, json};

use self::finder::Field;
pub(crate) use self::parts::is_secret_header;
use crate::catalogue::Catalogue;
use crate::parsed::{Parsed, parse};
use crate::plan::Plan;
use crate::secret::SAVED_PREFIX;
use crate::source::Span;
use crate::tree::At;

/// The number of hexadecimal digits in the name of a saved secret.
const NAME_DIGITS: usize = 16;

/// A secret that is written out.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct WrittenSecret {
    /// The secret itself.
    pub text: String,
    /// The server that the manifest names beside it, or an empty text.
    pub server: String,
}

/// The secrets that are written out in a manifest.
pub struct WrittenSecrets<'a> {
    parsed: &'a Parsed,
    /// By the position in the text. An alias has the position of its anchor.
    fields: BTreeMap<usize, Field>,
}

/// A manifest with a reference in place of each secret.
pub struct Replaced {
    /// The new text. Its lines have the numbers that they had, unless its layout could not be kept.
    pub text: String,
    /// The secrets by the names of their references.
    pub secrets: BTreeMap<String, WrittenSecret>,
    /// By the name of a field, each text that was replaced in such a field, and its reference.
    references: BTreeMap<String, BTreeMap<String, String>>,
}

/// Returns the name of a saved secret that follows from `seed`.
pub fn saved_name(seed: &Value) -> String {
    format!("{SAVED_PREFIX}{}", Digest::of(seed.to_string())[..NAME_DIGITS].to_ascii_uppercase())
}

impl<'a> WrittenSecrets<'a> {
    /// Searches a manifest, which may have mistakes. Without a catalogue, only the names of a plugin's parameters tell
    /// which of them are secret.
    pub fn find(parsed: &'a Parsed, catalogue: Option<&dyn Catalogue>) -> Self {
        Self { parsed, fields: parsed.body().map(|body| finder::fields(body, catalogue)).unwrap_or_default() }
    }

    /// Whether the manifest has none.
    pub fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// Returns the secrets in the order of the text.
    pub fn all(&self) -> impl Iterator<Item = &WrittenSecret> {
        self.fields.values().flat_map(|field| &field.parts).map(|part| &part.secret)
    }

    /// Replaces the secrets with names that follow from the rest of the manifest, and so tell nothing about the secrets.
    pub fn masked(&self) -> Replaced {
        let rest = Digest::of(self.replaced(|_| SAVED_PREFIX.to_owned()).text);
        let mut numbers = BTreeMap::new();
        for (number, secret) in self.all().enumerate() {
            numbers.entry(secret).or_insert(number);
        }
        self.replaced(|secret| saved_name(&json!([rest.as_str(), numbers[secret]])))
    }

    /// Replaces each secret with a reference to the name that `name_of` gives it.
    pub fn replaced(&self, name_of: impl Fn(&WrittenSecret) -> String) -> Replaced {
        let mut secrets = BTreeMap::new();
        let mut references: BTreeMap<String, BTreeMap<String, String>> = BTreeMap::new();
        let mut values = BTreeMap::new();
        for (start, field) in &self.fields {
            let mut value = field.value.clone();
            for part in field.parts.iter().rev() {
                let name = name_of(&part.secret);
                let reference = format!("${{{name}}}");
                value.replace_range(part.range.clone(), &reference);
                for key in &field.keys {
                    let written = field.value[part.range.clone()].to_owned();
                    references.entry(key.clone()).or_default().insert(written, reference.clone());
                }
                // A plan has the password of a receiver's address in a field of its own.
                references
                    .entry("password".to_owned())
                    .or_default()
                    .insert(part.secret.text.clone(), reference);
                secrets.insert(name, part.secret.clone());
            }
            values.insert(*start, value);
        }
        Replaced { text: self.text_with(&values), secrets, references }
    }

    /// Returns the manifest with these values in its fields.
    fn text_with(&self, values: &BTreeMap<usize, String>) -> String {
        let original = self.parsed.text();
        let Some(root) = self.parsed.written_root().filter(|_| !values.is_empty()) else {
            return original.to_owned();
        };
        let mut text = String::new();
        let mut done = 0;
        for (start, field) in &self.fields {
            let Span { start: from, end } = with_header(original, field);
            text.push_str(original.get(done..from).unwrap_or_default());
            // The span of a value includes its anchor, which aliases still need.
            if let Some(anchor) =
                original[from..end].split_whitespace().next().filter(|word| word.starts_with('&'))
            {
                text.extend([anchor, " "]);
            }
            text.push_str(&json!(values[start]).to_string());
            text.extend(original[from..end].matches('\n'));
            done = end;
        }
        text.push_str(&original[done..]);
        // YAML has many ways to write a text. JSON says the same for certain, but without the comments.
        let expected = json_with(root, values);
        if parse("", &text).json() == expected { text } else { format!("{expected:#}\n") }
    }
}

/// Returns the span of a field's value, from the `|` or `>` of a block if it has one, and without the space after it.
fn with_header(text: &str, field: &Field) -> Span {
    let Span { start, end } = field.span;
    let end = start + text[start..end].trim_end().len();
    let before =
        text[..start].trim_end().trim_end_matches(|one: char| "+-".contains(one) || one.is_ascii_digit());
    Span { start: before.strip_suffix(['|', '>']).map_or(start, str::len), end }
}

fn json_with(at: At<'_>, values: &BTreeMap<usize, String>) -> Value {
    if at.is_map() {
        return at.entries().map(|entry| (entry.key_text(), json_with(entry, values))).collect();
    }
    if at.is_list() {
        return at.items().map(|item| json_with(item, values)).collect();
    }
    match values.get(&at.whole_span().start) {
        Some(value) if at.written().is_some() => value.as_str().into(),
        _ => at.json(),
    }
}

impl Replaced {
    /// Puts the same references into a plan that was compiled from the original text.
    ///
    /// # Errors
    /// If the result is no plan.
    pub fn in_plan(&self, plan: &Plan) -> serde_json::Result<Plan> {
        let mut value = json!(plan);
        self.replace_in("", &mut value);
        Plan::from_json(value.to_string().as_bytes())
    }

    /// Looks only at fields with the name of one that had the secret, because a password may be an ordinary word.
    fn replace_in(&self, key: &str, value: &mut Value) {
        match value {
            Value::String(text) => {
                let Some(references) = self.references.get(key) else { return };
                if let Some(reference) = references.get(text.as_str()) {
                    text.clone_from(reference);
                    return;
                }
                let mut longest_first = Vec::from_iter(references);
                longest_first.sort_by_key(|(written, _)| std::cmp::Reverse(written.len()));
                *text = with_references(text, &longest_first);
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.replace_in(key, item)),
            Value::Object(fields) => fields.iter_mut().for_each(|(key, field)| self.replace_in(key, field)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

/// Replaces in one pass, so that a short secret is never found inside a reference.
fn with_references(text: &str, references: &[(&String, &String)]) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        match references.iter().find(|(written, _)| rest.starts_with(written.as_str())) {
            Some((written, reference)) => {
                result.push_str(reference);
                rest = &rest[written.len()..];
            }
            None => {
                result.push(first);
                rest = &rest[first.len_utf8()..];
            }
        }
    }
    result
}
