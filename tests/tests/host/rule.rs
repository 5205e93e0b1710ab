//! The printed decision rule is the one that is applied.

use std::path::Path;
use std::process::Command;

/// Compares this many runs of 400 records each.
fn assert_agrees(runs: u32) {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("reference/compare_rule.py");
    let mut compare = Command::new("python3");
    let ended = compare
        .arg("-B")
        .arg(script)
        .arg(inquisitor_tests::binary())
        .args(["1", &runs.to_string()])
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&ended.stdout) + String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.success(), "{printed}");
    assert!(printed.contains(&format!("each_instrument: {} (", runs * 400)), "{printed}");
}

#[test]
fn an_independent_implementation_agrees_on_some_records() {
    assert_agrees(1);
}

#[test]
#[ignore = "slow: judges 2,000 records"]
fn an_independent_implementation_agrees_on_seeded_records() {
    assert_agrees(5);
}
