//! The world as the engine meets it: its calendar, its instruments and senders, and its journal.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use inquisitor_executor::LocalExecutor;
use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::execution::{Assignment, Executor, Lost, OnMessage};
use inquisitor_journal::{
    Answer, Applied, AttemptStore as _, Command, InboxEnd, Journal as _, LineageStore as _, Route, StepResult,
};
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::finding::{Finding, State, SubjectFinding};
use inquisitor_model::reading::{Observation, Series, Value};
use inquisitor_model::reserved::CHANNEL;
use inquisitor_values::{Failure, InquiryId, Timestamp};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::manifest::{LIAR, NEIGHBOUR, PROBE};
use super::promise::Heard;
use super::world::{Delivery, GLITCH, MINUTE, Probes, Row, World};
use crate::bridge::{Bridge, Wiretap};
use crate::simulation::Environment;

/// The time at which a round fetched its rows, and those rows.
type Fetch = (i64, Vec<Row>);

pub(super) struct Surroundings {
    pub(super) world: Arc<World>,
    pub(super) plan: Plan,
    start: Instant,
    journal: Arc<Bridge>,
    /// The inquiry that the latest edit has made.
    pub(super) newest: Mutex<InquiryId>,
    /// The rows that each step has fetched and not yet recorded.
    unrecorded: Mutex<BTreeMap<(InquiryId, usize), Fetch>>,
    /// The recorded rows of the watched fridge, each with its step and the time at which it was fetched.
    recorded: Mutex<Vec<(usize, i64, Row)>>,
    /// Whether the finding that was stored last shows OK.
    pub(super) shows_ok: AtomicBool,
    /// How many more commands the leader gets an answer to, if it is about to die.
    pub(super) answers_left: Mutex<Option<usize>>,
    pub(super) leader_died: Notify,
    pub(super) heard: Mutex<Heard>,
    /// The executor whose crash guard the polls pass, while they are blamed for power cuts.
    pub(super) blamed_at: Mutex<Option<Arc<LocalExecutor>>>,
}

impl Surroundings {
    pub(super) fn new(world: Arc<World>, plan: Plan, journal: Arc<Bridge>, start: Instant) -> Self {
        Self {
            world,
            plan,
            start,
            journal,
            newest: Mutex::new(InquiryId::new("")),
            unrecorded: Mutex::default(),
            recorded: Mutex::default(),
            shows_ok: AtomicBool::new(false),
            answers_left: Mutex::default(),
            leader_died: Notify::new(),
            heard: Mutex::default(),
            blamed_at: Mutex::default(),
        }
    }

    pub(super) fn time(&self) -> i64 {
        self.start.elapsed().as_secs() as i64
    }

    pub(super) async fn until(&self, time: i64) {
        tokio::time::sleep_until(self.start + Duration::from_secs(time as u64)).await;
    }

    /// Returns the rows of the watched fridge that the host has recorded, with the times at which it fetched them. A
    /// consensus has a row once all of its probes have it.
    pub(super) fn fetched(&self) -> Vec<(i64, Row)> {
        let needed = if self.world.probes == Probes::ThreeWithLiar { 3 } else { 1 };
        let mut steps_by_row: BTreeMap<i64, BTreeMap<usize, Row>> = BTreeMap::new();
        let mut fetched = Vec::new();
        for &(step, time, row) in self.recorded.lock().unwrap().iter().filter(|(.., row)| row.taken >= 0) {
            // Polls that are tried again are some seconds apart, and still make one value of the consensus.
            let is_together = |(taken, steps): &(&i64, &BTreeMap<usize, Row>)| {
                self.world.delivery == Delivery::Polled
                    && row.taken - **taken < MINUTE
                    && !steps.contains_key(&step)
            };
            let taken =
                steps_by_row.last_key_value().filter(is_together).map_or(row.taken, |(taken, _)| *taken);
            let steps = steps_by_row.entry(taken).or_default();
            if steps.insert(step, row).is_none() && steps.len() == needed {
                fetched.push((time, *steps.iter().find(|(step, _)| self.is_of_probe(**step)).unwrap().1));
            }
        }
        fetched
    }

    fn is_of_probe(&self, step: usize) -> bool {
        self.plan.steps[step].action.instrument() == Some(PROBE)
    }

    /// Returns the rows of a round, or `None` if the round fails.
    async fn fetch(&self, assignment: &Assignment, inbox_end: &mut Option<InboxEnd>) -> Option<Vec<Row>> {
        let time = self.time();
        match self.world.delivery {
            Delivery::Polled if self.world.fault_at(time).is_some() => None,
            Delivery::Polled => Some(vec![Row {
                taken: time,
                date: self.world.calendar(time),
                value: self.world.temperature(time),
            }]),
            Delivery::Logged { rows } => self.world.log(time, rows),
            Delivery::Pushed => {
                let pushed = self.journal.pushed(&assignment.inquiry, assignment.step).await.unwrap();
                *inbox_end = pushed.end;
                let lines = pushed.batches.concat();
                let mut rows = Vec::new();
                for line in String::from_utf8(lines).unwrap().lines() {
                    let (taken, date, value) = serde_json::from_str(line).unwrap();
                    let row = Row { taken, date, value };
                    // The real source also leaves out a row that an earlier request of the same round has brought.
                    if !rows.contains(&row) {
                        rows.push(row);
                    }
                }
                Some(rows)
            }
        }
    }

