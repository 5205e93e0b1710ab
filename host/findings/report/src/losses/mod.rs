//! Describes the causes of losses in words, and lists a finding's unreadable rows and messages for summaries
//! and reports.

mod cause;
mod paging;
mod rows;
#[cfg(test)]
mod tests;
mod words;

use inquisitor_model::finding::{Finding, has_times};
use inquisitor_model::format;
use inquisitor_model::loss::PossibleRange;

pub use self::cause::cause;
pub(crate) use self::cause::fact;
use crate::audience::Audience;
use crate::times::Times;

/// An unreadable row or message. If the finding groups several of them, this describes the first.
pub(crate) struct Unreadable<'a> {
    pub(crate) instrument: &'a str,
    /// The formatted time span of the rows. Empty if the rows have no times.
    pub(crate) when: String,
    /// The description of the problem, with the line or topic and the unreadable text.
    pub(crate) why: String,
    pub(crate) number: u64,
}

/// Returns the finding's unreadable entries in time order, and the total number of rows that they represent.
pub(crate) fn unreadable<'a>(
    finding: &'a Finding,
    audience: Audience,
    times: &Times,
) -> (Vec<Unreadable<'a>>, u64) {
    let mut rows = Vec::new();
    for one in finding.losses.iter().filter(|one| one.loss.is_of_rows()) {
        let loss = &one.loss;
        let when = if has_times(&finding.requirements, &one.instrument) {
            times.span(loss.from, loss.until)
        } else {
            String::new()
        };
        // If the unreadable text may be a placeholder for a missing reading, omit the advice here. The
        // requirement's own advice already gives the complete setting for such placeholders.
        let mut why =
            if loss.cause.may_be_placeholder() { fact(&loss.cause) } else { cause(&loss.cause, audience) };
        for range in loss.could_be.ranges() {
            why += &format!("; the reading could be {}", possible(range));
        }
        rows.push(Unreadable { instrument: &one.instrument, when, why, number: loss.number() });
    }
    let number = rows.iter().fold(0_u64, |sum, row| sum.saturating_add(row.number));
    (rows, number)
}

fn possible(PossibleRange { least, greatest, unit }: &PossibleRange) -> String {
    let mut numbers = format::plain(*least);
    if least < greatest {
        numbers += &format!(" to {}", format::plain(*greatest));
    }
    format::with_unit(&numbers, unit.as_deref().unwrap_or("1"))
}
