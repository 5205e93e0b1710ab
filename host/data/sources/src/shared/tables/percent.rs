//! Finds the cells of a sheet that store 0.71 and show 71 %. calamine tells the number formats only for xlsx, so this
//! module reads those of ods, xls and xlsb. The names of records are those of [MS-XLS] and [MS-XLSB].

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, Read, Seek};

use calamine::{Reader as _, Sheets};
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

/// The size of the largest sheet that a spreadsheet can have. A cell beyond these limits would only produce a
/// huge file of empty lines.
pub(super) const MAX_ROWS: u32 = 1 << 20;
pub(super) const MAX_COLUMNS: u32 = 1 << 14;

/// The ids of `0%` and `0.00%`, which a workbook need not define.
const BUILT_IN_PERCENT: [u16; 2] = [9, 10];

/// The row and the column of each cell.
type Cells = BTreeSet<(u32, u32)>;

/// Returns the cells of a sheet that have a percent format. `workbook` was opened from `file`. The result is empty for
/// xlsx, whose formats come with its cells.
pub(super) fn cells<F: Read + Seek>(workbook: &Sheets<F>, file: F, sheet: &str) -> io::Result<Cells> {
    let position = workbook.sheets_metadata().iter().position(|one| one.name == sheet).unwrap_or_default();
    match workbook {
        Sheets::Xlsx(_) => Ok(Cells::new()),
        Sheets::Ods(_) => of_ods(&mut ZipArchive::new(file)?, position),
        Sheets::Xls(_) => of_xls(file, position),
        Sheets::Xlsb(_) => of_xlsb(&mut ZipArchive::new(file)?, position),
    }
}

/// Whether a number format shows 0.71 as 71 %. A percent sign in quotes or after a backslash is only text.
pub(super) fn shows_percent(format: &str) -> bool {
    format.split('"').step_by(2).any(|code| code.replace("\\%", "").replace("_%", "").contains('%'))
}

/// The number formats of xls and xlsb. A cell names a style, and the style names a format.
#[derive(Default)]
struct Styles {
    /// The id of each style's format.
    formats: Vec<u16>,
    /// For each format that the workbook defines, whether it shows percent.
    defined: BTreeMap<u16, bool>,
}

impl Styles {
    fn is_percent(&self, style: usize) -> bool {
        let Some(format) = self.formats.get(style) else { return false };
        self.defined.get(format).copied().unwrap_or(BUILT_IN_PERCENT.contains(format))
    }
}

fn of_ods(archive: &mut ZipArchive<impl Read + Seek>, position: usize) -> io::Result<Cells> {
    let mut cells = Cells::new();
    let mut sheets_seen = 0;
    let mut rows = 0..0_u32;
    let mut columns = 0..0_u32;
    each_tag(part(archive, "content.xml")?, |tag| match tag.name().as_ref() {
        "table:table" => sheets_seen += usize::from(attribute(tag, "table:name").is_some()),
        _ if sheets_seen != position + 1 => {}
        "table:table-row" => {
            rows =
                rows.end..rows.end.saturating_add(repeats(tag, "table:number-rows-repeated")).min(MAX_ROWS);
            columns = 0..0;
        }
        "table:table-cell" | "table:covered-table-cell" => {
            let end = columns.end.saturating_add(repeats(tag, "table:number-columns-repeated"));
            columns = columns.end..end.min(MAX_COLUMNS);
            let is_percent = attribute(tag, "office:value-type").is_some_and(|kind| kind == "percentage");
            if is_percent && attribute(tag, "office:value").is_some() {
                for row in rows.clone() {
                    cells.extend(columns.clone().map(|column| (row, column)));
                }
            }
        }
        _ => {}
    })?;
    Ok(cells)
}

fn repeats(tag: &BytesStart<'_>, name: &str) -> u32 {
    attribute(tag, name).and_then(|count| count.parse().ok()).unwrap_or(1)
}

