//! Tenants who take more than their share, against the real binary. After each attack, another tenant's inquiry must
//! reach its usual result. The attacks outlast a test's patience, so an inquiry that waited for one would fail the test.

use std::io::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use inquisitor_tests::http::{Answer, Request, ask};
use inquisitor_tests::server::{API_KEY, LONG_WALL, PATIENCE, Server};
use inquisitor_tests::{plugin, test_component};
use serde_json::{Value, json};
use socket2::{Domain, Socket, Type};

/// With these options, no timeout of the host ends an attack.
const PATIENT: [&str; 3] = ["--header-timeout=1h", "--body-timeout=1h", "--shutdown-timeout=1h"];

/// A step that lasts as long as a call may.
const SLEEP: &str = "behaviour: sleep, count: 600000";

/// A host with the hostile instrument and two tenants: one attacks, the other works.
struct Host {
    server: Server,
    attacker: String,
    neighbour: String,
}

impl Host {
    fn start(options: &[&str]) -> Self {
        Self::on(Server::with(&[options, &PATIENT].concat()))
    }

    fn on(server: Server) -> Self {
        let component = std::fs::read(test_component("hostile")).unwrap();
        assert!(server.ask("POST", "/v1/plugins", &component).is_some(), "{}", server.log());
        let tenant = |name: &str| {
            let body = json!({ "name": name, "policy": {} }).to_string();
            assert!(call(&server, API_KEY, "POST", "/v1/tenants", &body).is_good());
            let body = json!({ "name": name, "role": "operator", "tenant": name }).to_string();
            call(&server, API_KEY, "POST", "/v1/keys", &body).json()["secret"].as_str().unwrap().to_owned()
        };
        let (attacker, neighbour) = (tenant("attacker"), tenant("neighbour"));
        Self { server, attacker, neighbour }
    }

    fn submit(&self, key: &str, manifest: &str) -> String {
        let answer = call(&self.server, key, "POST", "/v1/inquiries", manifest);
        assert_eq!(answer.status, 201, "{}", String::from_utf8_lossy(&answer.body));
        answer.json()["id"].as_str().unwrap().to_owned()
    }

    fn attack(&self, manifest: &str) -> String {
        self.submit(&self.attacker, manifest)
    }

    fn inquiry(&self, id: &str) -> Value {
        call(&self.server, API_KEY, "GET", &format!("/v1/inquiries/{id}"), "").json()
    }

    fn ended(&self, id: &str) -> Value {
        self.server.until("the inquiry's end", || {
            let inquiry = self.inquiry(id);
            (inquiry["status"] != "running").then_some(inquiry)
        })
    }

    /// Check that another tenant's inquiry reaches its usual result.
    fn neighbour_is_well(&self) {
        let id = self.submit(&self.neighbour, &manifest("echo", "message: hello", ""));
        let inquiry = self.ended(&id);
        assert_eq!(inquiry["verdict"], "MEASURED", "{inquiry:#}\n{}", self.server.log());
    }
}

/// Send a request. Retries while the host is busy, as clients do.
fn call(server: &Server, key: &str, method: &str, path: &str, body: &str) -> Answer {
    let kind = if body.starts_with('{') { "application/json" } else { "application/yaml" };
    let headers = [("X-Inquisitor-Key", key), ("Content-Type", kind)];
    let address = server.url().strip_prefix("http://").unwrap();
    let request = Request { method, path, headers: &headers, body: body.as_bytes() };
    server.until("a place for a request", || {
        let answer = ask(address, &request, PATIENCE).ok()?;
        (answer.status != 503).then_some(answer)
    })
}

/// An inquiry of one step, with further sections.
fn manifest(plugin: &str, parameters: &str, more: &str) -> String {
    steps(1, plugin, parameters, more)
}

/// An inquiry of `count` steps that run at once.
fn steps(count: usize, plugin: &str, parameters: &str, more: &str) -> String {
    let step = |number| {
        format!(
            "        - {{ name: s{number}, type: measurement, instrument: one, parameters: {{ {parameters} }} }}\n"
        )
    };
    let steps: String = (0..count).map(step).collect();
    format!(
        "version: '1.0'\nid: load\nname: A load\nmetadata: {{ author: Tests }}\ninstruments: [{{ type: {plugin}, id: one }}]\n\
         protocol:\n  type: parallel\n  phases:\n    - name: execution\n      steps:\n{steps}{more}\n"
    )
}

/// The most steps at once that a manifest may ask for.
const AT_ONCE: &str = "execution: { concurrency: { max_workers: 100 } }";

