//! Procedures that are interrupted, and cleanups that fail.

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_tests::{inquisitor, signal};

use super::simulator::{Bench, device};
use super::sweep::{
    Desk, Ending, PROTOCOL, SWEEP, assert_own_readings, cluster_for, connect, finish, has_cleaned_up,
    manifest, release, submit, until_ended,
};
use crate::hook::{Hook, OK};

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
fn a_cleanup_whose_safeguard_has_failed_is_left_to_a_person() {
    let bench = Bench::new();
    let relay = Relay::unplugged();
    let cluster = cluster_for(1, &bench);
    assert_eq!(cluster.run(0, ["tenant", "set", "default", "--add", "--allow-tcp", &relay.address]).code, 0);
    let file = cluster.folder().join("sweep.yaml");
    std::fs::write(&file, relay.manifest(&bench).replace("switch-off,", "switch-off, depends_on: [open],"))
        .unwrap();
    let test = |serial: &str| until_ended(&cluster, 0, &submit(&cluster, 0, &file, serial));
    assert!(test("A")["failed_cleanups"][1].as_str().unwrap().contains("it depends on `open`"));
    assert!(!bench.with(|state| has_cleaned_up(state)));
    connect(&bench, 0.0, None);
    relay.plug_in();
    assert!(test("B")["message"].as_str().unwrap().contains("does not repeat"));
    assert!(bench.with(|state| state.commands.is_empty()));
}

#[test]
fn after_a_crash_a_cleanup_still_depends_on_the_check_that_it_names() {
    for (most_volts, is_sent) in [(-1, false), (1, true)] {
        let bench = Bench::new();
        let mut cluster = cluster_for(1, &bench);
        let check = format!(
            "{{ name: safe, type: measurement, instrument: meter, expect: {{ voltage: {{ max: {most_volts}, unit: V }} }} }}"
        );
        let text = manifest(&bench, Some(Ending::Cancel))
            .replace("  phases:\n", &format!("  phases:\n    - {{ name: first, steps: [{check}] }}\n"))
            .replace("switch-off,", "switch-off, depends_on: [safe],");
        let file = cluster.folder().join("sweep.yaml");
        std::fs::write(&file, text).unwrap();
        connect(&bench, 0.0, Some(3));
        let id = submit(&cluster, 0, &file, "A");
        bench.until("the reading after the check", |state| state.commands.len() > 3);
        cluster.kill(0);
        connect(&bench, 0.0, None);
        cluster.start_member(0);
        let ended = until_ended(&cluster, 0, &id);
        assert_eq!(bench.with(|state| has_cleaned_up(state)), is_sent, "{ended}");
    }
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
fn closing_a_terminal_with_progress_bars_runs_the_cleanup() {
    let bench = Bench::new();
    let desk = Desk::new();
    let file = desk.0.path().join("sweep.yaml");
    std::fs::write(&file, manifest(&bench, Some(Ending::Hangup))).unwrap();
    connect(&bench, 0.0, Some(2));
    bench.with(|state| state.is_stall_final = true);
    let (window, terminal, _) = crate::serial::pseudo_terminal();
    let mut command = inquisitor();
    command.arg("run").arg(file).args(["--set", "serial=A"]).env("TERM", "xterm").env_remove("NO_COLOR");
    let mut child = command.stdout(Stdio::null()).stderr(terminal).spawn().unwrap();
    bench.until("the first reading", |state| state.commands.len() > 2);
    drop(window);
    signal(&child, "HUP");
    let status = child.wait().unwrap();
    assert!(bench.with(|state| has_cleaned_up(state)), "{status}");
}
