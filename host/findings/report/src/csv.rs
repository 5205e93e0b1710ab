//! The cells of CSV files. Users' text must stay text in a spreadsheet.

use std::borrow::Cow;

use inquisitor_model::format;

use crate::text::printable;

/// Puts an apostrophe before a text that a spreadsheet would treat as a formula. The apostrophe marks the
/// cell as text. Quoting is not enough, because spreadsheets also evaluate quoted text that begins with a
/// character such as `=`. A formula could leak the rest of the table.
pub fn no_formula(text: &str) -> Cow<'_, str> {
    let begins_formula =
        text.starts_with(['\t', '\r']) || text.trim_start().starts_with(['=', '+', '-', '@']);
    let is_number = || text.parse::<f64>().is_ok_and(f64::is_finite);
    if begins_formula && !is_number() { format!("'{text}").into() } else { text.into() }
}

/// Formats a text as a cell that has one line, is no formula, and is quoted if necessary.
pub fn cell(text: &str) -> Cow<'_, str> {
    let text = match printable(text) {
        Cow::Borrowed(text) => no_formula(text),
        Cow::Owned(text) => no_formula(&text).into_owned().into(),
    };
    if text.contains([',', ';', '"']) { format!("\"{}\"", text.replace('"', "\"\"")).into() } else { text }
}

/// Formats a number in full precision. The cell is empty if the number is not finite.
pub(crate) fn number(number: f64) -> String {
    if number.is_finite() { format::plain(number) } else { String::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_never_a_formula() {
        assert_eq!(cell("logger-a"), "logger-a");
        assert_eq!(cell("-80 freezer"), "'-80 freezer");
        assert_eq!(cell("\t=SUM(1,2)"), "\"' =SUM(1,2)\"");
        assert_eq!(cell("say \"@\""), "\"say \"\"@\"\"\"");
    }

    #[test]
    fn a_negative_number_stays_a_number() {
        assert_eq!(cell("-1.5e-3"), "-1.5e-3");
        assert_eq!(cell("-1+1"), "'-1+1");
    }
}
