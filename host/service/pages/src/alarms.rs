//! The page "Alarms", the page of one alarm, and the forms that acknowledge them.

use askama::Template;
use axum::response::{Redirect, Response};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::alarms::{Alarm, ListQuery, NewAcknowledgement};
use inquisitor_api_types::page::MAX_LIMIT;
use inquisitor_app::App;
use inquisitor_app::admission::alarms as admission;
use inquisitor_app::queries::{alarms, outages, watches};
use inquisitor_conductor::Summary;
use inquisitor_model::subject::Instruments as _;
use inquisitor_server::api::auth::Caller;
use inquisitor_server::api::extract::Path;
use inquisitor_server::problem::{HttpError, Result};

use crate::badge::Badge;
use crate::form::Form;
use crate::frame::{Frame, render};

/// The list shows at most `MAX_UNSETTLED` open or unacknowledged alarms. It always includes the `LATEST` most
/// recent alarms.
const MAX_UNSETTLED: usize = 100;
const LATEST: usize = 20;

#[derive(Template)]
#[template(path = "alarms/all.html")]
struct List {
    frame: Frame,
    ticks_all: bool,
    unacknowledged: Vec<Alarm>,
    alarms: Vec<Alarm>,
}

#[derive(Template)]
#[template(path = "alarms/one.html")]
struct One {
    frame: Frame,
    alarm: Alarm,
    watch: Summary,
    is_of_outage: bool,
}

/// A subject, among the instruments of its watch.
#[derive(Clone, Copy)]
pub(super) struct Sensor<'a> {
    pub(super) subject: &'a str,
    pub(super) instruments: &'a [&'a str],
}

impl Sensor<'_> {
    /// An instrument has the alarms of its channels, and a channel has those of its instrument.
    fn is_concerned_by(self, other: &str) -> bool {
        self.instruments.is_part_of(self.subject, other) || self.instruments.is_part_of(other, self.subject)
    }
}

/// Returns the alarms that are open or unacknowledged, followed by the most recent other alarms.
pub(super) async fn of(
    app: &App,
    principal: &Principal,
    inquiry: Option<&str>,
    sensor: Option<Sensor<'_>>,
) -> Result<Vec<Alarm>> {
    let is_wanted = |alarm: &Alarm| sensor.is_none_or(|sensor| sensor.is_concerned_by(&alarm.subject));
    let mut listed = Vec::from_iter(
        alarms::unsettled(app, principal, inquiry).await?.into_iter().filter(is_wanted).take(MAX_UNSETTLED),
    );
    let limit = Some(sensor.map_or(LATEST, |_| MAX_LIMIT));
    let query =
        ListQuery { inquiry: inquiry.map(str::to_owned), all: Some(true), limit, ..ListQuery::default() };
    let mut latest = Vec::from_iter(
        alarms::list(app, principal, query).await?.items.into_iter().filter(is_wanted).take(LATEST),
    );
    latest.retain(|alarm| listed.iter().all(|other| other.id != alarm.id));
    listed.append(&mut latest);
    Ok(listed)
}

pub(super) async fn list(Caller(app, principal): Caller, frame: Frame, form: Form) -> Result<Response> {
    let (unacknowledged, alarms) = of(&app, &principal, None, None)
        .await?
        .into_iter()
        .partition(|alarm| alarm.acknowledgement.is_none());
    render(&List { frame, ticks_all: form.get("tick") == "all", unacknowledged, alarms })
}

/// The page of one alarm. Notices link to this page.
pub(super) async fn one(
    Caller(app, principal): Caller,
    frame: Frame,
    Path(id): Path<String>,
) -> Result<Response> {
    let (stored, _permit) = alarms::look_up(&app, &principal, Action::InquiryRead, &id).await?;
    let watch = watches::newest_of_lineage(&app, &principal, &stored.lineage).await?;
    let mut shown = alarms::with_notices(&app, &principal, vec![stored]).await?;
    let is_of_outage = !outages::among(&app, &principal, &shown).await?.is_empty();
    render(&One { frame, alarm: shown.remove(0), watch, is_of_outage })
}

/// Reads the acknowledgement of the alarm `id` from a form.
pub(super) fn acknowledgement(form: &Form, id: &str) -> NewAcknowledgement {
    NewAcknowledgement {
        reason: form.get("reason").to_owned(),
        cover: form.filled("for").map(str::to_owned),
        renewals: form.get(&format!("renewals.{id}")).parse().ok(),
    }
}

pub(super) async fn acknowledge(
    Caller(app, principal): Caller,
    Path(id): Path<String>,
    form: Form,
) -> Result<Redirect> {
    let alarm = admission::acknowledge(&app, &principal, &id, &acknowledgement(&form, &id)).await?;
    Ok(Redirect::to(form.back(&format!("/alarms/{}", alarm.id))))
}

/// Acknowledges the ticked alarms. An alarm that somebody else has acknowledged in the meantime keeps that
/// person's reason.
pub(super) async fn acknowledge_several(Caller(app, principal): Caller, form: Form) -> Result<Redirect> {
    app.gate.require(&principal, Action::AlarmAcknowledge).await?;
    form.filled("alarm").ok_or_else(|| HttpError::bad_request("tick at least one alarm"))?;
    for id in Vec::from_iter(form.all("alarm")) {
        if alarms::show(&app, &principal, id).await?.acknowledgement.is_none() {
            admission::acknowledge(&app, &principal, id, &acknowledgement(&form, id)).await?;
        }
    }
    Ok(Redirect::to("/alarms"))
}
