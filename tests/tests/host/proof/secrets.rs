//! Passwords that are written in a manifest, and what else a bundle keeps from outsiders.

use std::io::Write as _;

use inquisitor_tests::fixture;
use inquisitor_tests::history::request;
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use serde_json::{Value, json};

use super::bundles::concluded;
use super::members::Members;
use super::support::{assert_agrees, assert_gap, bundle_of, export, text, verify};
use crate::devices::{device, hear};
use crate::fridge::{document, json, submit, succeeded};

const PASSWORD: &str = "device-pass-7731";
const COOKIE: &str = "session-9912";
const WIFI_KEY: &str = "wifi-key-5521";

/// A device that has more to say than its temperature.
fn talkative() -> String {
    device(|stream| {
        hear(stream)?;
        let body = json!({ "t": 5.0, "psk": WIFI_KEY }).to_string();
        let length = body.len();
        write!(
            stream,
            "HTTP/1.1 200 OK\r\nSet-Cookie: sid={COOKIE}\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}"
        )
    })
}

fn manifest(address: &str, password: Option<&str>) -> Value {
    let values = json!([{ "value": "/t", "quantity": "temperature", "unit": "Cel" }]);
    let grant =
        password.map_or(json!(address), |word| json!({ "to": address, "user": "ada", "password": word }));
    let parameters = json!({ "url": format!("http://{address}/"), "values": values });
    json!({ "id": "plug", "instruments": [{ "type": "json", "parameters": parameters, "capabilities": { "http": [grant] } }] })
}

fn stored_manifest(server: &Server, id: &str) -> String {
    String::from_utf8(server.ask("GET", &format!("/v1/inquiries/{id}/manifest"), b"").unwrap()).unwrap()
}

fn violations(server: &Server, manifest: &str) -> String {
    request(server, "POST", "/v1/inquiries/validate", manifest.as_bytes()).json()["violations"].to_string()
}

#[test]
fn a_bundle_has_no_password_or_cookie_and_answers_from_behind_a_login_only_on_request() {
    let folder = tempfile::tempdir().unwrap();
    let address = talkative();
    for (password, options, has_answer) in
        [(None, &[][..], true), (Some(PASSWORD), &["--whole-answers"], true), (Some(PASSWORD), &[], false)]
    {
        let (bundle, _) = bundle_of(folder.path(), &manifest(&address, password).to_string(), options);
        let mut members = Members::read(&bundle);
        assert!(!members.hold(PASSWORD) && !members.hold(COOKIE));
        assert_eq!(members.hold(WIFI_KEY), has_answer);
        if has_answer {
            assert_agrees(&bundle);
            // A signer gains nothing by calling a record masked.
            let record = members.find("steps/", "tape");
            members.0.insert("masked.txt".to_owned(), record.into());
            assert_eq!(members.verified_anew()["outcome"], "differs");
        } else {
            assert_gap(
                &bundle,
                "No replay of 1 attempt, because the device's answers came from behind a login",
            );
        }
    }
}

#[test]
fn a_password_that_is_short_or_an_ordinary_word_changes_no_reading() {
    let folder = tempfile::tempdir().unwrap();
    let address = talkative();
    for password in ["e", "temp"] {
        let manifest = manifest(&address, Some(password)).to_string();
        let (bundle, run) = bundle_of(folder.path(), &manifest, &["--whole-answers"]);
        assert_eq!(run["finding"]["verdict"], "MEASURED", "{run:#}");
        assert!(assert_agrees(&bundle)["readings"].to_string().contains("temperature 5"));
    }
}

#[test]
fn a_bundle_has_the_rows_that_were_read_and_not_the_database() {
    let folder = tempfile::tempdir().unwrap();
    let database = rusqlite::Connection::open(folder.path().join("plant.db")).unwrap();
    let tables = "CREATE TABLE levels (level REAL); INSERT INTO levels VALUES (2), (4);
        CREATE TABLE staff (name TEXT); INSERT INTO staff VALUES ('Lovelace');";
    database.execute_batch(tables).unwrap();
    let source =
        json!({ "type": "file", "path": "plant.db", "parameters": { "query": "SELECT level FROM levels" } });
    let table = json!({ "type": "table", "source": source, "parameters": { "value": "level", "unit": "m" } });
    let manifest = json!({ "instruments": [table] }).to_string();
    let (bundle, _) = bundle_of(folder.path(), &manifest, &[]);
    assert!(!Members::read(&bundle).hold("Lovelace"));
    assert!(assert_agrees(&bundle)["inputs"].to_string().contains("plant.db, NOT CHECKED"));

    let server = Server::start();
    std::fs::copy(folder.path().join("plant.db"), server.folder().join("plant.db")).unwrap();
    let id = submit(&server, &manifest, &[]);
    concluded(&server, &id);
    let bundle = export(&server, &id, &[]);
    assert!(!Members::read(&bundle).hold("Lovelace"));
    assert_gap(&bundle, "A bundle lacks a database");
}

