//! Converts one sheet of a workbook to CSV. Each row becomes one line, so that the line numbers in messages
//! equal the row numbers.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Seek, Write};

use calamine::{Data, ExcelDateTime, Reader as _, SheetType, Sheets, Style};
use inquisitor_substrate::table::SheetChoice;

use super::percent::{self, MAX_COLUMNS, MAX_ROWS, shows_percent};

/// Converts a workbook to CSV. Writes the [`SheetChoice`] to `output` as one line of JSON. If exactly one
/// sheet was chosen, that sheet's rows follow.
pub(crate) fn write(
    file: impl Read + Seek + Clone,
    sheet: Option<&str>,
    output: &mut impl Write,
) -> Result<(), String> {
    let mut workbook = calamine::open_workbook_auto_from_rs(file.clone()).map_err(|_| {
        "the file is not a workbook that can be read. It may be damaged, protected by a password, or an archive; save it as CSV"
    })?;
    let choice = choose(&mut workbook, sheet)?;
    let written = |error: std::io::Error| format!("cannot write the rows: {error}");
    serde_json::to_writer(&mut *output, &choice).map_err(|error| written(error.into()))?;
    output.write_all(b"\n").map_err(written)?;
    let [sheet] = choice.chosen.as_slice() else { return Ok(()) };
    let percent_cells = percent::cells(&workbook, file, sheet).map_err(|error| {
        format!("the number formats of the sheet {sheet:?} cannot be read: {error}. Save the workbook as xlsx or CSV")
    })?;
    // The row and the column that the output has reached.
    let mut at = None;
    each_cell(&mut workbook, sheet, |(row, column), value| {
        if row >= MAX_ROWS || column >= MAX_COLUMNS || at.is_some_and(|at| (row, column) <= at) {
            return Err(format!(
                "the cells of row {} are out of order or beyond the end of a sheet",
                u64::from(row) + 1
            ));
        }
        let (last_row, last_column) = at.replace((row, column)).unwrap_or((0, 0));
        let commas = if row == last_row { column - last_column } else { column };
        let gap = "\n".repeat((row - last_row) as usize) + &",".repeat(commas as usize);
        let text =
            if percent_cells.contains(&(row, column)) { field(&in_percent(value)) } else { field(value) };
        write!(output, "{gap}{text}").map_err(written)
    })?;
    output.write_all(b"\n").map_err(written)
}

/// A sheet with more numeric cells than this is never treated as a summary sheet, which would be skipped.
const SUMMARY_NUMBERS: u64 = 50;
/// The number of cells at the top of a sheet that are searched for its header.
const HEAD_CELLS: usize = 1000;

/// The features of a sheet that help to decide whether it holds readings or only a summary.
struct Outline {
    numbers: u64,
    /// The sheet's header: the last row that consists of several text cells and is above a row with a number.
    header: Option<Vec<String>>,
    /// Whether the sheet has rows of readings, however few.
    has_record: bool,
}

/// What a cell seems to hold.
enum Content {
    Label(String),
    Time,
    Number,
}

impl Content {
    fn of(value: &Data) -> Self {
        match value {
            Data::DateTime(_) | Data::DateTimeIso(_) | Data::DurationIso(_) => Self::Time,
            Data::String(text) => {
                let unsigned = text.trim_start_matches([' ', '-', '+']);
                if !unsigned.starts_with(|letter: char| letter.is_ascii_digit()) {
                    Self::Label(text.clone())
                } else if unsigned.contains(':') || unsigned.matches(['-', '.', '/']).count() > 1 {
                    Self::Time
                } else {
                    Self::Number
                }
            }
            Data::Error(_) => Self::Label(value.to_string()),
            _ => Self::Number,
        }
    }

    fn label(&self) -> Option<String> {
        match self {
            Self::Label(text) => Some(text.clone()),
            Self::Time | Self::Number => None,
        }
    }
}

/// Returns whether these rows hold readings. Each row of a summary begins with a label of its own, such as `Max`, and a
/// list of events has no numbers after its times.
fn has_record(rows: &BTreeMap<u32, Vec<Content>>) -> bool {
    let mut sensors = BTreeSet::new();
    let mut rows_of_numbers = 0;
    for row in rows.values() {
        let Some(time) = row.iter().position(|cell| matches!(cell, Content::Time)) else {
            rows_of_numbers += usize::from(matches!(row.first(), Some(Content::Number)));
            continue;
        };
        if row[time..].iter().any(|cell| matches!(cell, Content::Number)) {
            let labels = Vec::from_iter(row[..time].iter().filter_map(Content::label));
            if labels.is_empty() || !sensors.insert(labels) {
                return true;
            }
        }
    }
    // A single row of numbers may be a summary that has its labels above it.
    rows_of_numbers > 1
}

