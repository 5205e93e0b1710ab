//! Finds outages on the leader, and follows each sensor until it is back or has a silence of its own.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_conductor::{Conductor, Unsettled};
use inquisitor_engine::Revisions;
use inquisitor_journal::lineage::StoredAlarm;
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::sites::SiteStatus;
use inquisitor_journal::{Applied, Command, Inquiry, Journal as _, JournalError};
use inquisitor_model::alarm::{Alarm, AlarmCause, Pause};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{InquiryId, TenantName, TimeSpan, Timestamp};
use tokio::time::Instant;

use super::cause::OutageCause;
use super::detect::{self, Sensor};
use super::part::{Outage, OutagePart, SensorState};
use super::readings::ReadingTimes;
use super::store::{Outages, SavedOutage, is_of_downtime, slices};
use crate::ages::Ages;

/// How long one pass over the outbox may read series, while other notices wait. After that, only alarms are compared.
const READING_TIME: Duration = Duration::from_secs(3);
/// How often the series is searched for the return of overdue sensors, and how often a failed save is tried again.
const RETRY_EVERY: Duration = Duration::from_secs(30);
/// How long sensors have at least to return after the host's own outage, so that its message is sent first.
const RETURN_AFTER_DOWNTIME: TimeSpan = TimeSpan::from_mins(2);
/// The number of saved values that a tenant keeps of past outages. Every list of alarms reads them.
const MAX_PAST_VALUES: usize = 100;

/// One watch in one pass over the outbox.
pub(crate) struct WatchState<'a> {
    pub(crate) inquiry: &'a Arc<Inquiry>,
    /// Its unsettled alarms, oldest first. There is at least one.
    pub(crate) alarms: &'a [Unsettled],
    pub(crate) is_running: bool,
    pub(crate) pauses: &'a [Pause],
    pub(crate) now: Timestamp,
    pub(crate) ages: &'a Ages,
}

impl WatchState<'_> {
    fn lineage(&self) -> &InquiryId {
        &self.alarms[0].stored.lineage
    }
}

pub(crate) struct Tracker {
    conductor: Arc<Conductor>,
    pub(crate) outages: Outages,
    /// The parts as the replicated state has them, by id.
    saved: HashMap<i64, Arc<OutagePart>>,
    /// The silences for which an outage has been looked for.
    examined: HashSet<u64>,
    /// The parts whose overdue sensors were looked for recently, and when.
    searched: HashMap<i64, Instant>,
    /// What the present pass has left of [`READING_TIME`].
    reading_time: Duration,
    failed_to_save: Option<Instant>,
}

impl Tracker {
    /// Begins with the saved outages.
    pub(crate) fn load(conductor: Arc<Conductor>) -> Result<Self, JournalError> {
        let outages = Outages::load(&conductor, None)?;
        Ok(Self {
            saved: outages.parts.iter().map(|part| (part.id, part.clone())).collect(),
            outages,
            conductor,
            examined: HashSet::new(),
            searched: HashMap::new(),
            reading_time: READING_TIME,
            failed_to_save: None,
        })
    }

    /// `alarms` are the unsettled alarms of all watches. `started` is when this member became the leader.
    pub(crate) async fn begin_pass(
        &mut self,
        alarms: &[Unsettled],
        started: Timestamp,
    ) -> Result<(), JournalError> {
        for one in alarms.iter().filter(|one| is_of_downtime(&one.stored.alarm, started)) {
            let outage =
                Outage { tenant: one.stored.tenant.clone(), cause: OutageCause::Host, noticed: started };
            if !self.outages.downtimes.contains(&outage) {
                let name = started.as_nanos().to_string();
                let downtime = SavedOutage::Downtime { until: started };
                self.conductor.propose(Command::save(&outage.tenant, &name, &downtime)).await?;
                self.outages.downtimes.push(outage);
            }
        }
        let unsettled: HashSet<u64> = alarms.iter().map(|one| one.stored.alarm.id).collect();
        self.examined.retain(|id| unsettled.contains(id));
        self.searched.retain(|_, at| at.elapsed() < RETRY_EVERY);
        self.reading_time = READING_TIME;
        // Nobody waits for the end of a part whose alarms are all settled.
        for part in self.outages.parts.iter_mut().filter(|part| part.has_silent_sensors()) {
            if !part.sensors.iter().flat_map(|sensor| &sensor.alarms).any(|id| unsettled.contains(id)) {
                for sensor in &mut Arc::make_mut(part).sensors {
                    if sensor.state == SensorState::Silent {
                        sensor.state = SensorState::Released;
                    }
                }
            }
        }
        Ok(())
    }

