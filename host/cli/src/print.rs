//! All writing to standard output. The output is either human-readable text, or a single JSON or YAML
//! document.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::io::{IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Context as _;
use inquisitor_api_types::problem::Problem;
use inquisitor_report::{Audience, Summary, console_summary, short_summary};
use serde::Serialize;

use crate::args::{Color, Global, Output};

/// Print a text as it is, with a newline at its end.
///
/// # Errors
/// If standard output is closed. A reader that stops early (`| head`) is not an error.
pub(crate) fn text(text: &str) -> anyhow::Result<()> {
    let newline = if text.ends_with('\n') { "" } else { "\n" };
    write(format!("{text}{newline}").as_bytes())
}

/// Prints a result. The formats JSON and YAML print `value`. The text format prints the string that `text`
/// returns.
///
/// # Errors
/// Fails if the value cannot be encoded, if `text` fails, or if standard output is closed.
pub(crate) fn result<T: Serialize>(
    output: Output,
    value: &T,
    text: impl FnOnce() -> anyhow::Result<String>,
) -> anyhow::Result<()> {
    match output {
        Output::Text => self::text(&text()?),
        Output::Json => json(value),
        Output::Yaml => yaml(value),
    }
}

/// Prints a value as YAML if that format was requested, and as JSON otherwise.
///
/// # Errors
/// Fails if the value cannot be encoded, or if standard output is closed.
pub(crate) fn document<T: Serialize>(output: Output, value: &T) -> anyhow::Result<()> {
    if output == Output::Yaml { yaml(value) } else { json(value) }
}

fn yaml<T: Serialize>(value: &T) -> anyhow::Result<()> {
    let document = serde_saphyr::to_string(value).context("encoding the result")?;
    text(&String::from_utf8_lossy(&of_strangers(document.as_bytes(), std::io::stdout().is_terminal())))
}

/// Print a value as indented JSON.
///
/// # Errors
/// If the value cannot be encoded, or standard output is closed.
pub(crate) fn json<T: Serialize>(value: &T) -> anyhow::Result<()> {
    text(&without_controls(serde_json::to_string_pretty(value).context("encoding the result")?))
}

/// Print a value as JSON in one line.
///
/// # Errors
/// If standard output is closed.
pub(crate) fn json_line(value: &serde_json::Value) -> anyhow::Result<()> {
    text(&without_controls(value.to_string()))
}

/// Escapes characters that JSON allows in strings but that terminals interpret or hide: control characters
/// beyond the first 32, bidirectional marks, and invisible characters.
fn without_controls(json: String) -> String {
    if !json.chars().any(is_no_text) {
        return json;
    }
    let mut out = String::with_capacity(json.len() + 16);
    for c in json.chars() {
        if is_no_text(c) {
            // Writing to a string never fails.
            let _ = write!(out, "\\u{:04x}", u32::from(c));
        } else {
            out.push(c);
        }
    }
    out
}

/// Returns whether `c` is an unprintable character that JSON leaves unescaped. The JSON encoder already
/// escapes the first 32 characters.
fn is_no_text(c: char) -> bool {
    // A newline here is part of the JSON's layout; newlines in texts are already escaped.
    c != '\n' && matches!(inquisitor_report::printable(c.encode_utf8(&mut [0; 4])), Cow::Owned(_))
}

/// Prints untrusted text. On a terminal, control characters are made visible, because the terminal would
/// interpret them. Elsewhere the text is unchanged.
///
/// # Errors
/// If standard output is closed.
pub(crate) fn strangers(bytes: &[u8]) -> anyhow::Result<()> {
    write(&of_strangers(bytes, std::io::stdout().is_terminal()))
}

fn of_strangers(bytes: &[u8], on_terminal: bool) -> Cow<'_, [u8]> {
    if !on_terminal {
        return Cow::Borrowed(bytes);
    }
    let text = String::from_utf8_lossy(bytes);
    let shown: String = text
        .split_inclusive(['\n', '\t'])
        .flat_map(|piece| {
            let end = piece.len() - usize::from(piece.ends_with(['\n', '\t']));
            let (words, end) = piece.split_at(end);
            [inquisitor_report::printable(words.trim_end_matches('\r')).into_owned(), end.to_owned()]
        })
        .collect();
    Cow::Owned(shown.into_bytes())
}

/// How much of a finding is printed as text.
#[derive(Clone, Copy)]
pub(crate) enum View {
    /// The whole summary, with advice in the terms of this audience.
    Full(Audience),
    /// The short answer of `check`. It names the inquiry if a host or a data directory keeps that.
    Short { is_kept: bool },
}

