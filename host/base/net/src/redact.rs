//! Removes secrets from texts and byte streams.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use inquisitor_values::Failure;

/// The text that replaces a secret.
pub const REDACTED: &str = "[secret]";

/// Finds secrets in all the forms in which programs usually embed text: verbatim, with characters escaped as
/// in JSON, HTML and URLs, in hexadecimal and in Base64. It also finds the first half of a long secret, and a
/// long secret without its first characters.
///
/// This hides a secret that an honest program echoes. It does not hide one that a plugin encodes in its own
/// way. For that reason the host can add secrets to requests itself, so that plugins need not know them.
#[derive(Clone, Default)]
pub struct Redactor {
    forms: BTreeSet<Form>,
}

/// A form in which a secret may appear in a text.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Form {
    /// The secret appears as exactly these bytes.
    Encoded(Vec<u8>),
    /// The secret appears as these characters, each of which may be literal or escaped.
    Written(Vec<char>),
}

/// The minimum number of a secret's leading characters that must match for an incomplete secret to be
/// redacted. A shorter prefix would match too much other text.
const SHORTEST_HALF: usize = 12;
/// The maximum number of a secret's leading characters that can be misread as part of an escape sequence.
/// This happens if the secret directly follows an unfinished escape, such as `%4` or `\u`.
const ESCAPE_DIGITS: usize = 4;
/// The maximum number of backslashes before an escaped character. JSON that is nested in JSON has several.
const MAX_BACKSLASHES: usize = 4;
/// The maximum length of one escaped character in bytes. The longest form is a pair of `\uXXXX` escapes, each
/// with [`MAX_BACKSLASHES`] backslashes.
const LONGEST: usize = 2 * (MAX_BACKSLASHES + 5);

impl Redactor {
    /// Creates a redactor for these secrets. Empty secrets are ignored.
    pub fn new(secrets: impl IntoIterator<Item = String>) -> Self {
        let secrets = secrets.into_iter().filter(|secret| !secret.is_empty());
        Self { forms: secrets.flat_map(|secret| forms(&secret)).collect() }
    }

    /// Combines two redactors into one that finds the secrets of both.
    #[must_use]
    pub fn and(mut self, other: Self) -> Self {
        self.forms.extend(other.forms);
        self
    }

    /// Whether there are no secrets to look for.
    pub fn is_empty(&self) -> bool {
        self.forms.is_empty()
    }

    /// Whether the bytes hold one of the secrets.
    pub fn is_in(&self, bytes: &[u8]) -> bool {
        self.forms.iter().any(|form| form.find(bytes, 0).is_some())
    }

    /// Replace the secrets in a text.
    pub fn redact(&self, text: &mut String) {
        if self.is_empty() {
            return;
        }
        let mut bytes = std::mem::take(text).into_bytes();
        self.redact_bytes(&mut bytes);
        // Only whole characters are replaced, so the text stays UTF-8.
        *text = String::from_utf8(bytes).unwrap_or_else(|_| REDACTED.to_owned());
    }

    /// Replace the secrets in all texts of a failure.
    pub fn redact_failure(&self, failure: &mut Failure) {
        failure.texts().into_iter().for_each(|text| self.redact(text));
    }

    /// Replace the secrets in bytes, which need not be text.
    pub fn redact_bytes(&self, bytes: &mut Vec<u8>) {
        if !self.is_empty() {
            let mut redacted = Vec::new();
            self.redact_until(bytes, bytes.len(), &mut redacted);
            *bytes = redacted;
        }
    }

    /// Removes the leading part of `bytes` that cannot contain an unfinished secret, and returns it redacted.
    /// This is for data that arrive in pieces.
    ///
    /// The number of bytes held back depends on the longest secret, never on the content. If only a matching
    /// prefix of a secret were held back, its length would reveal the secret character by character to an
    /// attacker who can have guesses echoed.
    pub(crate) fn take_finished(&self, bytes: &mut Vec<u8>) -> Vec<u8> {
        let longest = self.forms.iter().map(Form::longest).max().unwrap_or(0);
        let mut redacted = Vec::new();
        let end = bytes.len().saturating_sub(longest.saturating_sub(1));
        let done = self.redact_until(bytes, end, &mut redacted);
        bytes.drain(..done);
        redacted
    }

