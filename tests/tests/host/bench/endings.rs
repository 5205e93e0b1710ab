//! The bench is left safe, however a procedure ends.
//!
//! A seed chooses how a sweep ends, and at which command. The checks look only at the simulated bench and at the
//! readings in the finding.

use std::process::Child;

use inquisitor_tests::signal;

use super::simulator::Bench;
use super::sweep::{
    Desk, Ending, SWEEP, assert_own_readings, cluster_for, connect, finish, has_cleaned_up, manifest,
    release, submit, until_ended,
};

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
        // Commands that a killed run has already sent must not arrive among those of the next run.
        bench.with(|state| state.is_stall_final = hangs || ending == Ending::Crash);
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
#[ignore = "slow: ends a sweep in each way, on three hosts"]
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