#[test]
fn a_manifest_with_a_password_stays_the_same_manifest_and_the_password_stays_with_its_server() {
    let [address, other] = [talkative(), talkative()];
    let folder = tempfile::tempdir().unwrap();
    let options = ["--manifest-dir", text(folder.path())];
    let server = Server::with(&options);
    succeeded(server.run(["tenant", "set", "default", "--allow-http", &address, "--allow-http", &other]));
    let send = |password: &str| {
        let headers = [("X-Inquisitor-Key", API_KEY), ("Idempotency-Key", "once")];
        let body = manifest(&address, Some(password)).to_string();
        let request =
            Request { method: "POST", path: "/v1/inquiries", headers: &headers, body: body.as_bytes() };
        ask(server.url().trim_start_matches("http://"), &request, PATIENCE).unwrap()
    };
    let id = send(PASSWORD).json()["id"].as_str().unwrap().to_owned();
    assert_eq!(send(PASSWORD).json()["id"], id);
    assert!(!send("another password").is_good());
    concluded(&server, &id);

    let stored = stored_manifest(&server, &id);
    assert!(stored.contains("${SAVED_") && !stored.contains(PASSWORD), "{stored}");
    assert_eq!(violations(&server, &stored), "[]");
    assert!(violations(&server, &stored.replace(&address, &other)).contains("was not typed for"));

    // A plugin that gets a secret could send it to every server that the whole manifest is granted.
    let with_token = manifest(&address, None).to_string().replace("/\",", "/?token=hunter22\",");
    let mut widened: Value =
        serde_json::from_str(&stored_manifest(&server, &server.submit_and_finish(&with_token))).unwrap();
    assert_eq!(violations(&server, &widened.to_string()), "[]");
    widened["capabilities"] = json!({ "http": [other] });
    assert!(violations(&server, &widened.to_string()).contains("was not typed for"));

    let auditor = json(&server, "key create reader --role auditor --tenant default")["secret"].take();
    let auditor = auditor.as_str().unwrap();
    assert!(!Members::read(&export(&server, &id, &["--key", auditor])).hold(WIFI_KEY));
    let file = server.folder().join("out");
    for command in [format!("export {id} -o"), format!("plugin capture {id} --round 0 --out")] {
        let refused =
            server.run(command.split(' ').chain([text(&file), "--whole-answers", "--key", auditor]));
        assert!(refused.stderr.contains("auditor") && !file.exists(), "{}", refused.stderr);
    }

    // A declared file runs once, also across a restart with another key of the ledger.
    let mut declared = manifest(&other, Some(PASSWORD));
    declared["id"] = json!("declared");
    std::fs::write(folder.path().join("plug.yaml"), declared.to_string()).unwrap();
    let finished = |server: &Server| {
        server.until("the end of the declared inquiry", || {
            let file = request(server, "GET", "/v1/manifests/plug.yaml", b"").json();
            (file["state"] == "ended").then_some(file)
        })
    };
    let before = finished(&server);
    assert_ne!(before["digest"], inquisitor_manifest::digest(declared.to_string().as_bytes()));
    let data = server.stop("TERM");
    let key = data.path().join("other.key");
    std::fs::write(&key, inquisitor_ledger::Signer::key_text(&[9; 32])).unwrap();
    let server = Server::on(data, &[&options[..], &["--ledger-key-file", text(&key)]].concat());
    let after = finished(&server);
    assert_eq!([&after["inquiry"], &after["digest"]], [&before["inquiry"], &before["digest"]]);
}

#[test]
fn a_password_in_a_stored_manifest_is_masked_and_an_edit_keeps_it() {
    let folder = tempfile::tempdir().unwrap();
    let archive = std::fs::File::open(fixture("formats/format-12.tar.zst")).unwrap();
    tar::Archive::new(zstd::Decoder::new(archive).unwrap()).unpack(folder.path()).unwrap();
    let expected: Value =
        serde_json::from_slice(&std::fs::read(folder.path().join("expected.json")).unwrap()).unwrap();
    let server = Server::on(folder, &["--secrets-key", expected["secrets_key"].as_str().unwrap()]);
    let id = document(&server, "/v1/inquiries?tenant=plugs")["items"][0]["id"].as_str().unwrap().to_owned();

    let masked = stored_manifest(&server, &id);
    assert!(masked.contains("user: admin, password: \"${SAVED_") && !masked.contains("made-up"), "{masked}");
    let bundle = export(&server, &id, &["--whole-answers"]);
    assert!(!Members::read(&bundle).hold("made-up"));
    assert_gap(&bundle, "those that were submitted: plan.json, manifest.yaml");
    let verification = verify(&bundle, &[]);
    assert_eq!(verification["subject"]["verdict_now"], verification["subject"]["verdict"]);

    let edited = format!("{masked}tenant: plugs\nname: Edited\n");
    assert_eq!(violations(&server, &edited), "[]");
    let elsewhere = edited.replace("to: \"127.0.0.1", "to: \"localhost");
    assert!(violations(&server, &elsewhere).contains("was not typed for"));
}
