//! Manifests that read exports as they come, and instruments with sources of their own.

use inquisitor_tests::server::Server;
use inquisitor_tests::{fixture, run, run_manifest};
use inquisitor_values::Timestamp;
use serde_json::{Value, json};

use crate::fridge::{self, submit, succeeded};

/// The verdict, the least and greatest value, and the number of readings.
fn outcome(document: &Value) -> (&str, f64, f64, u64) {
    let finding = &document["finding"];
    let subjects =
        finding["requirements"][0]["subjects"].as_array().unwrap_or_else(|| panic!("{document:#}"));
    let values =
        |end: &'static str| subjects.iter().filter_map(move |subject| subject[end]["value"].as_f64());
    let readings =
        finding["instruments"].as_array().unwrap().iter().map(|one| one["readings"].as_u64().unwrap());
    let (least, greatest) =
        (values("least").fold(f64::NAN, f64::min), values("greatest").fold(f64::NAN, f64::max));
    (finding["verdict"].as_str().unwrap(), least, greatest, readings.sum())
}

fn case(name: &str) -> Value {
    run(["run", "--output", "json", fixture(&format!("files/{name}/i.yaml")).to_str().unwrap()]).json()
}

#[test]
fn every_shape_of_export_gives_its_finding() {
    let good = ("VERIFIED", 4.4, 6.6, 24);
    let morning = "2026-03-02T08:00:00Z";
    for (name, expected, first) in [
        ("decimal-comma-unquoted", good, morning),
        ("end-of-summer-time", good, "2026-10-24T23:00:00Z"),
        ("event-rows-at-the-end", good, morning),
        ("fahrenheit-read-as-celsius", ("FALSIFIED", 4.4, 6.6, 24), morning),
        ("fixed-offset", good, "2026-03-02T06:00:00Z"),
        ("label-with-space-drops-row", ("FALSIFIED", 4.4, 12.6, 24), morning),
        ("one-file-per-logger", ("FALSIFIED", 4.1, 12.6, 32), morning),
        ("one-text-cell", ("VERIFIED", 4.4, 6.6, 23), morning),
        ("preamble-and-semicolon", good, morning),
        ("short-rows", good, morning),
        ("time-in-five-columns", good, morning),
        ("times-ignored-gap-verified", ("INCONCLUSIVE", 4.4, 6.6, 24), morning),
        ("unit-row", good, morning),
        ("wrong-line-and-counts", good, morning),
        ("xlsx", good, morning),
    ] {
        let document = case(name);
        assert_eq!(outcome(&document), expected, "{name}: {:#}", document["finding"]["reasons"]);
        let from = document["finding"]["requirements"][0]["from"].as_i64().unwrap();
        assert_eq!(inquisitor_model::format::time(Timestamp::from_nanos(from)), first, "{name}");
    }
}

#[test]
fn readings_without_a_unit_get_the_line_that_gives_them_one() {
    let document = case("unit-unknown");
    assert_eq!(document["finding"]["verdict"], "INCONCLUSIVE");
    assert!(document["finding"]["reasons"].to_string().contains("write `unit: Cel`"), "{document:#}");
}

const LIMITS: &str = "requirements: [{ quantity: temperature, unit: Cel, min: 2, max: 8 }]";

fn folder_with(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    folder
}

#[test]
fn a_list_of_files_is_one_record_whatever_their_dialects() {
    let folder = folder_with(&[
        ("monday.csv", "Time,Temp (°C)\n2026-03-02 23:40,4.5\n2026-03-02 23:50,5.0\n"),
        ("tuesday.csv", "Export\nTime;Temp (°C)\n2026-03-03 00:00;5,5\n2026-03-03 00:10;6,0\n"),
    ]);
    let manifest = format!(
        "instruments: [{{ type: thermal, source: [monday.csv, tuesday.csv], parameters: {{ accuracy: 0.5 }} }}]\n{LIMITS}"
    );
    let document = run_manifest(folder.path(), &manifest, &[]).json();
    assert_eq!(outcome(&document), ("VERIFIED", 4.5, 6.0, 4));
    let files = document["steps"][0]["files"].as_array().unwrap();
    assert_eq!(files.iter().map(|file| &file["skipped_lines"]).collect::<Vec<_>>(), [0, 1]);
}

#[test]
fn rows_without_times_are_judged_one_by_one_and_estimated_together() {
    let folder =
        folder_with(&[("tablets.csv", "Tablet,Weight\n1,500.0\n2,498.0\n3,531.0\n4,501.0\n5,500.0\n")]);
    let manifest = "instruments: [{ type: table, source: tablets.csv, parameters: { value: weight, unit: mg, accuracy: 0.5 } }]
requirements: [{ quantity: weight, unit: mg, min: 475, max: 525 }]";
    let document = run_manifest(folder.path(), manifest, &[]).json();
    assert_eq!(outcome(&document), ("FALSIFIED", 498.0, 531.0, 5));
    assert_eq!(document["finding"]["estimates"][0]["value"], 506.0);
    let with_gap = manifest.replace("max: 525", "max: 550, max_gap: 1h");
    assert_eq!(run_manifest(folder.path(), &with_gap, &[]).code, 3, "rows without times show no gaps");
}

