//! Applies what a layout says about the columns.

use serde_json::Value as Json;

use super::{Table, is_numeric};
use crate::batch::ColumnType;
use crate::description::Description;
use crate::file::detect::units;
use crate::file::options::LayoutChoice;
use crate::file::time::written::DateOrder;
use crate::hints::StatedUnit;
use crate::layout::{Applied, ColumnUse};
use crate::units::ucum_of;

impl Table<'_> {
    /// Declares the layout's time column, and keeps its ignored columns out of the search for times. The `types`
    /// parameter takes precedence.
    pub(super) fn declare_roles(&mut self, applied: &mut Applied) {
        let has_given_time = self.options.types.iter().any(|(_, kind)| *kind == ColumnType::Timestamp);
        for column in self.columns.iter_mut().filter(|column| !column.is_declared) {
            let (kind, name) = match applied.layout.column(&column.info.name).map(|own| own.role) {
                Some(ColumnUse::Time) if !has_given_time => (ColumnType::Timestamp, "timestamp"),
                Some(ColumnUse::Ignored) if is_numeric(column) => (ColumnType::Number, "number"),
                Some(ColumnUse::Ignored) => (ColumnType::Text, "text"),
                _ => continue,
            };
            column.info.kind = kind;
            column.is_declared = true;
            applied.parameters.entry("types").or_insert(Json::Null)[&column.info.name] = name.into();
        }
    }

    /// Notes what the file itself states as the unit of each column.
    pub(super) fn note_stated_units(&mut self) {
        let names = Vec::from_iter(self.columns.iter().map(|column| column.info.name.as_str()));
        for (position, column) in self.columns.iter().enumerate() {
            let name = &column.info.name;
            let known = column.info.unit.as_ref().or(self.hints.units.get(name)).cloned();
            let unknown =
                units::strange(position, &names, self.layout).or(self.hints.unknown_units.get(name).cloned());
            let stated = match (known, unknown) {
                _ if column.unit_column.is_some() => StatedUnit::InEachRow,
                (Some(code), _) => StatedUnit::Known(code),
                (None, Some(text)) => StatedUnit::Unknown(text),
                (None, None) => continue,
            };
            self.hints.stated_units.insert(name.clone(), stated);
        }
    }

    /// Gives the columns their units from the layout. A file that states another unit than the layout expects comes from
    /// a logger that was set differently, so its own unit stays.
    pub(super) fn declare_layout_units(&mut self, description: &mut Description) {
        let Some(applied) = &mut description.layout else { return };
        for column in &mut self.columns {
            let name = &column.info.name;
            let Some(own) = applied.layout.column(name) else { continue };
            let Some(unit) = own.unit.as_deref().and_then(ucum_of) else { continue };
            match self.hints.stated_units.get(name) {
                Some(StatedUnit::Known(stated)) if *stated == unit => {}
                Some(StatedUnit::Known(stated) | StatedUnit::Unknown(stated))
                    if own.instead_of.as_ref() == Some(stated) =>
                {
                    description.given_units.push(name.clone());
                }
                Some(_) => continue,
                None => description.given_units.push(name.clone()),
            }
            applied.units.push(name.clone());
            column.info.unit = Some(unit);
        }
    }

    /// Turns the ignored numbers of a manifest's layout into text, so that no instrument takes them for its readings.
    pub(super) fn hide_ignored(&mut self) {
        let LayoutChoice::Required(layout) = &self.options.layouts else { return };
        for column in &mut self.columns {
            if layout.column(&column.info.name).is_some_and(|own| own.role == ColumnUse::Ignored) {
                column.info.kind = ColumnType::Text;
                column.info.unit = None;
            }
        }
    }
}

/// Returns the order that a layout gives to dates which do not show their own.
pub(super) fn date_order(description: &Description) -> Option<DateOrder> {
    let name = description.layout.as_ref()?.layout.parameters.get("date_order")?.as_str()?;
    DateOrder::ALL.into_iter().find(|order| order.name() == name)
}
