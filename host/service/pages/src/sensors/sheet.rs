//! Reads a CSV file that lists sensors. Each column is named after a field of the form for one sensor.

use inquisitor_access::error::shortened;
use inquisitor_model::format::date;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_substrate::file::list::{self, DateReader};

use super::presets;
use super::value::Picked;
use crate::form::Form;

#[rustfmt::skip]
pub(super) const COLUMNS: [&str; 17] = [
    "name", "device", "probe", "topic", "value", "unit", "min", "max", "accuracy", "door", "reach", "silence", "certificate",
    "serial", "date", "due", "offset",
];

const DATES: [&str; 2] = ["date", "due"];

/// One sensor of the file.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Row {
    pub(super) line: u64,
    /// The column and the text of each cell that is not empty.
    cells: Vec<(&'static str, String)>,
}

pub(super) fn read(file: &[u8]) -> Result<Vec<Row>> {
    let wrong =
        |why: &dyn std::fmt::Display| HttpError::bad_request(format!("the file cannot be read: {why}"));
    let list = list::read(file, &COLUMNS).map_err(|error| wrong(&error))?;
    let mut columns = Vec::new();
    for heading in &list.headings {
        let column = COLUMNS.into_iter().find(|known| known.eq_ignore_ascii_case(heading));
        if !heading.is_empty() && (column.is_none() || columns.contains(&column)) {
            let known = COLUMNS.join(", ");
            return Err(wrong(&format!(
                "its column “{}” is unknown or repeated; there are {known}",
                shortened(heading)
            )));
        }
        columns.push(column);
    }
    let mut rows = Vec::new();
    for list::Row { line, cells: texts } in list.rows {
        let mut cells = Vec::new();
        for (column, text) in columns.iter().zip(texts).filter(|(_, text)| !text.is_empty()) {
            let column =
                column.ok_or_else(|| wrong(&format!("line {line} has a cell in a column without a name")))?;
            cells.push((column, text));
        }
        if !cells.is_empty() {
            rows.push(Row { line, cells });
        }
    }
    settle_dates(&mut rows);
    Ok(rows)
}

/// Rewrites each date that has one meaning among the dates of the file. The form refuses the others.
fn settle_dates(rows: &mut [Row]) {
    let reader = DateReader::of(rows.iter().flat_map(|row| DATES.map(|column| row.get(column))).flatten());
    for (column, text) in rows.iter_mut().flat_map(|row| &mut row.cells) {
        if DATES.contains(column)
            && let [day] = reader.meanings(text)[..]
        {
            *text = date(day);
        }
    }
}

impl Row {
    fn get(&self, column: &str) -> Option<&str> {
        self.cells.iter().find(|(own, _)| *own == column).map(|(_, text)| text.as_str())
    }

    /// Returns the form as if the row's cells had been typed into it.
    pub(super) fn answers(&self, form: &Form) -> Form {
        let mut own = form.clone();
        let has_limits = self.get("min").or(self.get("max")).is_some();
        if has_limits && ["preset", "min", "max"].iter().any(|name| form.filled(name).is_some()) {
            presets::fill_in(&mut own, self.get("unit").unwrap_or(form.get("unit")));
            own.set("preset", "");
            let mut of_row = own.clone();
            for name in ["min", "max"] {
                of_row.set(name, self.get(name).unwrap_or(own.get(name)));
            }
            // The form's door was meant for the form's limits.
            if ["min", "max"].iter().any(|name| of_row.number(name).ok() != own.number(name).ok()) {
                own.set("door", "");
                own.set("reach", "");
            }
        }
        for (column, text) in &self.cells {
            own.set(column, text);
        }
        own
    }

    /// Returns the probe that the row names. If it is not among the `known` ones, it is expected to send like `example`.
    pub(super) fn probe(&self, example: &Picked, known: &[Picked]) -> Result<Picked, String> {
        let topic = self.get("topic");
        if topic.or(self.get("device")).is_none() {
            return Err("it has neither a device nor a topic".to_owned());
        }
        let mut fitting = Vec::from_iter(
            known.iter().filter(|one| topic.is_none() || one.sample.value.topic.as_deref() == topic),
        );
        let mut ids = Vec::new();
        let mut nearest = example;
        for column in ["device", "probe"] {
            let Some(written) = self.get(column) else { continue };
            let id = spelling(written, &Vec::from_iter(fitting.iter().map(|one| id_in(one, column))))?;
            fitting.retain(|one| id_in(one, column) == id);
            nearest = fitting.first().unwrap_or(&nearest);
            ids.push(id);
        }
        let mut picked = match fitting[..] {
            [] => expected_like(nearest, topic, &ids)?,
            [only] => only.clone(),
            [one, other, ..] => {
                return Err(format!(
                    "it fits several probes, such as “{}” and “{}”; name one in the column probe or topic",
                    one.ids.name(),
                    other.ids.name()
                ));
            }
        };
        if let Some(value) = self.get("value") {
            value.clone_into(&mut picked.cell);
        }
        Ok(picked)
    }
}

