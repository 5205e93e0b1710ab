//! Follows the rows that a replay reads.

use std::collections::{BTreeMap, HashMap};

use inquisitor_net::conversation::Data;
use inquisitor_substrate::batch::{ColumnInfo, ColumnType, Scalar, Selection};
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use wasmtime::component::Resource;

use super::host_call::{Handle, HostCall};
use crate::world_v1::bindings::inquisitor::instrument::substrate::{self, ColumnValues, SubstrateError};

/// What a call has seen of its data source.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RecordedRows {
    /// The columns that the plugin has learnt of.
    pub columns: Vec<ColumnInfo>,
    /// Each selection that the plugin has opened.
    pub reads: Vec<RowsRead>,
}

/// A selection, and the rows that the plugin has read of it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RowsRead {
    /// The selected columns.
    pub columns: Vec<String>,
    /// The value that the rows have in each of these columns.
    #[serde(rename = "where", skip_serializing_if = "BTreeMap::is_empty")]
    pub conditions: BTreeMap<String, Value>,
    /// The number of the first row.
    pub from_row: u64,
    /// The cells of each row, in the order of `columns`.
    pub rows: Vec<Vec<Value>>,
}

impl RowsRead {
    /// Describes a selection, without rows. A selection that names no column has all that are `known`.
    pub fn of(selection: Selection, known: &[ColumnInfo]) -> Self {
        let mut columns = selection.columns;
        if columns.is_empty() {
            columns.extend(known.iter().map(|column| column.name.clone()));
        }
        let mut conditions = BTreeMap::new();
        for (name, scalar) in selection.where_equal {
            let value = match scalar {
                Scalar::Number(number) => json!(number),
                Scalar::Integer(integer) => json!(integer),
                Scalar::Text(text) => json!(text),
                Scalar::Boolean(boolean) => json!(boolean),
                Scalar::Bytes(bytes) => json!(Data(bytes)),
            };
            conditions.insert(name, value);
        }
        Self { columns, conditions, from_row: selection.from_row, rows: Vec::new() }
    }
}

/// The number of selections that are followed in one call. The plugin chooses their number and their size.
const MAX_READS: usize = 16;

#[derive(Default)]
pub(super) struct Readers {
    pub(super) recorded: Option<RecordedRows>,
    /// For each reader, its position in [`RecordedRows::reads`].
    positions: HashMap<Handle, usize>,
}

impl Readers {
    /// Returns `None` if the call is about something else.
    pub(super) fn see(&mut self, call: HostCall<'_>) -> Option<()> {
        match call.name {
            "columns" => {
                let columns = call.success::<Vec<substrate::ColumnInfo>, SubstrateError>()?;
                self.recorded.get_or_insert_default().columns = columns.iter().map(column_info).collect();
            }
            "open" if self.positions.len() < MAX_READS => {
                let (selection,) = call.arguments::<(substrate::Selection,)>()?;
                let reader = call.success::<Resource<substrate::Rows>, SubstrateError>()?;
                let recorded = self.recorded.get_or_insert_default();
                self.positions.insert(reader.rep(), recorded.reads.len());
                recorded.reads.push(RowsRead::of(selection.clone().into(), &recorded.columns));
            }
            "next" => {
                let (reader, _) = call.this_and::<substrate::Rows, u32>()?;
                let batch = call.success::<Option<substrate::Batch>, SubstrateError>()?.as_ref()?;
                let RecordedRows { columns, reads } = self.recorded.as_mut()?;
                let read = reads.get_mut(*self.positions.get(&reader)?)?;
                for (name, column) in read.columns.iter().zip(&batch.columns) {
                    if columns.iter().all(|known| known.name != *name) {
                        columns.push(ColumnInfo {
                            name: name.clone(),
                            kind: kind_of(&column.values),
                            unit: None,
                        });
                    }
                }
                if batch.columns.is_empty() {
                    return None;
                }
                for row in 0..batch.rows as usize {
                    read.rows
                        .push(batch.columns.iter().map(|column| cell(column, row)).collect::<Option<_>>()?);
                }
            }
            _ => return None,
        }
        Some(())
    }
}

fn column_info(info: &substrate::ColumnInfo) -> ColumnInfo {
    let kind = match info.type_ {
        substrate::ColumnType::Number => ColumnType::Number,
        substrate::ColumnType::Integer => ColumnType::Integer,
        substrate::ColumnType::Text => ColumnType::Text,
        substrate::ColumnType::Boolean => ColumnType::Boolean,
        substrate::ColumnType::Bytes => ColumnType::Bytes,
        substrate::ColumnType::Timestamp => ColumnType::Timestamp,
    };
    ColumnInfo { name: info.name.clone(), kind, unit: info.unit.clone() }
}

fn kind_of(values: &ColumnValues) -> ColumnType {
    match values {
        ColumnValues::Number(_) => ColumnType::Number,
        ColumnValues::Integer(_) => ColumnType::Integer,
        ColumnValues::Text(_) => ColumnType::Text,
        ColumnValues::Boolean(_) => ColumnType::Boolean,
        ColumnValues::Bytes(_) => ColumnType::Bytes,
        ColumnValues::Timestamp(_) => ColumnType::Timestamp,
    }
}

/// Returns `None` if the column is too short, as in a damaged tape.
fn cell(column: &substrate::Column, row: usize) -> Option<Value> {
    if let Some(present) = &column.present
        && present.get(row / 8)? & (1 << (row % 8)) == 0
    {
        return Some(Value::Null);
    }
    Some(match &column.values {
        ColumnValues::Number(values) => match values.get(row)? {
            number if number.is_finite() => json!(number),
            // JSON has no such numbers.
            number => json!(number.to_string()),
        },
        ColumnValues::Integer(values) => json!(values.get(row)?),
        // A label that is the same in all rows has one text.
        ColumnValues::Text(values) if values.len() == 1 => json!(values[0]),
        ColumnValues::Text(values) => json!(values.get(row)?),
        ColumnValues::Boolean(values) => json!(values.get(row)?),
        ColumnValues::Bytes(values) => json!(Data(values.get(row)?.clone())),
        ColumnValues::Timestamp(values) => {
            json!(Timestamp::from_nanos(*values.get(row)?).to_jiff().to_string())
        }
    })
}

#[test]
fn a_constant_label_is_recorded_in_each_row() {
    let label = substrate::Column { values: ColumnValues::Text(vec!["OK".to_owned()]), present: None };
    assert_eq!(cell(&label, 2), Some(json!("OK")));
}
