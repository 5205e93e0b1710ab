//! Data in their original places: workbooks, Parquet files, SQLite databases, PostgreSQL and MariaDB servers, brokers of messages.

use std::io::Write as _;
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use inquisitor_tests::peers::{Peer, free_port, installed, postgres, start, wait_for};
use inquisitor_tests::server::Server;
use inquisitor_tests::{fixture, inquisitor, run_manifest};
use serde_json::{Value, json};

use crate::devices::{mosquitto, publish};

fn manifest(source: &Value) -> Value {
    json!({
        "version": "1.0", "id": "levels", "name": "Levels", "metadata": { "author": "Tests" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        "substrate": { "source": source },
        "execution": { "retry_policy": { "max_attempts": 1 } },
        "instruments": [{ "type": "table", "id": "gauge", "parameters": {
            "value": "level", "quantity": "level", "unit": "m", "time": "time", "where": { "place": "north" },
        } }],
    })
}

/// The number of readings and the estimate.
fn read(folder: &Path, source: &Value) -> (Value, Value) {
    let document = run_manifest(folder, &manifest(source).to_string(), &[]).json();
    let estimate = &document["finding"]["estimates"][0];
    assert!(!estimate.is_null(), "{document:#}");
    (estimate["contributions"][0]["readings"].clone(), estimate["value"].clone())
}

/// The reason why there are no readings.
fn refusal(folder: &Path, source: &Value) -> String {
    let document = run_manifest(folder, &manifest(source).to_string(), &[]).json();
    document["steps"][0]["message"].as_str().unwrap_or_else(|| panic!("{document:#}")).to_owned()
}

#[test]
fn a_parquet_file_is_read_as_it_is() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::copy(fixture("levels.parquet"), folder.path().join("levels.parquet")).unwrap();
    let source =
        |parameters: Value| json!({ "type": "file", "path": "levels.parquet", "parameters": parameters });
    // The file's times have no time zone, and are taken as written.
    assert_eq!(read(folder.path(), &source(json!({}))).0, 47);
    let (readings, _) = read(folder.path(), &source(json!({ "time_zone": "Europe/Berlin" })));
    // One level of the 48 in the north is missing.
    assert_eq!(readings, 47);
    let told = refusal(folder.path(), &source(json!({ "columns": ["levl"] })));
    assert!(told.contains("no column `levl`; it has time, when, level, count, place, tags"), "{told}");

    // What a damaged file claims must not cost more than the limits allow.
    let mut broken = std::fs::read(fixture("levels.parquet")).unwrap();
    let end = broken.len() - 8;
    broken[4..end].iter_mut().for_each(|byte| *byte = byte.wrapping_mul(7));
    std::fs::write(folder.path().join("levels.parquet"), broken).unwrap();
    refusal(folder.path(), &source(json!({})));
}

