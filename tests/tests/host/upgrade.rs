//! Rolling upgrades. `tests/README.md` says how the other binaries are named.

use std::collections::BTreeMap;
use std::process::Command;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, get};
use inquisitor_tests::{Need, inquisitor, needs, old_release, released};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::fridge::succeeded;
use crate::hook::{Hook, OK};
use crate::series::column;

/// The delay that runs during the upgrade.
const DELAY: SignedDuration = SignedDuration::from_secs(180);

/// The probe `warm` keeps sending about 12 °C, and `mute` sends nothing.
fn manifest(hook: &str) -> String {
    let delay = DELAY.as_secs();
    format!(
        "id: store
substrate: {{ source: {{ type: push }} }}
instruments:
  - {{ id: warm, type: table, probeInterval: 1s, parameters: {{ value: temperature, unit: Cel, accuracy: 0.1, where: {{ device: warm }} }} }}
  - {{ id: mute, type: table, probeInterval: 1s, parameters: {{ value: temperature, unit: Cel, accuracy: 0.1, where: {{ device: mute }} }} }}
requirements:
  - {{ id: open, instruments: [warm], quantity: temperature, unit: Cel, max: 8, max_gap: 1h }}
  - {{ id: acknowledged, instruments: [warm], quantity: temperature, unit: Cel, max: 9, max_gap: 1h }}
  - {{ id: delayed, instruments: [warm], quantity: temperature, unit: Cel, max: 8, max_gap: 1h, alarm: {{ delay: {delay}s }} }}
  - {{ id: silent, instruments: [mute], quantity: temperature, unit: Cel, max: 8, max_gap: 20s }}
  - {{ id: silent-later, instruments: [mute], quantity: temperature, unit: Cel, max: 8, max_gap: {delay}s }}
alarms: {{ notify: [{{ url: 'http://{hook}/' }}, {{ type: ntfy, url: 'http://{hook}/person/topic' }}] }}"
    )
}

/// Pushes a row once, and returns whether the cluster acknowledged it.
fn try_push(cluster: &Cluster, member: usize, device: &str, value: f64) -> bool {
    let file = cluster.folder().join("rows.jsonl");
    std::fs::write(&file, json!({ "device": device, "temperature": value }).to_string()).unwrap();
    cluster.run(member, ["--retry-for=0s", "inquiry", "push", "store", file.to_str().unwrap()]).code == 0
}

fn push(cluster: &Cluster, member: usize, device: &str, value: f64) {
    cluster.until("an accepted push", || try_push(cluster, member, device, value).then_some(()));
}

/// Returns the alarms by their requirements, once there are `count` and each has this many receipts.
fn alarms(cluster: &Cluster, count: usize, receipts: usize) -> Option<BTreeMap<String, Value>> {
    let all: Vec<Value> =
        serde_json::from_str(&cluster.run(0, ["alarm", "list", "--all", "-o", "json"]).stdout).ok()?;
    assert!(all.len() <= count, "{all:#?}");
    if all.len() < count || all.iter().any(|alarm| alarm["told"][receipts - 1].is_null()) {
        return None;
    }
    Some(all.into_iter().map(|alarm| (alarm["requirement"].as_str().unwrap().to_owned(), alarm)).collect())
}

fn time(value: &Value) -> Timestamp {
    value.as_str().unwrap().parse().unwrap()
}

/// A cluster that watches the store, with three open alarms and two running delays.
struct Store {
    cluster: Cluster,
    hook: Hook,
    /// The alarms that were open before the upgrade.
    before: BTreeMap<String, Value>,
    /// The values of `warm` that the cluster has acknowledged. All of them differ.
    acknowledged: Vec<f64>,
}

impl Store {
    fn start(release: fn() -> Command) -> Self {
        let hook = Hook::start(OK);
        let mut cluster = Cluster::prepare(3);
        cluster.add_option("--allow-network=127.0.0.1");
        cluster.use_program(release);
        let cluster = cluster.started();
        succeeded(cluster.run(0, ["tenant", "set", "default", "--allow-http", &hook.address]));
        let file = cluster.folder().join("store.yaml");
        std::fs::write(&file, manifest(&hook.address)).unwrap();
        succeeded(cluster.run(0, ["submit", file.to_str().unwrap()]));
        push(&cluster, 0, "warm", 12.0);
        let before = cluster.until("the first alarms", || alarms(&cluster, 3, 2));
        let id = before["acknowledged"]["id"].to_string();
        succeeded(cluster.run(0, ["alarm", "ack", &id, "--reason", "Seen"]));
        Self { cluster, hook, before, acknowledged: Vec::new() }
    }

    fn replace(&mut self, member: usize, release: fn() -> Command) {
        self.cluster.use_program(release);
        self.cluster.stop(member);
        self.cluster.start_member(member);
        self.cluster.until_ready(member);
    }

    fn push_warm(&mut self, member: usize) {
        let value = 12.0 + (self.acknowledged.len() + 1) as f64 / 128.0;
        push(&self.cluster, member, "warm", value);
        self.acknowledged.push(value);
    }

