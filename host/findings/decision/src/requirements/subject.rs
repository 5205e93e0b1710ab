//! Judges one subject: an instrument or a channel alone, a consensus, or a derived quantity.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use inquisitor_manifest::spec::{Extent, Requirement, Term};
use inquisitor_model::finding::{Combination, Decision, SilentInput, Spot, Unjudged};
use inquisitor_model::loss::Span;
use inquisitor_model::reading::{CLOCK_TOLERANCE, is_overload};
use inquisitor_model::subject::Instruments as _;
use inquisitor_statistics::course::Thinning;
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};

use super::carryover::Carryover;
use super::combined::{self, Group};
use super::courses::Values;
use super::decision::{self, Cause, decide};
use super::evidence::Evidence;
use super::limits::Limits;
use super::lost::{self, Member};
use super::quiet::Quiet;
use super::record::{Excluded, Kind, Record};
use super::sample::Sample;
use super::tally::{Period, Tallies, Tally};
use super::untimely::Judging;
use crate::dissent::{self, Dissent};
use crate::formula::Formula;
use crate::trace::INTERVALS_SEEN;

/// The context for judging one requirement.
pub(super) struct Judge<'r, 't, 'a> {
    pub(super) evidence: &'r Evidence<'t, 'a>,
    pub(super) carryover: &'r Carryover,
    pub(super) asked: &'r Requirement,
    pub(super) limits: &'r Limits,
    pub(super) period: Period,
    pub(super) combination: Combination,
    /// The time for which a subject answers, if an edit may have added or removed it as a channel.
    pub(super) channel_times: &'r BTreeMap<&'r str, Range<Timestamp>>,
    /// For each subject, the summary that a running inquiry carries over.
    pub(super) courses: &'r mut BTreeMap<SubjectName, Tally>,
}

/// A subject that was judged.
pub(super) struct Judged<'r, 't, 'a> {
    pub(super) name: String,
    pub(super) period: Period,
    pub(super) tally: Tally,
    /// The values, if the judge of a watch asks for them.
    pub(super) values: Option<Values>,
    pub(super) causes: Vec<Cause>,
    pub(super) records: Vec<&'r Record<'t, 'a>>,
    /// The first excluded reading beyond the limits that may be a real value. If there is none, the first
    /// excluded reading beyond the limits.
    pub(super) excluded: Option<Excluded>,
    /// Instruments that should have contributed, and gave no usable reading.
    pub(super) silent: Vec<SilentInput>,
    /// The instruments of a consensus, each with the decision that its readings alone would give.
    pub(super) members: Vec<(String, Decision)>,
    pub(super) course: Vec<Spot>,
    /// The losses that count against the subject.
    pub(super) lost: Vec<&'t Span>,
}

impl<'t> Judged<'_, 't, '_> {
    pub(super) fn without_records(period: Period, tally: Tally, causes: Vec<Cause>) -> Self {
        Self {
            name: String::new(),
            period,
            tally,
            values: None,
            causes,
            records: Vec::new(),
            excluded: None,
            silent: Vec::new(),
            members: Vec::new(),
            course: Vec::new(),
            lost: Vec::new(),
        }
    }

    /// Adds a cause that leaves the subject undecided. It comes first among those that do not fail it.
    pub(super) fn add_doubt(&mut self, cause: Cause) {
        let fails = |cause: &&Cause| decide(std::slice::from_ref(cause)) == Decision::DoesNotConform;
        let failures = self.causes.iter().take_while(fails).count();
        self.causes.insert(failures, cause);
    }

    /// Lets the members of a consensus decide, if `needed` of them conform alone or fail alone.
    pub(super) fn count_members(&mut self, needed: usize) {
        let count = |decision| self.members.iter().filter(|(_, alone)| *alone == decision).count();
        let failing = count(Decision::DoesNotConform);
        if count(Decision::Conforms) >= needed {
            self.causes.clear();
        } else if failing >= needed && decide(&self.causes) != Decision::DoesNotConform {
            self.causes.insert(0, Cause::EachFails(failing));
        }
    }

