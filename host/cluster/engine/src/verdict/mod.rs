//! Computes the finding of a watch from its series. This module does no I/O.
//!
//! The finding covers all readings since the verdict began. A [`Checkpoint`] summarizes the older ones, so that the work
//! stays bounded. A checkpoint is dropped when a reading arrives that it should have had.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use inquisitor_alarms::{COMPARED_DELIVERIES, Status};
use inquisitor_codec::archive::Archive;
use inquisitor_decision::{Carryover, Clock, conclude_unless, summarize};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{Pause, mark_pauses};
use inquisitor_model::finding::Finding;
use inquisitor_model::reading::{Observed, StepFailure};
use inquisitor_report::word;
use inquisitor_values::{Digest, TimeSpan, Timestamp, impl_json};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The most readings after the last checkpoint that are kept for the estimates.
const MAX_ESTIMATED: usize = 100_000;

/// A checkpoint is dropped if the next newer one is at least this fraction as old as the next older one. So a late
/// reading costs work in proportion to its age, and a year needs about ten checkpoints.
const THINNING: u64 = 8;

/// Where the verdict of a watch begins, and its checkpoints.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Verdict {
    /// When the first inquiry of this verdict was submitted.
    pub(crate) began: Timestamp,
    /// When each instrument was added that has joined since then, such as one for a new file of a pattern.
    pub(crate) joined: BTreeMap<String, Timestamp>,
    /// What holds before the first stored checkpoint, such as the totals from before an edit.
    pub(crate) start: Checkpoint,
    /// The blob of each stored checkpoint, by its [`Checkpoint::until`].
    pub(crate) checkpoints: Vec<(Timestamp, Digest)>,
}

impl Verdict {
    pub(crate) fn new(began: Timestamp, start: Checkpoint) -> Self {
        Self { began, joined: BTreeMap::new(), start, checkpoints: Vec::new() }
    }

    /// Returns the date from which readings can change the verdict.
    pub(crate) fn first_date(&self, plan: &Plan) -> Timestamp {
        plan.requirements.iter().filter_map(|asked| asked.from).fold(self.began, Ord::min)
    }

    /// Drops the checkpoints that lack a new reading with this date. Returns whether there was one.
    pub(crate) fn rewind(&mut self, date: Timestamp) -> bool {
        let stored = self.checkpoints.len();
        self.checkpoints.retain(|(until, _)| *until <= date);
        if self.start.until > Some(date) {
            let outdated = std::mem::take(&mut self.start);
            self.start.summary.expect_channels_of(&outdated.summary, Timestamp::MAX);
            return true;
        }
        self.checkpoints.len() < stored
    }

    /// Adds a checkpoint, which replaces any later ones.
    pub(crate) fn add(&mut self, until: Timestamp, blob: Digest) {
        self.checkpoints.retain(|(earlier, _)| *earlier < until);
        self.checkpoints.push((until, blob));
        for middle in (1..self.checkpoints.len().saturating_sub(2)).rev() {
            let [older, newer] = [middle - 1, middle + 1].map(|at| until.since(self.checkpoints[at].0));
            if newer * THINNING >= older {
                self.checkpoints.remove(middle);
            }
        }
    }
}

/// A summary of a watch's readings up to some time.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    /// The summary depends on the readings before this time. `None` if it depends on none.
    pub(crate) until: Option<Timestamp>,
    /// Its losses are those of damaged chunks.
    pub(crate) summary: Carryover,
    /// The last readings of each series before [`Self::continues_from`]. Without them, a sensor that sends rarely would
    /// have no value, and an axiom nothing to compare with.
    #[serde(serialize_with = "to_text", deserialize_with = "from_text")]
    pub(crate) earlier: Archive,
}

impl_json!(Checkpoint);

/// All that a finding needs beside the readings.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Circumstances {
    /// Its `since` is [`Verdict::began`].
    pub(crate) clock: Clock,
    /// The losses, the steps of the host's clock, and the instruments that have joined.
    #[serde(with = "crate::basis::with_unsaved_fields")]
    pub(crate) unread: Carryover,
    pub(crate) failures: Vec<StepFailure>,
    pub(crate) pauses: Vec<Pause>,
}

/// The inputs from which the final finding of a watch was computed, apart from the readings after its checkpoint. Those
/// stay in the series, so that retention can remove them.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SeriesBasis {
    pub(crate) checkpoint: Checkpoint,
    pub(crate) circumstances: Circumstances,
    /// The date from which the series was read.
    pub from: Timestamp,
    /// The number of readings that it had from then on.
    pub readings: usize,
}

impl_json!(SeriesBasis);

impl SeriesBasis {
    /// Computes the finding. Also returns the readings that were judged, or `None` if `stop` was set.
    pub(crate) fn conclude(
        &self,
        plan: &Plan,
        readings: Archive,
        stop: &AtomicBool,
    ) -> Option<(Finding, Vec<Observed>)> {
        self.checkpoint.conclude(plan, &self.circumstances, readings, None, stop)
    }
}

