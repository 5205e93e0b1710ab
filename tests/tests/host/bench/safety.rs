//! The bench is left safe, however a procedure ends.
//!
//! A seed chooses how a sweep ends, and at which command. The checks look only at the simulated bench and at the
//! readings in the finding.

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::inquisitor;
use serde_json::Value;

use super::simulator::{Bench, State, device};
use crate::hook::{Hook, OK};

/// The commands of a whole sweep, in order.
const SWEEP: [&str; 7] = ["VOLT 1", "OUTP ON", "READ?", "VOLT 2", "OUTP ON", "READ?", "OUTP OFF"];

const PROTOCOL: &str = r#"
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
enum Ending {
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

const ENDINGS: [Ending; 8] = [
    Ending::Cancel,
    Ending::Terminate,
    Ending::Hangup,
    Ending::Suspend,
    Ending::Crash,
    Ending::Timeout,
    Ending::FailedStep,
    Ending::Colleague,
];

/// Returns each ending with the index of the command at which it happens: at every command without a seed, or
/// else at one that the seed chooses.
fn situations(seed: Option<u64>) -> Vec<(Ending, usize)> {
    let mut all = Vec::new();
    let mut random = seed.unwrap_or_default();
    for ending in ENDINGS {
        // A cleanup that hangs is a failed cleanup, which has a test of its own.
        let commands = SWEEP.len() - usize::from(matches!(ending, Ending::Timeout | Ending::FailedStep));
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let chosen = usize::try_from(random >> 40).unwrap() % commands;
        all.extend((0..commands).filter(|at| seed.is_none() || *at == chosen).map(|at| (ending, at)));
    }
    all
}

fn manifest(bench: &Bench, ending: Option<Ending>) -> String {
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
fn connect(bench: &Bench, error: f64, stall_at: Option<usize>) {
    bench.with(|state| {
        state.errors = vec![(1.0, error), (2.0, error)];
        state.commands.clear();
        state.stall_at = stall_at;
    });
}

fn release(bench: &Bench) {
    bench.with(|state| state.stall_at = None);
}

fn has_cleaned_up(state: &State) -> bool {
    state.commands.last().is_some_and(|last| last == "OUTP OFF") && !state.is_on
}

/// Checks that a finding, if there is one, has the readings of one whole sweep of the unit with this error.
fn assert_own_readings(finding: &Value, error: f64, story: &str) {
    let Some(points) = finding["points"].as_array() else { return };
    let voltage = |point: &Value| {
        let mut values = point["values"].as_array().unwrap().iter();
        values.find(|value| value["quantity"] == "voltage").unwrap()["value"].as_f64().unwrap()
    };
    assert_eq!(points.iter().map(voltage).collect::<Vec<_>>(), [1.0 + error, 2.0 + error], "{story}");
}

/// A user's folder, with the notes that `run` keeps there.
struct Desk(tempfile::TempDir);

impl Desk {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn command(&self, manifest: &str, serial: &str) -> Command {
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

    fn start(&self, manifest: &str, serial: &str) -> Child {
        self.command(manifest, serial).spawn().unwrap()
    }
}

struct Finished {
    code: Option<i32>,
    result: Value,
    stdout: String,
    stderr: String,
}

fn finish(child: Child) -> Finished {
    let output = child.wait_with_output().unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    Finished {
        code: output.status.code(),
        result: serde_json::from_str(&stdout).unwrap_or_default(),
        stdout,
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    }
}

fn signal(child: &Child, name: &str) {
    assert!(
        Command::new("kill").args([&format!("-{name}"), &child.id().to_string()]).status().unwrap().success()
    );
}

/// Waits until a command has written its first line to standard error, and returns that line.
fn first_note(child: &mut Child) -> String {
    let stderr = child.stderr.as_mut().unwrap();
    let mut line = Vec::new();
    let mut byte = [0];
    while std::io::Read::read(stderr, &mut byte).unwrap() == 1 && byte != *b"\n" {
        line.push(byte[0]);
    }
    String::from_utf8(line).unwrap()
}

fn end_local_sweeps(seed: Option<u64>) {
    let bench = Bench::new();
    let desk = Desk::new();
    for (ending, at) in situations(seed) {
        let story = format!("{ending:?} at command {at}");
        let hangs = matches!(ending, Ending::Timeout | Ending::FailedStep);
        let text = manifest(&bench, Some(ending));
        connect(&bench, 0.125, Some(at));
        bench.with(|state| state.is_stall_final = hangs);
        let mut first = desk.start(&text, "A");
        if !hangs {
            bench.until(&story, |state| state.commands.len() > at);
        }
        let mut colleague = None;
        match ending {
            Ending::Cancel => signal(&first, "INT"),
            Ending::Terminate => signal(&first, "TERM"),
            Ending::Hangup => signal(&first, "HUP"),
            Ending::Suspend => signal(&first, "TSTP"),
            Ending::Crash => first.kill().unwrap(),
            Ending::Timeout | Ending::FailedStep => bench.until(&story, has_cleaned_up),
            Ending::Colleague => {
                let note = first_note(colleague.insert(desk.start(&text, "C")));
                assert!(
                    note.contains("waiting for the device") && note.contains("serial=A"),
                    "{story}: {note}"
                );
            }
        }
        release(&bench);
        let first = finish(first);
        assert_own_readings(&first.result["finding"], 0.125, &story);
        if let Some(colleague) = colleague {
            assert_eq!((first.code, finish(colleague).code), (Some(0), Some(0)), "{story}: {}", first.stderr);
            assert_eq!(bench.with(|state| state.commands.clone()), [SWEEP, SWEEP].concat(), "{story}");
        }
        if ending != Ending::Crash {
            assert!(bench.with(|state| has_cleaned_up(state)), "{story}: {}", first.stderr);
            continue;
        }
        // The next unit comes with another manifest, and its run first switches off what the crash left on.
        connect(&bench, 0.25, None);
        let next = finish(desk.start(&format!("{text}# edited\n"), "B"));
        assert_eq!(
            bench.with(|state| state.commands.clone()),
            [&["OUTP OFF"], &SWEEP[..]].concat(),
            "{story}"
        );
        assert_eq!(next.code, Some(0), "{story}: {}", next.stderr);
        assert_own_readings(&next.result["finding"], 0.25, &story);
    }
}

fn submit(cluster: &Cluster, member: usize, file: &Path, serial: &str) -> String {
    let serial = format!("serial={serial}");
    let submitted = cluster.run(member, ["submit", file.to_str().unwrap(), "--set", &serial, "-o", "json"]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    submitted.json()["id"].as_str().unwrap().to_owned()
}

fn until_ended(cluster: &Cluster, member: usize, id: &str) -> Value {
    cluster.until("the end of an inquiry", || {
        let shown = cluster.run(member, ["inquiry", "show", id, "-o", "json"]);
        let details: Value = serde_json::from_str(&shown.stdout).ok()?;
        ["concluded", "aborted"].contains(&details["status"].as_str()?).then_some(details)
    })
}

fn cluster_for(size: usize, bench: &Bench) -> Cluster {
    let cluster = Cluster::start(size);
    let allowed = cluster
        .run(0, ["tenant", "set", "default", "--allow-tcp", &bench.supply, "--allow-tcp", &bench.meter]);
    assert_eq!(allowed.code, 0, "{}", allowed.stderr);
    cluster
}

fn end_sweeps_on_hosts(size: usize, seed: Option<u64>) {
    let bench = Bench::new();
    let mut cluster = cluster_for(size, &bench);
    let file = cluster.folder().join("sweep.yaml");
    for (ending, at) in situations(seed).into_iter().filter(|(ending, _)| *ending != Ending::Suspend) {
        let story = format!("{ending:?} at command {at}");
        let hangs = matches!(ending, Ending::Timeout | Ending::FailedStep);
        std::fs::write(&file, manifest(&bench, Some(ending))).unwrap();
        connect(&bench, 0.125, Some(at));
        bench.with(|state| state.is_stall_final = hangs);
        let leader = cluster.leader();
        let other = (leader + 1) % size;
        let first = submit(&cluster, other, &file, "A");
        bench.until(&story, |state| if hangs { has_cleaned_up(state) } else { state.commands.len() > at });
        // The next unit is already waiting when the sweep ends.
        let next = (!hangs).then(|| submit(&cluster, other, &file, "B"));
        match ending {
            Ending::Cancel => {
                assert_eq!(cluster.run(other, ["inquiry", "cancel", &first]).code, 0, "{story}");
            }
            Ending::Terminate => cluster.signal(leader, "TERM"),
            Ending::Hangup => cluster.signal(leader, "HUP"),
            Ending::Crash => cluster.kill(leader),
            _ => {}
        }
        release(&bench);
        if matches!(ending, Ending::Terminate | Ending::Hangup | Ending::Crash) {
            cluster.until_stopped(leader);
            if size > 1 {
                // The other members clean up without the one that is gone.
                until_ended(&cluster, other, &first);
            }
            cluster.start_member(leader);
            cluster.until_ready(leader);
        }
        assert_own_readings(&until_ended(&cluster, other, &first)["finding"], 0.125, &story);
        if ending == Ending::Crash && at < SWEEP.len() - 2 {
            assert_eq!(until_ended(&cluster, other, &first)["status"], "aborted", "{story}");
        }
        if let Some(next) = next {
            let next = until_ended(&cluster, other, &next);
            let commands = bench.with(|state| state.commands.clone());
            // A stopping host may begin the next unit and end it at once. Any other time, it is tested in full.
            if !matches!(ending, Ending::Terminate | Ending::Hangup) || next["status"] == "concluded" {
                assert_eq!(next["finding"]["verdict"], "VERIFIED", "{story}: {next}");
                let (before, last) = commands.split_at(commands.len() - SWEEP.len());
                assert_eq!(
                    (before.last().unwrap().as_str(), last),
                    ("OUTP OFF", &SWEEP.map(String::from)[..]),
                    "{story}"
                );
            }
        }
        assert!(bench.with(|state| has_cleaned_up(state)), "{story}");
    }
}

#[test]
fn a_local_sweep_ends_safely_in_every_way() {
    end_local_sweeps(Some(1));
}

#[test]
fn a_sweep_on_one_host_ends_safely_in_every_way() {
    end_sweeps_on_hosts(1, Some(2));
}

#[test]
fn a_sweep_on_three_hosts_ends_safely_in_every_way() {
    end_sweeps_on_hosts(3, Some(3));
}

#[test]
#[ignore = "slow: ends 54 sweeps"]
fn a_local_sweep_ends_safely_at_every_command() {
    end_local_sweeps(None);
}

#[test]
#[ignore = "slow: ends 47 sweeps, and restarts the host 21 times"]
fn a_sweep_on_one_host_ends_safely_at_every_command() {
    end_sweeps_on_hosts(1, None);
}

#[test]
#[ignore = "slow: ends 47 sweeps, and loses the leader 21 times"]
fn a_sweep_on_three_hosts_ends_safely_at_every_command() {
    end_sweeps_on_hosts(3, None);
}

#[test]
fn an_interrupted_run_never_joins_two_units() {
    let bench = Bench::new();
    let desk = Desk::new();
    let text = manifest(&bench, None);
    let data = desk.0.path().join("data");
    let start = |text: &str| desk.command(text, "A").arg("--data-dir").arg(&data).spawn().unwrap();
    for (execution, expected) in [("", 0.25), ("execution: { resume: true }\n", 0.125)] {
        let text = format!("{text}{execution}");
        connect(&bench, 0.125, Some(5));
        let mut first = start(&text);
        bench.until("the second reading", |state| state.commands.len() > 5);
        first.kill().unwrap();
        finish(first);
        connect(&bench, 0.25, None);
        let second = finish(start(&text));
        let values = &second.result["finding"]["points"][0]["checks"][0];
        assert_eq!(values["value"].as_f64(), Some(expected), "{execution}{}", second.stderr);
        assert!(bench.with(|state| has_cleaned_up(state)));
    }
}

#[test]
fn a_run_that_crashed_during_its_cleanup_is_not_resumed() {
    let bench = Bench::new();
    let desk = Desk::new();
    let load = Bench::new();
    let text = with_second_cleanup(&manifest(&bench, Some(Ending::Cancel)), &load.supply);
    let text = format!("{text}execution: {{ resume: true }}\n");
    let data = desk.0.path().join("data");
    let start = || desk.command(&text, "A").arg("--data-dir").arg(&data).spawn().unwrap();
    connect(&bench, 0.125, Some(2));
    connect(&load, 0.0, Some(0));
    let mut first = start();
    bench.until("the first reading", |state| state.commands.len() > 2);
    signal(&first, "INT");
    load.until("the second cleanup", has_cleaned_up);
    first.kill().unwrap();
    finish(first);

    // The supply is off now, so a resumed reading would be 0 V.
    connect(&bench, 0.25, None);
    release(&load);
    let second = finish(start());
    assert!(second.code == Some(1) && second.stderr.contains("is not resumed"), "{}", second.stderr);
    assert!(bench.with(|state| !state.commands.contains(&"READ?".to_owned())));
    assert_own_readings(&finish(start()).result["finding"], 0.25, "the run after that");
}

/// Adds a device that is switched off after the supply.
fn with_second_cleanup(manifest: &str, address: &str) -> String {
    let load = format!(
        "  - {{ id: load, type: scpi, parameters: {{ address: '{address}', timeout: 25 }}, capabilities: {{ tcp: ['{address}'] }} }}\n"
    );
    let step =
        "        - { name: unload, type: cleanup, instrument: load, parameters: { commands: [OUTP OFF] } }\n";
    manifest
        .replace("instruments:\n", &format!("instruments:\n{load}"))
        .replace("derived:", &format!("{step}derived:"))
}

/// A device that hangs up on every client until it is plugged in.
struct Relay {
    address: String,
    is_plugged_in: Arc<AtomicBool>,
}

impl Relay {
    fn unplugged() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let relay =
            Self { address: listener.local_addr().unwrap().to_string(), is_plugged_in: Arc::default() };
        let is_plugged_in = relay.is_plugged_in.clone();
        let working = device(|_| None);
        std::thread::spawn(move || {
            for client in listener.incoming().flatten().filter(|_| is_plugged_in.load(Ordering::SeqCst)) {
                let server = TcpStream::connect(&working).unwrap();
                for (mut from, mut to) in
                    [(client.try_clone().unwrap(), server.try_clone().unwrap()), (server, client)]
                {
                    std::thread::spawn(move || std::io::copy(&mut from, &mut to));
                }
            }
        });
        relay
    }

    fn plug_in(&self) {
        self.is_plugged_in.store(true, Ordering::SeqCst);
    }

    /// Returns the sweep, with a cleanup that opens the relay before the supply is switched off.
    fn manifest(&self, bench: &Bench) -> String {
        let address = &self.address;
        let relay = format!(
            "  - {{ id: relay, type: scpi, parameters: {{ address: '{address}' }}, capabilities: {{ tcp: ['{address}'] }} }}\n"
        );
        let open =
            "        - { name: open, type: cleanup, instrument: relay, parameters: { commands: [OPEN] } }\n";
        let protocol =
            PROTOCOL.replace("        - { name: switch-off", &format!("{open}        - {{ name: switch-off"));
        format!(
            "{}{relay}{protocol}execution: {{ retry_policy: {{ backoff_factor: 0.1 }} }}\n",
            bench.instruments()
        )
    }
}

#[test]
fn a_host_begins_no_procedure_until_a_failed_cleanup_has_succeeded() {
    let bench = Bench::new();
    let relay = Relay::unplugged();
    let cluster = cluster_for(1, &bench);
    assert_eq!(cluster.run(0, ["tenant", "set", "default", "--add", "--allow-tcp", &relay.address]).code, 0);
    let file = cluster.folder().join("sweep.yaml");
    std::fs::write(&file, relay.manifest(&bench)).unwrap();
    let test = |serial: &str| until_ended(&cluster, 0, &submit(&cluster, 0, &file, serial));
    assert!(test("A")["failed_cleanups"][0].as_str().unwrap().contains("relay"));
    connect(&bench, 0.0, None);
    assert!(test("B")["message"].as_str().unwrap().contains("`relay` may still be on"));
    assert!(bench.with(|state| state.commands.is_empty()));
    relay.plug_in();
    assert_eq!(test("C")["finding"]["verdict"], "VERIFIED");
}

#[test]
fn a_reader_that_blocks_the_progress_does_not_hold_back_the_cleanup() {
    let bench = Bench::new();
    let desk = Desk::new();
    // Compile the plugin first, because a slow compilation prints a note before the run begins.
    assert_eq!(finish(desk.start(&manifest(&bench, None), "A")).code, Some(0));
    connect(&bench, 0.0, None);
    let (reader, mut writer) = std::io::pipe().unwrap();
    rustix::io::ioctl_fionbio(&writer, true).unwrap();
    while writer.write(&[b'x'; 4096]).is_ok() {}
    rustix::io::ioctl_fionbio(&writer, false).unwrap();
    let mut command = inquisitor();
    command.arg("run").arg(desk.0.path().join("A.yaml")).args(["--set", "serial=A"]);
    let mut child = command.stdout(Stdio::null()).stderr(writer).spawn().unwrap();
    bench.until("the cleanup", has_cleaned_up);
    drop(reader);
    assert!(child.wait().unwrap().success());
}

#[test]
fn a_step_that_fails_after_the_last_reading_keeps_the_unit_from_passing() {
    let bench = Bench::new();
    let desk = Desk::new();
    for kind in ["diagnostic", "measurement"] {
        // The supply answers no such query.
        let query = "{ queries: [{ ask: '*TST?', quantity: self_test, unit: '1' }] }";
        let step = format!(
            "        - {{ name: self-test, type: {kind}, instrument: supply, parameters: {query} }}\n"
        );
        let text = manifest(&bench, None)
            .replace("        - { name: switch-off", &format!("{step}        - {{ name: switch-off"));
        let ended = finish(desk.start(&text, "A"));
        assert_eq!(ended.code, Some(3), "{kind}: {}", ended.stdout);
        assert!(ended.stdout.contains("self-test"), "{}", ended.stdout);
    }
}

#[test]
fn a_mistaken_cleanup_is_replaced_by_its_correction() {
    let bench = Bench::new();
    let desk = Desk::new();
    let mistaken = Relay::unplugged().manifest(&bench);
    assert_eq!(finish(desk.start(&mistaken, "A")).code, Some(1));
    let corrected =
        mistaken.replace("type: cleanup, instrument: relay", "type: diagnostic, instrument: relay");
    assert_eq!(finish(desk.command(&corrected, "A").arg("--cleanup").spawn().unwrap()).code, Some(0));
    assert_eq!(finish(desk.start(&manifest(&bench, None), "B")).code, Some(0));
}

#[test]
fn a_failed_cleanup_is_announced_first_and_blocks_the_next_run_until_it_succeeds() {
    let bench = Bench::new();
    let desk = Desk::new();
    let hook = Hook::start(OK);
    let notify = format!("notify: [{{ url: 'http://{}/end', verdicts: [FALSIFIED] }}]", hook.address);
    let relay = Relay::unplugged();
    let text = format!("{}{notify}\n", relay.manifest(&bench));

    let failed = finish(desk.start(&text, "A"));
    assert_eq!(failed.code, Some(1), "{}", failed.stderr);
    assert_eq!(failed.result["finding"]["verdict"], "VERIFIED");
    assert!(
        failed.stdout.trim_start_matches(['{', '\n', ' ']).starts_with("\"failed_cleanups\""),
        "{}",
        failed.stdout
    );
    assert!(bench.with(|state| has_cleaned_up(state)), "the cleanup after the failed one still runs");
    assert!(hook.bodies("/end")[0]["failed_cleanups"][0].as_str().unwrap().contains("relay"));

    connect(&bench, 0.0, None);
    let blocked = finish(desk.start(&text, "B"));
    assert!(blocked.code == Some(1) && blocked.stderr.starts_with("CLEANUP FAILED"), "{}", blocked.stderr);
    assert_eq!(bench.with(|state| state.commands.clone()), ["OUTP OFF"]);

    relay.plug_in();
    assert_eq!(finish(desk.command(&text, "B").arg("--cleanup").spawn().unwrap()).code, Some(0));
    connect(&bench, 0.0, None);
    assert_eq!(finish(desk.start(&text, "B")).code, Some(0));
    assert_eq!(bench.with(|state| state.commands.clone()), SWEEP);
}

#[test]
fn an_operator_who_does_not_confirm_stops_the_procedure() {
    let bench = Bench::new();
    let desk = Desk::new();
    let question = "        - { name: probe, type: operator, ask: 'Probe {{serial}} at {{setpoint}} V' }\n";
    let text = manifest(&bench, None)
        .replace("        - { name: read", &format!("{question}        - {{ name: read"));
    let mut child = desk.start(&text, "A");
    child.stdin.as_mut().unwrap().write_all(b"\nn\n").unwrap();
    let stopped = finish(child);
    assert!(
        stopped.code == Some(1) && stopped.stderr.contains("did not confirm: Probe A at 2 V"),
        "{}",
        stopped.stderr
    );
    assert_eq!(bench.with(|state| state.commands.clone()), [&SWEEP[..5], &["OUTP OFF"]].concat());
}

#[test]
fn a_watch_cleans_up_when_it_ends_and_not_at_an_edit_or_a_restart() {
    let bench = Bench::new();
    let mut cluster = cluster_for(1, &bench);
    let protocol = r#"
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
    let text = bench.instruments().replace("id: meter\n", "id: meter\n    probeInterval: 200ms\n") + protocol;
    let file = cluster.folder().join("soak.yaml");
    let submit = |cluster: &Cluster, text: &str, options: &[&str]| {
        std::fs::write(&file, text).unwrap();
        let submitted = cluster.run(0, [&["submit", file.to_str().unwrap(), "-o", "json"], options].concat());
        assert_eq!(submitted.code, 0, "{}", submitted.stderr);
        submitted.json()["id"].as_str().unwrap().to_owned()
    };
    let reads_again = || {
        let before = bench.with(|state| state.commands.len());
        bench.until("another reading", |state| state.commands[before..].contains(&"READ?".to_owned()));
    };
    let first = submit(&cluster, &text, &[]);
    reads_again();
    let second = submit(&cluster, &format!("{text}name: Edited\n"), &["--replace"]);
    until_ended(&cluster, 0, &first);
    cluster.stop(0);
    cluster.start_member(0);
    cluster.until_ready(0);
    reads_again();
    assert!(bench.with(|state| !state.commands.contains(&"OUTP OFF".to_owned())));
    assert_eq!(cluster.run(0, ["inquiry", "cancel", &second]).code, 0);
    until_ended(&cluster, 0, &second);
    assert!(bench.with(|state| has_cleaned_up(state)));

    // An edit that removes the cleanup is the last chance to send it.
    let third = submit(&cluster, &text, &[]);
    reads_again();
    let only_reading: Vec<&str> = text.lines().filter(|line| !line.contains("OUTP")).collect();
    submit(&cluster, &only_reading.join("\n"), &["--replace"]);
    until_ended(&cluster, 0, &third);
    assert!(bench.with(|state| !state.is_on));
}