    /// Whether an instrument has several different readings for one moment in the subject's period.
    pub(super) fn has_several(&self) -> bool {
        self.records.iter().any(|record| record.ambiguous(self.period).next().is_some())
    }

    pub(super) fn add_losses(&mut self, lost: Vec<&'t Span>) {
        let max_gap = self.records.iter().map(|record| record.max_gap).min().unwrap_or(TimeSpan::ZERO);
        lost::add_cause(&mut self.causes, &lost, &self.tally, max_gap);
        self.lost = lost;
    }
}

impl<'r, 't, 'a> Judge<'r, 't, 'a> {
    /// Judges a single instrument or channel on its own.
    pub(super) fn alone(&mut self, id: &str, record: Option<&'r Record<'t, 'a>>) -> Judged<'r, 't, 'a> {
        let records = Vec::from_iter(record);
        let mut tallies = self.begin(id, &records);
        let mut excluded = Vec::new();
        if let Some(record) = record {
            // Pass only permanent losses to the summary. A recoverable loss may be recovered later, and the
            // summary could not undo the gap.
            let for_good = lost::counting(&self.carryover.losses, self.asked, record.id);
            let period = tallies.followed();
            // A period without any change needs the value that held.
            let outlasts_record = tallies.last_stands && record.within(tallies.period).is_empty();
            let held = |time| record.held_at(time, outlasts_record).filter(|_| self.evidence.clock.is_none());
            let mut first = held(period.from);
            let mut last = held(period.until);
            tallies.holds = record.holds;
            let mut rest = record.within(period);
            let mut quiet = Quiet::default();
            while let Some(moment) = first
                .take()
                .or_else(|| {
                    record.moments(rest).next().inspect(|moment| rest = rest.split_at(moment.len()).1)
                })
                .or_else(|| last.take())
            {
                let value = record.mean(moment);
                let several = record.several(moment);
                let may_be_seen = !lost::is_between(&for_good, tallies.all.until, value.time);
                let hidden = if several.is_empty() { value.hidden_by_mean(self.limits) } else { None };
                // A reading that keeps the record from conforming must also reach the states and alarms.
                let sample = match hidden {
                    Some(reading) if tallies.watched.is_some() => reading,
                    _ => value.sample(),
                };
                tallies.push(sample, &several, !value.own.is_nan(), may_be_seen);
                for (reading, age) in record.of_unknown_age(moment) {
                    tallies.may_be_older(reading, age);
                }
                if for_good.is_empty() {
                    rest = quiet.pass(&mut tallies, &value, record, rest);
                }
                if let Some(Sample { time, value, .. }) = hidden {
                    let dissent = Dissent { instrument: record.of.0, time, value, is_outvoted: false };
                    tallies.at(time, |tally| dissent::remember(&mut tally.dissenters, id, dissent));
                }
            }
            if lost::is_between(&for_good, tallies.all.until, tallies.period.until) {
                tallies.all.gap(tallies.period.until);
            }
            excluded = record.excluded(self.evidence, Some(self.limits));
            self.note_faults(record, Some(self.limits), &excluded, &mut tallies);
        }
        let mut judged = self.end(id, tallies, records, &excluded);
        judged.causes.extend(self.unjudged(id, &self.asked.quantity, record).map(Cause::Unjudged));
        judged.add_losses(self.lost(id));
        judged
    }

    /// Judges the consensus of the instruments `ids`. `records` has a record for each of them that gave
    /// readings.
    pub(super) fn consensus(
        &mut self,
        name: &str,
        ids: &[&str],
        records: &[&'r Record<'t, 'a>],
    ) -> Judged<'r, 't, 'a> {
        let needed = ids.len().saturating_sub(self.combination.max_faulty).max(1);
        let mut tallies = self.begin(name, records);
        let group = Group { records: records.to_vec(), needed };
        combined::follow(&[group], None, self.combination, &mut tallies, self.evidence.stop, |_| ());
        let mut excluded = Vec::new();
        for record in records {
            let others = |time| {
                records.iter().filter(|other| other.subject != record.subject && other.sees(time)).count()
            };
            let own = record.excluded(self.evidence, Some(self.limits)).into_iter();
            excluded.extend(
                own.map(|one| Excluded { may_be_true: one.may_be_true && others(one.time) < needed, ..one }),
            );
        }
        let mut judged = self.end(name, tallies, records.to_vec(), &excluded);

        // Also judge each instrument on its own, over the same period as the consensus.
        let asked = Requirement { period: Extent::Whole, ..self.asked.clone() };
        let mut judge = Judge { asked: &asked, period: judged.period, courses: &mut *self.courses, ..*self };
        let mut faults = Vec::new();
        let mut faulty = BTreeSet::new();
        let mut members = Vec::new();
        for id in ids {
            let record = records.iter().copied().find(|record| record.subject == *id);
            let alone = judge.alone(id, record);
            judged.members.push(((*id).to_owned(), decide(&alone.causes)));
            let max_gap = record.map_or(TimeSpan::ZERO, |record| record.max_gap);
            members.push(Member { id, lost: judge.lost(id), gaps: alone.tally.gaps, max_gap });
            if alone.tally.samples == 0 {
                judged.silent.push(SilentInput { instrument: (*id).to_owned(), quantity: None });
            }
            for fault in alone.causes.into_iter().filter(|one| matches!(one, Cause::Unjudged(_))) {
                faulty.insert(*id);
                faults.push(fault);
            }
        }
        faulty.extend(judged.silent.iter().map(|silent| silent.instrument.as_str()));
        faulty.extend(judged.tally.dissenters.keys().map(String::as_str));
        if faulty.len() > self.combination.max_faulty {
            judged.causes.extend(faults);
        }
        judged.lost = lost::not_outvoted(&members, &faulty, needed);
        lost::add_cause(&mut judged.causes, &judged.lost, &judged.tally, TimeSpan::ZERO);
        judged.count_members(needed);
        judged
    }

    /// Judges a derived quantity. `inputs` has the instruments and the records of each quantity in the
    /// formula. To thin the returned `course`, the time is split into `stretches` equal intervals, and only
    /// the extremes of each are kept.
    pub(super) fn derived(
        &mut self,
        name: &str,
        formula: &Formula,
        inputs: &[(Vec<&str>, Vec<&'r Record<'t, 'a>>)],
        stretches: usize,
    ) -> Judged<'r, 't, 'a> {
        let records: Vec<&Record<'_, '_>> = inputs.iter().flat_map(|(_, records)| records).copied().collect();
        let mut tallies = self.begin(name, &records);
        let mut groups = Vec::new();
        let mut causes = Vec::new();
        let mut silent = Vec::new();
        for ((ids, records), Term { quantity, .. }) in inputs.iter().zip(formula.terms()) {
            let spare = self.combination.max_faulty.min(ids.len().saturating_sub(1) / 2);
            groups.push(Group { records: records.clone(), needed: (ids.len() - spare).max(1) });
            for id in ids {
                let record = records.iter().copied().find(|record| record.subject == *id);
                causes.extend(self.unjudged(id, quantity, record).map(Cause::Unjudged));
                if record.is_none_or(|record| record.points().is_empty()) {
                    silent.push(SilentInput {
                        instrument: (*id).to_owned(),
                        quantity: Some(quantity.to_owned()),
                    });
                }
            }
        }
        let mut course = Thinning::over(tallies.period.from, tallies.period.until, stretches);
        if records.iter().any(|record| record.kind == Kind::Untimed && record.points().len() > 1) {
            causes.push(Cause::Unjudged(Unjudged::NoTimesForFormula));
        } else {
            let each = |sample: &Sample| course.add(Spot { time: sample.time, value: sample.value });
            combined::follow(
                &groups,
                Some(formula),
                self.combination,
                &mut tallies,
                self.evidence.stop,
                each,
            );
        }
        let mut excluded = Vec::new();
        for record in &records {
            let mut own = record.excluded(self.evidence, None);
            own.retain(|one| one.may_be_true);
            // A formula uses the mean of the rows of a moment. The mean may hide an individual row, so record
            // such moments as ambiguous.
            for time in record.ambiguous(tallies.period) {
                tallies.at(time, |tally| tally.ambiguous = tally.ambiguous.or(Some(time)));
            }
            self.note_faults(record, None, &own, &mut tallies);
            excluded.extend(own);
        }
        let mut judged = self.end(name, tallies, records, &excluded);
        judged.causes.extend(causes);
        let ids: BTreeSet<&str> =
            inputs.iter().flat_map(|(ids, _)| ids).map(|subject| self.instrument_of(subject)).collect();
        judged.add_losses(ids.into_iter().flat_map(|id| self.lost(id)).collect());
        Judged { silent, course: course.spots(), ..judged }
    }

    fn begin(&mut self, name: &str, records: &[&Record<'_, '_>]) -> Tallies<'r> {
        let id = self.instrument_of(name);
        // A channel went by its instrument's id until a second one appeared.
        if (self.carryover.channels.is_single(id, name)
            || self.evidence.channels.is_first(&self.asked.quantity, id, name))
            && !self.courses.contains_key(name)
            && let Some(tally) = self.courses.remove(id)
        {
            self.courses.insert(name.into(), tally);
        }
        let mut period = self.period_of(records);
        let stint =
            self.carryover.stints.get(&self.asked.id).and_then(|all| all.get(id).or(all.values().next()));
        for time in stint.into_iter().chain(self.channel_times.get(name)) {
            period.from = period.from.max(time.start).min(period.until);
            period.until = period.until.min(time.end - TimeSpan::NANOSECOND).max(period.from);
        }
        // A new file is judged from its first row, which may be older than its instrument.
        if let Some(joined) = self.carryover.joined.get(id).filter(|_| self.asked.from.is_none()) {
            let first_rows = records.iter().filter_map(|record| record.within(period).iter().next());
            let start = first_rows.map(|row| row.time).fold(*joined, Ord::min);
            period.from = period.from.max(start).min(period.until);
        }
        let mut earlier = self
            .courses
            .get(name)
            .filter(|_| stint.is_none())
            .cloned()
            .unwrap_or_else(|| Tally::new(self.limits, period.from));
        // Extend the period back to just after the last sample before an edit, because readings from before
        // the edit may arrive after it.
        period.from =
            earlier.origin.map_or(period.from, |origin| period.from.min(origin + TimeSpan::NANOSECOND));
        // A source may deliver the rows again that the predecessor has summarized.
        period.known_until = period.known_until.max(earlier.origin);
        // If the course does not continue across the edit, such readings are not judged. But they shorten the gap.
        let last_before =
            |record: &&Record<'_, '_>| Some(record.points().split_at_time(period.from).0.last()?.time);
        if earlier.origin.is_none()
            && let Some(seen) = records.iter().map(last_before).min().flatten()
        {
            earlier.until = earlier.until.max(seen + TimeSpan::NANOSECOND);
        }
        // Fall back to the requirement's `max_gap` if there are no records. Readings may be so rare that the
        // rounds in the history contain none.
        let max_gap = records
            .iter()
            .map(|record| record.max_gap)
            .max()
            .or(self.asked.max_gap)
            .or_else(|| self.evidence.clock.and(self.probe_interval(id)).map(|one| one * INTERVALS_SEEN))
            .unwrap_or(TimeSpan::ZERO);
        let Evidence { plan, lead_in, clock, earliest_unseen, .. } = *self.evidence;
        if let Some(unseen) = earliest_unseen {
            // The state follows a late reading too, as long as the summary has no later one.
            period.known_until =
                self.carryover.settled.min(Some(earlier.until.max(unseen - TimeSpan::NANOSECOND)));
        }
        if self.carryover.is_of_series {
            period.known_until = period.known_until.max(earlier.last.map(|last| last.time));
        }
        let has_lead_in = clock.is_none() && self.asked.from.is_some();
        let mut tallies = Tallies {
            limits: self.limits,
            period,
            max_gap,
            lead_from: (period.from - if has_lead_in { lead_in } else { TimeSpan::ZERO })
                .max(stint.map_or(Timestamp::MIN, |stint| stint.start.min(period.from))),
            lead: None,
            holds: false,
            last_stands: records.iter().all(|record| self.probe_interval(record.id).is_some())
                && (clock.is_some() || self.asked.until.is_some()),
            transit: if clock.is_some() { plan.transit() } else { TimeSpan::ZERO },
            is_joined: plan.calendar().is_some(),
            watched: None,
            kept: earlier.clone(),
            all: earlier,
        };
        if earliest_unseen.is_some() {
            tallies.watched = Some(Values {
                samples: Vec::new(),
                overloads: Vec::new(),
                not_before: BTreeMap::new(),
                max_gap,
                holds: matches!(records, [only] if only.holds),
                instruments: records.iter().map(|record| record.id.to_owned()).collect(),
                earlier: tallies.kept.end_of_course(),
            });
            tallies.lead_from = Timestamp::MIN;
        }
        if let Some(before) = stint.and(self.courses.get(&self.declared_name(name))) {
            tallies.go_on_after_edit(before);
        }
        tallies
    }

    /// Calls `judge` for each instrument, and returns the results in the order of `ids`. After an edit of the
    /// manifest, one instrument may appear as several consecutive parts. The calls are made in time order,
    /// because each part continues from the previous part.
    pub(super) fn each<T>(&mut self, ids: &[&str], mut judge: impl FnMut(&mut Self, &str) -> T) -> Vec<T> {
        let mut order = Vec::from_iter(0..ids.len());
        let stints = self.carryover.stints.get(&self.asked.id);
        order.sort_by_key(|at| Some(stints?.get(self.instrument_of(ids[*at]))?.start));
        BTreeMap::from_iter(order.into_iter().map(|at| (at, judge(self, ids[at])))).into_values().collect()
    }

    /// Returns the period for these records. Under `period: recorded`, an end that the requirement leaves
    /// open is taken from the time span that all records cover.
    fn period_of(&self, records: &[&Record<'_, '_>]) -> Period {
        let timed = records.iter().filter(|record| record.kind != Kind::Untimed).map(|record| record.span);
        let (from, until) = match timed.reduce(|a, b| (a.0.max(b.0), a.1.min(b.1))) {
            None if !records.is_empty() => (self.period.from, self.period.from),
            Some((first, last)) if self.asked.period == Extent::Recorded => {
                (self.asked.from.unwrap_or(first), self.asked.until.unwrap_or(last))
            }
            _ => return self.period,
        };
        if from <= until { Period { from, until, ..self.period } } else { self.period }
    }

    /// Records in the tallies the readings that came late, are dated ahead, or are backdated.
    fn note_faults(
        &self,
        record: &Record<'_, '_>,
        limits: Option<&Limits>,
        excluded: &[Excluded],
        tallies: &mut Tallies<'_>,
    ) {
        let Some(clock) = self.evidence.clock else { return };
        // The judge of a watch has its own rules for such readings.
        if tallies.watched.is_some() {
            return;
        }
        let Carryover { called, heard, .. } = self.carryover;
        let judging = Judging {
            plan: self.evidence.plan,
            record,
            limits,
            period: Period { from: self.period.from.min(tallies.period.from), ..self.period },
        };
        let mut late = 0;
        if !self.carryover.is_of_series {
            late = judging.late(called, heard).len() + judging.late_excluded(excluded, called).len();
        }
        let ahead = judging.ahead(self.asked.until);
        // A reading dated slightly in the future is judged once the clock reaches its time. A reading dated
        // far in the future may be dropped from the history before then, so the summary must remember it.
        let far_ahead = ahead.filter(|time| time.abs_diff(self.period.until) > judging.slack());
        let backdated = judging.backdated(clock.since);
        for (tally, ahead) in
            [(&mut tallies.kept, far_ahead), (&mut tallies.all, limits.and(ahead).or(far_ahead))]
        {
            tally.late += late;
            tally.ahead = tally.ahead.or(ahead);
            tally.backdated = tally.backdated.or(backdated);
        }
    }

    fn probe_interval(&self, id: &str) -> Option<TimeSpan> {
        self.evidence.plan.instruments.get(id)?.probe_interval
    }

    fn instrument_of<'s>(&self, subject: &'s str) -> &'s str {
        self.evidence.plan.instrument_of(subject)
    }

    /// Returns the name that a subject has in all revisions of the manifest.
    fn declared_name(&self, subject: &str) -> SubjectName {
        let plan = self.evidence.plan;
        if plan.earlier.instruments.is_empty() {
            return subject.into();
        }
        plan.renamed(subject, |id| plan.earlier.instrument(id)).into()
    }

    fn lost(&self, subject: &str) -> Vec<&'t Span> {
        lost::counting(self.evidence.losses, self.asked, self.instrument_of(subject))
    }

    /// Why data of an instrument or a channel could not be judged.
    fn unjudged(&self, subject: &str, quantity: &str, record: Option<&Record<'_, '_>>) -> Option<Unjudged> {
        if let Some(cause) = self.evidence.channels.missing(quantity, subject) {
            return Some(cause);
        }
        let id = self.instrument_of(subject);
        if let Some(cause) = self.carryover.unjudged(id) {
            return Some(cause);
        }
        // Only a finished record is rejected because its clock is ahead. A running inquiry examines the
        // values of the future-dated readings instead.
        if self.evidence.clock.is_none()
            && let Some(ahead) = self.carryover.clocks_ahead.get(id)
        {
            return Some(Unjudged::ClockAhead {
                instrument: id.to_owned(),
                ahead: *ahead,
                tolerance: CLOCK_TOLERANCE,
            });
        }
        if let Some(cause) = self.evidence.unknown_value(self.carryover, quantity, |other| other == id, 0) {
            return Some(cause);
        }
        let has_untimed_rows =
            record.is_some_and(|record| record.kind == Kind::Untimed && record.points().len() > 1);
        if has_untimed_rows && self.asked.max_gap.is_some() {
            return Some(Unjudged::NoTimesForGaps);
        }
        None
    }

    fn end(
        &mut self,
        name: &str,
        mut tallies: Tallies<'_>,
        records: Vec<&'r Record<'t, 'a>>,
        excluded: &[Excluded],
    ) -> Judged<'r, 't, 'a> {
        for one in excluded {
            tallies.at(one.time, |tally| {
                tally.contradicting += 1;
                tally.possibly_true += usize::from(one.may_be_true);
                tally.has_overload |= one.may_be_true && is_overload(one.value);
            });
        }
        if let Some(watched) = &mut tallies.watched {
            for reading in excluded.iter().filter(|reading| reading.may_be_true && is_overload(reading.value))
            {
                watched.overloads.push(Sample { time: reading.time, value: reading.value, uncertainty: 0.0 });
            }
            watched.overloads.sort_by_key(|overload| overload.time);
        }
        let is_edited = self.carryover.stints.contains_key(&self.asked.id);
        let used = is_edited.then(|| tallies.all.handed_over(self.limits, self.limits, false));
        tallies.end();
        let Tallies { period, kept, all: tally, watched: values, .. } = tallies;
        if let Some(kept) = used.unwrap_or(Some(kept)) {
            self.courses.insert(self.declared_name(name), kept);
        }
        let of_period = excluded.iter().filter(|one| (period.from..=period.until).contains(&one.time));
        let causes = decision::causes(self.limits, &tally);
        Judged {
            name: name.to_owned(),
            values,
            records,
            excluded: of_period.min_by_key(|one| (!one.may_be_true, one.time)).copied(),
            ..Judged::without_records(period, tally, causes)
        }
    }
}
