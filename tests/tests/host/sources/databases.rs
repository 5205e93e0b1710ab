//! PostgreSQL and MariaDB servers.

use std::path::Path;
use std::process::Command;

use inquisitor_tests::peers::{Peer, free_port, postgres, start, wait_for};
use inquisitor_tests::{Need, inquisitor, needs, run_manifest};
use serde_json::{Value, json};

use super::{manifest, read};
use crate::relay::Relay;

/// 2025-10-26T01:30:00Z, in nanoseconds.
const REPEATED_HOUR: i64 = 1_761_442_200_000_000_000;

/// The first rows alone conform, so a cut must show as a loss.
fn assert_is_lost(folder: &Path, scheme: &str, port: u16, database: &str) {
    let relay = Relay::to(&format!("127.0.0.1:{port}"));
    relay.cut(50_000);
    let url = format!("{scheme}://{}/{database}", relay.address);
    let parameters =
        json!({ "query": "SELECT * FROM levels", "user": "reader", "password": "hunter22", "tls": false });
    let mut manifest = manifest(&json!({ "type": "database", "url": url, "parameters": parameters }));
    manifest["instruments"][0]["parameters"]["uncertainty"] = json!(0.01);
    manifest["requirements"] = json!([{ "id": "low", "quantity": "level", "unit": "m", "max": 5 }]);
    let document = run_manifest(folder, &manifest.to_string(), &[]).json();
    assert_eq!(document["finding"]["losses"][0]["instrument"], "gauge", "{document:#}");
}

/// A source for the user `guest`. `zone` is `None` for the server's default.
fn as_guest(url: &str, query: &str, zone: Option<&str>) -> Value {
    let mut parameters = json!({ "query": query, "user": "guest", "password": "hunter22", "tls": false });
    if let Some(zone) = zone {
        parameters["time_zone"] = zone.into();
    }
    json!({ "type": "database", "url": url, "parameters": parameters })
}

#[test]
fn a_database_server_answers_a_query() {
    needs(&[Need::PostgreSql]);
    let folder = tempfile::tempdir().unwrap();
    let levels = "CREATE TABLE levels (time timestamptz, place text, level numeric);
         INSERT INTO levels SELECT timestamptz '2026-02-16 06:00Z' + i * interval '1 s', 'north', i % 2
             FROM generate_series(1, 10000) i;
         ALTER DATABASE template1 RENAME TO \"kühl haus\";
         CREATE USER guest PASSWORD 'hunter22';
         ALTER USER guest SET timezone = 'Asia/Tokyo';
         REVOKE ALL ON pg_settings FROM PUBLIC";
    let (_server, port) = postgres(folder.path(), levels);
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

    // The level is the session's offset in hours. The guest may not read `pg_settings`, so `client_connection_check_interval`
    // aborts the transaction, as it does on Windows.
    let url = format!("postgres://127.0.0.1:{port}/postgres");
    let query = "SELECT now() AS time, 'north' AS place, extract(timezone FROM now())::float8 / 3600 AS level,
        true AS found, E'{\\r\\n \"a\": 1\\n}'::json AS meta WHERE current_setting('transaction_read_only')::boolean";
    for (zone, hours) in [(Some("Asia/Kathmandu"), 5.75), (Some("-03:30"), -3.5), (None, 9.0)] {
        assert_eq!(read(folder.path(), &as_guest(&url, query, zone)), (json!(1), json!(hours)), "{zone:?}");
    }
    let url = format!("postgres://127.0.0.1:{port}/kühl%20haus");
    // The clocks of Berlin show 02:30 twice.
    let query = "SELECT timestamptz '2025-10-26 01:30Z' AS time, 'north' AS place, 1 AS level";
    let document = run(&as_guest(&url, query, Some("Europe/Berlin")));
    assert_eq!(document["finding"]["estimates"][0]["latest"]["time"], REPEATED_HOUR, "{document:#}");

    assert_is_lost(folder.path(), "postgres", port, "postgres");
}

/// A MariaDB server with the same table and user.
pub(super) fn mariadb(folder: &Path, options: &[String]) -> (Peer, u16) {
    let program = Need::MariaDb.program();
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
        "SET NAMES utf8mb4",
        "CREATE DATABASE `kühl haus`",
        "CREATE USER guest IDENTIFIED BY 'hunter22'",
        "GRANT SELECT ON *.* TO guest",
        "CREATE TABLE `kühl haus`.bits (time TIMESTAMP, place TEXT, level BIT(12), ok BIT(1))",
        "INSERT INTO `kühl haus`.bits
             VALUES ('2025-10-26 01:30:00', 'north', 300, 1), ('2025-10-26 01:40:00', 'north', 7, 0)",
        "SET GLOBAL time_zone = '+09:00'",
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
            .args(options),
    );
    wait_for(port);
    (server, port)
}

#[test]
fn a_server_of_mariadb_answers_a_query_too() {
    needs(&[Need::MariaDb]);
    let folder = tempfile::tempdir().unwrap();
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let (certificate, key) = (folder.path().join("certificate.pem"), folder.path().join("key.pem"));
    std::fs::write(&certificate, made.cert.pem()).unwrap();
    std::fs::write(&key, made.signing_key.serialize_pem()).unwrap();
    let tls = [format!("--ssl-cert={}", certificate.display()), format!("--ssl-key={}", key.display())];
    let (_server, port) = mariadb(folder.path(), &tls);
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

    // The client's process has no environment, but trusts what the host trusts.
    let mut encrypted =
        as_guest(&format!("mysql://localhost:{port}/plant"), "SELECT * FROM levels LIMIT 1", None);
    encrypted["parameters"]["tls"] = true.into();
    let file = folder.path().join("encrypted.yaml");
    std::fs::write(&file, manifest(&encrypted).to_string()).unwrap();
    let mut command = inquisitor();
    command.arg("run").arg(&file).args(["--output", "json"]).env("SSL_CERT_FILE", &certificate);
    let document = inquisitor_tests::Ended::from(command.output().unwrap()).json();
    assert_eq!(document["finding"]["estimates"][0]["value"], 1.0, "{document:#}");

    // The level is the session's offset in hours. The server has no time zone tables.
    let url = format!("mysql://127.0.0.1:{port}/kühl%20haus");
    let query =
        "SELECT time, place, TIMESTAMPDIFF(MINUTE, UTC_TIMESTAMP(), NOW()) / 60 AS level FROM bits LIMIT 1";
    for (zone, hours) in [(Some("Asia/Kathmandu"), 5.75), (Some("-03:30"), -3.5), (None, 9.0)] {
        assert_eq!(read(folder.path(), &as_guest(&url, query, zone)), (json!(1), json!(hours)), "{zone:?}");
    }
    let mut bits = manifest(&as_guest(&url, "SELECT * FROM bits", Some("Europe/Berlin")));
    bits["instruments"][0]["parameters"]["where"] = json!({ "ok": true });
    let document = run_manifest(folder.path(), &bits.to_string(), &[]).json();
    let estimate = &document["finding"]["estimates"][0];
    assert_eq!(estimate["value"], 300.0, "{document:#}");
    assert_eq!(estimate["latest"]["time"], REPEATED_HOUR, "{document:#}");

    assert_is_lost(folder.path(), "mysql", port, "plant");
}
