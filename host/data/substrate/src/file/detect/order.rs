//! Infers the order of day, month and year from the dates in the file.

use inquisitor_model::explanation::Explanation;
use inquisitor_values::Setting;

use super::refusal::Refusal;
use crate::file::time::written::{DAY, Date, DateOrder, Written};

/// The evidence from the dates seen so far for each order in [`DateOrder::ALL`].
#[derive(Debug, Clone, Default)]
pub(super) struct Votes {
    /// For each order, whether it is ruled out because it would make some date invalid.
    is_out: [bool; 3],
    /// For each order, how often the date changed between two rows that are less than a day apart.
    midnights: [u64; 3],
    has_several_a_day: bool,
    has_several_days: bool,
    /// For each pair of orders, whether they ever gave different days.
    differ: [[bool; 3]; 3],
    previous: Option<Written>,
    /// The first date whose order is ambiguous, with its text and its line.
    first: Option<(Date, String, u64)>,
}

impl Votes {
    pub(super) fn see(&mut self, text: &[u8], is_joined: bool, line: u64) {
        let Some(written @ Written { date: Some(date @ Date { order: None, .. }), .. }) =
            Written::scan_parts(text, is_joined)
        else {
            return;
        };
        let days = DateOrder::ALL.map(|order| date.days(Some(order)));
        // Ignore a date that is invalid in all remaining orders. The error is reported later, when its row is
        // read.
        if self.left().all(|order| days[order].is_none()) {
            return;
        }
        self.first.get_or_insert_with(|| (date, String::from_utf8_lossy(text).into_owned(), line));
        let previous = self.previous.replace(written);
        for (position, order) in DateOrder::ALL.into_iter().enumerate() {
            self.is_out[position] |= days[position].is_none();
            (0..3).for_each(|other| self.differ[position][other] |= days[position] != days[other]);
            match previous {
                Some(previous) if previous.date == written.date => {
                    self.has_several_a_day |= previous.clock != written.clock;
                }
                Some(previous) => {
                    self.has_several_days = true;
                    let step = previous
                        .shown(Some(order))
                        .zip(written.shown(Some(order)))
                        .map(|(from, to)| to.abs_diff(from));
                    self.midnights[position] += u64::from(step.is_some_and(|step| step < DAY as u64));
                }
                None => {}
            }
        }
    }

    fn left(&self) -> impl Iterator<Item = usize> {
        (0..3).filter(|order| !self.is_out[*order])
    }

    /// Returns the index of the only order under which every date is valid. If several orders remain, returns
    /// the one under which the date most often advances by one day at midnight. Returns `None` if no order is
    /// better than all the others.
    fn winner(&self) -> Option<usize> {
        let beats = |order: usize, other: usize| {
            self.has_several_a_day && self.midnights[order] > self.midnights[other]
        };
        self.left().find(|order| self.left().all(|other| other == *order || beats(*order, other)))
    }

    /// Whether the order is still undecided, so that more rows may be needed.
    pub(super) fn is_open(&self) -> bool {
        self.first.is_some() && self.winner().is_none()
    }

    /// Decides the order of the dates. Returns `None` if no date was ambiguous. `stated` is the order that
    /// the header gives.
    pub(super) fn decide(
        &self,
        column: &str,
        stated: Option<DateOrder>,
        assumptions: &mut Vec<Explanation>,
    ) -> Result<Option<DateOrder>, Refusal> {
        let Some((date, text, line)) = &self.first else { return Ok(None) };
        let same = || self.left().find(|order| self.left().all(|other| !self.differ[*order][other]));
        if let Some(order) = self.winner().or_else(same) {
            if self.left().any(|other| self.differ[order][other]) {
                let name = DateOrder::ALL[order].name();
                assumptions.push(
                    format!("Dates are read in the order {name}, in which midnight leads to the next day.")
                        .into(),
                );
            }
            return Ok(Some(DateOrder::ALL[order]));
        }
        if self.left().any(|order| Some(DateOrder::ALL[order]) == stated) {
            return Ok(stated);
        }
        if date.is_dotted() {
            assumptions.push(format!("Dates such as {text} are read with the day first.").into());
            return Ok(Some(DateOrder::Dmy));
        }
        // If all rows have the same date, the order does not affect the intervals between them. Assume that
        // the year comes last, as it does in nearly every program.
        if let [order @ (0 | 1), 2] = self.left().collect::<Vec<_>>()[..]
            && !self.has_several_days
        {
            assumptions.push(format!("The date in {text} is read with the year last.").into());
            return Ok(Some(DateOrder::ALL[order]));
        }
        let setting = |order: usize| Setting::DateOrder { order: DateOrder::ALL[order].name().to_owned() };
        // Most records are short, so the order that gives the shortest one comes first.
        let length = |order: &usize| {
            let order = Some(DateOrder::ALL[*order]);
            Some(self.previous?.date?.days(order)?.abs_diff(date.days(order)?))
        };
        let mut orders: Vec<usize> = self.left().collect();
        orders.sort_by_key(length);
        let choices: Vec<Setting> = orders.into_iter().map(setting).collect();
        let mut message = Explanation::from(format!(
            "{column} has dates such as {text:?} (line {line}), and nothing tells the order of day, month and year; write "
        ));
        for (position, choice) in choices.iter().enumerate() {
            if position > 0 {
                message = message.then(" or ");
            }
            message = message.then(choice.clone());
        }
        Err(Refusal::Question { choices, message })
    }
}
