//! Keeps secrets out of a recording. The same placeholder replaces them in the parameters and in the traffic,
//! so a replay still matches.

use std::collections::BTreeSet;

use inquisitor_manifest::secret::{is_marked, is_sensitive};
use percent_encoding::percent_decode_str;
use serde_json::Value;

use super::format::{Conversation, Data, Exchange, Turn};
use crate::redact::{REDACTED, Redactor};

/// The placeholder for a secret. Its characters need no escaping, so the text stays the same in URLs and
/// JSON.
pub const HIDDEN: &str = "hidden-secret";
/// The placeholder for a secret that must remain a number. A number is hidden only if it has at least four
/// digits, like this placeholder or a PIN. Shorter numbers would match ordinary data.
const HIDDEN_NUMBER: &str = "9999";

/// The values that were found in fields whose names indicate a secret.
#[derive(Default)]
pub struct Secrets {
    /// The names of the fields in which secrets were found.
    pub names: BTreeSet<String>,
    redactor: Redactor,
    numbers: Redactor,
}

impl Secrets {
    fn add(&mut self, name: &str, value: &str) {
        if !value.is_empty() && value != HIDDEN {
            self.names.insert(name.to_owned());
            self.redactor = std::mem::take(&mut self.redactor).and(Redactor::new([value.to_owned()]));
        }
    }

    /// Collects the secrets in `value`. A value is secret if its field name or its JSON Schema marks it as
    /// secret. Also searches URLs for secrets.
    pub fn find(&mut self, name: &str, value: &Value, schema: &Value) {
        let is_secret = is_sensitive(name) || is_marked(schema) || name.eq_ignore_ascii_case("authorization");
        match value {
            Value::String(text) if is_secret => self.add(name, text),
            Value::Number(number)
                if is_secret && number.is_u64() && number.to_string().len() >= HIDDEN_NUMBER.len() =>
            {
                self.names.insert(name.to_owned());
                self.numbers = std::mem::take(&mut self.numbers).and(Redactor::new([number.to_string()]));
            }
            Value::String(text) => self.find_in_url(text),
            Value::Array(items) => items.iter().for_each(|item| self.find(name, item, &schema["items"])),
            Value::Object(fields) => {
                fields.iter().for_each(|(name, field)| self.find(name, field, &schema["properties"][name]));
            }
            _ => {}
        }
    }

    /// Collects the secrets in a URL's password and query. This also works for a form body, which has the
    /// same syntax as a query.
    fn find_in_url(&mut self, text: &str) {
        let password = text
            .split('/')
            .nth(2)
            .and_then(|server| Some(("password", server.rsplit_once('@')?.0.split_once(':')?.1)));
        let pairs = text
            .split(['?', '&'])
            .filter_map(|pair| pair.split_once('='))
            .filter(|(name, _)| is_sensitive(name));
        pairs
            .chain(password)
            .for_each(|(name, value)| self.add(name, &percent_decode_str(value).decode_utf8_lossy()));
    }

    pub(super) fn find_in_exchange(&mut self, exchange: &Exchange) {
        self.find_in_url(&exchange.request);
        for (body, is_sent) in [(&exchange.send.0, true), (&exchange.receive.0, false)] {
            match serde_json::from_slice(body) {
                Ok(json) if is_sent => self.find("", &json, &Value::Null),
                Ok(json) => self.find("", &without_labels(json), &Value::Null),
                Err(_) if is_sent => self.find_in_url(&String::from_utf8_lossy(body)),
                Err(_) => {}
            }
        }
        self.find("", &serde_json::json!(exchange.headers), &Value::Null);
    }

    pub(super) fn hide_in_exchange(&self, exchange: &mut Exchange) {
        exchange.headers.values_mut().chain([&mut exchange.request]).for_each(|text| self.hide_in_text(text));
        [&mut exchange.send, &mut exchange.receive].into_iter().for_each(|body| self.hide_in_bytes(body));
    }