    /// Appends the bytes before `end` to `redacted`, replacing the secrets that begin in that range. Returns
    /// the number of bytes consumed, which exceeds `end` if the last secret extends past it.
    fn redact_until(&self, bytes: &[u8], end: usize, redacted: &mut Vec<u8>) -> usize {
        let mut next: Vec<Option<Range<usize>>> = self.forms.iter().map(|form| form.find(bytes, 0)).collect();
        let mut done = 0;
        // Take the earliest match. If several matches start at the same offset, take the longest.
        while let Some(found) = next.iter().flatten().min_by_key(|found| (found.start, Reverse(found.end)))
            && found.start < end
        {
            redacted.extend_from_slice(&bytes[done..found.start]);
            redacted.extend_from_slice(REDACTED.as_bytes());
            done = found.end;
            for (found, form) in next.iter_mut().zip(&self.forms) {
                if found.as_ref().is_some_and(|found| found.start < done) {
                    *found = form.find(bytes, done);
                }
            }
        }
        let end = end.max(done);
        redacted.extend_from_slice(&bytes[done..end]);
        end
    }
}

impl Form {
    /// Returns the maximum number of bytes that the secret can occupy in this form.
    fn longest(&self) -> usize {
        match self {
            Self::Encoded(bytes) => bytes.len(),
            Self::Written(characters) => characters.len() * LONGEST,
        }
    }

    /// Returns the first match at or after the offset `from`.
    fn find(&self, bytes: &[u8], from: usize) -> Option<Range<usize>> {
        match self {
            Self::Encoded(form) if bytes.len() - from < form.len() => None,
            Self::Encoded(form) => {
                let start = from + memchr::memmem::find(&bytes[from..], form)?;
                Some(start..start + form.len())
            }
            Self::Written(characters) => {
                let mut first = [0; 4];
                let first = characters.first()?.encode_utf8(&mut first).as_bytes()[0];
                let may_begin = |byte: &u8| *byte == first || matches!(byte, b'\\' | b'%' | b'&' | b'+');
                let mut start = from;
                loop {
                    start += bytes[start..].iter().position(may_begin)?;
                    if let Some(length) = written(&bytes[start..], characters) {
                        return Some(start..start + length);
                    }
                    start += 1;
                }
            }
        }
    }
}

/// Returns the length in bytes of the secret at the start of `bytes`, whether its characters are literal or
/// escaped.
///
/// If at least the first half of the secret matches but not all of it, the length extends to the end of the
/// word. This hides how much of the second half is correct. Otherwise somebody who knows the first half could
/// guess the rest character by character.
fn written(bytes: &[u8], secret: &[char]) -> Option<usize> {
    let half = SHORTEST_HALF.max(secret.len().div_ceil(2));
    let mut length = 0;
    let mut known = 0;
    let mut begun = None;
    while let Some(character) = secret.get(known)
        && let Some(taken) = one(&bytes[length..], *character)
    {
        length += taken;
        known += 1;
        if known == half {
            begun = Some(length);
        }
    }
    if known == secret.len() {
        return Some(length);
    }
    let begun = begun?;
    let is_word = |byte: &&u8| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(byte);
    Some(begun + bytes[begun..].iter().take_while(is_word).count())
}

/// Returns the length of `character` at the start of `bytes`, whether it is plain or escaped.
fn one(bytes: &[u8], character: char) -> Option<usize> {
    let mut plain = [0; 4];
    let plain = character.encode_utf8(&mut plain).as_bytes();
    let backslashes = bytes.iter().take(MAX_BACKSLASHES).take_while(|byte| **byte == b'\\').count();
    if character == '\\' && backslashes > 0 {
        // JSON doubles each backslash, and nested JSON doubles it again. In a run of three backslashes, the
        // last one starts the escape of the next character.
        return Some(if backslashes == 3 { 2 } else { backslashes });
    }
    // A character that starts an escape sequence, such as `%`, may also appear literally.
    escaped(bytes, character, plain, backslashes).or_else(|| bytes.starts_with(plain).then_some(plain.len()))
}

