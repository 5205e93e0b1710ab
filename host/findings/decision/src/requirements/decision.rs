//! The decision rule. It lists the causes that count against conformity, and the worst cause determines the
//! decision.

use inquisitor_model::finding::{AllowanceUse, Decision, Unjudged};
use inquisitor_model::loss::Span;
use inquisitor_values::{TimeSpan, Timestamp};

use super::limits::Limits;
use super::sample::{BETTER, Sample, WORSE};
use super::tally::Tally;

/// One cause that counts against conformity. The fields `side`, `allowance` and `bound` are indexes into the
/// lists in [`Limits`].
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Cause {
    /// A sample exceeds the permitted value by more than its guard band.
    Beyond {
        side: usize,
    },
    /// A sample is within its guard band of the permitted value.
    Near {
        side: usize,
        sample: Sample,
    },
    /// Excursions lasted longer than permitted. If `is_certain` is set, this holds even for the time in which
    /// the value exceeded the limit by more than the guard band. Otherwise it holds only if the time within
    /// the guard band is counted too.
    TooLong {
        used: AllowanceUse,
        permitted: TimeSpan,
        is_total: bool,
        is_certain: bool,
    },
    /// An allowance's `for` can mean the time per excursion or the total time, and the two meanings give
    /// different answers.
    TwoMeanings {
        used: AllowanceUse,
        permitted: TimeSpan,
    },
    /// The mean kinetic temperature is above its bound, or within the guard band of it.
    TooWarm {
        bound: usize,
        is_certain: bool,
    },
    /// The mean kinetic temperature of the whole period is above its limit, or may be.
    MeanTooWarm {
        is_certain: bool,
    },
    /// Some samples beyond a limit have no duration, so an allowance with a time limit cannot cover them.
    NoDuration,
    NoAccuracy,
    NoReading,
    Unseen,
    /// An excluded reading beyond a limit may be true.
    Excluded,
    /// Some readings contradict the combined value at their moment, and they are not outvoted.
    Contradicted,
    /// An input of a formula has two different rows for this moment.
    Ambiguous(Timestamp),
    /// Some data were not judged, either because they were dropped or because they could not be used.
    Unjudged(Unjudged),
    /// A loss of data that `max_loss` does not tolerate.
    Lost(Span),
    /// This many instruments of a consensus fail the requirement when each is judged alone.
    EachFails(usize),
}

impl Cause {
    fn decision(&self) -> Decision {
        match self {
            Self::Beyond { .. }
            | Self::EachFails(_)
            | Self::TooLong { is_certain: true, .. }
            | Self::MeanTooWarm { is_certain: true }
            | Self::TooWarm { is_certain: true, .. } => Decision::DoesNotConform,
            _ => Decision::Undecided,
        }
    }
}

pub(super) fn decide(causes: &[Cause]) -> Decision {
    causes.iter().map(Cause::decision).max().unwrap_or(Decision::Conforms)
}

/// Derives the causes of a decision from a summary. The decisive causes come first.
pub(super) fn causes(limits: &Limits, tally: &Tally) -> Vec<Cause> {
    let mut causes = Vec::new();
    let lacks_accuracy = limits.risk.is_some() && !tally.accuracy_is_known;
    for (at, (side, of)) in tally.sides.iter().zip(&limits.sides).enumerate() {
        let can_fail = |sample: &Sample| !lacks_accuracy || sample.uncertainty > 0.0;
        if side.worst_read.filter(can_fail).is_some_and(|sample| of.excess(&sample) > limits.guard) {
            causes.push(Cause::Beyond { side: at });
        } else if !lacks_accuracy {
            let near = side.worst.filter(|sample| of.excess(sample) > -limits.guard);
            causes.extend(near.map(|sample| Cause::Near { side: at, sample }));
        }
    }
    if lacks_accuracy {
        causes.push(Cause::NoAccuracy);
    } else {
        allowances(limits, tally, &mut causes);
        causes.extend(mean_too_warm(limits, tally));
    }
    let is_contradicted = tally.dissenters.values().any(|one| !one.is_outvoted);
    let facts = [
        (is_contradicted, Cause::Contradicted),
        // An overload leaves a gap in the record. List the overload first, because it explains the gap.
        (tally.has_overload, Cause::Excluded),
        (tally.samples == 0 && !is_contradicted, Cause::NoReading),
        (tally.samples > 0 && tally.unassessed > TimeSpan::ZERO, Cause::Unseen),
        (tally.possibly_true > 0 && !tally.has_overload, Cause::Excluded),
    ];
    causes.extend(facts.into_iter().filter_map(|(holds, cause)| holds.then_some(cause)));
    causes.extend(faults(tally));
    causes.sort_by_key(|cause| std::cmp::Reverse(cause.decision()));
    causes
}

