//! A watch, an instrument and a route to a receiver stay themselves, whatever they are called and wherever they stand.

use inquisitor_tests::server::Server;
use serde_json::{Value, json};

use crate::fridge::{FRIDGE, entries, json, push, read, submit, succeeded};
use crate::hook::{Hook, OK, host_that_reaches};
use crate::periods::{daily, periods};
use crate::proof::support::{export, verify};
use crate::series::{column, text};

/// Returns the values in the series of a watch.
fn series(server: &Server, watch: &str) -> Vec<String> {
    column(&text(server, &format!("/v1/inquiries/{watch}/periods/1h../readings")), "value")
}

fn running(server: &Server) -> Vec<Value> {
    json(server, "inquiry list --state running").as_array().unwrap().clone()
}

fn stop(server: &Server, id: &str) {
    succeeded(server.run(["inquiry", "cancel", id]));
    server.until("the end", || running(server).iter().all(|one| one["id"] != id).then_some(()));
}

/// Runs the watch `fridge` for one good reading, and returns the id of that inquiry.
fn stop_after_a_reading(server: &Server, manifest: &str) -> String {
    let id = submit(server, manifest, &[]);
    read(server, &id, 4.5);
    stop(server, &id);
    id
}

#[test]
fn a_watch_whose_file_is_renamed_keeps_its_series_and_its_open_alarm() {
    let declared = tempfile::tempdir().unwrap();
    let file = declared.path().join("fridge.yaml");
    std::fs::write(&file, format!("{FRIDGE}alarms: {{}}\n")).unwrap();
    let server = Server::with(&["--manifest-dir", declared.path().to_str().unwrap()]);
    server.until("the watch", || running(&server).pop());
    read(&server, "fridge", 12.0);
    let alarm = server.until("the alarm", || json(&server, "alarm list").get(0).cloned());

    std::fs::rename(&file, declared.path().join("north.yaml")).unwrap();
    server.until("the new name", || match running(&server).as_slice() {
        [only] if only["origin"]["file"] == "north.yaml" => Some(()),
        _ => None,
    });
    read(&server, "fridge", 12.5);

    assert_eq!(series(&server, "fridge"), ["12.0", "12.5"]);
    let alarms = json(&server, "alarm list --all");
    assert_eq!(alarms.as_array().unwrap().len(), 1, "{alarms:#}");
    assert_eq!(json!([alarms[0]["id"], alarms[0]["until"]]), json!([alarm["id"], null]));
}

#[test]
fn a_watch_that_is_submitted_again_keeps_its_series_and_the_time_between_is_unseen() {
    let server = Server::start();
    let manifest = format!("{FRIDGE}{}", daily());
    let first = submit(&server, &manifest, &[]);
    read(&server, "fridge", 4.5);
    // The submission itself waits for the end.
    succeeded(server.run(["inquiry", "cancel", "fridge"]));
    let second = submit(&server, &manifest, &[]);
    read(&server, "fridge", 5.5);

    assert_eq!(series(&server, "fridge"), ["4.5", "5.5"]);
    let predecessor = json!({ "id": first, "changes": [], "resumed": true });
    assert_eq!(json(&server, "inquiry show fridge")["predecessor"], predecessor);
    assert_eq!(entries(&server, "inquiry-submitted")[1]["resumed"], true);
    assert!(text(&server, "/audit-trail").contains("Resumed the watch"));
    let finding = &json(&server, "period show fridge 1h..")["finding"];
    assert_eq!(finding["verdict"], "INCONCLUSIVE", "{finding:#}");
    assert_eq!(finding["losses"][0]["why_detail"]["code"], "watch_stopped", "{finding:#}");
    assert!(finding["remarks"].to_string().contains("the readings of "), "{finding:#}");
    let chart = text(&server, &format!("/inquiries/{second}/chart.json?quantity=temperature&period=1h.."));
    let chart: Value = serde_json::from_str(&chart).unwrap();
    assert_eq!(chart["gaps"].as_array().unwrap().len(), 1, "{chart:#}");

    stop(&server, &second);
    for period in periods(&server, "fridge", 2) {
        assert_eq!(json!([period["verdict"], period["readings"]]), json!(["VERIFIED", 1]), "{period:#}");
        let bundle = export(&server, &second, &["--period", period["name"].as_str().unwrap()]);
        let proved = verify(&bundle, &[]);
        assert_eq!(proved["outcome"], "agrees", "{proved:#}");
    }

    for id in [&first, &second] {
        succeeded(server.run(["inquiry", "rm", id]));
    }
    submit(&server, &manifest, &[]);
    read(&server, "fridge", 6.5);
    assert_eq!(series(&server, "fridge"), ["6.5"]);
}