/// Returns the length of the escape sequence for `character` at the start of `bytes`, if there is one.
/// `backslashes` is the number of backslashes that `bytes` starts with.
fn escaped(bytes: &[u8], character: char, plain: &[u8], backslashes: usize) -> Option<usize> {
    match bytes.first()? {
        b'\\' => {
            let rest = &bytes[backslashes..];
            if rest.starts_with(plain) {
                return Some(backslashes + plain.len());
            }
            let short = match character {
                '\n' => b'n',
                '\r' => b'r',
                '\t' => b't',
                _ => 0,
            };
            if short != 0 && rest.first() == Some(&short) {
                return Some(backslashes + 1);
            }
            let mut units = [0; 2];
            let mut length = 0;
            for unit in character.encode_utf16(&mut units) {
                let at = &bytes[length..];
                let skipped = at.iter().take(MAX_BACKSLASHES).take_while(|byte| **byte == b'\\').count();
                let digits = at.get(skipped..)?.strip_prefix(b"u")?.get(..4)?;
                (number(digits, 16)? == u32::from(*unit)).then_some(())?;
                length += skipped + 5;
            }
            Some(length)
        }
        b'%' => {
            let is_it = |(escaped, byte): (&[u8], &u8)| {
                escaped.strip_prefix(b"%").and_then(|digits| number(digits, 16)) == Some(u32::from(*byte))
            };
            let escaped = bytes.get(..3 * plain.len())?;
            escaped.chunks(3).zip(plain).all(is_it).then_some(escaped.len())
        }
        b'&' => {
            let end = bytes.iter().take(12).position(|byte| *byte == b';')?;
            let name = &bytes[1..end];
            let code = match name {
                b"amp" => u32::from('&'),
                b"lt" => u32::from('<'),
                b"gt" => u32::from('>'),
                b"quot" => u32::from('"'),
                b"apos" => u32::from('\''),
                [b'#', b'x' | b'X', digits @ ..] => number(digits, 16)?,
                [b'#', digits @ ..] => number(digits, 10)?,
                _ => return None,
            };
            (code == u32::from(character)).then_some(end + 1)
        }
        b'+' if character == ' ' => Some(1),
        _ => None,
    }
}

fn number(digits: &[u8], radix: u32) -> Option<u32> {
    u32::from_str_radix(std::str::from_utf8(digits).ok()?, radix).ok()
}

fn forms(secret: &str) -> Vec<Form> {
    let hex = hex::encode(secret);
    // Also search for the exact bytes, because a run of backslashes is ambiguous when it is matched character
    // by character.
    let json = serde_json::Value::from(secret).to_string();
    let plain = [secret.to_owned(), json[1..json.len() - 1].to_owned()];
    let end = secret.get(ESCAPE_DIGITS..).filter(|end| end.len() >= SHORTEST_HALF).map(str::to_owned);
    let encoded =
        [hex.to_uppercase(), hex].into_iter().chain(plain).chain(end).chain(base64(secret.as_bytes()));
    let written = Form::Written(secret.chars().collect());
    encoded.map(|form| Form::Encoded(form.into_bytes())).chain([written]).collect()
}

