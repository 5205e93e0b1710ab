//! Steps that run for as long as a test wants, because their meter holds back its answers.

use std::io::Write as _;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::server::{LONG_WALL, get};
use serde_json::{Value, json};

use crate::devices::{device, hear, json_of};

/// A meter that answers only while it is released. It starts held. It speaks HTTP, so that its steps take no turns.
pub(crate) struct HeldMeter {
    address: String,
    is_held: Arc<(Mutex<bool>, Condvar)>,
    requests: Arc<AtomicUsize>,
}

impl HeldMeter {
    /// Starts the meter, and lets the cluster's default tenant reach it.
    pub(crate) fn of(cluster: &Cluster) -> Self {
        let is_held = Arc::new((Mutex::new(true), Condvar::new()));
        let shared = Arc::clone(&is_held);
        let requests = Arc::new(AtomicUsize::new(0));
        let heard = Arc::clone(&requests);
        let address = device(move |stream| {
            while hear(stream)? > 0 {
                heard.fetch_add(1, Ordering::Relaxed);
                drop(shared.1.wait_while(shared.0.lock().unwrap(), |is_held| *is_held));
                stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 11\r\n\r\n{\"level\":0}")?;
            }
            Ok(())
        });
        let granted = cluster.run(0, ["tenant", "set", "default", "--allow-http", &address]);
        assert_eq!(granted.code, 0, "{granted:?}");
        Self { address, is_held, requests }
    }

    pub(crate) fn requests(&self) -> usize {
        self.requests.load(Ordering::Relaxed)
    }

    pub(crate) fn hold(&self) {
        *self.is_held.0.lock().unwrap() = true;
    }

    pub(crate) fn release(&self) {
        *self.is_held.0.lock().unwrap() = false;
        self.is_held.1.notify_all();
    }

    /// Runs `stop`, and releases the meter once the host at `address` has begun to stop.
    pub(crate) fn release_during(&self, address: &str, stop: impl FnOnce()) {
        thread::scope(|scope| {
            scope.spawn(|| {
                while get(address, "/ready").is_some() {
                    thread::sleep(std::time::Duration::from_millis(20));
                }
                self.release();
            });
            stop();
        });
    }

    /// An inquiry that reads the meter in this many steps, of which four run at once.
    pub(crate) fn manifest(&self, id: &str, steps: usize) -> Value {
        let mut meter = json_of(&self.address);
        meter["id"] = json!("meter");
        meter["parameters"]["timeout"] = json!(600);
        let step =
            |number| json!({ "name": format!("s{number}"), "type": "measurement", "instrument": "meter" });
        let steps: Vec<Value> = (0..steps).map(step).collect();
        json!({
            "version": "1.0", "id": id, "name": "A long question", "metadata": { "author": "Tests" },
            "protocol": { "type": "parallel", "phases": [{ "name": "execution", "steps": steps }] },
            "instruments": [meter], "capabilities": { "http": [self.address] }, "limits": { "wall": LONG_WALL },
            "execution": { "concurrency": { "max_workers": 4 } },
        })
    }
}