fn of_xls(file: impl Read + Seek, position: usize) -> io::Result<Cells> {
    const FORMULA: u16 = 0x0006;
    const EOF: u16 = 0x000A;
    const BOUND_SHEET: u16 = 0x0085;
    const MUL_RK: u16 = 0x00BD;
    const XF: u16 = 0x00E0;
    const NUMBER: u16 = 0x0203;
    const RK: u16 = 0x027E;
    const FORMAT: u16 = 0x041E;
    const BOF: u16 = 0x0809;
    const EXCEL_97: u16 = 0x0600;

    let mut container = cfb::CompoundFile::open(file)?;
    let mut stream = Vec::new();
    container.open_stream("Workbook").or_else(|_| container.open_stream("Book"))?.read_to_end(&mut stream)?;

    let mut styles = Styles::default();
    let mut sheet_starts = Vec::new();
    let mut has_unicode = true;
    for (kind, data) in xls_records(&stream) {
        match kind {
            BOF => has_unicode = u16_at(data, 0) == EXCEL_97,
            FORMAT => {
                let code = match data {
                    [_, _, _, _, flags, text @ ..] if has_unicode && flags & 1 == 1 => utf16(text),
                    [_, _, _, _, _, text @ ..] if has_unicode => String::from_utf8_lossy(text).into_owned(),
                    _ => String::from_utf8_lossy(data.get(3..).unwrap_or_default()).into_owned(),
                };
                styles.defined.insert(u16_at(data, 0), shows_percent(&code));
            }
            XF => styles.formats.push(u16_at(data, 2)),
            BOUND_SHEET => sheet_starts.push(u32_at(data, 0) as usize),
            EOF => break,
            _ => {}
        }
    }

    let sheet = sheet_starts.get(position).and_then(|start| stream.get(*start..)).ok_or_else(no_sheet)?;
    let mut cells = Cells::new();
    // A chart within the sheet has a beginning, an end and numbers of its own.
    let mut depth = 0;
    for (kind, data) in xls_records(sheet) {
        let count = match kind {
            BOF => {
                depth += 1;
                0
            }
            EOF if depth <= 1 => break,
            EOF => {
                depth -= 1;
                0
            }
            NUMBER | RK | FORMULA if depth <= 1 => 1,
            MUL_RK if depth <= 1 => data.len().saturating_sub(6) / 6,
            _ => 0,
        };
        // The row and the first column are followed by the style and the value of each cell.
        for cell in 0..count {
            if styles.is_percent(u16_at(data, 4 + 6 * cell).into()) {
                cells.insert((u16_at(data, 0).into(), u32::from(u16_at(data, 2)) + cell as u32));
            }
        }
    }
    Ok(cells)
}

/// Returns the type and the data of each record.
fn xls_records(mut stream: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let (record, rest) = stream.split_at_checked(4 + usize::from(u16_at(stream, 2)))?;
        stream = rest;
        Some((u16_at(record, 0), &record[4..]))
    })
}

fn of_xlsb(archive: &mut ZipArchive<impl Read + Seek>, position: usize) -> io::Result<Cells> {
    const ROW_HDR: u32 = 0x0000;
    const CELL_BLANK: u32 = 0x0001;
    const FMLA_ERROR: u32 = 0x000B;
    const SHORT_BLANK: u32 = 0x000C;
    const SHORT_ISST: u32 = 0x0012;

    let styles = xlsb_styles(archive)?;
    let path = xlsb_sheet_path(archive, position)?;
    let mut cells = Cells::new();
    let mut row = 0;
    let mut next_column = 0;
    each_xlsb_record(part(archive, &path)?, |kind, data| {
        let (column, style) = match kind {
            ROW_HDR => {
                row = u32_at(data, 0);
                next_column = 0;
                return;
            }
            CELL_BLANK..=FMLA_ERROR => (u32_at(data, 0), u16_at(data, 4)),
            SHORT_BLANK..=SHORT_ISST => (next_column, u16_at(data, 0)),
            _ => return,
        };
        next_column = column.saturating_add(1);
        if kind != CELL_BLANK && kind != SHORT_BLANK && styles.is_percent(style.into()) {
            cells.insert((row, column));
        }
    })?;
    Ok(cells)
}

fn xlsb_styles(archive: &mut ZipArchive<impl Read + Seek>) -> io::Result<Styles> {
    const FMT: u32 = 0x002C;
    const XF: u32 = 0x002F;
    const BEGIN_CELL_XFS: u32 = 0x0269;

    let mut styles = Styles::default();
    let records = match part(archive, "xl/styles.bin") {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(styles),
        records => records?,
    };
    each_xlsb_record(records, |kind, data| match kind {
        FMT => {
            styles.defined.insert(u16_at(data, 0), shows_percent(&wide_text(data, 2).unwrap_or_default()));
        }
        // The earlier records of this type belong to named styles, to which no cell refers.
        BEGIN_CELL_XFS => styles.formats.clear(),
        XF => styles.formats.push(u16_at(data, 2)),
        _ => {}
    })?;
    Ok(styles)
}

