//! Small things that handlers share.

use inquisitor_engine::gating::DEFAULT_TENANT;
use inquisitor_engine::journal::Journal as _;
use inquisitor_manifest::plan::Plan;
use inquisitor_runtime::shares::Share;

use crate::app::App;
use crate::gate::Principal;
use crate::problem::{Problem, Result};

/// Any bytes.
// For the OpenAPI document: of `Vec<u8>` generators make a list of numbers.
#[derive(utoipa::ToSchema)]
#[schema(value_type = String, format = Binary)]
pub(super) struct Binary(());

/// The tenant that a request names, else the key's own, else [`DEFAULT_TENANT`].
///
/// # Errors
/// 404 if there is no such tenant, or the key belongs to another one.
pub(super) fn tenant_of(app: &App, principal: &Principal, named: Option<&str>) -> Result<String> {
    let tenant = named.or(principal.sees()).unwrap_or(DEFAULT_TENANT);
    Ok(principal.tenant(&app.conductor.registry(), tenant)?.name.clone())
}

/// Cut a text from a request to 100 characters, to quote it in an answer.
pub(super) fn shortened(text: &str) -> String {
    match text.char_indices().nth(100) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Run blocking work on a thread of its own.
pub(super) async fn off_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(|error| Problem::internal(&error))
}

/// Do long work on threads of low priority, when it is the tenant's turn. The place stays taken until the work is done, even
/// if the client has gone.
pub(super) async fn in_turn<T: Send + 'static>(
    app: &App,
    principal: &Principal,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T> {
    let place = app.compiling.wait(principal.tenant.as_deref(), 1).await;
    let work = move || {
        let done = work();
        drop(place);
        done
    };
    app.engine.spawn_blocking(work).await.map_err(|error| Problem::internal(&error))
}

/// Wait for the memory that reading the plan of an inquiry takes, and for `more` MiB. `None` if that is less than one MiB.
pub(super) async fn room_for_plan(app: &App, id: &str, more: usize) -> Result<Option<Share>> {
    let Some(outline) = app.conductor.outline(id).await? else { return Ok(None) };
    // Twice, because serde reads a tagged enum into a buffer first.
    Ok(match ((2 * outline.plan_memory) >> 20) + more {
        0 => None,
        mib => Some(app.reading.wait(Some(&outline.tenant), mib).await),
    })
}

/// Take something small from the plan of an inquiry. `None` if there is no such inquiry.
pub(super) async fn from_plan<T: Send + 'static>(
    app: &App,
    id: &str,
    take: impl FnOnce(Plan) -> T + Send + 'static,
) -> Result<Option<T>> {
    let room = room_for_plan(app, id, 0).await?;
    let take = move |plan| {
        let _held = room;
        take(plan)
    };
    Ok(app.conductor.plan_into(id, take).await?)
}
