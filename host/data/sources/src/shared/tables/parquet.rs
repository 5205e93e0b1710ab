//! Reads a Parquet file. Reads the columns that the manifest names, or by default all columns with plain,
//! non-nested values.

use std::fmt::Write as _;
use std::io::{Read as _, Write};
use std::sync::Arc;

use bytes::Bytes;
use inquisitor_substrate::table::Table;
use jiff::SignedDuration;
use jiff::civil::DateTime;
use parquet::basic::{ConvertedType, LogicalType, Repetition, TimeUnit};
use parquet::errors::ParquetError;
use parquet::file::reader::{ChunkReader, FileReader as _, Length, SerializedFileReader};
use parquet::record::Field;
use parquet::schema::types::{Type, TypePtr};
use serde_json::Value;

use crate::shared::subprocess::input::{self, From};
use crate::shared::subprocess::{Rows, number};

/// The number of significant digits that distinguishes all 16-bit floating-point numbers.
const HALF_DIGITS: usize = 5;
/// The maximum size of a decimal, in bytes. The widest decimal type that common writers produce has 32 bytes.
const MAX_DECIMAL_BYTES: usize = 128;
const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);

pub(crate) fn write(table: &Table, rows: &mut Rows<impl Write>) -> Result<(), String> {
    let reader = SerializedFileReader::new(Input).map_err(told)?;
    let schema = reader.metadata().file_metadata().schema();
    let fields: Vec<TypePtr> = match &table.columns {
        None => schema.get_fields().iter().filter(|field| obstacle(field).is_none()).cloned().collect(),
        Some(names) => names.iter().map(|name| column(schema, name)).collect::<Result<_, _>>()?,
    };
    if fields.is_empty() {
        return Err("the file has no plain columns".to_owned());
    }
    let kinds: Vec<Option<LogicalType>> =
        fields.iter().map(|field| field.get_basic_info().logical_type_ref().cloned()).collect();
    let wanted = Type::group_type_builder(schema.name()).with_fields(fields).build().map_err(told)?;
    for row in reader.get_row_iter(Some(wanted)).map_err(told)? {
        let row = row.map_err(told)?;
        rows.write(row.get_column_iter().zip(&kinds).map(|((name, field), kind)| {
            // Omit a binary value instead of failing, because the manifest did not ask for this column by
            // name.
            if matches!(field, Field::Bytes(_)) && table.columns.is_none() {
                return Ok((name.as_str(), Value::Null));
            }
            let value = cell(field, kind.as_ref()).map_err(|why| format!("column `{name}`: {why}"))?;
            Ok((name.as_str(), value))
        }))?;
    }
    Ok(())
}

fn column(schema: &Type, name: &str) -> Result<TypePtr, String> {
    let field = schema.get_fields().iter().find(|field| field.name() == name);
    match field {
        Some(field) => match obstacle(field) {
            None => Ok(Arc::clone(field)),
            Some(why) => Err(format!("the column `{name}` {why}")),
        },
        None => {
            let names: Vec<&str> = schema.get_fields().iter().map(|field| field.name()).collect();
            Err(format!("the file has no column `{name}`; it has {}", names.join(", ")))
        }
    }
}

/// Returns the reason that a column cannot be read, or `None` if it is readable.
fn obstacle(field: &Type) -> Option<&'static str> {
    let info = field.get_basic_info();
    if !field.is_primitive() || !info.has_repetition() || info.repetition() == Repetition::REPEATED {
        return Some("is nested; rows hold plain values only");
    }
    // The library accepts `INTERVAL` in a schema, but panics when it converts such a value. It can convert
    // every other type that it accepts.
    (info.converted_type() == ConvertedType::INTERVAL)
        .then_some("is an INTERVAL, which cannot be read; export it as a number of seconds")
}

fn cell(field: &Field, kind: Option<&LogicalType>) -> Result<Value, String> {
    let time = match field {
        Field::TimestampMillis(time) | Field::TimestampMicros(time) | Field::Long(time) => Some(*time),
        _ => None,
    };
    if let (Some(LogicalType::Timestamp(kind)), Some(time)) = (kind, time) {
        return Ok(moment(time, &kind.unit, kind.is_adjusted_to_u_t_c));
    }
    Ok(match field {
        Field::Null => Value::Null,
        Field::Bool(flag) => (*flag).into(),
        Field::Byte(integer) => (*integer).into(),
        Field::Short(integer) => (*integer).into(),
        Field::Int(integer) => (*integer).into(),
        Field::Long(integer) => (*integer).into(),
        Field::UByte(integer) => (*integer).into(),
        Field::UShort(integer) => (*integer).into(),
        Field::UInt(integer) => (*integer).into(),
        Field::ULong(integer) => (*integer).into(),
        // Convert through the decimal string, because widening an `f32` directly would turn 8.1 into
        // 8.100000381….
        Field::Float(real) => number(real.to_string().parse().unwrap_or(f64::from(*real))),
        Field::Double(real) => number(*real),
        Field::Str(text) => text.as_str().into(),
        // Older writers do not mark the time zone, and their times are in UTC.
        Field::TimestampMillis(time) => moment(*time, &TimeUnit::MILLIS, true),
        Field::TimestampMicros(time) => moment(*time, &TimeUnit::MICROS, true),
        Field::Float16(real) => {
            let wide = f64::from(*real);
            let mut decimals = (0..HALF_DIGITS).map(|places| format!("{wide:.places$e}"));
            let shortest = decimals.find(|decimal| decimal.parse().is_ok_and(|same| real.eq(&same)));
            number(shortest.and_then(|decimal| decimal.parse().ok()).unwrap_or(wide))
        }
        Field::Decimal(value) => decimal(value.data(), value.scale())?,
        Field::Date(days) => date(*days),
        Field::TimeMillis(_) | Field::TimeMicros(_) => field.to_string().into(),
        Field::Bytes(_) => return Err("holds bytes".to_owned()),
        Field::Group(_) | Field::ListInternal(_) | Field::MapInternal(_) => {
            return Err("is nested".to_owned());
        }
    })
}