fn outcomes(inquiry: &Value) -> Vec<&str> {
    inquiry["step_details"].as_array().unwrap().iter().map(|step| step["outcome"].as_str().unwrap()).collect()
}

fn axiom(expression: &str) -> String {
    format!("falsification: {{ axioms: [{{ expression: {} }}] }}", Value::from(expression))
}

#[test]
fn expressions_have_a_budget_and_findings_can_be_ended() {
    let host = Host::start(&[]);

    // An expression that doubles its size with each loop is refused before it runs on a reading.
    let doubling = format!("['aaaaaaaaaaaaaaaa']{} == []", ".map(x, x + x)".repeat(40));
    let bomb = manifest("echo", "message: hello", &axiom(&doubling));
    let answer = call(&host.server, &host.attacker, "POST", "/v1/inquiries/validate", &bomb).json();
    assert!(answer["diagnostics"][0]["message"].as_str().unwrap().contains("steps"), "{answer:#}");
    host.neighbour_is_well();

    // The size of a pattern is limited. It is compiled once, not for each of the many readings.
    let pattern = |classes| format!("!unit.matches(r'{}')", r"\w".repeat(classes));
    let many = "behaviour: huge-series, count: 50000";
    let huge = manifest("hostile", many, &axiom(&pattern(64)));
    let answer = call(&host.server, &host.attacker, "POST", "/v1/inquiries", &huge);
    assert_eq!(answer.status, 422);
    assert!(answer.json()["detail"].as_str().unwrap().contains("too large when it is compiled"));
    let pattern = pattern(4);
    let id = host.attack(&manifest("hostile", many, &axiom(&pattern)));
    assert_eq!(host.ended(&id)["verdict"], "MEASURED");

    // Each of the many readings takes almost all the steps that it may. So the finding takes minutes, but it can be cancelled.
    let slow = format!("value < 2.0 || [{}].map(x, [x, x, x, x, x, x, x, x]).size() < 0", "1,".repeat(1000));
    let slow = manifest("hostile", many, &axiom(&slow.replace("value < 2.0 || ", "value < 0.0 || ")));
    let is_drawing = |id: &str| {
        host.server.until("the records of all steps", || {
            let inquiry = host.inquiry(id);
            (inquiry["recorded"] == inquiry["steps"]).then_some(())
        });
        assert_eq!(host.inquiry(id)["status"], "running", "the attack is too weak");
    };
    let id = host.attack(&slow);
    is_drawing(&id);
    host.neighbour_is_well();
    let cancel = format!("/v1/inquiries/{id}/cancel");
    assert!(call(&host.server, &host.attacker, "POST", &cancel, "").is_good());
    assert_eq!(host.ended(&id)["status"], "aborted");

    // A time limit ends such a finding too, and it does not delay the host's end.
    let id = host.attack(&format!("{slow}execution: {{ timeout: 2s }}\n"));
    assert_eq!(host.ended(&id)["status"], "aborted");
    let id = host.attack(&slow);
    is_drawing(&id);
    host.server.signal("TERM");
    let (code, folder) = host.server.ended();
    assert_eq!(code, Some(0));
    let inquiry = call(&Server::on(folder, &[]), API_KEY, "GET", &format!("/v1/inquiries/{id}"), "").json();
    assert_eq!(inquiry["status"], "running", "the host waited for the finding before it stopped");
}

#[test]
fn no_tenant_switches_a_plugin_off_or_takes_all_places() {
    let host = Host::start(&[]);

    // Failures from limits that the manifest sets do not count against the plugin. Failures of one tenant do not
    // affect the plugin for others.
    let starved = host.attack(&steps(8, "echo", "message: hello", "limits: { fuel: 1 }"));
    assert_eq!(outcomes(&host.ended(&starved)), ["fuel-limit"; 8]);
    let trapped = host.attack(&steps(8, "hostile", "behaviour: panic", AT_ONCE));
    host.neighbour_is_well();
    let id = host.submit(&host.neighbour, &manifest("hostile", "behaviour: none", ""));
    assert_eq!(outcomes(&host.ended(&id)), ["completed"]);
    assert!(outcomes(&host.ended(&trapped)).contains(&"trap"));

    // More waiting steps than places for calls, in more inquiries than run at once.
    let long = steps(20, "hostile", SLEEP, &format!("{AT_ONCE}\nlimits: {{ wall: {LONG_WALL} }}"));
    for _ in 0..70 {
        host.attack(&long);
    }
    host.neighbour_is_well();
    host.neighbour_is_well();
}

