//! Works out what would become of each column of a file.

use inquisitor_substrate::batch::ColumnInfo;
use inquisitor_substrate::guess::Guess;
use inquisitor_substrate::hints::StatedUnit;
use inquisitor_substrate::layout::{ColumnUse, LayoutColumn};

use crate::asked::Asked;
use crate::columns::{Selection, unit_of};
use crate::export::Export;
use crate::options::Options;

/// What would become of each column of a file.
pub(super) struct Draft<'e> {
    pub(super) export: &'e Export,
    pub(super) is_alone: bool,
    /// One entry for each column of the file.
    pub(super) columns: Vec<DraftColumn<'e>>,
    /// Whether the layout or the options name the readings of each quantity.
    names_readings: bool,
}

pub(super) struct DraftColumn<'e> {
    pub(super) info: &'e ColumnInfo,
    /// What a layout would say. The role `other` stands for no decision.
    pub(super) entry: LayoutColumn,
    /// Whether this check judges the column. A layout may also have readings of other quantities.
    pub(super) is_judged: bool,
    /// Whether the column is left out, although nothing says what it holds.
    pub(super) is_unknown: bool,
}

impl<'e> Draft<'e> {
    pub(super) fn of(export: &'e Export, all: &[Asked<'_>], options: &Options, is_alone: bool) -> Self {
        let columns = export.columns(options);
        let layout = export.description.layout.as_ref().map(|applied| &applied.layout);
        let mut draft = Self { export, is_alone, columns: Vec::new(), names_readings: true };
        for info in &export.columns {
            let mut entry = with_role(&info.name, ColumnUse::Other);
            let earlier = layout.and_then(|layout| layout.column(&info.name));
            if export.description.time_column.as_ref() == Some(&info.name) {
                entry.role = ColumnUse::Time;
            } else if let Some(own) = earlier.filter(|own| own.role != ColumnUse::Time) {
                entry = LayoutColumn { name: info.name.clone(), ..own.clone() };
            }
            if !columns.used.contains(&info) {
                leave_out(&mut entry, quantity_of_all(all, info));
            }
            draft.columns.push(DraftColumn { info, entry, is_judged: false, is_unknown: false });
        }
        for asked in all {
            let Selection { readings, unknown, is_given } = columns.select(asked);
            draft.names_readings &= unknown.is_empty() && (is_given || readings.is_empty());
            let judged = Vec::from_iter(
                readings.iter().flat_map(|main| [vec![*main], columns.extremes(main)].concat()),
            );
            // An option that names one probe leaves out the others.
            let Selection { readings: passed_over, unknown: passed_over_unknown, .. } = columns.detect(asked);
            let may_hold = |info: &ColumnInfo| {
                let mut candidates = passed_over.iter().chain(&passed_over_unknown);
                candidates.any(|main| *main == info || columns.extremes(main).contains(&info))
            };
            for position in 0..draft.columns.len() {
                let column = &mut draft.columns[position];
                let info = column.info;
                if judged.contains(&info) {
                    draft.judge(position, asked, options);
                } else if may_hold(info) && !column.is_judged && !column.is_of_other_quantity(asked) {
                    column.is_unknown = unknown.contains(&info);
                    leave_out(&mut column.entry, quantity_of_all(all, info));
                }
            }
        }
        draft
    }

    fn judge(&mut self, position: usize, asked: &Asked<'_>, options: &Options) {
        let export = self.export;
        let column = &mut self.columns[position];
        let ColumnInfo { name, unit, .. } = column.info;
        let stated = export.description.hints.stated_units.get(name);
        let is_assumed = stated != Some(&StatedUnit::InEachRow) && export.unknown_unit(name, asked).is_none();
        let assumed = asked.unit.filter(|_| is_assumed).map(str::to_owned);
        let given = export.given_unit(unit.is_some(), asked, options, self.is_alone);
        let is_guess = |guess: &Guess| matches!(guess, Guess::Unit { column } if column == name);
        // A unit that this file states says nothing about a later file that states none.
        let is_users = given.is_some()
            || unit.is_none()
            || export.has_confirmed_unit(name)
            || export.description.guesses.iter().any(is_guess);
        let unit = given.or(unit.clone()).or(assumed);
        column.is_judged = true;
        column.is_unknown = false;
        column.entry.role = ColumnUse::Reading;
        column.entry.quantity = Some(asked.quantity_of_column(name, unit.as_deref()).to_owned());
        if is_users {
            set_unit(&mut column.entry, unit, stated);
        }
    }

    /// Returns whether a layout has settled everything that the user would be shown.
    pub(super) fn is_confirmed(&self) -> bool {
        let Some(applied) = &self.export.description.layout else { return false };
        // The user has answered a question that the next export would raise again.
        let has_new_order = self.export.given.contains_key("date_order")
            && !applied.layout.parameters.contains_key("date_order");
        self.names_readings && !has_new_order
    }
}

impl DraftColumn<'_> {
    /// Returns whether the layout lists the column as a reading for other limits.
    fn is_of_other_quantity(&self, asked: &Asked<'_>) -> bool {
        let quantity = asked.quantity_of_column(&self.info.name, unit_of(self.info));
        self.entry.role == ColumnUse::Reading
            && self.entry.quantity.as_ref().is_some_and(|own| own != quantity)
    }
}

/// Returns an entry that has only a role.
pub(super) fn with_role(name: &str, role: ColumnUse) -> LayoutColumn {
    LayoutColumn { name: name.to_owned(), role, quantity: None, unit: None, instead_of: None }
}

/// Returns the quantity for which a check leaves a column out, or `None` if it checks several.
pub(super) fn quantity_of_all(all: &[Asked<'_>], info: &ColumnInfo) -> Option<&'static str> {
    match all {
        [only] => Some(only.quantity_of_column(&info.name, unit_of(info))),
        _ => None,
    }
}

/// Leaves a column out for one quantity. A column that was left out for another one too is left out for all.
pub(super) fn leave_out(entry: &mut LayoutColumn, quantity: Option<&str>) {
    let is_for_all = entry.role == ColumnUse::Ignored && entry.quantity.as_deref() != quantity;
    *entry = with_role(&entry.name, ColumnUse::Ignored);
    if !is_for_all {
        entry.quantity = quantity.map(str::to_owned);
    }
}

pub(super) fn set_unit(entry: &mut LayoutColumn, unit: Option<String>, stated: Option<&StatedUnit>) {
    entry.instead_of = match stated {
        Some(StatedUnit::Known(text) | StatedUnit::Unknown(text))
            if unit.as_ref().is_some_and(|unit| unit != text) =>
        {
            Some(text.clone())
        }
        _ => None,
    };
    entry.unit = unit;
}
