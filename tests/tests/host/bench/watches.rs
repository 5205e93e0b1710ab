//! Watches that set a device before they measure, and clean up when they end.

use inquisitor_tests::cluster::Cluster;
use serde_json::Value;

use super::simulator::Bench;
use super::sweep::{cluster_for, has_cleaned_up, until_ended};

const PROTOCOL: &str = r#"
id: soak
protocol:
  type: sequential
  phases:
    - name: soak
      steps:
        - { name: "on", type: diagnostic, instrument: supply, parameters: { commands: ["OUTP ON"] } }
        - { name: read, type: measurement, instrument: meter }
        - { name: "off", type: cleanup, instrument: supply, parameters: { commands: ["OUTP OFF"] } }
"#;

fn manifest(bench: &Bench) -> String {
    bench.instruments().replace("id: meter\n", "id: meter\n    probeInterval: 200ms\n") + PROTOCOL
}

fn submit(cluster: &Cluster, text: &str, options: &[&str]) -> String {
    let file = cluster.folder().join("soak.yaml");
    std::fs::write(&file, text).unwrap();
    let submitted = cluster.run(0, [&["submit", file.to_str().unwrap(), "-o", "json"], options].concat());
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    submitted.json()["id"].as_str().unwrap().to_owned()
}

fn until_next_reading(bench: &Bench) {
    let before = bench.with(|state| state.commands.len());
    bench.until("another reading", |state| state.commands[before..].contains(&"READ?".to_owned()));
}

fn restart(cluster: &mut Cluster) {
    cluster.stop(0);
    cluster.start_member(0);
    cluster.until_ready(0);
}

fn cancel(cluster: &Cluster, id: &str) -> Value {
    assert_eq!(cluster.run(0, ["inquiry", "cancel", id]).code, 0);
    until_ended(cluster, 0, id)
}

#[test]
fn a_watch_cleans_up_when_it_ends_and_not_at_an_edit_or_a_restart() {
    let bench = Bench::new();
    let mut cluster = cluster_for(1, &bench);
    let text = manifest(&bench);
    let first = submit(&cluster, &text, &[]);
    until_next_reading(&bench);
    let second = submit(&cluster, &format!("{text}name: Edited\n"), &["--replace"]);
    until_ended(&cluster, 0, &first);
    restart(&mut cluster);
    until_next_reading(&bench);
    assert!(bench.with(|state| !state.commands.contains(&"OUTP OFF".to_owned())));
    cancel(&cluster, &second);
    assert!(bench.with(|state| has_cleaned_up(state)));
}

#[test]
fn an_edit_sends_only_the_commands_that_it_changes() {
    let bench = Bench::new();
    let cluster = cluster_for(1, &bench);
    let text = manifest(&bench);
    let times_sent =
        || bench.with(|state| state.commands.iter().filter(|command| *command == "OUTP ON").count());
    let mut running = submit(&cluster, &text, &[]);
    until_next_reading(&bench);
    for (edited, expected) in [
        (format!("{text}name: Edited\n"), 1),
        (format!("{text}name: Again\n"), 1),
        (text.replace(r#"["OUTP ON"]"#, r#"["VOLT 5", "OUTP ON"]"#), 2),
    ] {
        let replaced = std::mem::replace(&mut running, submit(&cluster, &edited, &["--replace"]));
        until_ended(&cluster, 0, &replaced);
        until_next_reading(&bench);
        assert_eq!(times_sent(), expected, "{edited}");
    }
}

#[test]
fn an_edit_that_removes_the_cleanup_sends_it() {
    let bench = Bench::new();
    let cluster = cluster_for(1, &bench);
    let text = manifest(&bench);
    let first = submit(&cluster, &text, &[]);
    until_next_reading(&bench);
    let only_reading: Vec<&str> = text.lines().filter(|line| !line.contains("OUTP")).collect();
    submit(&cluster, &only_reading.join("\n"), &["--replace"]);
    until_ended(&cluster, 0, &first);
    assert!(bench.with(|state| !state.is_on));
}

#[test]
fn an_edited_watch_that_has_run_no_step_cleans_up_for_its_predecessor() {
    let bench = Bench::new();
    let cluster = cluster_for(1, &bench);
    let text = manifest(&bench);
    let first = submit(&cluster, &text, &[]);
    until_next_reading(&bench);
    let waiting = text.replace("type: diagnostic", "type: diagnostic, wait: 1h").replace("OUTP ON", "VOLT 5");
    let second = submit(&cluster, &waiting, &["--replace"]);
    until_ended(&cluster, 0, &first);
    assert!(bench.with(|state| state.is_on));
    cancel(&cluster, &second);
    assert!(bench.with(|state| has_cleaned_up(state)));
}

#[test]
fn readings_after_a_failed_setting_confirm_nothing_and_still_raise_alarms() {
    let bench = Bench::new();
    let mut cluster = cluster_for(1, &bench);
    // The supply never answers this query, so the step fails, and the output stays off.
    let failing = "{ commands: ['VOLT 5'], queries: [{ ask: '*TST?', quantity: test, unit: '1' }] }";
    let text = manifest(&bench).replace(r#"{ commands: ["OUTP ON"] }"#, failing)
        + "requirements: [{ quantity: voltage, unit: V, max: 1, instruments: [meter], max_gap: 1h }]\n"
        + "execution: { retry_policy: { max_attempts: 1 } }\nperiod: day\ntime_zone: UTC\n";
    let id = submit(&cluster, &text, &[]);
    let assert_in_doubt = |finding: &Value| {
        assert_eq!(finding["verdict"], "INCONCLUSIVE", "{finding}");
        assert!(!finding["reasons"].to_string().contains("max_loss"), "{}", finding["reasons"]);
        assert!(
            finding["reasons"].to_string().contains("the step on did not complete"),
            "{}",
            finding["reasons"]
        );
    };
    let present = |cluster: &Cluster| {
        cluster.until("a finding with readings", || {
            let finding =
                cluster.run(0, ["inquiry", "show", &id, "-o", "json"]).json()["interim"]["finding"].take();
            finding["requirements"][0]["subjects"][0]["latest"].is_number().then_some(finding)
        })
    };
    assert_in_doubt(&present(&cluster));
    restart(&mut cluster);
    until_next_reading(&bench);
    assert_in_doubt(&cancel(&cluster, &id)["finding"]);
    let periods = cluster.run(0, ["period", "list", &id, "-o", "json"]).stdout;
    assert!(periods.contains("INCONCLUSIVE") && !periods.contains("VERIFIED"), "{periods}");

    submit(&cluster, &text, &[]);
    bench.with(|state| state.is_on = true);
    cluster.until("the alarm", || {
        cluster.run(0, ["alarm", "list", "-o", "json"]).stdout.contains("above").then_some(())
    });
}
