//! Binary messages reach plugins as they were sent, and stay so in captures and bundles.

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::peers::free_port;
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use crate::desk::Desk;
use crate::devices::{mosquitto, publish_bytes};
use crate::fridge::{FRIDGE, json, submit};
use crate::proof::support::{assert_agrees, export};

const FRAME: &[u8] = b"\xcb\xf6\x0b\x0d\x03\x76";
const FRAME_IN_HEX: &str = "cbf60b0d0376";
const BINARY: (&str, &str) = ("content-type", "application/octet-stream");
const JSON: (&str, &str) = ("content-type", "application/json");
const GZIP: (&str, &str) = ("content-encoding", "gzip");
const ROWS: &str = "/v1/manifests/pushed/rows";

#[track_caller]
fn assert_answer(
    server: &Server,
    path: &str,
    headers: &[(&str, &str)],
    body: &[u8],
    status: u16,
    words: &str,
) {
    let headers = [headers, &[("x-inquisitor-key", API_KEY)]].concat();
    let request = Request { method: "POST", path, headers: &headers, body };
    let answer = ask(server.url().trim_start_matches("http://"), &request, PATIENCE).unwrap();
    let text = String::from_utf8(answer.body).unwrap();
    assert!(answer.status == status && text.contains(words), "{}: {text}", answer.status);
}

fn watch(server: &Server, id: &str, plugin: &str, source: &Value) -> String {
    let instrument = json!({ "type": plugin, "probeInterval": "200ms", "source": source, "parameters": { "column": "value" } });
    submit(server, &json!({ "id": id, "instruments": [instrument] }).to_string(), &[])
}

fn push_source() -> Value {
    json!({ "type": "push", "parameters": { "types": { "value": "bytes" } } })
}

fn watch_broker(desk: &Desk, server: &Server, plugin: &str, address: &str, kind: &str) {
    desk.ok(&format!("inquisitor tenant set default --allow-tcp {address}"));
    let parameters = json!({ "topics": ["s"], "window": "1s", "types": { "value": kind } });
    let source = json!({ "type": "stream", "url": format!("mqtt://{address}"), "parameters": parameters });
    watch(server, "heard", plugin, &source);
}

/// Returns the values of a watch, if it has at least `count`. Bytes are in hexadecimal.
fn values(server: &Server, id: &str, count: usize) -> Option<Vec<Value>> {
    let page: Value =
        serde_json::from_slice(&server.ask("GET", &format!("/v1/inquiries/{id}/readings"), b"")?).ok()?;
    let items = page["items"].as_array().filter(|items| items.len() >= count)?;
    Some(items.iter().map(|item| item["value"].clone()).collect())
}

