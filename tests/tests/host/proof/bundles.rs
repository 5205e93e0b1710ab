//! What bundles hold, and what can be replayed from them.

use std::io::{BufRead as _, BufReader, Write as _};
use std::sync::atomic::{AtomicU32, Ordering};

use inquisitor_tests::server::{Server, ended};
use inquisitor_tests::{fixture, inquisitor, repository, run};
use serde_json::json;

use super::members::Members;
use super::support::{assert_agrees, assert_gap, bundle_of, export, text, verify};
use crate::devices::{device, hear};
use crate::fridge::{FRIDGE, json, read, submit, succeeded};
use crate::periods::{daily, periods};

const LOG: &str = "time,temperature\n2026-03-02T10:00:00Z,4.5\n2026-03-02T10:05:00Z,5.5\n";
const OF_FILE: &str = "name: A file
substrate: { source: { type: file, path: log.csv } }
instruments: [{ id: logger, type: thermal, parameters: { accuracy: 0.3 } }]
";

/// Waits for the end of an inquiry.
pub(super) fn concluded(server: &Server, id: &str) {
    server.until("its finding", || {
        (json(server, &format!("inquiry show {id}"))["status"] == "concluded").then_some(())
    });
}

/// A device that answers each query with the next number, except the one for its name.
pub(super) fn counter() -> String {
    let next = AtomicU32::new(1);
    device(move |stream| {
        for query in BufReader::new(stream.try_clone()?).lines() {
            let answer = if query? == "*IDN?" { 0 } else { next.fetch_add(1, Ordering::Relaxed) };
            stream.write_all(format!("{answer}\n").as_bytes())?;
        }
        Ok(())
    })
}

#[test]
fn a_check_of_text_and_workbook_is_verified_after_the_files_are_gone() {
    let folder = tempfile::tempdir().unwrap();
    let (csv, bundle) = (folder.path().join("Kühl raum.csv"), folder.path().join("proof.tar"));
    std::fs::copy(repository().join("examples/loggers/logger-a.csv"), &csv).unwrap();
    let mut check = inquisitor();
    check
        .arg("check")
        .arg(&csv)
        .args("--min 2 --max 8 --accuracy 0.5 --quiet --bundle".split(' '))
        .arg(&bundle);
    succeeded(ended(check.arg("--report").arg(folder.path().join("report.json"))));
    std::fs::remove_file(&csv).unwrap();

    let key = succeeded(run(["ledger", "key", "--local"])).stdout;
    let verification = verify(&bundle, &["--signer", key.trim()]);
    assert!(
        verification["outcome"] == "agrees"
            && verification["proved"].to_string().contains("1 file parsed again")
    );
    assert!(std::fs::read_to_string(folder.path().join("report.json")).unwrap().contains(key.trim()));

    let manifest = json!({
        "name": "A workbook", "substrate": { "source": { "type": "file", "path": fixture("levels.xlsx"), "parameters": { "sheet": "Tank" } } },
        "instruments": [{ "id": "gauge", "type": "table", "parameters": { "value": "level", "unit": "m" } }],
    });
    let verification = assert_agrees(&bundle_of(folder.path(), &manifest.to_string(), &[]).0);
    assert!(verification["proved"].to_string().contains("1 file parsed again"), "{verification:#}");
}

#[test]
fn a_bundle_replaces_only_an_earlier_bundle() {
    let folder = tempfile::tempdir().unwrap();
    let (log, manifest) = (folder.path().join("log.csv"), folder.path().join("inquiry.yaml"));
    std::fs::write(&log, LOG).unwrap();
    for _ in 0..2 {
        bundle_of(folder.path(), OF_FILE, &[]);
    }
    let pipe = folder.path().join("pipe");
    rustix::fs::mkfifoat(rustix::fs::CWD, &pipe, rustix::fs::Mode::RWXU).unwrap();
    for file in [&log, &manifest, &pipe] {
        let refused = run(["run", text(&manifest), "--bundle", text(file)]);
        assert!(refused.code == 1 && refused.stderr.contains("choose another name"), "{}", refused.stderr);
    }
    assert_eq!(std::fs::read_to_string(log).unwrap(), LOG);
}

