//! Reads the readings of an inquiry, and determines for each reading whether the finding uses it.

mod corrections;
mod exclusions;
mod export;
mod parquet;
mod reader;
mod repeats;
mod sheet;
mod stored;

use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_api_types::page::Page;
use inquisitor_api_types::readings::{ReadingItem, ReadingsQuery};
use inquisitor_engine::Revisions;
use inquisitor_values::{InquiryId, Timestamp};

use super::plan::from_plan;
use super::{inquiries, page};
use crate::state::App;
pub(super) use corrections::Corrections;
use exclusions::Exclusions;
use export::Export;
pub use reader::json;
use reader::{Content, Parts, Reader, Selection};
pub use sheet::Lines;
pub(crate) use stored::Stored;
pub(super) use stored::corrected;

/// A page of the readings of an inquiry.
pub async fn list(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    query: ReadingsQuery,
) -> Result<Page<ReadingItem>> {
    let mut page = read_page(app, principal, id, query).await?;
    repeats::mark(app, principal, id, &mut page.items).await?;
    Ok(page)
}

async fn read_page(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    query: ReadingsQuery,
) -> Result<Page<ReadingItem>> {
    let (limit, from) = paging(&query)?;
    let selection = select(app, principal, id, query).await?;
    let (mut parts, selection, exclusions) = open(app, id, selection, from).await?;
    let tenant = principal.sees();
    let mut items = Vec::new();
    let mut turn = None;
    while let Some(part) = parts.next(app).await? {
        let start = Cursor { position: part.position, round: part.round, index: 0 };
        let skip = match from {
            Some(from) if (start.position, start.round) == (from.position, from.round) => from.index,
            _ => 0,
        };
        if matches!(part.content, Content::Blob(..)) && turn.is_none() {
            turn = Some(app.budgets.large_response(tenant).await?);
        }
        let mut reader = Reader::open(app, part, tenant).await?;
        while let Some(item) = reader.next_in_turn(&exclusions).await {
            if item.index < skip || !selection.takes(&item) {
                continue;
            }
            if items.len() == limit {
                let next = Cursor { index: item.index, ..start };
                return Ok(Page { items, next: Some(next.to_string()) });
            }
            items.push(item);
        }
    }
    Ok(Page { items, next: None })
}

/// Streams all readings of an inquiry as CSV, in batches of lines.
pub async fn csv(app: Arc<App>, principal: Principal, id: &InquiryId, query: ReadingsQuery) -> Result<Lines> {
    let (_, from) = paging(&query)?;
    if query.limit.is_some() || from.is_some() {
        return Err(AppError::invalid("`limit` and `cursor` are for JSON; CSV has all readings"));
    }
    let selection = select(&app, &principal, id, query).await?;
    // Wait for a response slot before reading anything large.
    let turn = app.budgets.large_response(principal.sees()).await?;
    let (parts, selection, exclusions) = open(&app, id, selection, None).await?;
    let since = selection.since.unwrap_or(Timestamp::MIN);
    let revisions = Revisions::of(app.conductor.as_ref(), id, &(since..Timestamp::MAX)).await?;
    Export { _turn: turn, revisions, parts, exclusions, selection, since }.csv(app, principal).await
}

fn paging(query: &ReadingsQuery) -> Result<(usize, Option<Cursor>)> {
    Ok((page::limit(query.limit)?, query.cursor.as_deref().map(Cursor::parse).transpose()?))
}

/// Checks that the principal may read the readings, and returns the filter that the query describes.
async fn select(app: &App, principal: &Principal, id: &InquiryId, query: ReadingsQuery) -> Result<Selection> {
    let since = query.since.as_deref().map(since).transpose()?;
    inquiries::check_has_readings(app, principal, id).await?;
    Ok(Selection { step: query.step, instrument: query.instrument, quantity: query.quantity, since })
}

async fn open(
    app: &App,
    id: &InquiryId,
    selection: Selection,
    from: Option<Cursor>,
) -> Result<(Parts, Selection, Exclusions)> {
    let start = from.map_or((0, 0), |from| (from.position, from.round));
    let inquiry = id.to_owned();
    let parts = from_plan(app, id, move |plan| (Parts::new(&inquiry, &plan, &selection, start), selection));
    let (parts, selection) = parts.await?.ok_or_else(|| inquiries::missing(id))?;
    let is_of_watch = app.conductor.summary(id).await?.is_some_and(|summary| summary.continuous);
    Ok((parts, selection, Exclusions::of(inquiries::latest_finding(app, id).await?, is_of_watch).await?))
}

fn since(text: &str) -> Result<Timestamp> {
    let time = text.parse::<jiff::Timestamp>().ok().and_then(Timestamp::from_jiff);
    time.ok_or_else(|| {
        AppError::invalid("`since` is no time as in RFC 3339; write it as `2026-12-18T06:00:00Z`")
    })
}

/// A position among the readings of an inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Cursor {
    position: usize,
    round: u32,
    index: usize,
}

impl Cursor {
    fn parse(text: &str) -> Result<Self> {
        let mut numbers = text.split('.');
        let mut next = || numbers.next();
        let cursor = match (next(), next(), next(), next()) {
            (Some(position), Some(round), Some(index), None) => {
                match (position.parse(), round.parse(), index.parse()) {
                    (Ok(position), Ok(round), Ok(index)) => Some(Self { position, round, index }),
                    _ => None,
                }
            }
            _ => None,
        };
        cursor.ok_or_else(page::bad_cursor)
    }
}

impl std::fmt::Display for Cursor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}.{}", self.position, self.round, self.index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_in_any_zone_is_one_that_sorts_among_those_of_readings() {
        assert_eq!(
            since("2026-12-18T07:00:00+01:00").unwrap(),
            Timestamp::from_nanos(1_797_573_600_000_000_000)
        );
        for wrong in ["", "yesterday", "2026-12-18", "9000-01-01T00:00:00Z"] {
            assert!(matches!(since(wrong), Err(AppError::Invalid { .. })), "{wrong}");
        }
    }

    #[test]
    fn a_cursor_is_a_position() {
        let place = Cursor { position: 3, round: 1, index: 250 };
        assert_eq!(Cursor::parse(&place.to_string()).unwrap(), place);
        for wrong in ["", "1.2", "1.2.3.4", "a.b.c", "-1.0.0"] {
            assert!(matches!(Cursor::parse(wrong), Err(AppError::Invalid { .. })), "{wrong}");
        }
    }
}
