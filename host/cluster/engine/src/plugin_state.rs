//! The state that a plugin stores belongs to the watch's instrument. This module finds it in earlier inquiries of the
//! watch, so that it survives an edit and a rollout, even if the leader changes at that moment.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_decision::revisions::keeps_source;
use inquisitor_journal::lineage::SuccessionKind;
use inquisitor_journal::{Inquiry, Journal, JournalError, KeptState, StepRecord};
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_manifest::spec::Parameters;
use inquisitor_runtime::without_checkpoint;
use inquisitor_values::InstrumentId;
use semver::Version;

use crate::commit::last_attempt;

/// Why an instrument begins without its state after an edit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum StateLoss {
    /// The instrument has another plugin, or none.
    #[error("the plugin is another")]
    OtherPlugin,
    /// The two versions differ in their first number that is not zero.
    #[error("the versions are not compatible")]
    IncompatibleVersion,
    /// The state may be about another device, or other data.
    #[error("its parameters or its source have changed")]
    OtherSettings,
}

/// Returns whether two versions are compatible by Cargo's reading of semantic versions.
pub fn are_compatible(before: &str, after: &str) -> bool {
    let (Ok(old), Ok(new)) = (Version::parse(before), Version::parse(after)) else { return before == after };
    match (old.major, old.minor) {
        (0, 0) => (new.major, new.minor, new.patch) == (0, 0, old.patch),
        (0, minor) => (new.major, new.minor) == (0, minor),
        (major, _) => new.major == major,
    }
}

fn loss(before: &Plan, after: &Plan, id: &InstrumentId) -> Option<StateLoss> {
    let (Some(old), Some(new)) = (before.instruments.get(id), after.instruments.get(id)) else {
        return Some(StateLoss::OtherPlugin);
    };
    let has_same_settings = old.selects_alike(new)
        && keeps_source(before, after, id)
        && rounds(before, id).map(|(_, given)| given).eq(rounds(after, id).map(|(_, given)| given));
    if old.plugin != new.plugin {
        Some(StateLoss::OtherPlugin)
    } else if !are_compatible(&old.version, &new.version) {
        Some(StateLoss::IncompatibleVersion)
    } else if !has_same_settings {
        Some(StateLoss::OtherSettings)
    } else {
        None
    }
}

/// Returns the position and the parameters of each repeated step of an instrument.
fn rounds<'p>(plan: &'p Plan, id: &'p InstrumentId) -> impl Iterator<Item = (usize, &'p Parameters)> {
    plan.steps.iter().enumerate().filter_map(move |(position, step)| match &step.action {
        Action::Observe { instrument, parameters, .. }
            if instrument == id && plan.probe_interval(step).is_some() =>
        {
            Some((position, parameters))
        }
        _ => None,
    })
}

/// Returns the latest record of an instrument that was not skipped. Such a record names the state, even if it failed.
async fn last_record(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    id: &InstrumentId,
) -> Result<Option<StepRecord>, JournalError> {
    let mut found = Vec::new();
    for position in Vec::from_iter(rounds(&inquiry.plan, id).map(|(position, _)| position)) {
        found.extend(last_attempt(journal, &inquiry.id, position).await?);
    }
    Ok(found.into_iter().max_by_key(|record| (record.state.is_some(), record.ended)))
}

/// Returns the instruments that have a state in `before`, and would begin without it under the plan `after`.
///
/// # Errors
/// If the journal cannot be read.
pub async fn lost_states(
    journal: &dyn Journal,
    before: &Inquiry,
    after: &Plan,
) -> Result<BTreeMap<InstrumentId, StateLoss>, JournalError> {
    let mut lost = BTreeMap::new();
    for id in after.instruments.keys() {
        if let Some(why) = loss(&before.plan, after, id)
            && last_record(journal, before, id).await?.is_some_and(|record| record.state.is_some())
        {
            lost.insert(id.clone(), why);
        }
    }
    Ok(lost)
}

/// Returns the states with which the `wanted` instruments of an inquiry begin.
pub(crate) async fn inherited(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    mut wanted: BTreeSet<InstrumentId>,
) -> Result<BTreeMap<InstrumentId, KeptState>, JournalError> {
    let mut states = BTreeMap::new();
    let mut later = None;
    while !wanted.is_empty() {
        let after = later.as_ref().unwrap_or(inquiry);
        let (link, _) = journal.lineage(&after.id).await?;
        let Some(replaced) = link.replaced() else { break };
        let Some(before) = journal.definition(&replaced).await? else { break };
        for id in std::mem::take(&mut wanted) {
            if link.kind == SuccessionKind::Reversal && has_other_component(&before, after, &id) {
                wanted.insert(id);
                continue;
            }
            if loss(&before.plan, &inquiry.plan, &id).is_some() {
                continue;
            }
            // An inquiry may be replaced before its first round.
            let Some(record) = last_record(journal, &before, &id).await? else {
                wanted.insert(id);
                continue;
            };
            let state = match record.state {
                Some(state) if !fits_checkpoint(&before, inquiry, &id) => {
                    drop_checkpoint(journal, state).await?
                }
                state => state,
            };
            states.extend(state.map(|state| (id, state)));
        }
        later = Some(before);
    }
    Ok(states)
}

