//! The page "Reviews": the daily check of each watch, the periods that wait for a signature, and the latest signatures.

pub(super) mod daily_check;
pub(super) mod sign;

use std::cmp::Reverse;

use askama::Template;
use axum::response::Response;
use inquisitor_access::gate::Action;
use inquisitor_app::queries::sign_offs::{self, Unsigned, main_report};
use inquisitor_app::queries::watches;
use inquisitor_conductor::Summary;
use inquisitor_journal::sign_off::{Covered, Meaning, SignOff, SignedReport};
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::Result;

use crate::badge::Badge;
use crate::form::Form;
use crate::frame::{Frame, period_folder, render};
use crate::search::Narrowing;

/// The maximum number of periods that are listed, which is also the number that a person can sign at once.
const MAX_WAITING: usize = inquisitor_app::admission::sign_offs::MAX_AT_ONCE;
const MAX_SIGNED: usize = 50;

#[derive(Template)]
#[template(path = "reviews/list.html")]
struct Reviews {
    frame: Frame,
    narrowing: Narrowing,
    /// Each watch with its latest daily check.
    checks: Vec<(Summary, Option<SignOff>)>,
    waiting: Vec<Unsigned>,
    /// The number of periods that wait, including those that are not listed.
    all_waiting: usize,
    ticks_all: bool,
    signed: Vec<(Summary, SignOff)>,
}

/// Says what a report covers.
pub(super) fn covered(report: &SignedReport) -> &str {
    match &report.of {
        Covered::Inquiry(_) => "The whole run",
        Covered::Period(words) | Covered::Range(words) => words,
    }
}

pub(super) async fn list(Caller(app, principal): Caller, frame: Frame, form: Form) -> Result<Response> {
    let mut waiting = sign_offs::unsigned(&app, &principal).await?;
    let running = watches::seen(&app, &principal).await?;
    let narrowing = Narrowing::of(&form, &running);
    waiting.retain(|one| narrowing.search.has_watch(&one.watch.manifest_id));
    let all_waiting = waiting.len();
    waiting.truncate(MAX_WAITING);
    let mut checks = Vec::new();
    let mut signed = Vec::new();
    for watch in running.into_iter().filter(|watch| narrowing.search.has_watch(&watch.manifest_id)) {
        let all = sign_offs::list(&app, &principal, &watch.id).await?.into_iter();
        let (mut checked, others): (Vec<_>, Vec<_>) = all.partition(|one| one.meaning == Meaning::Checked);
        signed.extend(others.into_iter().rev().take(MAX_SIGNED).map(|one| (watch.clone(), one)));
        checks.push((watch, checked.pop()));
    }
    signed.sort_by_key(|(_, one)| Reverse(one.id));
    signed.truncate(MAX_SIGNED);
    render(&Reviews {
        frame,
        narrowing,
        checks,
        waiting,
        all_waiting,
        ticks_all: form.get("tick") == "all",
        signed,
    })
}
