//! Builds the ledger entry of each command. An entry holds small values directly, and digests of large ones.
//! It never holds the hash of a key's secret.

use std::collections::BTreeSet;

use inquisitor_journal::lineage::{AlarmNote, LineageChange};
use inquisitor_journal::sign_off::Covered;
use inquisitor_ledger::{Entry, FORMAT, Hash, rfc3339};
use inquisitor_model::alarm::{Signature, Transition};
use inquisitor_policy::{Access, Role};
use inquisitor_values::{Digest, InquiryId, TenantName, Timestamp};
use serde_json::{Map, Value, json};

use crate::command::change::Change;
use crate::command::facts::TenantFacts;

/// Additional facts for a ledger entry that are not part of the change itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Note {
    /// The ledger entry needs no extra information.
    None,
    /// The submission was to resume a watch, but another inquiry has continued it first.
    NotResumed,
    /// The number of a round whose records were removed to make room for a newer round.
    Pruned(u32),
    /// A summary of the entries for an inquiry's rounds that were collected since its previous summary. One
    /// ledger entry stands for all of them.
    Gathered {
        /// The number of the first entry that the summary covers.
        first: u64,
        count: u64,
        /// The root of the Merkle tree over the entries that the summary covers.
        root: Hash,
    },
    /// The id of the alarm that was opened or closed.
    Alarm(u64),
    /// The numbers of keys and plugins that were removed together with a tenant.
    Removed { keys: u64, plugins: u64 },
    /// The permissions of a key before it was changed.
    KeyWas { role: Role, tenant: Option<TenantName>, watches: BTreeSet<String> },
}