    /// Pushes the sender's requests. Each also has a row of another sensor, which has no route.
    pub(super) async fn push(&self) {
        if self.world.delivery != Delivery::Pushed {
            return;
        }
        let planned = (0..).zip(&self.plan.steps);
        let steps: Vec<u32> =
            planned.filter(|(_, step)| self.plan.only_reads_pushed_rows(step)).map(|(at, _)| at).collect();
        for request in self.world.pushes().chunk_by(|a, b| a.0 == b.0) {
            self.until(request[0].0).await;
            let mut rows = "another sensor\n".to_owned();
            for (_, row) in request {
                rows += &format!("[{}, {}, {:?}]\n", row.taken, row.date, row.value);
            }
            let route = Route { steps: steps.clone(), lines: (1..=request.len() as u32).collect() };
            let mut inquiry = self.newest.lock().unwrap().clone();
            loop {
                let routes = Some(vec![route.clone()]);
                let push = Command::Push {
                    inquiry: inquiry.clone(),
                    rows: rows.clone(),
                    routes,
                    at: self.calendar(),
                };
                if self.journal.propose(push).await.unwrap() == Applied::Done {
                    break;
                }
                // An edit at the same moment has come first.
                inquiry = self.journal.lineage(&inquiry).await.unwrap().0.successor.unwrap();
            }
        }
    }

    /// Returns what an instrument makes of the rows.
    pub(super) fn observation(&self, instrument: &str, rows: &[Row]) -> Observation {
        if rows.is_empty() {
            return Observation::default();
        }
        let mut series = vec![self.series(instrument, rows)];
        if self.world.probes == Probes::TwoChannels {
            series.push(self.series(NEIGHBOUR, rows));
            for (one, name) in series.iter_mut().zip(["fridge", NEIGHBOUR]) {
                one.attributes.insert(CHANNEL.to_owned(), Value::Text(name.to_owned()));
            }
        }
        Observation { readings: Vec::new(), series }
    }

    fn series(&self, instrument: &str, rows: &[Row]) -> Series {
        let shown = |row: &Row| match instrument {
            _ if row.value == GLITCH => GLITCH,
            NEIGHBOUR => 4.0 + row.value.fract(),
            LIAR => 25.0 - row.value,
            _ => row.value,
        };
        let has_dates = self.world.delivery != Delivery::Polled || rows[0].taken < 0;
        Series {
            quantity: "t".into(),
            unit: "Cel".into(),
            times: if has_dates {
                rows.iter().map(|row| Timestamp::from_secs(row.date)).collect()
            } else {
                Vec::new()
            },
            values: rows.iter().map(shown).collect(),
            uncertainties: vec![0.1],
            confidence: 1.0,
            attributes: Default::default(),
        }
    }
}

impl Environment for Surroundings {
    fn calendar(&self) -> Timestamp {
        // A real clock that is set back never shows the same nanosecond twice, so this one drifts a little.
        let drift = self.start.elapsed().as_secs();
        let within_second = Duration::from_nanos(u64::from(self.start.elapsed().subsec_nanos()) + drift);
        Timestamp::from_secs(self.world.calendar(self.time())) + within_second.into()
    }
}

#[async_trait]
impl Executor for Surroundings {
    async fn run(&self, assignment: &Assignment, _: OnMessage) -> Result<Answer, Lost> {
        let mut result = StepResult::Inline(Observation::default());
        let mut inbox_end = None;
        if let Action::Observe { instrument, .. } = &self.plan.steps[assignment.step].action {
            let blamed_at = self.blamed_at.lock().unwrap().clone();
            if let Some(executor) = blamed_at {
                if let Err(times) =
                    executor.crash_guard().begin(&"tenant".into(), &["world", instrument], 2).await
                {
                    let result = StepResult::Failed(Failure::HostDied { times });
                    return Ok(Answer::without_call(result, self.calendar(), self.calendar()));
                }
                *self.blamed_at.lock().unwrap() = None;
            }
            let rows = self.fetch(assignment, &mut inbox_end).await;
            result = match &rows {
                Some(rows) => StepResult::Inline(self.observation(instrument, rows)),
                None => StepResult::Failed(Failure::Failed { message: "no answer".to_owned() }),
            };
            if instrument != NEIGHBOUR {
                let step = (assignment.inquiry.clone(), assignment.step);
                self.unrecorded.lock().unwrap().insert(step, (self.time(), rows.unwrap_or_default()));
            }
        }
        let mut answer = Answer::without_call(result, self.calendar(), self.calendar());
        answer.trace.inbox_end = inbox_end;
        Ok(answer)
    }
}

impl Surroundings {
    fn note_record(&self, inquiry: &InquiryId, step: usize, record: &Answer) {
        if let Some((time, rows)) = self.unrecorded.lock().unwrap().remove(&(inquiry.clone(), step))
            && record.result.is_completed()
        {
            self.recorded.lock().unwrap().extend(rows.into_iter().map(|row| (step, time, row)));
        }
    }
}

impl Wiretap for Surroundings {
    fn is_answered(&self, command: &Command) -> bool {
        if let Command::Append { inquiry, calls, .. } = command {
            calls.iter().for_each(|call| self.note_record(inquiry, call.step, &call.answer));
        }
        if let Command::Update { finding, .. } = command {
            self.shows_ok.store(shows_ok(finding), Ordering::Relaxed);
        }
        match &mut *self.answers_left.lock().unwrap() {
            Some(0) => {
                self.leader_died.notify_waiters();
                return false;
            }
            Some(left) => *left -= 1,
            None => {}
        }
        true
    }
}

impl Observer for Surroundings {
    fn event(&self, _: &InquiryId, _: Event) {}
}

/// Returns the subject that stands for the watched fridge.
pub(super) fn fridge(finding: &Finding) -> &SubjectFinding {
    finding.requirements[0].subjects.iter().find(|one| !one.subject.contains(NEIGHBOUR)).unwrap()
}

pub(super) fn shows_ok(finding: &Finding) -> bool {
    fridge(finding).present.is_some_and(|present| present.state == State::Ok)
}