/// Returns the Base64 forms of a secret, in both alphabets. The secret may begin at any of the three offsets
/// within a group of three bytes. Characters that also depend on neighbouring bytes are left out.
fn base64(secret: &[u8]) -> Vec<String> {
    /// The minimum length of a Base64 pattern. A shorter pattern would match too much unrelated text.
    const SHORTEST: usize = 6;
    let mut all = Vec::new();
    for before in 0..3_usize {
        let bytes = [&[0_u8; 2][..before], secret].concat();
        // Each Base64 character encodes six bits. Select the characters whose bits all come from the secret.
        let own = (before * 8).div_ceil(6)..bytes.len() * 8 / 6;
        if own.len() >= SHORTEST {
            all.extend([URL_SAFE, STANDARD].map(|alphabet| alphabet.encode(&bytes)[own.clone()].to_owned()));
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: &str = "p\"a/s s&wörd+1";

    #[test]
    fn a_secret_is_found_in_every_form() {
        let secrets = Redactor::new([SECRET.to_owned()]);
        for told in [
            SECRET,
            r#"p\"a/s s&wörd+1"#,
            r#"p\"a\/s s&wörd+1"#,
            "p&quot;a/s s&amp;wörd+1",
            "p%22a%2Fs%20s%26w%C3%B6rd%2B1",
            "p%22a%2fs%20s%26w%c3%b6rd%2b1",
            "p%22a%2Fs+s%26w%C3%B6rd%2B1",
            "7022612f7320732677c3b672642b31",
            // The escapes that Go, Gson and .NET write in JSON, then nested JSON, then numeric references in
            // HTML.
            r#"p\u0022a\/s\u0020s\u0026w\u00f6rd\u002B1"#,
            r#"p\\\"a/s s\\u0026wörd+1"#,
            "p&#34;a&#x2F;s s&#38;w&#246;rd&#43;1",
        ] {
            let mut text = format!("before {told} after");
            secrets.redact(&mut text);
            assert_eq!(text, "before [secret] after", "{told}");
            let mut bytes = format!("before {told} after").into_bytes();
            secrets.redact_bytes(&mut bytes);
            assert_eq!(bytes, b"before [secret] after", "{told}");
        }
    }

    #[test]
    fn the_first_half_of_a_long_secret_is_one() {
        let secrets = Redactor::new(["tok-Zk9vq7xpQr8Lmsecretvalue".to_owned(), "hunter22".to_owned()]);
        let redact = |text: &str| {
            let mut text = text.to_owned();
            secrets.redact(&mut text);
            text
        };
        assert_eq!(redact("no key tok-Zk9vq7xpQr8Lmse…"), "no key [secret]…");
        // The redacted output must not reveal whether a guess at the rest of the secret is correct.
        assert_eq!(redact("tok-Zk9vq7xpQr8LmsecretX!"), redact("tok-Zk9vq7xpQr8Lmsecretv!"));
        assert_eq!(redact("tok-Zk9 hunt"), "tok-Zk9 hunt");
    }

    #[test]
    fn a_secret_is_found_in_base64_wherever_it_begins() {
        // `user:hunter22`, `x:hunter22`, `hunter22` and `ab:hunter22` in Base64.
        let secrets = Redactor::new(["hunter22".to_owned()]);
        for encoded in ["dXNlcjpodW50ZXIyMg==", "eDpodW50ZXIyMg==", "aHVudGVyMjI=", "YWI6aHVudGVyMjI="] {
            let mut text = encoded.to_owned();
            secrets.redact(&mut text);
            assert!(text.contains(REDACTED), "{encoded} became {text}");
        }
    }

    #[test]
    fn what_is_held_back_says_nothing_of_a_secret() {
        let secrets = Redactor::new(["hunter22".to_owned()]);
        let held = |text: &str| {
            let mut bytes = text.as_bytes().to_vec();
            secrets.take_finished(&mut bytes);
            bytes.len()
        };
        assert_eq!(held("it may be hunter2"), held("it may be nothing"));
        assert!(Redactor::new([String::new()]).is_empty());
    }

    #[test]
    fn a_secret_within_another_hides_no_rest_of_it() {
        let secrets = Redactor::new(["hunter".to_owned(), "hunter22secret".to_owned()]);
        let mut held = b"say hunter22".to_vec();
        let mut told = secrets.take_finished(&mut held);
        held.extend_from_slice(b"secret, hunter");
        told.extend(secrets.take_finished(&mut held));
        secrets.redact_bytes(&mut held);
        told.extend(held);
        assert_eq!(String::from_utf8(told).unwrap(), "say [secret], [secret]");
    }

    /// Tests that a secret in a URL is still found after the `url` crate has percent-encoded it.
    #[test]
    fn a_secret_is_found_in_an_address() {
        let secrets = Redactor::new([SECRET.to_owned()]);
        for address in
            ["https://a.example/x?key=p%22a/s%20s&w%C3%B6rd+1", "https://a.example/p%22a/s%20s&w%C3%B6rd+1/x"]
        {
            let mut text = address.to_owned();
            secrets.redact(&mut text);
            assert!(text.contains(REDACTED), "{text}");
        }
    }

    #[test]
    fn a_secret_whose_first_character_went_into_an_escape_is_found() {
        let mut answer = "you asked for Af9c4e7ab2d85f60c3".to_owned();
        Redactor::new(["1f9c4e7ab2d85f60c3".to_owned()]).redact(&mut answer);
        assert_eq!(answer, "you asked for Af9c[secret]");
    }
}
