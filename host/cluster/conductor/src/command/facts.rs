//! The facts that members need in order to apply a command. The proposer extracts them once, so that no
//! member has to decode plans, records or policies.

use bytes::Bytes;
use inquisitor_journal::{Attached, StepRecord, StepResult};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::files::FileRead;
use inquisitor_policy::Tenant;
use inquisitor_values::json::Json;
use inquisitor_values::{Digest, TenantName, Timestamp, WatchId};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::command::parts::{RawDigest, RepeatedSteps, digest};
use crate::error::{ConductorError, Result};

/// The facts about a submission that the state machine needs without decoding the plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PlanFacts {
    pub(crate) manifest_id: String,
    /// The SHA-256 of the manifest's text, as recorded in the plan.
    pub(crate) manifest_digest: String,
    pub(crate) name: String,
    /// The tenant that owns the inquiry, regardless of the tenant that the manifest names.
    pub(crate) tenant: TenantName,
    pub(crate) kind: Option<String>,
    pub(crate) tags: Vec<String>,
    pub(crate) steps: u32,
    /// The steps that repeat in rounds. `None` unless the inquiry is continuous.
    pub(crate) rounds: Option<RepeatedSteps>,
    /// The digests of the blobs that the plan refers to, in ascending order. These are its components and any
    /// file that was submitted with it.
    pub(crate) plugins: Vec<RawDigest>,
    /// SHA-256 of the plan's JSON.
    pub(crate) plan: RawDigest,
    /// The SHA-256 of the whole submission, excluding its time.
    pub(crate) content: RawDigest,
    /// SHA-256 of the tenant, a zero byte and the idempotency key.
    pub(crate) idempotency: Option<RawDigest>,
}

impl PlanFacts {
    /// Returns the identity of the watch that the submission belongs to.
    pub(crate) fn watch(&self) -> WatchId {
        WatchId::new(&self.tenant, &self.manifest_id)
    }
}

/// The facts about a step's record that are needed to write its ledger entry and to find unused blobs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RecordFacts {
    /// The step's outcome: `completed`, `skipped`, or the name of the failure.
    pub(crate) outcome: String,
    /// SHA-256 of the observation's JSON, and the number of readings. The digest is the same whether the readings are in the
    /// record or in a blob. `None` if the step did not complete.
    pub(crate) readings: Option<(Digest, u64)>,
    pub(crate) transcript: Option<Digest>,
    /// All blobs that the record names.
    pub(crate) blobs: Vec<RawDigest>,
    pub(crate) ended: Timestamp,
}

/// A tenant as a command carries it. The policy's limit on unfinished inquiries is copied into `limit`,
/// because the state machine needs that limit and does not decode the policy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TenantFacts {
    pub(crate) name: TenantName,
    pub(crate) description: String,
    /// JSON of the policy.
    pub(crate) policy: Bytes,
    /// How many unfinished inquiries the tenant may have.
    pub(crate) limit: Option<u32>,
    pub(crate) created: Timestamp,
}

/// Returns the steps that run in rounds, which are the steps that observe an instrument at an interval.
/// Returns `None` if the plan is not continuous.
pub(crate) fn rounds(plan: &Plan) -> Option<RepeatedSteps> {
    let repeated = plan.steps.iter().positions(|step| plan.probe_interval(step).is_some());
    plan.is_continuous().then(|| RepeatedSteps::new(plan.execution.history, repeated))
}

/// The maximum length of an idempotency key in bytes.
pub const MAX_IDEMPOTENCY_KEY_BYTES: usize = 255;

pub(crate) fn idempotency(tenant: &TenantName, key: &str) -> Result<RawDigest> {
    if key.is_empty() || key.len() > MAX_IDEMPOTENCY_KEY_BYTES {
        return Err(ConductorError::Command(format!(
            "an idempotency key has 1 to {MAX_IDEMPOTENCY_KEY_BYTES} bytes, this one {}",
            key.len()
        )));
    }
    let hash = Sha256::new().chain_update(tenant.as_bytes()).chain_update([0]).chain_update(key).finalize();
    Ok(hash.into())
}

impl RecordFacts {
    pub(crate) fn of(record: &StepRecord) -> Result<Self> {
        let readings = match &record.result {
            StepResult::Inline(observation) => {
                // Only other numbers than finite ones need the check of `to_json`, which parses the JSON again.
                let digest = match observation.to_json() {
                    Ok(json) if observation.is_finite() => Digest::of(json),
                    _ => Digest::of(to_json("the readings", observation)?),
                };
                Some((digest, observation.len() as u64))
            }
            StepResult::Blob { digest, readings, .. } => Some((digest.clone(), *readings as u64)),
            StepResult::Failed(_) | StepResult::Skipped { .. } => None,
        };
        Ok(Self {
            outcome: outcome(&record.result).to_owned(),
            readings,
            transcript: record.transcript.as_ref().map(Attached::digest),
            blobs: blob_digests(record)?,
            ended: record.ended,
        })
    }
}

/// Returns `completed`, `skipped`, or the name of the failure.
pub(crate) fn outcome(result: &StepResult) -> &'static str {
    match result {
        StepResult::Inline(_) | StepResult::Blob { .. } => "completed",
        StepResult::Failed(failure) => failure.name(),
        StepResult::Skipped { .. } => "skipped",
    }
}

fn blob_digests(record: &StepRecord) -> Result<Vec<RawDigest>> {
    record.blobs().map(|text| digest(text)).collect()
}

impl TenantFacts {
    pub(crate) fn of(Tenant { name, description, policy, created }: Tenant) -> Result<Self> {
        let limit = policy.rates.unfinished_inquiries;
        Ok(Self { name, description, policy: to_json("the policy", &policy)?, limit, created })
    }
}

pub(crate) fn record_json(record: &StepRecord) -> Result<Bytes> {
    checked_json(record, &record.result, &record.files)
}

/// Encodes a value that has this result and these files. Unlike [`to_json`], this does not parse the JSON again if all
/// floating-point numbers are known to be finite. Without files, those are only the readings.
pub(crate) fn checked_json(value: &impl Json, result: &StepResult, files: &[FileRead]) -> Result<Bytes> {
    let has_finite_readings = match result {
        StepResult::Inline(observation) => observation.is_finite(),
        _ => true,
    };
    if has_finite_readings
        && files.is_empty()
        && let Ok(json) = value.to_json()
    {
        return Ok(json.into());
    }
    to_json("the record", value)
}

/// Serializes a value as JSON, and checks that the JSON can be deserialized again.
pub(crate) fn to_json<T: Json>(what: &str, value: &T) -> Result<Bytes> {
    let cannot = |error: serde_json::Error| {
        ConductorError::Command(format!(
            "{what} has no JSON, perhaps for a number that is not finite: {error}"
        ))
    };
    let bytes = value.to_json().map_err(cannot)?;
    // serde_json silently writes a non-finite number as null. Read the JSON back, so that the failure happens
    // here and not later, where it would stop a member.
    T::from_json(&bytes).map_err(cannot)?;
    Ok(bytes.into())
}

pub(crate) fn number(what: &str, value: usize) -> Result<u32> {
    u32::try_from(value)
        .map_err(|_| ConductorError::Command(format!("{what} {value}; at most {} are possible", u32::MAX)))
}