    /// Waits until this member shows every acknowledged value.
    fn until_all_are_stored(&self, member: usize) {
        self.cluster.until("all acknowledged readings", || {
            let path = "/v1/inquiries/store/periods/1h../readings";
            let request = Request::get(path).with(&[("X-Inquisitor-Key", API_KEY)]);
            let answer = ask(self.cluster.address(member), &request, PATIENCE).ok()?;
            if !answer.is_good() {
                return None;
            }
            let stored = column(std::str::from_utf8(&answer.body).unwrap(), "value");
            self.acknowledged.iter().all(|value| stored.contains(&value.to_string())).then_some(())
        });
    }

    fn status(&self, member: usize) -> Value {
        self.cluster.until("the status", || self.cluster.status(member))
    }

    /// Waits until all members have this format and equal states.
    fn until_format(&self, format: u16) {
        self.cluster.until("equal states in the format", || {
            let all = [0, 1, 2].map(|member| self.status(member));
            let is_equal = |one: &Value| one["state_hash"] == all[0]["state_hash"];
            all.iter().all(|one| one["data_format"] == format && is_equal(one)).then_some(())
        });
    }

    /// Checks that the alarms went on as if there had been no upgrade, and that each was told once.
    fn assert_missed_nothing(&self) {
        let Self { cluster, hook, before, .. } = self;
        let upgraded = Timestamp::now();
        self.until_all_are_stored(0);
        let after = cluster.until("the delayed alarms", || {
            push(cluster, 0, "warm", 12.0);
            alarms(cluster, 5, 2)
        });
        for (requirement, alarm) in before {
            for field in ["id", "since", "until", "told"] {
                assert_eq!(after[requirement][field], alarm[field], "{field} of {requirement}");
            }
        }
        assert_eq!(after["acknowledged"]["acknowledgement"]["reason"], "Seen");
        for (delayed, at_once) in [("delayed", "open"), ("silent-later", "silent")] {
            let since = time(&before[at_once]["since"]);
            assert!(upgraded < since + DELAY, "the upgrade took longer than the delay");
            assert_eq!(time(&after[delayed]["since"]), since, "{delayed}");
            // A delay that began anew in the upgrade would end later than this.
            let latest = time(&before["silent"]["opened"]) + DELAY;
            assert!(
                (since + DELAY..latest).contains(&time(&after[delayed]["raised"])),
                "{:#}",
                after[delayed]
            );
        }

        let ended = cluster.until("the end of all alarms", || {
            push(cluster, 0, "warm", 5.0);
            push(cluster, 0, "mute", 5.0);
            alarms(cluster, 5, 4)
        });
        assert!(ended.values().all(|alarm| alarm["closing_value"] == 5.0), "{ended:#?}");
        assert_eq!(["alarm.opened", "alarm.closed"].map(|kind| hook.of_type(kind).len()), [5, 5]);
        let messages = hook.bodies("/person/");
        for alarm in ended.values() {
            let link = format!("/alarms/{}", alarm["id"]);
            let lines = messages.iter().flat_map(|one| one["message"].as_str().unwrap().lines());
            assert_eq!(lines.filter(|line| line.ends_with(&link)).count(), 2, "{link} in {messages:#?}");
        }
    }
}

#[test]
#[ignore = "slow: a delay must outlast five restarts"]
fn the_last_release_works_until_its_last_member_is_upgraded_and_misses_nothing() {
    needs(&[Need::OldRelease]);
    let mut store = Store::start(old_release);
    // A member can go back while another has not been upgraded.
    store.replace(0, inquisitor);
    store.replace(0, old_release);
    store.until_format(12);
    for member in 0..2 {
        store.replace(member, inquisitor);
        assert!(get(store.cluster.address(member), "/ready").is_some());
        let obstacles = store.status(member)["format_switch"]["obstacles"].to_string();
        assert!(obstacles.contains("`host-2` reads formats up to 12"), "{obstacles}");
        assert!(!try_push(&store.cluster, member, "warm", 20.0));
        // The old member still takes rows, whichever member leads.
        store.push_warm(2);
        store.until_all_are_stored(0);
    }
    // Without the old member, an upgraded one leads. Its metric raises the alert `InquisitorNoStepSlots`.
    store.cluster.stop(2);
    store.cluster.until("a leader that reports the pause", || {
        let leader = store.cluster.leader();
        let metrics = get(store.cluster.address(leader), "/metrics")?;
        let shown = store.cluster.run(leader, ["inquiry", "show", "store"]).stdout;
        let has_no_slots =
            ["inquisitor_raft_leader 1", "inquisitor_step_slots 0"].iter().all(|line| metrics.contains(line));
        (has_no_slots && shown.contains("no step runs until all members are upgraded")).then_some(())
    });
    store.replace(2, inquisitor);
    store.until_format(13);
    store.push_warm(0);
    store.assert_missed_nothing();
}

#[test]
#[ignore = "slow: a delay must outlast six restarts"]
fn builds_of_one_format_roll_forward_and_back_without_a_pause() {
    let has_second_build = std::env::var_os("INQUISITOR_TEST_OPTIMIZED").is_some();
    let mut store = Store::start(inquisitor);
    for build in [if has_second_build { released } else { inquisitor }, inquisitor] {
        for member in 0..3 {
            store.cluster.stop(member);
            let other = (member + 1) % 3;
            store.push_warm(other);
            store.until_all_are_stored(other);

            store.cluster.use_program(build);
            store.cluster.start_member(member);
            store.cluster.until_ready(member);
            store.push_warm(member);
            store.until_all_are_stored(member);
        }
        store.until_format(13);
    }
    store.assert_missed_nothing();
}
