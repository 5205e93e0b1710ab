//! The readings of an inquiry, and whether the finding uses each.

mod export;
mod types;
mod walk;

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, header};
use inquisitor_ledger::rfc3339;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::extract::{Path, Query, prefers};
use super::inquiries;
use super::page::{self, Page};
use super::problems::OfSomething;
use super::shared::from_plan;
use crate::app::App;
use crate::gate::Caller;
use crate::problem::{Problem, Result};
use export::Export;
use walk::{Content, Judgement, Parts, Selection, Walk};

pub(super) use walk::json;

pub use types::{ReadingExclusion, ReadingItem, ReadingUse, ValueType};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(readings))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ReadingsQuery {
    /// Only readings of the step of this name.
    step: Option<String>,
    /// Only readings of this instrument.
    instrument: Option<String>,
    /// Only readings of this quantity.
    quantity: Option<String>,
    /// Only readings of this time (RFC 3339) or later.
    since: Option<String>,
    /// Items on the page. Not for CSV, which has all.
    #[param(minimum = 1, maximum = 500, default = 50)]
    limit: Option<usize>,
    /// `next` of the page before. Not for CSV.
    cursor: Option<String>,
    /// `json` or `csv`; takes precedence over `Accept`.
    #[param(inline)]
    format: Option<Format>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum Format {
    Json,
    Csv,
}

/// The readings of an inquiry.
///
/// Sorted by step of the plan, then by round, then as the instrument gave them. JSON comes in pages. CSV (RFC 4180, with a
/// header) has all readings. In CSV everything but numbers is quoted, and a text that spreadsheets would take for a formula
/// has an apostrophe before it.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/readings",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry."), ReadingsQuery),
    responses(
        (status = 200, description = "The readings.", content(
            (Page<ReadingItem> = "application/json"),
            (String = "text/csv"),
        )),
        OfSomething,
    )
)]
async fn readings(
    Caller(app, principal): Caller,
    Path(id): Path<String>,
    Query(query): Query<ReadingsQuery>,
    headers: HeaderMap,
) -> Result<Response> {
    let is_csv = match query.format {
        Some(format) => format == Format::Csv,
        None => prefers(&headers, "text/csv", "application/json"),
    };
    let limit = page::limit(query.limit)?;
    let from = query.cursor.as_deref().map(Place::parse).transpose()?;
    if is_csv && (query.limit.is_some() || from.is_some()) {
        return Err(Problem::bad_request("`limit` and `cursor` are for JSON; CSV has all readings"));
    }
    let since = query.since.as_deref().map(since).transpose()?;
    inquiries::check_has_readings(&app, &principal, &id).await?;
    let selection =
        Selection { step: query.step, instrument: query.instrument, quantity: query.quantity, since };
    // An export waits for its turn before anything large is read.
    let turn = if is_csv { Some(app.large.turn(principal.sees()).await?) } else { None };
    let (start, inquiry) = (from.map_or((0, 0), |from| (from.position, from.round)), id.clone());
    let parts = from_plan(&app, &id, move |plan| (Parts::new(&inquiry, &plan, &selection, start), selection));
    let (parts, selection) = parts.await?.ok_or_else(|| inquiries::missing(&id))?;
    let judgement = Judgement::of(app.conductor.finding(&id).await?).await?;
    if let Some(turn) = turn {
        let disposition = format!(
            "attachment; filename=\"readings-{}.csv\"",
            id.replace(|c: char| !c.is_ascii_alphanumeric(), "-")
        );
        let headers = [
            (header::CONTENT_TYPE, "text/csv; charset=utf-8; header=present".to_owned()),
            (header::CONTENT_DISPOSITION, disposition),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
        ];
        let export =
            Export { app, principal, _turn: turn, parts, current: None, judgement, selection, head: true };
        return Ok((headers, Body::from_stream(export.stream())).into_response());
    }
    Ok(Json(json_page(&app, principal.sees(), parts, &judgement, &selection, from, limit).await?)
        .into_response())
}

/// Parse a time and write it as in readings, to compare the two as text.
fn since(text: &str) -> Result<String> {
    let time = text.parse::<jiff::Timestamp>().ok().and_then(|time| i64::try_from(time.as_nanosecond()).ok());
    time.map(rfc3339).ok_or_else(|| {
        Problem::bad_request("`since` is no time as in RFC 3339; write it as `2026-12-18T06:00:00Z`")
    })
}

/// A place among the readings of an inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    position: usize,
    round: u32,
    index: usize,
}

impl Place {
    fn parse(text: &str) -> Result<Self> {
        let mut numbers = text.split('.');
        let mut next = || numbers.next();
        let place = match (next(), next(), next(), next()) {
            (Some(position), Some(round), Some(index), None) => {
                match (position.parse(), round.parse(), index.parse()) {
                    (Ok(position), Ok(round), Ok(index)) => Some(Self { position, round, index }),
                    _ => None,
                }
            }
            _ => None,
        };
        place.ok_or_else(page::bad_cursor)
    }
}

impl std::fmt::Display for Place {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}.{}", self.position, self.round, self.index)
    }
}

async fn json_page(
    app: &App,
    tenant: Option<&str>,
    mut parts: Parts,
    judgement: &Judgement,
    selection: &Selection,
    from: Option<Place>,
    limit: usize,
) -> Result<Page<ReadingItem>> {
    let mut items = Vec::new();
    let mut turn = None;
    while let Some(part) = parts.next(app).await? {
        let start = Place { position: part.position, round: part.round, index: 0 };
        let skip = match from {
            Some(from) if (start.position, start.round) == (from.position, from.round) => from.index,
            _ => 0,
        };
        if matches!(part.content, Content::Blob(..)) && turn.is_none() {
            turn = Some(app.large.turn(tenant).await?);
        }
        let mut walk = Walk::open(app, part, tenant).await?;
        while let Some(item) = walk.next_in_turn(judgement).await {
            if item.index < skip || !selection.takes(&item) {
                continue;
            }
            if items.len() == limit {
                let next = Place { index: item.index, ..start };
                return Ok(Page { items, next: Some(next.to_string()) });
            }
            items.push(item);
        }
    }
    Ok(Page { items, next: None })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_in_any_zone_is_one_that_sorts_among_those_of_readings() {
        assert_eq!(since("2026-12-18T07:00:00+01:00").unwrap(), rfc3339(1_797_573_600_000_000_000));
        for wrong in ["", "yesterday", "2026-12-18", "9000-01-01T00:00:00Z"] {
            assert_eq!(since(wrong).unwrap_err().status, 400, "{wrong}");
        }
    }

    #[test]
    fn a_cursor_is_a_place() {
        let place = Place { position: 3, round: 1, index: 250 };
        assert_eq!(Place::parse(&place.to_string()).unwrap(), place);
        for wrong in ["", "1.2", "1.2.3.4", "a.b.c", "-1.0.0"] {
            assert_eq!(Place::parse(wrong).unwrap_err().status, 400, "{wrong}");
        }
    }
}
