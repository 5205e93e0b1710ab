//! Sends unusual input to a running host: mutated components, policies, requests without a key, handshakes of
//! members, and requests that schemathesis makes from the host's own description of its API. Also tests expressions,
//! which need no host. Runs are short here; `cargo xtask fuzz TARGET --seconds N` runs one for longer.

#[path = "../../fuzz/src/judge.rs"]
mod judge;
#[path = "../../fuzz/src/one_plugin.rs"]
mod one_plugin;

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::process::Command;
use std::time::{Duration, Instant};

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use inquisitor_tests::stranger::{greeted, hello, told};
use inquisitor_tests::{plugin, python_program, repository};
use rustls::version::TLS13;
use serde_json::Value;

/// Length of each run.
fn duration(short: u64) -> Duration {
    let asked = std::env::var("FUZZ_SECONDS").ok().and_then(|text| text.parse().ok());
    Duration::from_secs(asked.unwrap_or(short))
}

/// A simple generator without dependencies: xorshift with a fixed seed.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0
    }

    fn below(&mut self, bound: usize) -> usize {
        usize::try_from(self.next() % bound.max(1) as u64).unwrap()
    }

    fn of<'a, T>(&mut self, all: &'a [T]) -> &'a T {
        &all[self.below(all.len())]
    }
}

/// Repeat `turn` until the time is over. Returns how often it ran.
fn again_and_again(short: u64, mut turn: impl FnMut(&mut Random)) -> u32 {
    let (end, mut random, mut turns) = (Instant::now() + duration(short), Random(0x5e_ed0f_c0de), 0);
    while Instant::now() < end {
        turn(&mut random);
        turns += 1;
    }
    turns
}

fn is_unharmed(server: &Server) {
    assert!(server.get("/health").is_some());
    assert!(!server.log().contains("panicked"), "{}", server.log());
}

/// Change a component in one of the ways in which files get damaged, by accident or on purpose.
fn mutate(random: &mut Random, component: &[u8]) -> Vec<u8> {
    let mut bytes = component.to_vec();
    for _ in 0..=random.below(4) {
        let at = random.below(bytes.len());
        match random.below(7) {
            0 => bytes.truncate(at),
            1 => bytes[at] ^= 1 << random.below(8),
            2 => bytes[at] = random.next() as u8,
            // Lengths are LEB128 numbers near the start of a section.
            3 => {
                let end = (at + 5).min(bytes.len());
                bytes.splice(at..end, [0xff, 0xff, 0xff, 0xff, 0x0f]);
            }
            4 => {
                let end = (at + random.below(4096)).min(bytes.len());
                let piece = bytes[at..end].to_vec();
                bytes.splice(at..at, piece);
            }
            5 => {
                let end = (at + random.below(4096)).min(bytes.len());
                bytes.drain(at..end);
            }
            _ => {
                let near = random.below(64).min(bytes.len() - 1);
                bytes[near] = random.next() as u8;
            }
        }
        if bytes.is_empty() {
            bytes.push(0);
        }
    }
    bytes
}

fn post(server: &Server, body: &[u8]) -> u16 {
    let address = server.url().strip_prefix("http://").unwrap();
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    write!(
        stream,
        "POST /v1/plugins HTTP/1.1\r\nHost: {address}\r\nAuthorization: Bearer {API_KEY}\r\nContent-Type: application/wasm\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    )
    .unwrap();
    // The host may answer and close the connection before it has read everything.
    let _ = stream.write_all(body);
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    let head = String::from_utf8_lossy(&answer[..answer.len().min(64)]).into_owned();
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok());
    status.unwrap_or_else(|| panic!("no answer but `{head}`; the host's log:\n{}", server.log()))
}

#[test]
#[ignore = "slow: fuzzes a host"]
fn upload() {
    let server = Server::start();
    let component = std::fs::read(plugin("echo")).unwrap();
    let mut taken = 0_u32;
    let sent = again_and_again(6, |random| {
        let bytes = mutate(random, &component);
        let status = post(&server, &bytes);
        taken += u32::from(status < 300);
        // After a change in a custom section or in data, the component is still valid, but its version may exist already.
        let expected = matches!(status, 200 | 201 | 409 | 413 | 422 | 429);
        assert!(expected, "{status}; the host's log:\n{}", server.log());
    });
    is_unharmed(&server);
    println!("{sent} uploads, {taken} taken");
}

