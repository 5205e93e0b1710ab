//! Fills one page with the readings of an inquiry, step by step.

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::page::Page;
use inquisitor_api_types::readings::ReadingItem;
use inquisitor_values::Timestamp;

use super::corrections::Corrections;
use super::exclusions::Exclusions;
use super::of_series::InquirySeries;
use super::reader::{Content, Part, Parts, Reader, Selection};
use super::stored::{Stored, item_of};
use crate::queries::page::bad_cursor;
use crate::state::App;

/// A position among the readings of an inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cursor {
    /// The position of the step.
    pub(super) position: usize,
    /// The number of a round. In a series, it is the date of a reading in nanoseconds.
    moment: i64,
    /// The number of readings before this one in that round, or with that date.
    index: usize,
}

pub(super) struct Listing<'a> {
    pub(super) app: &'a App,
    pub(super) principal: &'a Principal,
    pub(super) series: InquirySeries,
    pub(super) selection: Selection,
    pub(super) exclusions: Exclusions,
    pub(super) from: Option<Cursor>,
    pub(super) limit: usize,
    pub(super) items: Vec<ReadingItem>,
}

impl Listing<'_> {
    pub(super) async fn page(mut self, mut steps: Parts) -> Result<Page<ReadingItem>> {
        while let Some((position, parts)) = steps.next_step(self.app).await? {
            let resumed = self.from.filter(|from| from.position == position);
            let since = resumed.map_or(Timestamp::MIN, |from| Timestamp::from_nanos(from.moment));
            let next = match self.series.of_step(position, since) {
                Some(stored) => self.add_stored(position, &parts, &stored).await?,
                None => self.add_recorded(position, parts).await?,
            };
            if let Some(next) = next {
                return Ok(Page { items: self.items, next: Some(next.to_string()) });
            }
        }
        Ok(Page { items: self.items, next: None })
    }

    /// Adds the readings in a step's records. Returns the first reading that does not fit, if there is one.
    async fn add_recorded(&mut self, position: usize, parts: Vec<Part>) -> Result<Option<Cursor>> {
        let tenant = self.principal.sees();
        let mut turn = None;
        for part in parts {
            let moment = i64::from(part.round);
            if Some(Cursor { position, moment, index: usize::MAX }) < self.from {
                continue;
            }
            if matches!(part.content, Content::Blob(..)) && turn.is_none() {
                turn = Some(self.app.budgets.large_response(tenant).await?);
            }
            let mut reader = Reader::open(self.app, part, tenant).await?;
            while let Some(item) = reader.next_in_turn(&self.exclusions).await {
                let cursor = Cursor { position, moment, index: item.index };
                if Some(cursor) < self.from || !self.selection.takes(&item) {
                    continue;
                }
                if self.items.len() == self.limit {
                    return Ok(Some(cursor));
                }
                self.items.push(item);
            }
        }
        Ok(None)
    }

    /// Like [`Self::add_recorded`], for the readings in the series. They are listed by their dates.
    async fn add_stored(
        &mut self,
        position: usize,
        parts: &[Part],
        stored: &Stored,
    ) -> Result<Option<Cursor>> {
        let mark = self.series.marker(position, parts, &self.selection, &self.exclusions);
        for window in stored.windows() {
            let window = window.read(self.app, self.principal, &mut Corrections::default()).await?;
            let mut entries = Vec::from_iter(window.readings().entries());
            entries.sort_by_key(|one| {
                (one.time, one.provenance.submitted, one.provenance.round, one.provenance.index)
            });
            for same_date in entries.chunk_by(|one, next| one.time == next.time) {
                for (index, entry) in same_date.iter().enumerate() {
                    let cursor = Cursor { position, moment: entry.time.as_nanos(), index };
                    let mut item = item_of(entry, &stored.revisions);
                    if Some(cursor) < self.from || !mark(entry.provenance, &mut item) {
                        continue;
                    }
                    if self.items.len() == self.limit {
                        return Ok(Some(cursor));
                    }
                    self.items.push(item);
                }
            }
        }
        Ok(None)
    }
}

impl Cursor {
    pub(super) fn parse(text: &str) -> Result<Self> {
        let [position, moment, index] = Vec::from_iter(text.split('.'))[..] else { return Err(bad_cursor()) };
        match (position.parse(), moment.parse(), index.parse()) {
            (Ok(position), Ok(moment), Ok(index)) => Ok(Self { position, moment, index }),
            _ => Err(bad_cursor()),
        }
    }
}

impl std::fmt::Display for Cursor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}.{}", self.position, self.moment, self.index)
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_access::error::AppError;

    use super::*;

    #[test]
    fn a_cursor_is_a_position() {
        let place = Cursor { position: 3, moment: 1, index: 250 };
        assert_eq!(Cursor::parse(&place.to_string()).unwrap(), place);
        for wrong in ["", "1.2", "1.2.3.4", "a.b.c", "-1.0.0"] {
            assert!(matches!(Cursor::parse(wrong), Err(AppError::Invalid { .. })), "{wrong}");
        }
    }
}
