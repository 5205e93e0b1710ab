//! Lets the real engine watch a world, and notes what it shows.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, Weak};

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use inquisitor_engine::{Drive, Engine, ImportedChunk, Revisions, SeriesReader, imported_chunk};
use inquisitor_executor::ExecutorConfig;
use inquisitor_journal::lineage::{Chunks, LineageChange};
use inquisitor_journal::{AttemptStore as _, Command, Journal as _, LineageStore as _, PresentSource as _};
use inquisitor_model::alarm::{Alarm, AlarmCause, Pause, Signature};
use inquisitor_model::finding::{Finding, Verdict};
use inquisitor_model::reading;
use inquisitor_model::reserved::Reserved;
use inquisitor_runtime::Runtime;
use inquisitor_values::{Digest, InquiryId, Timestamp};
use tempfile::TempDir;
use tokio::time::Instant;

use super::manifest::{NEIGHBOUR, PROBE, plan};
use super::oracle::{Alarms, Look, Observed, Record};
use super::people;
use super::surroundings::{Surroundings, fridge, shows_ok};
use super::world::{END, Event, MINUTE, Row, START, World};
use crate::bridge::Bridge;
use crate::simulation::{Environment as _, start_engine, submission};

/// The second of each minute at which the host is looked at. No round runs then.
const LOOKS_AT: i64 = 50;
/// The time between two requests of a reader.
const READS_EVERY: i64 = 7 * MINUTE;

struct Host {
    surroundings: Arc<Surroundings>,
    journal: Arc<Bridge>,
    sandbox: Runtime,
    blob: Digest,
    /// The engine of the member that leads.
    leader: Mutex<Weak<Engine>>,
    folder: TempDir,
}

impl Host {
    fn start_engine(&self) -> Arc<Engine> {
        let Bridge { real, member, .. } = self.journal.as_ref();
        let journal = Arc::new(Bridge {
            real: real.clone(),
            member: member.clone(),
            wiretap: Some(self.surroundings.clone()),
        });
        let mut config = ExecutorConfig::new("a");
        if self.surroundings.world.people.is_some() {
            config.storage = Some(self.surroundings.clone());
            config.running_dir = Some(self.folder.path().to_owned());
        }
        let engine = start_engine(journal, &self.sandbox, config, &self.surroundings);
        *self.leader.lock().unwrap() = Arc::downgrade(&engine);
        engine
    }

    async fn submit(&self, predecessor: Option<&InquiryId>) -> InquiryId {
        let world = &self.surroundings.world;
        let time = self.surroundings.time();
        let edits = world.events.iter().filter(|(at, event)| *at <= time && *event == Event::Edit).count();
        let id = format!("{}-{time}", self.surroundings.plan.manifest_id);
        let plan = plan(world, &self.blob, edits);
        let command = submission(&id, &self.blob, plan, predecessor, self.surroundings.calendar());
        self.journal.propose(command).await.unwrap();
        *self.surroundings.newest.lock().unwrap() = InquiryId::new(&id);
        InquiryId::new(id)
    }

