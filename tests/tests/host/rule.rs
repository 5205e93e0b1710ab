//! The printed decision rule is the one that is applied.

use std::path::Path;
use std::process::Command;

#[test]
fn an_independent_implementation_agrees_on_seeded_records() {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("reference/compare_rule.py");
    let ended =
        Command::new("python3").arg("-B").arg(script).arg(inquisitor_tests::binary()).output().unwrap();
    let printed = String::from_utf8_lossy(&ended.stdout) + String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.success(), "{printed}");
    assert!(printed.contains("each_instrument: 2000 ("), "{printed}");
}
