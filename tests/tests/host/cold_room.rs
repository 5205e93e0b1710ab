//! The example `cold-room`, declared in a host's manifest folder. It observes again and again, and ends when it is
//! cancelled. It starts again as long as its file exists, and ends for good when the file is removed.

use inquisitor_tests::server::{LONG_WALL, Server};
use inquisitor_tests::{repository, test_component};
use serde_json::{Value, json};

/// The example's inquiries in this state, newest first.
fn inquiries(server: &Server, state: &str) -> Vec<String> {
    let listed = server.run(["inquiry", "list", "--state", state, "--manifest", "cold-room", "-o", "json"]);
    assert_eq!(listed.code, 0, "{}", listed.stderr);
    listed.json().as_array().unwrap().iter().map(|item| item["id"].as_str().unwrap().to_owned()).collect()
}

/// The finding of an inquiry, if it has one.
fn finding(server: &Server, id: &str) -> Option<Value> {
    let found = server.run(["inquiry", "findings", id, "-o", "json"]);
    (found.code == 0).then(|| found.json())
}

#[test]
fn a_declared_cold_room_is_observed_until_its_file_is_gone() {
    let declared = tempfile::tempdir().unwrap();
    let file = declared.path().join("cold-room.yaml");
    std::fs::copy(repository().join("examples/cold-room/inquiry.yaml"), &file).unwrap();
    let server = Server::with(&["--manifest-dir", declared.path().to_str().unwrap()]);

    let id = server.until("the declared inquiry", || inquiries(&server, "running").pop());
    let interim = server.until("an interim finding", || finding(&server, &id));
    assert_eq!(interim["interim"], true, "{interim}");
    let both = server.until("estimates of both quantities", || {
        let found = finding(&server, &id)?;
        let estimates = found["finding"]["estimates"].as_array()?;
        (estimates.len() == 2).then(|| found["finding"].clone())
    });
    assert_eq!(both["verdict"], "VERIFIED", "{both}");

    // It concludes with the data that it has, and writes its report and chart.
    assert_eq!(server.run(["inquiry", "cancel", &id]).code, 0);
    server.until("its conclusion", || inquiries(&server, "concluded").contains(&id).then_some(()));
    assert_eq!(finding(&server, &id).unwrap()["interim"], false);
    let artifacts = server.run(["inquiry", "artifacts", &id]).stdout;
    assert!(
        artifacts.contains("executive_summary.md") && artifacts.contains("time_series.svg"),
        "{artifacts}"
    );

    // A declared inquiry starts again after a cancellation, and ends only when its file is removed.
    let again = server.until("another one for the file", || inquiries(&server, "running").pop());
    assert_ne!(again, id);
    std::fs::remove_file(&file).unwrap();
    server.until("the end of the second", || inquiries(&server, "concluded").contains(&again).then_some(()));
    assert_eq!(inquiries(&server, "running"), Vec::<String>::new());
}

#[test]
#[ignore = "slow: runs the example in real time"]
fn a_warm_room_opens_an_alarm_whose_acknowledgement_is_in_the_report_of_the_day() {
    let declared = tempfile::tempdir().unwrap();
    let example = std::fs::read_to_string(repository().join("examples/cold-room/inquiry.yaml")).unwrap();
    let declare = |baseline: &str| {
        let text = example.replace("baseline: 5,", baseline).replace("format: pdf", "format: markdown");
        std::fs::write(declared.path().join(".new"), text).unwrap();
        std::fs::rename(declared.path().join(".new"), declared.path().join("cold-room.yaml")).unwrap();
    };
    declare("baseline: 11,");
    let server = Server::with(&["--manifest-dir", declared.path().to_str().unwrap()]);
    let alarms = || server.run(["alarm", "list", "--all", "-o", "json"]).json();
    let alarm = server.until("the alarm", || alarms().get(0).cloned());
    let warm = inquiries(&server, "running").remove(0);
    assert_eq!(server.run(["alarm", "ack", &alarm["id"].to_string(), "--reason", "Door left open"]).code, 0);

    // The edited file takes over, and its readings close the alarm.
    declare("baseline: 5,");
    server.until("the return", || alarms()[0]["closing_value"].as_f64());
    let cold = inquiries(&server, "running").remove(0);
    assert_eq!(server.run(["inquiry", "show", &cold, "-o", "json"]).json()["predecessor"]["id"], warm);
    let report = server.until("a report with the acknowledgement", || {
        let path = format!("/v1/inquiries/{cold}/periods/current/artifacts/compliance_report.md");
        String::from_utf8(server.ask("GET", &path, b"")?).ok().filter(|text| text.contains("Door left open"))
    });
    assert!(report.contains("above 8 °C"), "{report}");
}

