//! Formats numbers for people, showing only the meaningful digits of a value and its uncertainty.
//!
//! GUM 7.2.6: an uncertainty is given with at most two significant digits, and the value is rounded to agree
//! with it.

use std::fmt::Display;

use inquisitor_values::{TimeSpan, Timestamp};

/// The maximum number of decimal places for plain notation. Numbers that need more are written in scientific
/// notation.
const MAX_PLACES: i32 = 12;

/// Formats a value and its uncertainty. The uncertainty is rounded to two significant digits, and the value
/// to the same decimal place.
///
/// `(5.0213, 0.0587)` becomes `("5.021", "0.059")`. If the uncertainty is zero or not finite, the value is
/// not rounded.
pub fn with_uncertainty(value: f64, uncertainty: f64) -> (String, String) {
    if !(uncertainty.is_finite() && uncertainty > 0.0 && value.is_finite()) {
        return (plain(value), plain(uncertainty));
    }
    let places = places_of(uncertainty);
    // A very large or very small value is written with the same exponent as its uncertainty, so that their
    // digits can be compared.
    if !(-MAX_PLACES..=MAX_PLACES).contains(&places) {
        let leading = if value == 0.0 { uncertainty } else { value };
        let exponent = exponent_of(leading).max(exponent_of(uncertainty));
        let scale = power_of_ten(exponent);
        if scale.is_normal() {
            let digits = usize::try_from(places + exponent).unwrap_or(0).min(17);
            return (
                format!("{:.digits$}e{exponent}", value / scale),
                format!("{:.digits$}e{exponent}", uncertainty / scale),
            );
        }
        return (format!("{value:e}"), format!("{uncertainty:.1e}"));
    }
    (rounded(value, places), rounded(uncertainty, places))
}

/// Formats an estimate, such as `5.021 ± 0.059 °C (95 %, k = 1.96)`. `expanded` is the expanded uncertainty
/// for the coverage factor `k`. The unit `1` is left out.
pub fn estimate(value: f64, expanded: f64, k: f64, code: &str) -> String {
    let (value, uncertainty) = with_uncertainty(value, expanded);
    format!("{} (95 %, k = {})", with_unit(&format!("{value} ± {uncertainty}"), code), significant(k, 3))
}

/// Formats a number in the shortest form that parses back to the same value. Uses scientific notation if
/// plain digits would be long.
pub fn plain(value: f64) -> String {
    if value == 0.0 {
        return "0".to_owned();
    }
    if value.is_finite() && !(1e-6..1e15).contains(&value.abs()) {
        return format!("{value:e}");
    }
    format!("{value}")
}

/// Formats a duration in the largest unit that gives a whole number.
pub fn duration(span: TimeSpan) -> String {
    let nanoseconds = span.as_nanos();
    const UNITS: [(u64, &str); 6] = [
        (86_400_000_000_000, "d"),
        (3_600_000_000_000, "h"),
        (60_000_000_000, "min"),
        (1_000_000_000, "s"),
        (1_000_000, "ms"),
        (1_000, "µs"),
    ];
    UNITS
        .iter()
        .find(|(size, _)| nanoseconds > 0 && nanoseconds.is_multiple_of(*size))
        .map_or_else(|| format!("{nanoseconds} ns"), |(size, name)| format!("{} {name}", nanoseconds / size))
}

/// Formats a measured duration, such as `6 h 5 min`. Durations of hours are shown to the minute, and
/// durations of minutes to the second.
pub fn elapsed(span: TimeSpan) -> String {
    let nanoseconds = span.as_nanos();
    let seconds = span.as_secs();
    let part =
        |amount: u64, unit: &str| if amount == 0 { String::new() } else { format!(" {amount} {unit}") };
    match seconds {
        0 if nanoseconds >= 1_000_000 => format!("{} ms", nanoseconds / 1_000_000),
        0 if nanoseconds >= 10_000 => format!("{} µs", nanoseconds / 1_000),
        0 if nanoseconds == 0 => "0 s".to_owned(),
        0 => duration(span),
        1..60 => format!("{seconds} s"),
        60..3600 => format!("{} min{}", seconds / 60, part(seconds % 60, "s")),
        3600..172_800 => format!("{} h{}", seconds / 3600, part(seconds % 3600 / 60, "min")),
        _ => format!("{} d{}", seconds / 86_400, part(seconds % 86_400 / 3600, "h")),
    }
}