/// Builds the ledger entry of an access decision. `inquiry` is `None` if the decision is not about an
/// inquiry.
pub(crate) fn access_entry(access: &Access, inquiry: Option<&InquiryId>, index: u64) -> Entry {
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

pub(super) fn entry(
    kind: &str,
    at: Timestamp,
    inquiry: Option<&InquiryId>,
    index: u64,
    body: Value,
) -> Entry {
    let body = match body {
        Value::Object(body) => body,
        // Unreachable, because every body in this module is built as a JSON object.
        _ => Map::new(),
    };
    let inquiry = inquiry.map(InquiryId::to_string).unwrap_or_default();
    Entry { v: FORMAT, index, kind: kind.to_owned(), time: rfc3339(at), inquiry, body }
}

impl Change {
    /// Builds the ledger entry for this change. `term` is the term of the Raft log entry, which is also the
    /// first half of a lease's token.
    pub(crate) fn ledger_entry(&self, index: u64, term: u64, note: &Note) -> Entry {
        let (kind, body) = match self {
            Self::Submit { facts, manifest, origin, additions, .. } => {
                let mut body = json!({
                    "plan": Hash(facts.plan),
                    "manifest": manifest,
                    "manifest_id": facts.manifest_id,
                    "name": facts.name,
                    "tenant": facts.tenant,
                    "kind": facts.kind,
                    "steps": facts.steps,
                    "continuous": facts.rounds.is_some(),
                    "origin": origin.text(),
                });
                if !additions.inputs.is_empty() {
                    body["inputs"] = json!(additions.inputs);
                }
                if let Some(succession) = &additions.succession
                    && *note != Note::NotResumed
                {
                    if succession.is_resumption() {
                        body["resumed"] = json!(true);
                    }
                    body["predecessor"] = json!(succession.earlier().predecessor);
                    body["changes"] = json!(succession.earlier().changes);
                }
                ("inquiry-submitted", body)
            }
            Self::Lineage { change, .. } => lineage_entry(change, index, note),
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
            Self::CloseRounds { .. } => rounds_entry(note),
            Self::Cancel { .. } => ("inquiry-cancel-requested", json!({})),
            Self::Conclude { finding, verdict, artifacts, .. } => (
                "inquiry-concluded",
                json!({
                    "finding": Hash::digest(finding),
                    "verdict": verdict,
                    "artifacts": artifact_list(artifacts),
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
            Self::CreateKey { key, limits, .. } => {
                let mut body = json!({
                    "key": key.id,
                    "name": key.name,
                    "role": key.role,
                    "tenant": key.tenant,
                    "expires": key.expires.map(rfc3339),
                });
                if let Some(manifest) = &limits.push_to {
                    body["push_to"] = json!(manifest);
                }
                if !limits.watches.is_empty() {
                    body["watches"] = json!(limits.watches);
                }
                ("key-created", body)
            }
            Self::UpdateKey { id, name, role, watches, .. } => {
                let mut body = json!({ "key": id, "name": name, "role": role, "watches": watches });
                if let Note::KeyWas { role, tenant, watches } = note {
                    body["tenant"] = json!(tenant);
                    body["before"] = json!({ "role": role, "watches": watches });
                }
                ("key-changed", body)
            }
            Self::Save { tenant, name, told: Some(told), .. } => (
                "receiver-changed",
                json!({ "tenant": tenant, "receiver": name, "before": told.before, "after": told.after }),
            ),
            // These changes get no ledger entry. The rounds of a block have one gathered entry each.
            Self::Save { .. } | Self::KeepRounds { .. } | Self::Block { .. } => ("", json!({})),
            Self::RevokeKey { id, .. } => ("key-revoked", json!({ "key": id })),
            Self::InstallPlugin { plugin, pulled, .. } | Self::ReplacePlugin { plugin, pulled, .. } => {
                let mut body = json!({
                    "plugin": plugin.digest,
                    "name": plugin.name,
                    "version": plugin.version,
                    "size": plugin.size,
                    "tenant": plugin.tenant,
                    "by": plugin.uploaded_by,
                });
                if let Some(pulled) = pulled {
                    body["reference"] = json!(format!("{}@{}", pulled.reference, pulled.manifest));
                    body["signers"] = json!(pulled.signers);
                }
                ("plugin-installed", body)
            }
            Self::RemovePlugin { digest, tenant, .. } => {
                ("plugin-removed", json!({ "plugin": digest, "tenant": tenant }))
            }
            Self::RemoveInquiry { rule, .. } => ("inquiry-removed", json!({ "rule": rule })),
            Self::RemoveReadings { rule, .. } => ("readings-removed", json!({ "rule": rule })),
            Self::Push { rows, count, .. } => {
                ("rows-pushed", json!({ "rows": Hash::digest(rows), "count": count }))
            }
        };
        entry(kind, self.at(), self.inquiry(), index, body)
    }
}

fn rounds_entry(note: &Note) -> (&'static str, Value) {
    let body = match note {
        Note::Gathered { first, count, root } => json!({ "first": first, "count": count, "root": root }),
        // Without a summary in the note, the body is empty, because the change itself carries no data for it.
        _ => json!({}),
    };
    ("rounds-recorded", body)
}

/// Builds the kind and body of the ledger entry for a [`LineageChange`]. The ledger allows no fractional
/// numbers, so values are written as text.
fn lineage_entry(change: &LineageChange, index: u64, note: &Note) -> (&'static str, Value) {
    let text = |number: Option<f64>| number.map(|number| number.to_string());
    let signed = |mut body: Value, Signature { key, name, reason, .. }: &Signature| {
        (body["key"], body["name"], body["reason"]) = (json!(key), json!(name), json!(reason));
        body
    };
    match change {
        LineageChange::Alarm(Transition::Open(incident)) => (
            "alarm-opened",
            json!({
                "alarm": index,
                "requirement": incident.topic.requirement,
                "subject": incident.topic.subject,
                "cause": incident.topic.cause,
                "value": text(incident.value),
                "limit": text(incident.limit),
                "unit": incident.unit,
                "since": rfc3339(incident.since),
                "raised": rfc3339(incident.raised),
            }),
        ),
        LineageChange::Alarm(Transition::Close(_, closing)) => {
            let alarm = if let Note::Alarm(alarm) = note { *alarm } else { index };
            (
                "alarm-closed",
                json!({ "alarm": alarm, "until": rfc3339(closing.until), "value": text(closing.value) }),
            )
        }
        LineageChange::Acknowledge { alarm, signature } => {
            ("alarm-acknowledged", signed(json!({ "alarm": alarm }), signature))
        }
        LineageChange::AcknowledgeFor { alarm, signature, cover } => {
            ("alarm-acknowledged", signed(json!({ "alarm": alarm, "for_ms": cover.as_millis() }), signature))
        }
        LineageChange::NoteAlarm(AlarmNote { alarm, cause, action_taken, key, name, .. }) => (
            "alarm-noted",
            json!({ "alarm": alarm, "cause": cause, "action_taken": action_taken, "key": key, "name": name }),
        ),
        LineageChange::Alarm(Transition::Renew(_, cause)) => {
            let alarm = if let Note::Alarm(alarm) = note { *alarm } else { index };
            ("alarm-renewed", json!({ "alarm": alarm, "cause": cause.name() }))
        }
        LineageChange::Pause(pause) => {
            let from = rfc3339(pause.from);
            let until = rfc3339(pause.until);
            let body = json!({ "pause": index, "from": from, "until": until, "subjects": pause.subjects });
            ("pause-planned", signed(body, &pause.signature))
        }
        LineageChange::SignOff(sign_off) => {
            let report = &sign_off.report;
            let mut body =
                json!({ "report": report.name, "digest": report.digest, "meaning": sign_off.meaning });
            match &report.of {
                Covered::Inquiry(_) => {}
                Covered::Period(name) => body["period"] = json!(name),
                Covered::Range(words) => body["range"] = json!(words),
            }
            ("report-signed", signed(body, &sign_off.signature))
        }
        LineageChange::EndPause { pause } => ("pause-ended", json!({ "pause": pause })),
        LineageChange::ClosePeriod(closed) | LineageChange::CloseDamagedPeriod { closed, .. } => {
            let period = &closed.period;
            let body = json!({
                "period": period.name,
                "from": rfc3339(period.from),
                "until": rfc3339(period.until),
                "judged_by": period.inquiry,
                "verdict": period.verdict,
                "finding": Hash::digest(closed.finding.json.as_bytes()),
                "readings": closed.readings.digest(),
                "count": period.readings,
                "artifacts": artifact_list(&period.artifacts),
            });
            ("period-closed", body)
        }
        LineageChange::Expire { before, only_readings, rule } => {
            let kind = if *only_readings { "period-readings-removed" } else { "periods-removed" };
            (kind, json!({ "before": rfc3339(*before), "rule": rule }))
        }
        LineageChange::Commit { batch, commitments, .. }
        | LineageChange::CommitToSeries { batch, commitments, .. } => {
            let (kind, mut body) = rounds_entry(note);
            body["batch"] = json!(batch);
            body["commitments"] = commitments
                .iter()
                .map(|one| json!([rfc3339(one.span.0), rfc3339(one.span.1), one.digest]))
                .collect();
            (kind, body)
        }
        LineageChange::Seal { chunk, .. } => {
            let (first, last) = chunk.span().map(|(first, last)| (rfc3339(first), rfc3339(last))).unzip();
            (
                "series-sealed",
                json!({ "readings": chunk.digest(), "count": chunk.readings, "first": first, "last": last }),
            )
        }
        LineageChange::Import { instrument, file, chunk } => {
            let (first, last) = chunk.span().map(|(first, last)| (rfc3339(first), rfc3339(last))).unzip();
            let body = json!({
                "instrument": instrument,
                "file": file,
                "readings": chunk.digest(),
                "count": chunk.readings,
                "first": first,
                "last": last,
            });
            ("series-imported", body)
        }
        LineageChange::ExpireSeries { before, rule } => {
            ("series-removed", json!({ "before": rfc3339(*before), "rule": rule }))
        }
        // These changes get no ledger entry.
        LineageChange::Alarm(Transition::GoOn(..) | Transition::Measure(..))
        | LineageChange::Append { .. }
        | LineageChange::Notified { .. }
        | LineageChange::Receipt { .. }
        | LineageChange::Settled { .. }
        | LineageChange::Archive { .. }
        | LineageChange::Delivered { .. } => ("", json!({})),
    }
}

fn artifact_list(artifacts: &[(String, Digest)]) -> Value {
    artifacts.iter().map(|(name, digest)| json!({ "name": name, "digest": digest })).collect()
}

fn tenant_body(tenant: &TenantFacts) -> Value {
    json!({
        "tenant": tenant.name,
        "description": Hash::digest(tenant.description.as_bytes()),
        "policy": Hash::digest(&tenant.policy),
    })
}
