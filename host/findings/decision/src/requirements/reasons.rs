//! Turns the causes of a subject's decision into its reasons, with the figures that a reader needs.

use std::collections::BTreeMap;

use inquisitor_model::finding::{
    Counted, Decision, Exceedance, ExcludedBy, InstrumentReading, JudgedReading, NoReadingCause,
    NumberedAxiom, Overload, Rule, Side, SubjectReason, Unjudged,
};
use inquisitor_model::loss::{Span, unreadable};
use inquisitor_model::reading::is_overload;
use inquisitor_values::Timestamp;

use super::decision::{Cause, decide};
use super::evidence::Evidence;
use super::limits::{Limits, SideLimits, kinetic_temperature};
use super::record::Kind;
use super::sample::{MEASURED, Sample};
use super::subject::Judged;

/// The maximum number of instruments that a reason lists as contradicting the consensus.
const MAX_DISSENTERS: usize = 3;

/// The inputs for building the reasons of one subject.
pub(super) struct SubjectReasons<'r, 't, 'a> {
    pub(super) evidence: &'r Evidence<'t, 'a>,
    pub(super) judged: &'r Judged<'r, 't, 'a>,
    pub(super) limits: &'r Limits,
    /// The quantity's unit.
    pub(super) unit: &'r str,
    pub(super) is_derived: bool,
    /// Whether the readings are those of one set, whose times do not matter.
    pub(super) is_paired: bool,
}