/// Formats a duration exactly, without rounding, such as `2 h 8 s`.
pub fn elapsed_in_full(span: TimeSpan) -> String {
    const UNITS: [(u64, &str); 7] = [
        (86_400_000_000_000, "d"),
        (3_600_000_000_000, "h"),
        (60_000_000_000, "min"),
        (1_000_000_000, "s"),
        (1_000_000, "ms"),
        (1_000, "µs"),
        (1, "ns"),
    ];
    if span.is_zero() {
        return elapsed(span);
    }
    let nanoseconds = span.as_nanos();
    // As in [`elapsed`], durations of up to two days are shown in hours.
    let units = if nanoseconds < 2 * UNITS[0].0 { &UNITS[1..] } else { &UNITS };
    let mut rest = nanoseconds;
    let parts = units.iter().filter_map(|(size, name)| {
        let amount = rest / size;
        rest %= size;
        (amount > 0).then(|| format!("{amount} {name}"))
    });
    parts.collect::<Vec<_>>().join(" ")
}

/// Formats the longest gap that is permitted. A manifest's value is shown in full. The default is a multiple of a measured
/// interval, whose last digits mean nothing.
pub fn gap_limit(max_gap: TimeSpan) -> String {
    let is_measured = max_gap > TimeSpan::MILLISECOND && max_gap != max_gap.round_down(TimeSpan::MILLISECOND);
    if is_measured { elapsed(max_gap) } else { elapsed_in_full(max_gap) }
}

/// Like [`elapsed`], but more precise if that is needed to distinguish the duration from `limit`.
pub fn elapsed_beside(span: TimeSpan, limit: TimeSpan) -> String {
    let short = elapsed(span);
    if span == limit || short != elapsed(limit) {
        return short;
    }
    let steps = [1_000_000_000, 1_000_000, 1_000].map(TimeSpan::from_nanos);
    let step = steps.into_iter().find(|step| span.round_down(*step) != limit.round_down(*step));
    elapsed_in_full(span.round_down(step.unwrap_or(TimeSpan::NANOSECOND)))
}

/// Rounds a time down to a whole second.
pub fn whole_second(time: Timestamp) -> Timestamp {
    time.round_down(TimeSpan::SECOND)
}

/// Formats a time in RFC 3339, in UTC and to the millisecond.
pub fn time(time: Timestamp) -> String {
    jiff::Timestamp::from_millisecond(time.as_millis())
        .map_or_else(|_| time.to_jiff().to_string(), |time| time.to_string())
}

/// The date in UTC.
pub fn date(time: Timestamp) -> String {
    jiff::tz::Offset::UTC.to_datetime(time.to_jiff()).date().to_string()
}

/// Converts a UCUM code to the symbol that people write, such as °C, Ω or µm.
pub fn unit(code: &str) -> String {
    match code {
        "1" => String::new(),
        "Cel" => "°C".to_owned(),
        "[degF]" => "°F".to_owned(),
        "deg" => "°".to_owned(),
        "[ppm]" | "[ppth]" | "[ppb]" | "[pH]" => code.trim_matches(['[', ']']).to_owned(),
        _ if code.starts_with('{') && code.find('}') == Some(code.len() - 1) => {
            code.trim_matches(['{', '}']).to_owned()
        }
        _ => code.replace("Ohm", "Ω").replace('.', "·").replace("um", "µm").replace("10*", "10^"),
    }
}

/// Formats a value with its expanded uncertainty, such as `7.85 ± 0.34 °C`. Without an uncertainty, formats
/// only the value and its unit.
pub fn plus_minus(value: f64, expanded_uncertainty: Option<f64>, code: &str) -> String {
    match expanded_uncertainty {
        Some(expanded) => {
            let (value, expanded) = with_uncertainty(value, expanded);
            format!("{value} ± {expanded} {}", unit(code)).trim_end().to_owned()
        }
        None => with_unit(&significant(value, 8), code),
    }
}

