//! Lists the receivers that a tenant keeps, and those that fail. No answer has a secret, or the path of an address.

use std::collections::BTreeMap;

use inquisitor_ledger::rfc3339;
use inquisitor_manifest::spec::{Receiver, ReceiverKind, Route};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::plan::from_plan;
use super::watches;
use crate::app::App;
use crate::gate::{Action, Principal};
use crate::problem::{Problem, Result, shortened};
use crate::saved::{Failure, NamedReceiver};

/// A receiver that a tenant keeps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReceiverSummary {
    /// The name by which manifests refer to it.
    pub name: String,
    /// The service.
    #[serde(rename = "type")]
    pub kind: ReceiverKind,
    /// Where its notices go.
    #[schema(example = "E-mail to ada@example.com")]
    pub summary: String,
}

/// A receiver whose latest attempt has failed. The host keeps trying.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FailingReceiver {
    /// The receiver in words.
    pub receiver: String,
    /// Why the attempt failed.
    pub why: String,
    /// When the attempts began to fail (RFC 3339).
    pub since: String,
}

impl From<&Failure> for FailingReceiver {
    fn from(failure: &Failure) -> Self {
        Self { receiver: failure.receiver.clone(), why: failure.why.clone(), since: rfc3339(failure.since) }
    }
}

/// The receivers of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Receivers {
    /// Those that it keeps, by name.
    pub items: Vec<ReceiverSummary>,
    /// Those that fail, including those that manifests describe.
    pub failing: Vec<FailingReceiver>,
}

pub(crate) fn in_words(receiver: &Receiver) -> String {
    match receiver.to.as_slice() {
        [] => format!("{} at {}", receiver.kind.in_words(), receiver.authority().unwrap_or_default()),
        to => format!("{} to {}", receiver.kind.in_words(), to.join(", ")),
    }
}

pub(crate) fn summary(name: String, receiver: &Receiver) -> ReceiverSummary {
    ReceiverSummary { name, kind: receiver.kind, summary: in_words(receiver) }
}

pub(crate) async fn list(app: &App, principal: &Principal, tenant: &str) -> Result<Receivers> {
    let _permit = app.gate.permit(principal, Action::ReceiverRead, "", Some(tenant)).await?;
    let named = app.conductor.all_saved::<NamedReceiver>(Some(tenant))?.into_iter();
    Ok(Receivers {
        items: named.map(|one| summary(one.name, &one.value.receiver)).collect(),
        failing: failing(app, Some(tenant))?,
    })
}

/// Those of one tenant or of all. Each comes once, even if it fails for several inquiries.
pub(crate) fn failing(app: &App, tenant: Option<&str>) -> Result<Vec<FailingReceiver>> {
    let mut all = Vec::from_iter(
        app.conductor.all_saved::<Failure>(tenant)?.iter().map(|one| FailingReceiver::from(&one.value)),
    );
    all.sort_by(|a, b| (&a.receiver, &a.since).cmp(&(&b.receiver, &b.since)));
    all.dedup_by(|a, b| a.receiver == b.receiver);
    Ok(all)
}

/// A receiver with its secrets.
pub(crate) fn find(app: &App, tenant: &str, name: &str) -> Result<NamedReceiver> {
    app.conductor
        .saved(tenant, name)?
        .ok_or_else(|| Problem::not_found(format!("there is no receiver `{}`", shortened(name))))
}

pub(crate) type Users = BTreeMap<String, Vec<String>>;

/// For each named receiver in use, the names of the watches that tell it.
pub(crate) async fn users(app: &App, tenant: &str) -> Result<Users> {
    let mut users = Users::new();
    for watch in watches::running(app, Some(tenant)).await? {
        let routes = from_plan(app, &watch.id, |plan| plan.receivers().to_vec()).await?.unwrap_or_default();
        routes
            .iter()
            .filter_map(Route::name)
            .for_each(|name| users.entry(name.to_owned()).or_default().push(watch.name.clone()));
    }
    Ok(users)
}
