//! Instruments in Python: scripts in manifests that talk to third-party devices, and the documentation's tutorials,
//! followed to the letter.

use std::io::{BufRead as _, BufReader};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use inquisitor_tests::peers::free_port;
use inquisitor_tests::server::{API_KEY, Server};
use inquisitor_tests::{
    Ended, Need, inquisitor, inquisitor_by, needs, node_packages, plugin, python_program, repository,
    run_manifest, target, test_component,
};
use serde_json::Value;

use crate::walkthrough::Walkthrough;

/// A process that ends with the test.
struct Peer(Child);

impl Drop for Peer {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Start the simulated devices. Returns their ports by name.
fn peers(python: &Path) -> (Peer, Value) {
    let mut peers = Command::new(python)
        .arg(repository().join("tests/python/peers.py"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut ports = String::new();
    BufReader::new(peers.stdout.take().unwrap()).read_line(&mut ports).unwrap();
    (Peer(peers), serde_json::from_str(&ports).unwrap())
}

const HEAD: &str = r#"version: "1.0"
id: scripts
name: Scripts
metadata: { author: x }
protocol: { type: parallel, phases: [execution] }
"#;

/// An instrument whose parameter is this script.
fn script(id: &str, text: &str) -> String {
    let text = text.trim().replace('\n', "\n        ");
    format!(
        "  - type: python\n    id: {id}\n    parameters:\n      gain: 2\n      script: |\n        {text}\n"
    )
}

#[test]
fn a_script_runs_from_its_file_and_its_mistakes_are_named() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("meter.py");
    let call = |text: &str| {
        std::fs::write(&file, text).unwrap();
        let mut command = inquisitor();
        command.args(["plugin", "call"]).arg(&file).args(["--params", r#"{"gain": 2}"#, "--output", "json"]);
        Ended::from(command.output().unwrap())
    };
    let zones = "from datetime import datetime\nfrom zoneinfo import ZoneInfo\n\ndef observe(step):\n    \
                 time = datetime.strptime('25.12.2026 10:00', '%d.%m.%Y %H:%M').replace(tzinfo=ZoneInfo('Europe/Berlin'))\n    \
                 yield 'hour', time.astimezone(ZoneInfo('UTC')).hour * step.parameters['gain']\n";
    let right = call(zones);
    assert_eq!(right.json()["observation"]["readings"][0]["value"]["integer"], 18, "{}", right.stdout);
    for (wrong, why) in [
        ("yield 'voltage', 'V', 5.0", "line 2: the unit of voltage is 5.0"),
        (
            "yield 'voltage', '5.0', 'V'",
            "line 2: voltage is the text '5.0', and no number in V: write `float(…)`",
        ),
        ("yield 'voltage', 5.0, 'V', '0.1'", "line 2: the uncertainty of voltage is '0.1'"),
        ("raise SystemExit(3)", "line 2: the instrument ended itself"),
    ] {
        let ended = call(&format!("def observe(step):\n    {wrong}\n"));
        let told = ended.json()["error"].to_string();
        assert!(ended.code == 1 && told.contains(why), "{wrong}: {told}");
    }
}

#[test]
fn scripts_read_instruments_that_others_wrote() {
    let python = python_program("python");
    let (_peers, ports) = peers(&python);
    let [meter, plc, weather] = ["meter", "plc", "weather"].map(|name| &ports[name]);
    let manifest = format!(
        "{HEAD}instruments:\n{}{}{}{}substrate: {{ source: {{ type: file, path: data.csv }} }}\n\
         capabilities: {{ tcp: [\"127.0.0.1:{meter}\", \"localhost:{plc}\"], http: [\"127.0.0.1:{weather}\"] }}\n",
        script(
            "meter",
            &format!(
                r#"
import pyvisa

def open(parameters):
    global meter
    meter = pyvisa.ResourceManager("@py").open_resource("TCPIP::127.0.0.1::{meter}::SOCKET", read_termination="\n", timeout=60_000)

def calibrate():
    return {{"identification": meter.query("*IDN?").strip()}}

def observe(step):
    yield "voltage", float(meter.query("MEAS:VOLT:DC?")) * step.parameters["gain"], "V", 1e-3
"#
            )
        ),
        script(
            "plc",
            &format!(
                r#"
import asyncio
from pymodbus.client import AsyncModbusTcpClient, ModbusTcpClient

async def read():
    plc = AsyncModbusTcpClient("localhost", port={plc}, timeout=60)
    await plc.connect()
    answer = await asyncio.wait_for(plc.read_holding_registers(0, count=1, device_id=1), 60)
    plc.close()
    with ModbusTcpClient("localhost", port={plc}, timeout=60) as blocking:
        assert blocking.read_holding_registers(0, count=1, device_id=1).registers == answer.registers
    return answer.registers[0]

def observe(step):
    yield "raw", asyncio.run(read())
    with ModbusTcpClient("localhost", port={plc}, timeout=60) as plc:
        # It waits for each answer with `select`.
        for _ in range(5):
            raw = plc.read_holding_registers(0, count=1, device_id=1).registers[0]
        yield "temperature", raw / 100, "Cel", 0.1
"#
            )
        ),
        script(
            "weather",
            &format!(
                r#"
import inquisitor, urllib.request

def observe(step):
    now = inquisitor.http.get("http://127.0.0.1:{weather}/now?where=here").json()
    assert now["asked"] == "/now?where=here", now
    sent = urllib.request.urlopen("http://127.0.0.1:{weather}/", data=b"x" * 10_000).read()
    yield "sent", len(sent)
    yield "outside", now["celsius"], "Cel", 0.2
"#
            )
        ),
        script(
            "data",
            r#"
import logging

def observe(step):
    print("columns", list(step.columns))
    logging.warning("careful")
    yield "sum", sum(row["a"] for row in step.rows if row["a"] is not None)
    yield "last", step.columns["b"][-1]
"#
        ),
    );
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("data.csv"), "a,b\n1,x\n,y\n3,z\n").unwrap();
    let ended = run_manifest(folder.path(), &manifest, &[]);
    assert_eq!(ended.code, 0, "{}\n{}", ended.stdout, ended.stderr);
    let document = ended.json();
    let value = |quantity: &str| {
        let estimates = document["finding"]["estimates"].as_array().unwrap();
        estimates.iter().find(|one| one["quantity"] == quantity).unwrap_or(&Value::Null)["value"].clone()
    };
    assert_eq!(value("voltage"), 10.0024, "{document:#}");
    assert_eq!(value("temperature"), 21.5);
    assert_eq!(value("raw"), 2150.0);
    assert_eq!(value("outside"), 21.5);
    assert_eq!(value("sent"), 10_000.0);
    assert_eq!(value("sum"), 4.0);
    for said in ["info: columns ['a', 'b']", "warn: careful", "identification=Example,DMM,0,1.0"] {
        assert!(ended.stderr.contains(said), "{said}:\n{}", ended.stderr);
    }
}

fn text(arguments: &[&str], manifest: &Path) -> Ended {
    inquisitor().args(arguments).arg(manifest).output().unwrap().into()
}

#[test]
fn a_mistake_in_a_script_is_underlined_in_the_manifest() {
    assert_mistakes_are_underlined(true);
}

#[test]
#[ignore = "slow: needs an idle machine"]
fn on_an_idle_machine_the_check_of_a_script_ends_in_time() {
    assert_mistakes_are_underlined(false);
}

fn assert_mistakes_are_underlined(may_be_busy: bool) {
    plugin("python");
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("inquiry.yaml");
    let write =
        |text: &str| std::fs::write(&file, format!("{HEAD}instruments:\n{}", script("s", text))).unwrap();

    write("def observe(step):\n    yield 'a' 1");
    for command in ["validate", "run"] {
        let ended = text(&[command], &file);
        let shown = ended.stdout + &ended.stderr;
        // The check has one second. On a busy machine it may run out of time, and must then say so.
        if may_be_busy && shown.contains("the script was not checked") {
            assert!(shown.contains("longer than a second") || shown.contains("wall"), "{shown}");
            continue;
        }
        assert_eq!(ended.code, 1, "{shown}");
        assert!(shown.contains("13 |             yield 'a' 1\n   |             ^^^^^^^^^^^ "), "{shown}");
    }

    write("import json\n\ndef observe(step):\n    return json.loads('{')");
    assert_eq!(text(&["validate"], &file).code, 0);
    let ended = text(&["run"], &file);
    let underlined = "15 |             return json.loads('{')\n   |             ^^^^^^^^^^^^^^^^^^^^^^ ";
    assert!(ended.stderr.contains(underlined), "{}", ended.stderr);
    assert!(ended.stderr.contains("JSONDecodeError: Expecting property name"), "{}", ended.stderr);
    assert!(ended.stderr.contains("in raw_decode"), "the way to it is in the log: {}", ended.stderr);
}

/// The code blocks of a page between two headings, each with its language.
fn blocks(page: &str, from: &str, to: &str) -> Vec<(String, String)> {
    let page = std::fs::read_to_string(repository().join(page)).unwrap();
    let part = page.split_once(from).unwrap().1.split_once(to).unwrap().0;
    let fenced = part.split("\n```").skip(1).step_by(2);
    fenced
        .map(|block| {
            let (language, text) = block.split_once('\n').unwrap();
            (language.to_owned(), format!("{text}\n"))
        })
        .collect()
}

/// The first block in this language that contains `with`.
fn block(blocks: &[(String, String)], language: &str, with: &str) -> String {
    let found = blocks.iter().find(|(of, text)| of == language && text.contains(with));
    found.unwrap_or_else(|| panic!("no block of `{language}` has {with}")).1.clone()
}

/// Run a command line in a shell whose path has this `inquisitor`.
fn shell(command: &str, folder: &Path) -> Ended {
    let mut shell = inquisitor_by(Path::new("sh"));
    shell.args(["-ec", command]).current_dir(folder).output().unwrap().into()
}

#[test]
fn the_tutorial_for_scripts_leads_from_nothing_to_a_finding() {
    plugin("python");
    // The page uses a fixed port. Replace it with a free one.
    let port = free_port().to_string();
    let blocks = blocks("docs/tutorials/python-script.md", "\n## Start a meter\n", "\n## Next steps\n");
    let here = |text: String| text.replace("5025", &port);
    let folder = tempfile::tempdir().unwrap();
    let simulator = here(block(&blocks, "sh", "socketserver"));
    let _meter =
        Peer(Command::new("sh").args(["-c", &format!("exec {}", simulator.trim())]).spawn().unwrap());
    while TcpStream::connect(format!("127.0.0.1:{port}")).is_err() {
        std::thread::yield_now();
    }
    std::fs::write(folder.path().join("supply.yaml"), here(block(&blocks, "yaml", "pyvisa"))).unwrap();
    let session = block(&blocks, "console", "$ inquisitor run supply.yaml");
    let (command, output) = session.split_once('\n').unwrap();
    let ended = shell(command.trim_start_matches("$ "), folder.path());
    assert!(ended.stdout.starts_with(output.trim_end()), "{}\n{}", ended.stdout, ended.stderr);
}

#[test]
#[ignore = "slow: builds and compiles a Python component"]
fn the_tutorial_leads_from_nothing_to_a_plugin() {
    plugin("python");
    let mut page = Walkthrough::start("tutorials/python-plugin.md", &[]);
    page.follow_until("cat > door.csv");
    // The tests of the new project pass before anything is changed.
    page.run("python3 -m pytest");
    page.follow_until("inquisitor plugin build");
    page.run("python3 -m mypy --strict probe.py");
    // Reuse the environment that the shipped plugin was built with, so that nothing is downloaded.
    page.run(&format!("mkdir target && ln -s '{}' target/", target().join("python-build").display()));
    page.finish();
}

#[test]
#[ignore = "slow: runs the TypeScript compiler"]
fn types_that_a_generator_made_fit_what_the_host_answers() {
    needs(&[Need::Node]);
    let packages = node_packages("typescript");
    let server = Server::start();
    // Node.js finds packages only from a folder beside them.
    let folder = tempfile::tempdir_in(packages.parent().unwrap()).unwrap();
    std::fs::copy(repository().join("tests/typescript/client.mjs"), folder.path().join("client.mjs"))
        .unwrap();
    let run = |program: &str, arguments: &[&str]| {
        let ended = Command::new(program).args(arguments).current_dir(folder.path()).output().unwrap();
        let ended = Ended::from(ended);
        assert_eq!(ended.code, 0, "{program}: {}{}", ended.stdout, ended.stderr);
        ended.stdout
    };
    let schema = format!("{}/openapi.json", server.url());
    run("../node_modules/.bin/openapi-typescript", &[&schema, "--output", "schema.d.ts"]);
    let strict = ["--allowJs", "--checkJs", "--noEmit", "--strict", "--skipLibCheck", "--target", "es2022"];
    run("../node_modules/.bin/tsc", &[&strict[..], &["--module", "nodenext", "client.mjs"]].concat());
    let component = test_component("plain").display().to_string();
    assert_eq!(run("node", &["client.mjs", server.url(), API_KEY, &component]).trim(), "MEASURED");
}

#[test]
fn a_client_that_a_generator_made_submits_and_reads_a_finding() {
    let python = python_program("python");
    let server = Server::start();
    let folder = tempfile::tempdir().unwrap();
    let programs = python.parent().unwrap();
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    let made = Command::new(programs.join("openapi-python-client"))
        .args(["generate", "--meta", "none", "--output-path", "client", "--url"])
        .arg(format!("{}/openapi.json", server.url()))
        .env("PATH", path)
        .current_dir(folder.path())
        .output()
        .unwrap();
    let told = String::from_utf8_lossy(&made.stdout);
    // The generator leaves out requests that are neither JSON nor a form.
    assert!(made.status.success() && !told.contains("Unable to process schema"), "{told}");
    let used = Command::new(&python)
        .arg(repository().join("tests/python/generated.py"))
        .args([server.url(), API_KEY])
        .env("PYTHONPATH", folder.path())
        .output()
        .unwrap();
    let ended = Ended::from(used);
    assert_eq!(ended.stdout.trim(), "MEASURED", "{}", ended.stderr);
}
