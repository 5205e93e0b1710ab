//! Fills a host to a size, with values that are drawn from a seed. Each stage is measured as a whole.

use std::fmt::Write as _;

use inquisitor_journal::sites::Run;
use inquisitor_site::protocol::Report;
use inquisitor_site::{Connection, Invitation, Membership};
use inquisitor_tests::history::{INTERVAL, import};
use jiff::Timestamp;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use crate::host::{Host, Outcome};
use crate::size::Size;

/// The alarms of one watch.
const ALARMS_OF_A_WATCH: usize = 550;
pub(crate) const FINE: f64 = 5.0;
const TOO_WARM: f64 = 12.0;

/// The watch that most features are about.
pub(crate) struct Site {
    pub(crate) size: Size,
    random: ChaCha8Rng,
}

impl Site {
    /// Returns the manifest with another upper limit.
    pub(crate) fn edited(&mut self) -> Value {
        let mut manifest = watch("site", self.size.sensors);
        manifest["requirements"][0]["max"] = json!(self.random.random_range(8.0..9.0));
        manifest
    }

    fn near(&mut self, value: f64) -> f64 {
        value + f64::from(self.random.random_range(-10..10)) / 10.0
    }

    /// Makes the first sensors too warm, and waits for a new alarm.
    pub(crate) fn raise_alarm(&mut self, host: &Host, sensors: usize) -> Outcome {
        let before = newest_alarm(host)?;
        self.push(host, "site", sensors, TOO_WARM)?;
        host.until("an alarm", || Ok(newest_alarm(host)? != before))
    }

    /// Pushes a row for each of a watch's first sensors.
    pub(crate) fn push(&mut self, host: &Host, watch: &str, sensors: usize, value: f64) -> Outcome {
        let mut rows = String::new();
        for sensor in 0..sensors {
            let row = json!({ "sensor": format!("s{sensor}"), "temperature": self.near(value) });
            writeln!(rows, "{row}").unwrap();
        }
        host.send("POST", &format!("/v1/manifests/{watch}/rows"), "application/jsonl", rows.as_bytes())
            .map(drop)
    }
}

/// Returns a watch of pushed sensors, with limits, alarms and daily periods.
pub(crate) fn watch(id: &str, sensors: usize) -> Value {
    let mut manifest = inquisitor_tests::history::site(sensors);
    manifest["id"] = json!(id);
    manifest["period"] = json!("day");
    manifest["time_zone"] = json!("UTC");
    manifest["requirements"][0]["max_gap"] = json!("1h");
    for instrument in manifest["instruments"].as_array_mut().unwrap() {
        instrument["probeInterval"] = json!("10s");
    }
    manifest
}

pub(crate) fn newest_alarm(host: &Host) -> Outcome<String> {
    Ok(host.get("/v1/alarms?limit=1")?["items"][0]["id"].to_string())
}

fn count_alarms(host: &Host) -> Outcome<usize> {
    let mut count = 0;
    let mut cursor = String::new();
    loop {
        let page = host.get(&format!("/v1/alarms?limit=500{cursor}"))?;
        count += page["items"].as_array().map_or(0, Vec::len);
        let Some(next) = page["next"].as_str() else { return Ok(count) };
        cursor = format!("&cursor={next}");
    }
}

pub(crate) fn fill(host: &mut Host, size: Size, seed: u64) -> Site {
    let mut site = Site { size, random: ChaCha8Rng::seed_from_u64(seed) };
    host.measure("set up: people", |host| add_people(host, size.people));
    host.measure("set up: plugins", |host| add_plugins(host, size.plugins));
    host.measure("set up: the watch", |host| host.post("/v1/inquiries", &site.edited()).map(drop));
    host.measure("set up: history", |host| {
        add_history(host, &mut site);
        Ok(())
    });
    host.measure("set up: edits", |host| {
        for _ in 0..size.edits {
            host.post("/v1/inquiries?replace=true", &site.edited())?;
        }
        site.push(host, "site", size.sensors, FINE)
    });
    host.measure("set up: watches", |host| {
        for id in (0..size.watches).map(|number| format!("small-{number}")) {
            host.post("/v1/inquiries", &watch(&id, 1))?;
            site.push(host, &id, 1, FINE)?;
        }
        Ok(())
    });
    host.measure("set up: alarms", |host| {
        for first in (0..size.alarms).step_by(ALARMS_OF_A_WATCH) {
            let id = format!("warm-{first}");
            let sensors = ALARMS_OF_A_WATCH.min(size.alarms - first);
            host.post("/v1/inquiries", &watch(&id, sensors))?;
            site.push(host, &id, sensors, TOO_WARM)?;
        }
        host.until("the alarms", || Ok(count_alarms(host)? >= size.alarms))
    });
    host.measure("set up: sites", |host| (0..size.sites).try_for_each(|number| add_site(host, number)));
    site
}

fn add_people(host: &Host, count: usize) -> Outcome {
    for number in 0..count {
        let person = json!({ "name": format!("person {number}"), "role": "responder", "tenant": "default" });
        host.post("/v1/keys", &person)?;
    }
    Ok(())
}

/// Uploads versions of `echo` under another name. Both texts keep their length, so the component stays valid.
fn add_plugins(host: &Host, count: usize) -> Outcome {
    let mut component = std::fs::read(inquisitor_tests::plugin("echo")).unwrap();
    let description = b"Repeats what it is told";
    let version_end = component.windows(description.len()).position(|bytes| bytes == description).unwrap();
    for number in 0..count {
        let version = format!("{}.{}.{}", 1 + number / 100, number / 10 % 10, number % 10);
        component[version_end - version.len()..version_end].copy_from_slice(version.as_bytes());
        host.send("POST", "/v1/plugins", "application/wasm", &component)?;
    }
    Ok(())
}

/// Imports the readings, and also writes them as the file `export.csv`.
fn add_history(host: &Host, site: &mut Site) {
    let Size { sensors, readings, .. } = site.size;
    let from =
        Timestamp::from_second(Timestamp::now().as_second() - 60).unwrap() - INTERVAL * readings as i32;
    let mut export = "time,sensor,temperature (°C)\n".to_owned();
    for sensor in 0..sensors {
        let values = Vec::from_iter((0..readings).map(|_| site.near(FINE)));
        for (number, value) in (0..).zip(&values) {
            writeln!(export, "{},s{sensor},{value:.1}", from + INTERVAL * number).unwrap();
        }
        import(&host.server, sensor, from, values);
    }
    host.server.file("export.csv", &export);
}

/// Adds a site with a watch, and lets it join and report.
fn add_site(host: &Host, number: usize) -> Outcome {
    let name = format!("site-{number}");
    let added = host.post("/v1/sites", &json!({ "name": name, "address": host.server.url() }))?;
    let mut manifest = watch(&name, 10);
    manifest["site"] = json!(name);
    host.post("/v1/inquiries", &manifest)?;

    let invitation: Invitation = added["join"].as_str().unwrap().parse().unwrap();
    let runs = vec![Run { id: 1, from: Default::default() }];
    let mut report = Report { runs, time: inquisitor_values::Timestamp::now(), ..Report::default() };
    let membership = Membership::invited(&host.server.folder().join(&name), &invitation).unwrap();
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
        let connection = Connection::new(membership).unwrap();
        connection.join(&invitation.code).await.unwrap();
        connection.report(&mut report).await.unwrap();
    });
    Ok(())
}