#[test]
fn a_sensor_that_is_still_too_warm_after_a_stop_raises_a_new_alarm() {
    let server = Server::start();
    let manifest = format!("{FRIDGE}alarms: {{}}\n");
    for alarms in 1..=2 {
        let id = submit(&server, &manifest, &[]);
        read(&server, "fridge", 12.0);
        server.until("the alarm", || {
            let all = json(&server, "alarm list --all --inquiry fridge");
            (all.as_array()?.len() == alarms && all[0]["until"].is_null()).then_some(())
        });
        stop(&server, &id);
    }
}

#[test]
fn a_stop_hides_neither_its_time_nor_the_warm_rows_that_a_gateway_has_kept() {
    let server = Server::start();
    let manifest = format!("{FRIDGE}alarms: {{}}\n");
    stop_after_a_reading(&server, &manifest);
    let within_stop = jiff::Timestamp::now();
    submit(&server, &manifest, &[]);

    let finding = &json(&server, &format!("period show fridge 1h..{within_stop}"))["finding"];
    assert_eq!(finding["verdict"], "INCONCLUSIVE", "{finding:#}");
    push(&server, "fridge", &json!({ "time": within_stop, "temperature": 15 }));
    read(&server, "fridge", 5.5);
    let alarm = server.until("the alarm", || json(&server, "alarm list").get(0).cloned());
    assert_eq!(alarm["value"], 15.0);
}

#[test]
fn a_stop_is_no_edit_and_an_earlier_edit_is_not_blamed_for_it() {
    let server = Server::start();
    let manifest = format!("{FRIDGE}alarms: {{}}\n");
    stop_after_a_reading(&server, &manifest);
    submit(&server, &manifest, &[]);
    read(&server, "fridge", 12.0);
    server.until("the alarm", || json(&server, "alarm list").get(0).cloned());
    let edited = submit(&server, &manifest.replace("max: 8", "max: 9"), &["--replace"]);
    read(&server, "fridge", 12.5);
    stop(&server, &edited);

    let id = &json(&server, "alarm list")[0]["id"];
    let alarm = json(&server, &format!("alarm show {id}"));
    assert!(alarm["until"].is_string() && alarm["ended_by_edit"].is_null(), "{alarm:#}");
    let finding = &json(&server, "period show fridge 1h..")["finding"];
    let parts =
        Value::from_iter(finding["requirements"].as_array().unwrap().iter().map(|part| part["id"].clone()));
    assert_eq!(parts, json!(["storage", "storage (before edit 1)"]));
    assert!(finding["remarks"].to_string().contains("edit 1, at"), "{finding:#}");
}

