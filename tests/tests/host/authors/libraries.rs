//! The libraries that laboratories use run unchanged in the sandbox.

use crate::desk::{Desk, GRANTS};

const READINGS: &str = "  requests = 21.5, confidence 1\n  pyserial = 4.998, confidence 1\n  minimalmodbus = 21.5, confidence 1\n  \
                        pymodbus = 21.5, confidence 1\n  pyvisa = 4.998, confidence 1\n  pyvisa = 4.998, confidence 1\n";

const PROBE: &str = r#"
import socket
from pathlib import Path

import drivers
from pymeasure.instruments.hp import HP34401A

socket.getaddrinfo("localhost", 80)
GAIN = open("gain.txt")

def observe(step):
    import colorsys, late
    yield from drivers.observe(step)
    meter = HP34401A("ASRLttyusb0::INSTR", read_termination="\n", timeout=60_000)
    yield "pymeasure", meter.reading
    yield "files", int(GAIN.read()) + sum(int(one.read_text()) for one in (Path(__file__).parent / "tables").glob("*.csv")) + late.ONE
    assert not list(Path(__file__).parent.glob("*.key"))
    meter.write("READ?")
    meter.adapter.connection.timeout = 100
    samples = meter.read_binary_values(dtype="uint8")
    assert samples.tobytes() in b"+4.9980E+00\n"
    try:
        yield "made_up", samples.reshape(2, -1)
    except ImportError as error:
        yield "stand_in", str(error)
"#;

const QCODES_PROBE: &str = r#"
from qcodes.instrument_drivers.Keithley import Keithley2450
from qcodes.instrument_drivers.Keysight import Keysight34465A
from qcodes.instrument_drivers.rigol import RigolDP832

def observe(step):
    assert isinstance(Keithley2450, type) and isinstance(Keysight34465A, type)
    address = step.parameters["meter"].replace(":", "::")
    supply = RigolDP832("supply", f"TCPIP::{address}::SOCKET", terminator="\n", timeout=60)
    yield "voltage", float(supply.ask("READ?"))
"#;

/// An extension module without functions, as a C compiler would write it. Its `PyModuleDef` has a name and a docstring.
const EXTENSION: &str = r#"(module
    (@dylink.0 (mem-info (memory 128 4)))
    (import "env" "memory" (memory 1))
    (import "env" "__memory_base" (global $base i32))
    (import "env" "PyModuleDef_Init" (func $init (param i32) (result i32)))
    (data (global.get $base) "fast\00compiled for WASI\00")
    (func (export "PyInit_fast") (result i32)
        (i32.store offset=52 (global.get $base) (global.get $base))
        (i32.store offset=56 (global.get $base) (i32.add (global.get $base) (i32.const 5)))
        (call $init (i32.add (global.get $base) (i32.const 32)))))"#;

fn project(dependencies: &str) -> String {
    format!(
        "[project]\nname = 'lab'\nversion = '1.0.0'\ndescription = ''\ndependencies = [{dependencies}]\n\
             [tool.inquisitor]\nmodule = 'probe'\nmore-parameters = true\nquantities = {{ '*' = '1' }}"
    )
}

#[test]
fn a_script_has_the_usual_drivers() {
    let mut desk = Desk::with_bench();
    let call = "inquisitor plugin call $repository/tests/python/drivers.py --params @bench.json";
    desk.fails(call, &format!("to grant it, add --allow-http {}", desk.variables["web"]));
    desk.fails(&format!("{call} --allow-http $web"), "certificate");
    desk.fails(&format!("{call} --allow-http $web --trust cert.pem"), "--serial-port ttyusb0=");
    desk.says(&format!("{call} {GRANTS}"), READINGS);
    desk.says(&format!("{call} {GRANTS} --record all.yaml; cat all.yaml"), "hex: 01 03 00 00 00 01 84 0a");
    desk.stop_all();
    desk.says("inquisitor plugin test $repository/tests/python/drivers.py all.yaml", "all.yaml: ok");
}

