//! A plugin exchanges datagrams only with the addresses that it was granted.

use std::net::UdpSocket;
use std::thread;

use inquisitor_tests::server::Server;
use inquisitor_tests::{Need, needs};

use crate::desk::Desk;

const PYTHON: &str = r#"
import socket
def observe(step):
    host, port = step.parameters["gauge"].split(":")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as gauge:
        gauge.settimeout(20)
        for _ in range(step.parameters.get("times", 1)):
            gauge.sendto(b"7?", (host, int(port)))
        while not (answer := gauge.recv(100)).startswith(b"7="):
            pass
    yield "level", float(answer[2:]), "m"
"#;

const TYPESCRIPT: &str = r##"
import { instrument } from "#inquisitor";
export default instrument({
  quantities: { level: { unit: "m" } },
  parameters: { gauge: { type: "string" } },
  *observe({ parameters, udp }) {
    const answer = udp(parameters.gauge, { timeout: 20_000 }).ask("7?", (datagram) => datagram[0] === 0x37);
    yield { quantity: "level", value: answer[2] - 0x30 };
  },
});
"##;

const RUST: &str = r#"
use inquisitor_sdk::{About, Context, Error, Instrument, NoParameters, Observation, Reading, udp};
struct Gauge;
impl Instrument for Gauge {
    type Parameters = NoParameters;
    type Step = NoParameters;
    fn about() -> About {
        About::new("gauge").quantity("level", "m", "The level")
    }
    fn open(_: NoParameters, _: &Context) -> Result<Self, Error> {
        Ok(Self)
    }
    fn observe(&mut self, _: NoParameters, context: &Context) -> Result<Observation, Error> {
        let mut gauge = udp::open(context, "ADDRESS", std::time::Duration::from_secs(20))?;
        let digit = gauge.ask("7?", |answer| answer.strip_prefix(b"7=")?.first().copied())?;
        let mut observation = context.observation();
        observation.push(Reading::of("level", f64::from(digit - b'0')).unit("m"))?;
        Ok(observation)
    }
}
inquisitor_sdk::export!(Gauge);
"#;

fn socket() -> UdpSocket {
    UdpSocket::bind("127.0.0.1:0").unwrap()
}

/// A gauge whose level is 3. Before its answer come a late one, and a wrong one from its neighbour's port.
fn desk_with_gauge() -> (Desk, UdpSocket) {
    let (gauge, neighbour) = (socket(), socket());
    let mut desk = Desk::new();
    desk.set("gauge", gauge.local_addr().unwrap());
    desk.set("neighbour", neighbour.local_addr().unwrap());
    desk.write("gauge.py", PYTHON);
    desk.ok(r#"echo "{\"gauge\": \"$gauge\"}" > gauge.json"#);
    let stranger = neighbour.try_clone().unwrap();
    thread::spawn(move || {
        while let Ok((_, plugin)) = gauge.recv_from(&mut [0; 100]) {
            let _ = stranger.send_to(b"7=9", plugin);
            let _ = gauge.send_to(b"6=8", plugin);
            let _ = gauge.send_to(b"7=3", plugin);
        }
    });
    (desk, neighbour)
}

#[test]
fn one_grant_reaches_no_other_port_and_hears_none() {
    let (desk, neighbour) = desk_with_gauge();
    let call = "inquisitor plugin call gauge.py --params";
    desk.says(&format!("{call} @gauge.json --allow-udp $gauge --record gauge.yaml"), "level = 3 m");
    assert!(!desk.ok("cat gauge.yaml").contains("7=9"));
    desk.says("inquisitor plugin test gauge.py gauge.yaml", "gauge.yaml: ok");
    desk.fails(
        "sed s/7?/8?/ gauge.py > other.py; inquisitor plugin test other.py gauge.yaml",
        "sent:     \"8?\"",
    );

    desk.fails(&format!("{call} @gauge.json --allow-tcp $gauge"), "add --allow-udp 127.0.0.1:");
    desk.fails(
        &format!(r#"{call} "{{\"gauge\": \"$neighbour\"}}" --allow-udp $gauge"#),
        "capability denied: udp",
    );
    let flood = format!(r#"{call} "{{\"gauge\": \"$gauge\", \"times\": 5000}}" --allow-udp $gauge"#);
    desk.fails(&flood, "more than 4096 datagrams");
    neighbour.set_nonblocking(true).unwrap();
    assert!(neighbour.recv(&mut [0; 100]).is_err(), "the neighbour got a datagram");
}

#[test]
fn a_policy_allows_udp_and_a_bundle_replays_it() {
    let (mut desk, _neighbour) = desk_with_gauge();
    let host = Server::start();
    desk.use_host(&host);
    let gauge = &desk.variables["gauge"];
    let instrument = serde_json::json!({
        "type": "python", "parameters": { "script": PYTHON, "gauge": gauge }, "capabilities": { "udp": [gauge] },
    });
    desk.write("gauge.yaml", serde_json::json!({ "id": "gauge", "instruments": [instrument] }).to_string());
    desk.ok("inquisitor tenant set default --allow-tcp $gauge");
    desk.fails(
        "inquisitor submit gauge.yaml",
        &format!("inquisitor tenant set default --allow-udp {gauge} --add"),
    );
    desk.ok("inquisitor tenant set default --allow-udp $gauge --add");
    desk.says("inquisitor submit gauge.yaml --wait", "3 m");
    desk.says(
        "inquisitor export gauge -o gauge.tar; inquisitor verify gauge.tar",
        &format!("{gauge}, as the host recorded it"),
    );
    desk.says("inquisitor plugin capture gauge --round 0 --out round.yaml; cat round.yaml", "6=8");
    desk.says("inquisitor plugin test gauge.py round.yaml", "round.yaml: ok");
}

#[test]
#[ignore = "slow: builds and compiles a component in TypeScript"]
fn a_plugin_in_typescript_asks_the_gauge() {
    needs(&[Need::Node]);
    let (desk, _neighbour) = desk_with_gauge();
    desk.ok("inquisitor plugin new gauge --language typescript; rm -r gauge/tests");
    desk.write("gauge/probe.ts", TYPESCRIPT);
    desk.says(
        "inquisitor plugin call gauge --params @gauge.json --allow-udp $gauge --record gauge.yaml",
        "level = 3 m",
    );
    desk.says("inquisitor plugin test gauge.py gauge.yaml", "gauge.yaml: ok");
}

#[test]
#[ignore = "slow: builds crates of its own"]
fn a_plugin_in_rust_reaches_a_gauge_by_its_name() {
    needs(&[Need::WasmTarget]);
    let (mut desk, _neighbour) = desk_with_gauge();
    let address = desk.variables["gauge"].replace("127.0.0.1", "localhost");
    desk.set("CARGO_TARGET_DIR", inquisitor_tests::target().join("tmp/gauge").display());
    desk.ok("inquisitor plugin new gauge");
    desk.write("gauge/src/lib.rs", RUST.replace("ADDRESS", &address));
    desk.says(
        &format!("inquisitor plugin call gauge --allow-udp {address} --record gauge.yaml"),
        "level = 3 m",
    );
    desk.says("inquisitor plugin test gauge gauge.yaml", "gauge.yaml: ok");
}
