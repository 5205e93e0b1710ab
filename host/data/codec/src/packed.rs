//! Lossless packing of a logger's times and values into about one byte each. This is many times faster than
//! an [archive](crate::archive).
//!
//! Times are stored as second differences, in zigzag LEB128. Packed values begin with the number of decimal
//! places, followed by the values as integers in the same encoding. If the values have no short decimal form,
//! the first byte is 255 and they follow as little-endian `f64`.

use inquisitor_model::reading::Series;
use inquisitor_values::Timestamp;
use inquisitor_values::parallel::{MANY_READINGS, both};

const BINARY: u8 = u8::MAX;
/// The maximum number of decimal places that a number can have and still be stored as a scaled integer.
const MAX_PLACES: u8 = 9;

/// Returns the fewest decimal places that represent all numbers exactly, and the numbers as integers in units
/// of the last place. For example, 1.5 and 2.25 become 150 and 225 with two places. Returns `None` if
/// [`MAX_PLACES`] places are not enough.
pub(crate) fn decimals(numbers: &[f64]) -> Option<(u8, Vec<i64>)> {
    (0..=MAX_PLACES).find_map(|places| {
        let integers: Vec<i64> = scaled(numbers, places).collect();
        if integers.len() == numbers.len() { Some((places, integers)) } else { None }
    })
}

/// Returns the numbers as integers in units of the last of `places` decimal places. It ends before the first number
/// that needs more places.
fn scaled(numbers: &[f64], places: u8) -> impl Iterator<Item = i64> {
    let scale = 10_f64.powi(places.into());
    numbers.iter().map_while(move |number| {
        let integer = (number * scale + 0.5_f64.copysign(*number)) as i64;
        if (integer as f64 / scale).to_bits() == number.to_bits() { Some(integer) } else { None }
    })
}

/// The reverse of [`decimals`].
pub(crate) fn from_decimals(places: u8, integers: Vec<i64>) -> Vec<f64> {
    let scale = 10_f64.powi(places.into());
    integers.into_iter().map(|integer| integer as f64 / scale).collect()
}

/// Packs a list of values without loss. The values are stored as scaled integers if possible, and as raw
/// `f64` otherwise.
pub fn pack_values(values: &[f64]) -> Vec<u8> {
    let mut packed = Vec::with_capacity(values.len() + 20);
    for places in 0..=MAX_PLACES {
        packed.clear();
        packed.push(places);
        if pack_integers(scaled(values, places), &mut packed) == values.len() {
            return packed;
        }
    }
    [BINARY].into_iter().chain(values.iter().flat_map(|value| value.to_le_bytes())).collect()
}

/// The reverse of [`pack_values`].
pub fn unpack_values(packed: &[u8]) -> Vec<f64> {
    match packed.split_first() {
        Some((places @ ..=MAX_PLACES, integers)) => from_decimals(*places, unpack_integers(integers)),
        Some((_, bytes)) => bytes.as_chunks().0.iter().copied().map(f64::from_le_bytes).collect(),
        None => Vec::new(),
    }
}

/// Packs a list of times without loss. The times need not be sorted or evenly spaced.
pub fn pack_times(times: &[Timestamp]) -> Vec<u8> {
    let mut packed = Vec::with_capacity(times.len() + 20);
    pack_integers(times.iter().map(|time| time.as_nanos()), &mut packed);
    packed
}

/// Appends integers as second differences (delta of delta), each encoded as a zigzag varint. Returns their number.
fn pack_integers(integers: impl Iterator<Item = i64>, packed: &mut Vec<u8>) -> usize {
    let mut count = 0;
    let mut last = 0;
    let mut distance = 0;
    for integer in integers {
        let next = integer.wrapping_sub(std::mem::replace(&mut last, integer));
        let change = next.wrapping_sub(std::mem::replace(&mut distance, next));
        let mut zigzag = ((change << 1) ^ (change >> 63)).cast_unsigned();
        while zigzag >= 0x80 {
            packed.push(zigzag as u8 | 0x80);
            zigzag >>= 7;
        }
        packed.push(zigzag as u8);
        count += 1;
    }
    count
}