#[test]
fn an_instrument_that_does_not_answer_keeps_no_other_from_its_rounds() {
    let server = Server::with(&["--plugin", test_component("hostile").to_str().unwrap()]);
    let mut manifest = json!({
        "version": "1.0", "id": "pair", "name": "A pair", "metadata": { "author": "Tests" },
        "protocol": { "type": "parallel", "phases": ["execution"] },
        "instruments": [
            { "type": "echo", "id": "good", "probeInterval": "200ms" },
            { "type": "hostile", "id": "silent", "probeInterval": "200ms", "parameters": {} },
        ],
        "limits": { "wall": LONG_WALL },
    });
    let step = |instrument: &str, parameters: Value| json!({ "name": instrument, "type": "measurement", "instrument": instrument, "parameters": parameters });
    let steps = [
        step("good", json!({ "message": "x" })),
        step("silent", json!({ "behaviour": "sleep", "count": 600_000 })),
    ];
    manifest["protocol"]["phases"] = json!([{ "name": "execution", "steps": steps }]);
    let answer = server.ask("POST", "/v1/inquiries", manifest.to_string().as_bytes()).unwrap();
    let id = serde_json::from_slice::<Value>(&answer).unwrap()["id"].as_str().unwrap().to_owned();
    let rounds = server.until("three rounds of the good one", || {
        let shown = server.ask("GET", &format!("/v1/inquiries/{id}"), b"")?;
        let shown: Value = serde_json::from_slice(&shown).ok()?;
        let round = |step: usize| shown["step_details"][step]["round"].as_u64();
        (round(0)? >= 3).then_some((round(0)?, shown["step_details"][1]["outcome"].clone()))
    });
    assert_eq!(rounds.1, "running", "the other one has not ended its first");
}

#[test]
fn a_self_test_that_does_not_end_keeps_no_other_instrument_from_its_rounds() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = silent.local_addr().unwrap().to_string();
    let server = Server::start();
    assert_eq!(server.run(["tenant", "set", "default", "--allow-tcp", &address]).code, 0);
    let queries = json!([{ "ask": "READ?", "quantity": "voltage", "unit": "V" }]);
    let meter = json!({ "address": address, "timeout": 600, "queries": queries });
    let manifest = json!({
        "version": "1.0", "id": "pair", "name": "A pair", "metadata": { "author": "Tests" },
        "protocol": { "type": "parallel", "phases": ["initialization", "execution"] },
        "instruments": [
            { "type": "scpi", "id": "silent", "probeInterval": "200ms", "parameters": meter },
            { "type": "thermal-probe", "id": "good", "probeInterval": "200ms" },
        ],
        "capabilities": { "tcp": [address] }, "limits": { "wall": LONG_WALL },
    });
    let answer = server.ask("POST", "/v1/inquiries", manifest.to_string().as_bytes()).unwrap();
    let id = serde_json::from_slice::<Value>(&answer).unwrap()["id"].as_str().unwrap().to_owned();
    let steps = server.until("three rounds of the good one", || {
        let shown: Value =
            serde_json::from_slice(&server.ask("GET", &format!("/v1/inquiries/{id}"), b"")?).ok()?;
        let steps = shown["step_details"].as_array()?;
        steps.iter().any(|step| step["round"].as_u64() >= Some(3)).then(|| steps.clone())
    });
    assert_eq!(steps[0]["outcome"], "running", "{steps:#?}");
}
