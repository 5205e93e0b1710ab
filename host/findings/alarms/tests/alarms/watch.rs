//! A watch in simulated time.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

use inquisitor_alarms::{Conditions, Failures, Round, RoundsByStep, Status, Summary};
use inquisitor_decision::{Carryover, Clock, Draft, conclude_running};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{AlarmRule, Allowance, Requirement, Substrate};
use inquisitor_model::alarm::{
    AlarmCause, Incident, Pause, RenewalCause, Signature, Standing, TimeBeyond, Transition, Watch,
};
use inquisitor_model::finding::State;
use inquisitor_model::reading::{Observed, Series, Value};
use inquisitor_model::reserved::HOLDS;
use inquisitor_model::rows::{DatedRow, dated_rows, map_rows, with_rows};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::common::{MINUTE, START, fridge, of_series, plan, temperatures};

pub(crate) const HISTORY: usize = 20;

/// A simulated logger that is read every minute. Its old rounds are dropped from the history.
pub(crate) struct Fridge {
    pub(crate) plan: Plan,
    pub(crate) memory: Carryover,
    pub(crate) judge: Summary,
    /// The rounds, each with the time of its call.
    pub(crate) kept: Vec<(Timestamp, Observed)>,
    /// The same rounds as the log has them, which is without repeated rows.
    pub(crate) logged: Vec<Round>,
    pub(crate) delivered: BTreeSet<String>,
    /// The date that the logger's file always shows, if it is not kept up to date.
    pub(crate) file_date: Option<Timestamp>,
    /// Whether the logger reports only changes.
    pub(crate) holds: bool,
    /// The minutes by which the clocks of the host and the logger are wrong.
    pub(crate) clock_error: i64,
    /// How many steps of the clock the judge has reported.
    pub(crate) clock_steps: usize,
    /// The minute of the last round, unless the host has restarted since.
    pub(crate) last_minute: Option<u64>,
    pub(crate) has_running_delay: bool,
    pub(crate) has_late_values: bool,
    pub(crate) status: Status,
    pub(crate) watch: Watch,
    /// For each alarm: its cause, the minute at which it was raised, and the minute at which it closed.
    pub(crate) alarms: Vec<(AlarmCause, i64, Option<i64>)>,
    pub(crate) incidents: Vec<Incident>,
    pub(crate) closing_values: Vec<Option<f64>>,
    pub(crate) renewals: Vec<RenewalCause>,
    pub(crate) times_beyond: Vec<TimeBeyond>,
    pub(crate) since: Timestamp,
    pub(crate) finding: Option<Draft>,
}

impl Fridge {
    pub(crate) fn new(asked: Requirement) -> Self {
        let mut plan = plan(&["a"]);
        plan.requirements = vec![asked];
        plan.instruments.values_mut().for_each(|one| one.probe_interval = Some(MINUTE));
        Self {
            plan,
            memory: Carryover::default(),
            judge: Summary::new(START, &Carryover::default()),
            kept: Vec::new(),
            logged: Vec::new(),
            delivered: BTreeSet::new(),
            file_date: None,
            holds: false,
            clock_error: 0,
            clock_steps: 0,
            last_minute: None,
            has_running_delay: false,
            has_late_values: false,
            status: Status::default(),
            watch: Watch::default(),
            alarms: Vec::new(),
            incidents: Vec::new(),
            closing_values: Vec::new(),
            renewals: Vec::new(),
            times_beyond: Vec::new(),
            since: START,
            finding: None,
        }
    }

    /// Records a round without judging it.
    pub(crate) fn receive(&mut self, minute: u64, readings: &[(u64, f64)]) {
        let now = self.calendar(minute);
        let (times, values): (_, Vec<f64>) =
            readings.iter().map(|(minute, value)| (self.calendar(*minute), *value)).unzip();
        if !values.is_empty() {
            let mut series = Series { times, ..temperatures(&values, 0.1) };
            if self.holds {
                series.attributes.insert(HOLDS.to_owned(), Value::Boolean(true));
            }
            let observed = of_series("a", series);
            self.kept.push((now, Observed { time: self.file_date.unwrap_or(now), ..observed }));
        }
    }

