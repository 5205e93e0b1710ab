//! What a finished file says about itself beyond what the reader applies.
//!
//! `inquisitor check` writes these hints into its manifest, or asks about them. The reader applies none by itself, because
//! the units and types of a released manifest's columns must not change.

use std::collections::BTreeMap;

use crate::layout::Signature;

/// The hints of one file.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Hints {
    /// The UCUM code for each column whose unit is written by name, after the column's name or in a setting.
    pub units: BTreeMap<String, String>,
    /// For each other column, a word that stands in the place of its unit.
    pub unknown_units: BTreeMap<String, String>,
    /// What the file itself states as the unit of a column, whatever the parameters or a layout say.
    pub stated_units: BTreeMap<String, StatedUnit>,
    /// For each column whose name occurs several times in the header, that name.
    pub namesakes: BTreeMap<String, String>,
    /// What a layout can recognize the file by.
    pub signature: Option<Signature>,
    /// A column that counts time, if the rows have no other times.
    pub elapsed: Option<String>,
    /// The first lines of numbers that are no rows, each with its number, if most such lines are none.
    pub unexplained: Vec<(u64, String)>,
    /// The `skip_rows` of another table, which is treated as a part of the preamble.
    pub earlier_table: Option<u64>,
    /// The first name in the rows that is no column, because there are too many.
    pub left_out: Option<String>,
}

/// What a file states as the unit of a column.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StatedUnit {
    /// A unit with this UCUM code.
    Known(String),
    /// A text that stands in the place of a unit, and is not understood.
    Unknown(String),
    /// Another column has the unit of each row.
    InEachRow,
}
