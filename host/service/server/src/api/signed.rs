//! Routes that serve the ledger's keys, checkpoints and proofs in the signed formats of C2SP.

use std::sync::Arc;

use axum::Json;
use inquisitor_api_types::ledger::LedgerKeys;
use inquisitor_app::App;
use inquisitor_app::queries::ledger;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Query};
use super::ledger::{CheckpointQuery, InclusionQuery};
use super::problems::{OfSomething, Usual};
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(keys)).routes(routes!(signed_checkpoint)).routes(routes!(tlog_proof))
}

/// Show the ledger's name and the public keys that verify its checkpoints.
#[utoipa::path(
    get, path = "/v1/ledger/key", tag = "ledger", operation_id = "ledger_key",
    responses((status = 200, description = "The origin and the keys.", body = LedgerKeys), Usual)
)]
async fn keys(Caller(app, principal): Caller, _: NoQuery) -> Result<Json<LedgerKeys>> {
    Ok(Json(ledger::keys(&app, &principal).await?))
}

/// Get the ledger's checkpoint as a signed note.
///
/// The format is that of <https://c2sp.org/tlog-checkpoint>.
#[utoipa::path(
    get, path = "/v1/ledger/signed-checkpoint", tag = "ledger",
    params(CheckpointQuery),
    responses((status = 200, description = "The note.", body = String, content_type = "text/plain"), OfSomething)
)]
async fn signed_checkpoint(
    Caller(app, principal): Caller,
    Query(query): Query<CheckpointQuery>,
) -> Result<String> {
    Ok(ledger::signed_checkpoint(&app, &principal, query.size).await?.to_string())
}

/// Get a proof that an entry is in the ledger, with a signed checkpoint.
///
/// The format is that of <https://c2sp.org/tlog-proof>. The `extra` line contains the entry, unless the entry
/// belongs to another tenant.
#[utoipa::path(
    get, path = "/v1/ledger/proofs/tlog", tag = "ledger",
    params(InclusionQuery),
    responses((status = 200, description = "The proof.", body = String, content_type = "text/plain"), OfSomething)
)]
async fn tlog_proof(Caller(app, principal): Caller, Query(query): Query<InclusionQuery>) -> Result<String> {
    Ok(ledger::tlog_proof(&app, &principal, query.index, query.size).await?.to_string())
}