/// Returns a probe's first id for the column `device`, and its other ids for the column `probe`.
fn id_in(probe: &Picked, column: &str) -> String {
    let mut ids = probe.ids.0.iter().map(|(_, id)| id.as_str());
    let device = ids.next().unwrap_or_default();
    if column == "device" { device.to_owned() } else { Vec::from_iter(ids).join(" ") }
}

/// Returns a probe that has not sent a message yet.
fn expected_like(example: &Picked, topic: Option<&str>, ids: &[String]) -> Result<Picked, String> {
    let mut picked = example.clone();
    if let Some(topic) = topic {
        topic.clone_into(picked.sample.value.topic.as_mut().ok_or("these messages have no topic")?);
    }
    let fields = example.ids.fields();
    let mut texts = Vec::from_iter(ids.first().map(String::as_str));
    if let Some(probe) = ids.get(1) {
        texts.extend(probe.splitn(fields.len().max(2) - 1, ' '));
    }
    if texts.len() > fields.len() {
        return Err(format!(
            "these messages are not told apart by a {}",
            if fields.is_empty() { "device" } else { "probe" }
        ));
    }
    // A topic can stand for the only id.
    if texts.len() < fields.len() && fields.len() > 1 {
        return Err(format!(
            "these messages are told apart by {}; fill in the columns device and probe",
            fields.join(" and ")
        ));
    }
    picked.ids.0 =
        fields.into_iter().zip(texts).map(|(field, text)| (field.to_owned(), text.to_owned())).collect();
    Ok(picked)
}

/// Returns an id as its device spells it, or why a spreadsheet seems to have changed it.
fn spelling(written: &str, known: &[String]) -> Result<String, String> {
    // Labels print hexadecimal ids in upper case, and many gateways send them in lower case.
    if let Some(id) =
        known.iter().filter(|id| id.eq_ignore_ascii_case(written)).min_by_key(|id| *id != written)
    {
        return Ok(id.clone());
    }
    let number = |text: &str| text.replace(',', ".").parse::<f64>().ok().filter(|number| number.is_finite());
    // A spreadsheet keeps 15 digits, and writes zeros for the rest.
    let is_cut = |id: &str| {
        id.len() == written.len()
            && written
                .split_at_checked(15)
                .is_some_and(|(kept, rest)| id.starts_with(kept) && rest.bytes().all(|digit| digit == b'0'))
    };
    let is_shortened = |id: &str| written.len() < 15 && number(id) == number(written);
    let effect = match known.iter().find(|id| is_cut(id) || is_shortened(id)) {
        _ if number(written).is_none() => return Ok(written.to_owned()),
        _ if written.to_ascii_uppercase().contains("E+") => "has lost digits".to_owned(),
        Some(id) => format!("is probably “{id}”"),
        None => return Ok(written.to_owned()),
    };
    Err(format!(
        "the id “{}” {effect}, because a spreadsheet took it for a number; format its column as text, and enter the id again",
        shortened(written)
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_as_spreadsheets_save_it() {
        let utf_16 =
            Vec::from_iter("\u{feff}Name\tmax\nKühl\t7,5\n".encode_utf16().flat_map(u16::to_le_bytes));
        let files: [&[u8]; 4] = [
            "name,max,min\nKühl,\"7,5\",\n,,\n".as_bytes(),
            "\u{feff}Name;Max;\nKühl; 7,5 ;\n".as_bytes(),
            b"name;max\nK\xfchl;7,5",
            &utf_16,
        ];
        for file in files {
            let cells = vec![("name", "Kühl".to_owned()), ("max", "7,5".to_owned())];
            assert_eq!(read(file).unwrap(), [Row { line: 2, cells }]);
        }
    }

    #[test]
    fn no_cell_is_passed_over() {
        for file in ["name,maximum\na,8", "name,max,max\na,8,9", "name,\na,8", "name,max\na,7,5"] {
            assert!(read(file.as_bytes()).is_err(), "{file}");
        }
    }
}