/// Components that import what the host has, or almost has, with types that it does not expect.
#[test]
fn imports() {
    const INTERFACES: [(&str, &str); 10] = [
        ("wasi:clocks/monotonic-clock", "now"),
        ("wasi:random/random", "get-random-bytes"),
        ("wasi:cli/exit", "exit"),
        ("wasi:io/poll", "pollable"),
        ("wasi:filesystem/preopens", "get-directories"),
        ("wasi:sockets/tcp", "[method]tcp-socket.accept"),
        ("wasi:http/outgoing-handler", "handle"),
        ("inquisitor:instrument/context", "log"),
        ("inquisitor:instrument/substrate", "open"),
        ("env", "system"),
    ];
    const VERSIONS: [&str; 7] =
        ["", "@", "@0.2.999", "@0.3.0-rc", "@2.0.0", "@0.2.0+\\1b[2J", "@18446744073709551616.ä"];
    const TYPES: [&str; 7] = [
        "(func)",
        "(func (result u64))",
        r#"(func (param "len" u64) (result (list u8)))"#,
        r#"(func (param "a" (list (option string))) (result (result)))"#,
        "(type (sub resource))",
        "(instance)",
        "(core module)",
    ];
    const EXPORTS: &str = r#"(instance $none)
        (export "inquisitor:instrument/metadata@1.0.0" (instance $none))
        (export "inquisitor:instrument/instrument@1.0.0" (instance $none))"#;
    let server = Server::start();
    let sent = again_and_again(3, |random| {
        let imports = (0..=random.below(3)).map(|_| {
            let ((interface, item), kind) = (random.of(&INTERFACES), random.of(&TYPES));
            // Mostly a version that is served, so that the component gets as far as the linker.
            let served = if interface.starts_with("wasi") { "@0.2.0" } else { "@1.0.0" };
            let version = if random.below(4) == 0 { random.of(&VERSIONS) } else { served };
            match random.below(8) {
                0 => format!(r#"(import "{interface}{version}" {kind})"#),
                _ => format!(r#"(import "{interface}{version}" (instance (export "{item}" {kind})))"#),
            }
        });
        let text = format!("(component {} {EXPORTS})", imports.collect::<String>());
        let status = post(&server, &wat::parse_str(&text).unwrap());
        assert_eq!(status, 422, "{text}; the host's log:\n{}", server.log());
    });
    is_unharmed(&server);
    println!("{sent} components");
}

/// Requests without a key, as raw bytes.
#[test]
fn requests() {
    const SEEDS: [&[u8]; 5] = [
        b"GET /v1/inquiries?limit=1 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer inq_x\r\nConnection: close\r\n\r\n",
        b"POST /v1/inquiries HTTP/1.1\r\nHost: x\r\nContent-Type: application/yaml\r\nTransfer-Encoding: chunked\r\n\r\n3\r\na: \r\n0\r\n\r\n",
        b"POST /v1/plugins HTTP/1.1\r\nHost: x\r\nContent-Type: application/wasm\r\nContent-Length: 4\r\n\r\n\0asmGET /health HTTP/1.1\r\nHost: x\r\n\r\n",
        b"GET /v1/inquiries/01a20f5b-08d0-7221-ac69-e1eddc64d029/events HTTP/1.1\r\nHost: x\r\nLast-Event-ID: 7\r\nX-Inquisitor-Key: x\r\n\r\n",
        // HTTP/2: a preface, settings, and GET /v1/me on stream 1.
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\0\0\x0d\x01\x05\0\0\0\x01\x82\x86\x04\x06/v1/me\x01\x01x",
    ];
    let server = Server::start();
    let address = server.url().strip_prefix("http://").unwrap();
    let sent = again_and_again(4, |random| {
        let seed = *random.of(&SEEDS);
        let request = mutate(random, seed);
        let answer = exchange(address, &request);
        let answer = String::from_utf8_lossy(&answer);
        // Whatever the path became, the answer must not contain a tenant's data.
        assert!(!answer.contains("\"items\"") && !answer.contains("HTTP/1.1 5"), "{request:?}: {answer}");
    });
    is_unharmed(&server);
    println!("{sent} requests");
}

/// Policies from an administrator. An accepted policy must be stored exactly as it was sent, and must take effect.
#[test]
fn policies() {
    const WORDS: [&str; 24] = [
        "null",
        "true",
        "-1",
        "0",
        "1e400",
        "18446744073709551616",
        "\"\"",
        "\"*\"",
        "\"*:*\"",
        "\"[::]:0\"",
        "\"/\"",
        "\"..\"",
        "\"\\u0000\"",
        "\"sha256:0\"",
        "\"echo@1\"",
        "\"1y\"",
        "\"64MiB\"",
        "\"TOKEN\"",
        "[]",
        "{}",
        "[[]]",
        "{\"path\":\"/srv\",\"read_only\":false}",
        "{\"to\":\"a:1\",\"headers\":{\"A\":\"${B}\"}}",
        "\"ß\u{202e}\"",
    ];
    const NAMES: [&str; 16] = [
        "kinds",
        "plugins",
        "capabilities",
        "http",
        "tcp",
        "files",
        "substrate_files",
        "secrets",
        "plugin_secrets",
        "limits",
        "memory",
        "wall",
        "rates",
        "steps",
        "submissions_per_minute",
        "unknown",
    ];
    fn value(random: &mut Random, depth: usize) -> String {
        match random.below(if depth < 4 { 4 } else { 1 }) {
            0 => (*random.of(&WORDS)).to_owned(),
            1 => format!("[{}, {}]", value(random, depth + 1), value(random, depth + 1)),
            _ => {
                let field =
                    |random: &mut Random| format!("\"{}\": {}", random.of(&NAMES), value(random, depth + 1));
                format!("{{{}}}", (0..random.below(4)).map(|_| field(random)).collect::<Vec<_>>().join(", "))
            }
        }
    }
    let server = Server::start();
    let address = server.url().strip_prefix("http://").unwrap();
    let headers = [("X-Inquisitor-Key", API_KEY), ("Content-Type", "application/json")];
    let call = |method, path: &str, body: &str| {
        ask(address, &Request { method, path, headers: &headers, body: body.as_bytes() }, PATIENCE).unwrap()
    };
    assert!(call("POST", "/v1/tenants", r#"{"name": "fuzz", "policy": {}}"#).is_good());
    let manifest = std::fs::read_to_string(repository().join("tests/fixtures/hello-world.yaml")).unwrap();
    let key = call("POST", "/v1/keys", r#"{"name": "k", "role": "submitter", "tenant": "fuzz"}"#).json();
    let key = key["secret"].as_str().unwrap();
    let mut taken = 0_u32;
    let sent = again_and_again(4, |random| {
        let fields: Vec<String> = (0..=random.below(3))
            .map(|_| format!("\"{}\": {}", random.of(&NAMES), value(random, 0)))
            .collect();
        let policy = format!("{{{}}}", fields.join(", "));
        let answer =
            call("PUT", "/v1/tenants/fuzz", &format!(r#"{{"description": "", "policy": {policy}}}"#));
        assert!(
            matches!(answer.status, 200 | 400 | 413 | 422 | 429),
            "{} to {policy}: {}",
            answer.status,
            answer.json()
        );
        if answer.is_good() {
            taken += 1;
            let kept: Value = call("GET", "/v1/tenants/fuzz", "").json();
            assert_eq!(kept["policy"], answer.json()["policy"], "{policy}");
            let headers = [("X-Inquisitor-Key", key), ("Content-Type", "application/yaml")];
            let request = Request {
                method: "POST",
                path: "/v1/inquiries/validate",
                headers: &headers,
                body: manifest.as_bytes(),
            };
            let checked = ask(address, &request, PATIENCE).unwrap();
            assert!(matches!(checked.status, 200 | 403 | 429), "{policy}: {}", checked.json());
        }
    });
    is_unharmed(&server);
    println!("{sent} policies, {taken} taken");
}

/// Handshakes on the port for members: mutated ones, and within TLS any bytes in place of a proof.
#[test]
#[ignore = "slow: fuzzes a host"]
fn peers() {
    let peers: SocketAddr = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let own = format!("only={peers}");
    let server = Server::with(&[
        "--raft-node-id",
        "only",
        "--raft-listen",
        &peers.to_string(),
        "--raft-peers",
        &own,
        "--cluster-secret",
        "the-secret-of-a-cluster-of-one",
    ]);
    let address = peers.to_string();
    let sent = again_and_again(4, |random| {
        if random.below(8) == 0 {
            let mut stream = greeted(peers, &TLS13, None).unwrap();
            let said: Vec<u8> = (0..random.below(2000)).map(|_| random.next() as u8).collect();
            assert_eq!(told(&mut stream, &said), b"");
        } else {
            let mut greeting = Vec::new();
            hello(peers, &TLS13, None).write_tls(&mut greeting).unwrap();
            let answer = exchange(&address, &mutate(random, &greeting));
            // Only a TLS alert or a part of a handshake may come back, never HTTP.
            assert!(answer.first().is_none_or(|kind| matches!(kind, 21 | 22)), "{answer:?}");
        }
    });
    is_unharmed(&server);
    println!("{sent} greetings");
}

/// Expressions composed of parts of the language.
#[test]
fn expressions() {
    const PIECES: [&str; 40] = [
        "x",
        "y",
        "z",
        "value",
        "previous",
        "others",
        "attributes",
        "attributes['a']",
        "unit",
        "uncertainty",
        "time",
        "1",
        "1.5",
        "-0.0",
        "1e308",
        "9223372036854775807",
        "'a'",
        "b'\\xff'",
        "null",
        "true",
        "[x, 1.0]",
        "{'a': x}",
        " + ",
        " - ",
        " * ",
        " / ",
        " % ",
        " < ",
        " == ",
        " && ",
        " || ",
        " ? 1.0 : ",
        " in ",
        ".size()",
        ".map(v, v + v)",
        ".all(v, v < 2.0)",
        ".matches('a*')",
        "sqrt(x)",
        "pow(x, y)",
        "!",
    ];
    let mut good = 0_u32;
    let judged = again_and_again(4, |random| {
        let text: String = (0..=random.below(9)).map(|_| *random.of(&PIECES)).collect();
        let text = if random.below(4) == 0 { format!("({text}) == 1.0") } else { text };
        good += u32::from(judge::judge(&text));
    });
    println!("{judged} expressions, {good} of them good");
}

/// Send these bytes. Returns the answer until the connection closes.
fn exchange(address: &str, said: &[u8]) -> Vec<u8> {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    // The host may close before it has read everything.
    let _ = stream.write_all(said);
    let _ = stream.shutdown(Shutdown::Write);
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    answer
}

#[test]
#[ignore = "slow: fuzzes a host"]
fn api() {
    let program = python_program("schemathesis");
    let server = Server::with(&["--max-requests", "4096"]);
    // Create some data that requests can find.
    let hello = repository().join("tests/fixtures/hello-world.yaml");
    assert_eq!(server.run(["submit", hello.to_str().unwrap(), "--watch"]).code, 0);
    let seconds = duration(15).as_secs();
    let description = server.file("openapi.json", &server.get("/openapi.json").unwrap());
    let validator = python_program("openapi-spec-validator");
    let valid = Command::new(validator).arg(&description).output().unwrap();
    assert!(valid.status.success(), "{}", String::from_utf8_lossy(&valid.stdout));
    let output = Command::new(program)
        .current_dir(server.folder())
        .args(["run", &format!("{}/openapi.json", server.url()), "--max-time", &seconds.to_string()])
        .args(["--header", &format!("Authorization: Bearer {API_KEY}"), "--seed", "20261124", "--no-color"])
        .args([
            "--checks",
            "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance",
        ])
        .args(["--continue-on-failure", "--suppress-health-check", "all", "--warnings", "off"])
        // Event streams never end, by design, and schemathesis cannot write the protobuf of a remote read.
        .args(["--exclude-path-regex", "/events$|/prometheus/read$"])
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{said}\n{}", String::from_utf8_lossy(&output.stderr));
    is_unharmed(&server);
    println!("{said}");
}
