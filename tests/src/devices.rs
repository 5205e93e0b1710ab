//! Third-party devices for the drivers: an agent of Net-SNMP, a controller of bacpypes3, and a server of asyncua.
//!
//! `tests/devices` has their values.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "a test ends there")]

use std::net::UdpSocket;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::peers::{Peer, free_port, start};
use crate::polling::until;
use crate::server::LONG_TIMEOUT;
use crate::{Need, python_program, repository};

/// A running device.
pub struct Device {
    _peer: Peer,
    /// Where the device keeps its files.
    pub folder: TempDir,
    /// The device's port on loopback.
    pub port: u16,
}

impl Device {
    /// Runs the command, and waits until it has created the file `ready`.
    fn start(command: &mut Command, folder: TempDir, port: u16) -> Self {
        let peer = start(command.current_dir(folder.path()));
        until("the device's start", || folder.path().join("ready").exists());
        Self { _peer: peer, folder, port }
    }

    /// The device's `host:port`.
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// The parameters that reach a device over UDP.
    pub fn parameters(&self) -> Value {
        json!({ "address": self.address(), "timeout": LONG_TIMEOUT })
    }
}

/// A UDP port that was free a moment ago.
pub fn free_udp_port() -> u16 {
    UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port()
}

/// An SNMP agent whose sensors have these names, by index. `more` has further lines of its configuration.
pub fn snmp_agent(port: u16, names: &[(u32, &str)], more: &str) -> Device {
    let mut command = Command::new(Need::Snmpd.program());
    let folder = tempfile::tempdir().unwrap();
    // The engine's id must be known before the users are created.
    let mut configuration = format!("{more}\n");
    configuration += &std::fs::read_to_string(repository().join("tests/devices/snmpd.conf")).unwrap();
    for (index, name) in names {
        configuration += &format!("override .1.3.6.1.2.1.47.1.1.1.1.7.{index} octet_str \"{name}\"\n");
    }
    std::fs::write(folder.path().join("agent.conf"), configuration).unwrap();
    command.args(["-f", "-Lo", "-C", "-c", "agent.conf", "-I", "-smux", "-p", "ready"]);
    command.arg(format!("udp:127.0.0.1:{port}"));
    command.env("MIBS", "").env("SNMP_PERSISTENT_DIR", folder.path().join("state"));
    Device::start(&mut command, folder, port)
}

fn python(script: &str) -> Command {
    let mut command = Command::new(python_program("python"));
    command.arg(repository().join("tests/devices").join(script));
    command
}

/// A BACnet controller that is also a router.
pub fn bacnet_controller() -> Device {
    let mut command = python("bacnet_device.py");
    let port = free_udp_port();
    Device::start(command.args([&port.to_string(), "ready"]), tempfile::tempdir().unwrap(), port)
}

/// An OPC UA server with these security policies, as asyncua names them, and an RSA key of this length. Also returns
/// the parameters for an encrypted connection to it.
pub fn opcua_server(policies: &[&str], key_bits: u32) -> (Device, Value) {
    let mut command = python("opcua_server.py");
    let openssl = Need::OpenSsl.program();
    let folder = tempfile::tempdir().unwrap();
    let openssl = |arguments: String| {
        let output = Command::new(&openssl).args(arguments.split(' ')).current_dir(&folder).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    for name in ["server", "client"] {
        openssl(format!(
            "req -x509 -newkey rsa:{key_bits} -nodes -subj /CN={name} -addext subjectAltName=URI:urn:{name} \
             -keyout {name}.key -out {name}.pem"
        ));
    }
    let fingerprint = openssl("x509 -in server.pem -noout -fingerprint -sha256".to_owned());
    let read = |name: &str| std::fs::read_to_string(folder.path().join(name)).unwrap();
    let port = free_port();
    let parameters = json!({
        "url": format!("opc.tcp://127.0.0.1:{port}/oven"),
        "server_fingerprint": fingerprint.split_once('=').unwrap().1.trim(),
        "certificate": read("client.pem"),
        "private_key": read("client.key"),
        "timeout": LONG_TIMEOUT,
    });
    (Device::start(command.args([&port.to_string(), "."]).args(policies), folder, port), parameters)
}

/// The parameters of an SNMP user whose messages are signed and encrypted.
pub fn snmp_login() -> Value {
    json!({ "user": "ada", "auth_password": "open sesame", "privacy_password": "close sesame" })
}

/// The parameters with further ones. A null removes a parameter.
pub fn with(parameters: &Value, more: &Value) -> Value {
    let mut all = parameters.as_object().unwrap().clone();
    all.extend(more.as_object().unwrap().clone());
    all.retain(|_, value| !value.is_null());
    all.into()
}

/// The capability that a driver needs for these parameters, and the address to grant.
pub fn grant(parameters: &Value) -> (&'static str, &str) {
    match parameters["url"].as_str() {
        Some(url) => ("tcp", url.split('/').nth(2).unwrap()),
        None => ("udp", parameters["address"].as_str().unwrap()),
    }
}

/// The manifest's entry for a plugin that may reach its device.
pub fn instrument(id: &str, plugin: &str, parameters: &Value) -> Value {
    let (capability, address) = grant(parameters);
    json!({ "id": id, "type": plugin, "parameters": parameters, "capabilities": { capability: [address] } })
}
