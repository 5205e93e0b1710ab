//! Records of two instruments that were read in turn, and pass for one.

use crate::trace::LONGEST_GAP;

/// Readings that are judged together, half of them of each instrument.
const MIN_READINGS: usize = 20;
/// Intervals are the same if they differ by at most one part in so many.
const SAME: u64 = 20;

/// The time at which a record, in time order, is first seen to be that of two instruments; `None` if nothing shows this.
///
/// One instrument is read at even intervals. Here they alternate, as 2 and 3 minutes, and with them the values between
/// two levels that are farther apart than the instrument's standard uncertainty explains.
pub(crate) fn since(readings: impl IntoIterator<Item = (i64, f64)>, uncertainty: f64) -> Option<i64> {
    let mut part = Vec::with_capacity(MIN_READINGS);
    for reading in readings {
        part.push(reading);
        if part.len() == MIN_READINGS {
            if are_in_turn(&part) && are_apart(&part, uncertainty) {
                return Some(part[0].0);
            }
            part.clear();
        }
    }
    None
}

fn are_in_turn(part: &[(i64, f64)]) -> bool {
    let [first, second, third, ..] = part else { return false };
    let round = first.0.abs_diff(third.0);
    let is_even = (2 * first.0.abs_diff(second.0)).abs_diff(round) <= 2 * round / SAME;
    let mut rounds = part.windows(3).map(|three| three[0].0.abs_diff(three[2].0));
    // Morning and evening differ at one instrument, too.
    !is_even && round <= LONGEST_GAP && rounds.all(|one| one.abs_diff(round) <= round / SAME)
}

fn are_apart(part: &[(i64, f64)], uncertainty: f64) -> bool {
    let range = |skip: usize| {
        let values = || part.iter().skip(skip).step_by(2).map(|(_, value)| *value);
        (values().fold(f64::INFINITY, f64::min), values().fold(f64::NEG_INFINITY, f64::max))
    };
    let (one, other) = (range(0), range(1));
    (one.0 - other.1).max(other.0 - one.1) > 2.0 * uncertainty
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000_000;

    fn record(second: i64, apart: f64) -> Vec<(i64, f64)> {
        let scatter = |i: i64| if i % 3 == 0 { 0.05 } else { 0.0 };
        (0..20)
            .flat_map(|i| {
                [
                    (SECOND * 300 * i, 5.0 + scatter(i)),
                    (SECOND * (300 * i + second), 5.0 + apart + scatter(i)),
                ]
            })
            .collect()
    }

    #[test]
    fn two_levels_at_uneven_intervals_are_of_two_instruments() {
        assert_eq!(since(record(120, 1.0), 0.1), Some(0));
        assert_eq!(since(record(150, 1.0), 0.1), None, "as a compressor that is read twice in each cycle");
        assert_eq!(since(record(120, 0.2), 0.1), None, "within the accuracy");
    }
}
