//! Writes down how a file would be read, as a layout.

use inquisitor_columns::Unit;
use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::batch::ColumnInfo;
use inquisitor_substrate::hints::StatedUnit;
use inquisitor_substrate::layout::{self, ColumnUse, FileLayout, LayoutColumn, Layouts, Signature};
use inquisitor_substrate::parameters::only;

use super::{Change, ShownColumn};
use crate::asked::Asked;
use crate::columns::Selection;
use crate::export::Export;
use crate::options::Options;

/// A number with at least this many digits in a header is a serial number, which differs between loggers of one kind.
const SERIAL_DIGITS: usize = 6;
/// The longest name that is made up for a layout.
const MAX_NAME: usize = 40;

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
    pub(super) entry: LayoutColumn,
    /// Whether this check judges the column. A layout may also have readings of other quantities.
    pub(super) is_judged: bool,
    /// Whether the column is left out, although nothing says what it holds.
    pub(super) is_unknown: bool,
}

impl<'e> Draft<'e> {
    pub(super) fn of(export: &'e Export, all: &[Asked<'_>], options: &Options, is_alone: bool) -> Self {
        let columns = export.columns(options);
        let mut draft = Self { export, is_alone, columns: Vec::new(), names_readings: true };
        for info in &export.columns {
            let mut entry = LayoutColumn {
                name: pattern(&info.name),
                role: ColumnUse::Other,
                quantity: None,
                unit: None,
                instead_of: None,
            };
            if export.description.time_column.as_ref() == Some(&info.name) {
                entry.role = ColumnUse::Time;
            } else if !columns.used.contains(&info) {
                entry.role = ColumnUse::Ignored;
            } else if let Some(own) = columns.in_layout(info).filter(|own| own.role == ColumnUse::Reading) {
                entry = LayoutColumn { name: entry.name, ..own.clone() };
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
                let DraftColumn { info, is_judged, .. } = draft.columns[position];
                if judged.contains(&info) {
                    draft.judge(position, asked, options);
                } else if may_hold(info) && !is_judged {
                    draft.columns[position].leave_out(unknown.contains(&info));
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
        let unit =
            export.given_unit(unit.is_some(), asked, options, self.is_alone).or(unit.clone()).or(assumed);
        column.is_judged = true;
        column.is_unknown = false;
        column.entry.role = ColumnUse::Reading;
        column.entry.quantity = Some(asked.quantity_of_column(name, unit.as_deref()).to_owned());
        set_unit(&mut column.entry, unit, stated);
    }

    /// Returns whether a layout has settled everything that the user would be shown.
    pub(super) fn is_confirmed(&self) -> bool {
        let Some(applied) = &self.export.description.layout else { return false };
        // The user has answered a question that the next export would raise again.
        let has_new_order = self.export.given.contains_key("date_order")
            && !applied.layout.parameters.contains_key("date_order");
        self.names_readings && !has_new_order
    }

    /// Returns the layout, with a name that none of the `taken` layouts has, unless it replaces that layout. Returns
    /// `None` if the file has nothing by which it could be recognized.
    pub(super) fn layout(&self, taken: &Layouts) -> Option<FileLayout> {
        let description = &self.export.description;
        let earlier = description.layout.as_ref().map(|applied| &applied.layout);
        let mut layout = FileLayout {
            parameters: self.parameters(),
            contains: earlier.map(|earlier| earlier.contains.clone()).unwrap_or_default(),
            columns: self.columns.iter().map(|column| column.entry.clone()).collect(),
            ..FileLayout::default()
        };
        match (layout.parameters.get("blocks"), description.hints.signature.as_ref()?) {
            (Some(keys), _) if layout.contains.is_empty() => {
                layout.contains.push(format!("*{}:*", keys[0].as_str()?));
            }
            (Some(_), _) => {}
            (None, Signature::Header(line)) => {
                layout.header = Some(pattern(line));
                // The header shows where the table begins, however long the preamble is.
                layout.parameters.remove("skip_rows");
            }
            (None, Signature::Rows(kinds)) => {
                layout.rows = Some(kinds.clone());
                layout.parameters.extend(only(&description.parameters, &["delimiter"]));
            }
        }
        match earlier.filter(|earlier| are_of_one_kind(earlier, &layout)) {
            Some(earlier) => {
                layout.name.clone_from(&earlier.name);
                layout.description.clone_from(&earlier.description);
            }
            None => layout.name = self.new_name(taken),
        }
        Some(layout)
    }

    fn parameters(&self) -> Parameters {
        let description = &self.export.description;
        let mut parameters = only(&self.export.given, &layout::PARAMETERS);
        // Loggers of one kind may stand in different zones.
        parameters.remove("time_zone");
        parameters.extend(only(&description.parameters, &["date_order"]));
        if let Some(applied) = &description.layout {
            for (name, value) in &applied.layout.parameters {
                parameters.entry(name).or_insert_with(|| value.clone());
            }
        }
        if parameters.contains_key("timestamp_format") {
            parameters.remove("date_order");
        }
        parameters
    }

    /// Makes a name from the logger's model, or else from the letters in the file's name.
    fn new_name(&self, taken: &Layouts) -> String {
        let stem = self.export.input.names()[2].replace(|letter: char| letter.is_ascii_digit(), " ");
        let text = self.export.description.logger.model.as_ref().unwrap_or(&stem).to_ascii_lowercase();
        let words =
            text.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
        let mut base = Vec::from_iter(words).join("-");
        base.truncate(MAX_NAME);
        if layout::check_name(&base).is_err() {
            "logger".clone_into(&mut base);
        }
        let mut name = base.clone();
        let mut number = 1;
        while taken.named(&name).is_some() {
            number += 1;
            name = format!("{base}-{number}");
        }
        name
    }
}

impl DraftColumn<'_> {
    fn leave_out(&mut self, is_unknown: bool) {
        self.is_unknown = is_unknown;
        leave(&mut self.entry, ColumnUse::Ignored);
    }
}

/// Gives a column a role other than that of a reading.
fn leave(entry: &mut LayoutColumn, role: ColumnUse) {
    entry.role = role;
    entry.quantity = None;
    entry.unit = None;
    entry.instead_of = None;
}

fn set_unit(entry: &mut LayoutColumn, unit: Option<String>, stated: Option<&StatedUnit>) {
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

/// Applies a user's change to the layout of a proposal.
pub(super) fn apply(change: &Change, layout: &mut FileLayout, shown: &[ShownColumn], all: &[Asked<'_>]) {
    let Some(column) = shown.get(change.column) else { return };
    if change.role == ColumnUse::Time {
        for earlier in layout.columns.iter_mut().filter(|entry| entry.role == ColumnUse::Time) {
            earlier.role = ColumnUse::Other;
        }
    }
    let entry = &mut layout.columns[change.column];
    if change.role != ColumnUse::Reading {
        leave(entry, change.role);
        return;
    }
    entry.role = ColumnUse::Reading;
    if let Some(unit) = &change.unit {
        set_unit(entry, Some(unit.code.clone()), column.stated.as_ref());
    }
    let unit = entry.unit.as_deref().or(column.code.as_deref());
    let asked = all.iter().find(|asked| asked.compare(unit) != Unit::Differs).unwrap_or(&all[0]);
    entry.quantity = Some(asked.quantity_of_column(&column.name, unit).to_owned());
}

/// Returns whether two layouts recognize the same files.
pub(super) fn are_of_one_kind(one: &FileLayout, other: &FileLayout) -> bool {
    let delimiter =
        |layout: &FileLayout| layout.rows.as_ref().and(layout.parameters.get("delimiter").cloned());
    one.header == other.header
        && one.rows == other.rows
        && one.contains == other.contains
        && delimiter(one) == delimiter(other)
}

/// Turns a header or a name into a pattern that also matches other loggers of the same kind.
fn pattern(text: &str) -> String {
    let letters: Vec<char> = text.replace("${", "?{").chars().collect();
    let mut pattern = String::new();
    for run in letters.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()) {
        if run[0].is_ascii_digit() && run.len() >= SERIAL_DIGITS {
            pattern.push('*');
        } else {
            pattern.extend(run);
        }
    }
    pattern
}
