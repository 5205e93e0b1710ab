//! The examples and logger files give the same findings on both systems.

use std::fs;
use std::path::Path;
use std::process::Command;

use inquisitor_tests::server::ended;
use inquisitor_tests::{Need, fixture, inquisitor, inquisitor_beside, needs, repository};

use super::wine::{Folder, windows, with_wine};
use crate::examples::{assert_holds, expected};
use crate::proof::support::assert_agrees;

/// Runs an example on each system, and verifies its bundle on the other. That replays every step, and compares the
/// readings and the finding bit for bit.
fn run_on_both(example: &str, simulator: Option<&str>, options: &[&str]) {
    let folder = Folder::new();
    folder.run(&format!("example {example} ."), 0);
    let run = |mut command: Command, bundle: &str| {
        command
            .current_dir(folder.path())
            .args(["run", "inquiry.yaml", "-o", "json", "--bundle", bundle])
            .args(options);
        let ended = ended(&mut command);
        assert!(matches!(ended.code, 0 | 4), "{example}: {}{}", ended.stdout, ended.stderr);
        if repository().join("examples").join(example).join("expected.json").exists() {
            assert_holds(&ended.json()["finding"], &expected(example), example);
        }
    };
    if let Some(simulator) = simulator {
        let mut beside = with_wine("python3");
        beside.args([simulator, "wine"]).arg(Need::WindowsBinary.program());
        run(beside, "windows.tar");
        run(inquisitor_beside(Path::new(simulator)), "linux.tar");
    } else {
        run(windows(), "windows.tar");
        run(inquisitor(), "linux.tar");
    }
    assert_agrees(&folder.path().join("windows.tar"));
    assert_eq!(folder.run("verify linux.tar -o json", 0).json()["outcome"], "agrees");
}

#[test]
#[ignore = "slow: runs under Wine"]
fn each_system_verifies_the_examples_with_files_that_the_other_ran() {
    needs(&[Need::WindowsBinary]);
    for example in ["hello-world", "loggers", "cold-chain", "silicon-resistivity", "calibrated-balance"] {
        run_on_both(example, None, &[]);
    }
}

#[test]
#[ignore = "slow: runs under Wine"]
fn each_system_verifies_the_examples_with_devices_that_the_other_ran() {
    needs(&[Need::WindowsBinary]);
    run_on_both("bench-supply", Some("meters.py"), &[]);
    run_on_both("supply-sweep", Some("bench.py"), &["--set", "serial=SN13"]);
    run_on_both("thermometer-bath", Some("bath.py"), &["--set", "serial=SN13", "--artifact-dir", "out"]);
    run_on_both("tank", Some("tank.py"), &[]);
}

#[test]
#[ignore = "slow: runs under Wine"]
fn check_expands_a_wildcard_and_saves_a_manifest_that_runs_on_linux() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    folder.run("example loggers", 0);
    let options = "--min 2 --max 8 --unit °C --accuracy 0.5 --bundle shipment.pdf --save saved.yaml";
    let checked = folder.run(&format!(r"check .\loggers\*.csv {options}"), 4);
    assert!(checked.stdout.contains("Does not conform at logger-b"), "{}", checked.stdout);
    assert_agrees(&folder.path().join("shipment.pdf"));
    folder.run("verify shipment.pdf", 0);
    assert_eq!(ended(inquisitor().arg("run").arg(folder.path().join("saved.yaml"))).code, 4);
}

#[test]
#[ignore = "slow: runs under Wine"]
fn a_child_process_reads_a_workbook_as_on_linux() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    for name in ["d.xlsx", "i.yaml"] {
        folder.write(name, fs::read(fixture("files/xlsx").join(name)).unwrap());
    }
    let linux = ended(inquisitor().current_dir(folder.path()).args(["run", "i.yaml", "-o", "json"]));
    let expected = &linux.json()["finding"]["requirements"];
    assert!(expected[0].is_object(), "{}", linux.stdout);
    assert_eq!(&folder.run("run i.yaml -o json", linux.code).json()["finding"]["requirements"], expected);
}