    /// Hides the secrets in a conversation. This first collects further secrets from the HTTP exchanges, such
    /// as the token that a login returns.
    pub fn hide_in_conversation(&mut self, Conversation { devices, datagrams, requests }: &mut Conversation) {
        requests.iter().for_each(|exchange| self.find_in_exchange(exchange));
        requests.iter_mut().for_each(|exchange| self.hide_in_exchange(exchange));
        for turn in datagrams.values_mut().flatten() {
            self.hide_in_bytes(&mut turn.send);
            self.hide_in_bytes(&mut turn.receive);
        }
        for turns in devices.values_mut() {
            // Join consecutive answers, because a slow device may pause in the middle of a secret that it
            // echoes.
            if self.redactor.is_in(&Vec::from_iter(turns.iter().flat_map(|turn| turn.receive.0.clone()))) {
                turns.dedup_by(join_answers);
            }
            turns
                .iter_mut()
                .flat_map(|turn| [&mut turn.send, &mut turn.receive])
                .for_each(|data| self.hide_in_bytes(data));
        }
    }

    /// Hides the secrets in all strings and numbers of a JSON value.
    pub fn hide(&self, value: &mut Value) {
        match value {
            Value::String(text) => self.hide_in_text(text),
            Value::Number(number) if number.is_u64() && self.numbers.is_in(number.to_string().as_bytes()) => {
                *value = HIDDEN_NUMBER.parse().unwrap_or_default();
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.hide(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.hide(field)),
            _ => {}
        }
    }

    /// Hides the secrets in a text.
    pub fn hide_in_text(&self, text: &mut String) {
        let mut data = Data(std::mem::take(text).into());
        self.hide_in_bytes(&mut data);
        *text = String::from_utf8_lossy(&data.0).into();
    }

    /// Hides the secrets in a byte string.
    pub fn hide_in_bytes(&self, Data(bytes): &mut Data) {
        for (redactor, word) in [(&self.redactor, HIDDEN), (&self.numbers, HIDDEN_NUMBER)] {
            redactor.redact_bytes(bytes);
            *bytes = bytes
                .utf8_chunks()
                .flat_map(|part| [part.valid().replace(REDACTED, word).as_bytes(), part.invalid()].concat())
                .collect();
        }
    }
}

/// Removes `key` fields whose value is a plain word, so that they are not taken for secrets. Many servers
/// respond with pairs such as `{"key": "voltage", "value": 5}`, and no server issues a plain word as a
/// credential.
fn without_labels(answer: Value) -> Value {
    let is_word = |text: &str| text.chars().all(|one| one.is_lowercase() || one == '_');
    match answer {
        Value::Array(items) => items.into_iter().map(without_labels).collect(),
        Value::Object(fields) => fields
            .into_iter()
            .filter(|(name, field)| name != "key" || !field.as_str().is_some_and(is_word))
            .map(|(name, field)| (name, without_labels(field)))
            .collect(),
        other => other,
    }
}

fn join_answers(next: &mut Turn, last: &mut Turn) -> bool {
    let goes_on = next.is_answer();
    if goes_on {
        last.receive.0.append(&mut next.receive.0);
        last.close = next.close;
    }
    goes_on
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use serde_json::json;

    use super::*;
    use crate::conversation::Recorder;

    #[test]
    fn a_pin_and_a_compressed_token_are_hidden_and_a_label_is_not() {
        let (mut secrets, mut given, recorder) =
            (Secrets::default(), json!({ "password": 471_108, "lowpass": 47 }), Recorder::default());
        let mut exchange = Exchange { send: Data(b"LOGIN 471108".into()), ..Exchange::default() };
        exchange.headers.insert("content-encoding".to_owned(), "gzip".to_owned());
        flate2::read::GzEncoder::new(&br#"{"token":"abc","key":"voltage"}"#[..], flate2::Compression::fast())
            .read_to_end(&mut exchange.receive.0)
            .unwrap();
        recorder.exchange(exchange);
        let mut conversation = recorder.conversation();
        secrets.find("", &given, &Value::Null);
        secrets.hide_in_conversation(&mut conversation);
        secrets.hide(&mut given);
        assert_eq!(given, json!({ "password": 9999, "lowpass": 47 }));
        assert_eq!(conversation.requests[0].send.0, b"LOGIN 9999");
        assert_eq!(conversation.requests[0].receive.0, br#"{"token":"hidden-secret","key":"voltage"}"#);
    }
}
