//! The page "Inquiries", which lists all inquiries, newest first.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use inquisitor_api_types::inquiries::{InquiryStatus, InquirySummary, ListQuery};
use inquisitor_api_types::page::Page;
use inquisitor_app::queries::{inquiries, watches};
use inquisitor_model::finding::Verdict;
use inquisitor_server::api::auth::Caller;
use inquisitor_server::api::extract::Query;
use inquisitor_server::problem::Result;
use serde::Deserialize;

use crate::badge::Badge;
use crate::frame::{Frame, render};

/// The choices of the filter.
const CHOICES: [(&str, Option<InquiryStatus>, Option<Verdict>); 6] = [
    ("Running", Some(InquiryStatus::Running), None),
    ("Verified", None, Some(Verdict::Verified)),
    ("Falsified", None, Some(Verdict::Falsified)),
    ("Inconclusive", None, Some(Verdict::Inconclusive)),
    ("Measured", None, Some(Verdict::Measured)),
    ("Aborted", Some(InquiryStatus::Aborted), None),
];

#[derive(Template)]
#[template(path = "inquiries.html")]
struct Inquiries {
    frame: Frame,
    filter: Filter,
    found: Page<InquirySummary>,
}

#[derive(Default, PartialEq, Deserialize)]
#[serde(default)]
pub(super) struct Filter {
    show: String,
    manifest: String,
    tag: String,
    /// The value of an input, as `serial=SN13` or as the value alone.
    input: String,
    cursor: Option<String>,
}

pub(super) async fn page(
    Caller(app, principal): Caller,
    frame: Frame,
    Query(filter): Query<Filter>,
) -> Result<Response> {
    let (_, state, verdict) = CHOICES.into_iter().find(|(name, ..)| *name == filter.show).unwrap_or_default();
    let given = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    let manifest = given(&filter.manifest);
    let tag = given(&filter.tag);
    let cursor = filter.cursor.clone();
    let inputs = match filter.input.split_once('=') {
        Some((name, value)) => [(name.trim().to_owned(), value.trim().to_owned())].into(),
        None => BTreeMap::new(),
    };
    let any_input = if inputs.is_empty() { given(&filter.input) } else { None };
    let query =
        ListQuery { state, verdict, manifest, tag, cursor, inputs, any_input, ..ListQuery::default() };
    let mut found = inquiries::list(&app, &principal, query).await?;
    // An edit ends a watch's inquiry and begins another. People see one watch, whose edits are in the audit trail.
    if filter.manifest.is_empty() {
        found.items = watches::without_replaced(&app, found.items).await?;
    }
    render(&Inquiries { frame, filter, found })
}
