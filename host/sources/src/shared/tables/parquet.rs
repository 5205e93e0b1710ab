//! A Parquet file: its plain columns, or those that the manifest names.

use std::io::{Read as _, Write};
use std::sync::Arc;

use bytes::Bytes;
use inquisitor_substrate::table::Table;
use jiff::{SignedDuration, Timestamp};
use parquet::basic::{LogicalType, TimeUnit};
use parquet::errors::ParquetError;
use parquet::file::reader::{ChunkReader, FileReader as _, Length, SerializedFileReader};
use parquet::record::Field;
use parquet::schema::types::{Type, TypePtr};
use serde_json::Value;

use crate::shared::subprocess::input::{self, From};
use crate::shared::subprocess::{Rows, number};

pub(crate) fn write(table: &Table, rows: &mut Rows<impl Write>) -> Result<(), String> {
    let reader = SerializedFileReader::new(Input).map_err(told)?;
    let schema = reader.metadata().file_metadata().schema();
    let fields: Vec<TypePtr> = match &table.columns {
        None => schema.get_fields().iter().filter(|field| field.is_primitive()).cloned().collect(),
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
            // Nobody asked for this column, so its bytes are left out.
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
        Some(field) if field.is_primitive() => Ok(Arc::clone(field)),
        Some(_) => Err(format!("the column `{name}` is nested; rows hold plain values only")),
        None => {
            let names: Vec<&str> = schema.get_fields().iter().map(|field| field.name()).collect();
            Err(format!("the file has no column `{name}`; it has {}", names.join(", ")))
        }
    }
}

fn cell(field: &Field, kind: Option<&LogicalType>) -> Result<Value, String> {
    let time = match field {
        Field::TimestampMillis(time) | Field::TimestampMicros(time) | Field::Long(time) => Some(*time),
        _ => None,
    };
    if let (Some(LogicalType::Timestamp(kind)), Some(time)) = (kind, time) {
        return moment(time, &kind.unit, kind.is_adjusted_to_u_t_c);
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
        // Converted by its digits, so that 8.1 stays 8.1.
        Field::Float(real) => number(real.to_string().parse().unwrap_or(f64::from(*real))),
        Field::Double(real) => number(*real),
        Field::Str(text) => text.as_str().into(),
        // Older writers mark no zone, and mean UTC.
        Field::TimestampMillis(time) => moment(*time, &TimeUnit::MILLIS, true)?,
        Field::TimestampMicros(time) => moment(*time, &TimeUnit::MICROS, true)?,
        Field::Float16(real) => number(f64::from(*real)),
        Field::Decimal(decimal) => decimal_text(decimal.data(), decimal.scale())?.into(),
        Field::Date(_) | Field::TimeMillis(_) | Field::TimeMicros(_) => field.to_string().into(),
        Field::Bytes(_) => return Err("holds bytes".to_owned()),
        Field::Group(_) | Field::ListInternal(_) | Field::MapInternal(_) => {
            return Err("is nested".to_owned());
        }
    })
}

/// A decimal as text. `bytes` is a whole number in two's complement, the highest byte first, with `scale` digits behind
/// the point.
fn decimal_text(bytes: &[u8], scale: i32) -> Result<String, String> {
    let sign = if bytes.first().is_some_and(|first| *first >= 0x80) { 0xff } else { 0 };
    let mut whole = [sign; size_of::<i128>()];
    let place = whole.len().checked_sub(bytes.len()).ok_or("has a decimal of too many digits")?;
    whole[place..].copy_from_slice(bytes);
    let number = i128::from_be_bytes(whole);
    let behind = usize::try_from(scale).map_err(|_| "has a decimal of a negative scale")?;
    let digits = format!("{:0width$}", number.unsigned_abs(), width = behind + 1);
    let (before, behind) = digits.split_at(digits.len() - behind);
    let sign = if number < 0 { "-" } else { "" };
    Ok(if behind.is_empty() { format!("{sign}{before}") } else { format!("{sign}{before}.{behind}") })
}

/// A time as text. Without a `Z` if it is local time: the manifest then says of which zone.
fn moment(time: i64, unit: &TimeUnit, is_utc: bool) -> Result<Value, String> {
    let since = match unit {
        TimeUnit::MILLIS => SignedDuration::from_millis(time),
        TimeUnit::MICROS => SignedDuration::from_micros(time),
        TimeUnit::NANOS => SignedDuration::from_nanos(time),
    };
    let text = Timestamp::UNIX_EPOCH.checked_add(since).map_err(|error| error.to_string())?.to_string();
    Ok(if is_utc { text.into() } else { text.trim_end_matches('Z').into() })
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
    use super::*;

    #[test]
    fn decimals_keep_their_digits() {
        let text = |number: i64, scale| decimal_text(&number.to_be_bytes(), scale).unwrap();
        assert_eq!(text(12_345, 2), "123.45");
        assert_eq!(text(-7, 4), "-0.0007");
        assert_eq!(text(1234, 4), "0.1234");
        assert_eq!(text(50, 0), "50");
        assert_eq!(decimal_text(&[0xff, 0x38], 1).unwrap(), "-20.0");
        decimal_text(&[1; 17], 0).unwrap_err();
    }
}
