//! The unreadable rows and messages of a finding, as summaries and reports list them.

use inquisitor_findings::finding::{Finding, has_times};

use crate::times::Times;

/// The end of a cause that proposes a parameter. The advice of a requirement gives the whole line or flag.
const NULL_VALUES: &str = "; if it stands for a missing reading, add it to `null_values`";

/// One row or message, or the first of several that the finding sums up.
pub(crate) struct Unreadable<'a> {
    pub(crate) instrument: &'a str,
    /// Empty if the rows have no times.
    pub(crate) when: String,
    /// The line or the topic, and the text.
    pub(crate) why: &'a str,
    pub(crate) number: u64,
}

/// The entries in time order, and the number of rows that they stand for.
pub(crate) fn unreadable<'a>(finding: &'a Finding, times: &Times) -> (Vec<Unreadable<'a>>, u64) {
    let rows = finding.losses.iter().filter(|one| one.loss.is_of_rows()).map(|one| Unreadable {
        instrument: &one.instrument,
        when: match (one.loss.from, one.loss.until) {
            _ if !has_times(&finding.requirements, &one.instrument) => String::new(),
            (from, until) if from == until => times.at(from),
            (from, until) => times.span(from, until),
        },
        why: one.loss.why.strip_suffix(NULL_VALUES).unwrap_or(&one.loss.why),
        number: one.loss.number(),
    });
    let rows: Vec<Unreadable<'_>> = rows.collect();
    let number = rows.iter().fold(0_u64, |sum, row| sum.saturating_add(row.number));
    (rows, number)
}
