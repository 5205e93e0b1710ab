//! The readings of a watch outlive its history and its edits.

use inquisitor_tests::server::Server;
use serde_json::{Value, json};

use crate::fridge::{FRIDGE, entries, fill_history, json, read, submit, succeeded};

pub(crate) fn text(server: &Server, path: &str) -> String {
    let body = server.ask("GET", path, b"");
    String::from_utf8(body.unwrap_or_else(|| panic!("{path}; the host's log:\n{}", server.log()))).unwrap()
}

pub(crate) fn column(table: &str, name: &str) -> Vec<String> {
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    let at = reader.headers().unwrap().iter().position(|own| own == name).unwrap();
    reader.records().map(|row| row.unwrap()[at].to_owned()).collect()
}

/// A watch without periods. Its history has dropped the round that brought 4.4 °C, and 7.7 °C came after an edit that added an offset of 0.8 K.
fn recalibrated() -> Server {
    let (server, manifest) = (Server::start(), format!("{FRIDGE}execution: {{ history: 16 }}\n"));
    submit(&server, &manifest, &[]);
    fill_history(&server, "fridge", &json!({ "time": jiff::Timestamp::now(), "temperature": 4.4 }));
    submit(
        &server,
        &manifest.replace("type: table,", "type: table, calibration: { offset: 0.8 },"),
        &["--replace"],
    );
    crate::fridge::push(&server, "fridge", &json!({ "temperature": 7.7 }));
    server.until("the reading", || {
        (json(&server, "inquiry show fridge")["states"][0]["value"] == 8.5).then_some(())
    });
    server
}

#[test]
fn any_range_is_exported_charted_and_judged_under_the_calibration_of_its_time() {
    let server = recalibrated();
    for route in ["readings?format=csv", "periods/1h..@shelf/readings"] {
        let table = text(&server, &format!("/v1/inquiries/fridge/{route}"));
        assert_eq!(
            [column(&table, "value"), column(&table, "corrected_value")],
            [["4.4", "7.7"], ["4.4", "8.5"]],
            "{route}"
        );
        assert_eq!(column(&table, "local_time")[0], column(&table, "time")[0][..19].replace('T', " "));
    }
    let chart: Value =
        serde_json::from_str(&text(&server, "/inquiries/fridge/chart.json?quantity=temperature&period=1h.."))
            .unwrap();
    assert_eq!(chart["readings"], 2);
    assert!(
        text(&server, "/inquiries/fridge?from=1h").contains("periods/1h../artifacts/compliance_report.pdf")
    );

    let file = server.folder().join("hour.pdf");
    let judged = server.run(["report", "fridge", "--instrument", "shelf", "-o", file.to_str().unwrap()]);
    assert!(
        judged.code == 4 && judged.stdout.contains("shelf (before edit 1)"),
        "{}{}",
        judged.stdout,
        judged.stderr
    );
    assert!(std::fs::read(file).unwrap().starts_with(b"%PDF"));
    let edit = json(&server, "inquiry show fridge")["submitted"].as_str().unwrap().to_owned();
    succeeded(server.run(["report", "fridge", "--until", &edit]));
    for (option, value, told) in [
        ("--until", "2020-01-01", "outside the record"),
        ("--instrument", "door", "there were shelf"),
        ("--from", "soon", "is no time"),
    ] {
        assert!(server.run(["report", "fridge", option, value]).stderr.contains(told), "{value}");
    }

    assert_eq!(entries(&server, "series-sealed")[0]["count"], 1);
    succeeded(server.run(["tenant", "set", "default", "--keep-readings", "1s"]));
    // The last reading stays for as long as it is only in the log.
    server.until("the removal", || {
        let values = column(&text(&server, "/v1/inquiries/fridge/periods/1h../readings"), "value");
        values.iter().all(|value| value != "4.4").then_some(())
    });
    assert_eq!(entries(&server, "series-removed")[0]["rule"], "retention: readings 1s");
}

