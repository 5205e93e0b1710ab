//! The basis of a continuous inquiry's finding: the inputs that it was computed from, apart from the
//! readings. The basis is stored with the finding, so that the finding can be recomputed. An inquiry that
//! runs once needs no basis, because its records are its only input.

use std::collections::BTreeSet;

use inquisitor_findings::alarm::Pause;
use inquisitor_findings::finding::{Remark, detail};
use inquisitor_findings::loss::Losses;
use inquisitor_findings::{Carryover, Clock, StepFailure, legacy};
use inquisitor_values::{Digest, InquiryId, Timestamp};
use serde::{Deserialize, Serialize};

/// The basis of the last finding of a continuous inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RoundsBasis {
    /// The rounds whose readings were judged.
    pub(crate) rounds: Vec<JudgedRound>,
    pub(crate) failures: Vec<StepFailure>,
    pub(crate) clock: Clock,
    pub(crate) summary: Summary,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) pauses: Vec<Pause>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct JudgedRound {
    /// Position in the plan.
    pub(crate) step: usize,
    pub(crate) round: u32,
    /// The time to use for the round's readings that have no time of their own.
    pub(crate) time: Timestamp,
}

/// The basis of the finding of a period.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PeriodBasis {
    /// The start of the period.
    pub from: Timestamp,
    /// Its end, exclusive.
    pub until: Timestamp,
    /// The earlier periods that supplied the lead-in readings, newest first.
    pub earlier: Vec<EarlierPeriod>,
    pub(crate) unread: Summary,
    /// The host's remarks about the bounds of the period.
    pub(crate) remarks: Vec<String>,
    /// The details of `remarks`. A basis of an earlier release has none.
    #[serde(default, deserialize_with = "detail::or_default", skip_serializing_if = "Vec::is_empty")]
    pub(crate) remarks_details: Vec<Remark>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) pauses: Vec<Pause>,
    /// The edits within the period, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edits: Vec<Edit>,
}

impl PeriodBasis {
    /// The host's remarks on the bounds of the period.
    pub(crate) fn remarks(&self) -> Vec<Remark> {
        if self.remarks_details.is_empty() {
            legacy::findings::remarks(&self.remarks)
        } else {
            self.remarks_details.clone()
        }
    }
}

/// A takeover.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// The inquiry whose plan was replaced.
    pub predecessor: InquiryId,
    /// When it happened.
    pub at: Timestamp,
}

/// A period that ended before the one that is judged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EarlierPeriod {
    /// Its end.
    pub until: Timestamp,
    /// SHA-256 of its stored readings.
    pub readings: Digest,
}

/// A [`Carryover`] with the fields that its own stored form leaves out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Summary {
    memory: Carryover,
    recoverable: Losses,
    behind: BTreeSet<String>,
}

impl From<Carryover> for Summary {
    fn from(memory: Carryover) -> Self {
        Self { recoverable: memory.recoverable.clone(), behind: memory.behind.clone(), memory }
    }
}

impl From<Summary> for Carryover {
    fn from(Summary { mut memory, recoverable, behind }: Summary) -> Self {
        (memory.recoverable, memory.behind) = (recoverable, behind);
        memory
    }
}
