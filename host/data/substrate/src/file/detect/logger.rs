//! Finds details about the logger that wrote a file. They may be in the preamble, in the column names, or in
//! a separate column.

use super::sample::Sample;
use crate::description::Logger;
use crate::file::record::Record;
use crate::file::shape::Look;
use crate::words::words;

/// The maximum number of characters in a detail about the logger, such as its serial number. A longer text is
/// treated as a remark.
const LONGEST: usize = 60;

pub(super) fn find(preamble: &[Record], columns: &[&str], sample: &Sample) -> Logger {
    let mut logger = Logger::default();
    for line in preamble {
        let parts = parts(line);
        // Accept the key `device` only in the first line. Further down, it may name the phone that read out
        // the logger.
        let is_meant = |pair: &&[String]| line.line == 1 || !pair[0].eq_ignore_ascii_case("device");
        parts.windows(2).filter(is_meant).for_each(|pair| note(&mut logger, &pair[0], &pair[1]));
    }
    for (column, name) in columns.iter().enumerate() {
        // Column names may contain details about the logger, as in `Temp, °C (LGR S/N: 20024354, SEN S/N:
        // 20024355)`.
        for (key, value) in name.split(['(', ')', ',']).filter_map(|part| part.split_once(':')) {
            note(&mut logger, key, value.trim());
        }
        let mut cells = sample.cells(column);
        if let Some(only) = cells
            .next()
            .filter(|first| field(&mut logger, name).is_some() && cells.all(|cell| cell == *first))
        {
            note(&mut logger, name, &String::from_utf8_lossy(only));
        }
    }
    logger
}

/// Splits a line into its keys and values, in order.
fn parts(line: &Record) -> Vec<String> {
    let mut parts = Vec::new();
    for field in 0..line.filled() {
        let text = line.text(field);
        for part in text.split("  ") {
            // Do not split at a colon that follows a digit, because it belongs to a time of day.
            match part
                .split_once([':', '='])
                .filter(|(key, _)| !key.ends_with(|last: char| last.is_ascii_digit()))
            {
                Some((key, value)) => parts.extend([key, value].map(|part| part.trim().to_owned())),
                None => parts.push(part.trim().to_owned()),
            }
        }
    }
    parts.retain(|part| !part.is_empty());
    parts
}

/// Stores `value` in the field of `logger` that `key` refers to, unless that field is already set.
fn note(logger: &mut Logger, key: &str, value: &str) {
    let value = value.trim_start_matches('\'');
    let is_key = field(logger, value).is_some() && !value.contains(|letter: char| letter.is_ascii_digit());
    let Some((field, is_value)) = field(logger, key) else { return };
    if field.is_none() && !is_key && value.chars().count() <= LONGEST && is_value(value) {
        *field = Some(value.to_owned());
    }
}

type Test = fn(&str) -> bool;

/// Returns the field of `logger` that `key` refers to, and a function that validates a value for that field.
fn field<'l>(logger: &'l mut Logger, key: &str) -> Option<(&'l mut Option<String>, Test)> {
    let words = words(key);
    let has = |starts: &[&str]| words.iter().any(|word| starts.iter().any(|start| word.starts_with(start)));
    let is = |keys: &[&str]| keys.contains(&words.join(" ").as_str());
    let is_date: Test = |text| Look::of(text.as_bytes()) == Look::Time;
    // A serial number must contain a digit other than 0. Otherwise, different loggers that all report a
    // default such as `0000` would be treated as one logger.
    let is_serial: Test =
        |text| text.contains(|digit| ('1'..='9').contains(&digit)) && Look::of(text.as_bytes()) != Look::Time;
    Some(match () {
        // Ignore keys that describe shared equipment, because several loggers may have the same value for
        // them.
        () if words.len() > 6 || has(&["gateway", "base", "software", "port", "baud", "reference"]) => {
            return None;
        }
        () if has(&["calib", "kalib"]) && has(&["due", "next", "expir", "valid", "until", "fällig"]) => {
            (&mut logger.due, is_date)
        }
        () if has(&["calib", "kalib"]) => (&mut logger.calibrated, is_date),
        () if has(&["serial", "serien", "registration"])
            || is(&["sn", "s n", "lgr s n", "logger s n", "device s n", "logger id", "recorder"]) =>
        {
            (&mut logger.serial, is_serial)
        }
        () if words.first().is_some_and(|word| word.starts_with("model"))
            || is(&["device model", "logger model", "product model", "instrument model"])
            || is(&["device", "device type", "logger type", "gerätetyp", "wire i button part number"]) =>
        {
            (&mut logger.model, |text| !text.is_empty())
        }
        () => return None,
    })
}