fn has_other_component(before: &Inquiry, after: &Inquiry, id: &InstrumentId) -> bool {
    let [old, new] =
        [before, after].map(|one| one.plan.instruments.get(id).map(|instrument| &instrument.digest));
    old != new
}

/// A checkpoint is a plugin's own memory, so it fits only the same component with the same parameters.
fn fits_checkpoint(before: &Inquiry, after: &Inquiry, id: &InstrumentId) -> bool {
    let [old, new] =
        [before, after].map(|one| one.plan.instruments.get(id).map(|instrument| &instrument.parameters));
    old == new && !has_other_component(before, after, id)
}

/// Returns whether a state is in a blob of which no member has a sound copy.
pub(crate) async fn is_damaged(journal: &dyn Journal, state: Option<&KeptState>) -> bool {
    let Some(KeptState::Blob(digest)) = state else { return false };
    matches!(journal.blob(digest).await, Err(JournalError::Damaged { .. }))
}

async fn drop_checkpoint(journal: &dyn Journal, state: KeptState) -> Result<Option<KeptState>, JournalError> {
    if is_damaged(journal, Some(&state)).await {
        // The first round records the loss.
        return Ok(Some(state));
    }
    Ok(match state {
        KeptState::Inline(bytes) => without_checkpoint(bytes).map(KeptState::Inline),
        KeptState::Private(bytes) => without_checkpoint(bytes).map(KeptState::Private),
        KeptState::Blob(digest) => match without_checkpoint(journal.blob(&digest).await?) {
            Some(bytes) => Some(KeptState::Blob(journal.put_blob(bytes).await?)),
            None => None,
        },
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::Ordering;

    use inquisitor_executor::catalogue::Catalogue;
    use inquisitor_journal::events::Silent;
    use inquisitor_model::cause::Cause;
    use inquisitor_policy::{Bounds, Recordings};
    use inquisitor_testing::component;

    use super::*;
    use crate::drive::Drive;
    use crate::testing::{IT, engine_of, runtime};

    #[tokio::test]
    async fn an_instrument_whose_state_is_damaged_begins_anew_with_a_loss() {
        let manifest = "id: it
substrate: { source: { type: synthetic, generator: temperature_simulator, parameters: { samples: 5 } } }
instruments: [{ type: plain, id: probe }]
protocol:
  type: sequential
  phases:
    - name: execution
      steps:
        - { name: first, type: measurement, instrument: probe, parameters: { keep: 1 } }
        - { name: second, type: measurement, instrument: probe, parameters: { keep: 1 } }
    - analysis
";
        let cache = tempfile::tempdir().unwrap();
        let runtime = runtime(cache.path());
        let catalogue = Catalogue::of(runtime.load(&component(0)).await.unwrap(), "plain.wasm".into());
        let validated = inquisitor_manifest::validate("it.yaml", manifest, &catalogue);
        let (journal, engine) = engine_of(runtime, Arc::default(), catalogue);
        // Without a recording, even a small state is a blob.
        let bounds = Bounds { recordings: Recordings::Digests, ..Bounds::of_host() };
        journal.submit_within("it", bounds, validated.plan.unwrap());
        journal.are_blobs_damaged.store(true, Ordering::SeqCst);

        let ended = engine.drive(&IT, Arc::new(Silent), Drive::once()).await.unwrap();
        let [first, second] = [0, 1].map(|step| ended.steps[&step].record.clone().unwrap());
        assert!(first.losses.is_empty() && second.result.is_completed());
        assert_eq!(second.losses[0].cause, Cause::Damaged);
    }

    #[test]
    fn versions_are_compatible_up_to_their_first_number_that_is_not_zero() {
        for (one, other, expected) in [
            ("1.0.0", "1.4.2", true),
            ("1.9.0", "2.0.0", false),
            ("0.1.0", "0.1.7", true),
            ("0.1.0", "0.2.0", false),
            ("0.1.0", "1.1.0", false),
            ("0.0.1", "0.0.2", false),
        ] {
            assert_eq!(
                [are_compatible(one, other), are_compatible(other, one)],
                [expected; 2],
                "{one}, {other}"
            );
        }
    }
}
