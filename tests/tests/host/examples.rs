//! The findings of the examples, compared with the expected values in their folders.

use std::path::Path;
use std::process::Command;

use inquisitor_tests::peers::free_port;
use inquisitor_tests::{Ended, inquisitor, inquisitor_beside, inquisitor_by, repository};
use serde_json::Value;

use crate::proof::support::assert_agrees;

fn finding(example: &str) -> Value {
    finding_of(example, "inquiry.yaml", 0)
}

fn finding_of(example: &str, manifest: &str, code: i32) -> Value {
    verified_finding(inquisitor(), &repository().join("examples").join(example).join(manifest), &[], code)
}

/// The finding of an example that has a script to simulate its devices.
fn finding_beside(example: &str, simulator: &str, options: &[&str]) -> Value {
    let folder = repository().join("examples").join(example);
    verified_finding(inquisitor_beside(&folder.join(simulator)), &folder.join("inquiry.yaml"), options, 0)
}

/// Runs a manifest, and verifies its bundle after the simulated devices are gone.
fn verified_finding(mut command: Command, manifest: &Path, options: &[&str], code: i32) -> Value {
    let bundle = tempfile::NamedTempFile::new().unwrap();
    command
        .arg("run")
        .arg(manifest)
        .args(options)
        .args(["--output", "json", "--quiet", "--bundle"])
        .arg(bundle.path());
    let ended: Ended = command.output().unwrap().into();
    assert_eq!(ended.code, code, "{}{}", ended.stdout, ended.stderr);
    assert_agrees(bundle.path());
    ended.json()["finding"].clone()
}

pub(crate) fn expected(example: &str) -> Value {
    expected_in(example, "expected.json")
}

fn expected_in(example: &str, file: &str) -> Value {
    let file = repository().join("examples").join(example).join(file);
    serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap()
}

/// Check that `actual` has everything in `expected`. Numbers must agree to nine digits.
pub(crate) fn assert_holds(actual: &Value, expected: &Value, path: &str) {
    match (actual, expected) {
        (Value::Object(actual), Value::Object(expected)) => {
            for (key, value) in expected {
                let found = actual.get(key).unwrap_or_else(|| panic!("{path}.{key} is missing"));
                assert_holds(found, value, &format!("{path}.{key}"));
            }
        }
        (Value::Array(actual), Value::Array(expected)) => {
            assert_eq!(actual.len(), expected.len(), "{path}: {actual:?}");
            for (index, (actual, expected)) in actual.iter().zip(expected).enumerate() {
                assert_holds(actual, expected, &format!("{path}[{index}]"));
            }
        }
        (Value::Number(actual), Value::Number(expected)) => {
            let (actual, expected) = (actual.as_f64().unwrap(), expected.as_f64().unwrap());
            assert!((actual - expected).abs() <= 1e-9 * expected.abs(), "{path}: {actual} is not {expected}");
        }
        _ => assert_eq!(actual, expected, "{path}"),
    }
}

#[test]
fn hello_world() {
    assert_holds(&finding("hello-world"), &expected("hello-world"), "finding");
}

#[test]
fn one_of_three_loggers_was_too_warm() {
    assert_holds(&finding_of("loggers", "inquiry.yaml", 4), &expected("loggers"), "finding");
}

#[test]
fn a_good_and_a_warmed_shipment() {
    assert_holds(&finding("cold-chain"), &expected("cold-chain"), "finding");
    let warmed = finding_of("cold-chain", "warmed.yaml", 4);
    assert_holds(&warmed, &expected_in("cold-chain", "expected-warmed.json"), "finding");
}

#[test]
fn the_density_from_a_calibrated_balance() {
    assert_holds(&finding("calibrated-balance"), &expected("calibrated-balance"), "finding");
}

#[test]
fn one_of_three_meters_on_a_supply_lies() {
    assert_holds(&finding_beside("bench-supply", "meters.py", &[]), &expected("bench-supply"), "finding");
}

#[test]
fn a_supply_follows_its_setpoint() {
    let finding = finding_beside("supply-sweep", "bench.py", &["--set", "serial=SN13"]);
    assert_holds(&finding, &expected("supply-sweep"), "finding");
}