/// Formats a value that lies between `least` and `greatest`. Uses one more digit than is needed to tell
/// `least` from `greatest`, and at least four digits. A value with at most seven significant digits may be an
/// actual reading, so it is not rounded.
pub fn between(value: f64, least: f64, greatest: f64) -> String {
    if significant(value, 7) == significant(value, 12) {
        return significant(value, 7);
    }
    let magnitude = least.abs().max(greatest.abs());
    let needed = match greatest - least {
        range if range > 0.0 && range.is_finite() => exponent_of(magnitude) - exponent_of(range) + 2,
        _ => 8,
    };
    significant(value, u8::try_from(needed.clamp(4, 12)).unwrap_or(12))
}

/// A count with its noun, such as `1 reading` or `2 readings`.
pub fn counted<N: Copy + Display + PartialEq + From<u8>>(count: N, noun: &str) -> String {
    counted_as(count, noun, &format!("{noun}s"))
}

/// Like [`counted`], for words whose plural is not formed with an `s`: `1 entry`, `2 entries`.
pub fn counted_as<N: Copy + Display + PartialEq + From<u8>>(count: N, one: &str, many: &str) -> String {
    format!("{count} {}", if count == N::from(1) { one } else { many })
}

/// Appends the symbol of the UCUM unit `code` to a formatted value. The unit `1` is left out.
pub fn with_unit(value: &str, code: &str) -> String {
    let unit = unit(code);
    if unit.is_empty() { value.to_owned() } else { format!("{value} {unit}") }
}

/// Formats a number with `digits` significant digits, and without trailing zeros.
pub fn significant(value: f64, digits: u8) -> String {
    if value == 0.0 || !value.is_finite() {
        return plain(value);
    }
    let digits = usize::from(digits.clamp(1, 17));
    let text = format!("{value:.*e}", digits - 1);
    text.parse::<f64>().map_or(text, plain)
}

/// Formats a probability with three significant digits. The result is `0` or `1` only if the probability is
/// exactly 0 or 1.
pub fn probability(p: f64) -> String {
    if p > 0.0 && p < 1e-6 {
        return "< 0.000001".to_owned();
    }
    if p < 1.0 && p > 0.999_999 {
        return "> 0.999999".to_owned();
    }
    let complement_digits = if p > 0.99 { 6 } else { 3 };
    significant(p, complement_digits)
}

/// Like [`probability`], but for use in a sentence: `more than 0.999999` instead of `> 0.999999`.
pub fn probability_in_words(p: f64) -> String {
    probability(p).replace("> ", "more than ").replace("< ", "less than ")
}

/// Formats a p-value, such as `p = 0.0123` or `p < 0.000001`.
pub fn p_value(p: f64) -> String {
    // A p-value is never exactly zero. Zero only means that it was too small to represent.
    let p = if p == 0.0 { f64::MIN_POSITIVE } else { p };
    let text = probability(p);
    if text.starts_with(['<', '>']) { format!("p {text}") } else { format!("p = {text}") }
}

/// Returns the number of decimal places that show two significant digits of `uncertainty` after rounding. For
/// example, 0.0996 rounds to 0.10, which needs two places.
fn places_of(uncertainty: f64) -> i32 {
    let text = format!("{uncertainty:.1e}");
    text.split_once('e').and_then(|(_, exponent)| exponent.parse::<i32>().ok()).map_or(0, |e| 1 - e)
}

fn exponent_of(value: f64) -> i32 {
    let text = format!("{value:e}");
    text.split_once('e').and_then(|(_, exponent)| exponent.parse::<i32>().ok()).unwrap_or(0)
}

/// Formats a value rounded to `places` decimal places. `places` may be negative.
fn rounded(value: f64, places: i32) -> String {
    if let Ok(digits) = usize::try_from(places) {
        let text = format!("{value:.digits$}");
        return if text.trim_start_matches(['-', '0', '.']).is_empty() {
            text.trim_start_matches('-').to_owned()
        } else {
            text
        };
    }
    let step = power_of_ten(-places);
    let rounded = (value / step).round() * step;
    format!("{:.0}", if rounded == 0.0 { 0.0 } else { rounded })
}

