//! Reads the readings of an inquiry, and determines for each reading whether the finding uses it.

mod corrections;
mod exclusions;
mod export;
mod listing;
mod of_series;
mod parquet;
mod reader;
mod sheet;
mod stored;

use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_api_types::page::Page;
use inquisitor_api_types::readings::{ReadingItem, ReadingsQuery};
use inquisitor_values::{InquiryId, Timestamp};

use super::plan::from_plan;
use super::{inquiries, page};
use crate::state::App;
pub(super) use corrections::Corrections;
use exclusions::Exclusions;
use export::Export;
use listing::{Cursor, Listing};
use of_series::InquirySeries;
pub use reader::json;
use reader::{Parts, Selection};
pub use sheet::Lines;
pub(crate) use stored::Stored;
pub(super) use stored::correction_of;

/// A page of the readings of an inquiry.
pub async fn list(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    query: ReadingsQuery,
) -> Result<Page<ReadingItem>> {
    let (limit, from) = paging(&query)?;
    let selection = select(app, principal, id, query).await?;
    let series = InquirySeries::open(app, id, &selection).await?;
    let (parts, selection, exclusions) = open(app, id, selection, from).await?;
    Listing { app, principal, series, selection, exclusions, from, limit, items: Vec::new() }
        .page(parts)
        .await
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
    let series = InquirySeries::open(&app, id, &selection).await?;
    let (parts, selection, exclusions) = open(&app, id, selection, None).await?;
    Export { _turn: turn, series, parts, exclusions, selection }.csv(app, principal).await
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
    let start = from.map_or(0, |from| from.position);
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
}
