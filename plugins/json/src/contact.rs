//! Turns the word of a contact into the number that its unit names, as in `{(0=closed,1=open)}`.

use inquisitor_sdk::Reading;
use serde_json::Value as Json;

/// Returns the words for 0 and for 1, if the unit is that of a contact.
pub(crate) fn words(unit: &str) -> Option<[&str; 2]> {
    unit.strip_prefix("{(0=")?.strip_suffix(")}")?.split_once(",1=").map(Into::into)
}

/// Gives a reading the number of the word that the device has sent.
///
/// # Errors
/// If it is neither of the two words.
pub(crate) fn with_state(
    mut reading: Reading,
    sent: &Json,
    [zero, one]: [&str; 2],
) -> Result<Reading, String> {
    let word = sent.as_str().map_or_else(|| sent.to_string(), |text| text.trim().to_owned());
    reading.value = if word.eq_ignore_ascii_case(one) {
        1.0.into()
    } else if word.eq_ignore_ascii_case(zero) {
        0.0.into()
    } else {
        return Err(format!("the contact says `{word:.40}`, which is neither `{zero}` nor `{one}`"));
    };
    Ok(reading)
}
