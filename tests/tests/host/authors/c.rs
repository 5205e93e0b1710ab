//! What the SDK for C and C++ has beyond the behaviours of all SDKs.

use std::io::{BufRead as _, BufReader, Write as _};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};

use inquisitor_tests::peers::{free_port, wait_for};
use inquisitor_tests::server::PATIENCE;
use inquisitor_tests::{Need, needs};
use serde_json::json;

use super::captures::{host, until_failure};
use crate::desk::Desk;
use crate::devices::device;
use crate::fridge::submit;

/// Creates the project `meter` with a source from `tests/fixtures/c`, under the name `source`.
fn project(desk: &Desk, fixture: &str, source: &str) {
    desk.ok(&format!(
        "inquisitor plugin new meter --language c; cd meter; rm -r tests probe.c
        cp $repository/tests/fixtures/c/{fixture} {source}; sed -i s/probe.c/{source}/ plugin.toml"
    ));
}

/// Runs `frames.c` on a host until it crashes, and mends it with the captured round.
fn a_crash_becomes_a_test(source: &str, function: &str) {
    let connections = Arc::new(AtomicUsize::new(0));
    let counter = connections.clone();
    let (logouts, logout) = mpsc::channel();
    let meter = device(move |stream| {
        let is_first = counter.fetch_add(1, Ordering::SeqCst) == 0;
        for (round, line) in BufReader::new(stream.try_clone()?).lines().enumerate() {
            match line?.as_str() {
                "BYE" => drop(logouts.send(())),
                _ if is_first && round == 2 => stream.write_all(b"5\n1\n2\n3\n4\n5\n")?,
                _ => stream.write_all(b"2\n1\n2\n")?,
            }
        }
        Ok(())
    });
    let (desk, server) = host();
    project(&desk, "frames.c", source);
    desk.ok(r#"printf '[parameters.channels]\ntype = "array"\n' >> meter/plugin.toml"#);
    desk.ok(&format!("inquisitor plugin push meter; inquisitor tenant set default --allow-tcp {meter}"));
    let channels = json!([{ "name": "left", "gain": 2 }, { "name": "right", "gain": 10 }]);
    let parameters = json!({ "address": meter, "channels": channels });
    let instrument = json!({ "type": "meter", "probeInterval": "100ms", "parameters": parameters });
    let manifest = json!({ "id": "frames", "instruments": [instrument], "capabilities": { "tcp": [meter] } });
    submit(&server, &manifest.to_string(), &[]);

    let failure = until_failure(&server, "frames").to_string();
    let stack = format!("in {function} at {source}:20 < inq_observe at {source}:29");
    assert!(failure.contains("an index is outside its array") && failure.contains(&stack), "{failure}");
    desk.ok("cd meter; inquisitor plugin capture frames");
    desk.fails("inquisitor plugin test meter", "it still fails");
    desk.ok(&format!(r"sed -i 's/values\[4\]/values[8]/' meter/{source}"));
    desk.says("inquisitor plugin test meter --accept", ": ok");
    // The state has counted the two rounds before the crash.
    let accepted = desk.ok("cat meter/tests/*.yaml");
    assert!(accepted.contains("value: 8.0") && accepted.contains("value: 32.0"), "{accepted}");

    server.until("a new session", || (connections.load(Ordering::SeqCst) > 1).then_some(()));
    desk.ok("inquisitor inquiry cancel frames");
    logout.recv_timeout(PATIENCE).unwrap();
}

#[test]
fn a_crash_in_c_names_its_lines_and_becomes_a_test() {
    needs(&[Need::WasmTarget]);
    a_crash_becomes_a_test("frames.c", "mean_of_frame");
}

#[test]
#[ignore = "slow: Zig builds its C++ library"]
fn cpp_has_its_standard_library() {
    needs(&[Need::WasmTarget]);
    let desk = Desk::new();
    project(&desk, "median.cpp", "median.cpp");
    desk.says(r#"inquisitor plugin call meter --params '{"address": "9 1 4"}'"#, "voltage = 4 V");
    desk.fails(r#"inquisitor plugin call meter --params '{"address": ""}'"#, "inq_observe at median.cpp:");
}

#[test]
fn the_usual_calls_of_bsd_sockets_work() {
    needs(&[Need::WasmTarget]);
    let mut desk = Desk::new();
    project(&desk, "sockets.c", "sockets.c");
    desk.ok(r#"sed -i 's/flags = \[/&"-std=gnu11", "-std=c++17"/' meter/plugin.toml"#);
    let port = free_port();
    desk.start(&format!("python meter/simulator.py {port}"));
    wait_for(port);
    desk.says(
        &format!(
            r#"inquisitor plugin call meter --params '{{"address": "{port}"}}' --allow-tcp localhost:{port}"#
        ),
        "voltage = 4.998 V",
    );
}

#[test]
#[ignore = "slow: downloads libmodbus"]
fn libmodbus_runs_unchanged() {
    needs(&[Need::WasmTarget]);
    let mut desk = Desk::new();
    project(&desk, "libmodbus.c", "probe.c");
    // This crate holds a release of the library. Its `configure` would write the two headers.
    desk.write(
        "download/Cargo.toml",
        "[package]\nname = 'download'\n[lib]\npath = 'lib.rs'\n[dependencies]\nlibmodbus-sys = '=1.0.0'",
    );
    desk.ok(r#"cd download; cargo vendor --respect-source-config; cp -r vendor/libmodbus-sys/libmodbus/src ../meter/libmodbus; cd ../meter
        echo '#define HAVE_STRLCPY 1' > libmodbus/config.h
        sed -E 's/@LIBMODBUS_VERSION[A-Z_]*@/3/' libmodbus/modbus-version.h.in > libmodbus/modbus-version.h
        sed -i 's|"probe.c"|&, "libmodbus/modbus.c", "libmodbus/modbus-data.c", "libmodbus/modbus-tcp.c"|' plugin.toml
        sed -i 's|include = \[|&"libmodbus"|' plugin.toml"#);
    let port = free_port();
    desk.start(&format!(
        "python $repository/tests/devices/devices.py {port} {} {} .",
        free_port(),
        free_port()
    ));
    wait_for(port);
    let call = format!(r#"inquisitor plugin call meter --params '{{"address": "{port}"}}'"#);
    desk.says(&format!("{call} --allow-tcp localhost:{port}"), "voltage = -1.5 V");
    desk.fails(&call, "to grant it, add --allow-tcp");
}
