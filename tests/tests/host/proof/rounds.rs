//! No round of a continuous inquiry is left out unnoticed, and a period outlasts the recordings of its rounds.

use inquisitor_codec::archive::Archive;
use inquisitor_tests::server::Server;

use super::bundles::{concluded, counter};
use super::members::Members;
use super::support::{assert_agrees, export};
use crate::fridge::{FRIDGE, entries, json, push, read, submit, succeeded};
use crate::periods::{daily, periods};

/// An inquiry that has ended after so many attempts.
fn counted(server: &Server, attempts: u64, more: &str) -> String {
    let address = counter();
    succeeded(server.run(["tenant", "set", "default", "--allow-tcp", &address]));
    let id = submit(server, &format!(
        "id: counter\n{more}\ninstruments:\n- {{ type: scpi, probeInterval: 50ms, capabilities: {{ tcp: ['{address}'] }},
    parameters: {{ address: '{address}', error_query: '', queries: [{{ ask: 'READ?', quantity: count, unit: '1' }}] }} }}"
    ), &[]);
    server.until("enough rounds", || {
        json(server, &format!("inquiry show {id}"))["step_details"]
            .as_array()?
            .iter()
            .any(|step| step["attempts"].as_u64() > Some(attempts))
            .then_some(())
    });
    succeeded(server.run(["inquiry", "cancel", &id]));
    concluded(server, &id);
    id
}

#[test]
fn rounds_that_were_removed_are_named() {
    let server = Server::start();
    let mut members =
        Members::read(&export(&server, &counted(&server, 8, "execution: { history: 5000 }"), &[]));
    members.0.retain(|path, _| !path.starts_with("steps/") || path.contains("/round-0-"));
    assert!(members.clone().verified_anew()["differences"].to_string().contains("this round was left out"));
    let entries = Vec::from_iter(
        members.0.keys().filter_map(|path| path.strip_suffix("rounds.jsonl").map(str::to_owned)),
    );
    members.0.retain(|path, _| !entries.iter().any(|entry| path.starts_with(entry)));
    // The blocks of those rounds go too.
    members.0.retain(|path, _| !path.starts_with("readings/") || path == "readings/series");
    assert!(members.verified_anew()["not_proved"].to_string().contains("rounds that were due"));
}

#[test]
fn a_changed_record_of_a_later_round_differs_from_the_ledger() {
    let server = Server::start();
    let bundle = export(&server, &counted(&server, 8, "execution: { history: 5000 }"), &[]);
    assert!(!assert_agrees(&bundle)["not_proved"].to_string().contains("That the ledger recorded"));
    let mut members = Members::read(&bundle);
    let path = members.find("steps/", "continues");
    members.0.get_mut(&path).unwrap().push(b' ');
    assert!(members.verified_anew()["differences"].to_string().contains(&path), "{path}");
}

#[test]
fn the_ledger_commits_to_the_readings_of_a_watch_without_periods_as_they_come() {
    let server = Server::start();
    counted(&server, 40, "execution: { history: 16 }");
    let mut spans = Vec::new();
    for entry in entries(&server, "rounds-recorded") {
        spans.extend(entry["commitments"].as_array().into_iter().flatten().cloned());
    }
    let sealed = &entries(&server, "series-sealed")[0];
    assert!(spans.len() > 2, "{spans:?}");
    assert_eq!((&spans[0][0], &spans[spans.len() - 1][1]), (&sealed["first"], &sealed["last"]));
}

#[test]
fn a_period_rests_on_what_the_ledger_got_while_its_readings_came() {
    let server = Server::start();
    let id = counted(&server, 60, &format!("{}execution: {{ history: 16 }}", daily()));
    let bundle = export(&server, &id, &["--period", periods(&server, &id, 1)[0]["name"].as_str().unwrap()]);
    assert!(
        assert_agrees(&bundle)["not_proved"].to_string().contains("rest on the ledger's commitment alone")
    );

    let mut members = Members::read(&bundle);
    let path = members.find("readings/", "inq9");
    let readings = Archive::decode(&members.0[&path], None).unwrap();
    let hidden = readings.entries().nth(3).unwrap().time;
    members.rewrite(&path, readings.filtered(|time| time != hidden).encode().unwrap());
    assert!(members.verified_anew()["gaps"].to_string().contains("commits to, or with other values"));

    let mut members = Members::read(&bundle);
    let entry = members.find("ledger/", r#""batch":1,"#).replace("json", "");
    members.0.retain(|path, _| !path.starts_with(&entry));
    assert!(
        members.verified_anew()["differences"].to_string().contains("the readings before these was left out")
    );
}

#[test]
fn a_reading_that_came_too_late_for_its_period_is_shown() {
    let server = Server::start();
    let id = submit(&server, &format!("{FRIDGE}{}", daily()), &[]);
    push(&server, &id, &serde_json::json!({ "time": "2020-01-01T00:00:00Z", "temperature": 14.5 }));
    read(&server, &id, 5.0);
    succeeded(server.run(["inquiry", "cancel", &id]));
    let bundle = export(&server, &id, &["--period", periods(&server, &id, 1)[0]["name"].as_str().unwrap()]);
    assert!(
        assert_agrees(&bundle)["changes"].to_string().contains("14.5 °C came with times outside the period")
    );
}
