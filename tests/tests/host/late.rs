//! Rows that come late or twice, and the history of an earlier system.

use inquisitor_tests::server::Server;
use jiff::{SignedDuration, Timestamp};
use serde_json::json;

use crate::fridge::{FRIDGE, entries, json, push, read, submit, succeeded};
use crate::periods::{periods, shortly_before_midnight};
use crate::series::{column, text};

#[test]
fn a_repeated_push_counts_once_in_its_round_in_a_later_one_and_after_an_edit() {
    let server = Server::start();
    submit(&server, FRIDGE, &[]);
    let row = json!({ "time": Timestamp::now(), "temperature": 4.25 });
    push(&server, "fridge", &row);
    push(&server, "fridge", &row);
    read(&server, "fridge", 5.0);
    push(&server, "fridge", &row);
    read(&server, "fridge", 6.0);
    server.until("three readings", || {
        (json(&server, "inquiry show fridge")["interim"]["finding"]["instruments"][0]["readings"] == 3)
            .then_some(())
    });
    let export = || text(&server, "/v1/inquiries/fridge/readings?format=csv");
    assert_eq!(column(&export(), "value"), ["4.25", "5.0", "6.0"]);
    let page = text(&server, "/v1/inquiries/fridge/readings");
    assert_eq!(page.matches(r#""used""#).count(), 3, "{page}");

    submit(&server, &FRIDGE.replace("max: 8", "max: 9"), &["--replace"]);
    push(&server, "fridge", &row);
    read(&server, "fridge", 7.0);
    let table = text(&server, "/v1/inquiries/fridge/periods/1h../readings");
    assert_eq!(column(&table, "value"), ["4.25", "5.0", "6.0", "7.0"]);
    assert_eq!(column(&export(), "value"), ["4.25", "5.0", "6.0", "7.0"]);
}

#[test]
fn a_closed_period_stays_as_it_is_and_says_that_a_later_row_exists() {
    let reports = tempfile::tempdir().unwrap();
    let (server, id, midnight) = shortly_before_midnight(reports.path().to_str().unwrap());
    server.until("midnight", || (Timestamp::now() > midnight).then_some(()));
    read(&server, &id, 5.0);
    let name = periods(&server, &id, 1)[0]["name"].as_str().unwrap().to_owned();
    let signed = json(&server, &format!("period show {id} {name}"));
    assert_eq!(signed["late_readings"], 0);

    push(&server, &id, &json!({ "time": midnight - SignedDuration::from_millis(1), "temperature": 20 }));
    let shown = server.until("the late reading", || {
        Some(json(&server, &format!("period show {id} {name}"))).filter(|shown| shown["late_readings"] == 1)
    });
    assert_eq!(shown["finding"], signed["finding"]);
    assert!(text(&server, &format!("/inquiries/{id}?period={name}")).contains("1 reading arrived after"));
    let note = server.run(["period", "show", &id, &name]).stderr;
    let command = note.split('`').nth(1).unwrap();
    assert_eq!(server.run(command.split(' ').skip(1)).code, 4, "{note}");
}

#[test]
fn imported_history_is_judged_marked_and_added_once_without_an_alarm() {
    let server = Server::start();
    let calibrated = FRIDGE.replace("type: table,", "type: table, calibration: { offset: 0.5 },");
    submit(&server, &format!("{calibrated}alarms: {{}}\n"), &[]);
    push(&server, "fridge", &json!({ "temperature": 5 }));
    server.until("a finding", || server.ask("GET", "/v1/inquiries/fridge/findings", b""));
    let rows = "Time,Temperature (°C)\n2026-03-02 08:00,4.5\n2026-03-02 08:10,12.5\n2026-03-02 08:20,5.5\n2200-01-01 00:00,5\n";
    let file = server.file("old.csv", rows);
    let import = |options: &str| {
        server.run(["import", "fridge", file.to_str().unwrap()].into_iter().chain(options.split(' ')))
    };

    for (options, asked) in [
        ("--accuracy 0.3", "--time-zone"),
        ("--time-zone UTC", "--accuracy"),
        ("--instrument door", "--instrument shelf"),
    ] {
        let refused = import(options);
        assert!(refused.code == 2 && refused.stderr.contains(asked), "{options}: {}", refused.stderr);
    }
    let options = "--accuracy 0.3 --time-zone Europe/Berlin -o json";
    assert_eq!(succeeded(import(options)).json(), json!({ "added": 3, "repeated": 0, "too_late": 1 }));
    assert_eq!(succeeded(import(options)).json(), json!({ "added": 0, "repeated": 3, "too_late": 1 }));
    assert_eq!(entries(&server, "series-imported")[0]["file"], "old.csv");

    let range = "2026-03-02..2026-03-03";
    let judged = server.run(["period", "show", "fridge", range]);
    assert!(
        judged.code == 4 && judged.stdout.contains("shelf (imported)"),
        "{}{}",
        judged.stdout,
        judged.stderr
    );
    let table = text(&server, &format!("/v1/inquiries/fridge/periods/{range}/readings"));
    assert_eq!(column(&table, "corrected_value"), ["4.5", "12.5", "5.5"]);
    assert_eq!(column(&table, "instrument")[0], "shelf (imported)");
    assert!(column(&table, "time")[0].starts_with("2026-03-02T07:00:00"));
    let chart =
        text(&server, &format!("/inquiries/fridge/chart.json?quantity=temperature&period={range}@shelf"));
    assert!(chart.contains("\"readings\":3"), "{chart}");
    assert_eq!(json(&server, "alarm list --inquiry fridge"), json!([]));
}

#[test]
fn a_range_in_imported_time_is_verified_only_for_the_sensors_with_an_import() {
    let server = Server::start();
    let shelf = FRIDGE.lines().find(|line| line.contains("id: shelf")).unwrap();
    let sensors = ["shelf", "door"].map(|id| {
        shelf.replace("shelf", id).replace("value:", &format!("where: {{ sensor: {id} }}, value:"))
    });
    let manifest = FRIDGE.replace(shelf, &sensors.join("\n")).replace("types: {", "types: { sensor: text,");
    submit(&server, &manifest.replace("min: 2,", "of: each_instrument, min: 2,"), &[]);
    let import = |instrument: &str, values: &[(u32, f64)]| {
        let readings = Vec::from_iter(values.iter().map(
            |(second, value)| json!({ "time": format!("2026-03-02T08:00:{second:02}Z"), "value": value }),
        ));
        let body = json!({
            "instrument": instrument, "file": "old.csv", "quantity": "temperature", "unit": "Cel", "uncertainty": 0.1, "readings": readings
        });
        server.ask("POST", "/v1/inquiries/fridge/imports", body.to_string().as_bytes()).is_some()
    };
    let code = |instrument: &str| {
        let range = format!("2026-03-02T08:00:00Z..2026-03-02T08:00:10Z{instrument}");
        server.run(["period", "show", "fridge", &range]).code
    };
    let good = Vec::from_iter((0..=10).map(|second| (second, 5.0 + f64::from(second) / 10.0)));

    assert!(import("shelf", &good));
    assert_eq!([code("@shelf"), code("")], [0, 3]);
    assert!(!import("shelf", &[(3, 12.0)]), "another reading for the same time");
    assert!(import("door", &good));
    assert_eq!(code(""), 0);
}

#[test]
fn the_report_of_a_range_with_two_edits_has_one_chart_and_its_limits_in_order() {
    let server = Server::start();
    submit(&server, FRIDGE, &[]);
    read(&server, "fridge", 4.0);
    for (max, value) in [("max: 9", 12.0), ("max: 7", 5.0)] {
        submit(&server, &FRIDGE.replace("max: 8", max), &["--replace"]);
        read(&server, "fridge", value);
    }
    let report = text(&server, "/v1/inquiries/fridge/periods/1h../artifacts/compliance_report.html");
    assert_eq!(report.matches("<svg").count(), 1);
    assert!(!report.contains("outside the period"));
    let terms = ["2 to 8", "2 to 9", "2 to 7"]
        .map(|limits| report.rfind(&format!("temperature {limits} °C at shelf</")));
    assert!(terms[0].is_some() && terms.is_sorted(), "{terms:?}");
    assert!(["max 8", "max 9", "max 7"].iter().all(|label| report.contains(label)));
}
