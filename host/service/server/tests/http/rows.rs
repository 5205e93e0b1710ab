//! Tests of pushing rows, and of the readings that instruments take from those rows.

use std::io::Write as _;
use std::time::Duration;

use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::inquiries::{echoing, submission, submit};
use super::support::{API_KEY, Host, PATIENCE, Setup, TestResponse};

const TANK: &str = "version: 1.0.0
id: tank
name: tank
metadata: { author: tests }
protocol: { type: parallel, phases: [execution] }
substrate:
  source:
    type: push
    parameters: { types: { time: timestamp, site: text, level: number }, units: { level: m } }
instruments:
  - { type: table, id: gauge, probeInterval: 200ms, parameters: { value: level, where: { site: north } } }
";

/// Waits until the inquiry has at least `count` readings, and returns all of them.
async fn values(host: &Host, id: &str, count: usize) -> Vec<Value> {
    let read = async {
        loop {
            let readings = host.get(&format!("/v1/inquiries/{id}/readings")).await.body;
            let items = readings["items"].as_array().unwrap().clone();
            if items.len() >= count {
                return items;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(PATIENCE, read).await.expect("the rows are read")
}

async fn first_round(host: &Host, id: &str) {
    let first_round = async {
        while host.get(&format!("/v1/inquiries/{id}")).await.body["step_details"][0]["outcome"] != "completed"
        {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(PATIENCE, first_round).await.unwrap();
}

fn rows(host: &Host, id: &str, content_type: &str, rows: &str) -> RequestBuilder {
    let request = host.admin(Method::POST, &format!("/v1/inquiries/{id}/rows"));
    request.header("content-type", content_type).body(rows.to_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_of_every_form_are_read_once() {
    let host = Setup::new().start().await;
    let id = submit(&host, TANK).await;
    let lines = "{\"site\":\"north\",\"level\":1.5,\"time\":\"2026-12-18T06:00:00Z\"}\n{\"site\":\"south\",\"level\":9}\n{\"x\":1}\n";
    let answer = TestResponse::of(rows(&host, &id, "application/jsonl", lines)).await;
    assert_eq!((answer.status, &answer.body), (200, &json!({"rows": 1, "ignored": 2})));
    let unselected = TestResponse::of(rows(&host, &id, "text/csv", "site,level\nsouth,9\n")).await;
    let detail = "no instrument selects these rows with its `where`";
    assert_eq!(unselected.body, json!({"rows": 0, "ignored": 1, "detail": detail}));
    assert_eq!(values(&host, &id, 1).await[0]["value"], 1.5);
    let csv = "site,level,time\r\nnorth,2.5,2026-12-18T06:00:01Z\r\n";
    assert_eq!(TestResponse::of(rows(&host, &id, "text/csv", csv)).await.status, 200);
    values(&host, &id, 2).await;

    // Send gzip-compressed line protocol, as Telegraf does.
    let points = "tank,site=north level=3.5,other=1i 1797573602000\ncpu,host=a usage=3 1797573602000\n";
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    packed.write_all(points.as_bytes()).unwrap();
    let write = |bucket: &str, key: &str| {
        let path = format!("/api/v2/write?bucket={bucket}&org=default&precision=ms");
        host.request(Method::POST, &path).header("authorization", format!("Token {key}"))
    };
    let sent = write("tank", API_KEY)
        .header("content-encoding", "gzip")
        .header("content-type", "text/plain; charset=utf-8")
        .body(packed.finish().unwrap());
    let answer = TestResponse::of(sent).await;
    assert_eq!((answer.status, &answer.body), (204, &Value::Null));
    let read = values(&host, &id, 3).await;
    let told: Vec<(&Value, &Value, &str)> = read
        .iter()
        .map(|item| {
            (&item["value"], &item["unit"], item["time"].as_str().unwrap().split('.').next().unwrap())
        })
        .collect();
    assert_eq!(
        told,
        [
            (&json!(1.5), &json!("m"), "2026-12-18T06:00:00"),
            (&json!(2.5), &json!("m"), "2026-12-18T06:00:01"),
            (&json!(3.5), &json!("m"), "2026-12-18T06:00:02"),
        ]
    );
    let since = host.get(&format!("/v1/inquiries/{id}/readings?since=2026-12-18T07:00:01%2B01:00")).await;
    assert_eq!(since.body["items"].as_array().unwrap().len(), 2);
    // A later round does not read the same rows again.
    let csv = "site,level,time\r\nnorth,4.5,2026-12-18T06:00:03Z\r\n";
    assert_eq!(TestResponse::of(rows(&host, &id, "text/csv", csv)).await.status, 200);
    assert_eq!(values(&host, &id, 4).await[3]["value"], 4.5);

    // Errors use InfluxDB's format.
    let error = |answer: &TestResponse| (answer.status, answer.body["code"].as_str().unwrap().to_owned());
    let wrong = TestResponse::of(write("tank", API_KEY).body("tank")).await;
    assert_eq!(error(&wrong), (400, "invalid".to_owned()));
    let message = wrong.body["message"].as_str().unwrap();
    assert!(message.starts_with("partial write") && message.contains("line 1"), "{wrong:?}");
    let packed =
        TestResponse::of(write("tank", API_KEY).header("content-encoding", "zstd").body("a b=1")).await;
    assert_eq!(error(&packed), (400, "invalid".to_owned()));
    assert_eq!(
        error(&TestResponse::of(write("tank", "wrong").body("a b=1")).await),
        (401, "unauthorized".to_owned())
    );
    assert_eq!(
        error(&TestResponse::of(write("none", API_KEY).body("a b=1")).await),
        (404, "not found".to_owned())
    );
    // The manifest may run again after its inquiry has ended, so the host asks clients to retry later.
    host.post(&format!("/v1/inquiries/{id}/cancel"), &json!({})).await;
    super::inquiries::ended(&host, &id).await;
    let late = TestResponse::of(write("tank", API_KEY).body("a b=1")).await;
    assert_eq!((error(&late), late.header("retry-after")), ((503, "unavailable".to_owned()), "10"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_push_keeps_its_good_rows_and_says_what_it_could_not_read() {
    let host = Setup::new().start().await;
    let id = submit(&host, TANK).await;
    let list = r#"[{"site":"north","level":"plenty"},{"site":"north","level":7.5}]"#;
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    packed.write_all(list.as_bytes()).unwrap();
    let webhook =
        host.admin(Method::POST, "/v1/manifests/tank/rows?event=up").header("content-encoding", "gzip");
    let answer = TestResponse::of(webhook.body(packed.finish().unwrap())).await;
    assert_eq!(
        (answer.status, &answer.body["rows"], &answer.body["unreadable"]),
        (200, &json!(1), &json!(1))
    );
    let error = answer.body["errors"][0].as_str().unwrap();
    assert!(error.starts_with("line 1, item 1: column \"level\" holds \"plenty\""), "{error}");
    assert_eq!(values(&host, &id, 1).await[0]["value"], 7.5);

    host.post(&format!("/v1/inquiries/{id}/cancel"), &json!({})).await;
    super::inquiries::ended(&host, &id).await;
    let finding = host.get(&format!("/v1/inquiries/{id}/findings")).await.body;
    assert_eq!(finding["finding"]["losses"][0]["why"], format!("pushed rows: {error}"), "{finding:#}");
    for (manifest, status) in [("tank", 503), ("none", 404)] {
        let late = host.admin(Method::POST, &format!("/v1/manifests/{manifest}/rows")).body(list);
        assert_eq!(TestResponse::of(late).await.status, status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_push_without_a_reading_does_not_look_like_a_success() {
    let host = Setup::new().start().await;
    let id = submit(&host, TANK).await;
    let text = async |path: &str| host.admin(Method::GET, path).send().await.unwrap().text().await.unwrap();
    let answer =
        TestResponse::of(rows(&host, &id, "application/json", r#"{"site":"north","tank":{"level":1}}"#))
            .await;
    let detail = r#"no row has "level"; the fields that arrived are "tank.level", "site""#;
    assert_eq!((answer.status, answer.detail()), (200, detail));
    assert!(text("/metrics").await.contains("inquisitor_pushes_total{outcome=\"no_reading\"} 1"));
    assert_eq!(
        TestResponse::of(rows(&host, &id, "application/json", r#"{"site":"north","level":1}"#)).await.body["detail"],
        Value::Null
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_of_which_no_row_can_be_taken_are_refused() {
    let host = Setup::new().start().await;
    let id = submit(&host, TANK).await;
    let wrong = TestResponse::of(rows(&host, &id, "application/jsonl", "{\"level\":\"plenty\"}")).await;
    assert_eq!(wrong.status, 400);
    assert!(wrong.detail().contains("level"), "{wrong:?}");
    let large = "x".repeat((1 << 20) + 1);
    assert_eq!(TestResponse::of(rows(&host, &id, "text/plain", &large)).await.status, 413);
    assert_eq!(TestResponse::of(rows(&host, &id, "image/png", "")).await.status, 415);
    let other = submit(&host, &echoing("other", 1, 0)).await;
    let none = TestResponse::of(rows(&host, &other, "application/jsonl", "{\"level\":1}")).await;
    assert_eq!((none.status, none.kind()), (409, "conflict"), "{none:?}");

    host.tenant("acme", json!({})).await;
    let key = host.key("submitter", Some("acme")).await;
    let path = format!("/v1/inquiries/{id}/rows");
    let foreign = TestResponse::of(host.with_key(&key, Method::POST, &path).body("{\"level\":1}")).await;
    assert_eq!(foreign.status, 404);
    let unread = TANK.replace("probeInterval: 200ms, ", "").replace("id: tank", "id: still");
    let refused = TestResponse::of(submission(host.admin(Method::POST, "/v1/inquiries"), &unread)).await;
    assert!(
        refused.status == 422 && refused.detail().contains("no instrument has a probeInterval"),
        "{refused:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_that_came_after_the_last_round_are_in_the_final_finding() {
    let host = Setup::new().start().await;
    let id = submit(&host, &TANK.replace("200ms", "1h")).await;
    first_round(&host, &id).await;
    assert_eq!(TestResponse::of(rows(&host, &id, "text/csv", "site,level\nnorth,50.5\n")).await.status, 200);
    host.post(&format!("/v1/inquiries/{id}/cancel"), &json!({})).await;
    super::inquiries::ended(&host, &id).await;
    let finding = host.get(&format!("/v1/inquiries/{id}/findings")).await.body;
    assert_eq!(finding["finding"]["estimates"][0]["value"], 50.5, "{finding:#}");
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_that_no_round_could_read_withhold_the_confirmation() {
    let host = Setup::new().start().await;
    let manifest = TANK
        .replace("200ms", "2s")
        .replace("time: timestamp, ", "")
        .replace("value: level,", "value: level, accuracy: 0.1,")
        + "limits: { fuel: 1000000 }\nrequirements: [{ id: low, quantity: level, unit: m, max: 5 }]\n";
    let id = submit(&host, &manifest).await;
    let push = |lines: &str| TestResponse::of(rows(&host, &id, "text/csv", &format!("site,level\n{lines}")));
    assert_eq!(push("north,1\nnorth,1.1\nnorth,1\n").await.status, 200);
    values(&host, &id, 3).await;
    assert_eq!(push(&"north,99\n".repeat(30_000)).await.status, 200);
    host.post(&format!("/v1/inquiries/{id}/cancel"), &json!({})).await;
    super::inquiries::ended(&host, &id).await;
    let finding = host.get(&format!("/v1/inquiries/{id}/findings")).await.body;
    assert_eq!(finding["finding"]["verdict"], "INCONCLUSIVE", "{finding:#}");
    assert_eq!(finding["finding"]["requirements"][0]["decision"], "undecided", "{finding:#}");
    assert!(finding.to_string().contains("could not read all rows"), "{finding:#}");
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_that_are_too_many_for_one_round_are_read_in_parts() {
    let host = Setup::new().start().await;
    let manifest = TANK.replace("200ms", "1h").replace("time: timestamp, ", "");
    let mut limit = None;
    // The first inquiry measures the fuel that all rows need. The second inquiry gets three quarters of that
    // fuel.
    for _ in 0..2 {
        let id = submit(&host, &format!("{manifest}limits: {{ fuel: {} }}", limit.unwrap_or(1 << 40))).await;
        first_round(&host, &id).await;
        for _ in 0..4 {
            let lines = format!("site,level\n{}", "north,1\n".repeat(5000));
            assert_eq!(TestResponse::of(rows(&host, &id, "text/csv", &lines)).await.status, 200);
        }
        host.post(&format!("/v1/inquiries/{id}/cancel"), &json!({})).await;
        super::inquiries::ended(&host, &id).await;
        let finding = host.get(&format!("/v1/inquiries/{id}/findings")).await.body;
        assert_eq!(finding["finding"]["instruments"][0]["readings"], 20_000, "{finding:#}");
        assert_eq!(finding.to_string().contains("fuel"), limit.is_some(), "{finding:#}");
        let inquiry = host.get(&format!("/v1/inquiries/{id}")).await.body;
        let fuel = inquiry["step_details"][0]["usage"]["fuel"].as_u64();
        limit = Some(fuel.unwrap_or_else(|| panic!("{inquiry:#}")) * 3 / 4);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_that_the_instrument_rejects_hide_no_later_ones() {
    let host = Setup::new().start().await;
    let manifest = TANK.replace("time: timestamp, ", "") + "limits: { fuel: 1000000 }";
    let id = submit(&host, &manifest).await;
    for lines in ["north,1\n".repeat(30_000), "north,99\n".to_owned()] {
        assert_eq!(
            TestResponse::of(rows(&host, &id, "text/csv", &format!("site,level\n{lines}"))).await.status,
            200
        );
    }
    assert_eq!(values(&host, &id, 1).await[0]["value"], 99.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_point_of_the_wrong_type_does_not_take_its_batch_along() {
    let host = Setup::new().start().await;
    let id = submit(&host, TANK).await;
    let points = "tank,site=north level=99.5\ndoor,site=north level=\"open\"";
    let answer = TestResponse::of(rows(&host, &id, "text/plain", points)).await;
    assert!(answer.status == 400 && answer.detail().starts_with("partial write"), "{answer:?}");
    assert_eq!(values(&host, &id, 1).await[0]["value"], 99.5);
}
