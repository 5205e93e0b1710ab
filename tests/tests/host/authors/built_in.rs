//! A host moves running watches to its own builds of the built-in plugins.

use std::io::{Read as _, Write as _};

use inquisitor_tests::fixture;
use inquisitor_tests::server::Server;
use serde_json::{Value, json};

use crate::devices::{device, json_of};
use crate::formats::unpack;
use crate::fridge::{document, json, submit, succeeded};
use crate::hook::{DOWN, Hook, OK, OPTIONS};
use crate::proof::support::{assert_agrees, export, text, verify};

/// The build of `json` in the fixture of format 11.
const OLD_JSON: &str = "1bfb928a7da6281df9bf3b1567ea7d6eeb8c3780224fcba1411176d6f933f480";

/// Starts a host that has the old build in place of its own, and may reach the `peers`.
fn old_host(peers: &[&Hook], options: &[&str]) -> Server {
    let folder = tempfile::tempdir().unwrap();
    let old = folder.path().join("json.wasm");
    let (prefix, rest) = OLD_JSON.split_at(2);
    std::fs::copy(unpack(11).path().join("data/blobs").join(prefix).join(rest), &old).unwrap();
    let server = Server::on(folder, &[&OPTIONS, options, &["--plugin", text(&old)]].concat());
    for peer in peers {
        succeeded(server.run(["tenant", "set", "default", "--add", "--allow-http", &peer.address]));
    }
    server
}

/// A watch of a tank whose level must stay below 3 m.
fn tank(id: &str, device: &Hook, receiver: &Hook, interval: &str) -> Value {
    let mut instrument = json_of(&device.address);
    instrument["id"] = json!("gauge");
    instrument["probeInterval"] = json!(interval);
    instrument["capabilities"] = json!({ "http": [device.address] });
    instrument["parameters"]["values"][0]["accuracy"] = json!(0.1);
    json!({
        "id": id,
        "instruments": [instrument],
        "requirements": [{ "quantity": "level", "unit": "m", "max": 3, "max_gap": "3h" }],
        "alarms": { "notify": [{ "url": format!("http://{}/", receiver.address), "events": ["trouble"] }] },
    })
}

fn shown(server: &Server, watch: &str) -> Value {
    document(server, &format!("/v1/inquiries/{watch}"))
}

fn runs_old_build(server: &Server, watch: &str) -> bool {
    shown(server, watch)["instruments"]["gauge"]["digest"] == OLD_JSON
}

fn until_level(server: &Server, watch: &str, level: f64) {
    server.until("the level", || (shown(server, watch)["states"][0]["value"] == level).then_some(()));
}

fn until_told(server: &Server, receiver: &Hook, kind: &str, words: &str) {
    server.until(words, || {
        receiver.of_type(kind).into_iter().find(|notice| notice.to_string().contains(words))
    });
}

