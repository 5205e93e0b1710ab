//! Lists the declared manifests with their states.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::page::{self, Page};
use crate::app::App;
use crate::app::declared::{DeclaredManifest, State as ManifestState};
use crate::gate::{Action, Principal};
use crate::problem::{Problem, Result, shortened};

/// The declared manifests, a page of them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DeclaredManifests {
    /// Sorted by file name.
    pub items: Vec<DeclaredManifest>,
    /// The `cursor` that asks for the next page; `null` on the last page.
    pub next: Option<String>,
    /// Whether this host was started with a directory of declared manifests.
    pub configured: bool,
    /// Whether this host is the leader. Only the leader starts and ends inquiries for these files; the others just show
    /// them.
    pub leader: bool,
    /// When the directory was last read (RFC 3339); `null` before the first time.
    pub read: Option<String>,
    /// What is wrong with the directory as a whole.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Only those in this state.
    pub(crate) state: Option<ManifestState>,
    /// Items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub(crate) limit: Option<usize>,
    /// `next` of the page before.
    pub(crate) cursor: Option<String>,
}

/// A page of the declared manifests that the principal sees.
pub(crate) async fn list(app: &App, principal: &Principal, query: ListQuery) -> Result<DeclaredManifests> {
    app.gate.require(principal, Action::ManifestRead).await?;
    let limit = page::limit(query.limit)?;
    let after = query.cursor.as_deref().map(after).transpose()?;
    let directory = app.declared.get();
    let found: Vec<&DeclaredManifest> = directory
        .files
        .values()
        .filter(|one| after.as_ref().is_none_or(|after| one.file > *after))
        .filter(|one| principal.sees_of(one.tenant.as_deref()))
        .filter(|one| query.state.is_none_or(|state| one.state == state))
        .collect();
    let Page { items, next } = page::of(&found, limit, |&one| one.clone(), |one| hex::encode(&one.file));
    Ok(DeclaredManifests {
        items,
        next,
        configured: app.config.manifest_dir.is_some(),
        leader: directory.leads,
        read: directory.read_at.map(inquisitor_ledger::rfc3339),
        problem: directory.problem.clone(),
    })
}

/// The file name in a cursor: that of the page's last file, in hex so that nobody takes the cursor for a name.
fn after(cursor: &str) -> Result<String> {
    let bytes = hex::decode(cursor).map_err(|_| page::bad_cursor())?;
    String::from_utf8(bytes).map_err(|_| page::bad_cursor())
}

/// The declared manifest with this file name.
pub(crate) async fn show(app: &App, principal: &Principal, file: &str) -> Result<DeclaredManifest> {
    app.gate.permit(principal, Action::ManifestRead, file, principal.sees()).await.map(drop)?;
    // The name is only looked up among the files that were read. It never becomes a path.
    let directory = app.declared.get();
    match directory.files.get(file).filter(|declaration| principal.sees_of(declaration.tenant.as_deref())) {
        Some(declaration) => Ok(declaration.clone()),
        None => Err(Problem::not_found(format!("no file `{}` is declared", shortened(file)))),
    }
}