/// Prints a human-readable summary of a finding.
///
/// # Errors
/// If standard output is closed.
pub(crate) fn finding(global: &Global, summary: &Summary<'_>, view: View) -> anyhow::Result<()> {
    let color = color_stdout(global);
    text(&match view {
        View::Full(audience) => console_summary(summary, audience, width(), color),
        View::Short { is_kept } => short_summary(summary, is_kept, width(), color),
    })
}

/// Prints the final error of a command as JSON or YAML. Does nothing in the text format, or if anything was
/// already written to standard output. `problem` is the host's own error document, if there is one.
pub(crate) fn error_document(output: Output, error: &anyhow::Error, problem: Option<&Problem>) {
    if output == Output::Text || PRINTED.load(Ordering::Relaxed) {
        return;
    }
    let mut value = serde_json::json!({ "error": format!("{error:#}") });
    if let Some(problem) = problem {
        value["problem"] = serde_json::json!(problem);
    }
    // The error is already on standard error. If standard output is closed, there is nothing more to do.
    let _ = document(output, &value);
}

/// Whether anything has been written to standard output. If so, no error document is printed, because the
/// output must be a single document.
static PRINTED: AtomicBool = AtomicBool::new(false);

/// Records that the caller is writing to standard output directly, so that no error document is printed
/// afterwards.
pub(crate) fn begun() {
    PRINTED.store(true, Ordering::Relaxed);
}

/// Print bytes as they are.
///
/// # Errors
/// If standard output is closed.
pub(crate) fn write(bytes: &[u8]) -> anyhow::Result<()> {
    PRINTED.store(true, Ordering::Relaxed);
    let mut out = std::io::stdout().lock();
    match out.write_all(bytes).and_then(|()| out.flush()) {
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
        result => result.context("writing to standard output"),
    }
}

/// Print a line to standard error.
pub(crate) fn note(line: &str) {
    // Ignore a failure, because there is nowhere to report that standard error is closed.
    let _ = writeln!(std::io::stderr().lock(), "{line}");
}

static IS_QUIET: AtomicBool = AtomicBool::new(false);

/// Turns [`progress`] off, for `--quiet`.
pub(crate) fn be_quiet() {
    IS_QUIET.store(true, Ordering::Relaxed);
}

/// Prints a [`note`] that only explains a wait.
pub(crate) fn progress(line: &str) {
    if !IS_QUIET.load(Ordering::Relaxed) {
        note(line);
    }
}

pub(crate) fn color_stdout(global: &Global) -> bool {
    color(global, std::io::stdout().is_terminal())
}

pub(crate) fn color_stderr(global: &Global) -> bool {
    color(global, std::io::stderr().is_terminal())
}

fn color(global: &Global, terminal: bool) -> bool {
    match global.color {
        Color::Always => true,
        Color::Never => false,
        Color::Auto => terminal && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty()),
    }
}

/// Returns the terminal's width in columns, clamped to a range that is comfortable to read.
pub(crate) fn width() -> usize {
    usize::from(console::Term::stdout().size().1).clamp(60, 110)
}

pub(crate) fn terminal_width() -> u16 {
    console::Term::stdout().size().1.max(20)
}

/// Returns the serialized name of an enum variant, as it appears in the API.
pub(crate) fn word<T: Serialize>(value: &T) -> String {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(word)) => word,
        _ => String::new(),
    }
}

/// Formats a number of bytes as a human-readable size.
pub(crate) fn bytes(count: u64) -> String {
    indicatif::BinaryBytes(count).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_holds_nothing_that_a_terminal_obeys_and_says_the_same() {
        let value = serde_json::json!({ "name": "a\u{1b}[2J\u{9b}2J\u{7f}\u{202e}\u{feff}ü\u{fffd}" });
        let printed = without_controls(value.to_string());
        assert_eq!(inquisitor_report::printable(&printed), printed);
        assert_eq!(serde_json::from_str::<serde_json::Value>(&printed).unwrap(), value);
    }

    #[test]
    fn what_strangers_wrote_is_mere_text_on_a_terminal_and_whole_elsewhere() {
        let bytes = "a: \u{1b}]0;x\u{7}\r\n\tb: \u{9b}\n".as_bytes();
        assert_eq!(of_strangers(bytes, false), bytes);
        let shown = String::from_utf8(of_strangers(bytes, true).into_owned()).unwrap();
        assert_eq!(shown, "a: \u{fffd}]0;x\u{fffd}\n\tb: \u{fffd}\n");
    }
}