#[test]
fn a_python_script_sees_the_same_clocks_randomness_and_network_again() {
    let (folder, address) = (tempfile::tempdir().unwrap(), counter());
    let script = format!(
        "import random, socket, time\n\
         def observe(step):\n    \
             meter = socket.create_connection(('localhost', {port}))\n    \
             meter.sendall(b'?\\n')\n    \
             time.sleep(0.01)\n    \
             print('asked')\n    \
             yield 'sum', float(meter.recv(100)) + random.random() + time.time() % 1 + time.monotonic(), '1'\n",
        port = address.split_once(':').unwrap().1
    );
    let grant = address.replace("127.0.0.1", "localhost");
    let instrument = json!({ "id": "script", "type": "python", "capabilities": { "tcp": [grant] }, "parameters": { "script": script } });
    let (bundle, run) =
        bundle_of(folder.path(), &json!({ "name": "Python", "instruments": [instrument] }).to_string(), &[]);
    assert_eq!(run["finding"]["verdict"], "MEASURED", "{run:#}");
    assert_agrees(&bundle);
}

#[test]
fn a_secret_is_in_no_bundle() {
    const SECRET: &str = "correct-horse-battery";
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("PASSWORD"), SECRET).unwrap();
    let bundle = |address: &str| {
        let query = json!({ "ask": "READ? ${PASSWORD}", "quantity": "voltage", "unit": "V" });
        let parameters = json!({ "address": address, "error_query": "", "queries": [query] });
        let instrument = json!({ "id": "meter", "type": "scpi", "capabilities": { "tcp": [address] }, "parameters": parameters });
        let manifest = json!({ "name": "A secret", "instruments": [instrument] }).to_string();
        let (bundle, _) = bundle_of(
            folder.path(),
            &manifest,
            &["--whole-answers", "--allow-secret", "PASSWORD", "--secret-dir", text(folder.path())],
        );
        assert!(!Members::read(&bundle).hold(SECRET));
        bundle
    };
    let verification = assert_agrees(&bundle(&counter()));
    assert_eq!(verification["subject"]["verdict"], "MEASURED", "a placeholder will do");

    let parrot = device(|stream| {
        while hear(stream)? > 0 {
            stream.write_all(format!("1.5,{SECRET}\n").as_bytes())?;
        }
        Ok(())
    });
    assert_gap(&bundle(&parrot), "what the instrument read held a secret");
}

#[test]
fn a_file_that_repeats_the_secret_of_another_instrument_is_left_out_and_named() {
    const SECRET: &str = "correct-horse-battery";
    let (folder, address) = (tempfile::tempdir().unwrap(), counter());
    std::fs::write(folder.path().join("TOKEN"), SECRET).unwrap();
    let options = ["--allow-secret", "TOKEN", "--secret-dir", text(folder.path())];
    let server = Server::with(&options);
    succeeded(server.run([
        "tenant",
        "set",
        "default",
        "--allow-http",
        &address,
        "--secrets",
        &format!("TOKEN@{address}"),
    ]));
    let grant = json!({ "http": [{ "to": address, "headers": { "Authorization": "${TOKEN}" } }] });
    let manifest = json!({ "instruments": [{ "type": "humidity", "capabilities": grant }, { "type": "thermal", "source": "log.csv" }] }).to_string();
    for (comment, input) in [("a logger", "log.csv, SHA-256"), (SECRET, "log.csv, NOT CHECKED")] {
        let log = format!("Model: {comment}\n{LOG}");
        std::fs::write(folder.path().join("log.csv"), &log).unwrap();
        server.file("log.csv", &log);
        let sent = submit(&server, &manifest, &[]);
        concluded(&server, &sent);
        for bundle in [bundle_of(folder.path(), &manifest, &options).0, export(&server, &sent, &[])] {
            assert!(!Members::read(&bundle).hold(SECRET));
            assert!(verify(&bundle, &[])["inputs"].to_string().contains(input));
        }
    }
}

