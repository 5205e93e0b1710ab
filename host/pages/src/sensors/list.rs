//! The page "Sensors": each watch with its sensors and the receivers that it notifies.

use askama::Template;
use axum::response::Response;
use inquisitor_app::gate::Action;
use inquisitor_app::queries::board::natural_order;
use inquisitor_app::queries::plan::from_plan;
use inquisitor_app::queries::{receivers, watches};
use inquisitor_findings::format::elapsed;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Route;
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::Result;

use crate::form::Form;
use crate::frame::{Frame, render};
use crate::setup::Watch;

const WATCHES_ON_A_PAGE: usize = 20;
const MAX_UNCOVERED: usize = 8;

#[derive(Template)]
#[template(path = "sensors/list.html")]
struct List {
    frame: Frame,
    rows: Vec<Row>,
    /// The position of the first watch of the next page.
    next: Option<usize>,
}

struct Row {
    watch: Watch,
    sensors: Vec<String>,
    retired: Vec<String>,
    told: Vec<String>,
    /// The first times of the coming week in which nobody is on duty.
    uncovered: Vec<String>,
}

/// Returns a description of each of a plan's receivers, for display.
pub(super) fn told(plan: &Plan) -> Vec<String> {
    let words = |route: &Route| {
        let name = route
            .inline()
            .map_or_else(|| route.name().unwrap_or_default().to_owned(), inquisitor_notices::in_words);
        name + &route
            .after
            .map(|after| format!(" (if unacknowledged for {})", elapsed(after)))
            .unwrap_or_default()
    };
    plan.receivers().iter().map(words).collect()
}

pub(crate) async fn page(Caller(app, principal): Caller, frame: Frame, form: Form) -> Result<Response> {
    app.gate.require(&principal, Action::InquiryRead).await?;
    let mut all = watches::running(&app, principal.sees()).await?;
    let first = form.get("first").parse().unwrap_or(0);
    let mut rows = Vec::new();
    all.sort_by_cached_key(|watch| natural_order(&watch.name));
    for inquiry in all.iter().skip(first).take(WATCHES_ON_A_PAGE) {
        let take = |plan: Plan| {
            (told(&plan), plan.receivers().to_vec(), Vec::from_iter(plan.instruments.into_keys()))
        };
        let (told, routes, mut sensors) = from_plan(&app, &inquiry.id, take).await?.unwrap_or_default();
        let uncovered = receivers::uncovered(&app, &inquiry.tenant, &routes)?.into_iter().take(MAX_UNCOVERED);
        let uncovered =
            uncovered.map(|times| format!("{} to {}", frame.at(times.start), frame.at(times.end))).collect();
        sensors.sort_by_cached_key(|name| natural_order(name));
        let retired = watches::retired(&app, inquiry).await?.into_keys().collect();
        rows.push(Row {
            watch: Watch::find(&app, &principal, &inquiry.id).await?,
            sensors,
            retired,
            told,
            uncovered,
        });
    }
    render(&List { frame, next: Some(first + rows.len()).filter(|next| *next < all.len()), rows })
}
