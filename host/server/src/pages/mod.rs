//! The pages for browsers: one file for each page, with its template in `templates/`.
//!
//! A handler calls the same `queries` and `admission` as the API, and fills a template. Templates escape every value. A page is
//! complete without JavaScript. The scripts in `assets/` fetch it again to keep it live, and draw the chart.

mod assets;
mod badge;
mod chart;
mod check;
mod form;
mod frame;
mod guard;
mod host;
mod inquiries;
mod inquiry;
mod now;
mod pace;
mod plugins;
mod sign_in;

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn_with_state;
use axum::routing::{get, post};
use tower::ServiceBuilder;

use crate::app::App;
use crate::listen;

pub(crate) fn routes(app: &Arc<App>) -> Router<Arc<App>> {
    let guards = ServiceBuilder::new()
        .layer(from_fn_with_state(app.clone(), guard::enter))
        .layer(from_fn_with_state(app.clone(), listen::bounded))
        .layer(from_fn_with_state(app.clone(), guard::catch_up))
        .layer(from_fn_with_state(Arc::default(), pace::refreshes));
    Router::new()
        .route("/", get(now::page))
        .route("/inquiries", get(inquiries::page))
        .route("/inquiries/{id}", get(inquiry::page))
        .route("/inquiries/{id}/chart.json", get(chart::json))
        .route("/inquiries/{id}/chart.svg", get(chart::svg))
        .route("/alarms/{id}", get(inquiry::alarms::show).post(inquiry::alarms::acknowledge))
        .route("/check", get(check::page).post(check::submit))
        .route("/plugins", get(plugins::list).post(plugins::upload::form).put(plugins::upload::raw))
        .route("/plugins/{plugin}", get(plugins::one))
        .route("/host", get(host::page))
        .route_layer(guards)
        .route("/sign-in", get(sign_in::page).post(sign_in::sign_in))
        .route("/sign-out", post(sign_in::sign_out))
        .route_layer(from_fn_with_state(app.clone(), guard::protect))
        .route("/assets/{name}", get(assets::serve))
}
