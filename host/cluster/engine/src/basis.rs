//! The basis of a continuous inquiry's finding, which consists of the inputs that the finding was computed
//! from, apart from the readings. The basis is stored with the finding, so that the finding can be
//! recomputed. An inquiry that runs once needs no basis, because its records are its only input.

use std::collections::BTreeSet;

use inquisitor_decision::{Carryover, Clock};
use inquisitor_model::alarm::Pause;
use inquisitor_model::detail;
use inquisitor_model::finding::{self, Remark};
use inquisitor_model::loss::Losses;
use inquisitor_model::reading::StepFailure;
use inquisitor_values::{Digest, InquiryId, Timestamp, impl_json};
use serde::{Deserialize, Serialize};

/// The inputs from which the last finding of a continuous inquiry was computed, before data format 13.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RoundsBasis {
    /// The rounds whose readings were judged.
    pub(crate) rounds: Vec<JudgedRound>,
    pub(crate) failures: Vec<StepFailure>,
    pub(crate) clock: Clock,
    pub(crate) summary: Summary,
    /// Whether a row that was sent again was left out. Earlier releases counted it each time.
    #[serde(default)]
    pub(crate) counts_repeats_once: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) pauses: Vec<Pause>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct JudgedRound {
    /// The step's position in the plan.
    pub(crate) step: usize,
    pub(crate) round: u32,
    /// The time to use for the round's readings that have no time of their own.
    pub(crate) time: Timestamp,
}

/// The inputs from which the finding of a period was computed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PeriodBasis {
    /// The start of the period.
    pub from: Timestamp,
    /// The end of the period, exclusive.
    pub until: Timestamp,
    /// The earlier periods that supplied readings from just before this period's start, newest first.
    pub earlier: Vec<EarlierPeriod>,
    pub(crate) unread: Summary,
    /// The host's remarks about the period's boundaries, as sentences.
    pub(crate) remarks: Vec<String>,
    /// The structured form of `remarks`. Empty in a basis that an earlier release wrote.
    #[serde(default, deserialize_with = "detail::or_default", skip_serializing_if = "Vec::is_empty")]
    pub(crate) remarks_details: Vec<Remark>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) pauses: Vec<Pause>,
    /// The edits of the manifest within the period, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edits: Vec<Edit>,
}

impl_json!(RoundsBasis, PeriodBasis);

impl PeriodBasis {
    /// Returns the host's remarks about the period's boundaries.
    pub(crate) fn remarks(&self) -> Vec<Remark> {
        if self.remarks_details.is_empty() {
            finding::legacy::remarks(&self.remarks)
        } else {
            self.remarks_details.clone()
        }
    }
}

/// An edit of the manifest, at which a new inquiry took over from its predecessor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// The inquiry whose plan was replaced.
    pub predecessor: InquiryId,
    /// The time of the takeover.
    pub at: Timestamp,
}

/// A period that ended before the one that is judged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EarlierPeriod {
    /// The end of the earlier period.
    pub until: Timestamp,
    /// The SHA-256 digest of the earlier period's stored readings.
    pub readings: Digest,
}

/// A [`Carryover`], together with those of its fields that `Carryover` itself does not serialize.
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

/// Serializes a [`Carryover`] as a [`Summary`].
pub(crate) mod with_unsaved_fields {
    use inquisitor_decision::Carryover;
    use serde::{Deserialize as _, Deserializer, Serialize as _, Serializer};

    use super::Summary;

    pub(crate) fn serialize<S: Serializer>(carryover: &Carryover, serializer: S) -> Result<S::Ok, S::Error> {
        Summary::from(carryover.clone()).serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Carryover, D::Error> {
        Summary::deserialize(deserializer).map(Carryover::from)
    }
}
