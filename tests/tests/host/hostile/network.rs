//! Network: a grant for any host does not include this host, whatever name or spelling leads to it.
//!
//! Every target here leads to a service that the test started on 127.0.0.1. Other refused addresses, such as cloud
//! metadata services and the machine's own interface, are checked without traffic in `host/base/net/src/networks.rs`.

use serde_json::json;

use super::Attack;
use super::By::Author;
use super::host::{Host, REACHED, inquiry};

pub(crate) const ATTACKS: &[Attack] = &[
    (Author, "any host is this host's loopback address", |host| {
        refused(host, &["127.0.0.1", "0.0.0.0"]);
    }),
    (Author, "any host is localhost", |host| refused(host, &["localhost", "LOCALHOST.", "a.localhost"])),
    (Author, "any host is this host in another spelling of its address", |host| {
        refused(host, &["[::ffff:127.0.0.1]", "[::ffff:7f00:1]", "2130706433", "0x7f.1", "127.1"]);
    }),
    (Author, "only a grant of the address reaches this host", granted_by_address),
    (Author, "any port is the host's own API", own_api),
    (Author, "a plugin sends datagrams", |host| {
        let target = host.open_service.to_string();
        let told =
            host.misbehave(&json!({ "tcp": [target] }), &json!({ "behaviour": "udp", "target": target }));
        assert!(told.contains("udp 127.0.0.1"), "{told}");
    }),
];

/// Check that neither HTTP nor TCP reaches these names, although the tenant may reach any host.
fn refused(host: &Host, names: &[&str]) {
    for name in names {
        let port = host.service.port();
        let told = reach(host, name, port);
        assert!(!told.contains(REACHED), "{name}: {told}");
        // The host itself does not reach them either, for data or with a notice.
        let url = format!("http://{name}:{port}/by-the-host");
        let mut manifest = inquiry("echo", &json!({}), &json!({ "message": "x" }));
        manifest["notify"] = json!([{ "url": url }]);
        host.told(&host.acme, &manifest);
        manifest["substrate"] =
            json!({ "source": { "type": "api", "url": url, "parameters": { "format": "csv" } } });
        let told = host.told(&host.acme, &manifest);
        assert!(!told.contains(REACHED) && !host.heard("by-the-host"), "{name}: {told}");
    }
}

/// The plugin's result when it connects to `name`, which its manifest asks for.
fn reach(host: &Host, name: &str, port: u16) -> String {
    let target = format!("{name}:{port}");
    let capabilities = json!({ "http": [target], "tcp": [target] });
    ["http", "tcp"]
        .map(|behaviour| host.misbehave(&capabilities, &json!({ "behaviour": behaviour, "target": target })))
        .join("\n")
}

fn granted_by_address(host: &Host) {
    refused(host, &["127.0.0.1"]);
    let told = reach(host, "127.0.0.1", host.open_service.port());
    assert!(told.contains(REACHED), "granted by its address: {told}");
}

fn own_api(host: &Host) {
    let port = host.server.url().rsplit_once(':').unwrap().1.parse().unwrap();
    for name in ["127.0.0.1", "localhost"] {
        let told = reach(host, name, port);
        assert!(!told.contains("urn:inquisitor:problem") || told.contains("forbidden"), "{name}: {told}");
        assert!(told.contains("does not allow it"), "{name}: {told}");
    }
}