#[test]
fn the_report_of_a_range_gives_each_sensor_a_line_of_its_own_colour_on_request() {
    let server = Server::start();
    let ids = ["a", "b", "c", "d", "e", "f", "g"];
    let instruments = ids.map(|id| {
        let parameters = json!({ "value": id, "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
        json!({ "id": id, "type": "table", "probeInterval": "200ms", "parameters": parameters })
    });
    let manifest = json!({
        "id": "fridge",
        "substrate": { "source": { "type": "push" } },
        "instruments": instruments,
        "requirements": ids.map(|id| {
            json!({ "id": id, "instruments": [id], "quantity": "temperature", "unit": "Cel", "max": 8, "max_gap": "1h" })
        }),
    });
    submit(&server, &manifest.to_string(), &[]);
    crate::fridge::push(&server, "fridge", &Value::from_iter(ids.map(|id| (id, 5.0))));
    let usual = server.until("the readings", || {
        let report = text(&server, "/v1/inquiries/fridge/periods/1h../artifacts/compliance_report.html");
        report.contains("7 of 7 conform").then_some(report)
    });
    assert_eq!(usual.matches("<figure>").count(), 1);

    let file = server.folder().join("all.html");
    succeeded(server.run(["report", "fridge", "--charts", "all", "-o", file.to_str().unwrap()]));
    assert_eq!(std::fs::read_to_string(file).unwrap().matches("<figure>").count(), 2);
}

#[test]
fn the_id_of_a_manifest_asks_which_of_two_inquiries_and_names_none_of_another_tenant() {
    let server = Server::start();
    let waiting = "{ id: fridge, instruments: [{ type: echo }], \
                   protocol: { type: sequential, phases: [{ name: execution, steps: [{ name: say, type: measurement, instrument: echo, wait: 1h }] }] } }";
    let ids = [(); 2].map(|()| submit(&server, waiting, &[]));
    let asked = server.run(["inquiry", "show", "fridge"]).stderr;
    assert!(ids.iter().all(|id| asked.contains(id)), "{asked}");

    succeeded(server.run(["tenant", "create", "other"]));
    let key = succeeded(server.run(["key", "create", "eve", "--role", "admin", "--tenant", "other"])).stdout;
    let refused = inquisitor_tests::server::ended(
        server.client().env("INQUISITOR_KEY", key.trim()).args(["inquiry", "show", "fridge"]),
    );
    assert!(refused.stderr.contains("there is no inquiry fridge"), "{}", refused.stderr);
}

#[test]
fn an_edit_keeps_the_tiles_and_warns_of_a_fridge_without_limits() {
    let (server, manifest) =
        (Server::start(), FRIDGE.replace("max_gap: 1h", "max_gap: 1h, instruments: [shelf]"));
    submit(&server, &manifest, &[]);
    read(&server, "fridge", 12.0);
    let before = json(&server, "inquiry show fridge")["states"].clone();
    let more = manifest.replace("requirements:", "  - { id: door, type: table, probeInterval: 200ms, parameters: { value: temperature, quantity: air } }\nrequirements:");
    let said =
        succeeded(server.run(["submit", "--replace", server.file("more.yaml", &more).to_str().unwrap()]))
            .stderr;
    assert!(said.contains("no requirement covers `door`"), "{said}");
    server
        .until("the same state", || (json(&server, "inquiry show fridge")["states"] == before).then_some(()));
    read(&server, "fridge", 5.0);
    server.until("the warning", || text(&server, "/").contains("No requirement covers it").then_some(()));
}

#[test]
fn a_warm_reading_from_the_future_opens_an_alarm_and_the_day_is_not_verified() {
    let server = Server::start();
    submit(&server, &format!("{FRIDGE}{}", crate::periods::daily()), &[]);
    read(&server, "fridge", 5.0);
    crate::fridge::push(
        &server,
        "fridge",
        &json!({ "time": jiff::Timestamp::now() + jiff::SignedDuration::from_hours(1), "temperature": 15 }),
    );
    server.until("the alarm", || {
        (json(&server, "alarm list --inquiry fridge")[0]["peak"] == 15.0).then_some(())
    });
    server.until("the note", || text(&server, "/").contains("Clock is").then_some(()));
    assert_eq!(
        [server.run(["period", "show", "fridge"]).code, server.run(["report", "fridge"]).code],
        [3, 3]
    );
}
