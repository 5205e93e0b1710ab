//! Draws the finding again, and compares it with the recorded one.

use inquisitor_engine::redraw::{self, PeriodBasis, RedrawError, RoundsBasis};
use inquisitor_findings::answer;
use inquisitor_findings::finding::{Decision, Finding, RULES, RequirementFinding, Verdict};
use inquisitor_findings::format::counted;
use inquisitor_findings::revisions::Replaced;
use inquisitor_journal::BASIS;
use inquisitor_journal::archive::Archive;
use inquisitor_manifest::plan::Plan;
use serde::Deserialize;
use serde_json::Value;

use super::audit::{Audit, Result, compute, parse, unreadable};
use super::compare::first_difference;
use super::ledger::Entries;
use super::steps::Steps;
use crate::layout::{self, FINDING};

/// The recorded finding. It stays JSON, because other rules may give it other fields.
pub(super) struct Recorded {
    json: Value,
    pub(super) head: Head,
    /// The basis of a continuous finding.
    basis: Option<bytes::Bytes>,
}

/// The fields that a finding has under all rules.
#[derive(Deserialize)]
pub(super) struct Head {
    pub(super) verdict: Verdict,
    reasons: Vec<String>,
    #[serde(default)]
    requirements: Vec<serde_json::Value>,
    rules: Option<u32>,
}

impl Head {
    /// The reason about the first requirement that failed, or else the first reason.
    pub(super) fn reason(&self) -> Option<String> {
        let requirements =
            self.requirements.iter().filter_map(|one| RequirementFinding::deserialize(one).ok());
        let mut failed = requirements
            .filter(|one| one.decision == Decision::DoesNotConform)
            .map(|one| answer::sentence(&one));
        failed.find(|reason| self.reasons.contains(reason)).or_else(|| self.reasons.first().cloned())
    }
}

impl Recorded {
    /// Reads the finding, and checks it and its reports against the ledger.
    pub(super) fn read(audit: &mut Audit, entries: &Entries) -> Result<Self> {
        let (concluded, entry, mut basis) = (&entries.concluded.said, &entries.concluded.member, None);
        let bytes = audit.pinned(FINDING, &concluded.finding, entry)?;
        for artifact in &concluded.artifacts {
            let bytes = audit.pinned(&layout::artifact(&artifact.name), &artifact.digest, entry)?;
            basis = basis.or((artifact.name == BASIS).then_some(bytes));
        }
        if concluded.artifacts.iter().any(|artifact| artifact.name != BASIS) {
            let why = "That the reports show the finding rightly. They are the ones that the ledger names, and were not made again.";
            audit.found.not_proved.push(why.to_owned());
        }
        let json: Value = parse(FINDING, &bytes)?;
        let head = Head::deserialize(&json).map_err(|error| unreadable(FINDING, error))?;
        Ok(Self { json, head, basis })
    }

    pub(super) fn has_same_rules(&self) -> bool {
        self.head.rules == Some(RULES)
    }

    /// Says under which rules the finding was drawn.
    pub(super) fn other_rules(&self) -> String {
        let theirs = self.head.rules.map_or_else(
            || "rules without a version".to_owned(),
            |rules| format!("version {rules} of the rules"),
        );
        format!("The host used {theirs}, and this program has version {RULES}.")
    }
}

