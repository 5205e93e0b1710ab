//! Recomputes the finding of a period from its stored readings.

use std::ops::Range;

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_decision::revisions::{Replaced, earlier_reader};
use inquisitor_engine::redraw::{self, PeriodBasis, Redrawn};
use inquisitor_journal::BASIS;
use inquisitor_ledger::rfc3339;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::format::counted;
use inquisitor_report::changes::ranges;
use inquisitor_values::Timestamp;

use super::audit::{Audit, Result, compute, parse, unreadable};
use super::inputs::{self, Files};
use super::ledger::Entries;
use super::steps::Steps;
use super::{commitments, describe, seals};
use crate::layout::{self, FINDING};

/// Recomputes the finding. The inner error gives the reason why that is not possible.
pub(super) async fn draw(
    audit: &mut Audit,
    entries: &Entries,
    plan: Plan,
    mut steps: Steps,
    digest: &str,
    span: Range<Timestamp>,
    basis: Option<&[u8]>,
) -> Result<std::result::Result<Option<Redrawn>, String>> {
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
    let why = "What the host says in basis.json: the data that it could not read, and the readings from before the period.";
    audit.found.not_proved.push(why.to_owned());
    if [basis.from, basis.until].map(rfc3339) != [span.start, span.end].map(rfc3339) {
        audit.differs(BASIS, "its span is not the one that the ledger has for the period");
    }
    for earlier in &replaced {
        describe::setup(&mut audit.found, &earlier.plan, "before an edit, ");
        inputs::tell(&mut audit.found, &earlier.plan, Files::default());
    }
    // The readings of a range begin with its lead-in.
    let is_range = entries.is_range;
    let strays = ranges(&own.filtered(|time| !is_range && !span.contains(&time)).into_observed());
    let strays = strays
        .iter()
        .map(|values| format!("{values} came with times outside the period, and was not judged"));
    let failed = own
        .failures()
        .map(|(step, rounds, _)| format!("{step}: {} did not complete", counted(rounds, "round")));
    audit.found.changes = Some(strays.chain(failed).chain(describe::edits(&replaced, &plan)).collect());
    seals::check(audit, &plan, own.filtered(|time| (basis.from..basis.until).contains(&time))).await?;
    steps.finals.retain(|round, _| steps.replayed.contains(round));
    let (judged, replayed, finding) = compute(FINDING, move || {
        let within = |archive: &Archive| archive.filtered(|time| (basis.from..basis.until).contains(&time));
        let judged = within(&own);
        let replayed = across_swaps(within(&redraw::archive(&plan, steps.finals)), &judged, &plan, &replaced);
        let finding = if is_range {
            redraw::range(&plan, &replaced, &own, basis)
        } else {
            redraw::period(&plan, &replaced, &own, &earlier, basis)
        };
        (judged, replayed, finding)
    })
    .await?;
    commitments::check(audit, entries, span, judged, replayed).await?;
    Ok(Ok(finding))
}

/// Gives the replayed readings from before a swap of probes to their earlier place, as the host has done. Earlier
/// releases moved no reading, so those that `judged` has stay where they are.
fn across_swaps(mut replayed: Archive, judged: &Archive, newest: &Plan, replaced: &[Replaced]) -> Archive {
    let mut after = newest;
    for Replaced { plan: before, until } in replaced.iter().rev() {
        let late = replayed.filtered(|time| time < *until).without(judged);
        let mut moved = Archive::default();
        for mut observed in late.clone().into_observed() {
            if let Some((other, step)) = earlier_reader(before, after, &observed.instrument) {
                replayed = replayed.without(&late.of_instrument(Some(observed.instrument.as_str())));
                observed.instrument.clone_from(other);
                step.clone_into(&mut observed.step);
                moved.add_round(observed, Provenance::default(), false);
            }
        }
        if !moved.is_empty() {
            replayed.extend(moved);
            // This sorts the readings again.
            replayed = replayed.filtered(|_| true);
        }
        after = before;
    }
    replayed
}

/// Returns the plans that were replaced during a period, according to the ledger. Returns `None` if retention
/// removed any of them before the export.
fn replaced(
    audit: &mut Audit,
    entries: &Entries,
    basis: Option<&PeriodBasis>,
) -> Result<Option<Vec<Replaced>>> {
    let mut plans = Vec::new();
    let mut edits = Vec::new();
    let mut until = entries.began;
    for (began, id, submitted) in &entries.earlier {
        let path = layout::earlier_plan(id);
        let plan = audit
            .pinned_if_there(&path, &submitted.said.plan, &submitted.member)
            .map(|plan| parse(&path, &plan));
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
    let archive = audit.pinned_if_there(&path, digest, named_by).map(|bytes| Archive::decode(&bytes, None));
    archive.transpose().map_err(|error| unreadable(&path, error))
}
