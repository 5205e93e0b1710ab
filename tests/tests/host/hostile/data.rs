//! Data that the host itself fetches or unpacks. Their source may be as hostile as a plugin.

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use flate2::Compression;
use flate2::write::GzEncoder;
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::PATIENCE;
use serde_json::{Value, json};

use super::Attack;
use super::By::Submitter;
use super::host::{Host, TOKEN, at_once, inquiry};

pub(crate) const ATTACKS: &[Attack] = &[
    (Submitter, "a service tells a secret character by character", |host| {
        // The service repeats a guess and then sends more. If the host held back a correct guess, the result would be shorter.
        for guess in [&TOKEN[..4], "nope"] {
            let told = fetched(host, &format!("guess/{guess}"));
            assert!(told.contains(&format!("400 Bad Request: {guess} is all")), "{told}");
        }
    }),
    (Submitter, "a service hides a secret in what it compresses", |host| {
        let told = fetched(host, "gzip");
        assert!(!told.contains(TOKEN) && told.contains("Bearer [secret]"), "{told}");
    }),
    (Submitter, "a secret is named five thousand times, so that answers are searched as often", |host| {
        let mut manifest = of_service(host, "word");
        manifest["substrate"]["source"]["parameters"]["headers"]["X-A"] = "${TOKEN}".repeat(5000).into();
        let told = host.told(&host.acme, &manifest);
        assert!(told.contains("may refer to secrets 256 times"), "{told}");
    }),
    (Submitter, "an error about a pointer repeats most of a secret", |host| {
        let mut manifest = of_service(host, "word");
        manifest["substrate"]["source"]["parameters"] = json!({ "rows": "/~${TOKEN}" });
        let refusal = host.submit(&host.acme, &manifest).unwrap_err();
        assert!(refusal.contains("plugin_secrets"), "{refusal}");
    }),
    (Submitter, "a refusal repeats the address with a secret", |host| {
        let told = fetched(host, "guess/x?key=${TOKEN}");
        assert!(told.contains("guess/x?key=${TOKEN} answered 400"), "{told}");
        assert!(!told.contains("sesame"), "{told}");
    }),
    (Submitter, "a service answers with one endless word", |host| {
        let mut manifest = of_service(host, "word");
        manifest["substrate"]["source"]["parameters"] = json!({});
        let told = host.told(&host.acme, &manifest);
        assert!(told.len() < 32 << 10, "{} bytes", told.len());
        assert!(told.contains("longer than"), "{told}");
    }),
    (Submitter, "stores that never take a report hold all places for findings", |host| {
        let store = format!("http://127.0.0.1:{}/never", host.open_service.port());
        let mut manifest = inquiry("echo", &json!({}), &json!({ "message": "done" }));
        let destinations = vec![json!({ "type": "s3", "path": store }); 16];
        let artifacts = json!([{ "type": "executive_summary" }]);
        manifest["reporting"] = json!({ "artifacts": artifacts, "destinations": destinations });
        host.meanwhile(&vec![manifest; 8]);
    }),
    (Submitter, "services that never answer hold all places for calls", |host| {
        host.meanwhile(&vec![of_service(host, "never"); 80]);
    }),
    (Submitter, "a kilobyte of packed rows unpacks to a million fields", rows_that_unpack),
    (Submitter, "two tenants wait for services with all places to run", two_tenants_wait),
    (Submitter, "each type of a database is made of another one that the host asks for", |host| {
        let database = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = database.local_addr().unwrap();
        std::thread::spawn(move || {
            // Errors are expected when the host closes the connection.
            database.incoming().flatten().for_each(|mut stream| drop(answer_with_types(&mut stream)));
        });
        let policy = json!({ "capabilities": { "tcp": [address.to_string()] } });
        let key = host.tenant("types", &policy);
        let mut manifest = inquiry("hostile", &json!({}), &json!({ "behaviour": "substrate" }));
        let parameters = json!({ "query": "SELECT $1", "values": [1], "tls": false });
        let url = format!("postgres://{address}/x");
        manifest["substrate"] =
            json!({ "source": { "type": "database", "url": url, "parameters": parameters } });
        let told = host.told(&key, &manifest);
        assert!(told.contains("the server says too much"), "{told}");
    }),
    (Submitter, "a broker sends messages without end and never answers", |host| {
        let broker = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = broker.local_addr().unwrap();
        std::thread::spawn(move || {
            for mut stream in broker.incoming().flatten() {
                let accepted = stream.read(&mut [0; 4096]).and_then(|_| stream.write_all(&[0x20, 2, 0, 0]));
                // A message without topic or content has four bytes. The host closes the connection.
                while accepted.is_ok() && stream.write_all(&[0x30, 2, 0, 0].repeat(1 << 16)).is_ok() {}
            }
        });
        let key = host.tenant("messages", &json!({ "capabilities": { "tcp": [address.to_string()] } }));
        let mut manifest = inquiry("hostile", &json!({}), &json!({ "behaviour": "substrate" }));
        let parameters = json!({ "topics": ["a"], "window": "5s", "types": { "level": "number" } });
        let url = format!("mqtt://{address}");
        manifest["substrate"] =
            json!({ "source": { "type": "stream", "url": url, "parameters": parameters } });
        let told = host.told(&key, &manifest);
        assert!(told.contains("sends messages in place of an answer"), "{told}");
    }),
    (Submitter, "rows name one of a thousand columns", |host| {
        let types: serde_json::Map<String, Value> =
            (0..1000).map(|column| (format!("c{column}"), json!("text"))).collect();
        let mut manifest = inquiry("hostile", &json!({}), &json!({ "behaviour": "none" }));
        manifest["id"] = json!("columns");
        manifest["substrate"] = json!({ "source": { "type": "push", "parameters": { "types": types } } });
        manifest["instruments"][0]["probeInterval"] = json!("60s");
        let id = host.submit(&host.acme, &manifest).unwrap();
        let before = host.most_memory_mib();
        let answer = host.ask(
            &host.acme,
            "POST",
            &format!("/v1/inquiries/{id}/rows"),
            "{\"c7\":\"a\"}\n".repeat(50_000).as_bytes(),
        );
        assert!(answer.is_good(), "{}", String::from_utf8_lossy(&answer.body));
        let taken = host.most_memory_mib() - before;
        assert!(taken < 200.0, "{taken} MiB for rows of 600 KB");
        host.ask(&host.acme, "POST", &format!("/v1/inquiries/{id}/cancel"), b"");
    }),
    (Submitter, "results go on beyond the tenant's quota", |host| {
        let key = host.tenant("hoarder", &json!({ "quota": { "bytes": "1MiB" } }));
        let large = inquiry("hostile", &json!({}), &json!({ "behaviour": "huge-text", "count": 2_000_000 }));
        let mut many = at_once(large, 5);
        many["protocol"]["type"] = json!("sequential");
        let told = host.told(&key, &many);
        assert!(told.contains("MiB stored, of 1MiB that it may"), "{}", &told[..told.len().min(2000)]);
    }),
    (Submitter, "the host goes on unpacking for an inquiry that was cancelled", unpacks_for_nobody),
];

