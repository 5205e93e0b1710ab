//! Long histories, and what a damaged chunk does to them.

use std::path::PathBuf;

use inquisitor_tests::history::{INTERVAL, import, noise, remote_read, request, site};
use inquisitor_tests::server::Server;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::fridge::{FRIDGE, entries, fill_history, json, read, submit, succeeded};
use crate::periods::{daily, periods};
use crate::series::{column, text};

/// 2025-01-01T00:00:00Z.
const START: Timestamp = Timestamp::constant(1_735_689_600, 0);
/// This many noisy readings are too large for a row, so their chunk is a blob.
const MANY: i32 = 6000;

/// Flips a bit in the only chunk that is a blob. Returns its file and its sound bytes.
fn damage_the_chunk(server: &Server) -> (PathBuf, Vec<u8>) {
    let (file, sound) = server.until("a chunk", || {
        let folders = std::fs::read_dir(server.folder().join("data/blobs")).ok()?.flatten();
        let files = folders.filter_map(|folder| std::fs::read_dir(folder.path()).ok()).flatten().flatten();
        // A file has another name while the host writes it.
        let files =
            files.filter(|file| file.file_name().as_encoded_bytes().iter().all(u8::is_ascii_hexdigit));
        let mut contents = files.filter_map(|file| Some((file.path(), std::fs::read(file.path()).ok()?)));
        contents.find(|(_, bytes)| bytes.starts_with(b"inq9"))
    });
    let mut damaged = sound.clone();
    damaged[sound.len() / 2] ^= 1;
    std::fs::write(&file, damaged).unwrap();
    (file, sound)
}

fn decisions(finding: &Value) -> Value {
    let subjects = finding["requirements"][0]["subjects"].as_array().unwrap();
    let imported = subjects.iter().filter(|one| one["subject"].as_str().unwrap().ends_with("(imported)"));
    imported.map(|one| one["decision"].clone()).collect()
}

#[test]
fn a_watch_takes_an_import_before_its_first_finding() {
    let server = Server::start();
    // The first finding waits for the first round, and that waits for a device that never answers.
    let device = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = device.local_addr().unwrap().to_string();
    succeeded(server.run(["tenant", "set", "default", "--allow-http", &address]));
    let values = json!([{ "value": "/t", "quantity": "temperature", "unit": "Cel", "accuracy": 0.3 }]);
    let parameters = json!({ "url": format!("http://{address}/"), "values": values });
    let manifest = json!({
        "id": "site",
        "instruments": [{ "id": "shelf", "type": "json", "probeInterval": "5min", "parameters": parameters }],
        "requirements": site(1)["requirements"],
        "capabilities": { "http": [address] },
    });
    let file =
        server.file("old.csv", "Time,Temperature (°C)\n2026-03-02T08:00:00Z,4.5\n2026-03-02T08:10:00Z,5.5\n");
    submit(&server, &manifest.to_string(), &[]);
    let imported = succeeded(server.run(["import", "site", file.to_str().unwrap(), "--accuracy", "0.3"]));
    assert!(imported.stdout.starts_with("imported 2 readings into shelf"), "{}", imported.stdout);
    assert_eq!(column(&text(&server, "/v1/inquiries/site/readings?format=csv"), "value"), ["4.5", "5.5"]);
}

#[test]
fn a_range_that_does_not_fit_into_memory_is_judged_one_sensor_at_a_time() {
    const READINGS: i32 = 35_000;
    // The instruments get half of this, which is the room for 131,072 readings.
    let server = Server::with(&["--max-memory", "128MiB"]);
    submit(&server, &site(5).to_string(), &[]);
    import(&server, 4, START, noise(4).take(MANY as usize));
    damage_the_chunk(&server);
    for (sensor, last) in [5.0, 12.5, 5.0, 5.0].into_iter().enumerate() {
        let values = Vec::from_iter(noise(sensor).take(READINGS as usize - 1).chain([last]));
        // So small a host takes no large request.
        for (number, part) in (0..).zip(values.chunks(MANY as usize)) {
            import(&server, sensor, START + INTERVAL * MANY * number, part.iter().copied());
        }
    }
    let path = format!("/v1/inquiries/site/periods/{START}..{}", START + INTERVAL * READINGS);
    let range = request(&server, "GET", &path, b"").json();
    assert_eq!(range["readings"], 4 * READINGS, "{range}");
    let finding = &range["finding"];
    assert_eq!(
        decisions(finding),
        json!(["conforms", "does not conform", "conforms", "conforms", "undecided"])
    );
    assert_eq!(finding["undetermined"][0]["reason_detail"]["code"], "judged_apart");
    assert_eq!(finding["losses"][0]["instrument"], "s4 (imported)");
}

