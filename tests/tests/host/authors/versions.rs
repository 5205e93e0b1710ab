//! New versions of a plugin reach a host that runs the old ones.

use inquisitor_tests::server::Server;

use crate::desk::Desk;

#[test]
fn a_rollout_moves_the_inquiries_that_name_no_version() {
    let (mut desk, server) = (Desk::new(), Server::start());
    desk.use_host(&server);
    ["1.0.0", "1.1.0"].into_iter().for_each(|version| desk.component(version));
    desk.ok("inquisitor plugin push 1.0.0.wasm");
    for (name, version) in [("free", ""), ("pinned", "@1.0.0")] {
        desk.write(
            name,
            format!(
                "id: {name}\nname: {name}\ninstruments: [{{ type: bench-thermal{version}, id: a, probeInterval: 1s }}]"
            ),
        );
        desk.ok(&format!("inquisitor submit {name}"));
    }
    desk.says(
        "inquisitor plugin push 1.1.0.wasm",
        "still runs 1.0.0\nTo move them: inquisitor plugin rollout bench-thermal@1.1.0",
    );
    desk.fails("inquisitor plugin rollout bench-thermal", "free has moved from 1.0.0 to 1.1.0");
    desk.says("inquisitor inquiry show free --output json", "instruments.a.version: 1.0.0 → 1.1.0");
    desk.fails(
        "inquisitor plugin rollout bench-thermal",
        "stays on 1.0.0: its manifest asks for another version",
    );
    desk.fails("inquisitor submit free", "already runs with the manifest id `free`");

    // This component would not compile to a plugin, so the answer comes before the compiler.
    let mut rebuilt = wat::parse_str("(component)").unwrap();
    inquisitor_runtime::label::append(&mut rebuilt, "bench-thermal", "1.1.0");
    desk.write("rebuilt.wasm", rebuilt);
    desk.fails("inquisitor plugin push rebuilt.wasm", "bench-thermal 1.1.0 exists already");
}

#[test]
fn a_running_host_finds_a_newly_installed_python() {
    let mut desk = Desk::new();
    desk.write(
        "plugins/script.yaml",
        "instruments: [{ type: python, parameters: { script: 'def observe(step): yield \"a\", 1' } }]",
    );
    let server = Server::from_plugins(&desk.path("plugins"), &[]);
    desk.use_host(&server);
    desk.fails("inquisitor submit plugins/script.yaml", "inquisitor plugin install python");
    desk.says(
        "cp $target/plugins/python.wasm plugins; inquisitor submit plugins/script.yaml --watch",
        "MEASURED",
    );
}