    /// Updates the outages of one watch. Returns the ids of the alarms that have just outlasted their outage.
    pub(crate) async fn update(&mut self, watch: &WatchState<'_>) -> Vec<u64> {
        let mut outlasting = Vec::new();
        for index in 0..self.outages.parts.len() {
            let part = &self.outages.parts[index];
            if part.lineage == *watch.lineage() && part.has_silent_sensors() {
                let mut part = OutagePart::clone(part);
                follow_alarms(&mut part, watch);
                outlasting.extend(self.follow_returns(&mut part, watch).await);
                self.outages.parts[index] = Arc::new(part);
            }
        }
        self.examined.retain(|id| !outlasting.contains(id));
        self.examine(watch).await;
        outlasting
    }

    /// Notes the overdue sensors that are back, and releases the sensors that are too late. Returns the alarms of those.
    async fn follow_returns(&mut self, part: &mut OutagePart, watch: &WatchState<'_>) -> Vec<u64> {
        let resumed = self.outages.resumed(&part.outage);
        let waited = resumed.map_or(TimeSpan::ZERO, |at| watch.ages.of(at.max(part.found), watch.now));
        let least =
            if part.outage.cause == OutageCause::Host { RETURN_AFTER_DOWNTIME } else { TimeSpan::ZERO };
        // A sensor that sends rarely and has no alarm must not hold back the message about the end.
        let first_limit = part.sensors[0].limit;
        let is_late = |limit: TimeSpan| waited > limit.max(least);

        let has_overdue =
            part.sensors.iter().any(|one| one.state == SensorState::Silent && one.alarms.is_empty());
        let mut readings = ReadingTimes::default();
        if has_overdue && (is_late(first_limit) || !self.searched.contains_key(&part.id)) {
            self.searched.insert(part.id, Instant::now());
            readings = self.read(watch, part.found..watch.now).await;
        }
        let mut outlasting = Vec::new();
        for sensor in part.sensors.iter_mut().filter(|sensor| sensor.state == SensorState::Silent) {
            let is_only_overdue = sensor.alarms.is_empty();
            if is_only_overdue && readings.has(&sensor.subject) {
                sensor.state = SensorState::Back;
                part.resumed.get_or_insert(watch.now);
            } else if is_late(if is_only_overdue { first_limit } else { sensor.limit }) {
                sensor.state = SensorState::Released;
                outlasting.extend(&sensor.alarms);
            }
        }
        outlasting
    }

    /// Returns no readings if they cannot be read in time.
    async fn read(&mut self, watch: &WatchState<'_>, times: Range<Timestamp>) -> ReadingTimes {
        if times.is_empty() || self.reading_time.is_zero() {
            return ReadingTimes::default();
        }
        let began = Instant::now();
        let conductor = self.conductor.as_ref();
        let reading = async {
            let revisions =
                Revisions::of(conductor, &watch.inquiry.id, &(times.start..Timestamp::MAX)).await.ok()?;
            ReadingTimes::read(conductor, &revisions, None, times).await
        };
        let read = tokio::time::timeout(self.reading_time, Box::pin(reading)).await;
        self.reading_time = self.reading_time.saturating_sub(began.elapsed());
        read.ok().flatten().unwrap_or_default()
    }

