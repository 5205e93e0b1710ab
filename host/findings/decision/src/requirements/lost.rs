//! Which losses of data count against a requirement.

use std::collections::BTreeSet;

use inquisitor_manifest::spec::Requirement;
use inquisitor_model::finding::{Decision, Gap};
use inquisitor_model::loss::{Losses, PossibleRange, Span};
use inquisitor_model::units;
use inquisitor_values::{TimeSpan, Timestamp};

use super::decision::{Cause, decide};
use super::side::Worst;
use super::tally::Tally;

/// Returns the losses of an instrument that the requirement does not tolerate.
///
/// Only the requirement's own `from` and `until` can exclude a loss by its time. If the requirement omits one
/// of them, that end of the period is derived from the readings. Filtering by a derived end would hide data
/// that were lost at the start or end of the record.
pub(super) fn counting<'l>(losses: &'l Losses, asked: &Requirement, id: &str) -> Vec<&'l Span> {
    let from = asked.from.unwrap_or(Timestamp::MIN);
    let until = asked.until.unwrap_or(Timestamp::MAX);
    let counts = |span: &&Span| Some(span.longest()) > asked.max_loss || may_be_beyond(span, asked);
    losses.of(id).iter().filter(counts).filter(|span| span.loss.touches(from, until)).collect()
}

/// Returns whether an unreadable cell could be a number beyond a limit. Such a cell is evidence against conformity,
/// so neither `max_loss` nor advice may accept it.
pub(super) fn may_be_beyond(span: &Span, asked: &Requirement) -> bool {
    span.loss.could_be.ranges().iter().any(|range| {
        let Some((least, greatest)) = in_unit(range, asked.unit.as_deref()) else { return false };
        asked.min.is_some_and(|min| least < min) || asked.max.is_some_and(|max| greatest > max)
    })
}

/// Converts a range to the unit of the limits. Returns `None` if it belongs to another quantity.
fn in_unit(range: &PossibleRange, unit: Option<&str>) -> Option<(f64, f64)> {
    let Some((from, to)) = range.unit.as_deref().zip(unit) else {
        return Some((range.least, range.greatest));
    };
    Some((units::convert(range.least, from, to).ok()?, units::convert(range.greatest, from, to).ok()?))
}

/// Returns whether data were lost between the readings at `after` and `before`, which turns that time into a
/// gap.
///
/// An unreadable row does not count, and is treated like a missing reading. If it caused a gap, the gap could
/// split a long excursion into short parts that an allowance covers.
pub(super) fn is_between(lost: &[&Span], after: Timestamp, before: Timestamp) -> bool {
    lost.iter().any(|span| !span.loss.is_of_rows() && after < span.loss.until && span.loss.from < before)
}

/// Adds the longest loss to `causes`. It is inserted after the causes that make the subject fail, and before
/// those that leave it undecided.
pub(super) fn add_cause(causes: &mut Vec<Cause>, lost: &[&Span], tally: &Tally, max_gap: TimeSpan) {
    let Some(longest) = lost.iter().max_by_key(|span| span.longest()) else { return };
    if tally.gaps.listed().all(|gap| gap.from.abs_diff(gap.until) <= max_gap) {
        // The losses explain all gaps, so the gaps need no cause of their own.
        causes.retain(|cause| *cause != Cause::Unseen);
    }
    let failures =
        causes.iter().take_while(|cause| decide(std::slice::from_ref(cause)) == Decision::DoesNotConform);
    // If no row could be read, list the loss after `NoReading`, because accepting the unreadable rows would
    // not help.
    let no_reading = causes.iter().position(|cause| *cause == Cause::NoReading && longest.loss.is_of_rows());
    causes.insert(no_reading.map_or(failures.count(), |at| at + 1), Cause::Lost((*longest).clone()));
}

/// One instrument of a consensus.
pub(super) struct Member<'i, 'l> {
    pub(super) id: &'i str,
    pub(super) lost: Vec<&'l Span>,
    pub(super) gaps: Worst<Gap>,
    /// The tolerance for the time of an unreadable row. Instruments' clocks differ, so the row may belong to
    /// any moment within `max_gap` of its recorded time.
    pub(super) max_gap: TimeSpan,
}

impl Member<'_, '_> {
    fn misses(&self, span: &Span) -> bool {
        let is_near = |own: &&Span| {
            let reach = if own.loss.is_of_rows() { self.max_gap } else { TimeSpan::ZERO };
            span.loss.touches(own.loss.from - reach, own.loss.until + reach)
        };
        self.lost.iter().any(is_near)
            || self.gaps.listed().any(|gap| span.loss.touches(gap.from, gap.until))
            || self.gaps.count > self.gaps.listed().count()
    }
}

/// Returns the losses that the other members of the consensus cannot make up for. During such a loss, fewer
/// than `needed` members delivered data. A member does not count if it is `faulty` or has a loss or gap of
/// its own at that time.
pub(super) fn not_outvoted<'l>(
    members: &[Member<'_, 'l>],
    faulty: &BTreeSet<&str>,
    needed: usize,
) -> Vec<&'l Span> {
    let seeing =
        |span: &Span| members.iter().filter(|one| !faulty.contains(one.id) && !one.misses(span)).count();
    members.iter().flat_map(|one| &one.lost).copied().filter(|span| seeing(span) < needed).collect()
}