#[test]
#[ignore = "slow: fills the memory of a host"]
fn what_runs_at_once_fits_into_the_memory_that_there_is() {
    const MIB: f64 = 512.0;
    // Start with an empty cache, so that a shipped plugin must also be compiled within this memory.
    let folder = tempfile::tempdir().unwrap();
    std::fs::copy(plugin("echo"), folder.path().join("echo.wasm")).unwrap();
    let cache = folder.path().join("cache").display().to_string();
    let options = ["--max-memory", "512MiB", "--cache-dir", &cache];
    let host = Host::on(Server::from_plugins(folder.path(), &[&options[..], &PATIENT].concat()));
    let hoards: Vec<String> =
        (0..2).map(|_| host.attack(&steps(6, "hostile", "behaviour: memory-bomb", AT_ONCE))).collect();
    let mut most: f64 = 0.0;
    for id in &hoards {
        while host.inquiry(id)["status"] == "running" {
            most = most.max(host.server.resident_mib());
        }
        assert_eq!(outcomes(&host.inquiry(id)), ["memory-limit"; 6]);
    }
    assert!(most < MIB, "{most} MiB were resident");
    host.neighbour_is_well();

    // Request bodies that never end take little memory, and leave room for others.
    let address = host.server.url().strip_prefix("http://").unwrap();
    let half = |_| {
        let mut stream = TcpStream::connect(address).unwrap();
        let head = format!(
            "POST /v1/inquiries HTTP/1.1\r\nHost: x\r\nX-Inquisitor-Key: {}\r\nContent-Length: 8000000\r\n\r\n",
            host.attacker
        );
        stream.write_all(head.as_bytes()).unwrap();
        stream.set_write_timeout(Some(Duration::from_secs(1))).unwrap();
        // Fails if the host refuses the request.
        let _ = stream.write_all(&vec![b' '; 7_000_000]);
        stream
    };
    let held: Vec<TcpStream> = (0..100).map(half).collect();
    let resident = host.server.resident_mib();
    assert!(resident < MIB, "{resident} MiB are resident");
    host.neighbour_is_well();
    drop(held);
}

#[test]
fn a_step_that_ends_the_host_again_and_again_is_named_and_not_tried_for_ever() {
    let host = Host::start(&[]);
    let id = host.attack(&manifest("hostile", SLEEP, &format!("limits: {{ wall: {LONG_WALL} }}")));
    let Host { mut server, attacker, neighbour } = host;
    for note in [" 1 false ", " 2 true "] {
        // The host's note counts how often the step was started but did not end, and says whether it ran alone.
        let running = server.folder().join("data/running/markers");
        server.until("the step's start", || {
            std::fs::read_to_string(&running).ok()?.contains(note).then_some(())
        });
        server.signal("KILL");
        let (_, folder) = server.ended();
        server = Server::on(folder, &[]);
    }
    let host = Host { server, attacker, neighbour };
    assert_eq!(outcomes(&host.ended(&id)), ["host-died"]);
    assert!(host.server.log().contains("the host died while this step ran"));
    host.neighbour_is_well();
}

#[test]
fn a_stranger_who_holds_all_connections_keeps_no_probe_out() {
    let host = Host::start(&["--max-connections", "16"]);
    let address = host.server.url().strip_prefix("http://").unwrap().to_owned();
    let mut held: Vec<TcpStream> = (0..100).filter_map(|_| TcpStream::connect(&address).ok()).collect();
    let mut ask_on_all = || {
        for stream in &mut held {
            let _ = stream.write_all(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n");
        }
    };
    ask_on_all();
    for _ in 0..5 {
        ask_on_all();
        // An orchestrator gives up after three failures in a row.
        let mut probes = (0..3).map(|_| ask(&address, &Request::get("/ready"), PATIENCE));
        assert!(probes.any(|probe| probe.is_ok_and(|answer| answer.status == 200)));
    }
}

#[test]
fn strangers_at_many_addresses_hold_back_nobody_who_has_a_key() {
    let host = Host::start(&["--max-connections", "16"]);
    let address: SocketAddr = host.server.url().strip_prefix("http://").unwrap().parse().unwrap();
    let held = (0..200).filter_map(|number| {
        let own: SocketAddr = ([127, 0, 0, 10 + number % 10], 0).into();
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None).ok()?;
        socket.bind(&own.into()).ok()?;
        socket.connect(&address.into()).ok()?;
        let mut stream = TcpStream::from(socket);
        stream.write_all(b"GET / HTTP/1.1\r\n").ok()?;
        Some(stream)
    });
    let _held: Vec<TcpStream> = held.collect();
    host.neighbour_is_well();
}