#[test]
fn a_binary_push_needs_a_declaration() {
    let mut desk = Desk::new();
    let server = Server::start();
    desk.use_host(&server);
    submit(&server, FRIDGE, &[]);
    assert_answer(&server, "/v1/manifests/fridge/rows", &[BINARY], FRAME, 415, "types: { value: bytes }");

    let instrument = json!({ "type": "table", "probeInterval": "1h", "source": push_source(), "parameters": { "value": "level", "unit": "m" } });
    submit(&server, &json!({ "id": "pushed", "instruments": [instrument] }).to_string(), &[]);
    assert_answer(&server, ROWS, &[BINARY], FRAME, 200, r#""rows":1"#);
    assert_answer(&server, ROWS, &[BINARY], b"", 200, r#""rows":1"#);
    assert_answer(&server, ROWS, &[BINARY], &vec![0; 50_000], 400, "more than 46080 bytes");
    assert_answer(&server, ROWS, &[BINARY, GZIP], b"\x1f\x8b", 400, "no gzip");
    assert_answer(&server, ROWS, &[JSON], br#"{"value":"cb f6"}"#, 400, "is not base64");
    desk.write("frame.bin", FRAME);
    desk.says("inquisitor inquiry push pushed frame.bin", "1 rows");
    desk.fails("inquisitor inquiry push pushed - < frame.bin", "add --binary");
}

#[test]
fn a_binary_message_in_a_column_of_text_is_a_loss() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let mut desk = Desk::new();
    let server = Server::start();
    desk.use_host(&server);
    let address = format!("127.0.0.1:{port}");
    watch_broker(&desk, &server, "echo", &address, "text");
    server.until("the loss", || {
        publish_bytes(&address, false, "s", FRAME);
        publish_bytes(&address, false, "s", b"open");
        let finding = server.ask("GET", "/v1/inquiries/heard/findings", b"")?;
        String::from_utf8_lossy(&finding).contains("is not text").then_some(())
    });
}

/// Sends frames in every way to the project `frames`, which returns each cell as a reading.
fn frames_reach_the_plugin(mut desk: Desk) {
    desk.ok("cd frames; inquisitor plugin build --out ../frames.wasm");
    let server = Server::start();
    desk.use_host(&server);
    desk.ok("inquisitor plugin push frames.wasm");
    let id = watch(&server, "pushed", "frames", &push_source());

    desk.write("frame.bin", FRAME);
    desk.ok(
        r"inquisitor inquiry push pushed frame.bin; printf 4.2 | inquisitor inquiry push pushed --binary -",
    );
    desk.ok(r"printf '\x1f\x8b\x01' | gzip > packed");
    let push = |path: &str, headers: &[_], body: &[u8]| {
        assert_answer(&server, path, headers, body, 200, r#""rows":1"#);
    };
    push(ROWS, &[BINARY], b"{}");
    push(ROWS, &[BINARY], b"");
    push(ROWS, &[], b"\x1f\x8b\0");
    push(ROWS, &[BINARY, GZIP], &std::fs::read(desk.path("packed")).unwrap());
    push(ROWS, &[JSON], br#"{"value":"AP8="}"#);
    push(&format!("/v1/inquiries/{id}/rows"), &[BINARY], FRAME);
    let expected = [FRAME_IN_HEX, "342e32", "7b7d", "1f8b00", "1f8b01", "00ff", FRAME_IN_HEX];
    assert_eq!(server.until("the frames", || values(&server, "pushed", expected.len())), expected);
    desk.ok("inquisitor inquiry cancel pushed; inquisitor inquiry logs pushed --follow");
    assert_agrees(&export(&server, &id, &[]));

    let steps = json(&server, "inquiry logs pushed");
    let attempts = steps.as_array().unwrap().last().unwrap()["attempts"].as_array().unwrap();
    let has_frame = |attempt: &Value| {
        let capture =
            format!("inquisitor plugin capture pushed --round {} --out frame.yaml", attempt["round"]);
        desk.ok(&format!("rm -f frame.yaml; {capture}; cat frame.yaml")).contains("cb f6 0b 0d 03 76")
    };
    assert!(attempts.iter().rev().any(has_frame));
    desk.says("inquisitor plugin test frames.wasm frame.yaml", "frame.yaml: ok");

    let (_broker, port) = mosquitto();
    let address = format!("127.0.0.1:{port}");
    watch_broker(&desk, &server, "frames", &address, "bytes");
    let heard = server.until("a message", || {
        publish_bytes(&address, false, "s", FRAME);
        values(&server, "heard", 1)
    });
    assert_eq!(heard[0], FRAME_IN_HEX);
}

#[test]
#[ignore = "slow: builds a crate of its own"]
fn frames_reach_rust() {
    needs(&[Need::Mosquitto, Need::WasmTarget]);
    let desk = Desk::new();
    desk.ok("inquisitor plugin new frames --template table; cp $repository/Cargo.lock frames");
    desk.ok("cp $repository/tests/fixtures/frames/lib.rs frames/src");
    frames_reach_the_plugin(desk);
}

#[test]
#[ignore = "slow: builds and compiles a component"]
fn frames_reach_python() {
    needs(&[Need::Mosquitto]);
    let desk = Desk::new();
    desk.python_project("frames", "--template table");
    desk.ok("cp $repository/tests/fixtures/frames/probe.py frames");
    frames_reach_the_plugin(desk);
}

#[test]
#[ignore = "slow: builds and compiles a component"]
fn frames_reach_typescript() {
    needs(&[Need::Mosquitto, Need::Node]);
    let desk = Desk::new();
    desk.ok("inquisitor plugin new frames --language typescript --template table; rm -r frames/tests");
    desk.ok("cp $repository/tests/fixtures/frames/probe.ts frames");
    frames_reach_the_plugin(desk);
}

#[test]
#[ignore = "slow: builds and compiles a component"]
fn the_lorawan_example_reads_two_frames_and_loses_the_one_that_its_decoder_refuses() {
    needs(&[Need::Node]);
    let port = free_port();
    let printed = Desk::new()
        .ok(&format!("inquisitor example lorawan; PORT={port} lorawan/run.sh 2>&1 || echo exit $?"));
    let printed = Vec::from_iter(printed.split_whitespace()).join(" ");
    for expected in ["INCONCLUSIVE", "28.3", "the decoder refused a frame: probe disconnected", "exit 3"] {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
}