    /// Runs a round at `minute` that delivers `readings`. Each reading is a pair of its own minute and its
    /// value.
    pub(crate) fn round(&mut self, minute: u64, readings: &[(u64, f64)]) {
        let now = self.calendar(minute);
        self.receive(minute, readings);
        self.append();
        let old = self.kept.iter().take_while(|(called, _)| *called <= now - HISTORY as u64 * MINUTE).count();
        self.kept.drain(..old);
        self.logged.drain(..old);
        let elapsed =
            self.last_minute.replace(minute).and_then(|last| Some(minute.checked_sub(last)? * MINUTE));
        let conditions = Conditions {
            now,
            elapsed,
            watch: Some(&self.watch),
            unread: &self.memory,
            viewpoint: inquisitor_alarms::Viewpoint::Own,
        };
        let rounds = self.rounds();
        let judged =
            self.judge.advance(&self.plan, &by_step(&rounds), conditions, &AtomicBool::new(false)).unwrap();
        let (mut finding, next) = conclude_running(
            &self.plan,
            &self.observed(),
            &[],
            Clock { since: self.since, now, has_ended: false },
            &self.memory,
        );
        judged.status.show_in(&mut finding);
        self.status = judged.status;
        self.clock_steps += usize::from(judged.clock_set.is_some());
        self.has_running_delay = judged.has_running_delay;
        self.has_late_values = judged.has_late_values;
        self.judge = serde_json::from_str(&serde_json::to_string(&self.judge).unwrap()).unwrap();
        judged.transitions.iter().for_each(|transition| self.apply(transition));
        let failures =
            Failures { plan: &self.plan, finding: &finding, is_of_period: false, watch: &self.watch, now };
        failures.transitions().iter().for_each(|transition| self.apply(transition));
        self.finding = Some(finding);
        self.memory = serde_json::from_str(&serde_json::to_string(&next).unwrap()).unwrap();
    }

    pub(crate) fn calendar(&self, minute: u64) -> Timestamp {
        Timestamp::from_secs(START.as_secs() + 60 * (minute as i64 + self.clock_error))
    }

    pub(crate) fn is_open(&self, cause: AlarmCause) -> bool {
        self.alarms.iter().any(|(own, _, until)| *own == cause && until.is_none())
    }

    fn append(&mut self) {
        for (called, observed) in &self.kept[self.logged.len()..] {
            let name = |row: DatedRow<'_>| format!("{} {row:?}", observed.step);
            let new = map_rows(&observed.observation, |sensor, date, value| {
                if self.delivered.contains(&name((sensor, date, value))) { None } else { Some(date) }
            });
            self.delivered.extend(dated_rows(observed).map(name));
            self.logged.push(Round {
                number: None,
                observed: with_rows(observed, new),
                started: *called,
                ended: *called,
            });
        }
    }

    fn rounds(&self) -> Vec<Round> {
        let mut rounds = self.logged.clone();
        rounds.sort_by(|a, b| a.observed.step.cmp(&b.observed.step));
        rounds
    }

    pub(crate) fn observed(&self) -> Vec<Observed> {
        self.kept.iter().map(|(_, observed)| observed.clone()).collect()
    }

    pub(crate) fn apply(&mut self, transition: &Transition) {
        // The journal would drop a transition that is out of order.
        let before = self.watch.standings.get(transition.topic()).map(|standing| standing.at);
        match transition {
            Transition::Open(incident) => {
                assert!(before < Some(incident.raised));
                self.watch
                    .standings
                    .insert(incident.topic.clone(), Standing { is_open: true, at: incident.raised });
                self.alarms.push((
                    incident.topic.cause,
                    (incident.raised.as_secs() - START.as_secs()) / 60,
                    None,
                ));
                self.incidents.push(incident.clone());
            }
            Transition::GoOn(topic, seen, _) => {
                let known = self.watch.progress.entry(topic.clone()).or_insert(*seen);
                *known = known.followed_by(*seen, topic.cause);
            }
            Transition::Measure(_, beyond) => self.times_beyond.push(*beyond),
            Transition::Renew(_, cause) => self.renewals.push(cause.clone()),
            Transition::Close(topic, closing) => {
                assert!(closing.value.is_none() || before < Some(closing.until));
                self.closing_values.push(closing.value);
                self.watch.standings.insert(topic.clone(), Standing { is_open: false, at: closing.until });
                let open =
                    self.alarms.iter_mut().find(|(cause, _, until)| *cause == topic.cause && until.is_none());
                open.unwrap().2 = Some((closing.until.as_secs() - START.as_secs()) / 60);
            }
        }
    }

