//! Lets the real engine watch a world, and notes what it shows.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use inquisitor_engine::{Drive, Engine, Revisions, SeriesReader};
use inquisitor_executor::{ExecutorConfig, LocalExecutor};
use inquisitor_findings::alarm::{Alarm, AlarmCause, Pause, Signature};
use inquisitor_findings::finding::{State, Verdict};
use inquisitor_findings::reading::{Observation, Series};
use inquisitor_journal::events::{Event as Emitted, Observer};
use inquisitor_journal::execution::{Assignment, Executor, Executors as _, Lost, Offer, OnMessage};
use inquisitor_journal::lineage::{Chunks, LineageChange, Takeover};
use inquisitor_journal::{
    Applied, AttemptStore as _, Command, Journal as _, LineageStore as _, Route, StepRecord, StepResult,
};
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_manifest::spec::Substrate;
use inquisitor_runtime::Runtime;
use inquisitor_values::{Digest, Failure, InquiryId, Timestamp};
use tokio::time::Instant;

use super::oracle::{Alarms, Look, Observed, Record};
use super::world::{END, Event, MAX_GAP, MINUTE, Row, START, World};
use crate::bridge::Bridge;
use crate::support::submit;

/// The second of each minute at which the host is looked at. No round runs then.
const LOOKS_AT: i64 = 50;

/// The world as the engine meets it: its calendar, its instrument, and the observer of its states.
struct Surroundings {
    world: Arc<World>,
    plan: Plan,
    start: Instant,
    journal: Arc<Bridge>,
    /// The inquiry that the latest edit has made.
    newest: Mutex<InquiryId>,
    fetched: Mutex<Vec<(i64, Row)>>,
    shows_ok: AtomicBool,
}

impl Surroundings {
    fn time(&self) -> i64 {
        self.start.elapsed().as_secs() as i64
    }

    fn calendar(&self) -> Timestamp {
        // A real clock that is set back never shows the same nanosecond twice, so this one drifts a little.
        let drift = self.start.elapsed().as_secs();
        let within_second = Duration::from_nanos(u64::from(self.start.elapsed().subsec_nanos()) + drift);
        Timestamp::from_secs(self.world.calendar(self.time())) + within_second.into()
    }

    async fn until(&self, time: i64) {
        tokio::time::sleep_until(self.start + Duration::from_secs(time as u64)).await;
    }

    /// Returns the rows of a round, or `None` if the fridge does not answer a poll.
    async fn fetch(&self, assignment: &Assignment) -> Option<Vec<Row>> {
        let time = self.time();
        let mut rows = Vec::new();
        if self.world.is_polled {
            if self.world.fault_at(time).is_some() {
                return None;
            }
            rows.push(Row {
                taken: time,
                date: self.world.calendar(time),
                value: self.world.temperature(time),
            });
        } else {
            let lines = self.journal.pushed(&assignment.inquiry, assignment.step).await.unwrap().concat();
            for line in String::from_utf8(lines).unwrap().lines() {
                let (taken, date, value) = serde_json::from_str(line).unwrap();
                rows.push(Row { taken, date, value });
            }
        }
        self.fetched.lock().unwrap().extend(rows.iter().map(|row| (time, *row)));
        Some(rows)
    }

    /// Pushes the sender's requests. Each also has a row of another sensor, which has no route.
    async fn push(&self) {
        let observing = self.plan.steps.iter().position(|step| self.plan.only_reads_pushed_rows(step));
        let Some(step) = observing else { return };
        for request in self.world.pushes().chunk_by(|a, b| a.0 == b.0) {
            self.until(request[0].0).await;
            let mut rows = "another sensor\n".to_owned();
            for (_, row) in request {
                rows += &format!("[{}, {}, {:?}]\n", row.taken, row.date, row.value);
            }
            let route = Route { steps: vec![step as u32], lines: (1..=request.len() as u32).collect() };
            let inquiry = self.newest.lock().unwrap().clone();
            let push = Command::Push { inquiry, rows, routes: Some(vec![route]), at: self.calendar() };
            assert_eq!(self.journal.propose(push).await.unwrap(), Applied::Done);
        }
    }

