//! A rolling upgrade from the last release, whose binary `INQUISITOR_TEST_OLD_BINARY` names.

use std::collections::BTreeMap;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::{Need, inquisitor, needs, old_release};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::fridge::succeeded;
use crate::hook::{Hook, OK};

/// The delay that runs during the upgrade.
const DELAY: SignedDuration = SignedDuration::from_secs(120);

/// The probe `warm` keeps sending 12 °C, and `mute` sends nothing.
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

fn push(cluster: &Cluster, device: &str, value: f64) {
    let file = cluster.folder().join("rows.jsonl");
    std::fs::write(&file, json!({ "device": device, "temperature": value }).to_string()).unwrap();
    cluster.until("an accepted push", || {
        (cluster.run(0, ["inquiry", "push", "store", file.to_str().unwrap()]).code == 0).then_some(())
    });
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

#[test]
#[ignore = "slow: a delay must outlast three restarts"]
fn open_alarms_and_running_delays_survive_a_rolling_upgrade() {
    needs(&[Need::OldRelease]);
    let hook = Hook::start(OK);
    let mut cluster = Cluster::prepare(3);
    cluster.add_option("--allow-network=127.0.0.1");
    cluster.use_program(old_release);
    let mut cluster = cluster.started();
    succeeded(cluster.run(0, ["tenant", "set", "default", "--allow-http", &hook.address]));
    let file = cluster.folder().join("store.yaml");
    std::fs::write(&file, manifest(&hook.address)).unwrap();
    succeeded(cluster.run(0, ["submit", file.to_str().unwrap()]));
    push(&cluster, "warm", 12.0);
    let before = cluster.until("the first alarms", || alarms(&cluster, 3, 2));
    succeeded(
        cluster.run(0, ["alarm", "ack", &before["acknowledged"]["id"].to_string(), "--reason", "Seen"]),
    );

    cluster.use_program(inquisitor);
    for member in 0..3 {
        cluster.stop(member);
        cluster.start_member(member);
        cluster.until_ready(member);
        push(&cluster, "warm", 12.0);
    }
    let upgraded = Timestamp::now();

    let after = cluster.until("the delayed alarms", || {
        push(&cluster, "warm", 12.0);
        alarms(&cluster, 5, 2)
    });
    for (requirement, alarm) in &before {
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
        assert!((since + DELAY..latest).contains(&time(&after[delayed]["raised"])), "{:#}", after[delayed]);
    }

    let ended = cluster.until("the end of all alarms", || {
        push(&cluster, "warm", 5.0);
        push(&cluster, "mute", 5.0);
        alarms(&cluster, 5, 4)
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