#[test]
fn a_host_exports_sent_files_and_its_own_and_nothing_of_another_tenant() {
    let folder = tempfile::tempdir().unwrap();
    let server = Server::with(&["--substrate-dir", text(folder.path())]);
    succeeded(server.run(["tenant", "set", "default", "--substrate-files", "."]));
    succeeded(server.run(["tenant", "create", "rival"]));
    server.file("log.csv", LOG);
    let theirs = submit(&server, &format!("{OF_FILE}tenant: rival\n"), &[]);
    let sent = submit(&server, OF_FILE, &[]);
    std::fs::write(folder.path().join("log.csv"), LOG.replace("5.5", "6.5")).unwrap();
    let own = submit(&server, OF_FILE, &["--no-file"]);
    [&theirs, &sent, &own].iter().for_each(|id| concluded(&server, id));
    std::fs::write(folder.path().join("log.csv"), "overwritten").unwrap();

    let key = succeeded(server.run(["ledger", "key"])).stdout;
    for (id, value) in [(&sent, "5.5"), (&own, "6.5")] {
        let bundle = export(&server, id, &[]);
        assert_eq!(verify(&bundle, &["--signer", key.trim()])["outcome"], "agrees");
        let members = Members::read(&bundle);
        assert!(members.find("inputs/", value).ends_with("/log.csv"));
        assert!(!members.hold("rival") && !members.hold(&theirs));
    }
    let stranger = server.run("key create auditor --role auditor --tenant rival -o json".split(' ')).json();
    let file = folder.path().join("stolen.tar");
    let refused =
        server.run(["export", &own, "-o", text(&file), "--key", stranger["secret"].as_str().unwrap()]);
    assert!(
        refused.code == 1 && refused.stderr.contains("there is no inquiry") && !file.exists(),
        "{}",
        refused.stderr
    );

    let reader = server.run("key create reader --role auditor --tenant default -o json".split(' ')).json();
    let as_reader = |id| export(&server, id, &["--key", reader["secret"].as_str().unwrap()]);
    assert_agrees(&as_reader(&sent));
    assert!(!Members::read(&as_reader(&own)).hold("time,temperature"));
    assert_gap(&as_reader(&own), "only a key that may submit exports the host's own files");

    succeeded(server.run("tenant set default --recordings digests".split(' ')));
    let private = submit(&server, OF_FILE, &[]);
    concluded(&server, &private);
    assert_gap(&export(&server, &private, &[]), "the tenant's policy keeps only digests");

    server.signal("TERM");
    let (_, stopped) = server.ended();
    succeeded(run(["export", &own, "-o", text(&file), "--data-dir", text(&stopped.path().join("data"))]));
    assert_eq!(verify(&file, &["--signer", key.trim()])["outcome"], "agrees");
}

