//! Decides whether a finding lacks something without which a unit must not pass, although every requirement
//! conforms.

use std::collections::BTreeSet;

use inquisitor_manifest::spec::Subject;
use inquisitor_model::finding::{NotApplied, RequirementFinding};
use inquisitor_model::reading::{Observed, StepFailure};
use inquisitor_values::InstrumentId;

use crate::requirements::Evidence;

/// Returns whether a step of a procedure has failed. Such a step may be a test that the unit has failed, so only a
/// measurement that `max_faulty` covers may fail.
///
/// `failures` has all failed steps. The evidence has only the failed measurements.
pub(crate) fn has_failed_step(
    evidence: &Evidence<'_, '_>,
    failures: &[StepFailure],
    requirements: &[RequirementFinding],
) -> bool {
    let Evidence { plan, table, pairing, .. } = *evidence;
    if failures.is_empty() {
        return false;
    }
    if !plan.is_procedure() {
        // Any other inquiry may miss a measurement, but not a step that sets a device. Nor may a single run rest only on
        // readings that were taken before a failure.
        let has_completed = |observed: &Observed| {
            !observed.observation.is_empty() && failures.iter().all(|failure| failure.step != observed.step)
        };
        let has_only_failures =
            evidence.clock.is_none() && !table.sources.iter().any(|(observed, _)| has_completed(observed));
        return has_only_failures || failures.iter().any(|failure| !failure.is_of_measurement(plan));
    }
    let max_faulty = plan.arbitration.max_faulty as usize;
    let mut combined: BTreeSet<&str> = BTreeSet::new();
    if requirements.is_empty() {
        // No requirement counts the faulty instruments, so they are counted here.
        let faulty: BTreeSet<&InstrumentId> = failures.iter().map(|failure| &failure.instrument).collect();
        if faulty.len() > max_faulty {
            return true;
        }
        combined.extend(&table.quantities);
    }
    for (asked, answer) in plan.requirements.iter().zip(requirements) {
        if asked.of == Some(Subject::Consensus) {
            combined.insert(&asked.quantity);
            combined.extend(answer.records.iter().map(|record| record.quantity.as_str()));
        }
    }
    let is_covered = |failure: &StepFailure| {
        let is_listed = plan.requirements.iter().any(|asked| {
            asked.of == Some(Subject::Consensus)
                && asked.instruments.iter().any(|id| failure.instrument == *id)
        });
        max_faulty > 0
            && failure.is_of_measurement(plan)
            && (is_listed || combined.iter().any(|quantity| pairing.measures(&failure.instrument, quantity)))
    };
    !failures.iter().all(is_covered)
}

/// Returns whether a certificate was not applied, so that readings were judged without their correction.
pub(crate) fn has_unused_certificate(evidence: &Evidence<'_, '_>) -> bool {
    evidence.judged.notes.iter().any(|note| matches!(note, NotApplied::CertificateWithoutReadings { .. }))
}