#[test]
fn a_pause_of_one_instrument_does_not_silence_another_with_a_similar_id() {
    let ids = ["a", "a@[x]", "a (imported)"];
    let instruments = ids.map(|id| {
        let parameters =
            json!({ "value": "t", "quantity": "temperature", "accuracy": 0.1, "where": { "probe": id } });
        json!({ "id": id, "type": "table", "probeInterval": "200ms", "parameters": parameters })
    });
    let source = json!({ "type": "push", "parameters": { "types": { "probe": "text", "t": "number" }, "units": { "t": "Cel" } } });
    let manifest = json!({
        "id": "rack", "name": "Rack", "substrate": { "source": source }, "instruments": instruments, "alarms": {},
        "requirements": [{ "id": "storage", "quantity": "temperature", "unit": "Cel", "max": 8, "of": "each_instrument", "max_gap": "1h" }],
    });
    let server = Server::start();
    submit(&server, &manifest.to_string(), &[]);
    succeeded(server.run([
        "pause",
        "add",
        "rack",
        "--for",
        "1h",
        "--instrument",
        "a",
        "--reason",
        "defrosting",
    ]));
    for (id, value) in ids.iter().zip([20, 21, 22]) {
        push(&server, "rack", &json!({ "probe": id, "t": value }));
    }

    let mut alarms = server
        .until("the alarms", || json(&server, "alarm list").as_array().filter(|all| all.len() >= 2).cloned());
    alarms.sort_by_key(|alarm| alarm["value"].to_string());
    let told = Value::from_iter(alarms.iter().map(|alarm| json!([alarm["subject"], alarm["value"]])));
    assert_eq!(told, json!([["a@[x]", 21.0], ["a (imported)", 22.0]]));
}

#[test]
fn an_escalation_is_sent_although_an_earlier_route_has_the_same_url() {
    let hook = Hook::start(OK);
    let server = host_that_reaches(&hook.address);
    let route = |team: &str, after: &str| {
        format!("{{ url: 'http://{}/', headers: {{ X-Team: {team} }}{after} }}", hook.address)
    };
    let routes = [route("day", ""), route("früh", ", after: 1s"), route("day", ", after: 2s")].join(", ");
    submit(&server, &format!("{FRIDGE}alarms: {{ notify: [{routes}] }}"), &[]);
    read(&server, "fridge", 12.0);

    let requests = server.until("three notices", || Some(hook.requests("/")).filter(|all| all.len() >= 3));
    let lines = requests.iter().flat_map(|request| &request.head);
    let mut teams = Vec::from_iter(lines.filter_map(|line| line.strip_prefix("x-team: ")));
    teams.sort_unstable();
    assert_eq!(teams, ["day", "day", "früh"]);
}

#[test]
fn the_row_of_one_probe_costs_another_probe_nothing_and_does_not_stand_in_for_it() {
    let instruments = ["a", "b"].map(|id| {
        json!({ "id": id, "type": "thermal", "probeInterval": "200ms", "parameters": { "sensor": id, "accuracy": 0.1 } })
    });
    let server = Server::start();
    for (watch, sensors, verdict) in [("both", ["a", "b"], "VERIFIED"), ("one", ["a", "a"], "INCONCLUSIVE")] {
        let manifest = json!({
            "id": watch, "substrate": { "source": { "type": "push" } }, "instruments": instruments,
            "requirements": [{ "quantity": "temperature", "unit": "Cel", "max": 8, "of": "each_instrument", "max_gap": "1h" }],
        });
        let id = submit(&server, &manifest.to_string(), &[]);
        for (number, sensor) in sensors.iter().enumerate() {
            push(&server, watch, &json!({ "sensor": sensor, "temperature": 4 + number }));
            server.until("the reading", || (series(&server, watch).len() > number).then_some(()));
        }
        stop(&server, &id);
        let finding = &json(&server, &format!("inquiry show {id}"))["finding"];
        assert_eq!(finding["verdict"], verdict, "{finding:#}");
        let proved = verify(&export(&server, &id, &[]), &[]);
        assert_eq!(proved["outcome"], "agrees", "{proved:#}");
    }
}

#[test]
fn the_column_of_a_new_sensor_is_no_change_of_the_others() {
    let server = Server::start();
    let sensor = |id: &str| json!({ "id": id, "type": "table", "source": { "type": "push" }, "probeInterval": "1s", "parameters": { "value": id } });
    submit(&server, &json!({ "id": "north", "instruments": [sensor("a")] }).to_string(), &[]);
    submit(
        &server,
        &json!({ "id": "north", "instruments": [sensor("a"), sensor("b")] }).to_string(),
        &["--replace"],
    );
    let shown = json(&server, "inquiry show north");
    assert_eq!(shown["predecessor"]["changes"], json!(["instruments.b: added"]));
}
