//! A host whose watches, sensors and receivers a test controls. Time passes only while the test waits.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use inquisitor_engine::{Drive, Engine};
use inquisitor_executor::ExecutorConfig;
use inquisitor_journal::events::Silent;
use inquisitor_journal::lineage::{LineageChange, Notice};
use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal as _, LineageStore as _};
use inquisitor_manifest::spec::{Receiver, ReceiverKind, Substrate};
use inquisitor_manifest::{Catalogue, PluginInfo, PluginReference, Quantity, ResolveError};
use inquisitor_model::alarm::{Alarm, Signature};
use inquisitor_runtime::{Runtime, RuntimeConfig};
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use serde_json::Value;
use tempfile::TempDir;
use tokio::task::JoinSet;

use super::outside::{Outside, Sensor};
use crate::bridge::Bridge;
use crate::simulation::{Environment as _, Notices, TICK, save_receiver, simulate, start_engine, submission};

/// The fields of a receiver that passes each message on to a person. [`Site::messages`] returns those messages.
pub(super) const PHONE: &str = r#"url: 'http://phone.invalid/', body: '"{{text}}"'"#;
/// The simulated minutes after which a test gives up waiting.
const PATIENCE: usize = 30;

/// Plays a story on a new site.
pub(super) fn play(story: impl AsyncFnOnce(&mut Site)) {
    simulate(async |journal| story(&mut Site::new(journal)).await);
}

/// Returns the manifest of a watch whose sensors are read each minute, and must show 2 to 8 °C. Each sensor has an id
/// and a `max_gap`. `notify` has the fields of each receiver.
pub(super) fn manifest(name: &str, sensors: &[(&str, &str)], notify: &[&str]) -> String {
    let mut instruments = String::new();
    let mut requirements = String::new();
    for (id, max_gap) in sensors {
        // Instruments with equal parameters would count as one sensor.
        instruments += &format!(
            "  - {{ id: {id}, type: thermometer, probeInterval: 1min, parameters: {{ device: {id} }} }}\n"
        );
        requirements += &format!(
            "  - {{ id: {id}, instruments: [{id}], quantity: temperature, unit: Cel, min: 2, max: 8, max_gap: {max_gap} }}\n"
        );
    }
    let mut receivers = String::new();
    for fields in notify {
        receivers += &format!("    - {{ {fields} }}\n");
    }
    let id = name.to_lowercase();
    format!(
        "id: {id}\nname: {name}\ninstruments:\n{instruments}requirements:\n{requirements}alarms:\n  notify:\n{receivers}"
    )
}

pub(super) struct Site {
    journal: Arc<Bridge>,
    outside: Arc<Outside>,
    sandbox: Runtime,
    /// The newest inquiry of each watch, by the id of its manifest.
    watches: BTreeMap<String, InquiryId>,
    /// `None` while the host is down.
    process: Option<Process>,
    folder: TempDir,
}

/// The parts of the host that a crash destroys.
struct Process {
    engine: Arc<Engine>,
    notices: Notices,
    drives: BTreeMap<InquiryId, Drive>,
    drivers: JoinSet<()>,
}

impl Process {
    fn drive(&mut self, id: InquiryId) {
        let drive = Drive::continuous();
        self.drives.insert(id.clone(), drive.clone());
        let engine = self.engine.clone();
        self.drivers.spawn(async move {
            engine.drive(&id, Arc::new(Silent), drive).await.unwrap();
        });
    }
}

impl Site {
    fn new(journal: Arc<Bridge>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let sandbox = Runtime::new(RuntimeConfig::new(folder.path().join("cache"))).unwrap();
        let outside = Arc::new(Outside::new());
        let mut site = Self { journal, outside, sandbox, watches: BTreeMap::new(), process: None, folder };
        site.start_process();
        site
    }

    fn start_process(&mut self) {
        let mut config = ExecutorConfig::new("a");
        config.storage = Some(self.outside.clone());
        let engine = start_engine(self.journal.clone(), &self.sandbox, config, &self.outside);
        let notices = Notices::new(&self.journal, &engine, &self.outside, self.folder.path());
        let mut process = Process { engine, notices, drives: BTreeMap::new(), drivers: JoinSet::new() };
        for id in self.watches.values() {
            process.drive(id.clone());
        }
        self.process = Some(process);
    }

    /// Stops the host without warning, and starts it again after this many minutes.
    pub(super) async fn crash_for(&mut self, minutes: u64) {
        self.process.take().unwrap().drivers.shutdown().await;
        tokio::time::sleep(Duration::from_secs(60 * minutes)).await;
        self.start_process();
    }

    /// Saves a receiver under a name, by which [`Self::bodies`] also knows it.
    pub(super) async fn save_receiver(&self, name: &str, kind: ReceiverKind) {
        let receiver = Receiver { kind, url: format!("http://{name}.invalid/alarms"), ..Receiver::default() };
        save_receiver(&self.journal, name, receiver).await;
    }

    /// Starts a watch, and lets it take its first readings.
    pub(super) async fn watch(&mut self, manifest: &str) {
        self.submit(manifest).await;
        self.pass_minutes(2).await;
    }

