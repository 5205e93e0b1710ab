//! Gives each column its role. A name suggests a role, and the column's values overrule the name.

use inquisitor_columns::quantity_in;

use super::names;
use super::sample::Sample;
use crate::batch::ColumnType;
use crate::file::dialect::{Column, Numbers};
use crate::file::value::Value;
use crate::movement::Movement;
use crate::roles::{Role, Sampled, find_extremes, names_other_quantity};

/// Units that are understood, although no limit can be converted to them: relative units, and things that are counted.
const OTHER_UNITS: [&str; 7] = ["a.u.", "r.u.", "counts", "events", "movements", "pulses", "steps"];

/// What is known about the columns.
pub(super) struct Evidence<'a> {
    pub(super) sample: &'a Sample,
    pub(super) columns: &'a [Column],
    /// The number of leading columns that hold settings.
    pub(super) columns_beside: usize,
    pub(super) numbers: &'a Numbers,
    /// The columns that hold only 0 and 1 in the whole file.
    pub(super) flags: &'a [usize],
}

impl Evidence<'_> {
    /// Returns the name and the role of each column. `captions` replace the names of some columns.
    pub(super) fn roles(
        &self,
        captions: &[(String, String)],
        is_time: impl Fn(usize) -> bool,
    ) -> Vec<(String, Role)> {
        let mut all = Vec::new();
        for (column, Column { info, .. }) in self.columns.iter().enumerate() {
            let caption = captions.iter().find(|(name, _)| *name == info.name);
            let caption = caption.map_or(&info.name, |(_, caption)| caption);
            let mut sampled = Sampled { info, caption, role: Role::Label, values: Vec::new() };
            if is_time(column) {
                sampled.role = Role::Time;
            } else if column >= self.columns_beside
                && matches!(info.kind, ColumnType::Number | ColumnType::Integer)
            {
                sampled.values = self.values(column);
                sampled.role = self.role(column, caption, Movement::of(&sampled.values));
            }
            all.push(sampled);
        }
        find_extremes(&mut all);
        all.into_iter().map(|column| (column.info.name.clone(), column.role)).collect()
    }

    fn values(&self, column: usize) -> Vec<f64> {
        let value = |text| match self.numbers.value(text) {
            Value::Number(number, _) => number,
            _ => f64::NAN,
        };
        match self.sample.late_cells(column) {
            [] => self.sample.rows.iter().map(|row| value(row.trimmed(column))).collect(),
            late => late.iter().map(|text| value(text.as_slice())).collect(),
        }
    }

    fn role(&self, column: usize, caption: &str, movement: Movement) -> Role {
        let Column { info, unit_column, .. } = &self.columns[column];
        let has_unit = info.unit.is_some() || unit_column.is_some();
        let by_name = Role::of_numbers(caption, info.unit.is_some());
        let is_overruled = match (&by_name, movement) {
            (Role::Limit | Role::Label, Movement::Measurement) | (Role::Label, Movement::Steady) => true,
            (Role::Other, Movement::Measurement) => !names_other_quantity(caption),
            _ => false,
        };
        let role = match by_name {
            _ if !is_overruled => by_name,
            _ if has_unit || quantity_in(caption).is_some() => Role::Measurement,
            _ => Role::Unknown,
        };
        let is_whole = info.kind == ColumnType::Integer;
        let is_label = !has_unit
            && is_whole
            && (movement == Movement::Counts || self.flags.contains(&column) || self.has_row_names(column));
        match role {
            Role::Measurement | Role::Unknown if is_label => Role::Label,
            Role::Unknown if self.states_other_unit(caption) => Role::Other,
            role => role,
        }
    }

    fn states_other_unit(&self, caption: &str) -> bool {
        // A file that writes the scale of its temperatures means an angle by bare degrees.
        let mut units = self.columns.iter().filter_map(|column| column.info.unit.as_deref());
        let has_scale = units.any(inquisitor_units::is_temperature);
        names::bracketed(caption).any(|text| {
            OTHER_UNITS.contains(&text.to_lowercase().as_str())
                || (has_scale && matches!(text, "degrees" | "°"))
        })
    }

    /// Returns whether this is the first column, and the only one without a name. R and pandas write the numbers of rows
    /// so, also if they have filtered or sorted the rows.
    fn has_row_names(&self, column: usize) -> bool {
        let is_unnamed = |at: usize| self.columns[at].info.name == format!("column {}", at + 1);
        column == 0 && self.columns.len() > 1 && is_unnamed(0) && !(1..self.columns.len()).any(is_unnamed)
    }
}
