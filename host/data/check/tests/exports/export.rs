//! Writes the truth as a logger's program might: in any dialect, with misleading names, and among other columns.

use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

use super::truth::{Dice, Subject, Truth};

const TEMPERATURES: [&str; 7] =
    ["Temperature", "Temp", "Temperatur", "Température", "Lämpötila", "温度", "Температура"];
const PLACES: [&str; 7] = ["Shelf", "Kühlschrank", "Nevera", "Probe 2", "Product", "Bottom", "Value"];
const MISLEADING: [&str; 7] =
    ["Sample", "Fridge No 2", "Row 2", "Light room", "Std fridge", "Alarm probe", "Limit shelf"];
const COUNTERS: [&str; 7] = ["", "#", "Reading", "Nr", "Temp no", "Messung", "Current row"];
const FLAGS: [&str; 6] = ["Sensor OK", "Door", "Low temperature reached", "Pump", "Temp OK", "Current flows"];

/// A name, and a cell for each row.
type Column = (String, Vec<String>);

/// An export, and what its owner knows about it.
pub(super) struct Written {
    pub(super) text: String,
    /// The position of each probe's column, with the unit of its numbers.
    pub(super) probes: Vec<(usize, &'static str)>,
    pub(super) first_day: String,
}

struct Writer<'t> {
    truth: &'t Truth,
    dice: &'t mut Dice,
    has_decimal_comma: bool,
    preamble: Vec<String>,
    first_day: String,
    /// The unit of each probe's numbers.
    units: Vec<&'static str>,
}

pub(super) fn write(truth: &Truth, dice: &mut Dice) -> Written {
    let delimiter = dice.one_of(&[',', ',', ';', ';', '\t']);
    let has_decimal_comma = delimiter != ',' && dice.one_in(2);
    let mut writer = Writer {
        truth,
        dice,
        has_decimal_comma,
        preamble: Vec::new(),
        first_day: String::new(),
        units: Vec::new(),
    };
    if writer.dice.one_in(4) {
        writer.preamble.push("Logger export".to_owned());
        writer.preamble.push(format!("Serial number{delimiter}EF7120"));
    }
    let mut values = writer.probes();
    let of_probes = values[..truth.probes.len()].to_vec();
    for other in writer.others() {
        values.insert(writer.dice.below(values.len() + 1), other);
    }
    let mut columns = writer.times();
    columns.extend(values);
    let has_row_names = writer.preamble.is_empty() && columns[0].0 == "Time" && writer.dice.one_in(6);
    if has_row_names || writer.dice.one_in(3) {
        let name = writer.dice.one_of(&COUNTERS);
        columns.insert(0, writer.column(name, |row| (row + 1).to_string()));
    }

    let positions = (0..columns.len()).filter(|at| of_probes.contains(&columns[*at]));
    let probes = positions.zip(writer.units).collect();
    let join = |cells: Vec<&String>| {
        let quoted =
            |cell: &&String| if cell.contains(delimiter) { format!("\"{cell}\"") } else { (*cell).clone() };
        Vec::from_iter(cells.iter().map(quoted)).join(&delimiter.to_string())
    };
    let mut lines = writer.preamble;
    lines.push(join(columns.iter().skip(usize::from(has_row_names)).map(|(name, _)| name).collect()));
    lines.extend(
        (0..truth.minutes.len()).map(|row| join(columns.iter().map(|(_, cells)| &cells[row]).collect())),
    );
    Written { text: lines.join("\n") + "\n", probes, first_day: writer.first_day }
}