/// Returns the causes that come from problems with a record's timestamps.
pub(super) fn faults(tally: &Tally) -> Vec<Cause> {
    let mut causes = Vec::new();
    if let Some(at) = tally.ambiguous {
        causes.push(Cause::Ambiguous(at));
    }
    if tally.late > 0 {
        causes.push(Cause::Unjudged(Unjudged::LateReadings { moments: tally.late }));
    }
    if let Some(at) = tally.ahead {
        causes.push(Cause::Unjudged(Unjudged::EarlyReading { at }));
    }
    if let Some(at) = tally.backdated {
        causes.push(Cause::Unjudged(Unjudged::BackdatedReading { at }));
    }
    causes
}

/// Checks the mean kinetic temperature of the whole period. The instrument's error shifts all readings
/// together, so the guard band of their mean applies. A failure is not certain if the record has gaps,
/// because the missing time may have been cold.
fn mean_too_warm(limits: &Limits, tally: &Tally) -> Option<Cause> {
    /// A relative tolerance for rounding errors, which may have made the sums slightly too large.
    const ROUNDING: f64 = 1e-9;
    let (max, [_, uncertainty, activity]) = limits.max_mkt.zip(tally.sums.means())?;
    let is_above =
        |bands: f64| activity * (1.0 - ROUNDING) > limits.activity(max + bands * limits.guard * uncertainty);
    is_above(-1.0)
        .then(|| Cause::MeanTooWarm { is_certain: is_above(1.0) && tally.unassessed == TimeSpan::ZERO })
}

fn allowances(limits: &Limits, tally: &Tally, causes: &mut Vec<Cause>) {
    let all_used = used(limits, tally);
    let has_duration = tally.sums.since.is_some_and(|since| tally.last.is_some_and(|last| last.time > since))
        || tally.sums.samples < tally.samples;
    let needs_cover = [tally.least, tally.greatest].iter().flatten().any(|sample| !limits.is_inside(sample));
    if !(has_duration || all_used.is_empty() && limits.kinetic.is_empty()) && needs_cover {
        causes.push(Cause::NoDuration);
    }
    for used in all_used {
        let allowed = &limits.allowances[used.allowance];
        let too_long = |permitted: Option<TimeSpan>, is_total: bool| {
            let (least, most) = if is_total { used.total } else { used.longest };
            let permitted = permitted.filter(|permitted| most > *permitted)?;
            Some(Cause::TooLong { used, permitted, is_total, is_certain: least > permitted })
        };
        causes.extend(
            too_long(allowed.per_excursion, false).into_iter().chain(too_long(allowed.in_total, true)),
        );
        let Some(permitted) = allowed.either else { continue };
        let [each, all] = [false, true].map(|is_total| too_long(Some(permitted), is_total));
        let agree = each.as_ref().map(Cause::decision) == all.as_ref().map(Cause::decision);
        causes.extend(if agree { each } else { Some(Cause::TwoMeanings { used, permitted }) });
    }
    for (bound, (kinetic, of)) in tally.kinetic.iter().zip(&limits.kinetic).enumerate() {
        let too_warm = kinetic.highest(of.window).filter(|highest| highest[WORSE] > of.max);
        causes.extend(too_warm.map(|highest| Cause::TooWarm { bound, is_certain: highest[BETTER] > of.max }));
    }
}

/// Returns, for each allowance that limits a duration, how much of that duration was used. If an allowance
/// covers both the upper and the lower limit, the times beyond the two limits are added.
pub(super) fn used(limits: &Limits, tally: &Tally) -> Vec<AllowanceUse> {
    let spells =
        || tally.sides.iter().zip(&limits.sides).flat_map(|(side, of)| side.spells.iter().zip(&of.spells));
    let used = |allowance: usize| {
        let own = spells().filter(|(_, of)| of.allowance == allowance).map(|(spell, _)| AllowanceUse {
            allowance,
            longest: (spell[BETTER].longest, spell[WORSE].longest),
            total: (spell[BETTER].total, spell[WORSE].total),
        });
        own.reduce(|a, b| AllowanceUse {
            allowance,
            longest: (a.longest.0.max(b.longest.0), a.longest.1.max(b.longest.1)),
            total: (a.total.0 + b.total.0, a.total.1 + b.total.1),
        })
    };
    (0..limits.allowances.len()).filter_map(used).collect()
}
