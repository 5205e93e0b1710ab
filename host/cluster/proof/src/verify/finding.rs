//! Recomputes the finding, and compares it with the recorded one.

use inquisitor_engine::redraw::{self, RedrawError, RoundsBasis};
use inquisitor_journal::BASIS;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{Decision, Finding, RULES, Remark, SAME_FIGURES_SINCE, Verdict};
use inquisitor_report::wording::{self, Reader, answer};
use inquisitor_report::{Audience, Times};
use inquisitor_values::json::Json as _;
use serde::Deserialize;
use serde_json::Value;

use super::audit::{Audit, Result, compute, parse, unreadable};
use super::compare::first_difference;
use super::figures::{figures, has_details, without_details};
use super::ledger::Entries;
use super::steps::Steps;
use super::{describe, period, rounds, series};
use crate::layout::{self, FINDING};

/// The first version of the rules whose findings have a remark about simulated readings.
const MARKS_SIMULATIONS: u32 = 10;

/// The recorded finding. It is kept as JSON, because another version of the rules may give it different
/// fields.
pub(super) struct Recorded {
    figures: Value,
    pub(super) head: Head,
    /// The basis of a continuous inquiry's finding, which lists the inputs from which the finding was
    /// computed.
    basis: Option<bytes::Bytes>,
}

/// The fields that a finding has in every version of the rules.
#[derive(Deserialize)]
pub(super) struct Head {
    pub(super) verdict: Verdict,
    pub(super) reasons: Vec<String>,
    rules: Option<u32>,
}

impl Recorded {
    /// Reads the finding, and checks it and its reports against the ledger.
    pub(super) fn read(audit: &mut Audit, entries: &Entries) -> Result<Self> {
        let concluded = &entries.concluded.said;
        let entry = &entries.concluded.member;
        let mut basis = None;
        let bytes = audit.pinned(FINDING, &concluded.finding, entry)?;
        for artifact in &concluded.artifacts {
            let bytes = audit.pinned(&layout::artifact(&artifact.name), &artifact.digest, entry)?;
            basis = basis.or((artifact.name == BASIS).then_some(bytes));
        }
        let json: Value = parse(FINDING, &bytes)?;
        let head = Head::deserialize(&json).map_err(|error| unreadable(FINDING, error))?;
        Ok(Self { figures: figures(json), head, basis })
    }

    pub(super) fn has_same_rules(&self) -> bool {
        self.head.rules.is_some_and(|rules| (SAME_FIGURES_SINCE..=RULES).contains(&rules))
    }

    /// Returns a sentence that states two versions of the evaluation rules: the one in the finding, and the
    /// one of this program.
    pub(super) fn other_rules(&self) -> String {
        let theirs = self.head.rules.map_or_else(
            || "rules without a version".to_owned(),
            |rules| format!("version {rules} of the rules"),
        );
        format!("The signer states {theirs}, and this program has version {RULES}.")
    }
}

pub(super) async fn check(
    audit: &mut Audit,
    entries: &Entries,
    plan: Plan,
    mut steps: Steps,
    recorded: &Recorded,
) -> Result<()> {
    let outcomes = Vec::from_iter(std::mem::take(&mut steps.outcomes).into_values());
    let times = Times::of(&outcomes, None);
    let drawn = match (&entries.period, &recorded.basis) {
        (Some((_, readings, span)), basis) => {
            period::draw(audit, entries, plan, steps, readings, span.clone(), basis.as_deref()).await?
        }
        (None, None) => {
            if steps
                .finals
                .keys()
                .map(|(_, round)| *round)
                .chain(entries.attempts.keys().map(|one| one.round))
                .any(|round| round > 0)
            {
                audit
                    .found
                    .gaps
                    .push(format!("The later rounds. Without {BASIS}, only the first round was judged."));
            }
            compute(FINDING, move || redraw::once(&plan, steps.finals)).await?.map_err(why_not(audit))
        }
        (None, Some(basis)) => {
            rounds::check(audit, entries, &plan);
            let why = "What the host says in basis.json: its clock, the rounds that failed, and its summary of earlier readings.";
            audit.found.not_proved.push(why.to_owned());
            let drawn = if let Ok(basis) = RoundsBasis::from_json(basis) {
                compute(FINDING, move || redraw::rounds(&plan, steps.finals, basis))
                    .await?
                    .map_err(why_not(audit))
            } else {
                series::draw(audit, entries, plan, steps, parse(BASIS, basis)?).await?
            };
            if drawn.as_ref().is_ok_and(|drawn| drawn.as_ref().is_some_and(|drawn| drawn.needs_summary)) {
                let why = "The readings of earlier rounds. The host keeps only its last rounds (execution.history), so for the time \
                           before them the bundle has only the host's summary.";
                audit.found.gaps.push(why.to_owned());
            }
            drawn
        }
    };
    match drawn {
        Ok(Some(drawn)) => {
            let ([question, readings, changes], finding) =
                compute(FINDING, move || (describe::values(&drawn, &outcomes), drawn.finding)).await?;
            (audit.found.question, audit.found.readings) = (question, readings);
            audit.found.changes.get_or_insert_default().splice(0..0, changes);
            compare(audit, recorded, finding, &times);
        }
        Ok(None) => audit.found.gaps.push("The finding was not drawn again.".to_owned()),
        Err(why) => audit.found.gaps.push(format!("The finding was not drawn again, because {why}.")),
    }
    Ok(())
}

fn why_not(audit: &mut Audit) -> impl FnOnce(RedrawError) -> String {
    |error| {
        if matches!(error, RedrawError::LeftOut { .. }) {
            audit.differs(BASIS, &error);
        }
        error.to_string()
    }
}

/// Returns the explanation for the first requirement that failed. If none failed, returns the finding's first
/// reason.
fn reason(finding: &Finding, reader: Reader<'_>) -> Option<String> {
    match finding.requirements.iter().find(|asked| asked.decision == Decision::DoesNotConform) {
        Some(failed) => Some(answer::sentence(failed, reader)),
        None => wording::reasons(finding, reader).into_iter().next(),
    }
}

fn compare(audit: &mut Audit, recorded: &Recorded, mut drawn: Finding, times: &Times) {
    if let Some(subject) = &mut audit.found.subject {
        subject.verdict_now = Some(drawn.verdict);
        subject.reason = reason(&drawn, Reader::new(Audience::Manifest, times));
    }
    // Earlier rules had no such remark. The list of changes names simulated readings in any case.
    if recorded.head.rules < Some(MARKS_SIMULATIONS) {
        drawn.remarks_details.retain(|remark| !matches!(remark, Remark::Simulated { .. }));
    }
    let json = Finding { rules: recorded.head.rules, ..drawn }.to_json();
    // A finding without JSON differs from every recorded one.
    let mut drawn = figures(json.and_then(|json| Value::from_json(&json)).unwrap_or_default());
    if !has_details(&recorded.figures) {
        drawn = without_details(drawn);
    }
    match first_difference(&recorded.figures, &drawn, "drawing it again") {
        None => audit.found.proved.push(
            "The finding follows from the readings: it was drawn again, with the same figures.".to_owned(),
        ),
        Some(difference) if recorded.has_same_rules() => audit.differs(FINDING, difference),
        Some(difference) => {
            audit.found.gaps.push(format!("{} The findings differ: {difference}.", recorded.other_rules()));
        }
    }
}
