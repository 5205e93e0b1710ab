//! The causes of losses in words, and the unreadable rows and messages of a finding as summaries and reports list them.

mod cause;
mod paging;
mod rows;
#[cfg(test)]
mod tests;
mod words;

use inquisitor_findings::finding::{Finding, has_times};

pub use self::cause::cause;
pub(crate) use self::cause::fact;
use crate::audience::Audience;
use crate::times::Times;

/// One row or message, or the first of several that the finding sums up.
pub(crate) struct Unreadable<'a> {
    pub(crate) instrument: &'a str,
    /// Empty if the rows have no times.
    pub(crate) when: String,
    /// The line or the topic, and the text.
    pub(crate) why: String,
    pub(crate) number: u64,
}

/// The entries in time order, and the number of rows that they stand for.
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
        // The advice of a requirement gives the whole line for the texts that may stand for missing readings.
        let why =
            if loss.cause.may_be_placeholder() { fact(&loss.cause) } else { cause(&loss.cause, audience) };
        rows.push(Unreadable { instrument: &one.instrument, when, why, number: loss.number() });
    }
    let number = rows.iter().fold(0_u64, |sum, row| sum.saturating_add(row.number));
    (rows, number)
}
