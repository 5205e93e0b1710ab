//! Converts the cells of a row to JSON.

use mysql_async::consts::{ColumnFlags, ColumnType};
use mysql_async::{Column, Value};
use serde_json::Value as Json;

use crate::shared::subprocess::number;

/// Converts a cell to JSON in the same form as PostgreSQL's `row_to_json`. `offset` is the session's offset
/// from UTC, such as `+02:00`.
pub(super) fn json(column: &Column, cell: Value, offset: &str) -> Result<Json, &'static str> {
    Ok(match cell {
        Value::NULL => Json::Null,
        Value::Int(integer) => integer.into(),
        Value::UInt(integer) => integer.into(),
        // Convert through the decimal string, because widening an `f32` directly would turn 8.1 into
        // 8.100000381….
        Value::Float(single) => single.to_string().parse().map_or(Json::Null, number),
        Value::Double(double) => number(double),
        Value::Bytes(bytes) if column.column_type() == ColumnType::MYSQL_TYPE_BIT => {
            bits(&bytes, column.column_length(), column.flags().contains(ColumnFlags::BINARY_FLAG))?
        }
        Value::Bytes(bytes) => {
            let text = String::from_utf8_lossy(&bytes).into_owned();
            let is_number = matches!(
                column.column_type(),
                ColumnType::MYSQL_TYPE_DECIMAL | ColumnType::MYSQL_TYPE_NEWDECIMAL
            );
            match text.parse::<f64>() {
                Ok(number) if is_number => number.into(),
                _ => text.into(),
            }
        }
        Value::Date(year, month, day, ..) if column.column_type() == ColumnType::MYSQL_TYPE_DATE => {
            format!("{year:04}-{month:02}-{day:02}").into()
        }
        Value::Date(year, month, day, hour, minute, second, micro) => {
            // Only a `TIMESTAMP` has a known time zone, which is the session's zone.
            let offset = if column.column_type() == ColumnType::MYSQL_TYPE_TIMESTAMP { offset } else { "" };
            format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{micro:06}{offset}")
                .into()
        }
        Value::Time(is_negative, days, hours, minutes, seconds, micro) => {
            let sign = if is_negative { "-" } else { "" };
            let hours = u64::from(days) * 24 + u64::from(hours);
            format!("{sign}{hours:02}:{minutes:02}:{seconds:02}.{micro:06}").into()
        }
    })
}

/// Converts a `BIT(1)` value to a boolean, and a wider `BIT` value to an integer.
///
/// The server sends a `BIT` column as big-endian bytes. MariaDB gives an expression such as `MAX(flags)` the
/// same type, but sends it either as bytes or as decimal digits. A result can be digits only if it has the
/// `BINARY` flag.
fn bits(bytes: &[u8], width: u32, may_be_digits: bool) -> Result<Json, &'static str> {
    let fits = |value: &u64| u64::BITS - value.leading_zeros() <= width;
    let of_bytes = bytes.iter().try_fold(0_u64, |high, low| Some(high.checked_mul(256)? + u64::from(*low)));
    let of_digits = std::str::from_utf8(bytes)
        .ok()
        .filter(|_| may_be_digits && bytes.iter().all(u8::is_ascii_digit))
        .and_then(|digits| digits.parse::<u64>().ok())
        .filter(fits);
    let has_full_length = bytes.len() == width.div_ceil(8) as usize;
    let value = match (of_bytes.filter(fits), of_digits) {
        (Some(value), None) | (None, Some(value)) => value,
        (Some(_), Some(value)) if !has_full_length => value,
        _ => {
            return Err(
                "the server's value of this `BIT` expression is ambiguous; add `+ 0` to the expression",
            );
        }
    };
    Ok(if width == 1 { (value == 1).into() } else { value.into() })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn bits_are_booleans_or_integers() {
        assert_eq!(bits(&[1], 1, false), Ok(json!(true)));
        assert_eq!(bits(&[0], 1, true), Ok(json!(false)));
        assert_eq!(bits(&[1, 44], 12, false), Ok(json!(300)));
        assert_eq!(bits(b"1", 8, false), Ok(json!(49)));
        assert_eq!(bits(&[0xff; 8], 64, false), Ok(json!(u64::MAX)));
    }

    #[test]
    fn digits_of_an_expression_are_never_read_as_bytes() {
        assert_eq!(bits(b"1", 1, true), Ok(json!(true)));
        assert_eq!(bits(b"0", 1, true), Ok(json!(false)));
        assert_eq!(bits(b"49", 12, true), Ok(json!(49)));
        assert_eq!(bits(b"300", 32, true), Ok(json!(300)));
        bits(b"1", 8, true).unwrap_err();
    }
}