    fn observation(&self, rows: &[Row]) -> Observation {
        if rows.is_empty() {
            return Observation::default();
        }
        let dates = rows.iter().map(|row| Timestamp::from_secs(row.date));
        let series = Series {
            quantity: "t".into(),
            unit: "Cel".into(),
            times: if self.world.is_polled { Vec::new() } else { dates.collect() },
            values: rows.iter().map(|row| row.value).collect(),
            uncertainties: vec![0.1],
            confidence: 1.0,
            attributes: Default::default(),
        };
        Observation { readings: Vec::new(), series: vec![series] }
    }
}

#[async_trait]
impl Executor for Surroundings {
    async fn run(&self, assignment: &Assignment, _: OnMessage) -> Result<StepRecord, Lost> {
        let mut result = StepResult::Inline(Observation::default());
        if matches!(self.plan.steps[assignment.step].action, Action::Observe { .. }) {
            result = match self.fetch(assignment).await {
                Some(rows) => StepResult::Inline(self.observation(&rows)),
                None => StepResult::Failed(Failure::Failed { message: "no answer".to_owned() }),
            };
        }
        Ok(StepRecord::without_call(result, self.calendar(), self.calendar()))
    }
}

impl Observer for Surroundings {
    fn event(&self, _: &InquiryId, event: Emitted) {
        if let Emitted::StateChanged(subject) = event {
            self.shows_ok.store(subject.present.state == State::Ok, Ordering::Relaxed);
        }
    }
}

fn plan(world: &World, blob: &Digest) -> Plan {
    let alarm =
        if world.delay > 0 { format!(", alarm: {{ delay: {}s }}", world.delay) } else { String::new() };
    let mut sections = format!(
        "requirements: [{{ id: cold, quantity: t, unit: Cel, min: 2, max: 8, max_gap: {MAX_GAP}s{alarm} }}]\n\
         alarms: {{}}\nexecution: {{ history: 32 }}\n"
    );
    if world.has_periods {
        sections += "period: day\ntime_zone: UTC\nreporting: { artifacts: [{ type: executive_summary }] }";
    }
    let mut plan = inquisitor_testing::plan(", probeInterval: 1min", &sections);
    plan.manifest_id = format!("world-{}", world.seed);
    for instrument in plan.instruments.values_mut() {
        instrument.digest.clone_from(blob);
        if !world.is_polled {
            instrument.plugin = "table".to_owned();
            instrument.source = Some(Substrate::Push { parameters: Default::default() });
        }
    }
    plan
}

struct Host {
    surroundings: Arc<Surroundings>,
    journal: Arc<Bridge>,
    sandbox: Runtime,
    blob: Digest,
}

impl Host {
    fn engine(&self) -> Engine {
        let config = ExecutorConfig { takes_steps: false, ..ExecutorConfig::new("a") };
        let executor = LocalExecutor::new(self.journal.clone(), self.sandbox.clone(), Arc::default(), config);
        let surroundings = self.surroundings.clone();
        let engine =
            Engine::simulated(self.journal.clone(), Arc::new(executor), move || surroundings.calendar());
        engine.pool().offer("fridge", self.surroundings.clone(), Offer { slots: 10, busy: 0 });
        engine
    }

    async fn submit(&self, predecessor: Option<&InquiryId>) -> InquiryId {
        let id = format!("{}-{}", self.surroundings.plan.manifest_id, self.surroundings.time());
        let mut submission = submit(&id, &self.blob, self.surroundings.plan.clone());
        if let Command::Submit { at, takeover, .. } = &mut submission {
            *at = self.surroundings.calendar();
            *takeover = predecessor.map(|id| Takeover { predecessor: id.clone(), changes: Vec::new() });
        }
        self.journal.propose(submission).await.unwrap();
        *self.surroundings.newest.lock().unwrap() = InquiryId::new(&id);
        InquiryId::new(id)
    }

    async fn plan_pause(&self, id: &InquiryId) {
        let Some(times) = &self.surroundings.world.pause else { return };
        let at = self.surroundings.calendar();
        let pause = Pause {
            id: 0,
            from: Timestamp::from_secs(START + times.start),
            until: Timestamp::from_secs(START + times.end),
            subjects: Vec::new(),
            signature: Signature { key: "k".into(), name: "Ada".into(), reason: "cleaning".into(), at },
        };
        let change = LineageChange::Pause(pause);
        self.journal.propose(Command::Lineage { inquiry: id.clone(), change, at }).await.unwrap();
    }