    /// Starts a watch, or edits the watch that has the manifest's id. All its sensors are behind one gateway.
    pub(super) async fn submit(&mut self, manifest: &str) {
        let validated = inquisitor_manifest::validate("watch.yaml", manifest, &Thermometers);
        let mut plan = validated.plan.unwrap_or_else(|| panic!("{:?}", validated.diagnostics));
        let blob = self.journal.put_blob(b"manifest and component".to_vec()).await.unwrap();
        for instrument in plan.instruments.values_mut() {
            instrument.digest.clone_from(&blob);
            instrument.source = Some(Substrate::Push { parameters: Default::default() });
        }

        let now = self.outside.calendar();
        let name = format!("{}-{}", plan.manifest_id, now.as_secs());
        let id = InquiryId::new(&name);
        let predecessor = self.watches.insert(plan.manifest_id.clone(), id.clone());
        self.outside.plans.lock().unwrap().insert(id.clone(), plan.clone());
        let command = submission(&name, &blob, plan, predecessor.as_ref(), now);
        assert_eq!(self.journal.propose(command).await.unwrap(), Applied::Done);

        let process = self.process.as_mut().unwrap();
        if let Some(predecessor) = predecessor {
            process.drives[&predecessor].end.cancel();
        }
        process.drive(id);
        // From now on, the notices and the test act between the rounds of this watch, and never race with one.
        tokio::time::sleep(Duration::from_secs(1)).await;
    }

    /// Changes what these sensors do from their next round on.
    pub(super) fn set(&self, ids: &[&str], sensor: Sensor) {
        for id in ids {
            self.outside.sensors.lock().unwrap().insert((*id).to_owned(), sensor);
        }
    }

    pub(super) fn set_receivers_busy(&self, are_busy: bool) {
        self.outside.receivers_are_busy.store(are_busy, Ordering::Relaxed);
    }

    pub(super) fn set_disk_full(&self, is_full: bool) {
        self.outside.disk_is_full.store(is_full, Ordering::Relaxed);
    }

    async fn tick(&mut self) {
        tokio::time::sleep(Duration::from_secs(TICK as u64)).await;
        let process = self.process.as_mut().unwrap();
        while let Some(ended) = process.drivers.try_join_next() {
            ended.expect("no driver fails");
        }
        process.notices.step().await;
    }

    pub(super) async fn pass_minutes(&mut self, minutes: usize) {
        for _ in 0..minutes * 60 / TICK {
            self.tick().await;
        }
    }

    /// Lets time pass until `find` returns something.
    pub(super) async fn until<T>(&mut self, what: &str, find: impl AsyncFn(&Self) -> Option<T>) -> T {
        for _ in 0..PATIENCE * 60 / TICK {
            if let Some(found) = find(self).await {
                return found;
            }
            self.tick().await;
        }
        panic!("waited in vain for `{what}`; the receivers got {:#?}", self.outside.accepted.lock().unwrap());
    }

    /// Returns the bodies of the requests that the receiver at `<name>.invalid` has accepted.
    pub(super) fn bodies(&self, name: &str) -> Vec<Value> {
        let address = format!("{name}.invalid:80");
        let accepted = self.outside.accepted.lock().unwrap();
        accepted.iter().filter(|(to, _)| *to == address).map(|(_, body)| body.clone()).collect()
    }

    /// Returns the messages that have reached the [`PHONE`].
    pub(super) fn messages(&self) -> Vec<String> {
        self.bodies("phone").iter().map(|body| body.as_str().unwrap().to_owned()).collect()
    }

    /// Returns the number of messages that have these words.
    pub(super) fn count_messages_with(&self, words: &str) -> usize {
        self.messages().iter().filter(|message| message.contains(words)).count()
    }

    /// Waits for the first message that has these words.
    pub(super) async fn message_with(&mut self, words: &str) -> String {
        self.until(words, async |site| site.messages().into_iter().find(|message| message.contains(words)))
            .await
    }

    pub(super) async fn count_running_inquiries(&self) -> usize {
        self.journal.unfinished().await.unwrap().len()
    }

    async fn alarms(&self) -> Vec<Alarm> {
        let mut all = Vec::new();
        for id in self.watches.values() {
            let (alarms, _) = self.journal.log(id, Timestamp::MIN, Timestamp::MAX).await.unwrap();
            all.extend(alarms);
        }
        all
    }

    /// Waits until a sensor has had an alarm, and returns its latest.
    pub(super) async fn alarm_of(&mut self, sensor: &str) -> Alarm {
        let latest = async |site: &Self| {
            let alarms = site.alarms().await.into_iter();
            alarms.filter(|alarm| alarm.incident.topic.subject == sensor).max_by_key(|alarm| alarm.id)
        };
        self.until(&format!("an alarm of {sensor}"), latest).await
    }

    /// Returns the number of receivers that are on record as told that an alarm has opened.
    pub(super) fn count_told(&self, alarm: &Alarm) -> usize {
        let receipts = self.journal.member.receipts(alarm.id).unwrap();
        receipts.iter().filter(|receipt| receipt.notice == Notice::Opened).count()
    }

    /// Acknowledges the alarms that have opened so far, for four hours.
    pub(super) async fn acknowledge_all(&self, reason: &str) {
        let at = self.outside.calendar();
        for alarm in self.alarms().await {
            let signature = Signature { key: "k".into(), name: "Ada".into(), reason: reason.into(), at };
            let change =
                LineageChange::AcknowledgeFor { alarm: alarm.id, signature, cover: TimeSpan::from_hours(4) };
            let command = Command::Lineage { inquiry: alarm.inquiry, change, at };
            assert_eq!(self.journal.propose(command).await.unwrap(), Applied::Done);
        }
    }
}

/// A catalogue in which every plugin measures a temperature.
struct Thermometers;

impl Catalogue for Thermometers {
    fn resolve(&self, reference: &PluginReference) -> Result<Arc<PluginInfo>, ResolveError> {
        let quantity = Quantity { name: "temperature".into(), unit: "Cel".into() };
        Ok(Arc::new(PluginInfo::assumed(&reference.name, quantity)))
    }

    fn check_unit(&self, _: &str) -> Result<(), String> {
        Ok(())
    }

    fn check_expression(&self, _: &str) -> Result<(), String> {
        Ok(())
    }
}