    /// Lets the watch begin at this minute, so that readings can be dated before it.
    pub(crate) fn beginning_at(mut self, minute: u64) -> Self {
        self.since = START + minute * MINUTE;
        self.judge = Summary::new(self.since, &Carryover::default());
        self
    }

    pub(crate) fn state(&self) -> (State, Option<f64>) {
        let subject = self.finding.as_ref().unwrap().states().next().unwrap();
        (subject.present.state, subject.value)
    }

    pub(crate) fn latest_time(&self) -> Option<Timestamp> {
        self.finding.as_ref().unwrap().requirements[0].subjects[0].latest_time
    }

    /// Replaces the requirement just before `minute`, and then continues with one of `values` each minute.
    pub(crate) fn edited(self, minute: u64, asked: Requirement, values: &[f64]) -> Self {
        let after = Plan { requirements: vec![asked], ..self.plan.clone() };
        self.with_plan(minute, after, values)
    }

    /// Like [`Self::edited`], for any change of the plan.
    pub(crate) fn with_plan(mut self, minute: u64, after: Plan, values: &[f64]) -> Self {
        let at = self.calendar(minute) - TimeSpan::NANOSECOND;
        self.last_minute = None;
        self.append();
        let clock = Clock { since: self.since, now: at + self.plan.settling(), has_ended: false };
        let conditions = Conditions {
            now: at,
            elapsed: None,
            watch: Some(&self.watch),
            unread: &self.memory,
            viewpoint: inquisitor_alarms::Viewpoint::Own,
        };
        self.judge = self.judge.handed_over((&self.plan, &after), at, &by_step(&self.rounds()), conditions);
        self.memory = conclude_running(&self.plan, &self.observed(), &[], clock, &self.memory)
            .1
            .handed_over(&self.plan, &after);
        (self.plan, self.since, self.kept) = (after, at, Vec::new());
        self.logged.clear();
        for (minute, value) in (minute..).zip(values) {
            self.round(minute, &Vec::from_iter((!value.is_nan()).then_some((minute, *value))));
        }
        self
    }

    /// Runs one round a minute, each with the next of `values`. NaN means a missing reading.
    pub(crate) fn reads(mut self, values: &[f64]) -> Self {
        for (minute, value) in (0..).zip(values) {
            self.round(minute, &Vec::from_iter((!value.is_nan()).then_some((minute, *value))));
        }
        self
    }
}

fn by_step(rounds: &[Round]) -> RoundsByStep<'_> {
    let of_steps = rounds.chunk_by(|a, b| a.observed.step == b.observed.step);
    of_steps.map(|own| (own[0].observed.step.as_str(), own)).collect()
}

pub(crate) fn delayed(minutes: u64) -> Requirement {
    Requirement {
        alarm: Some(AlarmRule { delay: Some(minutes * MINUTE), ..AlarmRule::default() }),
        ..fridge()
    }
}

pub(crate) fn pause(from: u64, until: u64, subjects: &[&str]) -> Pause {
    let signature = Signature { key: "k".into(), name: "Ada".into(), reason: "cleaning".into(), at: START };
    let subjects = subjects.iter().map(|subject| (*subject).into()).collect();
    Pause { id: 1, from: START + from * MINUTE, until: START + until * MINUTE, subjects, signature }
}

/// A fridge that may be at up to 15 °C for ten minutes, and silent for an hour.
pub(crate) fn with_door() -> Requirement {
    let door = Allowance { up_to: Some(15.0), per_excursion: Some(10 * MINUTE), ..Allowance::default() };
    Requirement { allow: vec![door], max_gap: Some(60 * MINUTE), ..fridge() }
}

pub(crate) fn pushed(asked: Requirement) -> Fridge {
    let mut fridge = Fridge::new(asked);
    fridge.plan.substrate = Some(Substrate::Push { parameters: Default::default() });
    fridge
}

/// Delivers each reading at its own minute.
pub(crate) fn after(mut fridge: Fridge, readings: &[(u64, f64)]) -> Fridge {
    for reading in readings {
        fridge.round(reading.0, &[*reading]);
    }
    fridge
}
