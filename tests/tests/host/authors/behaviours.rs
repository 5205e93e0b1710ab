//! The SDKs of all four languages pass the recordings in `tests/fixtures/behaviours`.

use inquisitor_tests::{Need, needs};

use crate::desk::Desk;

/// Replaces the sources of the project `behaviours`, and replays the recordings. `copies` runs in the project's folder.
fn passes_all(desk: &Desk, copies: &str) {
    desk.ok(&format!(
        "cd behaviours; from=$repository/tests/fixtures/behaviours; rm -rf tests; cp -r $from/tests .; {copies}"
    ));
    desk.ok(
        "cd behaviours; inquisitor plugin build; inquisitor plugin test target/behaviours.wasm tests/*.yaml",
    );

    // A recording has no logs and no attributes.
    let call = |case: &str, options: &str| {
        format!(
            r#"inquisitor plugin call behaviours/target/behaviours.wasm --params '{{"case": "{case}"}}' {options}"#
        )
    };
    desk.fails(&call("unknown", ""), "invalid parameter at `/case`: there is no such case");
    desk.says(&call("loss", ""), "warn: the case is loss");
    desk.says(&call("counter", ""), "voltage [left] (counter) = 7");
    let printed = desk.ok(&call("loss", "--output json"));
    for expected in ["the buffer overflowed", "1767268800000000000", "1767268801000000000"] {
        assert!(printed.contains(expected), "{printed}");
    }
}

#[test]
fn the_sdk_for_c_behaves() {
    needs(&[Need::WasmTarget]);
    let desk = Desk::new();
    desk.ok("inquisitor plugin new behaviours --language c");
    passes_all(&desk, "cp $from/probe.c $from/plugin.toml .; cp $from/../c/*.yaml tests");
}

#[test]
#[ignore = "slow: builds and compiles a component"]
fn the_sdk_for_python_behaves() {
    let desk = Desk::new();
    desk.python_project("behaviours", "");
    passes_all(&desk, "cp $from/probe.py $from/pyproject.toml .");
}

#[test]
#[ignore = "slow: builds and compiles a component"]
fn the_sdk_for_typescript_behaves() {
    needs(&[Need::Node]);
    let desk = Desk::new();
    desk.ok("inquisitor plugin new behaviours --language typescript");
    passes_all(&desk, "cp $from/probe.ts .; npm install");
}

#[test]
#[ignore = "slow: builds a crate of its own"]
fn the_sdk_for_rust_behaves() {
    needs(&[Need::WasmTarget]);
    let desk = Desk::new();
    desk.ok("inquisitor plugin new behaviours --template table");
    passes_all(&desk, "cp $from/lib.rs src; cp $repository/Cargo.lock .");
}
