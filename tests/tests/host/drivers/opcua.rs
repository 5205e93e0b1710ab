//! The plugin `opcua` with a server of asyncua.

use inquisitor_tests::devices::{instrument, opcua_server, with};
use inquisitor_tests::polling::until;
use inquisitor_tests::server::{LONG_WALL, Server};
use inquisitor_tests::{Need, needs, run_manifest};
use serde_json::{Value, json};

use super::support::{Watch, assert_fails, call, list, plugin_call};
use crate::proof::members::Members;
use crate::proof::support::{assert_gap, bundle_of, text};
use crate::series;

fn reading(names: &[&str]) -> Value {
    let value =
        |name: &&str| json!({ "node": format!("nsu=urn:oven;s={name}"), "quantity": name.to_lowercase() });
    json!({ "values": Vec::from_iter(names.iter().map(value)) })
}

#[test]
fn only_a_good_value_is_a_reading_and_it_has_the_sources_time() {
    needs(&[Need::OpenSsl]);
    let (server, encrypted) = opcua_server(&["NoSecurity", "Basic256Sha256_SignAndEncrypt"], 2048);
    let names = [
        "Temperature",
        "Live",
        "Door",
        "Flow",
        "Recipe",
        "Broken",
        "Doubtful",
        "Forced",
        "Clamped",
        "Absent",
    ];
    let lines = call("opcua", &with(&encrypted, &reading(&names)));
    insta::assert_snapshot!(lines.join("\n"));
    let plain = json!({ "url": encrypted["url"], "security": "none", "timeout": encrypted["timeout"] });
    assert_eq!(call("opcua", &with(&plain, &reading(&names))), lines);
    insta::assert_snapshot!("list", list("opcua", &plain, "--list"));

    let temperature = with(&encrypted, &reading(&["Temperature"]));
    let is_dated_by_source = |parameters: &Value| {
        plugin_call("opcua", parameters, &[])
            .stdout
            .contains("180.5 Cel, confidence 1 at 2026-03-01T12:00:00Z")
    };
    assert!(is_dated_by_source(&temperature));
    assert!(!is_dated_by_source(&with(&temperature, &json!({ "time": "host" }))));

    for (name, verdict) in [("Live", "VERIFIED"), ("Temperature", "INCONCLUSIVE")] {
        let manifest = json!({
            "name": "An old value shows nothing about the present",
            "instruments": [instrument("oven", "opcua", &with(&plain, &reading(&[name])))],
            "requirements": [{ "quantity": name.to_lowercase(), "unit": "Cel", "max": 200, "decision": { "rule": "simple_acceptance" } }],
        });
        let run = run_manifest(server.folder.path(), &manifest.to_string(), &[]).json();
        assert_eq!(run["finding"]["verdict"], verdict, "{run:#}");
    }

    let pin = encrypted["server_fingerprint"].as_str().unwrap().replace(':', "").to_lowercase();
    for (more, words) in [
        (json!({ "server_fingerprint": null }), format!("is not pinned yet. Its fingerprint is {pin}")),
        (json!({ "server_fingerprint": "00".repeat(32) }), "is not the pinned one".to_owned()),
        (json!({ "user": "ada", "password": "a wrong guess" }), "check `user` and `password`".to_owned()),
        (json!({ "security": "none" }), "needs an encrypted connection".to_owned()),
    ] {
        assert_fails("opcua", &with(&temperature, &more), &words);
    }

    let in_plain_channel = json!({ "user": "ada", "password": "open sesame", "server_fingerprint": pin });
    assert_eq!(call("opcua", &with(&with(&plain, &in_plain_channel), &reading(&names))), lines);

    let folder = server.folder.path();
    std::fs::write(folder.join("PASSWORD"), "open sesame").unwrap();
    std::fs::copy(folder.join("client.key"), folder.join("KEY")).unwrap();
    let login = json!({ "user": "ada", "password": "${PASSWORD}", "private_key": "${KEY}" });
    let manifest =
        json!({ "name": "Oven", "instruments": [instrument("oven", "opcua", &with(&temperature, &login))] });
    let options = ["--secret-dir", text(folder), "--allow-secret", "PASSWORD", "--allow-secret", "KEY"];
    let (bundle, run) =
        bundle_of(folder, &manifest.to_string(), &[&options[..], &["--whole-answers"]].concat());
    assert_eq!(run["finding"]["verdict"], "MEASURED", "{run:#}");
    let line_of_key = encrypted["private_key"].as_str().unwrap().lines().nth(10).unwrap();
    assert!(!Members::read(&bundle).hold("open sesame") && !Members::read(&bundle).hold(line_of_key));
    assert_gap(&bundle, "KEY");
}

