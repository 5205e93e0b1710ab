//! The alarms of an inquiry, and the form that acknowledges one.

use axum::body::Body;
use axum::response::Redirect;
use inquisitor_journal::LineageStore as _;

use super::MAX_ROWS;
use crate::admission::alarms::{self as admission, NewAcknowledgement};
use crate::api::auth::Caller;
use crate::api::extract::Path;
use crate::app::App;
use crate::gate::{Action, Principal};
use crate::pages::form::Form;
use crate::problem::Result;
use crate::queries::alarms::{self, Alarm, ListQuery};

/// The latest alarms that are listed, even if they are closed and acknowledged.
const LATEST: usize = 10;

/// The alarms that are open or unacknowledged, then the latest others.
pub(super) async fn of(app: &App, principal: &Principal, id: &str) -> Result<Vec<Alarm>> {
    let mut listed = alarms::unsettled(app, principal, Some(id)).await?;
    listed.truncate(MAX_ROWS);
    let query = ListQuery {
        inquiry: Some(id.to_owned()),
        all: Some(true),
        limit: Some(LATEST),
        ..ListQuery::default()
    };
    let mut latest = alarms::list(app, principal, query).await?.items;
    latest.retain(|alarm| listed.iter().all(|other| other.id != alarm.id));
    listed.append(&mut latest);
    Ok(listed)
}

/// Leads to an alarm on the page of the inquiry that watches it now. Notices link here.
pub(in crate::pages) async fn show(
    Caller(app, principal): Caller,
    Path(id): Path<String>,
) -> Result<Redirect> {
    let (stored, _permit) = alarms::look_up(&app, &principal, Action::InquiryRead, &id).await?;
    let newest = app.conductor.lineage(&stored.lineage).await?.1.newest;
    Ok(Redirect::to(&format!("/inquiries/{newest}#alarm-{}", stored.alarm.id)))
}

pub(in crate::pages) async fn acknowledge(
    Caller(app, principal): Caller,
    Path(id): Path<String>,
    body: Body,
) -> Result<Redirect> {
    let reason = Form::plain(body).await?.get("reason").to_owned();
    admission::acknowledge(&app, &principal, &id, &NewAcknowledgement { reason }).await?;
    show(Caller(app, principal), Path(id)).await
}
