//! Finds times that have a day and a month, but no year.

use inquisitor_model::explanation::Explanation;
use inquisitor_values::{Parameter, Setting};
use jiff::fmt::strtime;

use super::{Holds, Search, Times};
use crate::file::detect::names;
use crate::file::detect::refusal::Refusal;
use crate::file::origin::Origin;
use crate::file::time::written::{DAY, DateOrder};
use crate::file::time::{Format, with_year};
use crate::parameters::shown;

/// The patterns of a day with its month. Those with only a space between two numbers are for joined columns.
#[rustfmt::skip]
const DATES: [&str; 13] = [
    "%b %d", "%d %b", "%b-%d", "%d-%b", "%a %b %d", "%B %d", "%d %B", "%d.%m.", "%d.%m", "%d/%m", "%m/%d", "%d-%m", "%m-%d",
];
const CLOCKS: [&str; 4] = ["%H:%M:%S%.f", "%H:%M", "%I:%M:%S %p", "%I:%M %p"];
/// The patterns of the columns `Month` and `Day` when they are joined with the columns after them.
const JOINED: [&str; 6] =
    ["%m %d %H %M %S", "%m %d %H %M", "%m %d %H", "%m %d %H:%M:%S%.f", "%m %d %H:%M", "%m %d"];

impl Search<'_> {
    /// Returns whether the rows can have no better times than such without a year.
    pub(in crate::file::detect) fn may_lack_year(&self) -> bool {
        if let Some(format) = &self.options.format {
            return matches!(format, Format::Yearless(_));
        }
        let has_times = |column: usize| {
            let counts = || self.counting(column, false, &mut Vec::new()).is_some();
            let may_count = self.columns[column].is_declared || names::may_be_epoch(self.name(column));
            !matches!(self.holds(column), Holds::Clocks | Holds::Other) || (may_count && counts())
        };
        self.origin != Origin::Live
            && self.options.since.is_none()
            && !self.declared().chain(self.open()).any(has_times)
    }

    /// Returns the columns that together form a time without a year.
    pub(in crate::file::detect) fn parts_without_year(&self) -> Vec<usize> {
        if self.has_joined || self.declared().next().is_some() {
            return Vec::new();
        }
        let clock = self.open().find(|column| self.holds(*column) == Holds::Clocks);
        let mut parts = self.named_parts(&names::PARTS[1..], Vec::new());
        if parts.len() == 2 {
            parts.extend(clock);
        }
        if parts.len() >= 2 {
            return parts;
        }
        // A number such as `14.03` is a date only under the name of one.
        let has_dates = |column: &usize| {
            names::is_time(self.name(*column)) && DATES.iter().any(|pattern| self.fits(*column, pattern))
        };
        self.open().find(has_dates).zip(clock).map(<[usize; 2]>::from).into_iter().flatten().collect()
    }

    fn fits(&self, column: usize, pattern: &str) -> bool {
        self.mostly(column, |text| strtime::parse(pattern, text).is_ok())
    }

    /// Returns the column of times without a year, if there is one.
    ///
    /// # Errors
    /// If the `date` parameter does not give the date of its first row.
    pub(in crate::file::detect) fn times_without_year(&self) -> Result<Option<Times>, Refusal> {
        let mut patterns = Vec::new();
        match &self.options.format {
            Some(Format::Yearless(pattern)) => patterns.push(pattern.clone()),
            _ => {
                for date in DATES {
                    patterns.extend(CLOCKS.map(|clock| format!("{date} {clock}")));
                }
            }
        }
        for column in self.declared().chain(self.open()) {
            let is_joined = self.has_joined && column + 1 == self.columns.len();
            let joined = JOINED.into_iter().filter(|_| is_joined && self.options.format.is_none());
            let fitting = Vec::from_iter(
                patterns.iter().map(String::as_str).chain(joined).filter(|one| self.fits(column, one)),
            );
            if !fitting.is_empty() {
                let format = Format::Yearless(self.dated_pattern(column, &fitting)?.to_owned());
                return Ok(Some(Times { columns: vec![column], format, is_elapsed: false, has_unit: false }));
            }
        }
        Ok(None)
    }

    /// Returns the pattern by which the first row has the given date. That also tells the day from the month.
    fn dated_pattern<'p>(&self, column: usize, patterns: &[&'p str]) -> Result<&'p str, Refusal> {
        let is_time = |text: &&[u8]| patterns.iter().any(|pattern| strtime::parse(pattern, text).is_ok());
        let first = self.cells(column).find(is_time).unwrap_or_default();
        let fact = format!(
            "column {} begins with {}, which has no year",
            shown(self.name(column)),
            shown(&String::from_utf8_lossy(first))
        );
        let Some(day) = self.options.date else {
            let message =
                Explanation::from(format!("{fact}; give the date of that row in ")).then(Parameter::Date);
            return Err(Refusal::Question { choices: Vec::new(), message });
        };
        let has_date = |pattern: &&str| {
            with_year(pattern, first, day.saturating_mul(DAY))
                .is_some_and(|shown| shown.div_euclid(DAY) == day)
        };
        let dated = Vec::from_iter(patterns.iter().copied().filter(has_date));
        if dated.is_empty() {
            let message = Explanation::from(format!("{fact}, and ")).then(Parameter::Date);
            let message = message.then(" names another day; give the date of that row");
            return Err(Refusal::Question { choices: Vec::new(), message });
        }
        self.ordered_pattern(column, &dated, day)
    }

    /// Chooses among the patterns that agree on a first date such as `01/01`.
    fn ordered_pattern<'p>(&self, column: usize, patterns: &[&'p str], day: i64) -> Result<&'p str, Refusal> {
        let read = |pattern: &str| {
            Vec::from_iter(self.cells(column).map(|text| with_year(pattern, text, day.saturating_mul(DAY))))
        };
        if patterns.iter().all(|pattern| read(pattern) == read(patterns[0])) {
            return Ok(patterns[0]);
        }
        if let Some(order) = self.options.order {
            let has_order = |pattern: &&str| pattern.starts_with("%d") == (order == DateOrder::Dmy);
            return Ok(patterns.iter().copied().find(has_order).unwrap_or(patterns[0]));
        }
        let choices = [DateOrder::Dmy, DateOrder::Mdy]
            .map(|order| Setting::DateOrder { order: order.name().to_owned() });
        let message =
            format!("nothing tells the order of day and month in column {}", shown(self.name(column)));
        Err(Refusal::Question { choices: choices.into(), message: message.into() })
    }
}
