//! The name of a channel as a subject.

/// Begins the channel in a subject. A bracket alone would not do, because ids such as `export[1]` are usual.
const MARK: &str = "@[";

/// Splits a subject into its instrument and its channel in brackets. The second part is empty unless the subject is a
/// channel.
pub fn split(subject: &str) -> (&str, &str) {
    subject.split_at(subject.find(MARK).unwrap_or(subject.len()))
}

/// Returns the instrument of a subject that is a channel. Any other subject is returned unchanged.
pub fn instrument_of(subject: &str) -> &str {
    split(subject).0
}

/// Returns the name of a channel as a subject.
pub fn subject_name(instrument: &str, channel: &str) -> String {
    format!("{instrument}{MARK}{}]", channel.replace(char::is_control, "\u{fffd}"))
}
