//! A real Prometheus reads a real host.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use inquisitor_tests::peers::free_port;
use inquisitor_tests::server::{PATIENCE, Server};
use inquisitor_tests::{Need, history, needs};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::desk::Desk;

/// A running program. It ends with the test.
pub(crate) struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub(crate) fn prometheus(folder: &Path, config: &str) -> (Running, String) {
    let file = folder.join("prometheus.yml");
    std::fs::write(&file, config).unwrap();
    // A port that was free a moment ago, because Prometheus does not report which port it has chosen.
    let free = format!("127.0.0.1:{}", free_port());
    let child = Command::new(Need::Prometheus.program())
        .arg(format!("--config.file={}", file.display()))
        .arg(format!("--storage.tsdb.path={}", folder.join("tsdb").display()))
        .arg(format!("--web.listen-address={free}"))
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    (Running(child), free)
}

/// The body of Prometheus's answer, if the status is 200.
fn get(address: &str, path: &str) -> Option<String> {
    let mut stream = TcpStream::connect(address).ok()?;
    stream.set_read_timeout(Some(PATIENCE)).ok()?;
    write!(stream, "GET {path} HTTP/1.0\r\nHost: {address}\r\n\r\n").ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    let (head, body) = answer.split_once("\r\n\r\n")?;
    head.lines().next()?.contains(" 200").then(|| body.to_owned())
}

/// The values of an instant query, one for each series.
pub(crate) fn query(prometheus: &str, series: &str) -> Vec<String> {
    let escaped: String = series
        .bytes()
        .map(|byte| match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' => char::from(byte).to_string(),
            _ => format!("%{byte:02X}"),
        })
        .collect();
    let Some(text) = get(prometheus, &format!("/api/v1/query?query={escaped}")) else { return Vec::new() };
    let answer: Value = serde_json::from_str(&text).unwrap();
    let result = answer["data"]["result"].as_array().unwrap();
    result.iter().map(|series| series["value"][1].as_str().unwrap().to_owned()).collect()
}

#[test]
fn prometheus_reads_a_host() {
    needs(&[Need::Prometheus]);
    let host = Server::start();
    let address = host.url().trim_start_matches("http://");
    let config = format!(
        "global:\n  scrape_interval: 1s\nscrape_configs:\n  - job_name: inquisitor\n    static_configs:\n      - targets: [\"{address}\"]\n"
    );
    let (_prometheus, prometheus) = prometheus(host.folder(), &config);
    let build = format!("inquisitor_build_info{{version=\"{}\"}}", env!("CARGO_PKG_VERSION"));
    for (series, value) in [
        ("up{job=\"inquisitor\"}", "1"),
        (build.as_str(), "1"),
        ("inquisitor_raft_leader", "1"),
        ("inquisitor_manifest_validations_total", "0"),
        ("inquisitor_inquiry_executions_total{outcome=\"verified\"}", "0"),
        ("inquisitor_instrument_executions_total{plugin=~\"echo@.*\",outcome=\"completed\"}", "0"),
    ] {
        host.until(series, || query(&prometheus, series).iter().any(|found| found == value).then_some(()));
    }
    // Prometheus can also use the histogram.
    host.until("a quantile", || {
        let quantile =
            "histogram_quantile(0.5, sum by (le) (inquisitor_http_request_duration_seconds_bucket))";
        query(&prometheus, quantile)
            .iter()
            .any(|value| value.parse::<f64>().is_ok_and(f64::is_finite))
            .then_some(())
    });
}

/// A watch of these sensors, each of which may be silent for 20 minutes.
fn watch(tenant: &str, sensors: &[String]) -> String {
    let instrument = |id: &String| {
        let parameters =
            json!({ "value": "t", "quantity": "temperature", "accuracy": 0.1, "where": { "device": id } });
        json!({ "id": id, "type": "table", "probeInterval": "200ms", "parameters": parameters, "calibration": { "offset": 0.5 } })
    };
    let requirement = |id: &String| json!({ "id": id, "instruments": [id], "quantity": "temperature", "unit": "Cel", "max": 8, "max_gap": "20min" });
    let source = json!({ "types": { "device": "text", "t": "number" }, "units": { "t": "Cel" } });
    let manifest = json!({
        "id": tenant,
        "tenant": tenant,
        "alarms": {},
        "substrate": { "source": { "type": "push", "parameters": source } },
        "instruments": Vec::from_iter(sensors.iter().map(instrument)),
        "requirements": Vec::from_iter(sensors.iter().map(requirement)),
    });
    manifest.to_string()
}

