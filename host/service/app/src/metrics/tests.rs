use std::process::{Command, Stdio};

use inquisitor_journal::Abort;
use inquisitor_journal::events::Ending;
use inquisitor_model::finding::Verdict;
use inquisitor_testing::{Need, needs};
use inquisitor_values::{InquiryId, TimeSpan};

use super::*;

fn text(metrics: &Metrics) -> String {
    metrics.text().expect("what was registered can be written")
}

fn called(plugin: &str, outcome: &'static str, fuel: Option<u64>) -> Event {
    Event::Called {
        step: "measure".into(),
        instrument: "probe".into(),
        plugin: plugin.into(),
        version: "1.2.3".into(),
        outcome,
        took_ns: TimeSpan::from_millis(3),
        usage: Usage { fuel, peak_memory: 1 << 20, ..Usage::default() },
        round: 0,
        attempt: 1,
    }
}

#[test]
fn the_fixed_metrics_are_there_from_the_start() {
    let text = text(&Metrics::new().unwrap());
    for line in [
        "inquisitor_manifest_validations_total 0",
        "inquisitor_manifest_validation_errors_total 0",
        "inquisitor_inquiry_executions_total{outcome=\"verified\"} 0",
        "inquisitor_inquiry_executions_total{outcome=\"timed-out\"} 0",
        "inquisitor_inquiry_duration_seconds_count 0",
        "inquisitor_instrument_executions_total{outcome=\"completed\",plugin=\"other\"} 0",
        "inquisitor_raft_leader 0",
        "inquisitor_declared_manifests{state=\"broken\"} 0",
    ] {
        assert!(text.lines().any(|there| there == line), "{line} is missing:\n{text}");
    }
}

#[test]
fn events_are_counted() {
    let metrics = Metrics::new().unwrap();
    metrics.instruments.know("thermal-probe", "1.2.3");
    metrics.validation(true);
    metrics.validation(false);
    metrics.event(&InquiryId::new("i"), called("thermal-probe", "completed", Some(500)));
    metrics.event(&InquiryId::new("i"), called("thermal-probe", "memory-limit", None));
    let started = |executor: &str| Event::StepStarted {
        step: "measure".into(),
        instrument: Some("probe".into()),
        executor: executor.into(),
        round: 0,
        attempt: 1,
    };
    metrics.event(&InquiryId::new("i"), started("host-1"));
    metrics.event(&InquiryId::new("i"), started("host-2"));
    let reason = "it stops".to_owned();
    metrics.event(
        &InquiryId::new("i"),
        Event::StepLost { step: "measure".into(), executor: "host-1".into(), round: 0, attempt: 1, reason },
    );
    for number in 0..inquisitor_conductor::MAX_PEERS {
        metrics.event(&InquiryId::new("i"), started(&format!("new-{number}")));
    }
    metrics.event(&InquiryId::new("i"), Event::Missed { step: "measure".into(), rounds: 3 });
    let ending = Ending::Concluded { verdict: Verdict::Verified };
    metrics.event(&InquiryId::new("i"), Event::Ended { ending, took_ms: 70 });
    metrics.event(
        &InquiryId::new("i"),
        Event::Ended { ending: Ending::Aborted { reason: Abort::TimedOut }, took_ms: 70 },
    );
    let text = text(&metrics);
    for line in [
        "inquisitor_manifest_validations_total 2",
        "inquisitor_manifest_validation_errors_total 1",
        "inquisitor_instrument_executions_total{outcome=\"completed\",plugin=\"thermal-probe@1.2.3\"} 1",
        "inquisitor_instrument_executions_total{outcome=\"memory-limit\",plugin=\"thermal-probe@1.2.3\"} 1",
        "inquisitor_instrument_fuel_total{plugin=\"thermal-probe@1.2.3\"} 500",
        "inquisitor_instrument_memory_bytes{plugin=\"thermal-probe@1.2.3\"} 1048576",
        "inquisitor_instrument_duration_seconds_count{plugin=\"thermal-probe@1.2.3\"} 2",
        "inquisitor_step_leases_total{member=\"host-1\"} 1",
        "inquisitor_step_leases_total{member=\"new-61\"} 1",
        "inquisitor_step_leases_total{member=\"other\"} 2",
        "inquisitor_step_leases_lost_total{member=\"host-1\"} 1",
        "inquisitor_inquiry_missed_rounds_total 3",
        "inquisitor_inquiry_executions_total{outcome=\"verified\"} 1",
        "inquisitor_inquiry_executions_total{outcome=\"timed-out\"} 1",
        "inquisitor_inquiry_duration_seconds_bucket{le=\"0.05\"} 0",
        "inquisitor_inquiry_duration_seconds_bucket{le=\"0.1\"} 2",
    ] {
        assert!(text.lines().any(|there| there == line), "{line} is missing:\n{text}");
    }
}

#[test]
fn promtool_has_nothing_to_say() {
    needs(&[Need::Prometheus]);
    let metrics = Metrics::new().unwrap();
    metrics.event(&InquiryId::new("i"), called("thermal-probe", "completed", Some(500)));
    let mut promtool = Command::new("promtool")
        .args(["check", "metrics"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut input = promtool.stdin.take().unwrap();
    std::io::Write::write_all(&mut input, text(&metrics).as_bytes()).unwrap();
    drop(input);
    let said = promtool.wait_with_output().unwrap();
    let words = String::from_utf8_lossy(&said.stderr).into_owned() + &String::from_utf8_lossy(&said.stdout);
    assert!(said.status.success() && words.trim().is_empty(), "{words}\n{}", text(&metrics));
}
