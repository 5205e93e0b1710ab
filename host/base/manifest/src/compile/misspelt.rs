//! Refuses a `quantity` that misses a requirement by a slip of the finger. The requirement would judge the other instruments, and
//! pass without this one.

use std::collections::BTreeSet;

use super::compiler::Compiler;
use crate::diagnostic::{Code, quote};
use crate::spec::{Instrument, Manifest};
use crate::tree::At;

/// Shorter words differ by one letter on purpose, such as `pitch` and `patch`.
const MIN_LETTERS: usize = 6;
/// The time for an edit distance grows with the product of the lengths.
const MAX_LETTERS: usize = 64;

impl Compiler<'_> {
    pub(super) fn check_spelling_of_quantities(&mut self) {
        let requirements = &self.manifest.requirements;
        let asked: BTreeSet<&str> = requirements.iter().map(|asked| asked.quantity.as_str()).collect();
        // A requirement that lists its instruments misses each one that lacks its quantity.
        let unlisted = requirements.iter().filter(|asked| asked.instruments.is_empty());
        let asked_of_all: BTreeSet<&str> = unlisted.map(|asked| asked.quantity.as_str()).collect();
        for (index, instrument) in self.items(&[Manifest::INSTRUMENTS]).enumerate() {
            let Some(parameters) = instrument.get(Instrument::PARAMETERS) else { continue };
            let listed_values = parameters.entries().flat_map(At::items);
            for at in listed_values.chain([parameters]).filter_map(|value| value.entry("quantity")) {
                let Some(written) = at.text().filter(|written| !asked.contains(written)) else { continue };
                let Some(meant) = asked_of_all.iter().find(|asked| is_slip(written, asked)) else { continue };
                let message =
                    format!("no requirement judges {}, and one asks about {}", quote(written), quote(meant));
                let help = format!("write {}, or list the `instruments` of that requirement", quote(meant));
                let path = format!("instruments[{index}].parameters");
                self.complain(Some(at), &path, Code::MisspeltQuantity, message, Some(help));
            }
        }
    }
}

/// Returns whether two names differ only in their case, or by one letter within a long word. Names that differ in a number or a
/// suffix, such as `phase_a` and `phase_b`, are different quantities.
fn is_slip(one: &str, other: &str) -> bool {
    let own = words(one);
    let others = words(other);
    if own.len() != others.len() {
        return false;
    }
    let differing: Vec<_> = own.iter().zip(&others).filter(|(own, other)| own != other).collect();
    match differing[..] {
        // `t` and `T` are a time and a temperature.
        [] => one.len() >= MIN_LETTERS,
        [(own, other)] => is_slip_in_word(own, other),
        _ => false,
    }
}

fn words(name: &str) -> Vec<String> {
    name.split(['_', '-', ' ', '.']).map(str::to_lowercase).collect()
}

fn is_slip_in_word(one: &str, other: &str) -> bool {
    let is_long_word = |word: &str| {
        (MIN_LETTERS..=MAX_LETTERS).contains(&word.len()) && word.chars().all(char::is_alphabetic)
    };
    // A letter at either end may be a marker, as in `voltageA` or `dpressure`.
    let has_same_ends =
        one.chars().next() == other.chars().next() && one.chars().last() == other.chars().last();
    is_long_word(one) && is_long_word(other) && has_same_ends && strsim::osa_distance(one, other) == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slip_is_told_from_another_quantity() {
        for (one, other) in [
            ("temprature", "temperature"),
            ("Temperature", "temperature"),
            ("air_humdiity", "air_humidity"),
            ("air-pressure", "air_pressure"),
            ("presure", "pressure"),
        ] {
            assert!(is_slip(one, other) && is_slip(other, one), "{one}");
        }
        for (one, other) in [
            ("voltage_a", "voltage_b"),
            ("voltageA", "voltageB"),
            ("temperature2", "temperature"),
            ("dpressure", "pressure"),
            ("pm10", "pm25"),
            ("co", "co2"),
            ("t", "T"),
            ("temperature_min", "temperature_max"),
            ("resistance", "reactance"),
            ("temperature_set", "temperature"),
        ] {
            assert!(!is_slip(one, other) && !is_slip(other, one), "{one}");
        }
    }
}
