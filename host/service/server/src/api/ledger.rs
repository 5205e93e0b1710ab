//! Routes for the ledger's entries, checkpoints and proofs, with which anybody can verify this host's claims.

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use futures::stream;
use http::{HeaderMap, header};
use inquisitor_access::error::AppError;
use inquisitor_access::obstacle::Obstacles;
use inquisitor_api_types::inquiries::LedgerCheckpoint;
use inquisitor_api_types::ledger::{ConsistencyProof, EntriesQuery, InclusionProof, LedgerItem};
use inquisitor_api_types::page::Page;
use inquisitor_app::App;
use inquisitor_app::queries::entry::ROUNDS;
use inquisitor_app::queries::ledger;
use inquisitor_values::InquiryId;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Query, prefers};
use super::large;
use super::problems::{OfSomething, Usual};
use crate::problem::{HttpError, Result};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(checkpoint))
        .routes(routes!(entries))
        .routes(routes!(inclusion))
        .routes(routes!(consistency))
        .routes(routes!(export))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct CheckpointQuery {
    /// The ledger size, in entries, for which to return the checkpoint. Defaults to the current size.
    pub(super) size: Option<u64>,
}

/// Show the size and root hash of the ledger.
///
/// With `Accept: text/plain`, the response is a checkpoint of three lines, which `inquisitor ledger verify`
/// accepts.
#[utoipa::path(
    get,
    path = "/v1/ledger/checkpoint",
    tag = "ledger",
    params(CheckpointQuery),
    responses(
        (status = 200, description = "The checkpoint.", content((LedgerCheckpoint = "application/json"), (String = "text/plain"))),
        OfSomething,
    )
)]
async fn checkpoint(
    Caller(app, principal): Caller,
    Query(query): Query<CheckpointQuery>,
    headers: HeaderMap,
) -> Result<Response> {
    let checkpoint = ledger::checkpoint(&app, &principal, query.size).await?;
    if prefers(&headers, "text/plain", "application/json") {
        return Ok(
            ([(header::CONTENT_TYPE, "text/plain; charset=utf-8")], checkpoint.to_string()).into_response()
        );
    }
    Ok(Json(LedgerCheckpoint { size: checkpoint.size, root: checkpoint.root.to_string() }).into_response())
}

/// List the ledger's entries in order.
///
/// A tenant's key gets that tenant's entries in full, and only the hashes of all other entries.
#[utoipa::path(
    get,
    path = "/v1/ledger/entries",
    tag = "ledger",
    params(EntriesQuery),
    responses((status = 200, description = "A page of entries.", body = Page<LedgerItem>), Usual)
)]
async fn entries(
    Caller(app, principal): Caller,
    Query(query): Query<EntriesQuery>,
) -> Result<Json<Page<LedgerItem>>> {
    Ok(Json(ledger::entries(&app, &principal, query).await?))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct InclusionQuery {
    /// Position of the entry.
    pub(super) index: u64,
    /// The ledger size, in entries, for which to return the proof. Defaults to the current size.
    pub(super) size: Option<u64>,
}

/// Get a proof that an entry is in the ledger.
#[utoipa::path(
    get,
    path = "/v1/ledger/proofs/inclusion",
    tag = "ledger",
    params(InclusionQuery),
    responses((status = 200, description = "The proof.", body = InclusionProof), OfSomething)
)]
async fn inclusion(Caller(app, principal): Caller, Query(query): Query<InclusionQuery>) -> Result<Response> {
    let proof = ledger::inclusion(&app, &principal, query.index, query.size).await?;
    let stands_for = proof.entry.as_ref().and_then(Rounds::of);
    let Some(Rounds { inquiry, first, count }) = stands_for else { return Ok(Json(proof).into_response()) };
    // Take a slot for a large response: the rounds may be megabytes in size, and stay in memory while a slow
    // client reads them.
    let turn = app.budgets.large_response(principal.sees()).await?;
    let Some(rounds) = ledger::gathered(&app, &InquiryId::new(inquiry), first, count).await? else {
        return Ok(Json(proof).into_response());
    };
    let mut document = serde_json::to_vec(&proof).map_err(|error| HttpError::internal(&error))?;
    // The rounds are already JSON, so splice them into the document without parsing them.
    document.pop();
    document.extend_from_slice(b",\"rounds\":[");
    document.extend_from_slice(&rounds.join(&b','));
    document.extend_from_slice(b"]}");
    Ok(([(header::CONTENT_TYPE, "application/json")], large::body(turn, document.into())).into_response())
}

/// The range of an inquiry's own entries that one `rounds-recorded` ledger entry summarizes.
struct Rounds {
    inquiry: String,
    first: u64,
    count: u64,
}

impl Rounds {
    /// Reads the range from a ledger entry. Returns `None` for an entry of another kind.
    fn of(entry: &serde_json::Value) -> Option<Self> {
        let body = &entry["body"];
        let inquiry = entry["inquiry"].as_str()?.to_owned();
        let is_it = entry["kind"] == ROUNDS;
        if !is_it {
            return None;
        }
        Some(Self { inquiry, first: body["first"].as_u64()?, count: body["count"].as_u64()? })
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ConsistencyQuery {
    /// The number of entries in the earlier ledger.
    from: u64,
    /// The number of entries in the later ledger. Defaults to the current size.
    to: Option<u64>,
}

/// Get a proof that an earlier state of the ledger is a prefix of a later state.
#[utoipa::path(
    get,
    path = "/v1/ledger/proofs/consistency",
    tag = "ledger",
    params(ConsistencyQuery),
    responses((status = 200, description = "The proof.", body = ConsistencyProof), OfSomething)
)]
async fn consistency(
    Caller(app, principal): Caller,
    Query(query): Query<ConsistencyQuery>,
) -> Result<Json<ConsistencyProof>> {
    Ok(Json(ledger::consistency(&app, &principal, query.from, query.to).await?))
}

/// Export the whole ledger.
///
/// Returns JSON lines for `inquisitor ledger verify`. Each line is one entry, and the last line is the
/// checkpoint. Requires a host-wide key.
#[utoipa::path(
    get,
    path = "/v1/ledger/export",
    tag = "ledger",
    responses((status = 200, description = "The ledger as it is now.", body = String, content_type = "application/jsonl"), Usual)
)]
async fn export(Caller(app, principal): Caller, _: NoQuery) -> Result<Response> {
    if principal.sees().is_some() {
        let why =
            "the whole ledger takes a key above tenants; `GET /v1/ledger/entries` has what this key may see";
        return Err(AppError::forbidden(why, Obstacles::of_key("ledger.read", why, "auditor", None)).into());
    }
    let checkpoint = ledger::checkpoint(&app, &principal, None).await?;
    let export = ledger::Export::new(app, principal, checkpoint);
    let lines = stream::try_unfold(export, |mut export| async move {
        // The headers have already been sent, so an error can only truncate the response.
        let lines = export.lines().await?;
        Ok::<_, HttpError>(lines.map(|lines| (lines, export)))
    });
    let headers = [
        (header::CONTENT_TYPE, "application/jsonl"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"ledger.jsonl\""),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    Ok((headers, Body::from_stream(lines)).into_response())
}
