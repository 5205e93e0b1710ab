//! Finds the input files that a bundle leaves out, because they also hold sensors that the inquiry did not select.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_conductor::Conductor;
use inquisitor_engine::outcomes;
use inquisitor_journal::AttemptStore as _;
use inquisitor_model::files::FileRead;
use inquisitor_report::unselected_labels;
use inquisitor_values::InquiryId;

use super::error::Result;

/// The tag of an inquiry whose user has uploaded its files to have them checked. Those files are the evidence, so its
/// bundle has them whole.
pub const CHECK_TAG: &str = "check";

/// Returns the path of each file with rows that no instrument selected, as the manifest writes it.
pub(super) async fn shared_files(conductor: &Conductor, id: &InquiryId) -> Result<BTreeSet<String>> {
    let Some(definition) = conductor.definition(id).await? else { return Ok(BTreeSet::new()) };
    let plan = &definition.plan;
    let has_files = plan.sources().any(|source| !source.files().is_empty());
    if !has_files || plan.tags.iter().any(|tag| tag == CHECK_TAG) {
        return Ok(BTreeSet::new());
    }
    let steps = conductor.inquiry(id).await?.as_ref().map(outcomes).unwrap_or_default();
    let mut reads = BTreeMap::<&str, Vec<&FileRead>>::new();
    for read in steps.iter().flat_map(|step| &step.files) {
        reads.entry(&read.path).or_default().push(read);
    }
    // Rows without a label are events or remarks, and no other sensor.
    reads.retain(|_, own| unselected_labels(own).iter().any(|other| !other.label.is_empty()));
    Ok(reads.into_keys().map(str::to_owned).collect())
}
