//! Finds where the next period begins and ends. An edit of the manifest ends a period only if it changes the
//! plan's calendar.

use std::sync::Arc;

use inquisitor_journal::{Inquiry, Journal};
use inquisitor_values::{InquiryId, Timestamp};

use super::Revisions;
use crate::error::EngineError;

/// A period that has not been closed yet.
#[derive(Clone)]
pub(crate) struct Span {
    pub(crate) name: String,
    pub(crate) from: Timestamp,
    /// The end of the period (exclusive).
    pub(crate) until: Timestamp,
    /// The inquiries that ran during the period.
    pub(crate) revisions: Revisions,
}

impl Span {
    /// Returns the span cut off at `end`.
    pub(crate) fn ending_at(mut self, end: Timestamp) -> Self {
        self.until = self.until.min(end);
        while self.revisions.newest.submitted >= self.until
            && let Some(before) = self.revisions.earlier.pop()
        {
            self.revisions.newest = before;
        }
        self
    }
}

/// An endless iterator over the periods of a lineage that are not closed yet.
pub(crate) struct Spans {
    /// The inquiries that ran after the last closed period and whose plans have periods, oldest first.
    inquiries: Vec<Arc<Inquiry>>,
    /// The name and the end time of the previous period.
    last: Option<(String, Timestamp)>,
}

impl Spans {
    /// Returns the spans of the lineage up to and including the inquiry `id`. The iterator is empty if the
    /// inquiry has no periods.
    pub(crate) async fn of(journal: &dyn Journal, id: &InquiryId) -> Result<Self, EngineError> {
        let last = journal.lineage(id).await?.1.closed;
        let mut inquiries = Vec::new();
        let mut next = Some(id.to_owned());
        while let Some(id) = next.take() {
            let Some(inquiry) = journal.definition(&id).await?.filter(|one| one.plan.calendar().is_some())
            else {
                break;
            };
            if last.as_ref().is_none_or(|(_, until)| *until < inquiry.submitted) {
                next = journal.lineage(&id).await?.0.takeover.map(|takeover| takeover.predecessor);
            }
            inquiries.insert(0, Arc::new(inquiry));
        }
        Ok(Self { inquiries, last })
    }
}

impl Iterator for Spans {
    type Item = Span;

    fn next(&mut self) -> Option<Span> {
        let first = self.inquiries.first()?.submitted;
        let from = self.last.as_ref().map_or(first, |(_, until)| first.max(*until));
        let position = self.inquiries.iter().rposition(|inquiry| inquiry.submitted <= from)?;
        let calendar = self.inquiries[position].plan.calendar()?;
        let (date, end) = calendar.period_at(from);
        let goes_on = |next: &&Arc<Inquiry>| next.submitted < end && next.plan.calendar() == Some(calendar);
        let last = position + self.inquiries[position + 1..].iter().take_while(goes_on).count();
        let until = self.inquiries.get(last + 1).map_or(end, |successor| end.min(successor.submitted));
        let revisions = Revisions {
            earlier: self.inquiries[position..last].to_vec(),
            newest: self.inquiries[last].clone(),
        };
        let name = numbered(date, self.last.as_ref().map(|(name, _)| name.as_str()));
        self.last = Some((name.clone(), until));
        (from < until).then_some(Span { name, from, until, revisions })
    }
}

/// Returns the name of a period, which is normally `date`. `before` is the name of the previous period. If
/// `date` is not later than that period's date, the result is that period's date with the next part number,
/// such as `.2`. This keeps names unique even if a change of time zone sets the date back.
fn numbered(date: String, before: Option<&str>) -> String {
    let (earlier, part) = before.map_or(("", ""), |before| before.split_once('.').unwrap_or((before, "1")));
    match part.parse::<u32>() {
        Ok(part) if earlier.len() == date.len() && *earlier >= *date => format!("{earlier}.{}", part + 1),
        _ => date,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_of_one_day_are_numbered() {
        let after = |before| numbered("2026-03-29".to_owned(), before);
        assert_eq!([after(None), after(Some("2026-03-28.2"))], ["2026-03-29", "2026-03-29"]);
        assert_eq!(
            [after(Some("2026-03-29")), after(Some("2026-03-29.9"))],
            ["2026-03-29.2", "2026-03-29.10"]
        );
        assert_eq!([after(Some("2026-03-30")), after(Some("2026-W13"))], ["2026-03-30.2", "2026-03-29"]);
    }
}
