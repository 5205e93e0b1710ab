//! Decides which alarms open and close. This module keeps no state of its own. Each time, it replays the
//! readings that are not yet in the subject's summary (its `Tally`).

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Requirement;
use inquisitor_values::{TimeSpan, Timestamp};

use super::episode::Episode;
use super::limits::{Limits, SideLimits};
use super::sample::Sample;
use super::tally::Recent;
use crate::alarm::{AlarmCause, Closing, Incident, Pause, Progress, Standing, Topic, Transition, Watch};
use crate::finding::{Present, RequirementFinding, State};
use crate::trace::INTERVALS_SEEN;
use crate::units::Converter;

/// The maximum number of alarms that one finding opens for one [`Topic`]. Any further incidents are merged
/// into the last of these alarms.
const MAX_AT_ONCE: usize = 10;

/// The alarms of one requirement.
pub(super) struct Alarms<'a> {
    pub(super) plan: &'a Plan,
    pub(super) asked: &'a Requirement,
    pub(super) finding: &'a RequirementFinding,
    pub(super) watch: &'a Watch,
}

impl Alarms<'_> {
    /// Returns the alarm transitions of a subject. The transitions of each topic are in time order.
    pub(super) fn of(&self, subject: &str, recent: &Recent, limits: Option<&Limits>) -> Vec<Transition> {
        let mut transitions = self.silences(subject, recent);
        if let Some(limits) = limits {
            for (side, episode) in limits.sides.iter().zip(&recent.episodes) {
                transitions.extend(self.excursions(subject, recent, limits, side, *episode));
            }
        }
        transitions
    }

    fn silences(&self, subject: &str, recent: &Recent) -> Vec<Transition> {
        let own = self.plan.instruments.get(subject).and_then(|planned| planned.probe_interval);
        let rounds = own.unwrap_or_else(|| self.plan.longest_interval()) * INTERVALS_SEEN;
        let delay = self
            .asked
            .alarm
            .and_then(|rule| rule.delay)
            .unwrap_or(TimeSpan::ZERO)
            .max(recent.max_gap)
            .max(rounds);
        let mut topic = self.follow(subject, AlarmCause::NoData);
        let mut previous = recent.before;
        for next in recent.samples.iter().copied().map(Some).chain([None]) {
            let since = previous.map_or(self.finding.from, |previous| previous.time);
            let due = topic.due(since, delay);
            let is_new = !topic.standing.is_open && since >= topic.standing.at;
            if is_new && due < next.map_or(self.finding.until, |next| next.time) {
                topic.open(since, due, None, previous.map(|previous| previous.value));
            }
            if let Some(next) = next.filter(|next| topic.standing.is_open && next.time > topic.standing.at) {
                topic.close(next);
            }
            previous = next;
        }
        topic.end()
    }

    /// Returns the alarm transitions for the upper or the lower limit, as given by `side`. `episode` is the
    /// excursion that is already in progress before the first sample, if any.
    fn excursions(
        &self,
        subject: &str,
        recent: &Recent,
        limits: &Limits,
        side: &SideLimits,
        mut episode: Option<Episode>,
    ) -> Vec<Transition> {
        let (cause, limit) =
            if side.is_upper { (AlarmCause::Above, limits.max) } else { (AlarmCause::Below, limits.min) };
        let mut topic = self.follow(subject, cause);
        let mut previous = recent.before;
        for &sample in &recent.samples {
            let near = previous
                .replace(sample)
                .filter(|previous| previous.time.abs_diff(sample.time) <= recent.max_gap);
            episode = Episode::after(episode, limits, side, near, sample);
            if sample.time <= topic.standing.at {
                continue;
            }
            if topic.standing.is_open && limits.is_back(side, &sample) {
                topic.close(sample);
            } else if topic.standing.is_open {
                topic.note(side, sample.value, sample.value);
            } else if let Some(Episode { since, peak }) =
                episode.filter(|_| side.turned(sample.value) > side.limit)
            {
                let delay = self.asked.alarm.and_then(|rule| rule.delay);
                let due =
                    topic.due(since, delay.unwrap_or_else(|| limits.permitted_time(side, sample.value)));
                if due <= sample.time && !topic.pauses.iter().any(|pause| pause.lasts_at(sample.time)) {
                    topic.open(since, sample.time, limit, Some(sample.value));
                    topic.note(side, sample.value, peak);
                }
            }
        }
        topic.end()
    }

    fn follow(&self, subject: &str, cause: AlarmCause) -> Followed<'_> {
        let topic = Topic { requirement: self.asked.id.clone(), subject: subject.to_owned(), cause };
        let never = Standing { is_open: false, at: Timestamp::MIN };
        let mut pauses: Vec<&Pause> =
            self.watch.pauses.iter().filter(|pause| pause.covers(subject)).collect();
        pauses.sort_by_key(|pause| pause.from);
        let standing = self.watch.standings.get(&topic).copied().unwrap_or(never);
        let stored = self.watch.progress.get(&topic).copied();
        Followed {
            finding: self.finding,
            stored,
            seen: None,
            topic,
            standing,
            pauses,
            transitions: Vec::new(),
        }
    }
}