pub(super) async fn check(
    audit: &mut Audit,
    entries: &Entries,
    plan: Plan,
    steps: Steps,
    recorded: &Recorded,
) -> Result<()> {
    let drawn = match (&entries.period, &recorded.basis) {
        (Some((_, readings)), basis) => {
            period(audit, entries, plan, steps, readings, basis.as_deref()).await?
        }
        (None, None) => {
            compute(FINDING, move || redraw::once(&plan, steps.finals)).await?.map_err(why_not(audit))
        }
        (None, Some(basis)) => {
            let basis: RoundsBasis = parse(BASIS, basis)?;
            let why = "What the host says in basis.json: its clock, the rounds that failed, and its summary of earlier readings.";
            audit.found.not_proved.push(why.to_owned());
            let drawn = compute(FINDING, move || redraw::rounds(&plan, steps.finals, basis)).await?;
            if drawn.as_ref().is_ok_and(|drawn| drawn.as_ref().is_some_and(|drawn| drawn.needs_summary)) {
                let why = "The readings of earlier rounds. The host keeps only its last rounds (execution.history), so for the time \
                           before them the bundle has only the host's summary.";
                audit.found.gaps.push(why.to_owned());
            }
            drawn.map(|drawn| drawn.map(|drawn| drawn.finding)).map_err(why_not(audit))
        }
    };
    match drawn {
        Ok(Some(finding)) => compare(audit, recorded, finding),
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

/// The finding of a period; the inner error says why there is none.
async fn period(
    audit: &mut Audit,
    entries: &Entries,
    plan: Plan,
    mut steps: Steps,
    digest: &str,
    basis: Option<&[u8]>,
) -> Result<std::result::Result<Option<Finding>, String>> {
    let basis: Option<PeriodBasis> = basis.map(|basis| parse(BASIS, basis)).transpose()?;
    let own = archive(audit, digest, &entries.concluded.member)?;
    let earlier =
        basis.iter().flat_map(|basis| &basis.earlier).map(|earlier| archive(audit, &earlier.readings, BASIS));
    let earlier: Option<Vec<Archive>> = earlier.collect::<Result<Vec<_>>>()?.into_iter().collect();
    let replaced = replaced(audit, entries, basis.as_ref())?;
    let (own, earlier, basis) = match (own, earlier, basis) {
        (Some(own), Some(earlier), Some(basis)) => (own, earlier, basis),
        (_, _, None) => {
            return Ok(Err("the host that closed the period did not store its basis yet".to_owned()));
        }
        _ => return Ok(Err("retention has removed readings that it needs".to_owned())),
    };
    let Some(replaced) = replaced else {
        return Ok(Err("retention has removed a plan from before an edit".to_owned()));
    };
    let why = "What the host says in basis.json: the data that it could not read, and its remarks on the bounds of the period.";
    audit.found.not_proved.push(why.to_owned());
    let edited = if replaced.is_empty() { "" } else { " A bundle has no recordings from before an edit." };
    steps.finals.retain(|round, _| steps.replayed.contains(round));
    let (finding, all, unseen, left_out) = compute(FINDING, move || {
        let span = basis.from..basis.until;
        let within = |archive: &Archive| archive.filtered(|time| span.contains(&time));
        let (judged, replayed) = (within(&own), within(&redraw::archive(&plan, steps.finals)));
        let (unseen, left_out) = (judged.without(&replayed).readings(), replayed.without(&judged).readings());
        (redraw::period(&plan, &replaced, &own, &earlier, basis), judged.readings(), unseen, left_out)
    })
    .await?;
    if unseen > 0 {
        audit.found.gaps.push(format!(
            "No replay gave {unseen} of the period's {}. A host keeps the recordings of its last rounds only (execution.history).{edited}",
 counted(all as u64, "reading")
        ));
    }
    if left_out > 0 {
        let readings = counted(left_out as u64, "replayed reading");
        audit.found.gaps.push(format!("The finding was drawn without {readings} from the time of the period. They may have arrived as it closed."));
    }
    Ok(Ok(finding))
}

/// The plans that were replaced during a period, as the ledger has them. `None` if retention had removed one before the export.
fn replaced(
    audit: &mut Audit,
    entries: &Entries,
    basis: Option<&PeriodBasis>,
) -> Result<Option<Vec<Replaced>>> {
    let (mut plans, mut edits, mut until) = (Vec::new(), Vec::new(), entries.began);
    for (began, id, submitted) in &entries.earlier {
        let path = layout::earlier_plan(id);
        let plan = audit
            .has(&path)
            .then(|| parse(&path, &audit.pinned(&path, &submitted.said.plan, &submitted.member)?));
        plans.insert(0, plan.transpose()?.map(|plan| Replaced { plan, until }));
        edits.insert(0, redraw::Edit { predecessor: id.clone(), at: until });
        until = *began;
    }
    if basis.is_some_and(|basis| basis.edits != edits || basis.from < until) {
        audit.differs(BASIS, "its edits are not those that the ledger has for the period");
    }
    Ok(plans.into_iter().collect())
}

/// The readings of a period; `None` if retention had removed them before the export.
fn archive(audit: &mut Audit, digest: &str, named_by: &str) -> Result<Option<Archive>> {
    let path = layout::readings(digest);
    if !audit.has(&path) {
        return Ok(None);
    }
    Archive::decode(&audit.pinned(&path, digest, named_by)?, None)
        .map(Some)
        .map_err(|error| unreadable(&path, error))
}

fn compare(audit: &mut Audit, recorded: &Recorded, drawn: Finding) {
    let drawn = Finding { rules: recorded.head.rules, ..drawn };
    match (first_difference(&recorded.json, &drawn, "drawing it again"), recorded.has_same_rules()) {
        (None, true) => audit
            .found
            .proved
            .push("The finding follows from the readings: it was drawn again, and is the same.".to_owned()),
        (None, false) => audit.found.proved.push(format!(
            "The finding follows from the readings. {} Both give the same finding.",
            recorded.other_rules()
        )),
        (Some(difference), true) => audit.differs(FINDING, difference),
        (Some(difference), false) => {
            let said = |verdict: Verdict, reasons: &[String]| {
                format!("{verdict} ({})", reasons.first().map_or("", String::as_str))
            };
            audit.found.gaps.push(format!(
                "{} The host found {}. This program finds {}. The first difference: {difference}.",
                recorded.other_rules(),
                said(recorded.head.verdict, &recorded.head.reasons),
                said(drawn.verdict, &drawn.reasons),
            ));
        }
    }
}
