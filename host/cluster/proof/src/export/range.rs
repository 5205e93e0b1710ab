//! Prepares the finding of a range for a bundle. The ledger has no entry for such a finding, so the signer states it in a
//! member of its own. The plans and the readings still rest on the ledger.

use inquisitor_engine::redraw::{Edit, PeriodBasis};
use inquisitor_engine::{DrawnPeriod, ProvableRange};
use inquisitor_journal::BASIS;
use inquisitor_journal::lineage::Period;
use inquisitor_ledger::rfc3339;
use inquisitor_values::json::Json as _;
use inquisitor_values::{Digest, Timestamp};
use serde_json::json;

use super::error::{ExportError, Result};
use super::members::Members;
use crate::layout;

/// The finding of a range, with its report and its readings.
pub struct RangeFinding {
    /// The range.
    pub period: Period,
    /// Each member with its path.
    members: Vec<(String, bytes::Bytes)>,
    edits: Vec<Edit>,
    pub(super) pdf: Option<Vec<u8>>,
}

impl RangeFinding {
    /// Encodes a range that was drawn at the time `now`. That may block the thread.
    ///
    /// # Errors
    /// If memory runs out.
    pub fn new(range: ProvableRange, now: Timestamp) -> Result<Self> {
        let ProvableRange { drawn: DrawnPeriod { period, finding, readings, .. }, artifacts } = range;
        let finding = finding.to_json()?;
        let readings = readings.encode().map_err(|error| ExportError::Damaged(error.to_string()))?;
        let readings_digest = Digest::of(&readings);
        let listed =
            artifacts.iter().map(|(name, bytes)| json!({ "name": name, "digest": Digest::of(bytes) }));
        let stated = json!({
            "period": period.name,
            "from": rfc3339(period.from),
            "until": rfc3339(period.until),
            "judged_by": period.inquiry,
            "time": rfc3339(now),
            "finding": Digest::of(&finding),
            "readings": readings_digest,
            "artifacts": Vec::from_iter(listed),
        });
        let mut members = vec![
            (layout::RANGE.to_owned(), stated.to_string().into()),
            (layout::FINDING.to_owned(), finding.into()),
            (layout::readings(&readings_digest), readings.into()),
        ];
        let mut edits = Vec::new();
        let mut pdf = None;
        for (name, bytes) in artifacts {
            if name == BASIS {
                edits = PeriodBasis::from_json(&bytes)?.edits;
            } else {
                pdf = Some(bytes.clone());
            }
            members.push((layout::artifact(&name), bytes.into()));
        }
        Ok(Self { period, members, edits, pdf })
    }

    /// Adds the members to a bundle. Returns the manifest's edits during the range.
    pub(super) async fn add_to(&self, members: &mut Members) -> Result<Vec<Edit>> {
        for (path, bytes) in &self.members {
            members.add(path, bytes.clone()).await?;
        }
        Ok(self.edits.clone())
    }
}