    /// Imports ten warm readings of the day before, twice.
    async fn import(&self) {
        let Some(time) = self.surroundings.world.import else { return };
        self.surroundings.until(time).await;
        let rows = Vec::from_iter((-1500..-1490).map(|minute| Row {
            taken: minute * MINUTE,
            date: START + minute * MINUTE,
            value: 21.0,
        }));
        for _ in 0..2 {
            let inquiry = self.surroundings.newest.lock().unwrap().clone();
            let observed = reading::Observed {
                instrument: PROBE.into(),
                step: "import".to_owned(),
                time: Timestamp::from_secs(START),
                observation: self.surroundings.observation(PROBE, &rows),
            };
            if let ImportedChunk::New(chunk) =
                imported_chunk(self.journal.as_ref(), &inquiry, observed).await.unwrap()
            {
                let change =
                    LineageChange::Import { instrument: PROBE.into(), file: "old.csv".to_owned(), chunk };
                let import = Command::Lineage { inquiry, change, at: self.surroundings.calendar() };
                self.journal.propose(import).await.unwrap();
            }
        }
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

    /// Drives the watch through the world's edits, restarts, crashes and lost leaders. Never returns.
    async fn live(&self, mut id: InquiryId) {
        let world = &self.surroundings.world;
        let mut events = world.events.iter().copied();
        let mut has_crashed = false;
        loop {
            let engine = self.start_engine();
            let is_blamed = has_crashed && world.people.as_ref().is_some_and(|people| people.has_power_cuts);
            *self.surroundings.blamed_at.lock().unwrap() =
                if is_blamed { Some(engine.executor().clone()) } else { None };
            let (time, event) = tokio::select! {
                () = people::notify(&self.surroundings, &self.journal, &engine, self.folder.path()) => unreachable!(),
                ended = self.live_until_stopped(&engine, &mut id, &mut events) => ended,
            };
            has_crashed = matches!(event, Event::Crash { .. });
            let back = if matches!(event, Event::LostLeader { .. }) {
                self.surroundings.time() + 2
            } else {
                time + event.downtime()
            };
            self.surroundings.until(back).await;
        }
    }

    /// Drives the watch with one engine, through edits. Returns the event that has stopped the engine, with its time.
    async fn live_until_stopped(
        &self,
        engine: &Engine,
        id: &mut InquiryId,
        events: &mut impl Iterator<Item = (i64, Event)>,
    ) -> (i64, Event) {
        // As under the real dispatcher, a replaced inquiry runs beside its successor until it has handed over.
        let mut driven = FuturesUnordered::new();
        loop {
            let drive = Drive::continuous();
            driven.push(self.drive(engine, id.clone(), drive.clone()));
            let all_ended = driven.by_ref().collect::<()>();
            let Some((time, event)) = events.next() else {
                all_ended.await;
                panic!("the watch has ended after the last event");
            };
            *id = tokio::select! {
                () = all_ended => panic!("the watch has ended before {event:?}"),
                next = self.happen(id, &drive, time, event) => next,
            };
            match event {
                Event::Edit => continue,
                Event::Restart { .. } => driven.collect::<()>().await,
                Event::Crash { .. } | Event::LostLeader { .. } => drop(driven),
            }
            *self.surroundings.answers_left.lock().unwrap() = None;
            return (time, event);
        }
    }

    async fn drive(&self, engine: &Engine, id: InquiryId, drive: Drive) {
        engine.drive(&id, self.surroundings.clone(), drive).await.unwrap();
    }

    /// Waits for an event and lets it happen. Returns the inquiry that is to be driven next.
    async fn happen(&self, id: &InquiryId, drive: &Drive, time: i64, event: Event) -> InquiryId {
        self.surroundings.until(time).await;
        match event {
            Event::Edit => {
                let successor = self.submit(Some(id)).await;
                drive.end.cancel();
                return successor;
            }
            Event::Restart { .. } => drive.hand_back.cancel(),
            Event::Crash { .. } => {}
            Event::LostLeader { commands, seconds } => {
                *self.surroundings.answers_left.lock().unwrap() = Some(commands);
                tokio::select! {
                    () = self.surroundings.leader_died.notified() => {}
                    () = self.surroundings.until(time + seconds - 2) => {}
                }
            }
        }
        id.clone()
    }

    /// Reads the series, and the stored finding of the newest inquiry.
    async fn record(&self) -> Record {
        let journal = self.journal.as_ref();
        let id = self.surroundings.newest.lock().unwrap().clone();
        let always = Timestamp::MIN..Timestamp::MAX;
        let revisions = Revisions::of(journal, &id, &always).await.unwrap();
        let reader = SeriesReader::open(journal, &revisions, Chunks::Touching(always.clone()), Some(PROBE))
            .await
            .unwrap();
        let series = reader.read(journal, always).await.unwrap();
        let finding = journal.inquiry(&id).await.unwrap().unwrap().interim.unwrap().finding;
        let own =
            series.entries().filter(|entry| Reserved(&entry.shape.attributes).channel() != Some(NEIGHBOUR));
        let (imported, measured): (Vec<_>, Vec<_>) = own.partition(|entry| entry.shape.is_imported());
        Record {
            series: measured
                .iter()
                .map(|entry| (entry.time.as_secs(), entry.value.as_f64().unwrap()))
                .collect(),
            imported: imported.len(),
            is_verified: finding.verdict == Verdict::Verified,
            is_falsified: finding.verdict == Verdict::Falsified,
            gaps: fridge(&finding).gap_count,
        }
    }

    /// Returns whether the present finding shows OK. Returns `None` if the leader does not answer.
    async fn read_present(&self) -> Option<bool> {
        let engine = self.leader.lock().unwrap().upgrade()?;
        let id = self.surroundings.newest.lock().unwrap().clone();
        let finding: Finding = serde_json::from_slice(&engine.present(&id).await?.json).unwrap();
        Some(shows_ok(&finding))
    }

    async fn look(&self, id: &InquiryId) -> Vec<Look> {
        let mut looks = Vec::new();
        for time in (LOOKS_AT..END).step_by(MINUTE as usize) {
            self.surroundings.until(time).await;
            let mut present_is_ok = None;
            if self.surroundings.world.has_reader && time % READS_EVERY == LOOKS_AT {
                present_is_ok = self.read_present().await;
            }
            let (alarms, _) = self.journal.log(id, Timestamp::MIN, Timestamp::MAX).await.unwrap();
            let (of_neighbour, alarms): (Vec<Alarm>, Vec<Alarm>) =
                alarms.into_iter().partition(|alarm| alarm.incident.topic.subject.contains(NEIGHBOUR));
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
                shows_ok: present_is_ok.unwrap_or(self.surroundings.shows_ok.load(Ordering::Relaxed)),
                blames_neighbour: of_neighbour
                    .iter()
                    .any(|alarm| alarm.incident.topic.cause != AlarmCause::NoData),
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
    let plan = plan(&world, &blob, 0);
    let surroundings = Arc::new(Surroundings::new(world, plan, journal.clone(), start));
    let host = Host {
        surroundings,
        journal,
        sandbox,
        blob,
        leader: Mutex::default(),
        folder: tempfile::tempdir().unwrap(),
    };
    if host.surroundings.world.people.is_some() {
        people::add_monitor(&host.journal).await;
    }
    let id = host.submit(None).await;
    host.plan_pause(&id).await;
    let acknowledges = people::acknowledge(&host.surroundings, &host.journal);
    let world_goes_on =
        async { tokio::join!(host.look(&id), host.surroundings.push(), host.import(), acknowledges) };
    let looks = tokio::select! {
        (looks, ..) = world_goes_on => looks,
        () = host.live(id.clone()) => unreachable!(),
    };
    let heard = host.surroundings.heard.lock().unwrap().clone();
    Observed { fetched: host.surroundings.fetched(), heard, looks, record: host.record().await }
}