/// Converts a decimal to an integer if it has no fraction and fits in `i64`, and otherwise to the nearest
/// floating-point number. `bytes` is the unscaled value in big-endian two's complement. `scale` is the number
/// of digits after the decimal point.
fn decimal(bytes: &[u8], scale: i32) -> Result<Value, String> {
    const BASE: u64 = 1_000_000_000;
    if bytes.len() > MAX_DECIMAL_BYTES {
        return Err("has a decimal of too many digits".to_owned());
    }
    let is_negative = bytes.first().is_some_and(|first| *first >= 0x80);
    // The magnitude in groups of nine digits, the lowest first.
    let mut groups = vec![0_u64];
    let mut multiply_and_add = |factor: u64, mut carry: u64| {
        for group in &mut groups {
            let sum = *group * factor + carry;
            (*group, carry) = (sum % BASE, sum / BASE);
        }
        if carry > 0 {
            groups.push(carry);
        }
    };
    for byte in bytes {
        multiply_and_add(256, u64::from(if is_negative { !*byte } else { *byte }));
    }
    multiply_and_add(1, u64::from(is_negative));
    let mut digits = String::from(if is_negative { "-" } else { "" });
    for group in groups.iter().rev() {
        // Writing to a string cannot fail.
        let _ = write!(digits, "{group:09}");
    }
    if let (0, Ok(integer)) = (scale, digits.parse::<i64>()) {
        return Ok(integer.into());
    }
    let _ = write!(digits, "e{}", -i64::from(scale));
    digits.parse::<f64>().map(number).map_err(|error| error.to_string())
}

/// A date as text. The library's own conversion panics on a date such as `infinity`.
fn date(days: i32) -> Value {
    let time = EPOCH.checked_add(SignedDuration::from_hours(i64::from(days) * 24));
    time.map_or_else(|_| out_of_range(days.into()), |time| time.date().to_string().into())
}

/// Returns the placeholder for a time outside the calendar's range. Like any text in a time column, it causes
/// an error only if an instrument reads that column.
fn out_of_range(count: i64) -> Value {
    format!("out of range ({count})").into()
}

/// Formats a time as text. If the time is not in UTC, the text has no `Z` suffix, and the manifest specifies
/// the time zone.
fn moment(time: i64, unit: &TimeUnit, is_utc: bool) -> Value {
    let since = match unit {
        TimeUnit::MILLIS => SignedDuration::from_millis(time),
        TimeUnit::MICROS => SignedDuration::from_micros(time),
        TimeUnit::NANOS => SignedDuration::from_nanos(time),
    };
    let zone = if is_utc { "Z" } else { "" };
    EPOCH.checked_add(since).map_or_else(|_| out_of_range(time), |time| format!("{time}{zone}").into())
}

struct Input;

impl Length for Input {
    fn len(&self) -> u64 {
        input::length()
    }
}

impl ChunkReader for Input {
    type T = From;

    fn get_read(&self, start: u64) -> Result<From, ParquetError> {
        Ok(From(start))
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes, ParquetError> {
        let mut bytes = Vec::new();
        From(start).take(length as u64).read_to_end(&mut bytes)?;
        if bytes.len() < length {
            return Err(ParquetError::EOF("the file ends before its content".to_owned()));
        }
        Ok(bytes.into())
    }
}

#[allow(clippy::needless_pass_by_value, reason = "errors are mapped with it")]
fn told(error: ParquetError) -> String {
    error.to_string()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn decimals_are_numbers() {
        let read = |whole: i128, scale| decimal(&whole.to_be_bytes(), scale).unwrap();
        assert_eq!(read(12_345, 2), json!(123.45));
        assert_eq!(read(-7, 4), json!(-0.0007));
        assert_eq!(read(0, 2), json!(0.0));
        assert_eq!(read(-1_000_000_000, 0), json!(-1_000_000_000));
        assert_eq!(read(i64::MAX.into(), 0), json!(i64::MAX));
        assert_eq!(read(i128::MIN, 0), json!(i128::MIN as f64));
        assert_eq!(decimal(&[0xff, 0x38], 1).unwrap(), json!(-20.0));
        assert_eq!(decimal(&[0xff; 32], 38).unwrap(), json!(-1e-38));
        decimal(&[1; MAX_DECIMAL_BYTES + 1], 0).unwrap_err();
    }

    #[test]
    fn a_short_float_is_its_shortest_decimal() {
        for field in [Field::Float(8.1), Field::Float16("8.1".parse().unwrap())] {
            assert_eq!(cell(&field, None).unwrap(), json!(8.1));
        }
    }

    #[test]
    fn times_beyond_the_calendar_are_text() {
        assert_eq!(date(-1), "1969-12-31");
        assert_eq!(date(i32::MAX), "out of range (2147483647)");
        assert_eq!(moment(1500, &TimeUnit::MILLIS, true), "1970-01-01T00:00:01.5Z");
        assert_eq!(moment(0, &TimeUnit::NANOS, false), "1970-01-01T00:00:00");
        assert_eq!(moment(i64::MAX, &TimeUnit::MICROS, true), "out of range (9223372036854775807)");
    }
}