impl Outline {
    fn of<F: Read + Seek>(workbook: &mut Sheets<F>, sheet: &str) -> Result<Self, String> {
        let (mut numbers, mut cells, mut head) = (0, 0, BTreeMap::<u32, Vec<Content>>::new());
        each_cell(workbook, sheet, |(row, _), value| {
            let content = Content::of(value);
            numbers += u64::from(!matches!(content, Content::Label(_)));
            cells += 1;
            if cells <= HEAD_CELLS {
                head.entry(row).or_default().push(content);
            }
            Ok(())
        })?;
        let rows = head.values().rev().map(|row| row.iter().map(Content::label).collect::<Option<Vec<_>>>());
        let header = rows.skip_while(Option::is_some).flatten().find(|texts| texts.len() > 1);
        Ok(Self { numbers, header, has_record: has_record(&head) })
    }
}

/// Chooses the named sheet, or otherwise all sheets except the summaries. A summary is a small sheet that has
/// at most half as many numbers as the largest sheet, a different header, and no rows of readings.
fn choose<F: Read + Seek>(workbook: &mut Sheets<F>, wanted: Option<&str>) -> Result<SheetChoice, String> {
    let sheets = workbook.sheets_metadata().iter().filter(|sheet| sheet.typ == SheetType::WorkSheet);
    let names: Vec<String> = sheets.map(|sheet| sheet.name.clone()).collect();
    let only = |name: &String| SheetChoice { chosen: vec![name.clone()], left_out: Vec::new() };
    if let Some(wanted) = wanted {
        // Ignoring case is safe, because a spreadsheet cannot have two sheet names that differ only in case.
        let found = names.iter().find(|name| name.trim().to_lowercase() == wanted.trim().to_lowercase());
        return found
            .map(|name| SheetChoice {
                left_out: names.iter().filter(|other| *other != name).cloned().collect(),
                ..only(name)
            })
            .ok_or_else(|| format!("there is no sheet {wanted:?}; the sheets are {names:?}"));
    }
    if let [name] = names.as_slice() {
        return Ok(only(name));
    }
    let outlines = names.iter().map(|name| Outline::of(workbook, name)).collect::<Result<Vec<_>, _>>()?;
    let Some(largest) = outlines.iter().filter(|one| one.numbers > 0).max_by_key(|one| one.numbers) else {
        return names.first().map(only).ok_or_else(|| "the workbook has no sheet".to_owned());
    };
    let mut choice = SheetChoice { chosen: Vec::new(), left_out: Vec::new() };
    for (name, Outline { numbers, header, has_record }) in
        names.iter().zip(&outlines).filter(|(_, one)| one.numbers > 0)
    {
        let has_readings = *has_record
            || *numbers > SUMMARY_NUMBERS.min(largest.numbers / 2)
            || (header.is_some() && *header == largest.header);
        (if has_readings { &mut choice.chosen } else { &mut choice.left_out }).push(name.clone());
    }
    Ok(choice)
}

/// Visits the non-empty cells of a sheet, row by row. An xlsx sheet is streamed.
fn each_cell<F: Read + Seek>(
    workbook: &mut Sheets<F>,
    sheet: &str,
    mut visit: impl FnMut((u32, u32), &Data) -> Result<(), String>,
) -> Result<(), String> {
    let broken = |error: &dyn std::fmt::Display| format!("the sheet {sheet:?} cannot be read: {error}");
    if let Sheets::Xlsx(workbook) = workbook {
        let mut cells = workbook.worksheet_cells_reader(sheet).map_err(|error| broken(&error))?;
        let format = |style: &Style| style.number_format.as_ref().map(|format| format.format_code.clone());
        let is_percent: Vec<bool> = cells
            .styles()
            .iter()
            .map(|style| format(style).is_some_and(|code| shows_percent(&code)))
            .collect();
        while let Some((cell, style)) = cells.next_cell_with_style_id().map_err(|error| broken(&error))? {
            match Data::from(cell.get_value().clone()) {
                Data::Empty => {}
                value if is_percent.get(style) == Some(&true) => {
                    visit(cell.get_position(), &in_percent(&value))?;
                }
                value => visit(cell.get_position(), &value)?,
            }
        }
        return Ok(());
    }
    let range = workbook.worksheet_range(sheet).map_err(|error| broken(&error))?;
    let (top, left) = range.start().unwrap_or_default();
    range
        .used_cells()
        .try_for_each(|(row, column, value)| visit((top + row as u32, left + column as u32), value))
}

/// Returns a cell as a percent format shows it.
fn in_percent(value: &Data) -> Data {
    let share = match value {
        Data::Float(share) => *share,
        Data::Int(share) => *share as f64,
        other => return other.clone(),
    };
    Data::String(format!("{} %", field(&Data::Float(100.0 * share))))
}