impl Writer<'_> {
    fn column(&self, name: &str, cell: impl Fn(usize) -> String) -> Column {
        (name.to_owned(), (0..self.truth.minutes.len()).map(cell).collect())
    }

    fn decimal(&self, value: f64) -> String {
        let text = format!("{value:.1}");
        if self.has_decimal_comma { text.replace('.', ",") } else { text }
    }

    fn probes(&mut self) -> Vec<Column> {
        let subject = self.truth.subject;
        // In a freezer, degrees Fahrenheit are plausible as Celsius, so such a file must state them.
        let is_fahrenheit = matches!(subject, Subject::Fridge | Subject::Freezer) && self.dice.one_in(5);
        let unit = match subject {
            Subject::Air => "ppm",
            Subject::Current => "A AC",
            _ if is_fahrenheit => "°F",
            _ => "°C",
        };
        let states_units = self.dice.one_in(2) || (is_fahrenheit && subject == Subject::Freezer);
        if !states_units && subject.is_temperature() && self.dice.one_in(3) {
            self.preamble.push(
                self.dice.one_of(&["Operating range: -30 to 70 °C", "Range: -22 to 158 °F"]).to_owned(),
            );
        }
        let is_wrapped =
            subject == Subject::FrostGuard && self.dice.one_in(2) && self.truth.damaged_row.is_none();
        let separator = match (self.dice.one_in(2), self.has_decimal_comma) {
            (false, _) => self.dice.one_of(&["", "", "'"]),
            (true, false) => ",",
            (true, true) => ".",
        };
        let style = self.dice.below(12);
        let mut columns: Vec<Column> = Vec::new();
        let has_equal_names = self.dice.one_in(8);
        for values in &self.truth.probes {
            let names = match self.dice.below(3) {
                0 if subject.is_temperature() => &TEMPERATURES,
                1 => &MISLEADING,
                _ => &PLACES,
            };
            let unused = Vec::from_iter(
                names.iter().filter(|name| columns.iter().all(|(own, _)| !own.starts_with(**name))),
            );
            let name = self.dice.one_of(&unused);
            let has_unit = states_units
                && (columns.is_empty()
                    || is_fahrenheit
                    || subject == Subject::Current
                    || self.dice.one_in(2));
            let is_unit_in_cells = has_unit && (subject == Subject::Current || style == 0);
            self.units.push(match subject {
                Subject::Current if has_unit => "A",
                Subject::Current => "mA",
                _ => unit,
            });
            let damaged_row = self.truth.damaged_row.filter(|_| columns.is_empty());
            if is_unit_in_cells && self.truth.probes.len() == 1 && style >= 8 && damaged_row.is_none() {
                let cells = self.column("Value", |row| self.decimal(values[row]));
                return vec![cells, self.column("Unit", |_| "A".to_owned())];
            }
            let name = match columns.first() {
                Some((first, _)) if has_equal_names => first.clone(),
                Some(_) if subject == Subject::Air && !has_unit && style == 3 => {
                    format!("{name} (ppm vs. ref.)")
                }
                _ if has_unit && !is_unit_in_cells => format!("{name} ({unit})"),
                _ => (*name).to_owned(),
            };
            columns.push(self.column(&name, |row| {
                let value = values[row];
                let text = match subject {
                    Subject::Air if value >= 1000.0 => format!("1{separator}{:03}", value - 1000.0),
                    Subject::Air => value.to_string(),
                    Subject::Current if !has_unit => self.decimal(value * 1000.0),
                    _ if is_fahrenheit => self.decimal(value * 1.8 + 32.0),
                    _ if is_wrapped && value < 0.0 => self.decimal(value + 6553.6),
                    _ => self.decimal(value),
                };
                match style {
                    _ if damaged_row == Some(row) => format!("*{text} (door)"),
                    _ if is_unit_in_cells => format!("{text} {unit}"),
                    1 if !text.starts_with('-') && subject != Subject::Air => format!("+  {text}"),
                    2 if subject != Subject::Air => text.chars().map(full_width).collect(),
                    _ => text,
                }
            }));
        }
        columns
    }

    fn others(&mut self) -> Vec<Column> {
        let wave = |row: usize| (row as f64 / 3.0).sin();
        let flag = self.dice.one_of(&FLAGS);
        let mut all = vec![
            self.column(flag, |row| usize::from(row % 7 == 3).to_string()),
            self.column("High alarm", |_| self.decimal(9.0)),
            self.column("Humidity (%)", |row| self.decimal(50.0 + 5.0 * wave(row))),
            self.column("Battery (V)", |row| self.decimal(3.5 + wave(row) / 10.0)),
            self.column("Dew point (°C)", |row| self.decimal(-1.0 + wave(row))),
            self.column("Movement counter (movements)", |row| (row / 2).to_string()),
            self.column("Status", |row| if row % 5 == 0 { "alarm" } else { "ok" }.to_owned()),
            // Nothing tells these values from readings, so they may need a question.
            self.column("Aux", |row| self.decimal(20.0 + wave(row))),
        ];
        if self.truth.subject.is_temperature() {
            all.push(self.column("Dissolved oxygen", |row| self.decimal(100.0 + wave(row))));
            all.push(self.column("Device tilt", |row| self.decimal(6.0 + wave(row))));
        }
        all.into_iter().filter(|_| self.dice.one_in(6)).collect()
    }

    fn times(&mut self) -> Vec<Column> {
        // The last two records begin shortly before the clocks go back.
        let (start, zone) = self.dice.one_of(&[
            ("2026-03-14T07:00:00Z", "Europe/Berlin"),
            ("2026-06-03T20:00:00Z", "Europe/Berlin"),
            ("2026-01-05T03:00:00Z", "America/Chicago"),
            ("2025-10-25T23:40:00Z", "Europe/Berlin"),
            ("2025-11-02T04:40:00Z", "America/New_York"),
        ]);
        let start: Timestamp = start.parse().unwrap();
        let zone = TimeZone::get(zone).unwrap();
        let minutes = &self.truth.minutes;
        let time =
            |row: usize| (start + SignedDuration::from_mins(minutes[row])).to_zoned_datetime(zone.clone());
        self.first_day = time(0).date().to_string();
        let name = self.dice.one_of(&["Time", "Time", "Timestamp", "Zeit", "Fecha", "日時"]);
        let patterns: &[(&str, &str)] = match self.dice.below(13) {
            0 => return vec![self.column(name, |row| time(row).timestamp().to_string())],
            1 => return vec![self.column(name, |row| time(row).timestamp().as_second().to_string())],
            2 => return vec![self.column(name, |row| minutes[row].to_string())],
            3 => &[(name, "%Y-%m-%d %H:%M:%S")],
            4 => &[(name, "%Y-%m-%d %H:%M:%S %Z")],
            5 => &[(name, "%d.%m.%Y %H:%M")],
            6 => &[(name, "%m/%d/%Y %I:%M %p")],
            7 => &[("Date", "%d/%m/%Y"), ("Time", "%H:%M:%S")],
            8 => &[("Day", "%-d"), ("Month", "%-m"), ("Year", "%Y"), ("Time", "%H:%M")],
            9 => &[(name, "%b %d %H:%M:%S")],
            10 => &[("Day", "%d"), ("Month", "%m"), ("Hour", "%H"), ("Min", "%M")],
            _ => {
                let date = time(0).strftime(self.dice.one_of(&["%Y-%m-%d", "Date: %d.%m.%Y"]));
                self.preamble.push(date.to_string());
                &[(name, "%H:%M:%S")]
            }
        };
        patterns
            .iter()
            .map(|(name, pattern)| self.column(name, |row| time(row).strftime(pattern).to_string()))
            .collect()
    }
}

fn full_width(letter: char) -> char {
    if letter.is_ascii_digit() { char::from_u32(u32::from(letter) + 0xfee0).unwrap() } else { letter }
}