#[test]
fn a_damaged_import_is_a_loss_of_its_sensor_and_no_export_hides_it() {
    let server = Server::start();
    submit(&server, &site(2).to_string(), &[]);
    import(&server, 0, START, noise(0).take(MANY as usize));
    damage_the_chunk(&server);
    import(&server, 1, START, [5.0; 12]);

    let hour = "2025-01-01..2025-01-01T01:00";
    let finding = &json(&server, &format!("period show site {hour}"))["finding"];
    assert_eq!(decisions(finding), json!(["undecided", "conforms"]));
    let [loss] = finding["losses"].as_array().unwrap().as_slice() else { panic!("{finding:#}") };
    assert_eq!([&loss["instrument"], &loss["why_detail"]["code"]], ["s0 (imported)", "damaged"]);
    let periods = "/v1/inquiries/site/periods";
    assert!(
        text(&server, &format!("{periods}/{hour}/artifacts/compliance_report.html"))
            .contains("damaged or missing")
    );
    assert!(
        text(&server, &format!("/inquiries/site/chart.json?quantity=temperature&period={hour}"))
            .contains("\"readings\":12")
    );

    let exports = [
        format!("{periods}/{hour}/readings"),
        format!("{periods}/{hour}/readings.parquet"),
        "/v1/inquiries/site/readings?format=csv".to_owned(),
    ];
    for answer in exports.iter().map(|path| request(&server, "GET", path, b"")).chain([remote_read(&server)])
    {
        let detail = answer.json()["detail"].to_string();
        assert!(
            detail.contains("`s0` from 2025-01-01T00:00:00Z to 2025-01-21T19:55:00Z are damaged"),
            "{detail}"
        );
    }
    assert_eq!(column(&text(&server, &format!("{periods}/{hour}@s1/readings")), "value").len(), 12);

    import(&server, 0, START + SignedDuration::from_mins(1), [12.0]);
    assert_eq!(json(&server, &format!("period show site {hour}"))["verdict"], "FALSIFIED");
}

/// Damages an archived chunk of a running watch, lets the watch end, and mends the chunk.
fn outlives_the_end_of_its_watch(more: &str) -> Server {
    let server = Server::start();
    submit(&server, &format!("{FRIDGE}alarms: {{}}\nexecution: {{ history: 16 }}\n{more}"), &[]);
    let first = Timestamp::now();
    let row = |(number, value)| json!({ "time": first + SignedDuration::from_nanos(i64::from(number)), "temperature": value });
    let rows = Value::from_iter((0..MANY).zip(noise(1)).map(row));
    assert!(request(&server, "POST", "/v1/inquiries/fridge/rows", rows.to_string().as_bytes()).is_good());
    fill_history(&server, "fridge", &json!({ "temperature": 7 }));
    let verdict = || json(&server, "period show fridge 1h..")["verdict"].clone();
    assert_eq!(verdict(), "VERIFIED");

    // The chunk's file is there shortly before its batch is committed.
    let has_readings = |batch: &Value| batch["commitments"].as_array().is_some_and(|all| !all.is_empty());
    server.until("a batch", || entries(&server, "rounds-recorded").into_iter().find(has_readings));
    let (file, sound) = damage_the_chunk(&server);
    assert_eq!(verdict(), "INCONCLUSIVE");
    read(&server, "fridge", 12.0);
    server.until("the alarm", || {
        (json(&server, "alarm list --inquiry fridge")[0]["peak"] == 12.0).then_some(())
    });
    succeeded(server.run(["inquiry", "cancel", "fridge"]));
    server.until("the end", || (json(&server, "inquiry show fridge")["state"] != "running").then_some(()));
    assert_eq!(verdict(), "FALSIFIED");

    std::fs::write(file, sound).unwrap();
    let values = column(&text(&server, "/v1/inquiries/fridge/periods/1h../readings"), "value");
    assert_eq!(values.iter().filter(|value| value.parse::<f64>().unwrap() <= 6.0).count(), MANY as usize);
    server
}

#[test]
fn a_damaged_chunk_is_not_merged_away() {
    let server = outlives_the_end_of_its_watch("");
    assert_eq!(entries(&server, "series-sealed").len(), 1);
}

#[test]
fn a_period_closes_with_a_loss_and_keeps_its_damaged_chunk() {
    let server = outlives_the_end_of_its_watch(&daily());
    let name = periods(&server, "fridge", 1)[0]["name"].as_str().unwrap().to_owned();
    let period = json(&server, &format!("period show fridge {name}"));
    assert_eq!(period["finding"]["losses"][0]["why_detail"]["code"], "damaged");
    assert!(period["late_readings"].as_i64().unwrap() >= i64::from(MANY), "{}", period["late_readings"]);
}