#[test]
fn rows_that_no_instrument_selected_are_reported() {
    let rows = "time,sensor,temperature\n2026-03-02T08:00:00Z,door,4\n2026-03-02T08:10:00Z,dor,12\n2026-03-02T08:20:00Z,Door ,5\n";
    let manifest = format!(
        "instruments: [{{ type: thermal, source: d.csv, parameters: {{ sensor: door, accuracy: 0.5 }} }}]\n{LIMITS}"
    );
    let folder = folder_with(&[("d.csv", rows), ("i.yaml", &manifest)]);
    let shown = run(["run", folder.path().join("i.yaml").to_str().unwrap()]).stdout;
    assert!(shown.contains(r#"no instrument selected 1 row with "dor" in "sensor""#), "{shown}");
}

#[test]
fn submit_takes_every_file_of_a_pattern_and_of_a_list_along() {
    let host = Server::start();
    for (name, minute, value) in [("a-1.csv", 0, 4), ("a-2.csv", 0, 5), ("b-1.csv", 0, 6), ("b-2.csv", 1, 7)]
    {
        host.file(
            name,
            &format!(
                "time,temperature\n2026-03-02T08:{minute}0:00Z,{value}\n2026-03-02T08:{minute}5:00Z,{value}\n"
            ),
        );
    }
    let manifest = json!({
        "instruments": [
            { "type": "thermal", "source": "a-*.csv", "parameters": { "accuracy": 0.5 } },
            { "type": "thermal", "id": "b", "source": ["b-1.csv", "b-2.csv"], "parameters": { "accuracy": 0.5 } },
        ],
        "requirements": [{ "quantity": "temperature", "max": 8, "of": "each_instrument", "period": "recorded" }],
    });
    let file = host.file("inquiry.yaml", &manifest.to_string());
    let ended = host.run(["submit", file.to_str().unwrap(), "--watch", "--output", "json"]);
    assert_eq!(outcome(&ended.json()), ("VERIFIED", 4.0, 7.0, 8), "{}", ended.stderr);
}

#[test]
fn a_pattern_on_a_host_matches_only_what_the_tenant_may_read() {
    let rows = "time,temperature\n2026-03-02T08:00:00Z,4\n";
    let data = folder_with(&[("ours.csv", rows), ("theirs.csv", rows)]);
    let host = Server::with(&["--substrate-dir", data.path().to_str().unwrap()]);
    let created = host.run(["tenant", "create", "lab", "--substrate-files", "ours.csv"]);
    assert_eq!(created.code, 0, "{}", created.stderr);
    let file = host.file("inquiry.yaml", "tenant: lab\ninstruments: [{ type: thermal, source: '*.csv' }]");
    let ended = host.run(["submit", file.to_str().unwrap(), "--no-file", "--watch", "--output", "json"]);
    let document = ended.json();
    let instruments = document["finding"]["instruments"].as_array().unwrap_or_else(|| panic!("{document:#}"));
    assert_eq!(instruments.iter().map(|one| &one["instrument"]).collect::<Vec<_>>(), ["ours"]);
}

/// A host that may read this folder, and the id of its watch of `source`.
fn watch_of(data: &tempfile::TempDir, source: &str) -> (Server, String) {
    let host = Server::with(&["--substrate-dir", data.path().to_str().unwrap()]);
    succeeded(host.run(["tenant", "set", "default", "--substrate-files", "."]));
    let manifest = format!(
        "id: fridges
instruments: [{{ type: thermal, source: '{source}', probeInterval: 200ms, parameters: {{ accuracy: 0.3 }} }}]
requirements: [{{ quantity: temperature, unit: Cel, min: 2, max: 8, max_gap: 1h }}]
alarms: {{}}"
    );
    let id = submit(&host, &manifest, &["--no-file"]);
    (host, id)
}

#[test]
fn a_watch_reads_each_new_file_of_its_pattern_and_misses_one_that_has_gone() {
    let rows = |value: f64| format!("time,temperature\n{},{value}\n", jiff::Timestamp::now());
    let data = folder_with(&[("a.csv", &rows(4.5)), ("b.csv", &rows(4.6))]);
    let (host, first) = watch_of(&data, "*.csv");
    std::fs::remove_file(data.path().join("b.csv")).unwrap();
    // The excursion is over before the host adds the file.
    let over =
        format!("{}{},4.5\n", rows(20.0), jiff::Timestamp::now() + jiff::SignedDuration::from_millis(1));
    std::fs::write(data.path().join("c.csv"), over).unwrap();
    let alarm =
        host.until("the alarm of the new file", || fridge::json(&host, "alarm list --all").get(0).cloned());
    assert_eq!(alarm["subject"], "c", "{alarm:#}");
    let second = alarm["inquiry"].as_str().unwrap();
    assert_ne!(second, first);
    let shown = fridge::json(&host, &format!("inquiry show {second}"));
    assert_eq!(shown["step_details"].as_array().unwrap().len(), 3, "{shown:#}");

    // The excursion counts, and the next file does not make the watch forget it.
    let subjects = |id: &str| {
        let finding = fridge::json(&host, &format!("inquiry show {id}"))["interim"]["finding"].take();
        Some((
            finding["requirements"][0]["subjects"].as_array()?.len(),
            finding["verdict"].as_str()?.to_owned(),
        ))
    };
    host.until("the verdict", || (subjects(second)? == (3, "FALSIFIED".to_owned())).then_some(()));
    std::fs::write(data.path().join("d.csv"), rows(4.8)).unwrap();
    let third = host.until("the next edit", || {
        Some(fridge::json(&host, &format!("inquiry show {second}"))["successor"].as_str()?.to_owned())
    });
    assert_eq!(host.until("its verdict", || subjects(&third)), (4, "FALSIFIED".to_owned()));

    // The new file sorts first, and would get the id of the old one.
    std::fs::write(data.path().join("a.CSV"), rows(4.7)).unwrap();
    host.until("the refusal", || {
        host.log().contains("it would take the id of the instrument `a`").then_some(())
    });
}

#[test]
fn the_final_finding_has_a_last_row_without_a_line_ending() {
    let data = folder_with(&[("a.csv", "time,temperature\n2026-03-02T08:00:00Z,4.5\n")]);
    let (host, id) = watch_of(&data, "a.csv");
    let rows = format!("time,temperature\n2026-03-02T08:00:00Z,4.5\n{},20.5", jiff::Timestamp::now());
    std::fs::write(data.path().join("a.csv"), rows).unwrap();
    succeeded(host.run(["inquiry", "cancel", &id]));
    let verdict = host.until("the end", || {
        let inquiry = fridge::document(&host, &format!("/v1/inquiries/{id}"));
        (inquiry["status"] != "running").then(|| inquiry["verdict"].clone())
    });
    assert_eq!(verdict, "FALSIFIED");
}

#[test]
fn a_period_with_an_offset_needs_the_zone_of_its_file() {
    let rows = "time,temperature\n2026-03-02 07:00,20\n2026-03-02 08:00,4.5\n2026-03-02 09:00,4.6\n";
    let folder = folder_with(&[("a.csv", rows)]);
    let run = |parameters: &str, from: &str| {
        let manifest = format!(
            "instruments: [{{ type: thermal, source: {{ type: file, path: a.csv, parameters: {parameters} }}, parameters: {{ accuracy: 0.3 }} }}]
requirements: [{{ quantity: temperature, unit: Cel, min: 2, max: 8, from: '2026-03-02T{from}' }}]"
        );
        run_manifest(folder.path(), &manifest, &[]).json()
    };
    let refused = run("{}", "07:00:00-01:00");
    assert_eq!(refused["finding"]["verdict"], "INCONCLUSIVE");
    assert!(refused["steps"][0]["message"].as_str().unwrap().contains("add `time_zone`"), "{refused:#}");
    assert_eq!(run("{ time_zone: '-01:00' }", "07:00:00-01:00")["finding"]["verdict"], "FALSIFIED");
    assert_eq!(run("{}", "08:00:00Z")["finding"]["verdict"], "VERIFIED");
}

#[test]
fn submit_refuses_a_match_that_it_cannot_send() {
    let rows = "time,temperature\n2026-03-02T08:00:00Z,4.5\n";
    let elsewhere = folder_with(&[("hot.csv", rows)]);
    let manifest = "name: A\ninstruments: [{ type: thermal, source: \"*.csv\" }]\n";
    let folder = folder_with(&[("a.csv", rows), ("inquiry.yaml", manifest)]);
    std::os::unix::fs::symlink(elsewhere.path().join("hot.csv"), folder.path().join("hot.csv")).unwrap();
    // The refusal comes before any request, so this socket needs no server.
    let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let server = format!("http://{}", socket.local_addr().unwrap());
    let manifest = folder.path().join("inquiry.yaml");
    let ended = inquisitor_tests::run(["submit", manifest.to_str().unwrap(), "--server", &server]);
    assert!(ended.code != 0 && ended.stderr.contains("a pattern matches hot.csv"), "{}", ended.stderr);
}

#[test]
fn thermal_does_not_take_every_sensor_of_a_long_file_for_a_temperature() {
    let rows = "entity_id,state,time\nfridge,4.5,2026-03-02T08:00:00Z\nbattery,97.5,2026-03-02T08:01:00Z\n";
    let manifest = "name: A\ninstruments: [{ type: thermal, source: a.csv }]\n";
    let folder = folder_with(&[("a.csv", rows), ("inquiry.yaml", manifest)]);
    let ended = run(["run", folder.path().join("inquiry.yaml").to_str().unwrap()]);
    assert!(
        ended.code != 0 && ended.stderr.contains("choose a `sensor`"),
        "{}{}",
        ended.stdout,
        ended.stderr
    );
}
