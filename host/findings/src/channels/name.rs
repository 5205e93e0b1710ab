//! The name of a channel as a subject.

/// Splits a subject into its instrument and its channel in brackets. The second part is empty unless the subject is a
/// channel. No id has a bracket.
pub fn split(subject: &str) -> (&str, &str) {
    subject.split_at(subject.find('[').unwrap_or(subject.len()))
}

/// Returns the instrument of a subject that is a channel. Any other subject is returned unchanged.
pub fn instrument_of(subject: &str) -> &str {
    split(subject).0
}

/// Returns the name of a channel as a subject.
pub fn subject_name(instrument: &str, channel: &str) -> String {
    format!("{instrument}[{}]", channel.replace(char::is_control, "\u{fffd}"))
}
