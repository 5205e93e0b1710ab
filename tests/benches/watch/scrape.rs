//! A scrape of `/v1/metrics`, beside Prometheus' federation of the same series.

use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::peers::free_port;
use inquisitor_tests::server::{API_KEY, PATIENCE};
use jiff::Timestamp;
use serde_json::json;

use crate::hosts::Hosts;
use crate::polled::watch;
use crate::sensors::Sensors;
use crate::{SENSORS, with_limits};

const INTERVAL: Duration = Duration::from_secs(10);
const SCRAPES: usize = 21;
const FEDERATION: &str = "/federate?match[]=%7Btenant=%22default%22%7D";

pub(crate) fn run(count: usize) {
    println!("a scrape of {count} sensors with a requirement, which are polled every {INTERVAL:?}");
    let sensors = Sensors::start(count, 1);
    let hosts = Hosts::start(1, &[]);
    for first in (0..count).step_by(SENSORS) {
        hosts.submit(&with_limits(watch(&sensors, first, &format!("{INTERVAL:?}"))));
    }
    let ours = || hosts.ask("GET", "/v1/metrics", "", "").body;
    hosts.cluster.until("the figures of each watch", || {
        sleep(Duration::from_secs(1));
        (values(&ours(), "inquisitor_requirement_margin{").len() == count).then_some(())
    });

    let folder = hosts.cluster.folder();
    let job = json!({
        "job_name": "host",
        "metrics_path": "/v1/metrics",
        "authorization": { "credentials": API_KEY },
        "static_configs": [{ "targets": [hosts.cluster.address(0)] }],
    });
    let config = json!({ "global": { "scrape_interval": "15s" }, "scrape_configs": [job] });
    std::fs::write(folder.join("prometheus.yaml"), config.to_string()).unwrap();
    let address = format!("127.0.0.1:{}", free_port());
    let mut prometheus = Command::new("prometheus")
        .args([
            "--config.file=prometheus.yaml",
            "--storage.tsdb.path=tsdb",
            &format!("--web.listen-address={address}"),
        ])
        .current_dir(folder)
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let theirs =
        || ask(&address, &Request::get(FEDERATION), PATIENCE).map(|answer| answer.body).unwrap_or_default();
    hosts.cluster.until("Prometheus' first scrape", || {
        (values(&theirs(), "inquisitor_reading{").len() == count).then_some(())
    });

    let mut times = [Vec::new(), Vec::new()];
    let mut series = [0, 0];
    let mut oldest = 0.0_f64;
    for _ in 0..SCRAPES {
        sleep(Duration::from_millis(700));
        let now = Timestamp::now().as_duration().as_secs_f64();
        let bodies = [timed(ours, &mut times[0]), timed(theirs, &mut times[1])];
        assert_eq!(values(&bodies[0], "inquisitor_reading{").len(), count);
        for time in values(&bodies[0], "inquisitor_reading_timestamp_seconds{") {
            oldest = oldest.max(now - time);
        }
        series = bodies.map(|body| values(&body, "inquisitor_").len());
    }
    for ((name, mut times), series) in ["Inquisitor", "federation"].into_iter().zip(times).zip(series) {
        times.sort_unstable();
        println!(
            "  {name}: {series} series, median {:.1?}, longest {:.1?}",
            times[SCRAPES / 2],
            times[SCRAPES - 1]
        );
    }
    println!("  the oldest value was {oldest:.1} s old; {:.0} MiB", hosts.resident_mib());
    prometheus.kill().and_then(|()| prometheus.wait()).unwrap();
}

fn timed(scrape: impl Fn() -> Vec<u8>, times: &mut Vec<Duration>) -> Vec<u8> {
    let began = Instant::now();
    let body = scrape();
    times.push(began.elapsed());
    body
}

/// Returns the values of the series that begin with `prefix`.
fn values(body: &[u8], prefix: &str) -> Vec<f64> {
    let lines = std::str::from_utf8(body).unwrap().lines().filter(|line| line.starts_with(prefix));
    lines.filter_map(|line| line.rsplit_once("} ")?.1.split(' ').next()?.parse().ok()).collect()
}