fn begin(desk: &Desk, tenant: &str, sensors: &[String]) {
    desk.write("watch.json", watch(tenant, sensors));
    desk.ok(&format!("inquisitor tenant create {tenant}; inquisitor submit watch.json"));
}

fn measurements(host: &Server, tenant: &str) -> Option<String> {
    String::from_utf8(host.ask("GET", &format!("/v1/metrics?tenant={tenant}"), b"")?).ok()
}

fn post(host: &Server, path: &str, body: &Value) {
    let headers =
        [("x-inquisitor-key", inquisitor_tests::server::API_KEY), ("content-type", "application/json")];
    let body = body.to_string();
    let request =
        inquisitor_tests::http::Request { method: "POST", path, headers: &headers, body: body.as_bytes() };
    let answer =
        inquisitor_tests::http::ask(host.url().trim_start_matches("http://"), &request, PATIENCE).unwrap();
    assert!(answer.is_good(), "{}", answer.json());
}

#[test]
fn prometheus_queries_old_readings_of_its_own_tenant_only() {
    needs(&[Need::Prometheus]);
    let host = Server::start();
    let mut desk = Desk::new();
    desk.use_host(&host);
    let old =
        Timestamp::from_second(Timestamp::now().as_second()).unwrap() - SignedDuration::from_hours(300 * 24);
    for (tenant, values) in [("ours", [4.0, 6.0]), ("theirs", [70.0, 80.0])] {
        begin(&desk, tenant, &["shelf".to_owned()]);
        let readings = [
            json!({ "time": old, "value": values[0] }),
            json!({ "time": old + SignedDuration::from_mins(15), "value": values[1] }),
        ];
        let import = json!({ "instrument": "shelf", "file": "old.csv", "quantity": "temperature", "unit": "Cel", "readings": readings });
        post(&host, &format!("/v1/inquiries/{tenant}/imports"), &import);
        post(
            &host,
            &format!("/v1/inquiries/{tenant}/rows"),
            &json!({ "device": "shelf", "t": values[0] + 1.0 }),
        );
    }
    let live = r#"inquisitor_reading{inquiry="ours",instrument="shelf",quantity="temperature",tenant="ours",unit="Cel"}"#;
    host.until("the metric", || measurements(&host, "ours")?.contains(&format!("{live} 5.5")).then_some(()));

    let key = desk.ok("inquisitor key create prometheus --role auditor --tenant ours");
    let read = json!({ "url": format!("{}/v1/prometheus/read", host.url()), "required_matchers": { "job": "" }, "authorization": { "credentials": key } });
    let (_prometheus, prometheus) = prometheus(host.folder(), &json!({ "remote_read": [read] }).to_string());
    host.until("the same series as in the metrics", || {
        (query(&prometheus, &live.replace('{', r#"{job="","#)) == ["5.5"]).then_some(())
    });
    let stored = r#"inquisitor_reading{job=""}"#;
    let at = |series: &str, minutes: i64| {
        query(&prometheus, &format!("{series} @ {}", old.as_second() + 60 * minutes))
    };
    assert_eq!(at(stored, 0), ["4"]);
    assert_eq!(
        at(r#"inquisitor_reading{job="",instrument=~"sh.*"}"#, 14),
        ["4"],
        "a reading lasts until the next one"
    );
    assert_eq!(at(stored, 16), ["6"]);
    assert_eq!(query(&prometheus, &format!("max_over_time({stored}[365d])")), ["6"]);
    for (series, minutes) in [
        (stored, 45),
        (r#"inquisitor_reading{job="",tenant="theirs"}"#, 0),
        (r#"inquisitor_reading{job="",inquiry="theirs"}"#, 0),
        (r#"inquisitor_reading{job="",instrument=~"sh"}"#, 0),
        (r#"inquisitor_reading{job="",instance="other"}"#, 0),
        (r#"up{job=""}"#, 0),
        ("inquisitor_reading", 0),
    ] {
        assert_eq!(at(series, minutes), [""; 0], "{series}");
    }

    // The host's own reader of Parquet files stands in for other programs.
    desk.ok("inquisitor report ours --from 365d -o all.parquet");
    desk.write("read.yaml", "instruments: [{ type: table, source: all.parquet, parameters: { value: corrected_value, unit: Cel } }]");
    let finding: Value = serde_json::from_str(&desk.ok("inquisitor run read.yaml --output json")).unwrap();
    let summary = &finding.get("finding").unwrap_or(&finding)["instruments"][0];
    assert_eq!((&summary["readings"], &summary["latest"][0]["last"]["value"]), (&json!(3), &json!(5.5)));
}

#[test]
fn the_settings_of_the_manual_show_the_weeks_for_which_prometheus_has_blocks_of_its_own() {
    needs(&[Need::Prometheus]);
    let host = Server::start();
    crate::fridge::submit(&host, &history::site(2).to_string(), &[]);
    let from = Timestamp::now() - SignedDuration::from_hours(10 * 24);
    for sensor in 0..2 {
        history::import(&host, sensor, from, (0..2500).map(f64::from));
    }
    let scraped = host.file("scraped.txt", &format!("up 1 {}\n# EOF\n", from.as_second() - 86_400));
    let mut promtool = Command::new("promtool");
    promtool.args(["tsdb", "create-blocks-from", "openmetrics"]).arg(scraped).arg(host.folder().join("tsdb"));
    assert!(promtool.output().unwrap().status.success());

    let manual =
        std::fs::read_to_string(inquisitor_tests::repository().join("docs/reference/metrics.md")).unwrap();
    let settings = manual[manual.find("remote_read:").unwrap()..].split("```").next().unwrap();
    let key = host.file("key", inquisitor_tests::server::API_KEY);
    let settings = settings
        .replace("http://inquisitor.example:8000", host.url())
        .replace("/etc/prometheus/inquisitor-key", key.to_str().unwrap());
    let (_prometheus, prometheus) = prometheus(host.folder(), &settings);
    host.until("each reading of both sensors", || {
        (query(&prometheus, r#"changes(inquisitor_reading{job=""}[11d])"#) == ["2499"; 2]).then_some(())
    });
    let later = (from + history::INTERVAL * 2501).as_second();
    let held = query(&prometheus, &format!(r#"inquisitor_reading{{job=""}} @ {later}"#));
    assert_eq!(held, ["2499"; 2], "a reading lasts for `max_gap`, although the watch has none of its own");
}

#[test]
fn states_and_alarms_are_the_last_series_to_be_left_out() {
    let host = Server::start();
    let mut desk = Desk::new();
    desk.use_host(&host);
    let sensors = Vec::from_iter((0..10).map(|number| format!("shelf-{number}")));
    begin(&desk, "lab", &sensors);
    post(
        &host,
        "/v1/inquiries/lab/rows",
        &sensors.iter().map(|id| json!({ "device": id, "t": 4 })).collect(),
    );
    let count = |text: &str, name: &str| text.lines().filter(|line| line.starts_with(name)).count();
    let scrape = |is_wanted: &dyn Fn(&str) -> bool| {
        host.until("the series", || measurements(&host, "lab").filter(|text| is_wanted(text)))
    };
    scrape(&|text| {
        count(text, "inquisitor_reading{") == 10 && count(text, "inquisitor_requirement_state{") == 10
    });

    desk.ok("inquisitor tenant set lab --series 12");
    // The number of all series still changes while the first findings are drawn.
    let cut = scrape(&|text| count(text, "inquisitor_series_omitted{tenant=\"lab\"} 0") == 0);
    assert_eq!(cut.lines().filter(|line| line.contains("inquiry=")).count(), 12, "{cut}");
    assert_eq!([count(&cut, "inquisitor_requirement_state{"), count(&cut, "inquisitor_alarms{")], [10, 2]);
}