impl SubjectReasons<'_, '_, '_> {
    /// Returns one reason for each cause, followed by reasons that only inform and do not affect the
    /// decision.
    pub(super) fn all(&self) -> Vec<SubjectReason> {
        let Judged { causes, tally, silent, .. } = self.judged;
        let mut reasons: Vec<SubjectReason> =
            causes.iter().filter_map(|cause| self.reason_for(cause)).collect();
        for side in 0..self.limits.sides.len() {
            let has_cause = causes
                .iter()
                .any(|cause| matches!(cause, Cause::Beyond { side: at } | Cause::Near { side: at, .. } if *at == side));
            if !has_cause && let Some(extreme) = self.extreme_beyond(side) {
                let exceedance = self.exceedance(side, extreme);
                reasons.push(match decide(causes) {
                    Decision::Conforms => SubjectReason::PermittedExcursion { exceedance },
                    _ => SubjectReason::Excursion { exceedance },
                });
            }
        }
        if tally.contradicting > 0 && !causes.contains(&Cause::Excluded) {
            reasons.push(self.excluded());
        }
        if tally.samples > 0 && !silent.is_empty() {
            reasons.push(SubjectReason::SilentInstruments { instruments: silent.clone() });
        }
        let outvoted = self.dissenting_readings(true);
        let is_overruled =
            causes.iter().any(|cause| matches!(cause, Cause::Contradicted | Cause::EachFails(_)));
        if !outvoted.is_empty() && !is_overruled {
            reasons.push(SubjectReason::Outvoted { readings: outvoted });
        }
        reasons.dedup();
        reasons
    }

    fn reason_for(&self, cause: &Cause) -> Option<SubjectReason> {
        let tally = &self.judged.tally;
        Some(match *cause {
            Cause::Beyond { side } => {
                let limits = &self.limits.sides[side];
                let extreme = self.extreme_beyond(side).or(tally.sides[side].worst_read)?;
                let permitted =
                    if limits.ceiling > limits.limit { Some(limits.stated_ceiling) } else { None };
                SubjectReason::BeyondLimit { exceedance: self.exceedance(side, extreme), permitted }
            }
            Cause::Near { side, sample } => {
                let limits = &self.limits.sides[side];
                SubjectReason::NearLimit {
                    side: side_of(limits),
                    limit: limits.stated_ceiling,
                    reading: self.reading(sample.value, sample.time),
                    guard_band: self.limits.band(&sample),
                }
            }
            Cause::TooLong { used, permitted, is_total, is_certain } => {
                let counted = if is_total { Counted::InTotal } else { Counted::PerExcursion };
                let (least, most) = if is_total { used.total } else { used.longest };
                if is_certain {
                    // The duration is not exact if the record has a gap, because an excursion may have
                    // continued during it.
                    let is_exact = least == most && tally.gaps.listed().next().is_none();
                    SubjectReason::TooLong { counted, permitted, lasted: least, is_exact }
                } else {
                    let has_repeated_moments = self.judged.has_several();
                    SubjectReason::MayBeTooLong {
                        counted,
                        permitted,
                        lasted: (least, most),
                        has_repeated_moments,
                    }
                }
            }
            Cause::TwoMeanings { used, permitted } => {
                SubjectReason::AmbiguousAllowance { permitted, longest: used.longest, total: used.total }
            }
            Cause::TooWarm { bound, is_certain } => {
                let limit = self.limits.kinetic[bound];
                let highest =
                    tally.kinetic[bound].highest(limit.window).map_or(0.0, |highest| highest[MEASURED]);
                SubjectReason::WindowTooWarm {
                    reached: kinetic_temperature(highest, self.unit).unwrap_or(f64::NAN),
                    window: limit.window,
                    limit: limit.stated_max,
                    is_certain,
                }
            }
            Cause::MeanTooWarm { is_certain } => {
                let [.., activity] = tally.sums.means()?;
                SubjectReason::MeanTooWarm {
                    reached: kinetic_temperature(activity, self.unit).unwrap_or(f64::NAN),
                    limit: self.limits.max_mkt?,
                    is_certain,
                }
            }
            Cause::NoDuration => SubjectReason::NoDuration,
            Cause::NoAccuracy => SubjectReason::NoAccuracy,
            Cause::NoReading => {
                SubjectReason::NoReading { cause: self.no_reading_cause(), excluded_by: self.excluded_by() }
            }
            Cause::Unseen => {
                let max_gap = match self.judged.records.as_slice() {
                    [only] => Some(only.max_gap),
                    _ => None,
                };
                SubjectReason::Unseen { max_gap, excluded_by: self.excluded_by() }
            }
            Cause::Excluded => self.excluded(),
            Cause::Contradicted if self.judged.members.is_empty() => {
                SubjectReason::HiddenInMean { readings: self.dissenting_readings(false) }
            }
            Cause::Contradicted => SubjectReason::Contradicted { readings: self.dissenting_readings(false) },
            Cause::Ambiguous(at) => SubjectReason::ConflictingRows { at },
            Cause::Lost(ref span) => self.lost(span),
            Cause::Unjudged(ref cause) => SubjectReason::Unjudged { cause: cause.clone() },
            Cause::EachFails(failing) => {
                SubjectReason::InstrumentsFailAlone { failing, instruments: self.judged.members.len() }
            }
        })
    }

    /// The sample that lies farthest beyond the limit of one side; `None` if no sample lies beyond it.
    fn extreme_beyond(&self, side: usize) -> Option<Sample> {
        let limits = &self.limits.sides[side];
        let extreme = if limits.is_upper { self.judged.tally.greatest } else { self.judged.tally.least };
        extreme.filter(|sample| limits.turned(sample.value) > limits.limit)
    }

    fn exceedance(&self, side: usize, extreme: Sample) -> Exceedance {
        let limits = &self.limits.sides[side];
        let tally = &self.judged.tally.sides[side];
        Exceedance {
            side: side_of(limits),
            limit: limits.stated_limit,
            extreme: self.reading(extreme.value, extreme.time),
            duration: tally.out,
            readings: tally.samples_out.max(1),
        }
    }

    fn has_times(&self) -> bool {
        !self.is_paired && self.judged.records.iter().all(|record| record.kind != Kind::Untimed)
    }

    fn time(&self, time: Timestamp) -> Option<Timestamp> {
        if self.has_times() { Some(time) } else { None }
    }

    fn reading(&self, value: f64, time: Timestamp) -> JudgedReading {
        JudgedReading { value, at: self.time(time) }
    }

    fn no_reading_cause(&self) -> Option<NoReadingCause> {
        let Judged { records, silent, period, .. } = self.judged;
        if !silent.is_empty() {
            return Some(NoReadingCause::SilentInstruments { instruments: silent.clone() });
        }
        let earliest =
            records.iter().filter_map(|record| record.points().first()).map(|first| first.time).min()?;
        Some(if earliest > period.until {
            NoReadingCause::AllAfterPeriod
        } else if records.iter().all(|record| record.within(*period).is_empty()) {
            NoReadingCause::NoneInPeriod
        } else {
            NoReadingCause::TooFewAtOnce
        })
    }

    /// Returns the reason for the longest loss. If that loss consists of unreadable rows, the reason counts
    /// all unreadable rows of the subject.
    fn lost(&self, longest: &Span) -> SubjectReason {
        if let inquisitor_model::cause::Cause::SettingFailed { step } = &longest.loss.cause {
            return SubjectReason::Unjudged { cause: Unjudged::SettingFailed { step: step.clone() } };
        }
        match unreadable(self.judged.lost.iter().copied()) {
            Some((rows, first)) if longest.loss.is_of_rows() => {
                let first = if self.has_times() { Some(first.lost_data()) } else { None };
                SubjectReason::UnreadableRows { rows, first }
            }
            _ => SubjectReason::DataLost { lost: longest.lost_data() },
        }
    }

    fn excluded_by(&self) -> Option<ExcludedBy> {
        let mut counts = BTreeMap::new();
        for (_, axiom) in self.judged.records.iter().flat_map(|record| record.exclusions(self.evidence)) {
            *counts.entry(axiom).or_insert(0_u64) += 1;
        }
        let (position, readings) = counts.into_iter().max_by_key(|(_, count)| *count)?;
        let axioms = &self.evidence.plan.falsification.axioms;
        Some(ExcludedBy {
            axiom: position.map(|position| NumberedAxiom { position, rule: Rule::from(&axioms[position]) }),
            readings,
            is_all: self.judged.records.iter().all(|record| record.points().is_empty()),
        })
    }

    fn excluded(&self) -> SubjectReason {
        let Judged { tally, excluded, .. } = self.judged;
        if tally.has_overload {
            SubjectReason::Overloaded {
                first: excluded.and_then(|one| self.time(one.time)),
                overload: self.overload(),
            }
        } else if self.is_derived {
            SubjectReason::ExcludedInputs { excluded_by: self.excluded_by() }
        } else {
            SubjectReason::ExcludedBeyondLimits {
                example: excluded.map(|one| self.reading(one.value, one.time)),
                may_be_true: tally.possibly_true > 0,
            }
        }
    }

    /// Returns how long the instrument was beyond its measuring range. Each overload reading counts as one
    /// sampling interval. Returns `None` unless the subject is a single instrument with a finished record.
    fn overload(&self) -> Option<Overload> {
        let Judged { records, excluded, period, .. } = self.judged;
        let ([record], None) = (records.as_slice(), self.evidence.clock) else { return None };
        let mut overloads = record.excluded(self.evidence, None);
        overloads.retain(|one| is_overload(one.value) && (period.from..=period.until).contains(&one.time));
        let is_negative = overloads.first().or(excluded.as_ref()).is_some_and(|one| one.value < 0.0);
        let readings = overloads.len();
        overloads.dedup_by_key(|one| one.time);
        Some(Overload {
            side: if is_negative { Side::Lower } else { Side::Upper },
            readings,
            duration: record.interval.map(|interval| interval * overloads.len() as u64),
        })
    }

    fn dissenting_readings(&self, is_outvoted: bool) -> Vec<InstrumentReading> {
        let dissenters =
            self.judged.tally.dissenters.iter().filter(|(_, one)| one.is_outvoted == is_outvoted);
        dissenters
            .take(MAX_DISSENTERS)
            .map(|(id, one)| InstrumentReading {
                instrument: id.clone(),
                reading: self.reading(one.value, one.time),
            })
            .collect()
    }
}

pub(super) fn side_of(limits: &SideLimits) -> Side {
    if limits.is_upper { Side::Upper } else { Side::Lower }
}
