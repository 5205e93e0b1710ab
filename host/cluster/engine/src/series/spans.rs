//! Finds where the next period begins and ends. An edit of the manifest ends a period only if it changes the
//! plan's calendar.

use std::num::NonZeroUsize;

use inquisitor_journal::Journal;
use inquisitor_manifest::spec::Calendar;
use inquisitor_values::{InquiryId, Timestamp};
use lru::LruCache;
use parking_lot::Mutex;

use super::revisions::Revisions;
use crate::error::EngineError;

/// The number of inquiries whose calendars are remembered.
const MAX_REMEMBERED: NonZeroUsize = NonZeroUsize::new(10_000).unwrap();

/// A period or a range, with the inquiries that judge it.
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
        while self.revisions.newest.submitted >= self.until {
            if !self.revisions.drop_newest() {
                break;
            }
        }
        self
    }
}

/// A period that has not been closed yet.
pub(crate) struct OpenPeriod {
    name: String,
    pub(crate) from: Timestamp,
    /// The end of the period (exclusive).
    pub(crate) until: Timestamp,
}

impl OpenPeriod {
    /// Loads the inquiries that ran during the period. `id` is the inquiry for which the period was listed.
    pub(crate) async fn span(self, journal: &dyn Journal, id: &InquiryId) -> Result<Span, EngineError> {
        let revisions = Revisions::of(journal, id, &(self.from..self.until)).await?;
        Ok(Span { name: self.name, from: self.from, until: self.until, revisions })
    }
}

/// Each calendar that a lineage has had, with the time from which it applied, oldest first.
type CalendarChanges = Vec<(Timestamp, Calendar)>;

/// Remembers the calendars up to each inquiry. They never change, so an edit loads only its own definition, however
/// many edits the open period has had.
pub(crate) struct Calendars(Mutex<LruCache<InquiryId, CalendarChanges>>);

impl Default for Calendars {
    fn default() -> Self {
        Self(Mutex::new(LruCache::sparse(MAX_REMEMBERED)))
    }
}

impl Calendars {
    /// Returns the periods of the lineage up to and including the inquiry `id`. There are none if that inquiry has no
    /// calendar.
    pub(crate) async fn open_periods(
        &self,
        journal: &dyn Journal,
        id: &InquiryId,
    ) -> Result<OpenPeriods, EngineError> {
        let last = journal.lineage(id).await?.1.closed;
        let mut calendars = CalendarChanges::new();
        let mut next = Some(id.to_owned());
        while let Some(id) = next.take() {
            if let Some(known) = self.0.lock().get(&id) {
                calendars.splice(0..0, known.iter().cloned());
                break;
            }
            let Some(inquiry) = journal.definition(&id).await? else { break };
            let Some(calendar) = inquiry.plan.calendar() else { break };
            calendars.insert(0, (inquiry.submitted, calendar.clone()));
            if last.as_ref().is_none_or(|(_, until)| *until < inquiry.submitted) {
                next = journal.replaced(&id).await?;
            }
        }
        calendars.dedup_by(|(_, later), (_, earlier)| later == earlier);
        if !calendars.is_empty() {
            self.0.lock().put(id.to_owned(), calendars.clone());
        }
        Ok(OpenPeriods { calendars, last })
    }
}

/// An endless iterator over the periods of a lineage that are not closed yet.
pub(crate) struct OpenPeriods {
    calendars: CalendarChanges,
    /// The name and the end time of the previous period.
    last: Option<(String, Timestamp)>,
}

impl Iterator for OpenPeriods {
    type Item = OpenPeriod;

    fn next(&mut self) -> Option<OpenPeriod> {
        let (first, _) = *self.calendars.first()?;
        let from = self.last.as_ref().map_or(first, |(_, until)| first.max(*until));
        let position = self.calendars.iter().rposition(|(since, _)| *since <= from)?;
        let (date, end) = self.calendars[position].1.period_at(from);
        let until = self.calendars.get(position + 1).map_or(end, |(changed, _)| end.min(*changed));
        let name = numbered(date, self.last.as_ref().map(|(name, _)| name.as_str()));
        self.last = Some((name.clone(), until));
        if from < until { Some(OpenPeriod { name, from, until }) } else { None }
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