#[test]
#[ignore = "slow: starts a server for each policy"]
fn each_policy_works_with_long_keys_and_long_messages() {
    needs(&[Need::OpenSsl]);
    for policy in ["Aes128Sha256RsaOaep", "Basic256Sha256", "Aes256Sha256RsaPss"] {
        let (_server, encrypted) = opcua_server(&[&format!("{policy}_SignAndEncrypt")], 4096);
        // Such names make a request longer than one chunk.
        let absent = "Absent".repeat(400);
        let mut parameters = with(&encrypted, &json!({ "user": "ada", "password": "open sesame" }));
        let entry =
            |number| json!({ "node": format!("ns=2;s={absent}"), "quantity": format!("absent_{number}") });
        parameters["values"] = Value::from_iter((0..40).map(entry));
        parameters["values"][39] = json!({ "node": "ns=2;s=Temperature", "quantity": "temperature" });
        assert_eq!(call("opcua", &parameters)[0], "temperature = 180.5 Cel", "{policy}");
        let plain = json!({ "url": encrypted["url"], "security": "none" });
        assert_fails("opcua", &with(&plain, &reading(&["Live"])), "has no endpoint without security");
    }
}

#[test]
fn an_expired_session_is_replaced_and_a_repeated_measurement_counts_once() {
    needs(&[Need::OpenSsl]);
    let (server, encrypted) = opcua_server(&["Aes256Sha256RsaPss_SignAndEncrypt"], 2048);
    let parameters = with(&encrypted, &reading(&["Counter", "Temperature"]));
    let watch = Watch::start(vec![instrument("oven", "opcua", &parameters)]);
    watch.until_more("oven", "counter", 3);
    let expire = server.folder.path().join("expire");
    std::fs::write(&expire, "").unwrap();
    until("the end of the session", || !expire.exists());
    watch.until_more("oven", "counter", 5);
    assert_eq!(watch.values("oven", "temperature"), [180.5]);
}

#[test]
fn a_watch_that_ends_logs_out() {
    needs(&[Need::OpenSsl]);
    let (_server, encrypted) = opcua_server(&["Basic256Sha256_SignAndEncrypt"], 2048);
    let counting = instrument("oven", "opcua", &with(&encrypted, &reading(&["Sessions"])));
    let cancelled = Watch::start(vec![counting.clone()]);
    let stopped = Watch::start(vec![counting.clone()]);
    let watch = Watch::start(vec![counting]);
    let until_sessions = |count: f64| {
        watch.host.until(&format!("{count} sessions"), || {
            (watch.values("oven", "sessions").last() == Some(&count)).then_some(())
        });
    };
    until_sessions(3.0);
    cancelled.host.ask("POST", "/v1/inquiries/plant/cancel", b"").unwrap();
    until_sessions(2.0);
    stopped.host.stop("TERM");
    until_sessions(1.0);
}

#[test]
fn a_steady_value_from_before_the_watch_raises_its_alarm_after_the_delay_and_under_a_new_limit() {
    needs(&[Need::OpenSsl]);
    let (_server, encrypted) = opcua_server(&["NoSecurity"], 2048);
    let plain = json!({ "url": encrypted["url"], "security": "none", "timeout": encrypted["timeout"] });
    let mut oven = instrument("oven", "opcua", &with(&plain, &reading(&["Temperature"])));
    oven["probeInterval"] = "200ms".into();
    let host = Server::with(&["--plugin-dir", "@shipped"]);
    host.run(["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*"]);
    let limit = |id: &str, max: u32| {
        json!({
            "id": id, "quantity": "temperature", "unit": "Cel", "max": max, "max_gap": "30min",
            "alarm": { "delay": "1s" }, "decision": { "rule": "simple_acceptance" },
        })
    };
    for (moved_max, option, alarms) in [(200, None, 1), (150, Some("--replace"), 2)] {
        let requirements = [limit("fixed", 100), limit("moved", moved_max)];
        let manifest = json!({ "id": "plant", "instruments": [oven], "limits": { "wall": LONG_WALL }, "requirements": requirements });
        let file = host.file("plant.yaml", &manifest.to_string());
        let submitted = host.run(["submit", text(&file)].into_iter().chain(option));
        assert_eq!(submitted.code, 0, "{}", submitted.stderr);
        until("the alarm", || series::text(&host, "/v1/alarms").matches(r#""above""#).count() == alarms);
    }
}