    /// Looks for an outage behind each new silence.
    async fn examine(&mut self, watch: &WatchState<'_>) {
        let mut silences = Vec::new();
        let mut new = Vec::new();
        for one in watch.alarms {
            let alarm = &one.stored.alarm;
            let is_news = alarm.closing.is_none_or(|end| end.value.is_some() && one.deliveries.is_empty());
            if alarm.incident.topic.cause == AlarmCause::NoData
                && is_news
                && self.outages.part_of(&one.stored).is_none()
            {
                silences.push(alarm);
                if self.examined.insert(alarm.id) {
                    new.push(&one.stored);
                }
            }
        }
        // The readings before a silence show how often each sensor sends.
        let start =
            |Alarm { incident, .. }: &Alarm| incident.since - incident.raised.since(incident.since) * 2;
        let Some(from) = new.iter().map(|stored| start(&stored.alarm)).min() else { return };
        let readings = self.read(watch, from..watch.now).await;
        let plan = &watch.inquiry.plan;
        let mut sensors = detect::sensors(plan, &readings, &silences);
        sensors.retain(|sensor| !sensor.alarms.is_empty() || !self.is_excused(sensor, watch));
        for stored in new {
            if let Some(mut part) = self.part_around(stored, &sensors, watch) {
                sensors.retain(|sensor| part.sensors.iter().all(|taken| taken.subject != sensor.subject));
                follow_alarms(&mut part, watch);
                self.outages.parts.push(Arc::new(part));
            }
        }
    }

    /// Returns whether a sensor is paused, or is silent in a known outage.
    fn is_excused(&self, sensor: &Sensor<'_>, watch: &WatchState<'_>) -> bool {
        let subject = sensor.subject.into();
        let is_paused = watch
            .pauses
            .iter()
            .any(|pause| pause.lasts_at(watch.now) && pause.covers(&subject, &watch.inquiry.plan));
        let parts = self.outages.parts.iter().filter(|part| part.lineage == *watch.lineage());
        is_paused
            || parts
                .flat_map(|part| &part.sensors)
                .any(|one| one.state == SensorState::Silent && one.subject == subject)
    }