/// The state of one alarm topic while its readings are replayed.
struct Followed<'a> {
    finding: &'a RequirementFinding,
    topic: Topic,
    standing: Standing,
    /// The latest and the peak value of the open alarm as stored in the journal, in the manifest's unit.
    stored: Option<Progress>,
    /// The latest and the peak value among the replayed readings, in the quantity's unit.
    seen: Option<Progress>,
    /// The pauses that apply, sorted by start time.
    pauses: Vec<&'a Pause>,
    transitions: Vec<Transition>,
}

impl Followed<'_> {
    /// Returns the time at which a delay that starts at `since` expires. If a pause interrupts the delay, the
    /// delay restarts at the end of the pause.
    fn due(&self, since: Timestamp, delay: TimeSpan) -> Timestamp {
        let restart = |start: Timestamp, pause: &&Pause| {
            let interrupts = pause.from < pause.until && pause.from <= start + delay;
            if interrupts { start.max(pause.until) } else { start }
        };
        self.pauses.iter().fold(since, restart) + delay
    }

    fn open(&mut self, since: Timestamp, raised: Timestamp, limit: Option<f64>, value: Option<f64>) {
        self.standing = Standing { is_open: true, at: raised };
        self.stored =
            value.map(|value| self.as_written(value)).map(|first| Progress { latest: first, peak: first });
        self.transitions.push(Transition::Open(Incident {
            topic: self.topic.clone(),
            quantity: self.finding.quantity.clone(),
            unit: self.unit(),
            limit: limit.map(|limit| self.as_written(limit)),
            value: value.map(|value| self.as_written(value)),
            since,
            raised,
        }));
    }

    fn unit(&self) -> String {
        self.finding.written_unit.as_ref().unwrap_or(&self.finding.unit).clone()
    }

    fn note(&mut self, side: &SideLimits, latest: f64, peak: f64) {
        self.seen =
            Some(Progress { latest, peak: self.seen.map_or(peak, |seen| side.worse(seen.peak, peak)) });
    }

    /// Adds a transition that updates the latest and the peak value of the open alarm, unless the journal
    /// already has these values.
    fn go_on(&mut self) {
        let Some(Progress { latest, peak }) = self.seen.take() else { return };
        let seen = Progress { latest: self.as_written(latest), peak: self.as_written(peak) };
        let next = self.stored.map_or(seen, |stored| stored.followed_by(seen, self.topic.cause));
        if self.stored != Some(next) {
            self.transitions.push(Transition::GoOn(self.topic.clone(), seen, self.unit()));
        }
    }

    fn close(&mut self, sample: Sample) {
        self.go_on();
        self.standing = Standing { is_open: false, at: sample.time };
        let closing = Closing { until: sample.time, value: Some(self.as_written(sample.value)) };
        self.transitions.push(Transition::Close(self.topic.clone(), closing));
    }

    /// Converts a value to the unit used in the manifest, and rounds away the floating-point error of the
    /// conversion.
    fn as_written(&self, value: f64) -> f64 {
        let written = self.finding.written_unit.as_deref();
        let Some(converter) =
            written.and_then(|written| Converter::between(&self.finding.unit, written).ok())
        else {
            return value;
        };
        format!("{:.11e}", converter.value(value)).parse().unwrap_or(value)
    }

    fn end(mut self) -> Vec<Transition> {
        self.go_on();
        let is_open = |(_, one): &(usize, &Transition)| matches!(one, Transition::Open(_));
        let last = self.transitions.iter().enumerate().filter(is_open).nth(MAX_AT_ONCE - 1);
        if let Some((last, _)) = last {
            let later = self.transitions.split_off(last + 1);
            let closing = later.last().cloned();
            let readings = later.iter().filter_map(|one| match one {
                Transition::Open(incident) => {
                    incident.limit.and(incident.value).map(|value| Progress { latest: value, peak: value })
                }
                Transition::GoOn(_, progress, _) => Some(*progress),
                Transition::Close(..) => None,
            });
            let readings = readings.reduce(|before, next| before.followed_by(next, self.topic.cause));
            self.transitions
                .extend(readings.map(|all| Transition::GoOn(self.topic.clone(), all, self.unit())));
            self.transitions.extend(closing.filter(|_| !self.standing.is_open));
        }
        self.transitions
    }
}