    /// Drives the watch through the world's edits, restarts and crashes. Never returns.
    async fn live(&self, mut id: InquiryId) {
        let mut engine = self.engine();
        for &(time, event) in &self.surroundings.world.events {
            let drive = Drive::continuous();
            let driven = engine.drive(&id, self.surroundings.clone(), drive.clone());
            let happen = async {
                self.surroundings.until(time).await;
                match event {
                    Event::Edit => {
                        let successor = self.submit(Some(&id)).await;
                        drive.end.cancel();
                        return successor;
                    }
                    Event::Restart { .. } => drive.hand_back.cancel(),
                    Event::Crash { .. } => {}
                }
                id.clone()
            };
            id = if matches!(event, Event::Crash { .. }) {
                tokio::select! {
                    ended = driven => panic!("the watch has ended: {ended:?}"),
                    next = happen => next,
                }
            } else {
                let (ended, next) = tokio::join!(driven, happen);
                ended.unwrap();
                next
            };
            if let Event::Restart { seconds } | Event::Crash { seconds } = event {
                engine = self.engine();
                self.surroundings.until(time + seconds).await;
            }
        }
        let ended = engine.drive(&id, self.surroundings.clone(), Drive::continuous()).await;
        panic!("the watch has ended: {ended:?}");
    }

    /// Reads the series, and the stored finding of the newest inquiry.
    async fn record(&self) -> Record {
        let journal = self.journal.as_ref();
        let id = self.surroundings.newest.lock().unwrap().clone();
        let always = Timestamp::MIN..Timestamp::MAX;
        let revisions = Revisions::of(journal, &id, &always).await.unwrap();
        let reader =
            SeriesReader::open(journal, &revisions, Chunks::Touching(always.clone()), None).await.unwrap();
        let series = reader.read(journal, always, u64::MAX).await.unwrap();
        let finding = journal.inquiry(&id).await.unwrap().unwrap().interim.unwrap().finding;
        Record {
            series: series
                .entries()
                .map(|entry| (entry.time.as_secs(), entry.value.as_f64().unwrap()))
                .collect(),
            is_verified: finding.verdict == Verdict::Verified,
            is_falsified: finding.verdict == Verdict::Falsified,
            gaps: finding.requirements[0].subjects[0].gap_count,
        }
    }

    async fn look(&self, id: &InquiryId) -> Vec<Look> {
        let mut looks = Vec::new();
        for time in (LOOKS_AT..END).step_by(MINUTE as usize) {
            self.surroundings.until(time).await;
            let (alarms, _) = self.journal.log(id, Timestamp::MIN, Timestamp::MAX).await.unwrap();
            let (silences, excursions): (Vec<Alarm>, _) =
                alarms.into_iter().partition(|alarm| alarm.incident.topic.cause == AlarmCause::NoData);
            let count = |alarms: &[Alarm]| Alarms {
                so_far: alarms.len(),
                is_open: alarms.iter().any(|alarm| alarm.closing.is_none()),
            };
            let mut closed = None;
            if self.surroundings.world.has_periods {
                closed = self.journal.lineage(id).await.unwrap().1.closed;
            }
            looks.push(Look {
                time,
                shows_ok: self.surroundings.shows_ok.load(Ordering::Relaxed),
                excursions: count(&excursions),
                silences: count(&silences),
                closed_until: closed.map_or(0, |(_, until)| until.as_secs()),
            });
        }
        looks
    }
}

/// Watches a world from `start` to its end.
pub(super) async fn watch(
    world: Arc<World>,
    journal: Arc<Bridge>,
    sandbox: Runtime,
    start: Instant,
) -> Observed {
    let blob = journal.put_blob(b"manifest and component".to_vec()).await.unwrap();
    let surroundings = Arc::new(Surroundings {
        plan: plan(&world, &blob),
        journal: journal.clone(),
        newest: Mutex::new(InquiryId::new("")),
        world,
        start,
        fetched: Mutex::default(),
        shows_ok: AtomicBool::new(false),
    });
    let host = Host { surroundings, journal, sandbox, blob };
    let id = host.submit(None).await;
    host.plan_pause(&id).await;
    let looks = tokio::select! {
        (looks, ()) = async { tokio::join!(host.look(&id), host.surroundings.push()) } => looks,
        () = host.live(id.clone()) => unreachable!(),
    };
    let fetched = host.surroundings.fetched.lock().unwrap().clone();
    Observed { fetched, looks, record: host.record().await }
}
