//! A failure on a host becomes a test of the plugin, and harms no other instrument.

use std::io::{BufRead as _, BufReader, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use inquisitor_tests::peers::{free_port, wait_for};
use inquisitor_tests::server::{API_KEY, LONG_TIMEOUT, Server};
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use crate::desk::Desk;
use crate::devices::{device, hear, scpi};
use crate::fridge::{FRIDGE, json, read, submit};
use crate::proof::support::export;
use crate::series::text;
use crate::walkthrough::Walkthrough;

pub(super) fn host() -> (Desk, Server) {
    let mut desk = Desk::new();
    let server = Server::start();
    desk.use_host(&server);
    (desk, server)
}

/// Returns the latest attempts of the watch's last instrument.
pub(super) fn attempts(server: &Server, watch: &str) -> Vec<Value> {
    let steps = json(server, &format!("inquiry logs {watch}"));
    steps.as_array().unwrap().last().unwrap()["attempts"].as_array().unwrap().clone()
}

pub(super) fn until_failure(server: &Server, watch: &str) -> Value {
    server.until("a failure", || json(server, &format!("inquiry logs {watch} --failed")).get(0).cloned())
}

#[test]
fn a_bad_answer_in_a_long_session_is_captured_after_the_history_has_dropped_it() {
    let measurements = Arc::new(AtomicUsize::new(0));
    let counter = measurements.clone();
    let meter = device(move |stream| {
        for line in BufReader::new(stream.try_clone()?).lines() {
            let answer = match line?.as_str() {
                "*IDN?" => "ACME",
                "SYST:ERR?" => "0 No Error",
                "MEAS:VOLT:DC?" if counter.fetch_add(1, Ordering::SeqCst) == 20 => "<b>OVER",
                "MEAS:VOLT:DC?" => "4.5",
                _ => continue,
            };
            stream.write_all(format!("{answer}\n").as_bytes())?;
        }
        Ok(())
    });
    let (desk, server) = host();
    desk.ok(&format!("inquisitor tenant set default --allow-tcp {meter}"));
    let mut instrument = scpi(&meter);
    instrument["probeInterval"] = json!("100ms");
    let mut manifest = json!({ "id": "supply", "instruments": [instrument], "capabilities": { "tcp": [meter] }, "execution": { "history": 16 } });
    submit(&server, &manifest.to_string(), &[]);
    let failure = until_failure(&server, "supply");
    server.until("many good rounds", || (measurements.load(Ordering::SeqCst) > 42).then_some(()));
    assert!(attempts(&server, "supply").iter().all(|attempt| attempt["outcome"] == "completed"));
    manifest["name"] = json!("Edited");
    submit(&server, &manifest.to_string(), &["--replace"]);

    assert_eq!(json(&server, "inquiry logs supply --failed"), json!([failure]));
    desk.says("inquisitor plugin capture supply --output json", r#""reproduced": true"#);
    desk.says("cat tests/*.yaml", r#"send: "MEAS:VOLT:DC?\n""#);
    desk.fails("inquisitor plugin test scpi", "it still fails");
    desk.says("inquisitor plugin test scpi --accept", ": ok");
    let page = text(&server, "/plugins/scpi");
    assert!(
        page.contains("MEAS:VOLT:DC?") && page.contains("OVER\\n") && !page.contains("<b>OVER"),
        "{page}"
    );

    // The edit has passed the session on, so an earlier inquiry has its opening.
    server.until("a round", || attempts(&server, "supply").pop());
    desk.ok("inquisitor inquiry cancel supply; inquisitor inquiry logs supply --follow");
    let good =
        attempts(&server, "supply").into_iter().rfind(|attempt| attempt["outcome"] == "completed").unwrap();
    desk.says(
        &format!("inquisitor plugin capture supply --round {} --out good.yaml; cat good.yaml", good["round"]),
        "value: 4.5",
    );
    desk.says("inquisitor plugin test scpi good.yaml", "good.yaml: ok");
}

#[test]
fn a_response_is_captured_from_the_host_and_from_a_bundle_unless_the_tenant_keeps_digests() {
    let gauge = device(|stream| {
        hear(stream)?;
        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\nconnection: close\r\n\r\n{\"level\":")
    });
    let (desk, server) = host();
    desk.ok(&format!("inquisitor tenant set default --allow-http {gauge}"));
    let values = json!([{ "value": "/level", "quantity": "level", "unit": "m" }]);
    let parameters =
        json!({ "url": format!("http://{gauge}/now"), "timeout": LONG_TIMEOUT, "values": values });
    let manifest = |id: &str| {
        let instrument = json!({ "type": "json", "probeInterval": "100ms", "parameters": parameters });
        json!({ "id": id, "instruments": [instrument], "capabilities": { "http": [gauge] } }).to_string()
    };
    let id = submit(&server, &manifest("tank"), &[]);
    server.until("eight rounds", || attempts(&server, "tank").get(7).cloned());
    desk.says("inquisitor inquiry cancel tank; inquisitor inquiry logs tank --follow", "round 0");
    assert_eq!(json(&server, "inquiry logs tank --failed").as_array().unwrap().len(), 5);
    desk.says("inquisitor plugin capture tank; cat tests/*", &format!("GET http://{gauge}/now"));
    desk.fails(
        &format!("inquisitor plugin test json {}", export(&server, &id, &[]).display()),
        "it still fails",
    );

    desk.ok("inquisitor tenant set default --recordings digests");
    submit(&server, &manifest("private"), &[]);
    until_failure(&server, "private");
    desk.fails("inquisitor plugin capture private", "the tenant's policy keeps only digests");
}

#[test]
fn the_round_that_opened_an_alarm_is_captured_after_the_history_has_dropped_it() {
    let polls = Arc::new(AtomicUsize::new(0));
    let counter = polls.clone();
    let thermometer = device(move |stream| {
        hear(stream)?;
        let value = if counter.fetch_add(1, Ordering::SeqCst) == 6 { 9.5 } else { 4.5 };
        write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: 9\r\nconnection: close\r\n\r\n{{\"t\":{value}}}")
    });
    let (desk, server) = host();
    desk.ok(&format!("inquisitor tenant set default --allow-http {thermometer}"));
    let values = json!([{ "value": "/t", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 }]);
    let parameters =
        json!({ "url": format!("http://{thermometer}/"), "timeout": LONG_TIMEOUT, "values": values });
    let manifest = json!({
        "id": "fridge",
        "instruments": [{ "type": "json", "probeInterval": "100ms", "parameters": parameters }],
        "capabilities": { "http": [thermometer] },
        "requirements": [{ "quantity": "temperature", "unit": "Cel", "max": 8, "max_gap": "1h" }],
        "alarms": {},
        "execution": { "history": 16 },
    });
    let id = submit(&server, &manifest.to_string(), &[]);
    server.until("many good rounds", || (polls.load(Ordering::SeqCst) > 30).then_some(()));
    desk.ok("inquisitor inquiry cancel fridge; inquisitor inquiry logs fridge --follow || true");

    desk.says("inquisitor plugin capture fridge --alarm --out alarm.yaml; cat alarm.yaml", "value: 9.5");
    desk.says("inquisitor plugin test json alarm.yaml", "alarm.yaml: ok");
    // The instrument stayed open for several rounds. The history may have dropped the opening of its oldest round.
    let oldest = &attempts(&server, &id)[0]["round"];
    let capture = format!("inquisitor plugin capture fridge --round {oldest} --out old.yaml --output json");
    desk.says(&capture, r#""reproduced": true"#);
}

#[test]
fn a_capture_hides_secrets_and_is_only_for_keys_that_may_export() {
    needs(&[Need::Curl]);
    const SECRET: &str = "correct-horse";
    let meter = device(|stream| {
        hear(stream)?;
        stream.write_all(b"LOCKED\n")?;
        hear(stream).map(drop)
    });
    let mut desk = Desk::new();
    desk.write("secrets/PASSWORD", SECRET);
    let server =
        Server::with(&["--allow-secret", "PASSWORD", "--secret-dir", desk.path("secrets").to_str().unwrap()]);
    desk.use_host(&server);
    desk.ok(&format!("inquisitor tenant set default --allow-tcp {meter} --plugin-secrets line=PASSWORD"));
    let query =
        json!({ "ask": "READ ${PASSWORD}", "pattern": r"^(?<value>\d+)$", "quantity": "level", "unit": "m" });
    let parameters = json!({ "address": meter, "timeout": LONG_TIMEOUT, "queries": [query] });
    let instrument = json!({ "type": "line", "probeInterval": "1s", "parameters": parameters });
    let manifest = json!({ "id": "safe", "instruments": [instrument], "capabilities": { "tcp": [meter] } });
    let id = submit(&server, &manifest.to_string(), &[]);
    until_failure(&server, "safe");
    desk.fails("inquisitor plugin capture safe", "came from behind a login");
    let page = text(&server, "/plugins/line");
    assert!(page.contains("came from behind a login") && !page.contains("READ hidden-secret"), "{page}");
    let shown = desk.ok("inquisitor plugin capture safe --whole-answers; cat tests/*");
    assert!(shown.contains("READ hidden-secret") && !shown.contains(SECRET), "{shown}");

    desk.ok("inquisitor tenant create other");
    for scope in ["--tenant other", "--tenant default --watch fridge"] {
        let key = json(&server, &format!("key create stranger --role operator {scope}"));
        desk.set("INQUISITOR_KEY", key["secret"].as_str().unwrap());
        let get = |path: &str| {
            desk.ok(&format!(r#"curl -s -H "x-inquisitor-key: $INQUISITOR_KEY" "$INQUISITOR_SERVER{path}""#))
        };
        for part in ["capture", "failures"] {
            assert!(get(&format!("/v1/inquiries/{id}/{part}")).contains("404"), "{scope}: {part}");
        }
        let page = get("/plugins/line");
        assert!(page.contains("<h1") && !page.contains("LOCKED"), "{scope}: {page}");
    }
}

#[test]
fn a_capture_has_the_rows_that_the_plugin_read() {
    let (desk, server) = host();
    submit(&server, FRIDGE, &[]);
    read(&server, "fridge", 4.25);
    let round = &attempts(&server, "fridge").pop().unwrap()["round"];
    desk.says(
        &format!("inquisitor plugin capture fridge --round {round} --out row.yaml; cat row.yaml"),
        "value: 4.25",
    );
    desk.says("inquisitor plugin test table row.yaml", "row.yaml: ok");
    desk.fails("inquisitor plugin capture fridge", "no failed call");
}

#[test]
fn the_open_breaker_of_one_instrument_costs_another_no_round() {
    let (desk, server) = host();
    desk.ok("inquisitor plugin push $target/test-components/hostile.wasm");
    for behaviour in ["panic", "none"] {
        let step = json!({ "name": "read", "type": "measurement", "instrument": "a", "parameters": { "behaviour": behaviour } });
        let manifest = json!({
            "id": behaviour,
            "instruments": [{ "id": "a", "type": "hostile", "probeInterval": "100ms" }],
            "protocol": { "type": "sequential", "phases": [{ "name": "execution", "steps": [step] }] },
        });
        submit(&server, &manifest.to_string(), &[]);
        server.until("the open breaker", || {
            desk.ok("inquisitor inquiry show panic --output json").find("the circuit breaker is open")
        });
    }
    server.until("ten rounds", || attempts(&server, "none").get(9).cloned());
    assert_eq!(json(&server, "inquiry logs none --failed"), json!([]));
    desk.says("inquisitor plugin capture panic", "trapped");
}

#[test]
#[ignore = "slow: builds a component"]
fn the_tutorial_leads_from_a_bad_answer_to_a_rollout() {
    needs(&[Need::WasmTarget]);
    let server = Server::start();
    let port = free_port();
    let mut page = Walkthrough::start("tutorials/mend-a-plugin.md", &[("5025", port.to_string())]);
    page.run(&format!("export INQUISITOR_SERVER={} INQUISITOR_KEY={API_KEY}", server.url()));
    page.follow_until("inquisitor submit");
    wait_for(port);
    page.follow_until("inquisitor inquiry logs");
    page.wait_until("inquisitor inquiry logs supply | grep -A99 trap | grep completed");
    page.finish();
}