#[test]
fn a_thermometer_gets_its_certificate() {
    let folder = tempfile::tempdir().unwrap();
    let options = ["--set", "serial=SN13", "--artifact-dir", folder.path().to_str().unwrap()];
    let finding = finding_beside("thermometer-bath", "bath.py", &options);
    assert_holds(&finding, &expected("thermometer-bath"), "finding");
}

#[test]
fn a_tank_by_three_protocols() {
    assert_holds(&finding_beside("tank", "tank.py", &[]), &expected("tank"), "finding");
}

#[test]
fn what_telegraf_or_its_stand_in_pushes_is_judged() {
    let mut script = inquisitor_by(&repository().join("examples/telegraf/run.sh"));
    let ended: Ended = script.arg("3").env("PORT", free_port().to_string()).output().unwrap().into();
    assert_eq!(ended.code, 0, "{}{}", ended.stdout, ended.stderr);
    assert!(ended.stdout.contains("(VERIFIED)  The memory of a machine"), "{}{}", ended.stdout, ended.stderr);
}

#[test]
fn silicon_resistivity_meets_the_certified_values() {
    let finding = finding("silicon-resistivity");
    assert_holds(&finding, &expected("silicon-resistivity"), "finding");
    let figures: std::collections::BTreeMap<String, f64> = serde_json::from_value(Value::Object(
        finding["tests"][0]["figures"]
            .as_array()
            .unwrap()
            .iter()
            .map(|pair| (pair[0].as_str().unwrap().to_owned(), pair[1].clone()))
            .collect(),
    ))
    .unwrap();
    // NIST StRD, SiRstv.dat, lines 41 to 47.
    let certified = [
        ("f", 1.180_462_374_402_55),
        ("ss_between", 5.114_626_160_000_00E-02),
        ("ss_within", 2.166_365_600_000_00E-01),
        ("r_squared", 1.909_990_390_511_29E-01),
        ("residual_standard_deviation", 1.040_760_683_346_56E-01),
    ];
    for (name, value) in certified {
        let found = figures[name];
        assert!((found - value).abs() <= 1e-9 * value, "{name}: {found} is not {value} to nine digits");
    }
}

/// A mount namespace gives the example a `/sys` of its own, with links as the kernel makes them.
#[test]
fn the_script_for_a_raspberry_pi_reads_its_sensors_and_nothing_else() {
    inquisitor_tests::needs(&[inquisitor_tests::Need::Namespaces]);
    let desk = crate::desk::Desk::new();
    desk.ok("inquisitor example raspberry-pi");
    for (list, device, file, value) in [
        ("bus/w1/devices", "28-0001", "temperature", 4500),
        ("class/hwmon", "hwmon0", "temp1_input", 48_000),
        ("bus/iio/devices", "iio:device0", "in_temp_input", 21_250),
    ] {
        desk.write(&format!("sys/devices/board/{device}/{file}"), format!("{value}\n"));
        desk.ok(&format!("mkdir -p sys/{list}; ln -sr sys/devices/board/{device} sys/{list}; ln -s .. sys/devices/board/{device}/device"));
    }
    desk.write("sys/devices/board/hwmon0/name", "cpu_thermal\n");
    desk.write("sys/devices/board/eeprom", "secret");
    let on_board = |command: &str| format!("unshare -rm sh -c 'mount --bind sys /sys && {command}'");

    let ran: Value =
        serde_json::from_str(&desk.ok(&on_board("inquisitor run raspberry-pi/inquiry.yaml --output json")))
            .unwrap();
    assert_eq!(ran["finding"]["verdict"], "VERIFIED");
    let subjects = ran["finding"]["requirements"][0]["subjects"].as_array().unwrap();
    let read = Vec::from_iter(
        subjects
            .iter()
            .map(|one| (one["subject"].as_str().unwrap(), one["greatest"]["value"].as_f64().unwrap())),
    );
    assert_eq!(
        read,
        [("board@[28-0001]", 4.5), ("board@[cpu_thermal]", 48.0), ("board@[iio:device0]", 21.25)]
    );
    for (path, mode) in
        [("hwmon0/device/eeprom", "r"), ("hwmon0/../../../devices/board/eeprom", "r"), ("hwmon0/name", "w")]
    {
        desk.write("pry.py", format!("def observe(step):\n    open('/sys/class/hwmon/{path}', '{mode}')\n    yield 'opened', True\n"));
        desk.fails(&on_board("inquisitor plugin call pry.py --allow-read /sys/class/hwmon"), "Error");
    }
}
