//! What the ledger says of each command: small values, and digests of what is large. Never the hash of a key's secret.

use inquisitor_journal::policy::Access;
use inquisitor_ledger::{Entry, FORMAT, Hash, rfc3339};
use serde_json::{Map, Value, json};

use crate::command::change::Change;
use crate::command::facts::TenantFacts;

/// What the ledger entry says beyond the change itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Note {
    /// Nothing more.
    None,
    /// The records of this round were removed to make room.
    Pruned(u32),
    /// What an inquiry's later rounds brought since the last such entry.
    Gathered {
        /// Number of the first.
        first: u64,
        count: u64,
        /// Root of the tree over their entries.
        root: Hash,
    },
    /// What was removed together with a tenant.
    Removed { keys: u64, plugins: u64 },
}

/// The entry of a decision. `inquiry` is empty if the decision is about none.
pub(crate) fn access_entry(access: &Access, inquiry: &str, index: u64) -> Entry {
    let body = json!({
        "action": access.action,
        "resource": access.resource,
        "tenant": access.tenant,
        "key": access.key,
        "role": access.role,
        "request": access.request,
        "allowed": access.allowed,
        "reason": access.reason,
        "count": access.count,
    });
    entry("access-decided", access.at, inquiry, index, body)
}

fn entry(kind: &str, at: i64, inquiry: &str, index: u64, body: Value) -> Entry {
    let body = match body {
        Value::Object(body) => body,
        // Every body here is made as an object.
        _ => Map::new(),
    };
    Entry { v: FORMAT, index, kind: kind.to_owned(), time: rfc3339(at), inquiry: inquiry.to_owned(), body }
}

impl Change {
    /// The ledger entry of this change. `term` is that of the log entry, the first half of a lease's token.
    pub(crate) fn ledger_entry(&self, index: u64, term: u64, note: &Note) -> Entry {
        let (kind, body) = match self {
            Self::Submit { facts, manifest, origin, .. } => (
                "inquiry-submitted",
                json!({
                    "plan": Hash(facts.plan),
                    "manifest": manifest,
                    "manifest_id": facts.manifest_id,
                    "name": facts.name,
                    "tenant": facts.tenant,
                    "kind": facts.kind,
                    "steps": facts.steps,
                    "continuous": facts.rounds.is_some(),
                    "origin": origin.text(),
                }),
            ),
            Self::Lease { step, round, attempt, executor, .. } => (
                "step-leased",
                json!({
                    "step": step, "round": round, "attempt": attempt, "executor": executor, "term": term
                }),
            ),
            Self::Record { step, round, term, attempt, record, facts, is_final, .. } => {
                let mut body = json!({
                    "step": step,
                    "round": round,
                    "attempt": attempt,
                    "term": term,
                    "final": is_final,
                    "outcome": facts.outcome,
                    "record": Hash::digest(record),
                    "readings": facts.readings.as_ref().map(|(digest, _)| digest),
                    "count": facts.readings.as_ref().map(|(_, count)| count),
                    "transcript": facts.transcript,
                });
                if let Note::Pruned(round) = note {
                    body["pruned"] = json!(round);
                }
                ("step-recorded", body)
            }
            Self::Update { finding, verdict, .. } => {
                ("finding-updated", json!({ "finding": Hash::digest(finding), "verdict": verdict }))
            }
            Self::CloseRounds { .. } => {
                let body = match note {
                    Note::Gathered { first, count, root } => {
                        json!({ "first": first, "count": count, "root": root })
                    }
                    // The change itself has no data.
                    _ => json!({}),
                };
                ("rounds-recorded", body)
            }
            Self::Cancel { .. } => ("inquiry-cancel-requested", json!({})),
            Self::Conclude { finding, verdict, artifacts, .. } => (
                "inquiry-concluded",
                json!({
                    "finding": Hash::digest(finding),
                    "verdict": verdict,
                    "artifacts": artifacts
                        .iter()
                        .map(|(name, digest)| json!({ "name": name, "digest": digest }))
                        .collect::<Vec<_>>(),
                }),
            ),
            Self::Abort { reason, name, .. } => {
                ("inquiry-aborted", json!({ "reason": name, "detail": Hash::digest(reason) }))
            }
            Self::CreateTenant { tenant, .. } => ("tenant-created", tenant_body(tenant)),
            Self::UpdateTenant { tenant, .. } => ("tenant-updated", tenant_body(tenant)),
            Self::RemoveTenant { tenant, .. } => {
                let (keys, plugins) = match note {
                    Note::Removed { keys, plugins } => (*keys, *plugins),
                    _ => (0, 0),
                };
                ("tenant-removed", json!({ "tenant": tenant, "keys": keys, "plugins": plugins }))
            }
            Self::CreateKey { key, .. } => (
                "key-created",
                json!({
                    "key": key.id,
                    "name": key.name,
                    "role": key.role,
                    "tenant": key.tenant,
                    "expires": key.expires.map(rfc3339),
                }),
            ),
            Self::RevokeKey { id, .. } => ("key-revoked", json!({ "key": id })),
            Self::InstallPlugin { plugin, .. } => (
                "plugin-installed",
                json!({
                    "plugin": plugin.digest,
                    "name": plugin.name,
                    "version": plugin.version,
                    "size": plugin.size,
                    "tenant": plugin.tenant,
                    "by": plugin.uploaded_by,
                }),
            ),
            Self::RemovePlugin { digest, tenant, .. } => {
                ("plugin-removed", json!({ "plugin": digest, "tenant": tenant }))
            }
            Self::RemoveInquiry { rule, .. } => ("inquiry-removed", json!({ "rule": rule })),
            Self::RemoveReadings { rule, .. } => ("readings-removed", json!({ "rule": rule })),
            Self::Push { rows, count, .. } => {
                ("rows-pushed", json!({ "rows": Hash::digest(rows), "count": count }))
            }
        };
        entry(kind, self.at(), self.inquiry().unwrap_or_default(), index, body)
    }
}

fn tenant_body(tenant: &TenantFacts) -> Value {
    json!({
        "tenant": tenant.name,
        "description": Hash::digest(tenant.description.as_bytes()),
        "policy": Hash::digest(&tenant.policy),
    })
}
