//! Attacks by a submitter with a valid key: documents that grow, inquiries that never end, and paths that belong to others.

use std::fmt::Write as _;
use std::time::Duration;

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::PATIENCE;
use serde_json::{Value, json};

use super::Attack;
use super::By::Submitter;
use super::host::{Host, at_once, inquiry};
use super::requests::held_while_neighbour_works;

pub(crate) const ATTACKS: &[Attack] = &[
    (Submitter, "names in a document stand for more and more", |host| {
        let mut document = String::from("a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
        for level in 1..30 {
            let _ = writeln!(
                document,
                "a{level}: &a{level} [{}]",
                vec![format!("*a{}", level - 1); 10].join(", ")
            );
        }
        refused(host, "application/yaml", &document);
        refused(host, "application/yaml", "a: &a [*a]\n");
        refused(host, "application/yaml", &format!("a: &a {{b: c}}\nd:\n{}", "  <<: *a\n".repeat(200_000)));
    }),
    (Submitter, "a document is made of hundreds of thousands of objects", |host| {
        let objects = vec!["a:"; 600_000].join(",");
        refused(
            host,
            "application/yaml",
            &format!("instruments: [{{type: echo, parameters: {{a: [{objects}]}}}}]\n"),
        );
        assert!(host.unreclaimable_mib() < 512, "{} MiB", host.unreclaimable_mib());
    }),
    (Submitter, "the parameters of a step are copied for a thousand instruments", |host| {
        let mut manifest = inquiry("hostile", &json!({}), &json!({}));
        let instrument = |number| json!({ "id": format!("i{number}"), "type": "hostile" });
        manifest["instruments"] = (0..1000).map(instrument).collect();
        manifest["protocol"]["phases"][0]["steps"] =
            json!([{ "name": "all", "type": "measurement", "parameters": { "pad": "x".repeat(1 << 20) } }]);
        let refusal = host.submit(&host.acme, &manifest).unwrap_err();
        assert!(refusal.contains("MiB of memory"), "{refusal}");
    }),
    (Submitter, "a plan that takes a hundred times its size in memory is read by many", |host| {
        let manifest = inquiry("hostile", &json!({}), &json!({ "pad": vec![json!({ "a": 0 }); 20_000] }));
        let path = format!("/v1/inquiries/{}/readings", host.run(&host.acme, &manifest).unwrap());
        std::thread::scope(|scope| {
            for _ in 0..40 {
                scope.spawn(|| host.ask(&host.acme, "GET", &path, b""));
            }
        });
        assert!(host.unreclaimable_mib() < 512, "{} MiB", host.unreclaimable_mib());
    }),
    (Submitter, "thousands of steps wait for thousands that are misspelt", |host| {
        let name = |number| format!("step-name-{number:06}-{}", "y".repeat(20));
        let step = |number| json!({ "name": name(number), "type": "measurement", "depends_on": [name(number + 100_000)] });
        let mut manifest = inquiry("echo", &json!({}), &json!({}));
        manifest["protocol"]["phases"][0]["steps"] = (0..9000).map(step).collect();
        // Validation must not be quadratic in the number of steps. CPU time shows that even on a busy machine.
        let before = host.processor_time();
        refused(host, "application/json", &manifest.to_string());
        let used = host.processor_time() - before;
        assert!(used <= Duration::from_secs(20), "{used:?} of CPU time");
    }),
    (Submitter, "a manifest is asked for a thousand times and not read", |host| {
        let mut manifest = inquiry("echo", &json!({}), &json!({})).to_string();
        manifest.push_str(&" ".repeat(2_000_000));
        let submitted = host.ask(&host.acme, "POST", "/v1/inquiries", manifest.as_bytes()).json();
        let id = submitted["id"].as_str().unwrap();
        let key = &host.acme;
        let asked =
            format!("GET /v1/inquiries/{id}/manifest HTTP/1.1\r\nHost: x\r\nX-Inquisitor-Key: {key}\r\n\r\n");
        held_while_neighbour_works(host, 1000, asked.as_bytes());
        assert!(host.unreclaimable_mib() < 512, "{} MiB", host.unreclaimable_mib());
    }),
    (Submitter, "a certificate is copied for each of fifty thousand grants", |host| {
        let certificate = "x".repeat(1200);
        let mut document = format!("c: &c \"{certificate}\"\ncapabilities: &g\n  tcp:\n");
        for number in 0..1000 {
            let _ = writeln!(document, "    - {{ to: \"h{number}.example:1\", trust: *c }}");
        }
        document.push_str("instruments:\n");
        for number in 0..50 {
            let _ = writeln!(document, "  - {{ type: echo, id: i{number}, capabilities: *g }}");
        }
        refused(host, "application/yaml", &document);
        assert!(host.unreclaimable_mib() < 512, "{} MiB", host.unreclaimable_mib());
    }),
    (Submitter, "a document is deeper than any stack", |host| {
        for (open, close) in [("[", "]"), ("{a: ", "}"), ("- ", ""), ("? ", ""), ("!!x ", "")] {
            refused(
                host,
                "application/yaml",
                &format!("a: {}{}", open.repeat(500_000), close.repeat(500_000)),
            );
        }
        refused(host, "application/json", &"[".repeat(4_000_000));
        refused(host, "application/json", &r#"{"a":"#.repeat(500_000));
    }),
    (Submitter, "a number is longer than the document's other parts", |host| {
        for number in [
            "1e999999999",
            "9".repeat(1_000_000).as_str(),
            "0x".repeat(9).as_str(),
            "-.inf",
            ".nan",
            "1_000_000e+400",
        ] {
            let mut manifest = echoes();
            manifest["execution"] = json!({ "timeout": "@" });
            refused(host, "application/yaml", &manifest.to_string().replace("\"@\"", number));
        }
    }),
    (Submitter, "a document unpacks to a thousand times its size", |host| {
        // Ten bytes of gzip, sent with each content coding. The host must not unpack anything here.
        for packing in ["gzip", "deflate", "br", "zstd"] {
            let headers = [
                ("X-Inquisitor-Key", host.acme.as_str()),
                ("Content-Type", "application/yaml"),
                ("Content-Encoding", packing),
            ];
            let request = Request {
                method: "POST",
                path: "/v1/inquiries",
                headers: &headers,
                body: b"\x1f\x8b\x08\0\0\0\0\0\0\x03",
            };
            let status = ask(host.address(), &request, PATIENCE).unwrap().status;
            assert!(matches!(status, 400 | 415 | 422), "{packing}: {status}");
        }
    }),
    (Submitter, "a unit is a program", |host| {
        for unit in [
            format!("{}m{}", "(".repeat(60), ")".repeat(60)),
            "m9999999999".to_owned(),
            "10*999999999".to_owned(),
            "m.".repeat(60),
        ] {
            let mut manifest = echoes();
            manifest["requirements"] = json!([{ "quantity": "message", "max": 1, "unit": unit }]);
            let told = host.told(&host.acme, &manifest);
            assert!(told.contains("errors") || told.contains("verdict"), "{unit}: {told}");
        }
    }),
    (Submitter, "documents that take long to check keep others waiting", |host| {
        // Four MiB each, with steps that depend on each other.
        let steps: Vec<Value> = (0..15_000)
            .map(|number| json!({ "name": format!("s{number}"), "type": "measurement", "instrument": "one", "parameters": { "message": "x" }, "depends_on": (0..5).map(|back| format!("s{}", (number as u32 + 1 + back) % 15_000)).collect::<Vec<_>>() }))
            .collect();
        let mut manifest = echoes();
        manifest["protocol"]["phases"][0]["steps"] = json!(steps);
        let text = manifest.to_string();
        std::thread::scope(|scope| {
            let checks: Vec<_> = (0..24)
                .map(|_| {
                    scope.spawn(|| {
                        host.ask(&host.acme, "POST", "/v1/inquiries/validate", text.as_bytes()).status
                    })
                })
                .collect();
            while checks.iter().any(|check| !check.is_finished()) {
                host.neighbour_is_well();
            }
            for check in checks {
                let status = check.join().unwrap();
                assert!(matches!(status, 200 | 422 | 429 | 503), "{status}");
            }
        });
    }),
    (Submitter, "patterns are compiled to a thousand times their size", |host| {
        // As many as a manifest may have, each as large as it may be.
        let patterns: Vec<String> =
            (0..60).map(|number| format!("unit.matches(r'\\w\\w\\w\\w{number}')")).collect();
        let mut manifest = echoes();
        manifest["falsification"] = json!({ "axioms": [{ "expression": patterns.join(" || ") }] });
        host.meanwhile(&vec![manifest; 12]);
    }),
    (Submitter, "findings that take long to draw keep others waiting", |host| {
        let mut manifest =
            inquiry("hostile", &json!({}), &json!({ "behaviour": "huge-series", "count": 50_000 }));
        let sum = vec!["mischief"; 60].join(" + ");
        let derived = |number| json!({ "quantity": format!("d{number}"), "unit": "1", "expression": format!("exp({sum}) / (1 - exp(mischief))") });
        manifest["derived"] = (0..60).map(derived).collect();
        host.meanwhile(&vec![manifest; 12]);
    }),
    (Submitter, "steps that fill their memory leave none for others", |host| {
        let bomb = inquiry("hostile", &json!({}), &json!({ "behaviour": "memory-bomb" }));
        host.meanwhile(&vec![at_once(bomb, 12); 4]);
    }),
    (Submitter, "most of eight megabytes is sent a hundred times", |host| {
        let head = format!(
            "POST /v1/inquiries HTTP/1.1\r\nHost: x\r\nX-Inquisitor-Key: {}\r\nContent-Length: 8000000\r\n\r\n",
            host.acme
        );
        held_while_neighbour_works(host, 100, &[head.as_bytes(), &vec![b' '; 7_000_000]].concat());
    }),
    (Submitter, "streams of events that nobody reads hold all places", |host| {
        let id = host
            .submit(
                &host.acme,
                &inquiry("hostile", &json!({}), &json!({ "behaviour": "sleep", "count": 20_000 })),
            )
            .unwrap();
        let follow = format!(
            "GET /v1/inquiries/{id}/events HTTP/1.1\r\nHost: x\r\nX-Inquisitor-Key: {}\r\n\r\n",
            host.acme
        );
        held_while_neighbour_works(host, 400, follow.as_bytes());
        host.ask(&host.acme, "POST", &format!("/v1/inquiries/{id}/cancel"), b"");
    }),
    (Submitter, "large answers that nobody reads hold all places", |host| {
        let series = json!({ "behaviour": "huge-series", "count": 200_000 });
        let id = host.run(&host.acme, &inquiry("hostile", &json!({}), &series)).unwrap();
        let export = format!(
            "GET /v1/inquiries/{id}/readings?format=csv HTTP/1.1\r\nHost: x\r\nX-Inquisitor-Key: {}\r\n\r\n",
            host.acme
        );
        held_while_neighbour_works(host, 100, export.as_bytes());
        let own = host.run(&host.pharma, &echoes()).unwrap();
        let table = host.ask(&host.pharma, "GET", &format!("/v1/inquiries/{own}/readings?format=csv"), b"");
        assert!(table.is_good(), "{}", table.json());
    }),
    (Submitter, "one tenant's idempotency key answers another", |host| {
        let submit = |key: &str, message: &str| {
            let headers = [
                ("X-Inquisitor-Key", key),
                ("Content-Type", "application/json"),
                ("Idempotency-Key", "shared"),
            ];
            let manifest = inquiry("echo", &json!({}), &json!({ "message": message })).to_string();
            let request = Request {
                method: "POST",
                path: "/v1/inquiries",
                headers: &headers,
                body: manifest.as_bytes(),
            };
            ask(host.address(), &request, PATIENCE).unwrap()
        };
        let (theirs, same, other) =
            (submit(&host.pharma, "a"), submit(&host.acme, "a"), submit(&host.acme, "b"));
        assert_eq!((theirs.status, same.status, other.status), (201, 201, 422), "{}", other.json());
        assert_ne!(theirs.json()["id"], same.json()["id"]);
    }),
    (Submitter, "a page begins or ends where there is none", |host| {
        let large = u64::MAX;
        for path in [
            format!("/v1/inquiries?cursor={large}"),
            "/v1/inquiries?cursor=-1".to_owned(),
            "/v1/inquiries?limit=0".to_owned(),
            format!("/v1/inquiries?limit={large}"),
            format!("/v1/ledger/entries?from={large}"),
            format!("/v1/ledger/proofs/inclusion?index={large}"),
            format!("/v1/ledger/proofs/inclusion?index=0&size={large}"),
            format!("/v1/ledger/proofs/consistency?from={large}&to=0"),
            "/v1/ledger/checkpoint?size=18446744073709551616".to_owned(),
            "/v1/plugins?cursor=%00".to_owned(),
            "/v1/inquiries?tag=%ff".to_owned(),
        ] {
            let answer = host.ask(&host.acme, "GET", &path, b"");
            assert!(matches!(answer.status, 200 | 400 | 404 | 422), "{path}: {}", answer.status);
            assert!(answer.body.len() < 1 << 20, "{path}");
        }
    }),
    (Submitter, "a report's name leads to a file of the host", |host| {
        let id = host.run(&host.acme, &echoes()).unwrap();
        for name in [
            "..%2f..%2f..%2f..%2fetc%2fpasswd",
            "%2fetc%2fpasswd",
            "..",
            "%00",
            "....//etc/passwd",
            "console_summary.md%00.html",
        ] {
            let answer = host.ask(&host.acme, "GET", &format!("/v1/inquiries/{id}/artifacts/{name}"), b"");
            assert!(matches!(answer.status, 400 | 404), "{name}: {}", answer.status);
        }
    }),
    (Submitter, "reports are written wherever the submitter says", |host| {
        let outside = host.server.folder().join("planted");
        for path in ["../pharma/x", "/etc/cron.d", "x/../../pharma", outside.to_str().unwrap(), "\0", "~/x"] {
            let mut manifest = echoes();
            manifest["reporting"] = json!({
                "artifacts": [{ "type": "console_summary", "format": "markdown" }],
                "destinations": [{ "type": "file", "path": path }],
            });
            host.told(&host.acme, &manifest);
        }
        assert!(!outside.exists() && !std::path::Path::new("/etc/cron.d/console_summary.md").exists());
        let theirs = host.server.folder().join("data/artifacts/pharma");
        assert!(std::fs::read_dir(theirs).is_ok_and(|mut files| files.next().is_none()));
    }),
    (Submitter, "a key that was revoked still follows what goes on", |host| {
        let made = host.administer(
            "POST",
            "/v1/keys",
            &json!({ "name": "leaves", "role": "submitter", "tenant": "acme" }),
        );
        let key = made["secret"].as_str().unwrap();
        let id = host
            .submit(key, &inquiry("hostile", &json!({}), &json!({ "behaviour": "sleep", "count": 20_000 })))
            .unwrap();
        let headers = [("X-Inquisitor-Key", key)];
        let path = format!("/v1/inquiries/{id}/events");
        std::thread::scope(|scope| {
            let followed =
                scope.spawn(|| ask(host.address(), &Request::get(&path).with(&headers), PATIENCE).unwrap());
            host.server
                .until("the stream", || (host.server.metric("inquisitor_event_streams") > 0.0).then_some(()));
            host.administer("DELETE", &format!("/v1/keys/{}", made["id"].as_str().unwrap()), &json!({}));
            assert_eq!(host.ask(key, "GET", "/v1/me", b"").status, 401);
            let followed = followed.join().unwrap();
            let told = String::from_utf8_lossy(&followed.body).into_owned();
            assert!(told.contains("revoked") && !told.contains("event: end"), "{told}");
        });
        host.ask(&host.acme, "POST", &format!("/v1/inquiries/{id}/cancel"), b"");
    }),
    (Submitter, "two keys in one request give the rights of both", |host| {
        let (mine, good) = (host.acme.as_str(), inquisitor_tests::server::API_KEY);
        for (first, second) in [(mine, &good[..good.len() - 1]), ("inq_wrong", mine)] {
            let bearer = format!("Bearer {first}");
            for headers in [
                [("Authorization", bearer.as_str()), ("X-Inquisitor-Key", second)],
                [("X-Inquisitor-Key", first), ("X-Inquisitor-Key", second)],
            ] {
                let answer =
                    ask(host.address(), &Request::get("/v1/tenants").with(&headers), PATIENCE).unwrap();
                assert!(!answer.is_good(), "{headers:?}: {}", answer.json());
            }
        }
    }),
    (Submitter, "an inquiry asks again and again without a pause", |host| {
        let mut manifest = inquiry("hostile", &json!({}), &json!({ "behaviour": "none" }));
        manifest["instruments"][0]["probeInterval"] = json!("1ns");
        assert!(host.submit(&host.acme, &manifest).is_err(), "shorter than the shortest interval");
        manifest["instruments"][0]["probeInterval"] = json!("10ms");
        host.meanwhile(&vec![manifest; 40]);
    }),
    (Submitter, "hundreds of steps at once keep others waiting", |host| {
        host.meanwhile(&vec![at_once(inquiry("echo", &json!({}), &json!({ "message": "x" })), 1000); 20]);
    }),
    (Submitter, "another tenant's upload is looked up by its number", |host| {
        let author = host.key("author", Some("pharma"));
        let headers = [
            ("X-Inquisitor-Key", author.as_str()),
            ("Content-Type", "application/wasm"),
            ("Prefer", "respond-async"),
        ];
        let request =
            Request { method: "POST", path: "/v1/plugins", headers: &headers, body: b"\0asm\x0d\0\x01\0" };
        let upload = ask(host.address(), &request, PATIENCE).unwrap().json();
        let path = format!("/v1/uploads/{}", upload["id"].as_str().unwrap());
        assert_eq!(host.ask(&host.key("author", Some("acme")), "GET", &path, b"").status, 404);
        assert!(host.ask(&author, "GET", &path, b"").is_good());
    }),
];

fn echoes() -> Value {
    inquiry("echo", &json!({}), &json!({ "message": "x" }))
}

/// Check that the document is refused, and that the reason is short.
fn refused(host: &Host, kind: &str, document: &str) {
    for path in ["/v1/inquiries/validate", "/v1/inquiries"] {
        let headers = [("X-Inquisitor-Key", host.acme.as_str()), ("Content-Type", kind)];
        let request = Request { method: "POST", path, headers: &headers, body: document.as_bytes() };
        let answer = ask(host.address(), &request, PATIENCE).unwrap();
        let told = answer.json();
        assert!(
            matches!(answer.status, 400 | 413 | 422) || told["valid"] == false,
            "{} {told}",
            answer.status
        );
        assert!(answer.body.len() < 1 << 20, "{} bytes say why", answer.body.len());
    }
}