fn xlsb_sheet_path(archive: &mut ZipArchive<impl Read + Seek>, position: usize) -> io::Result<String> {
    const BUNDLE_SH: u32 = 0x009C;

    let mut ids = Vec::new();
    each_xlsb_record(part(archive, "xl/workbook.bin")?, |kind, data| {
        if kind == BUNDLE_SH {
            ids.extend(wide_text(data, 8));
        }
    })?;
    let id = ids.get(position).ok_or_else(no_sheet)?;
    let mut target = None;
    each_tag(part(archive, "xl/_rels/workbook.bin.rels")?, |tag| {
        if attribute(tag, "Id").as_ref() == Some(id) {
            target = attribute(tag, "Target");
        }
    })?;
    let target = target.ok_or_else(no_sheet)?;
    Ok(target.strip_prefix('/').map_or_else(|| format!("xl/{target}"), str::to_owned))
}

/// Calls `visit` with the type and the data of each record.
fn each_xlsb_record(mut input: impl BufRead, mut visit: impl FnMut(u32, &[u8])) -> io::Result<()> {
    let mut data = Vec::new();
    while !input.fill_buf()?.is_empty() {
        let kind = variable_number(&mut input)?;
        let length = variable_number(&mut input)?;
        data.clear();
        input.by_ref().take(length.into()).read_to_end(&mut data)?;
        visit(kind, &data);
    }
    Ok(())
}

/// Reads a number of up to four bytes, each of which has seven of its bits.
fn variable_number(input: &mut impl Read) -> io::Result<u32> {
    let mut number = 0;
    for shift in [0, 7, 14, 21] {
        let mut byte = [0];
        input.read_exact(&mut byte)?;
        number |= u32::from(byte[0] & 0x7F) << shift;
        if byte[0] < 0x80 {
            break;
        }
    }
    Ok(number)
}

/// Opens a file of the archive. Writers differ in the case and the slashes of its path.
fn part<'a, F: Read + Seek>(
    archive: &'a mut ZipArchive<F>,
    path: &str,
) -> io::Result<impl BufRead + use<'a, F>> {
    let is_wanted = |name: &[u8]| String::from_utf8_lossy(name).replace('\\', "/").eq_ignore_ascii_case(path);
    let index = archive.file_names_raw().position(is_wanted);
    let index = index.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("{path} is missing")))?;
    Ok(BufReader::new(archive.by_index(index)?))
}

/// Calls `visit` with the opening tag of each XML element.
fn each_tag(input: impl BufRead, mut visit: impl FnMut(&BytesStart<'_>)) -> io::Result<()> {
    let mut reader = quick_xml::Reader::from_reader(input);
    reader.config_mut().check_end_names = false;
    let mut buffer = Vec::new();
    loop {
        match reader.read_event_into(&mut buffer).map_err(io::Error::other)? {
            Event::Start(tag) | Event::Empty(tag) => visit(&tag),
            Event::Eof => return Ok(()),
            _ => {}
        }
        buffer.clear();
    }
}

fn attribute(tag: &BytesStart<'_>, name: &str) -> Option<String> {
    Some(tag.try_get_attribute(name).ok()??.value.into_owned())
}

/// Returns a text of xlsb, which follows its length. Returns `None` for the null text.
fn wide_text(data: &[u8], at: usize) -> Option<String> {
    let bytes = (u32_at(data, at) as usize).checked_mul(2)?;
    Some(utf16(data.get(at + 4..)?.get(..bytes)?))
}

fn utf16(bytes: &[u8]) -> String {
    String::from_utf16le_lossy(bytes)
}

/// Returns 0 beyond the end of `data`.
fn u16_at(data: &[u8], at: usize) -> u16 {
    data.get(at..at + 2).map_or(0, |bytes| u16::from_le_bytes([bytes[0], bytes[1]]))
}

fn u32_at(data: &[u8], at: usize) -> u32 {
    u32::from(u16_at(data, at)) | u32::from(u16_at(data, at + 2)) << 16
}

fn no_sheet() -> io::Error {
    io::Error::other("the sheet is missing")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_bare_percent_sign_scales_a_number() {
        let formats = ["0%", "0.0\\ %", "0\" %\"", "0\\%", "General"];
        assert_eq!(formats.map(shows_percent), [true, true, false, false, false]);
    }
}
