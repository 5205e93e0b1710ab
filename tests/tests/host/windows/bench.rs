//! Serial ports and cleanups.

use std::process::Stdio;

use inquisitor_tests::{Need, needs, signal};

use super::wine::{Folder, prefix};
use crate::bench::simulator::Bench;
use crate::bench::sweep::{Ending, SWEEP, connect, finish, has_cleaned_up, manifest, release};
use crate::proof::support::assert_agrees;
use crate::serial;

#[test]
#[ignore = "slow: runs under Wine"]
fn a_meter_on_a_com_port_is_read() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    let mut meter = serial::meter("meter");
    // Wine gives the low numbers to the real ports of this machine.
    meter["capabilities"]["serial"][0] = serde_json::json!({ "name": "meter", "device": "COM203" });
    folder.write("meter.yaml", serial::manifest("meter", &[meter]).to_string());
    let link = prefix().join("dosdevices/com203");
    let _ = std::fs::remove_file(&link);
    let missing = folder.run("run meter.yaml -o json", 3);
    assert!(
        missing.stdout.contains("(COM203) does not exist; is the device plugged in?"),
        "{}",
        missing.stdout
    );

    let cable = serial::line_device();
    std::os::unix::fs::symlink(&cable.path, &link).unwrap();
    let read = folder.run("run meter.yaml -o json --bundle meter.tar", 0);
    std::fs::remove_file(link).unwrap();
    assert!(read.json()["finding"].to_string().contains("5.0012"), "{}", read.stdout);
    assert_agrees(&folder.path().join("meter.tar"));
}

#[test]
#[ignore = "slow: runs under Wine"]
fn ctrl_c_runs_the_cleanup_and_after_a_kill_the_next_run_does() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    let bench = Bench::new();
    folder.write("sweep.yaml", manifest(&bench, Some(Ending::Cancel)));
    let arguments = "run sweep.yaml -o json --set serial=A";
    let start_and_stall = || {
        connect(&bench, 0.125, Some(2));
        bench.with(|state| state.is_stall_final = true);
        let child = folder.command(arguments).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        bench.until("the first reading", |state| state.commands.len() > 2);
        child
    };

    // Wine turns this signal into the console's event.
    let interrupted = start_and_stall();
    signal(&interrupted, "INT");
    bench.until("the cleanup", has_cleaned_up);
    release(&bench);
    assert_eq!(finish(interrupted).result["status"], "aborted");

    let mut killed = start_and_stall();
    killed.kill().unwrap();
    release(&bench);
    finish(killed);
    assert!(bench.with(|state| state.is_on));
    connect(&bench, 0.25, None);
    folder.run(arguments, 0);
    assert_eq!(bench.with(|state| state.commands.clone()), [&["OUTP OFF"], &SWEEP[..]].concat());
}