/// Keeps a subject's state at `alarm` while the alarm of its excursion is open. Without this, the state would
/// fall back to `warning` after a gap, because a gap ends the excursion and restarts its allowance.
pub(super) fn hold_states(asked: &Requirement, finding: &mut RequirementFinding, watch: &Watch) {
    // An alarm with its own delay opens independently of the allowance, so it does not affect the state.
    if asked.alarm.is_some_and(|rule| rule.delay.is_some()) {
        return;
    }
    for one in
        finding.subjects.iter_mut().filter(|one| one.present.is_some_and(|now| now.state == State::Warning))
    {
        let cause = match one.latest {
            Some(value) if finding.max.is_some_and(|max| value > max) => AlarmCause::Above,
            Some(value) if finding.min.is_some_and(|min| value < min) => AlarmCause::Below,
            _ => continue,
        };
        let topic = Topic { requirement: asked.id.clone(), subject: one.subject.clone(), cause };
        if let Some(open) = watch.standings.get(&topic).filter(|standing| standing.is_open) {
            one.present = Some(Present { state: State::Alarm, since: open.at });
        }
    }
}

/// Closes the open alarms whose requirement, limit or subject no longer exists, or whose requirement's period
/// has ended.
pub(super) fn unwatched(
    plan: &Plan,
    findings: &[RequirementFinding],
    watch: &Watch,
    now: Timestamp,
) -> Vec<Transition> {
    let is_watched = |topic: &Topic| {
        plan.requirements.iter().zip(findings).any(|(asked, finding)| {
            let has_limit = match topic.cause {
                AlarmCause::Above => finding.max.is_some(),
                AlarmCause::Below => finding.min.is_some(),
                AlarmCause::NoData => true,
            };
            asked.id == topic.requirement
                && has_limit
                && asked.until.is_none_or(|until| until >= now)
                && finding.subjects.iter().any(|subject| subject.subject == topic.subject)
        })
    };
    let gone = watch.standings.iter().filter(|(topic, standing)| standing.is_open && !is_watched(topic));
    gone.map(|(topic, _)| Transition::Close(topic.clone(), Closing { until: now, value: None })).collect()
}
