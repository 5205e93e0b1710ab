//! The `mqtt` plugin with a real broker.

use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use inquisitor_tests::peers::{free_port, installed, start, wait_for};
use inquisitor_tests::run_manifest;
use inquisitor_tests::server::{LONG_TIMEOUT, LONG_WALL};
use serde_json::{Value, json};

use crate::devices::publish;

fn manifest(address: &str, topic: &str) -> Value {
    let topic = json!({ "topic": topic, "quantity": "level", "unit": "m", "accuracy": 0.02, "retained_is_current": true });
    json!({
        "version": "1.0", "id": "tank", "name": "Tank", "metadata": { "author": "Tests" },
        "protocol": { "type": "parallel", "phases": ["execution"] },
        "instruments": [{
            "id": "gauge", "type": "mqtt", "capabilities": { "tcp": [address] },
            "parameters": { "address": address, "window": LONG_TIMEOUT, "stop_after": 10, "timeout": LONG_TIMEOUT, "topics": [topic] },
        }],
        "limits": { "wall": LONG_WALL },
        "requirements": [{ "id": "low", "quantity": "level", "unit": "m", "max": 5, "max_gap": "1h" }],
    })
}

fn run(manifest: &Value) -> Value {
    let folder = tempfile::tempdir().unwrap();
    run_manifest(folder.path(), &manifest.to_string(), &[]).json()
}

#[test]
fn two_runs_of_a_manifest_share_a_broker_that_limits_the_keep_alive() {
    let Some(program) = installed(&["/usr/sbin/mosquitto", "/usr/bin/mosquitto"].map(Path::new)) else {
        return;
    };
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let configuration =
        format!("user root\nallow_anonymous true\nmax_keepalive 30\nlistener {port} 127.0.0.1\n");
    std::fs::write(folder.path().join("broker.conf"), configuration).unwrap();
    let _broker = start(Command::new(program).args(["-c", "broker.conf"]).current_dir(folder.path()));
    wait_for(port);
    let address = format!("127.0.0.1:{port}");
    // The broker deals the messages out to both runs. Nine filters need two SUBSCRIBE packets.
    let mut manifest = manifest(&address, "$share/tests/tank/level");
    let topics = manifest["instruments"][0]["parameters"]["topics"].as_array_mut().unwrap();
    topics.splice(
        0..0,
        (0..8).map(|number| json!({ "topic": format!("other/{number}"), "quantity": "other", "unit": "1" })),
    );

    let has_ended = AtomicBool::new(false);
    let documents = thread::scope(|scope| {
        scope.spawn(|| {
            for level in ["1.01", "1.02", "1.03"].into_iter().cycle() {
                if has_ended.load(Ordering::Relaxed) {
                    break;
                }
                publish(&address, false, "tank/level", level);
                (0..8).for_each(|number| publish(&address, false, &format!("other/{number}"), level));
                thread::sleep(Duration::from_millis(50));
            }
        });
        let documents = [(); 2].map(|()| scope.spawn(|| run(&manifest))).map(thread::ScopedJoinHandle::join);
        has_ended.store(true, Ordering::Relaxed);
        documents
    });
    for document in documents.map(Result::unwrap) {
        assert_eq!(document["finding"]["verdict"], "VERIFIED", "{document:#}");
    }
}