fn field(value: &Data) -> String {
    match value {
        Data::String(text) => format!("\"{}\"", text.replace('"', "\"\"").replace(['\r', '\n'], " ")),
        Data::DateTime(time) => time_text(*time),
        // A spreadsheet shows 15 digits. Any further digits are floating-point noise.
        Data::Float(number) => format!("{number:.14e}").parse().unwrap_or(*number).to_string(),
        // The ods format stores a time of day as a duration, such as `PT08H10M00S`.
        Data::DurationIso(text) => {
            text.trim_start_matches("PT").trim_end_matches('S').replace(['H', 'M'], ":")
        }
        value => value.to_string(),
    }
}

/// Formats a cell as a time of day, as a date, or as a date with a time.
fn time_text(time: ExcelDateTime) -> String {
    /// The date 9999-12-31 as a spreadsheet's serial day number.
    const LAST_DAY: f64 = 2_958_465.0;
    let days = time.as_f64();
    if !(0.0..LAST_DAY).contains(&days) {
        return days.to_string();
    }
    // The date comes from the library, because it knows the workbook's epoch. The time of day is computed and
    // rounded here.
    let milliseconds = ((days.fract() * 86_400_000.0).round() as u64).min(86_400_000);
    let seconds = milliseconds / 1000;
    let mut clock = format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60);
    if !milliseconds.is_multiple_of(1000) {
        clock = format!("{clock}.{:03}", milliseconds % 1000);
    }
    let (year, month, day, hour, ..) = time.to_ymd_hms_milli();
    // For a time just before midnight, the library may already have rounded up to the next day.
    let is_next_day = hour == 0 && days.fract() > 0.5;
    match () {
        () if days < 1.0 => clock,
        () if milliseconds == 0 || is_next_day => format!("{year:04}-{month:02}-{day:02}"),
        () => format!("{year:04}-{month:02}-{day:02} {clock}"),
    }
}

#[cfg(test)]
mod tests {
    use calamine::ExcelDateTimeType;

    use super::*;

    #[test]
    fn a_few_readings_are_a_record_but_a_summary_or_a_list_of_events_is_none() {
        for (sheet, expected) in [
            ("Time|Door probe\n2026-03-02 08:00|12.4", true),
            ("#|Time|Temp\n1|02.03.2026|-12,4 °C", true),
            ("door|08:00|12.4\nback|08:00|4.1\ndoor|08:10|12.6", true),
            ("Door probe\n12.4\n12.6", true),
            ("Serial|21729340\nStart|2026-03-02 08:00\nInterval|10 min\nMax|6.1", false),
            ("Max|2026-03-02 08:00|6.1\nMin|2026-03-02 09:00|3.9", false),
            ("Min|Max|Mean\n3.9|6.1|5.0", false),
            ("#|Time|Event\n1|2026-03-02 08:00|Started\n2|2026-03-05 08:00|Stopped", false),
        ] {
            let cells = |line: &str| line.split('|').map(|text| Content::of(&Data::from(text))).collect();
            assert_eq!(has_record(&(0..).zip(sheet.lines().map(cells)).collect()), expected, "{sheet}");
        }
    }

    fn rows_of(fixture: &str, sheet: &str) -> String {
        let path = format!("{}/../../../tests/fixtures/files/percent/{fixture}", env!("CARGO_MANIFEST_DIR"));
        let mut output = Vec::new();
        write(std::io::Cursor::new(std::fs::read(path).unwrap()), Some(sheet), &mut output).unwrap();
        String::from_utf8(output).unwrap().split_once('\n').unwrap().1.replace('"', "")
    }

    #[test]
    fn a_cell_in_percent_is_read_as_it_is_shown_in_every_kind_of_workbook() {
        for fixture in ["book.ods", "book.xls", "excel-95.xls", "book.xlsb"] {
            let expected = "Built-in,Plain,Custom,Text\n55 %,0.55,71.25 %,55\n100 %,1,0.5 %,56\n";
            assert_eq!(rows_of(fixture, "Log"), expected, "{fixture}");
            assert_eq!(rows_of(fixture, "Other"), "Note\n0.5\n0.25\n", "{fixture}");
        }
        assert_eq!(rows_of("book.ods", "Repeated"), "\n,,50 %,50 %,0.5\n,,50 %,50 %,0.5\n,25 %,0.25\n");
    }

    #[test]
    fn cells_become_fields_of_one_line() {
        let time =
            |days| field(&Data::DateTime(ExcelDateTime::new(days, ExcelDateTimeType::DateTime, false)));
        assert_eq!(time(46_083.340_277_777_77), "2026-03-02 08:10:00");
        assert_eq!(time(46_083.0), "2026-03-02");
        assert!(["2026-03-03", "2026-03-02 24:00:00"].contains(&time(46_083.999_999_999_9).as_str()));
        assert_eq!(time(0.5), "12:00:00");
        assert_eq!(field(&Data::Float(0.1 + 0.2)), "0.3");
        assert_eq!(field(&Data::String("Temp\n\"A\"".to_owned())), r#""Temp ""A""""#);
        assert_eq!(field(&Data::Error(calamine::CellErrorType::NA)), "#N/A");
    }
}
