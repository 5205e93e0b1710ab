//! Tests of the metrics that Prometheus scrapes.

use std::collections::BTreeSet;

use reqwest::Method;

use crate::sites::Site;
use crate::support::{Setup, TestResponse};

async fn scrape(host: &crate::support::Host) -> String {
    let answer = TestResponse::of(host.request(Method::GET, "/metrics")).await;
    assert_eq!(answer.status, 200);
    assert_eq!(answer.header("content-type"), "text/plain; version=0.0.4; charset=utf-8");
    answer.body.as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_host_says_how_it_stands_without_a_key() {
    let host = Setup::new().start().await;
    let manifest = "version: 1.0.0
id: m
name: m
metadata: { author: tests }
protocol:
  type: sequential
  phases:
    - name: execution
      steps:
        - { name: say, type: measurement, instrument: probe, parameters: { message: hello } }
instruments:
  - { type: echo, id: probe }
";
    let submitted = host.admin(Method::POST, "/v1/inquiries").body(manifest).send().await.unwrap();
    assert_eq!(submitted.status(), 201);
    assert_eq!(host.admin(Method::POST, "/v1/inquiries").body("id: [").send().await.unwrap().status(), 422);
    let denied = TestResponse::of(host.request(Method::GET, "/v1/inquiries")).await;
    assert_eq!(denied.status, 401);
    let ended = async {
        loop {
            let text = scrape(&host).await;
            let ended = text.lines().any(|line| {
                line.starts_with("inquisitor_inquiry_executions_total{") && line.ends_with("} 1")
            });
            if ended {
                return text;
            }
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    };
    let text = tokio::time::timeout(crate::support::PATIENCE, ended).await.expect("the inquiry ends");
    for line in [
        "inquisitor_raft_leader 1",
        "inquisitor_raft_has_leader 1",
        "inquisitor_manifest_validations_total 2",
        "inquisitor_manifest_validation_errors_total 1",
        "inquisitor_access_denied_total{reason=\"unauthenticated\"} 1",
        "inquisitor_http_requests_total{method=\"POST\",route=\"/v1/inquiries\",status=\"201\"} 1",
        "inquisitor_http_requests_total{method=\"GET\",route=\"/v1/inquiries\",status=\"401\"} 1",
        "inquisitor_inquiry_duration_seconds_count 1",
        "inquisitor_inquiries 1",
        "inquisitor_event_streams 0",
    ] {
        assert!(text.lines().any(|there| there == line), "{line} is missing:\n{text}");
    }
    // The series of a plugin that was never called exists with the value 0. The called plugin's series has
    // the value 1.
    let of_plugin = |name: &str, end: &str| {
        text.lines().any(|line| {
            line.starts_with("inquisitor_instrument_executions_total{outcome=\"completed\"")
                && line.contains(&format!("plugin=\"{name}@"))
                && line.ends_with(end)
        })
    };
    assert!(of_plugin("echo", " 1") && of_plugin("table", " 0"), "{text}");
    for name in [
        "inquisitor_ledger_entries",
        "inquisitor_raft_applied_index",
        "process_resident_memory_bytes",
        "process_open_fds",
    ] {
        let value = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')).expect(name);
        assert!(value.parse::<f64>().unwrap() > 0.0, "{name} {value}");
    }
    assert!(text.contains("inquisitor_build_info{"), "{text}");
    assert_eq!(documented(false), served(&text));
    host.stop().await;
}

/// A manifest with three thermometers in a room. The last thermometer disagrees strongly with the others.
const ROOM: &str = "version: 1.0.0
id: cold-room
name: The \"cold\" room
kind: COMPLIANCE
metadata: { author: tests }
protocol: { type: parallel, phases: [execution] }
execution: { concurrency: { max_workers: 3 }, history: 20 }
instruments:
  - { type: thermal, id: north, probeInterval: 200ms, parameters: { baseline: 5, deviation: 0.01, accuracy: 0.3 } }
  - { type: thermal, id: south, probeInterval: 200ms, parameters: { baseline: 5, deviation: 0.01, accuracy: 0.3 } }
  - { type: thermal, id: liar, probeInterval: 200ms, parameters: { baseline: 30, deviation: 0.01, accuracy: 0.3 } }
falsification: { axioms: [{ quantity: temperature, unit: Cel, min: -40, max: 20 }] }
requirements: [{ id: storage, quantity: temperature, unit: Cel, min: 2, max: 8, of: consensus, max_gap: 1h }]
arbitration: { max_faulty: 1 }
";

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_reads_what_it_measures_and_nobody_else_does() {
    let host = Setup::new().shipping(&["echo", "thermal-probe"]).start().await;
    for tenant in ["acme", "other"] {
        host.tenant(tenant, serde_json::json!({ "quota": { "inquiries": 10, "bytes": "100MiB" } })).await;
    }
    let submitter = host.key("submitter", Some("acme")).await;
    let auditor = host.key("auditor", Some("acme")).await;
    let stranger = host.key("auditor", Some("other")).await;
    let author = host.key("author", Some("acme")).await;
    let submitted =
        TestResponse::of(host.with_key(&submitter, Method::POST, "/v1/inquiries").body(ROOM.to_owned()))
            .await;
    assert_eq!(submitted.status, 201, "{submitted:?}");
    let site = Site::new(&host, "acme", "north").await;
    let at_site = "{ id: depot, site: north, instruments: [{ type: thermal-probe, probeInterval: 1min }] }";
    TestResponse::of(host.with_key(&submitter, Method::POST, "/v1/inquiries").body(at_site)).await;
    let others =
        "{ id: others, instruments: [{ type: thermal, probeInterval: 200ms, counters: [temperature] }] }";
    TestResponse::of(host.with_key(&submitter, Method::POST, "/v1/inquiries").body(others)).await;
    let text = super::declared::continuous("text", "hello");
    TestResponse::of(host.with_key(&submitter, Method::POST, "/v1/inquiries").body(text)).await;
    site.report().await.unwrap();

    let measured = async |key: &str, query: &str| {
        TestResponse::of(host.with_key(key, Method::GET, &format!("/v1/metrics{query}"))).await
    };
    let value = |text: &str, series: &str| {
        let value = text.lines().find_map(|line| line.strip_prefix(series)?.strip_prefix(' '));
        value.map(|value| value.parse::<f64>().unwrap())
    };
    let of = |name: &str, labels: &str| {
        // Labels are sorted by name.
        format!("{name}{{inquiry=\"cold-room\",{labels}tenant=\"acme\"}}")
    };
    let estimated = async {
        loop {
            let answer = measured(&auditor, "").await;
            assert_eq!(
                (answer.status, answer.header("content-type")),
                (200, "text/plain; version=0.0.4; charset=utf-8")
            );
            let text = answer.body.as_str().unwrap().to_owned();
            if text.contains("inquisitor_estimate_expanded_uncertainty{")
                && text.contains("inquisitor_instrument_agrees{inquiry=\"cold-room\",instrument=\"liar\"")
                && ["_reading_total{", "_reading_info{", "_requirement_margin{"]
                    .iter()
                    .all(|name| text.contains(name))
            {
                return text;
            }
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        }
    };
    let text = tokio::time::timeout(crate::support::PATIENCE, estimated).await.expect("there is an estimate");
    let near = |series: String, expected: f64, within: f64| {
        let found = value(&text, &series).unwrap_or_else(|| panic!("{series} is missing:\n{text}"));
        assert!((found - expected).abs() <= within, "{series} {found}");
    };
    let unit = "quantity=\"temperature\",";
    let estimate =
        "inquisitor_estimate{inquiry=\"cold-room\",quantity=\"temperature\",tenant=\"acme\",unit=\"Cel\"}";
    near(estimate.to_owned(), 5.0, 1.0);
    for (instrument, level, agrees) in [("north", 5.0, 1.0), ("south", 5.0, 1.0), ("liar", 30.0, 0.0)] {
        let reading = format!(
            "inquisitor_reading{{inquiry=\"cold-room\",instrument=\"{instrument}\",{unit}tenant=\"acme\",unit=\"Cel\"}}"
        );
        near(reading, level, 1.0);
        let labels = format!("instrument=\"{instrument}\",");
        near(of("inquisitor_instrument_agrees", &format!("{labels}{unit}")), agrees, 0.0);
        near(of("inquisitor_instrument_probe_interval_seconds", &labels), 0.2, 0.0);
        let now = jiff::Timestamp::now().as_second() as f64;
        near(
            of("inquisitor_instrument_last_reading_timestamp_seconds", &labels),
            now,
            crate::support::PATIENCE.as_secs_f64(),
        );
    }
    near(of("inquisitor_instrument_max_gap_seconds", "instrument=\"north\","), 3600.0, 0.0);
    near(of("inquisitor_inquiry_running", ""), 1.0, 0.0);
    near("inquisitor_tenant_stored_inquiries{tenant=\"acme\"}".to_owned(), 4.0, 0.0);
    near("inquisitor_tenant_quota_inquiries{tenant=\"acme\"}".to_owned(), 10.0, 0.0);
    assert!(text.contains("name=\"The \\\"cold\\\" room\""), "{text}");
    assert_eq!(documented(true), served(&text));

    // A tenant sees nothing of another tenant, not even that it exists.
    let none = measured(&stranger, "").await;
    assert_eq!(none.status, 200);
    assert!(
        !none.body.as_str().unwrap().contains("acme") && !none.body.as_str().unwrap().contains("cold-room")
    );
    let foreign = measured(&stranger, "?tenant=acme").await;
    let missing = measured(&stranger, "?tenant=nobody").await;
    assert_eq!((foreign.status, missing.status), (404, 404));
    assert_eq!(foreign.detail().replace("acme", "nobody"), missing.detail());
    assert_eq!(measured(&author, "").await.status, 403);
    assert_eq!(TestResponse::of(host.request(Method::GET, "/v1/metrics")).await.status, 401);
    // A key that belongs to no tenant must name the tenant in the query.
    let above = host.get("/v1/metrics").await;
    assert!(above.status == 200 && !above.body.as_str().unwrap().contains("cold-room"));
    assert!(host.get("/v1/metrics?tenant=acme").await.body.as_str().unwrap().contains("cold-room"));

    // After the inquiry has ended, its finding is still exported, but no further readings are expected.
    let id = submitted.body["id"].as_str().unwrap();
    TestResponse::of(host.with_key(&submitter, Method::POST, &format!("/v1/inquiries/{id}/cancel"))).await;
    super::inquiries::ended(&host, id).await;
    let ended = async {
        loop {
            let text = measured(&auditor, "").await.body.as_str().unwrap().to_owned();
            if value(&text, &of("inquisitor_inquiry_running", "")) == Some(0.0) {
                return text;
            }
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        }
    };
    let text = tokio::time::timeout(crate::support::PATIENCE, ended).await.expect("the answer is made anew");
    assert!(text.contains("inquisitor_estimate{"), "{text}");
    assert!(!text.contains("probe_interval_seconds{inquiry=\"cold-room\""), "{text}");
    host.stop().await;
}

/// Returns the name, type and labels of each metric family in `text`.
fn served(text: &str) -> BTreeSet<String> {
    let mut families = BTreeSet::new();
    for line in text.lines() {
        let Some((name, kind)) = line.strip_prefix("# TYPE ").and_then(|rest| rest.split_once(' ')) else {
            continue;
        };
        let is_sample = |line: &&str| {
            let rest = line.strip_prefix(name).unwrap_or_default();
            rest.starts_with('{') || rest.starts_with("_bucket{")
        };
        let labels = text.lines().find(is_sample).and_then(|line| line.split_once('{')?.1.split_once('}'));
        let labels: BTreeSet<&str> = labels
            .iter()
            .flat_map(|(labels, _)| labels.split(','))
            .filter_map(|pair| pair.split_once('=').map(|(label, _)| label))
            // Each series of a site's watch has the label `site`, as it would have any other label of the watch.
            .filter(|label| *label != "le" && (*label != "site" || name.starts_with("inquisitor_site_")))
            .collect();
        families.insert(format!("{name} {kind} {labels:?}"));
    }
    families
}

/// The prefix of the metric families that have series only in a cluster, and none on a single member.
const IN_A_CLUSTER: &str = "inquisitor_raft_peer_";

/// Returns the name, type and labels of the metric families that the manual lists. Each row of its tables has
/// a name, a type, labels and a meaning. `is_measured` selects either the families of measurements, which
/// have the label `tenant`, or the host's own families, which never do.
fn documented(is_measured: bool) -> BTreeSet<String> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/reference/metrics.md");
    let page = std::fs::read_to_string(path).unwrap();
    let rows = page.lines().filter_map(|line| {
        let mut cells = line.strip_prefix("| `")?.split('|').map(str::trim);
        let name = cells.next()?.trim_end_matches('`');
        let kind = cells.next()?;
        let labels = cells.next()?;
        let is_metric = name.starts_with("inquisitor_") || name.starts_with("process_");
        let labels: BTreeSet<&str> =
            labels.split('`').filter(|part| part.contains(char::is_alphabetic)).collect();
        let is_asked = labels.contains("tenant") == is_measured;
        (is_metric && is_asked && !name.starts_with(IN_A_CLUSTER))
            .then(|| format!("{name} {kind} {labels:?}"))
    });
    rows.collect()
}
