//! The same readings reach three watches by a push, a broker and an API. They come in any order, with repeats, a crash and
//! an edit. The finding, a range, the export and `check` on that export must agree.

use std::sync::{Arc, Mutex};

use inquisitor_tests::server::Server;
use inquisitor_tests::{Need, needs};
use jiff::{SignedDuration, Timestamp};
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use super::api::api;
use super::loss::publish_at_least_once;
use crate::devices::mosquitto;
use crate::fridge::{document, push, submit, succeeded};
use crate::series::{column, text};

const WATCHES: [&str; 3] = ["pushed", "broker", "api"];

/// The three ways in which a row reaches the host.
struct Senders {
    broker: String,
    api: String,
    rows_of_api: Arc<Mutex<Vec<Value>>>,
}

impl Senders {
    fn start(broker: String) -> Self {
        let rows_of_api = Arc::new(Mutex::new(Vec::new()));
        let rows = rows_of_api.clone();
        let (api, _) = api(move |_| format!("200 OK\n\n{}", json!(*rows.lock().unwrap())));
        Self { broker, api, rows_of_api }
    }

    fn manifest(&self, watch: &str, topic: &str, name: &str) -> String {
        let types = json!({ "time": "timestamp", "t": "number" });
        let source = match watch {
            "pushed" => json!({ "type": "push", "parameters": { "types": types } }),
            "broker" => json!({ "type": "stream", "url": format!("mqtt://{}", self.broker),
                "parameters": { "topics": [topic], "window": "1ms", "types": types } }),
            _ => {
                json!({ "type": "api", "url": format!("http://{}/", self.api), "parameters": { "types": types } })
            }
        };
        let parameters = json!({ "value": "t", "time": "time", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
        let manifest = json!({
            "id": watch, "name": name, "execution": { "history": 16 },
            "instruments": [{ "id": "shelf", "type": "table", "probeInterval": "100ms", "source": source, "parameters": parameters }],
            "requirements": [{ "quantity": "temperature", "unit": "Cel", "max": 8, "max_gap": "1h",
                "allow": [{ "up_to": 15, "per_excursion": "45ms" }] }],
        });
        manifest.to_string()
    }

    fn send(&self, host: &Server, topic: &str, row: &Value) {
        push(host, "pushed", row);
        publish_at_least_once(&self.broker, topic, &row.to_string());
        let mut rows = self.rows_of_api.lock().unwrap();
        if !rows.contains(row) {
            rows.push(row.clone());
        }
    }
}

fn export(host: &Server, watch: &str) -> String {
    text(host, &format!("/v1/inquiries/{watch}/periods/1h../readings"))
}

/// Returns the exported values, in the order of their times.
fn stored(host: &Server, watch: &str) -> Vec<f64> {
    let table = export(host, watch);
    let mut rows = Vec::from_iter(column(&table, "time").into_iter().zip(column(&table, "value")));
    if watch == "broker" {
        // After a crash, one round may read a message twice: from the inbox, and again from the broker.
        rows.dedup();
    }
    rows.iter().map(|(_, value)| value.parse().unwrap()).collect()
}

/// Returns the values of the inquiry's list of readings, which is fetched in small pages.
fn listed(host: &Server, watch: &str) -> Vec<Value> {
    let mut values = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = document(host, &format!("/v1/inquiries/{watch}/readings?limit=7{cursor}"));
        values.extend(page["items"].as_array().unwrap().iter().map(|item| item["value"].clone()));
        let Some(next) = page["next"].as_str() else { return values };
        cursor = format!("&cursor={next}");
    }
}

fn until_stored(host: &Server, readings: usize) {
    for watch in WATCHES {
        host.until(&format!("{readings} readings of {watch}"), || {
            (stored(host, watch).len() >= readings).then_some(())
        });
    }
}

fn verdict_of_check(host: &Server, export: &str) -> Value {
    let file = host.file("export.csv", export);
    let options = "--column value --time-column time --unit Cel --accuracy 0.1 --max 8 --max-gap 1h \
                   --allow-per-excursion 45ms --allow-up-to 15 --output json";
    let checked = inquisitor_tests::run(
        ["check", file.to_str().unwrap()].into_iter().chain(options.split_whitespace()),
    );
    assert!(checked.code != 2, "{}{}", checked.stdout, checked.stderr);
    checked.json()["finding"]["verdict"].clone()
}

fn agree(seed: u64, broker: &str) {
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let senders = Senders::start(broker.to_owned());
    let topic = format!("fridge-{seed}");
    let mut host = Server::start();
    succeeded(host.run(["tenant", "set", "default", "--allow-tcp", broker, "--allow-http", &senders.api]));
    for watch in WATCHES {
        submit(&host, &senders.manifest(watch, &topic, "Fridge"), &[]);
    }
    host.until("the subscription", || {
        (document(&host, "/v1/inquiries/broker")["step_details"][0]["round"].as_u64()? > 0).then_some(())
    });

    // Two warm stretches. Without the fine rows between them, they would be one that is too long.
    let longest = if seed.is_multiple_of(2) { 2 } else { 7 };
    let start = Timestamp::now();
    let values = Vec::from_iter(
        (0..30).map(|at| if (5..7).contains(&at) || (12..12 + longest).contains(&at) { 9 } else { 5 }),
    );
    let dated = |(at, value): (i64, &i32)| json!({ "time": start + SignedDuration::from_millis(10 * at), "t": value });
    let mut rows = Vec::from_iter((0..).zip(&values).map(dated));
    rows.shuffle(random);
    let crash = random.random_range(0..rows.len());
    for (sent, row) in rows.iter().enumerate() {
        senders.send(&host, &topic, row);
        if sent == crash {
            host = Server::on(host.stop("KILL"), &[]);
        }
        if random.random_bool(0.3) {
            until_stored(&host, sent + 1);
            senders.send(&host, &topic, &rows[random.random_range(0..=sent)]);
        }
    }
    until_stored(&host, rows.len());

    let expected = if longest == 2 { "VERIFIED" } else { "FALSIFIED" };
    for watch in WATCHES {
        // Nobody can know that a crash has cost a subscription nothing.
        let expected_of_host =
            if watch == "broker" && expected == "VERIFIED" { "INCONCLUSIVE" } else { expected };
        host.until(&format!("the finding of {watch} with seed {seed}"), || {
            (document(&host, &format!("/v1/inquiries/{watch}/findings"))["finding"]["verdict"]
                == expected_of_host)
                .then_some(())
        });
        let range = document(&host, &format!("/v1/inquiries/{watch}/periods/1h.."));
        assert_eq!(range["verdict"], expected_of_host, "{watch} with seed {seed}: {range:#}");
        assert_eq!(verdict_of_check(&host, &export(&host, watch)), expected, "{watch} with seed {seed}");
        let exported =
            column(&export(&host, watch), "value").into_iter().map(|value| value.parse::<f64>().unwrap());
        assert_eq!(listed(&host, watch), Vec::from_iter(exported), "{watch} with seed {seed}");
        submit(&host, &senders.manifest(watch, &topic, "Edited"), &["--replace"]);
    }

    rows.iter().for_each(|row| senders.send(&host, &topic, row));
    senders.send(&host, &topic, &json!({ "time": Timestamp::now(), "t": 4 }));
    for watch in WATCHES {
        let stored = host.until(&format!("the last row of {watch}"), || {
            Some(stored(&host, watch)).filter(|values| values.contains(&4.0))
        });
        let sent = values.iter().chain(&[4]).map(|value| f64::from(*value));
        assert_eq!(stored, Vec::from_iter(sent), "{watch} with seed {seed}");
    }
}

#[test]
fn the_finding_a_range_the_export_and_check_agree_however_the_rows_arrive() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    for seed in inquisitor_needs::seeds(0..2) {
        agree(seed, &format!("127.0.0.1:{port}"));
    }
}