/// Counts the values in the output of [`pack_values`], without unpacking them.
pub(crate) fn count_values(packed: &[u8]) -> usize {
    match packed {
        [..=MAX_PLACES, integers @ ..] => count_times(integers),
        _ => packed.len() / 8,
    }
}

/// Counts the times in the output of [`pack_times`], without unpacking them.
pub(crate) fn count_times(packed: &[u8]) -> usize {
    packed.iter().filter(|byte| **byte < 0x80).count()
}

/// The inverse of [`pack_times`]. Bytes that [`pack_times`] did not produce cause no error, but decode to
/// arbitrary times.
pub fn unpack_times(packed: &[u8]) -> Vec<Timestamp> {
    unpack_integers(packed).into_iter().map(Timestamp::from_nanos).collect()
}

/// Packs the times and the values of each series, on two threads if there are many.
pub(crate) fn pack_series(series: &[Series]) -> Vec<[Vec<u8>; 2]> {
    let readings: usize = series.iter().map(|one| one.values.len()).sum();
    let (times, values): (Vec<_>, Vec<_>) = both(
        readings >= MANY_READINGS,
        || series.iter().map(|one| pack_times(&one.times)).collect(),
        || series.iter().map(|one| pack_values(&one.values)).collect(),
    );
    times.into_iter().zip(values).map(Into::into).collect()
}

/// Fills each series with its packed times and values, on two threads if there are many.
pub fn unpack_series(series: &mut [Series], packed: &[[impl AsRef<[u8]> + Sync; 2]]) {
    // Each value takes about one byte.
    let readings: usize = packed.iter().map(|[_, values]| values.as_ref().len()).sum();
    let (times, values): (Vec<_>, Vec<_>) = both(
        readings >= MANY_READINGS,
        || packed.iter().map(|[times, _]| unpack_times(times.as_ref())).collect(),
        || packed.iter().map(|[_, values]| unpack_values(values.as_ref())).collect(),
    );
    for ((one, times), values) in series.iter_mut().zip(times).zip(values) {
        one.times = times;
        one.values = values;
    }
}

fn unpack_integers(packed: &[u8]) -> Vec<i64> {
    let mut bytes = packed.iter();
    let mut last = 0_i64;
    let mut distance = 0_i64;
    let next = |_| {
        let mut zigzag = 0_u64;
        let mut shift = 0_u32;
        for &byte in &mut bytes {
            zigzag |= u64::from(byte & 0x7f).wrapping_shl(shift);
            if byte < 0x80 {
                break;
            }
            shift = shift.wrapping_add(7);
        }
        distance = distance.wrapping_add((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed());
        last = last.wrapping_add(distance);
        last
    };
    (0..count_times(packed)).map(next).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_times_come_back_and_regular_ones_take_a_byte() {
        let times = [i64::MAX, i64::MIN, 0, -1, 1_735_689_600_000_000_000, 7, 7].map(Timestamp::from_nanos);
        assert_eq!(unpack_times(&pack_times(&times)), times);
        assert_eq!(pack_times(&[100, 160, 220, 280, 339].map(Timestamp::from_nanos)), [200, 1, 79, 0, 0, 1]);
    }

    #[test]
    fn any_values_come_back_to_the_bit() {
        for values in [
            &[][..],
            &[4.5, -3.25],
            &[0.1, -0.0],
            &[1.0 / 3.0],
            &[f64::NAN],
            &[1e300, 9.3e18, f64::NEG_INFINITY],
        ] {
            let packed = pack_values(values);
            let bits = |value: &f64| value.to_bits();
            assert!(unpack_values(&packed).iter().map(bits).eq(values.iter().map(bits)), "{values:?}");
            assert_eq!(count_values(&packed), values.len());
        }
        assert_eq!(pack_values(&[4.5, 4.6, 4.6]), [1, 90, 87, 1]);
    }
}
