//! Prepares the plan for a report on a range of time. The plan asks for a compliance report, and has no
//! belief or analysis. If the report is about one instrument, the other instruments are removed from the
//! plan.

use inquisitor_decision::revisions::Combined;
use inquisitor_manifest::spec::{Artifact, ArtifactFormat, ArtifactKind, Subject};
use inquisitor_model::subject::Instruments as _;
use inquisitor_report::AlarmLog;

use super::census::Census;

pub(crate) fn to_range(question: &mut Combined, has_all_charts: bool) {
    let plan = &mut question.plan;
    let kind = ArtifactKind::ComplianceReport;
    let mut own = plan
        .reporting
        .artifacts
        .iter()
        .find(|one| one.kind == kind)
        .map(|one| one.parameters.clone())
        .unwrap_or_default();
    if has_all_charts {
        own.insert("charts".to_owned(), "all".into());
    }
    let formats = [ArtifactFormat::Pdf, ArtifactFormat::Html];
    plan.reporting.artifacts =
        formats.map(|format| Artifact { kind, format, parameters: own.clone() }).into();
    (plan.belief, plan.analysis) = Default::default();
}

/// `census` is `None` if readings are damaged, so that the instrument may have had any quantity.
pub(super) fn to_instrument(question: &mut Combined, log: &mut AlarmLog, id: &str, census: Option<&Census>) {
    let plan = &mut question.plan;
    // This needs all instruments, to tell them from the channels of this one.
    log.alarms.retain(|alarm| plan.is_part_of(&alarm.incident.topic.subject, id));
    log.notes.retain(|note| log.alarms.iter().any(|alarm| alarm.id == note.alarm));
    log.pauses.retain(|pause| {
        pause.subjects.is_empty() || pause.subjects.iter().any(|one| plan.is_part_of(one, id))
    });

    let is_it = |name: &str| plan.earlier.instrument(name) == id;
    plan.instruments.retain(|name, _| is_it(name));
    plan.steps.retain(|step| step.action.instrument().is_some_and(is_it));
    plan.requirements.retain_mut(|asked| {
        let is_derived = plan.derived.iter().any(|one| one.quantity == asked.quantity);
        let is_own = asked.of.map_or(!is_derived, |of| of == Subject::EachInstrument);
        let gives_it = is_derived
            || census
                .is_none_or(|census| census.loaded() == 0 || census.quantities.contains(&asked.quantity));
        let is_for_all = asked.instruments.is_empty();
        asked.instruments.retain(|name| is_it(name));
        let held =
            question.edits.stints.get(&asked.id).is_none_or(|stints| stints.keys().any(|name| is_it(name)));
        is_own && held && if is_for_all { gives_it } else { !asked.instruments.is_empty() }
    });
    plan.arbitration.max_faulty = 0;
}