#[test]
fn submitted_and_declared_watches_move_with_their_open_alarms() {
    let device = Hook::start(("200 OK", r#"{"level":4}"#));
    let receiver = Hook::start(OK);
    let manifests = tempfile::tempdir().unwrap();
    let declared = ["--manifest-dir", text(manifests.path())];
    let server = old_host(&[&device, &receiver], &declared);
    let file = manifests.path().join("tank.json");
    std::fs::write(file, tank("declared", &device, &receiver, "200ms").to_string()).unwrap();
    submit(&server, &tank("submitted", &device, &receiver, "200ms").to_string(), &[]);
    let open_alarms = |server: &Server| {
        Vec::from_iter(json(server, "alarm list").as_array().unwrap().iter().map(|alarm| alarm["id"].clone()))
    };
    let alarms =
        server.until("both alarms", || Some(open_alarms(&server)).filter(|alarms| alarms.len() == 2));

    let server = Server::on(server.stop("TERM"), &[&OPTIONS[..], &declared].concat());
    for watch in ["declared", "submitted"] {
        server.until("the move", || (!runs_old_build(&server, watch)).then_some(()));
    }
    device.answer(("200 OK", r#"{"level":5}"#));
    for watch in ["declared", "submitted"] {
        until_level(&server, watch, 5.0);
        let changes = &shown(&server, watch)["predecessor"]["changes"];
        assert_eq!(*changes, json!(["instruments.gauge.digest: changed to another build of the plugin"]));
    }
    assert_eq!(open_alarms(&server), alarms);
    let moved = shown(&server, "declared")["id"].clone();
    server.until("the file's new inquiry", || {
        let file = &document(&server, "/v1/manifests")["items"][0];
        (file["state"] == "running" && file["inquiry"] == moved).then_some(())
    });

    let moved = shown(&server, "submitted")["id"].as_str().unwrap().to_owned();
    succeeded(server.run(["inquiry", "cancel", &moved]));
    server.until("its end", || (shown(&server, &moved)["status"] == "concluded").then_some(()));
    assert_agrees(&export(&server, &moved, &[]));
}

#[test]
fn receivers_hear_of_a_watch_that_has_gone_back_or_cannot_move() {
    let device = Hook::start(("200 OK", r#"{"level":1}"#));
    let receiver = Hook::start(OK);
    let server = old_host(&[&device, &receiver], &[]);
    // The old build has no second round, so only the new one finds the device broken.
    submit(&server, &tank("unlucky", &device, &receiver, "1h").to_string(), &[]);
    let mut pinned = tank("pinned", &device, &receiver, "1h");
    pinned["instruments"][0]["type"] = json!(format!("json@sha256:{OLD_JSON}"));
    submit(&server, &pinned.to_string(), &[]);
    until_level(&server, "unlucky", 1.0);
    until_level(&server, "pinned", 1.0);
    let folder = server.stop("TERM");
    device.answer(DOWN);

    let server = Server::on(folder, &OPTIONS);
    until_told(&server, &receiver, "trouble.began", "its manifest names the older build");
    until_told(&server, &receiver, "trouble.began", "`gauge` failed with the new build");
    server.until("the way back", || runs_old_build(&server, "unlucky").then_some(()));

    device.answer(("200 OK", r#"{"level":2}"#));
    let rollout = server.run(["plugin", "rollout", "json"]);
    assert!(rollout.stdout.contains("unlucky has moved"), "{rollout:?}");
    until_told(&server, &receiver, "trouble.ended", "unlucky runs the host's plugins now");
}

#[test]
fn a_trial_goes_on_through_an_edit_and_the_way_back_keeps_that_edit() {
    let device = Hook::start((
        "200 OK",
        json!({ "level": 1, "at": jiff::Timestamp::now().to_string() }).to_string().leak(),
    ));
    let receiver = Hook::start(OK);
    let server = old_host(&[&device, &receiver], &[]);
    let mut manifest = tank("tank", &device, &receiver, "1h");
    manifest["instruments"][0]["parameters"]["values"][0]["time"] = json!("/at");
    submit(&server, &manifest.to_string(), &[]);
    server.until("a reading", || (shown(&server, "tank")["step_details"][0]["readings"] == 1).then_some(()));

    // The new build gets the old one's state, so it knows the reading. A round without a reading leaves the trial open.
    let server = Server::on(server.stop("TERM"), &OPTIONS);
    server.until("a round of the new build", || {
        let has_moved = !runs_old_build(&server, "tank");
        (has_moved && shown(&server, "tank")["step_details"][0]["outcome"] == "completed").then_some(())
    });
    device.answer(DOWN);
    manifest["name"] = json!("Edited");
    submit(&server, &manifest.to_string(), &["--replace"]);
    server.until("the way back", || runs_old_build(&server, "tank").then_some(()));
    assert_eq!(shown(&server, "tank")["name"], "Edited");
}

/// Starts a Modbus device whose registers all hold 5.
fn modbus_device() -> String {
    device(|stream| {
        let mut request = [0; 12];
        loop {
            stream.read_exact(&mut request)?;
            let count = request[11];
            let head = [0, 3 + 2 * count, request[6], request[7], 2 * count];
            stream.write_all(&[&request[..4], &head, &[0, 5].repeat(count.into())].concat())?;
        }
    })
}

#[test]
fn only_a_watch_whose_line_is_too_slow_goes_on_reading_between_its_registers() {
    let folder = tempfile::tempdir().unwrap();
    let old = folder.path().join("modbus.wasm");
    let packed = std::fs::File::open(fixture("formats/modbus-0b2be3d.wasm.zst")).unwrap();
    std::fs::write(&old, zstd::decode_all(packed).unwrap()).unwrap();
    let manifests = tempfile::tempdir().unwrap();
    let declared = [&OPTIONS[..], &["--manifest-dir", text(manifests.path())]].concat();
    let server = Server::on(folder, &[&declared[..], &["--plugin", text(&old)]].concat());
    let receiver = Hook::start(OK);
    succeeded(server.run(["tenant", "set", "default", "--add", "--allow-http", &receiver.address]));
    // One request fits in a second, and two do not.
    let meter = |id: &str, interval: &str| {
        let address = modbus_device();
        succeeded(server.run(["tenant", "set", "default", "--add", "--allow-tcp", &address]));
        format!(
            "id: {id}
instruments:
  - id: meter # in the cellar
    type: modbus
    probeInterval: {interval}
    capabilities: {{ tcp: ['{address}'] }}
    parameters:
      address: '{address}'
      pause_between_requests: 0.6
      registers: [{{ at: 0, quantity: voltage, unit: V }}, {{ at: 4, quantity: current, unit: A }}]
requirements: [{{ quantity: voltage, unit: V, max: 9, max_gap: 1h }}]
alarms: {{ notify: [{{ url: 'http://{}/', events: [trouble] }}] }}
",
            receiver.address
        )
    };
    let hurried = meter("hurried", "1s");
    let calm = meter("calm", "1min");
    submit(&server, &hurried, &[]);
    submit(&server, &calm, &[]);
    std::fs::write(manifests.path().join("meter.yaml"), meter("declared", "1s")).unwrap();
    server.until("the declared watch", || server.ask("GET", "/v1/inquiries/declared", b""));

    let server = Server::on(server.stop("TERM"), &declared);
    let moved_text = |watch: &str| {
        server.until("the move", || shown(&server, watch)["predecessor"].is_object().then_some(()));
        String::from_utf8(server.ask("GET", &format!("/v1/inquiries/{watch}/manifest"), b"").unwrap())
            .unwrap()
    };
    assert_eq!(moved_text("calm"), calm);
    assert_eq!(
        moved_text("hurried"),
        hurried.replace("parameters:\n", "parameters:\n      read_gaps: true\n")
    );
    until_told(&server, &receiver, "trouble.began", "too slow without `read_gaps: true`");
    assert_eq!(shown(&server, "declared")["predecessor"], Value::Null);

    let moved = shown(&server, "hurried")["id"].as_str().unwrap().to_owned();
    succeeded(server.run(["inquiry", "cancel", &moved]));
    server.until("its end", || (shown(&server, &moved)["status"] == "concluded").then_some(()));
    assert_eq!(verify(&export(&server, &moved, &[]), &[])["differences"], json!([]));
}
