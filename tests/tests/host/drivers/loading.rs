//! A driver costs a host nothing until it is used.

use inquisitor_tests::server::Server;
use serde_json::json;

#[test]
fn a_host_loads_only_the_driver_that_a_manifest_names() {
    let host = Server::with(&["--plugin-dir", "@shipped"]);
    let installed =
        || host.run(["status", "--output", "json"]).json()["plugins"]["installed"].as_u64().unwrap();
    let before = installed();
    let agent = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let address = agent.local_addr().unwrap().to_string();
    assert_eq!(host.run(["tenant", "set", "default", "--allow-udp", &address]).code, 0);
    let instrument = json!({ "type": "snmp", "parameters": { "address": address, "values": [] } });
    let file = host.file("rack.yaml", &json!({ "name": "Rack", "instruments": [instrument] }).to_string());
    let submitted = host.run(["submit", file.to_str().unwrap()]);
    assert_eq!((submitted.code, installed()), (0, before + 1), "{}", submitted.stderr);
}
