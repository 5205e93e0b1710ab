//! The tutorials of the manual print what their pages show. The tutorial for Python is in `python.rs`.

use inquisitor_tests::peers::{free_port, wait_for};
use inquisitor_tests::server::{API_KEY, Server};
use inquisitor_tests::{Need, needs, node_packages, repository};
use serde_json::Value;

use crate::walkthrough::Walkthrough;

/// Move the default address of the host and of its clients to this port.
pub(crate) fn use_port(page: &mut Walkthrough, port: u16) {
    page.run(&format!("export HTTP_LISTEN=127.0.0.1:{port} INQUISITOR_SERVER=http://127.0.0.1:{port}"));
}

#[test]
fn test_the_installation() {
    Walkthrough::start("install.md", &[]).finish();
}

#[test]
fn check_logger_files() {
    let mut page = Walkthrough::start("tutorials/check-files.md", &[]);
    page.finish();
    page.run("test $(head -c 4 shipment.pdf) = %PDF");
}

#[test]
fn test_a_unit_on_a_bench() {
    let mut page = Walkthrough::start("tutorials/test-bench.md", &[]);
    page.follow_until("python3 bench.py");
    // The test of the example uses the simulator's fixed ports at the same time.
    page.run(&format!("sed -i 's/15030/{}/g; s/15031/{}/g' bench.py inquiry.yaml", free_port(), free_port()));
    page.finish();
    page.run("grep -q 4.8 points.csv && grep -q '<failure' result.xml");
}

#[test]
fn watch_a_device() {
    needs(&[Need::Curl]);
    let (device, host) = (free_port(), free_port());
    let ports = [(":15020", format!(":{device}")), (":8000", format!(":{host}"))];
    let mut page = Walkthrough::start("tutorials/watch-a-device.md", &ports);
    use_port(&mut page, host);
    page.follow_until("python3 tank.py");
    // The test of the example uses the simulator's fixed ports at the same time.
    page.run(&format!("sed -i 's/(1502[12],/(0,/g; s/(15020,/({device},/' tank.py"));
    page.follow_until("inquisitor run");
    wait_for(device);
    page.finish();
}

#[test]
fn watch_a_remote_building() {
    let (device, centre) = (free_port(), free_port());
    let ports = [
        (":15020", format!(":{device}")),
        (":8000", format!(":{centre}")),
        (":8001", format!(":{}", free_port())),
    ];
    let mut page = Walkthrough::start("tutorials/remote-site.md", &ports);
    use_port(&mut page, centre);
    page.follow_until("python3 tank.py");
    page.run(&format!("sed -i 's/(1502[12],/(0,/g; s/(15020,/({device},/' tank.py"));
    page.follow_until("inquisitor site add");
    page.wait_until("inquisitor status");
    page.finish();
}

#[test]
fn run_a_host() {
    needs(&[Need::Curl, Need::OpenSsl]);
    let host = free_port();
    let mut page = Walkthrough::start("tutorials/run-a-host.md", &[(":8000", format!(":{host}"))]);
    use_port(&mut page, host);
    page.finish();
}

/// All commands and the host share one cache, so the component is compiled only once.
#[test]
#[ignore = "slow: builds and compiles a JavaScript component"]
fn write_a_plugin_in_javascript() {
    needs(&[Need::Node]);
    let packages = node_packages("javascript");
    let list = std::fs::read(repository().join("tests/javascript/package.json")).unwrap();
    let list: Value = serde_json::from_slice(&list).unwrap();
    let version = list["dependencies"]["@bytecodealliance/jco"].as_str().unwrap();
    // The version that the page names is already installed, so nothing is downloaded.
    let install = format!("npm install --save-dev --save-exact @bytecodealliance/jco@{version}");
    let gauge = free_port();
    let replacements =
        [("18080", gauge.to_string()), (&install, format!("ln -s '{}' .", packages.display()))];
    let mut page = Walkthrough::start("reference/contract.md", &replacements);
    page.run(&format!("CHECKOUT='{}'", repository().display()));
    page.follow_until("inquisitor plugin call");
    wait_for(gauge);
    page.finish();

    // The page says that the component can be used and uploaded like any other.
    let manifest = format!(
        r#"name: Is there enough water?
instruments:
  - type: tank-gauge
    parameters: {{ url: "http://127.0.0.1:{gauge}/" }}
    capabilities: {{ http: ["127.0.0.1:{gauge}"] }}
requirements:
  - {{ quantity: level, unit: m, min: 1.5 }}"#
    );
    page.run(&format!("echo '{manifest}' > inquiry.yaml"));
    let verified = "✓ Within limits (VERIFIED)  Is there enough water?";
    page.expect("inquisitor run inquiry.yaml --plugin tank-gauge.wasm", verified);
    let server = Server::start();
    page.run(&format!("export INQUISITOR_SERVER={} INQUISITOR_KEY={API_KEY}", server.url()));
    let uploaded = "tank-gauge 0.1.0 installed for everybody (sha256:…)";
    page.expect("inquisitor plugin push tank-gauge.wasm", uploaded);
    page.run(&format!("inquisitor tenant set default --allow-http 127.0.0.1:{gauge} --add"));
    page.expect("inquisitor submit inquiry.yaml --watch", verified);
}
