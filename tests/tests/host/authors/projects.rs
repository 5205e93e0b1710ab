//! New projects pass their own tests, and `plugin dev` follows their edits.

use inquisitor_tests::peers::{free_port, wait_for};
use inquisitor_tests::server::Server;
use inquisitor_tests::{Need, needs};

use crate::desk::Desk;

/// Starts the simulator and `plugin dev` of the project `meter`, and edits its source. `table` is a project of the other template.
fn work_on(desk: &mut Desk, simulator: &str, source: &str, options: &str) {
    desk.write("data.csv", "time,depth\n1,1\n2,\n3,3\n");
    desk.says(
        r#"inquisitor plugin call ./table --params '{"column": "depth"}' --substrate data.csv"#,
        "value = 2 ± 1,",
    );
    desk.says("cd meter; inquisitor plugin test", "tests/bench.yaml: ok");
    desk.fails(r#"inquisitor plugin call meter --params '{"adress": ""}'"#, "--params.adress");
    desk.fails("inquisitor plugin call meter", "to grant it, add --allow-tcp 127.0.0.1:5025");
    let port = free_port();
    desk.start(&format!("{simulator} {port}"));
    wait_for(port);
    desk.start(&format!(r#"inquisitor plugin dev meter --params '{{"address": "127.0.0.1:{port}"}}' --allow-tcp 127.0.0.1:{port} {options} &> dev.log"#));
    desk.wait_for("dev.log", "voltage = 4.998 ± 0.0028");
    desk.ok(&format!("sed -i s/0.005/0.050/ meter/{source}"));
    desk.wait_for("dev.log", "voltage = 4.998 ± 0.028");
}

#[test]
fn new_projects_in_python() {
    let mut desk = Desk::new();
    for (name, options) in [("meter", ""), ("table", "--template table")] {
        desk.python_project(name, options);
        desk.ok(&format!(
            "cd {name}; python -m pytest; ruff check --line-length 130 --ignore LOG015 *.py; mypy --strict *.py"
        ));
    }
    work_on(&mut desk, "python meter/simulator.py", "probe.py", "");
    desk.ok("echo 'def (' >> meter/probe.py");
    desk.wait_for("dev.log", "SyntaxError: invalid syntax (probe.py, line 22)");
}

#[test]
fn new_projects_in_c() {
    needs(&[Need::WasmTarget]);
    let mut desk = Desk::new();
    for (name, template) in [("meter", "device"), ("table", "table")] {
        desk.ok(&format!("inquisitor plugin new {name} --language c --template {template}"));
        desk.ok(&format!("inquisitor plugin test ./{name}"));
    }
    // This is the lint of the SDK.
    desk.ok("cd meter; for source in probe.c $(find $repository/sdk/c/src -name '*.c'); do
        python-zig cc -target wasm32-wasi -D__wasilibc_use_wasip2 -Wall -Wextra -Werror \
            -D_WASI_EMULATED_{GETPID,PROCESS_CLOCKS,SIGNAL} \
            -I. -Itarget/components/meter -c $source -o target/lint.o
    done");
    work_on(&mut desk, "python meter/simulator.py", "probe.c", "");
    desk.ok("sed -i s/inq_decimal/inq_decimals/ meter/probe.c");
    desk.wait_for("dev.log", "probe.c:11:20: error: call to undeclared function");
    desk.fails("WASI_SDK_PATH=nowhere inquisitor plugin build ./table", "WASI_SDK_PATH");
    desk.fails(
        "program=$(command -v inquisitor); PATH= $program plugin build ./table",
        "curl -fL https://github.com/",
    );
}

#[test]
fn new_projects_in_typescript() {
    needs(&[Need::Node]);
    let desk = Desk::new();
    for (name, template) in [("meter", "device"), ("table", "table")] {
        desk.ok(&format!("inquisitor plugin new {name} --language typescript --template {template}"));
    }
    // Both templates have the same dependencies.
    desk.ok("cd meter; npm install; npm test; mv node_modules ../table; cd ../table; npm test; mv node_modules ../meter");
    // This is also the lint of the SDK.
    desk.ok("npx --yes oxlint@1.101.0 --deny-warnings --ignore-pattern node_modules meter table");
    desk.ok("sed -i '/quantity:/s/voltage/volts/' meter/probe.ts");
    let errors = desk.ok("cd meter; ! npx tsc");
    assert!(errors.lines().count() == 2 && errors.contains("Property 'volts' is missing"), "{errors}");
}

#[test]
#[ignore = "slow: builds and compiles a component for each edit"]
fn the_loop_of_an_author_in_typescript() {
    needs(&[Need::Node]);
    let mut desk = Desk::new();
    let server = Server::start();
    desk.use_host(&server);
    for (name, template) in [("meter", "device"), ("table", "table")] {
        desk.ok(&format!(
            "inquisitor plugin new {name} --language typescript --template {template}; cd {name}; npm install"
        ));
    }
    work_on(&mut desk, "node meter/simulator.mjs", "probe.ts", "--server $INQUISITOR_SERVER");
    let digest = desk.ok("sha256sum meter/target/meter.wasm | cut -c -64");
    desk.wait_for("dev.log", &format!("meter 0.1.0 installed for everybody (sha256:{digest})"));
    desk.ok("sed -i s/VOLT:DC?/NONSENSE/ meter/probe.ts");
    desk.wait_for("dev.log", "failed: \"ERROR\" is not a number (observe at probe.ts:18)");
    desk.ok("sed -i s/parameters.address/parameters.adress/ meter/probe.ts");
    desk.wait_for("dev.log", "Property 'adress' does not exist");
}

#[test]
#[ignore = "slow: builds crates of its own"]
fn new_projects_in_rust() {
    needs(&[Need::WasmTarget]);
    let mut desk = Desk::new();
    let checks =
        "cargo test; cargo clippy --all-targets -- -D warnings; cargo fmt --check --package ${PWD##*/}";
    for (name, template) in [("meter", "device"), ("table", "table")] {
        // With this repository's versions, only packages that are already here are needed.
        desk.ok(&format!("inquisitor plugin new {name} --template {template}; mkdir -p target; cd {name}; ln -s ../target; cp $repository/Cargo.lock ."));
        desk.ok(&format!("cd {name}; {checks}"));
    }
    work_on(&mut desk, "target/debug/examples/simulator", "src/lib.rs", "");
    desk.ok(&format!("cd table; cp $repository/examples/dust-sensor/lib.rs src/lib.rs; {checks}"));
}

#[test]
fn a_plugin_that_needs_an_earlier_round_is_explained_and_can_be_called_again() {
    let desk = Desk::new();
    let script = "def observe(step):\n    step.state['rounds'] = rounds = step.state.get('rounds', 0) + 1\n    \
                  if rounds > 1:\n        yield 'rounds', rounds\n";
    desk.write("rate.py", script);
    desk.says("inquisitor plugin call rate.py --wall 600s", "add --rounds 3");
    desk.says("inquisitor plugin call rate.py --wall 600s --rounds 3 --every 10ms", "rounds = 3");
}
