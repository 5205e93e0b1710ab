//! A small sweep, and the ways to run it locally and on a host.

use std::path::Path;
use std::process::{Child, Command, Stdio};

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::inquisitor;
use serde_json::Value;

use super::simulator::{Bench, State};

/// The commands of a whole sweep, in order.
pub(crate) const SWEEP: [&str; 7] = ["VOLT 1", "OUTP ON", "READ?", "VOLT 2", "OUTP ON", "READ?", "OUTP OFF"];

pub(super) const PROTOCOL: &str = r#"
id: sweep
inputs: { serial: { type: string } }
protocol:
  type: sequential
  phases:
    - name: sweep
      for_each: { setpoint: { values: [1, 2], unit: V } }
      steps:
        - { name: set, type: diagnostic, instrument: supply, parameters: { commands: ["VOLT {{setpoint}}", "OUTP ON"] }, break_on_failure: true }
        - { name: read, type: measurement, instrument: meter, wait: 10ms, break_on_failure: true }
    - name: end
      steps:
        - { name: switch-off, type: cleanup, instrument: supply, parameters: { commands: ["OUTP OFF"] } }
derived: [{ quantity: error, unit: V, expression: voltage - setpoint }]
requirements: [{ quantity: error, unit: V, min: -0.5, max: 0.5 }]
"#;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Ending {
    /// Ctrl-C for `run`, or a request to cancel on a host.
    Cancel,
    /// SIGTERM for the command, or for the leader.
    Terminate,
    /// The terminal is closed.
    Hangup,
    /// Ctrl-Z for `run`.
    Suspend,
    /// `kill -9` of the command, or of the leader.
    Crash,
    /// A device hangs until the time limit of the inquiry is over.
    Timeout,
    /// A device hangs until the time limit of the step is over.
    FailedStep,
    /// A colleague starts another run, and both finish.
    Colleague,
}

pub(crate) fn manifest(bench: &Bench, ending: Option<Ending>) -> String {
    let limit = match ending {
        Some(Ending::Timeout) => "execution: { timeout: 2 }",
        Some(Ending::FailedStep) => "execution: { retry_policy: { timeout: 2 } }",
        _ => "",
    };
    // A device stays stalled while the test starts other processes, which may take long.
    let timeout = if ending.is_some() { "timeout: 25, address:" } else { "address:" };
    format!("{}{PROTOCOL}{limit}\n", bench.instruments().replace("address:", timeout))
}

/// Connects a unit with this error at each setpoint, and forgets the commands so far.
pub(crate) fn connect(bench: &Bench, error: f64, stall_at: Option<usize>) {
    bench.with(|state| {
        state.errors = vec![(1.0, error), (2.0, error)];
        state.commands.clear();
        state.stall_at = stall_at;
    });
}

pub(crate) fn release(bench: &Bench) {
    bench.with(|state| state.stall_at = None);
}

pub(crate) fn has_cleaned_up(state: &State) -> bool {
    state.commands.last().is_some_and(|last| last == "OUTP OFF") && !state.is_on
}

/// Checks that a finding, if there is one, has the readings of one whole sweep of the unit with this error.
pub(super) fn assert_own_readings(finding: &Value, error: f64, story: &str) {
    let Some(points) = finding["points"].as_array() else { return };
    let voltage = |point: &Value| {
        let mut values = point["values"].as_array().unwrap().iter();
        values.find(|value| value["quantity"] == "voltage").unwrap()["value"].as_f64().unwrap()
    };
    assert_eq!(points.iter().map(voltage).collect::<Vec<_>>(), [1.0 + error, 2.0 + error], "{story}");
}

/// A user's folder, with the notes that `run` keeps there.
pub(super) struct Desk(pub(super) tempfile::TempDir);

impl Desk {
    pub(super) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    pub(super) fn command(&self, manifest: &str, serial: &str) -> Command {
        let file = self.0.path().join(format!("{serial}.yaml"));
        std::fs::write(&file, manifest).unwrap();
        let mut command = inquisitor();
        command.arg("run").arg(file).args([
            "--quiet",
            "--output",
            "json",
            "--set",
            &format!("serial={serial}"),
        ]);
        command
            .env("XDG_STATE_HOME", self.0.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    pub(super) fn start(&self, manifest: &str, serial: &str) -> Child {
        self.command(manifest, serial).spawn().unwrap()
    }
}

pub(crate) struct Finished {
    pub(super) code: Option<i32>,
    pub(crate) result: Value,
    pub(super) stdout: String,
    pub(super) stderr: String,
}

pub(crate) fn finish(child: Child) -> Finished {
    let output = child.wait_with_output().unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    Finished {
        code: output.status.code(),
        result: serde_json::from_str(&stdout).unwrap_or_default(),
        stdout,
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    }
}

pub(super) fn submit(cluster: &Cluster, member: usize, file: &Path, serial: &str) -> String {
    let serial = format!("serial={serial}");
    let submitted = cluster.run(member, ["submit", file.to_str().unwrap(), "--set", &serial, "-o", "json"]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    submitted.json()["id"].as_str().unwrap().to_owned()
}

pub(super) fn until_ended(cluster: &Cluster, member: usize, id: &str) -> Value {
    cluster.until("the end of an inquiry", || {
        let shown = cluster.run(member, ["inquiry", "show", id, "-o", "json"]);
        let details: Value = serde_json::from_str(&shown.stdout).ok()?;
        ["concluded", "aborted"].contains(&details["status"].as_str()?).then_some(details)
    })
}

pub(super) fn cluster_for(size: usize, bench: &Bench) -> Cluster {
    let cluster = Cluster::start(size);
    let allowed = cluster
        .run(0, ["tenant", "set", "default", "--allow-tcp", &bench.supply, "--allow-tcp", &bench.meter]);
    assert_eq!(allowed.code, 0, "{}", allowed.stderr);
    cluster
}