impl Checkpoint {
    /// Returns the date from which the series must be read to go on from here. The last readings were not settled, and
    /// axioms and a consensus look back from those.
    pub(crate) fn continues_from(&self, plan: &Plan) -> Option<Timestamp> {
        Some(self.until? - plan.settling() * 3)
    }

    /// Returns the checkpoint after the `readings` from [`Self::continues_from`] up to `until`.
    pub(crate) fn advance(
        &self,
        plan: &Plan,
        circumstances: &Circumstances,
        readings: Archive,
        until: Timestamp,
        stop: &AtomicBool,
    ) -> Option<Self> {
        let mut all = self.earlier.clone();
        all.extend(readings);
        let mut next = Self { until: Some(until), ..Self::default() };
        next.earlier =
            all.filtered(|time| Some(time) < next.continues_from(plan)).latest(COMPARED_DELIVERIES);

        let clock = Clock { now: until - TimeSpan::NANOSECOND, has_ended: false, ..circumstances.clock };
        let observed = observed(plan, all, clock.now);
        let before = self.with(&circumstances.unread);
        // Only a whole finding brings the belief up to date.
        next.summary = if plan.belief.is_some() {
            conclude_unless(stop, plan, &observed, &[], Some(clock), &before)?.1
        } else {
            summarize(plan, &observed, clock, &before)
        };
        next.summary.drop_unstarted(plan);
        next.summary.take_unread(&self.summary, |time| time);
        Some(next)
    }

    /// Computes the finding from all `readings` since [`Self::continues_from`]. `status` has the present states of a
    /// running watch. Also returns the readings that were judged, or `None` if `stop` was set.
    pub(crate) fn conclude(
        &self,
        plan: &Plan,
        circumstances: &Circumstances,
        readings: Archive,
        status: Option<&Status>,
        stop: &AtomicBool,
    ) -> Option<(Finding, Vec<Observed>)> {
        let Circumstances { clock, unread, failures, pauses } = circumstances;
        let mut all = self.earlier.clone();
        all.extend(readings);
        let observed = observed(plan, all, clock.now);
        let (mut draft, _) =
            conclude_unless(stop, plan, &observed, failures, Some(*clock), &self.with(unread))?;
        if let Some(status) = status {
            status.show_in(&mut draft);
        }
        let mut finding = word(draft);
        mark_pauses(&mut finding, pauses);
        Some((finding, observed))
    }

    /// Returns the summary with what the judge knows now.
    fn with(&self, unread: &Carryover) -> Carryover {
        let mut summary = self.summary.clone();
        summary.take_unread(unread, |time| time);
        summary.losses.merge(&self.summary.losses);
        summary.joined.clone_from(&unread.joined);
        summary.clock_steps.clone_from(&unread.clock_steps);
        summary.is_of_series = true;
        summary
    }

    /// Returns the end of the next checkpoint, if enough `readings` have come since this one. The estimates cover the
    /// readings after a checkpoint, so it leaves about as many as the plan's history has rounds.
    pub(crate) fn next_end(&self, plan: &Plan, readings: &Archive, now: Timestamp) -> Option<Timestamp> {
        let series = BTreeSet::from_iter(readings.columns().map(|(shape, _)| shape.series())).len();
        let wanted = (series * plan.execution.history as usize).clamp(1, MAX_ESTIMATED);
        let times = readings.times();
        let latest = |count: usize| times.get(times.len().checked_sub(count)?).copied();
        let shortest = plan.instruments.values().filter_map(|one| one.probe_interval).min()?;

        let of_history = latest(wanted)?.min(now - shortest * u64::from(plan.execution.history));
        let first_estimated = of_history.max(latest(MAX_ESTIMATED).unwrap_or(Timestamp::MIN));
        let until = (first_estimated + plan.settling() * 3).min(now - plan.settling());
        let covered = times.partition_point(|time| Some(*time) < self.until)
            ..times.partition_point(|time| *time < until);
        if covered.len() >= wanted.div_ceil(2) { Some(until) } else { None }
    }
}

fn observed(plan: &Plan, readings: Archive, now: Timestamp) -> Vec<Observed> {
    let mut observed = readings.into_observed();
    observed.retain(|one| plan.instruments.contains_key(&one.instrument));
    for one in &mut observed {
        // A row that is dated ahead has arrived by now.
        one.time = one.time.min(now);
    }
    observed
}

fn to_text<S: Serializer>(readings: &Archive, serializer: S) -> Result<S::Ok, S::Error> {
    BASE64.encode(readings.encode().map_err(serde::ser::Error::custom)?).serialize(serializer)
}

fn from_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Archive, D::Error> {
    let bytes = BASE64.decode(String::deserialize(deserializer)?).map_err(serde::de::Error::custom)?;
    Archive::decode(&bytes, None).map_err(serde::de::Error::custom)
}