/// Returns the `f64` nearest to ten to the power of `exponent`, a whole number. The result is parsed from
/// text, because the parser rounds correctly while `pow` can be one bit off.
pub fn power_of_ten(exponent: impl Into<f64>) -> f64 {
    format!("1e{}", exponent.into().clamp(-400.0, 400.0)).parse().unwrap_or(f64::NAN)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pair(value: f64, uncertainty: f64) -> String {
        let (value, uncertainty) = with_uncertainty(value, uncertainty);
        format!("{value} ± {uncertainty}")
    }

    #[test]
    fn two_digits_of_uncertainty_decide() {
        assert_eq!(pair(5.0213, 0.0587), "5.021 ± 0.059");
        assert_eq!(pair(5.0213, 0.0996), "5.02 ± 0.10");
        assert_eq!(pair(-0.0001, 0.5), "0.00 ± 0.50");
        assert_eq!(pair(12_345.6, 234.0), "12350 ± 230");
        assert_eq!(pair(5.0, 0.0), "5 ± 0");
        assert_eq!(pair(107.868_136_354_166_7, 1.5e-5), "107.868136 ± 0.000015");
        // GUM 7.2.2: 100.02147 g with u = 0.35 mg is given as 100.02147(35) g.
        assert_eq!(pair(100.021_47, 0.000_35), "100.02147 ± 0.00035");
        assert_eq!(pair(6.022e23, 1.0e17), "6.0220000e23 ± 0.0000010e23");
        assert_eq!(pair(1.602e-19, 2.0e-21), "1.602e-19 ± 0.020e-19");
    }

    #[test]
    fn a_mean_keeps_the_digits_in_which_its_readings_differ() {
        assert_eq!(between(100.000_266_7, 100.0001, 100.0004), "100.00027");
        assert_eq!(between(4.503_213_7, 2.9, 6.1), "4.503");
        assert_eq!(between(100.0102, 100.0102, 100.0102), "100.0102");
    }

    #[test]
    fn an_estimate_in_words() {
        assert_eq!(estimate(5.0213, 0.0587, 2.0, "Cel"), "5.021 ± 0.059 °C (95 %, k = 2)");
        assert_eq!(estimate(0.5, 0.1, 2.0, "1"), "0.50 ± 0.10 (95 %, k = 2)");
    }

    #[test]
    fn a_length_of_time_is_told_from_its_limit() {
        assert_eq!(elapsed_beside(2 * TimeSpan::HOUR, 2 * TimeSpan::HOUR), "2 h");
        assert_eq!(
            elapsed_beside(2 * TimeSpan::HOUR + TimeSpan::from_nanos(8_571_428_571), 2 * TimeSpan::HOUR),
            "2 h 8 s"
        );
        assert_eq!(
            elapsed_beside(2 * TimeSpan::HOUR + TimeSpan::from_nanos(1_200_000), 2 * TimeSpan::HOUR),
            "2 h 1 ms"
        );
        assert_eq!(elapsed_beside(3 * TimeSpan::HOUR + TimeSpan::NANOSECOND, 2 * TimeSpan::HOUR), "3 h");
        assert_eq!(elapsed_in_full(72 * TimeSpan::HOUR + TimeSpan::HOUR / 6), "3 d 10 min");
        assert_eq!(elapsed_in_full(24 * TimeSpan::HOUR), "24 h");
    }

    #[test]
    fn measured_durations_show_no_stray_nanoseconds() {
        assert_eq!(elapsed(TimeSpan::from_nanos(412_345)), "412 µs");
        assert_eq!(gap_limit(TimeSpan::from_nanos(3_012_045_123)), "3 s");
        assert_eq!(gap_limit(TimeSpan::from_secs(3608)), "1 h 8 s");
    }

    #[test]
    fn probabilities_never_round_to_certainty() {
        assert_eq!(probability(1.0), "1");
        assert_eq!(probability(0.999_999_9), "> 0.999999");
        assert_eq!(probability(1e-12), "< 0.000001");
        assert_eq!(probability(0.012_34), "0.0123");
        assert_eq!(probability(0.998_765_4), "0.998765");
    }

    #[test]
    fn powers_of_ten_are_exact() {
        assert_eq!([-400, -5, 0, 22, 23, 309].map(power_of_ten), [0.0, 1e-5, 1.0, 1e22, 1e23, f64::INFINITY]);
        assert_eq!([-0.0, f64::NEG_INFINITY].map(power_of_ten), [1.0, 0.0]);
        for exponent in -300..=300 {
            assert_eq!(libm::log10(power_of_ten(exponent)), f64::from(exponent));
        }
    }
}