/// The fixture has a summary and two sheets of readings, each below a title. `Spare` has a word in cell D10.
#[test]
fn a_workbook_is_read_whatever_its_name() {
    let folder = tempfile::tempdir().unwrap();
    let source = |path: &str, parameters: Value| {
        std::fs::copy(fixture("levels.xlsx"), folder.path().join(path)).unwrap();
        json!({ "type": "file", "path": path, "parameters": parameters })
    };
    let told = refusal(folder.path(), &source("levels.csv", json!({})));
    assert!(
        told.contains(r#"several sheets hold readings: "Tank", "Spare"; name one with `sheet`"#),
        "{told}"
    );
    let (readings, mean) = read(folder.path(), &source("levels.xlsx", json!({ "sheet": "tank" })));
    // The mean over time: the three readings stand for 30, 25 and 20 minutes.
    let expected = (1.5 * 30.0 + 2.5 * 25.0 + 3.5 * 20.0) / 75.0;
    assert!(readings == 3 && (mean.as_f64().unwrap() - expected).abs() < 1e-9, "{readings} {mean}");
    let told = refusal(folder.path(), &source("levels.xlsx", json!({ "sheet": "Spare" })));
    assert!(told.contains(r#"line 10: column "level" holds "broken""#), "{told}");

    let cut = source("cut.xlsx", json!({}));
    std::fs::File::options().write(true).open(folder.path().join("cut.xlsx")).unwrap().set_len(2000).unwrap();
    let told = refusal(folder.path(), &cut);
    assert!(told.contains("not a workbook that can be read"), "{told}");
}

#[test]
fn a_database_in_a_file_answers_a_query() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("plant.db");
    let database = rusqlite::Connection::open(&path).unwrap();
    database
        .execute_batch(
            "PRAGMA journal_mode = WAL;
             CREATE TABLE levels (time TEXT, place TEXT, level REAL);
             INSERT INTO levels VALUES ('2026-02-16T06:00:00Z', 'north', 2), ('2026-02-16T07:00:00Z', 'north', 4),
                 ('2026-02-16T08:00:00Z', 'south', 9);",
        )
        .unwrap();
    let source = |parameters: Value| json!({ "type": "file", "path": "plant.db", "parameters": parameters });
    let told = refusal(folder.path(), &source(json!({})));
    assert!(told.contains("wal_checkpoint"), "{told}");
    database.close().unwrap();

    assert_eq!(read(folder.path(), &source(json!({}))), (json!(2), json!(3.0)));
    let query = "SELECT time, place, level * 2 AS level FROM levels WHERE level < ?1";
    let source = |query: &str| source(json!({ "query": query, "values": [3] }));
    assert_eq!(read(folder.path(), &source(query)), (json!(1), json!(4.0)));
    // The query comes from a stranger, and must not reach other files.
    let other = folder.path().join("other.db");
    std::fs::copy(&path, &other).unwrap();
    for (wrong, why) in [
        (format!("ATTACH '{}' || ?1 AS other", other.display()), "too many attached databases"),
        ("SELECT * FROM level".to_owned(), "no such table: level"),
        ("DELETE FROM levels WHERE level > ?1".to_owned(), "readonly"),
        (
            "WITH RECURSIVE n(i) AS (SELECT ?1 UNION ALL SELECT i FROM n) SELECT sum(i) FROM n".to_owned(),
            "took more",
        ),
    ] {
        let mut manifest = manifest(&source(&wrong));
        manifest["limits"] = json!({ "wall": "1s" });
        // On a busy machine, a second of CPU time may take much longer.
        manifest["execution"]["retry_policy"]["timeout"] = json!(60);
        let document = run_manifest(folder.path(), &manifest.to_string(), &[]).json();
        let told = document["steps"][0]["message"].as_str().unwrap_or_default();
        assert!(told.contains(why), "{wrong}: {document:#}");
    }
}

#[test]
fn a_database_server_answers_a_query() {
    let folder = tempfile::tempdir().unwrap();
    let levels = "CREATE TABLE levels (time timestamptz, place text, level numeric);
         INSERT INTO levels SELECT timestamptz '2026-02-16 06:00Z' + i * interval '1 s', 'north', i % 2
             FROM generate_series(1, 10000) i";
    let Some((_server, port)) = postgres(folder.path(), levels) else { return };
    let source = |query: &str, more: Value| {
        let mut parameters = json!({
            "query": query, "values": ["north", 5001], "user": "reader", "password": "${DB_PASSWORD}", "tls": false,
        });
        parameters.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        json!({ "type": "database", "url": format!("postgres://127.0.0.1:{port}/postgres"), "parameters": parameters })
    };
    let run = |source: &Value| {
        let file = folder.path().join("inquiry.yaml");
        std::fs::write(&file, manifest(source).to_string()).unwrap();
        let mut command = inquisitor();
        command.arg("run").arg(&file).args(["--output", "json", "--allow-secret", "DB_PASSWORD"]);
        let ended = inquisitor_tests::Ended::from(command.env("DB_PASSWORD", "hunter22").output().unwrap());
        assert!(!ended.stdout.contains("hunter22"), "{}", ended.stdout);
        ended.json()
    };
    let query = "SELECT * FROM levels WHERE place = $1 LIMIT $2 -- the first ones";
    let document = run(&source(query, json!({})));
    let estimate = &document["finding"]["estimates"][0];
    assert_eq!(estimate["contributions"][0]["readings"], 5001, "{document:#}");

    for (query, more, why) in [
        ("SELECT * FROM level WHERE place = $1 LIMIT $2", json!({}), "relation \"level\" does not exist"),
        (
            "DELETE FROM levels WHERE place = $1 AND level > $2 RETURNING *",
            json!({}),
            "must be one statement that reads",
        ),
        ("SELECT pg_notify($1, $2); DROP TABLE levels", json!({}), "must be one statement that reads"),
        ("SELECT setval($1, $2)", json!({ "values": ["x", 1] }), "does not exist"),
        (query, json!({ "password": "wrong" }), "password authentication failed"),
        (query, json!({ "tls": true }), "`tls: false`"),
    ] {
        let document = run(&source(query, more));
        let told = document["steps"][0]["message"].as_str().unwrap_or_default();
        assert!(told.contains(why), "{query}: {document:#}");
    }
}

/// A MariaDB server with the same table and user. It uses TLS with this certificate.
fn mariadb(folder: &Path, certificate: &Path, key: &Path) -> Option<(Peer, u16)> {
    let program = installed(&[Path::new("/usr/sbin/mariadbd")])?;
    let data = folder.join("data");
    let made = Command::new("/usr/bin/mariadb-install-db")
        .args(["--no-defaults", "--auth-root-authentication-method=normal", "--skip-test-db"])
        .arg(format!("--datadir={}", data.display()))
        .output()
        .unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let port = free_port();
    let tables = [
        "CREATE DATABASE plant",
        "CREATE USER reader IDENTIFIED BY 'hunter22'",
        "INSTALL SONAME 'auth_ed25519'",
        "CREATE USER modern IDENTIFIED VIA ed25519 USING PASSWORD('hunter22')",
        "GRANT ALL ON plant.* TO reader, modern",
        "CREATE TABLE plant.levels (time TIMESTAMP, place TEXT, level DECIMAL(5, 2))",
        "INSERT INTO plant.levels
             SELECT '2026-02-16 06:00:00' + INTERVAL seq SECOND, 'north', seq % 2 FROM plant.seq_1_to_10000",
    ];
    // The file needs one statement per line.
    let first = folder.join("first.sql");
    std::fs::write(&first, tables.map(|statement| statement.replace('\n', " ") + ";\n").concat()).unwrap();
    let server = start(
        Command::new(program)
            .args(["--no-defaults", "--user=root", "--bind-address=127.0.0.1", "--default-time-zone=+00:00"])
            .args([format!("--port={port}"), format!("--datadir={}", data.display())])
            .args([format!("--socket={}", folder.join("socket").display())])
            .args([format!("--init-file={}", first.display())])
            .args([format!("--ssl-cert={}", certificate.display()), format!("--ssl-key={}", key.display())]),
    );
    wait_for(port);
    Some((server, port))
}

#[test]
fn a_server_of_mariadb_answers_a_query_too() {
    let folder = tempfile::tempdir().unwrap();
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let (certificate, key) = (folder.path().join("certificate.pem"), folder.path().join("key.pem"));
    std::fs::write(&certificate, made.cert.pem()).unwrap();
    std::fs::write(&key, made.signing_key.serialize_pem()).unwrap();
    let Some((_server, port)) = mariadb(folder.path(), &certificate, &key) else { return };
    let run = |query: &str, more: Value| {
        let mut parameters = json!({
            "query": query, "values": ["north", 5001], "user": "reader", "password": "hunter22",
            "certificates": made.cert.pem(),
        });
        parameters.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        let url = format!("mysql://localhost:{port}/plant");
        let source = json!({ "type": "database", "url": url, "parameters": parameters });
        run_manifest(folder.path(), &manifest(&source).to_string(), &[]).json()
    };
    let query = "SELECT * FROM levels WHERE place = ? LIMIT ?";
    for more in [json!({}), json!({ "user": "modern" }), json!({ "tls": false, "certificates": null })] {
        let document = run(query, more);
        let estimate = &document["finding"]["estimates"][0];
        assert_eq!(estimate["contributions"][0]["readings"], 5001, "{document:#}");
        assert_eq!(estimate["latest"]["time"], 1_771_226_601_000_000_000_i64, "{document:#}");
    }
    for (query, more, why) in [
        ("SELECT * FROM level WHERE place = ? LIMIT ?", json!({}), "plant.level' doesn't exist"),
        ("DELETE FROM levels WHERE place = ? AND level > ?", json!({}), "READ ONLY transaction"),
        ("SELECT ?; DROP TABLE levels WHERE ?", json!({}), "error in your SQL syntax"),
        (query, json!({ "password": "wrong" }), "Access denied"),
        (query, json!({ "certificates": null }), "certificate"),
    ] {
        let document = run(query, more);
        let told = document["steps"][0]["message"].as_str().unwrap_or_default();
        assert!(told.contains(why), "{query}: {document:#}");
    }
}

#[test]
fn messages_of_an_mqtt_broker_are_rows() {
    let Some((_broker, port)) = mosquitto() else { return };
    let address = format!("127.0.0.1:{port}");
    // A retained message, whose age is unknown.
    publish(&address, true, "plant/old/level", &level(9));
    messages_are_rows(&format!("mqtt://{address}"), "plant/+/level", |message| {
        publish(&address, false, "plant/tank/level", message);
    });
}

#[test]
fn messages_of_a_nats_server_are_rows() {
    let folder = tempfile::tempdir().unwrap();
    let Some(program) = installed(&["/usr/sbin/nats-server", "/usr/bin/nats-server"].map(Path::new)) else {
        return;
    };
    let port = free_port();
    let port_text = port.to_string();
    let rights = ["--addr", "127.0.0.1", "--port", &port_text, "--user", "reader", "--pass", "secret"];
    let _server = start(Command::new(program).args(rights));
    wait_for(port);
    let url = format!("nats://127.0.0.1:{port}");
    let mut publisher = TcpStream::connect(("127.0.0.1", port)).unwrap();
    publisher.write_all(b"CONNECT {\"verbose\":false,\"user\":\"reader\",\"pass\":\"secret\"}\r\n").unwrap();
    messages_are_rows(&url, "plant.*.level", move |message| {
        write!(publisher, "PUB plant.tank.level {}\r\n{message}\r\n", message.len()).unwrap();
    });
    for (parameters, why) in [
        (json!({ "topics": ["a"], "user": "reader", "password": "wrong" }), "Authorization Violation"),
        (json!({ "topics": ["a b"], "user": "reader", "password": "secret" }), "`a b` is no subject of NATS"),
    ] {
        let told = refusal(folder.path(), &stream(&url, parameters));
        assert!(told.contains(why), "{told}");
    }
}

#[test]
fn a_continuous_inquiry_hears_every_message_or_confirms_nothing() {
    let Some((_broker, port)) = mosquitto() else { return };
    let address = format!("127.0.0.1:{port}");
    let host = Server::start();
    host.run(["tenant", "set", "default", "--allow-tcp", &address]);
    let ask = |method: &str, path: &str, body: &str| {
        let answer = host.ask(method, &format!("/v1/inquiries{path}"), body.as_bytes());
        answer.map_or(Value::Null, |body| serde_json::from_slice(&body).unwrap())
    };
    for (topic, message, verdict) in
        [("a", "2", "VERIFIED"), ("b", "99", "FALSIFIED"), ("c", "OVER", "INCONCLUSIVE")]
    {
        let types = json!({ "received": "timestamp", "value": "number" });
        let parameters = json!({ "topics": [topic], "window": "1ms", "types": types });
        let mut manifest = manifest(
            &json!({ "type": "stream", "url": format!("mqtt://{address}"), "parameters": parameters }),
        );
        manifest["instruments"][0]["probeInterval"] = json!("300ms");
        manifest["instruments"][0]["parameters"] = json!({ "value": "value", "quantity": "level", "unit": "m", "time": "received", "accuracy": 0.01 });
        manifest["requirements"] =
            json!([{ "id": "low", "quantity": "level", "unit": "m", "max": 50, "max_gap": "1h" }]);
        let id = ask("POST", "", &manifest.to_string())["id"].as_str().unwrap().to_owned();
        let round = || ask("GET", &format!("/{id}"), "")["step_details"][0]["round"].as_u64().unwrap_or(0);
        // Each message is published once, long after the window.
        for message in ["1.01", "1.02", "1.01", message, ""] {
            let before = round();
            host.until("two more rounds", || (round() >= before + 2).then_some(()));
            if !message.is_empty() {
                publish(&address, false, topic, message);
            }
        }
        ask("POST", &format!("/{id}/cancel"), "");
        host.until("the end", || (ask("GET", &format!("/{id}"), "")["status"] != "running").then_some(()));
        let finding = ask("GET", &format!("/{id}/findings"), "");
        assert_eq!(finding["finding"]["verdict"], verdict, "{finding:#}");
    }
}

fn level(level: u32) -> String {
    format!(r#"{{"time":"2026-02-16T06:00:0{level}Z","place":"north","level":{level}}}"#)
}

fn stream(url: &str, mut parameters: Value) -> Value {
    parameters["types"] = json!({ "time": "timestamp", "place": "text", "level": "number" });
    json!({ "type": "stream", "url": url, "parameters": parameters })
}

/// Whether an inquiry reads what is published while it listens, and says so where nothing is.
fn messages_are_rows(url: &str, topic: &str, mut publish: impl FnMut(&str) + Send) {
    let folder = tempfile::tempdir().unwrap();
    let parameters = |window: &str| json!({ "topics": [topic], "window": window, "rows": 3, "user": "reader", "password": "secret" });
    let told = refusal(folder.path(), &stream(url, parameters("300ms")));
    assert!(told.contains(&format!("no message of `{topic}` within 0.3 s")), "{told}");
    let has_ended = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            while !has_ended.load(Ordering::Relaxed) {
                (1..=3).for_each(|number| publish(&level(number)));
                thread::yield_now();
            }
        });
        let found = std::panic::catch_unwind(|| read(folder.path(), &stream(url, parameters("1min"))));
        has_ended.store(true, Ordering::Relaxed);
        assert_eq!(found.unwrap(), (json!(3), json!(2.0)));
    });
}