    /// Returns the part of an outage that a new silence reveals, or `None` if its sensor is silent alone.
    fn part_around(
        &self,
        stored: &StoredAlarm,
        sensors: &[Sensor<'_>],
        watch: &WatchState<'_>,
    ) -> Option<OutagePart> {
        let cause_of = |subject: &str| OutageCause::of_subject(&watch.inquiry.plan, watch.lineage(), subject);
        let first = sensors.iter().find(|sensor| stored.alarm.incident.topic.subject == sensor.subject)?;
        let downtime = self.outages.outage_of(stored);
        let cause = match downtime {
            Some(outage) => outage.cause.clone(),
            None => cause_of(first.subject)?,
        };
        let mut peers = Vec::from_iter(sensors);
        peers.retain(|peer| cause == OutageCause::Host || cause_of(peer.subject).as_ref() == Some(&cause));
        let found = detect::silent_with(first, &peers, watch.now);
        let outage = match downtime.or_else(|| self.lasting_outage(stored, &cause)) {
            Some(known) => known.clone(),
            None if found.sensors.len() > 1 || self.is_out_of_contact(stored, &cause, watch.now) => {
                Outage { tenant: stored.tenant.clone(), cause, noticed: watch.now }
            }
            None => return None,
        };
        let next_id = self.outages.parts.iter().map(|part| part.id + 1).max().unwrap_or(0);
        Some(OutagePart {
            id: next_id.max(watch.now.as_nanos()),
            outage,
            lineage: stored.lineage.clone(),
            found: watch.now,
            since: found.since,
            is_total: found.is_total,
            resumed: None,
            sensors: found.sensors,
        })
    }

    /// Returns whether the cause is a site that has not reported since the alarm opened. Its other watches will then fall silent too.
    fn is_out_of_contact(&self, stored: &StoredAlarm, cause: &OutageCause, now: Timestamp) -> bool {
        let OutageCause::Site(name) = cause else { return false };
        let status = self.conductor.saved::<SiteStatus>(&stored.tenant, name).ok().flatten();
        status.is_none_or(|status| !status.is_in_contact(now) && status.contact <= stored.alarm.opened)
    }

    /// Returns an outage with this cause that still lasts, and that may have begun together with the silence.
    fn lasting_outage(&self, stored: &StoredAlarm, cause: &OutageCause) -> Option<&Outage> {
        let incident = &stored.alarm.incident;
        let part = self.outages.parts.iter().rfind(|part| {
            let is_alike = part.outage.tenant == stored.tenant && part.outage.cause == *cause;
            let overlaps = incident.since < part.outage.noticed && part.since < incident.raised;
            is_alike && overlaps && part.has_silent_sensors() && self.outages.resumed(&part.outage).is_none()
        })?;
        Some(&part.outage)
    }

    /// Saves the parts that have changed, for the pages and the next leader. Messages are grouped even if that fails.
    pub(crate) async fn save(&mut self) {
        if self.failed_to_save.is_some_and(|at| at.elapsed() < RETRY_EVERY) {
            return;
        }
        if let Err(error) = self.save_changes().await {
            tracing::warn!(problem = error.to_string(), "outages cannot be saved now");
            self.failed_to_save = Some(Instant::now());
        }
    }

    async fn save_changes(&mut self) -> Result<(), JournalError> {
        let mut changed = self.outages.parts.clone();
        changed.retain(|part| {
            !self.saved.get(&part.id).is_some_and(|saved| Arc::ptr_eq(saved, part) || saved == part)
        });
        if changed.is_empty() {
            return Ok(());
        }
        for part in changed {
            let before = self.saved.get(&part.id).map(|saved| slices(saved)).unwrap_or_default();
            for slice in slices(&part).iter().filter(|slice| !before.contains(slice)) {
                let (name, value) = slice;
                let applied = self.conductor.propose(Command::save(&part.outage.tenant, name, value)).await?;
                if let Applied::Refused(refusal) = applied {
                    tracing::warn!(problem = refusal.to_string(), "an outage cannot be saved");
                    break;
                }
            }
            self.saved.insert(part.id, part);
        }
        self.forget_oldest().await
    }

    async fn forget_oldest(&mut self) -> Result<(), JournalError> {
        let mut past = self.outages.parts.clone();
        past.retain(|part| self.outages.is_over(&part.outage));
        let mut kept: HashMap<&TenantName, usize> = HashMap::new();
        for part in past.iter().rev() {
            let count = kept.entry(&part.outage.tenant).or_default();
            if *count < MAX_PAST_VALUES {
                *count += slices(part).len();
                continue;
            }
            for (name, _) in slices(part) {
                self.conductor
                    .propose(Command::discard(SavedKind::Outage, &part.outage.tenant, &name))
                    .await?;
            }
            self.saved.remove(&part.id);
            self.outages.parts.retain(|other| other.id != part.id);
        }
        Ok(())
    }
}

/// Adds the new alarms of a part's sensors, and notes the sensors that are back or no longer watched.
fn follow_alarms(part: &mut OutagePart, watch: &WatchState<'_>) {
    let mut alarms_by_sensor = vec![Vec::new(); part.sensors.len()];
    for one in watch.alarms {
        if let Some(position) = part.position_of(&one.stored) {
            alarms_by_sensor[position].push(&one.stored.alarm);
        }
    }
    let plan = &watch.inquiry.plan;
    for (sensor, alarms) in part.sensors.iter_mut().zip(alarms_by_sensor) {
        for alarm in &alarms {
            if !sensor.alarms.contains(&alarm.id) {
                sensor.alarms.push(alarm.id);
            }
        }
        if sensor.state != SensorState::Silent || alarms.iter().any(|alarm| alarm.closing.is_none()) {
            continue;
        }
        let is_watched = watch.is_running && plan.has_instrument(plan.instrument_of(&sensor.subject));
        if alarms.iter().any(|alarm| alarm.closing.is_some_and(|closing| closing.value.is_some())) {
            sensor.state = SensorState::Back;
            part.resumed.get_or_insert(watch.now);
        } else if !is_watched || !sensor.alarms.is_empty() {
            sensor.state = SensorState::Released;
        }
    }
}