#[test]
#[ignore = "slow: builds and compiles a component with five drivers"]
fn a_project_has_its_dependencies_files_and_wheels() {
    let desk = Desk::with_bench();
    desk.python_project("lab", "");
    desk.write("lab/pyproject.toml", project("'requests==2.34.2', 'minimalmodbus==2.1.1', 'pymodbus==3.17.0', 'pyvisa-py==0.8.1', 'pymeasure==0.16.0'"));
    for (name, text) in [
        ("probe.py", PROBE),
        ("late.py", "ONE = 1"),
        ("gain.txt", "20"),
        ("tables/a.csv", "300"),
        ("cosign.key", "private"),
    ] {
        desk.write(&format!("lab/{name}"), text);
    }
    desk.ok("cp $repository/tests/python/drivers.py lab");
    let call = format!("inquisitor plugin call lab --params @bench.json {GRANTS}");
    let readings = format!(
        "{READINGS}  pymeasure = 4.998, confidence 1\n  files = 321, confidence 1\n  stand_in = \"`reshape` needs the real numpy"
    );
    desk.says(&call, &readings);

    // With a compiled module, the same command builds a component.
    desk.write("wheel/fast.cpython-315-wasm32-wasi.so", wat::parse_str(EXTENSION).unwrap());
    for (name, text) in [
        ("METADATA", "Metadata-Version: 2.1\nName: fast\nVersion: 1\n"),
        ("WHEEL", "Wheel-Version: 1.0\n"),
        ("RECORD", ""),
    ] {
        desk.write(&format!("wheel/fast-1.dist-info/{name}"), text);
    }
    desk.ok(
        "mkdir lab/wheels; python -m zipfile -c lab/wheels/fast-1-cp315-cp315-wasi_0_0_0_wasm32.whl wheel/*",
    );
    desk.write("lab/probe.py", format!("import fast{PROBE}    assert fast.__doc__ == 'compiled for WASI'\n"));
    desk.says(&format!("{call}; test -f lab/target/lab.wasm"), &readings);
}

#[test]
#[ignore = "slow: installs QCoDeS and its many dependencies"]
fn a_visa_driver_of_qcodes_reads() {
    let desk = Desk::with_bench();
    desk.python_project("station", "");
    desk.write("station/pyproject.toml", project("'qcodes==0.62.0', 'pyvisa-py==0.8.1'"));
    desk.write("station/probe.py", QCODES_PROBE);
    desk.says(&format!("inquisitor plugin call station --params @bench.json {GRANTS}"), "voltage = 4.998");
}

#[test]
fn what_cannot_run_is_named() {
    let desk = Desk::with_bench();
    desk.python_project("faulty", "");
    for (dependencies, code, told) in [
        ("'numpy'", "", "numpy: compiled code cannot run in the sandbox"),
        ("'pyserial==0.0.1'", "", "there is no wheel of pyserial==0.0.1"),
        (
            "",
            "import requests",
            "No module named 'requests'; name its package in `dependencies` of pyproject.toml (probe.py, line 1)",
        ),
        ("", "import socket\nsocket.socket()", "connect in `open(parameters)`"),
        ("", "open('README' + '.md')", "lists further files in `data`"),
    ] {
        desk.write("faulty/pyproject.toml", project(dependencies));
        desk.write("faulty/probe.py", code);
        desk.fails("inquisitor plugin call faulty", told);
    }
}

#[test]
fn a_library_runs_without_its_optional_compiled_part() {
    let desk = Desk::with_bench();
    desk.python_project("optional", "");
    desk.write("optional/pyproject.toml", project("'PyYAML==6.0.3'"));
    desk.write(
        "optional/probe.py",
        "import yaml\ndef observe(step): yield 'gain', yaml.safe_load('a: 1.5')['a']",
    );
    desk.says("inquisitor plugin call optional", "gain = 1.5");
}