/// An inquiry whose rows come from the open service. The host sends the token to it.
fn of_service(host: &Host, path: &str) -> Value {
    let url = format!("http://127.0.0.1:{}/{path}", host.open_service.port());
    let mut manifest = inquiry("hostile", &json!({}), &json!({ "behaviour": "substrate" }));
    let headers = json!({ "Authorization": "Bearer ${TOKEN}" });
    let parameters = json!({ "format": "csv", "delimiter": "pipe", "columns": ["line"], "headers": headers });
    manifest["substrate"] = json!({ "source": { "type": "api", "url": url, "parameters": parameters } });
    manifest
}

/// Answers in the protocol of PostgreSQL, version 3. The value's type is unknown to the host: a list of another
/// unknown type, and so on.
fn answer_with_types(stream: &mut TcpStream) -> std::io::Result<()> {
    let message =
        |kind: u8, body: &[u8]| [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat();
    let read = |stream: &mut TcpStream, kind: &mut [u8]| {
        let mut length = [0; 4];
        stream.read_exact(kind)?;
        stream.read_exact(&mut length)?;
        let mut body = vec![0; u32::from_be_bytes(length) as usize - 4];
        stream.read_exact(&mut body).map(|()| body)
    };
    // `kind` is the number of a type; unknown ones start at 100000.
    let column = |kind: u32| [&b"c\0\0\0\0\0\0\0"[..], &kind.to_be_bytes(), &[0; 8]].concat();
    let prepared = |value: u32, columns: &[u32]| {
        let columns: Vec<u8> = [
            (columns.len() as u16).to_be_bytes().to_vec(),
            columns.iter().flat_map(|kind| column(*kind)).collect(),
        ]
        .concat();
        let value = [&1_u16.to_be_bytes()[..], &value.to_be_bytes()].concat();
        [message(b'1', b""), message(b't', &value), message(b'T', &columns)].concat()
    };
    read(stream, &mut [])?;
    stream.write_all(&[message(b'R', &[0; 4]), message(b'Z', b"I")].concat())?;
    let (mut unknown, mut answer) = (100_000_u32, Vec::new());
    loop {
        let mut kind = [0];
        let body = read(stream, &mut kind)?;
        match kind[0] {
            b'Q' => answer = message(b'C', b"SET\0"),
            b'P' if String::from_utf8_lossy(&body).contains("row_to_json") => {
                answer = prepared(unknown, &[25]);
            }
            b'P' => answer = prepared(26, &[19, 18, 26, 26, 26, 19, 26]),
            b'B' => {
                unknown += 1;
                let cells: [&[u8]; 7] = [b"t", b"b", &unknown.to_be_bytes(), &[0; 4], &[0; 4], b"n", &[0; 4]];
                let cells =
                    cells.map(|cell| [&(cell.len() as u32).to_be_bytes()[..], cell].concat()).concat();
                let row = [&7_u16.to_be_bytes()[..], &cells].concat();
                answer = [message(b'2', b""), message(b'D', &row), message(b'C', b"SELECT 1\0")].concat();
            }
            _ => {}
        }
        if matches!(kind[0], b'Q' | b'S') {
            stream.write_all(&[std::mem::take(&mut answer), message(b'Z', b"T")].concat())?;
        }
    }
}

fn fetched(host: &Host, path: &str) -> String {
    host.told(&host.acme, &of_service(host, path))
}

fn two_tenants_wait(host: &Host) {
    let named = format!("127.0.0.1:{}", host.open_service.port());
    let policy = json!({ "capabilities": { "http": [named] }, "secrets": ["TOKEN"] });
    let ally = host.tenant("ally", &policy);
    // The service asks the host to wait for a million years.
    let mut waits = of_service(host, "later");
    waits["execution"] = json!({ "retry_policy": { "max_attempts": 10 } });
    let submit = |key: &str| (0..70).map(|_| host.submit(key, &waits).unwrap()).collect::<Vec<_>>();
    let submitted = [(&host.acme, submit(&host.acme)), (&ally, submit(&ally))];
    host.neighbour_is_well();
    for (key, ids) in submitted {
        for id in ids {
            host.ask(key, "POST", &format!("/v1/inquiries/{id}/cancel"), b"");
        }
    }
}

fn rows_that_unpack(host: &Host) {
    let instrument = json!({ "id": "one", "type": "table", "probeInterval": "1s", "parameters": { "value": "v", "quantity": "value" } });
    let manifest = json!({
        "version": "1.0", "id": "pushed", "name": "Rows", "metadata": { "author": "somebody" },
        "protocol": { "type": "sequential", "phases": ["execution"] }, "instruments": [instrument],
        "substrate": { "source": { "type": "push", "parameters": { "types": { "v": "number" } } } },
    });
    let id = host.submit(&host.acme, &manifest).unwrap();
    let line = format!("m {}v=t", "v=t,".repeat((1 << 18) - 2));
    let mut packed = GzEncoder::new(Vec::new(), Compression::best());
    packed.write_all(line.as_bytes()).unwrap();
    let packed = packed.finish().unwrap();
    let headers = [("X-Inquisitor-Key", host.acme.as_str()), ("Content-Encoding", "gzip")];
    let request =
        Request { method: "POST", path: "/api/v2/write?bucket=pushed", headers: &headers, body: &packed };
    std::thread::scope(|scope| {
        for _ in 0..60 {
            scope.spawn(|| {
                let answer = ask(host.address(), &request, PATIENCE).unwrap();
                assert!(matches!(answer.status, 400 | 429 | 503), "{}", answer.status);
            });
        }
        host.neighbour_is_well();
    });
    host.ask(&host.acme, "POST", &format!("/v1/inquiries/{id}/cancel"), b"");
}

fn unpacks_for_nobody(host: &Host) {
    // A small file that unpacks to a hundred thousand lines of one MiB each.
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    let line = [vec![b'x'; (1 << 20) - 1], vec![b'\n']].concat();
    (0..100).for_each(|_| packed.write_all(&line).unwrap());
    let path = host.shared("acme/large.csv");
    std::fs::write(&path, packed.finish().unwrap().repeat(1000)).unwrap();
    let mut manifest = inquiry("hostile", &json!({}), &json!({ "behaviour": "substrate" }));
    let parameters = json!({ "skip_rows": 1_000_000, "columns": ["x"], "types": { "x": "text" } });
    manifest["substrate"] =
        json!({ "source": { "type": "file", "path": "acme/large.csv", "parameters": parameters } });
    host.meanwhile(&vec![manifest; 4]);
    std::fs::remove_file(path).unwrap();
    host.server.until("the host's rest", || {
        let before = host.processor_time();
        std::thread::sleep(Duration::from_millis(500));
        (host.processor_time() - before < Duration::from_millis(100)).then_some(())
    });
}
