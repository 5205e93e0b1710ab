//! A call that was recorded at the bench tests a plugin of any language, without the devices.

use inquisitor_tests::{Need, needs};

use crate::desk::{Desk, GRANTS};

const PYTHON: &str = r#"
import requests, socket
def observe(step):
    web, password = step.parameters["web"], step.parameters["password"]
    token = requests.post(f"https://{web}/login", json={"password": password}).json()["access_token"]
    yield "temperature", requests.get(f"https://{web}/now", params={"token": token}).json()["celsius"], "Cel"
    with socket.create_connection(step.parameters["meter"].split(":")).makefile("rw") as meter:
        for line in [f"LOGIN {password}", "VOLT?", "BYE"]:
            print(line, file=meter, flush=True)
            if (answer := meter.readline()).startswith("+"):
                yield "voltage", float(answer), "V"
"#;

const TYPESCRIPT: &str = r##"
import { decimal, instrument } from "#inquisitor";
export default instrument({
  quantities: { temperature: { unit: "Cel" }, voltage: { unit: "V" } },
  parameters: { web: { type: "string" }, meter: { type: "string" }, password: { type: "string" } },
  *observe({ parameters: { web, meter, password }, http, connect, state, sleep }) {
    const { access_token } = http(`https://${web}/login`, { body: JSON.stringify({ password }) }).json<{ access_token: string }>();
    yield { quantity: "temperature", value: http(`https://${web}/now?token=${access_token}`).json<{ celsius: number }>().celsius };
    const device = connect(meter, { timeout: 60_000 });
    device.query(`LOGIN ${password}`);
    sleep(Math.random());
    state.unit = "°C";
    yield { quantity: "voltage", value: decimal(device.query("VOLT?")), time: new Date() };
    try { device.query("BYE"); } catch (error) { console.warn(error); }
  },
});
"##;

#[test]
fn a_recording_has_no_secret_and_shows_what_a_change_does() {
    needs(&[Need::Node]);
    let mut desk = Desk::with_bench();
    let (web, meter) = (desk.variables["web"].clone(), desk.variables["meter"].clone());
    desk.write("a.py", PYTHON);
    desk.write(
        "given.json",
        serde_json::json!({ "web": web, "meter": meter, "password": "open sesame" }).to_string(),
    );
    desk.ok("inquisitor plugin new b --language typescript");
    desk.write("b/probe.ts", TYPESCRIPT);
    desk.ok(&format!("inquisitor plugin call a.py --params @given.json {GRANTS} --record a.yaml"));
    desk.says(
        &format!("inquisitor plugin call b --params @given.json {GRANTS} --record b.yaml"),
        "closed the connection",
    );
    desk.fails("inquisitor plugin call a.py --record given.json", "exists and is no recording");
    desk.write("clock.py", "import time\ndef observe(step): yield 'now', time.time_ns()");
    desk.says("inquisitor plugin call clock.py --record clock.yaml", "its replay differs");
    assert_eq!(desk.ok("inquisitor plugin build b"), desk.ok("inquisitor plugin build b"));
    desk.stop_all();
    insta::assert_snapshot!(desk.ok("sed -E '/wait_ms/d; s/localhost:[0-9]+/localhost:PORT/' a.yaml"));
    for plugin in ["a.py", "b/target/b.wasm"] {
        desk.says(&format!("inquisitor plugin test {plugin} a.yaml b.yaml"), "a.yaml: ok\nb.yaml: ok");
    }
    for (old, new, difference) in [
        (
            "VOLT?",
            "VOLTS?",
            "turn 2, byte 5\n    recorded: \"VOLT?\\n\"\n    sent:     \"VOLTS?\\n\"".to_owned(),
        ),
        (
            "float(answer)",
            "float(answer) * 2",
            "reading 2\n    recorded: voltage = 4.998 V\n    now:      voltage = 9.996 V".to_owned(),
        ),
        ("/now", "/then", format!("sent:     GET https://{web}/then?token=hidden-secret")),
        (", \"BYE\"", "", "recorded: \"BYE\\n\"\n    sent:     nothing".to_owned()),
        ("\"meter\"", "\"web\"", format!("connects to {web}, which is not in the recording")),
    ] {
        desk.write("a.py", PYTHON.replace(old, new));
        desk.fails("inquisitor plugin test a.py b.yaml", &difference);
    }
}

#[test]
fn a_silent_device_stays_silent() {
    let desk = Desk::with_bench();
    desk.write("given.json", r#"{ "address": "ttyusb0", "timeout": 0.1, "queries": [{ "ask": "HUSH?", "quantity": "voltage", "unit": "V" }] }"#);
    desk.fails(
        &format!("inquisitor plugin call scpi --params @given.json {GRANTS} --record a.yaml"),
        "recorded a.yaml",
    );
    desk.says("grep 'outcome: unavailable' a.yaml; inquisitor plugin test scpi a.yaml", "a.yaml: ok");
}