#[test]
fn a_session_that_lives_across_rounds_replays_while_its_opening_is_kept() {
    let (server, address) = (Server::start(), counter());
    succeeded(server.run(["tenant", "set", "default", "--allow-tcp", &address]));
    let bundle = |history: u32| {
        let parameters = json!({ "address": address, "error_query": "", "queries": [{ "ask": "READ?", "quantity": "count", "unit": "1" }] });
        let meter = json!({ "id": "meter", "type": "scpi", "probeInterval": "200ms", "capabilities": { "tcp": [address] }, "parameters": parameters });
        let manifest =
            json!({ "name": "A counter", "instruments": [meter], "execution": { "history": history } });
        let id = submit(&server, &manifest.to_string(), &[]);
        let shown = || json(&server, &format!("inquiry show {id}"));
        server.until("some rounds", || {
            shown()["step_details"]
                .as_array()?
                .iter()
                .any(|step| step["round"].as_u64() > Some(8))
                .then_some(())
        });
        let refused = server.run(["export", &id, "-o", text(&server.folder().join("early.tar"))]);
        assert!(refused.stderr.contains("has no final finding"), "{}", refused.stderr);
        succeeded(server.run(["inquiry", "cancel", &id]));
        concluded(&server, &id);
        assert_eq!(shown()["artifacts"], json!([]));
        export(&server, &id, &[])
    };
    let whole = bundle(1000);
    assert!(Members::read(&whole).hold(r#""session":{"continues":"#));
    assert_agrees(&whole);
    let verification = verify(&bundle(2), &[]);
    assert!(verification["gaps"].to_string().contains("only the host's summary"), "{verification:#}");
    assert!(verification["proved"].to_string().contains("it was drawn again"), "{verification:#}");
}

#[test]
fn periods_are_drawn_again_with_their_lead_in_and_their_remarks() {
    let server = Server::start();
    let manifest = format!("{FRIDGE}{}execution: {{ history: 5000 }}", daily());
    let old = submit(&server, &manifest, &[]);
    read(&server, &old, 12.0);
    let manifest = manifest.replace("max: 8", "max: 7");
    read(&server, &submit(&server, &manifest, &["--replace"]), 6.0);
    let new = submit(&server, &manifest.replace("period: day", "period: month"), &["--replace"]);
    read(&server, &new, 5.0);
    succeeded(server.run(["inquiry", "cancel", &new]));
    for period in periods(&server, &new, 2) {
        let name = period["name"].as_str().unwrap();
        let bundle = export(&server, &new, &["--period", name]);
        let subject = assert_agrees(&bundle)["subject"].clone();
        if period["inquiry"] != new.as_str() {
            assert!(
                subject["reason"].as_str().unwrap().contains("does not conform to 2 to 8 °C"),
                "{subject}"
            );
        }
        assert_eq!(
            json!([subject["period"], subject["inquiry"], subject["verdict"]]),
            json!([name, period["inquiry"], period["verdict"]])
        );
    }
    concluded(&server, &new);
    assert_agrees(&export(&server, &new, &[]));
}

#[test]
fn a_file_with_sensors_that_were_not_selected_is_exported_only_on_request() {
    const SHARED: &str = "time,sensor,temperature (°C)\n2026-03-02T10:00:00Z,ours,4.5\n2026-03-02T10:00:00Z,theirs,7.777\n\
        2026-03-02T10:05:00Z,ours,5.5\n2026-03-02T10:05:00Z,theirs,7.5\n";
    let manifest = |sensors: &[&str]| {
        let table = |id: &&str| json!({ "id": id, "type": "table", "parameters": { "value": "temperature", "where": { "sensor": id } } });
        let instruments = Vec::from_iter(sensors.iter().map(table));
        json!({ "substrate": { "source": { "type": "file", "path": "log.csv" } }, "instruments": instruments }).to_string()
    };
    let assert_withheld = |bundle: &std::path::Path| {
        assert!(!Members::read(bundle).hold("7.777"));
        assert_eq!(verify(bundle, &[])["outcome"], "incomplete");
    };
    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("log.csv");
    std::fs::write(&log, SHARED).unwrap();
    assert_withheld(&bundle_of(folder.path(), &manifest(&["ours"]), &[]).0);
    assert_agrees(&bundle_of(folder.path(), &manifest(&["ours", "theirs"]), &[]).0);

    let server = Server::start();
    server.file("log.csv", SHARED);
    let id = submit(&server, &manifest(&["ours"]), &[]);
    concluded(&server, &id);
    assert_withheld(&export(&server, &id, &[]));
    assert_agrees(&export(&server, &id, &["--whole-answers"]));

    let bundle = folder.path().join("check.tar");
    let check = |more: &[&str]| {
        succeeded(run(["check", text(&log), "--max", "8", "--bundle", text(&bundle)].iter().chain(more)))
    };
    assert!(check(&["--sensor", "ours"]).stderr.contains("add --whole-answers"));
    assert_withheld(&bundle);
    let with_humidity =
        SHARED.replace(" (°C)", "").replace("temperature", "value").replace("ours", "temperature");
    std::fs::write(&log, with_humidity.replace("theirs", "humidity")).unwrap();
    check(&["--unit", "°C"]);
    assert_agrees(&bundle);
}
