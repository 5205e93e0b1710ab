//! No fault of the network turns into a wrong reading.
//!
//! Each device has a constant and a counter that grows with every answer. So a reading is wrong if the constant differs,
//! or if the counter has not grown. `INQUISITOR_SEED` and `INQUISITOR_FAULTS` make other and longer runs.

use inquisitor_tests::devices::{
    bacnet_controller, free_udp_port, instrument, opcua_server, snmp_agent, snmp_login, with,
};
use inquisitor_tests::polling::until;
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use super::bad_network::{self, Faults};
use super::support::Watch;
use crate::proof::support::count;

/// Counts the agent's requests.
const SNMP_IN_PACKETS: &str = "1.3.6.1.2.1.11.1.0";

struct Path {
    name: &'static str,
    plugin: &'static str,
    parameters: Value,
    /// The constant's value. `None` if the protocol cannot notice a changed bit, so that the plugin must only survive.
    constant: Option<f64>,
    flips_bits: bool,
}

#[test]
fn no_fault_of_the_network_becomes_a_wrong_reading() {
    needs(&[Need::OpenSsl, Need::Snmpd]);
    hunt(10);
}

#[test]
#[ignore = "slow: goes on until the ids of BACnet's requests have gone round"]
fn no_fault_of_many_becomes_a_wrong_reading() {
    needs(&[Need::OpenSsl, Need::Snmpd]);
    hunt(count("INQUISITOR_FAULTS", 100) as usize);
}

/// Lets each path meet this many faults. A fault takes longer for OPC UA, which therefore gets a quarter of them.
fn hunt(wanted: usize) {
    let agent = snmp_agent(free_udp_port(), &[(1, "Inlet")], "");
    let controller = bacnet_controller();
    let (server, encrypted) = opcua_server(&["Basic256Sha256_SignAndEncrypt"], 2048);
    let values = |field: &str, constant: &str, counter: &str| json!({ "values": [{ field: constant, "quantity": "constant" }, { field: counter, "quantity": "counter" }] });
    let v2c = with(&agent.parameters(), &values("oid", "1.3.6.1.4.1.32473.1.0", SNMP_IN_PACKETS));
    let v3 = with(&v2c, &snmp_login());
    let direct = with(&controller.parameters(), &values("object", "analog-input:1", "analog-input:9"));
    let routed = with(&direct, &json!({ "network": 2001, "mac": 5 }));
    let oven = with(&encrypted, &values("node", "ns=2;s=Live", "ns=2;s=Counter"));
    let path = |name, plugin, parameters: &Value, constant, flips_bits| Path {
        name,
        plugin,
        parameters: parameters.clone(),
        constant,
        flips_bits,
    };
    let paths = [
        path("v2c", "snmp", &v2c, Some(82.0), false),
        path("v2c-flipped", "snmp", &v2c, None, true),
        path("v3", "snmp", &v3, Some(82.0), true),
        path("direct", "bacnet", &direct, Some(-80.1), false),
        path("direct-flipped", "bacnet", &direct, None, true),
        path("routed", "bacnet", &routed, Some(4.5), false),
        path("oven", "opcua", &oven, Some(8.1), true),
    ];

    let seed = count("INQUISITOR_SEED", 1);
    let mut instruments = Vec::new();
    let mut all_faults = Vec::new();
    for (number, path) in (0..).zip(&paths) {
        // Each fault costs OPC UA a new connection, which takes nine answers.
        let is_tcp = path.plugin == "opcua";
        let faults = Faults::new(seed * 100 + number, if is_tcp { 15 } else { 8 }, path.flips_bits);
        let way = match path.parameters["address"].as_str() {
            Some(address) => {
                json!({ "address": bad_network::udp(address.to_owned(), faults.clone()), "timeout": 0.2 })
            }
            None => {
                let proxy = bad_network::opcua(server.address(), faults.clone());
                json!({ "url": format!("opc.tcp://{proxy}/oven"), "timeout": 2 })
            }
        };
        instruments.push(instrument(path.name, path.plugin, &with(&path.parameters, &way)));
        all_faults.push((faults, if is_tcp { wanted.div_ceil(4) } else { wanted }));
    }
    let watch = Watch::start(instruments);

    for (path, (faults, wanted)) in paths.iter().zip(all_faults) {
        for met in 0..wanted {
            until("the next fault", || faults.lock().unwrap().count > met);
        }
        // The plugin must also recover.
        faults.lock().unwrap().end();
        watch.until_more(path.name, "counter", 1);
        let Some(constant) = path.constant else { continue };
        let constants = watch.values(path.name, "constant");
        assert!(
            !constants.is_empty() && constants.iter().all(|value| *value == constant),
            "{}: {constants:?}",
            path.name
        );
        let counters = watch.values(path.name, "counter");
        let grows =
            counters.windows(2).all(|pair| pair[0] < pair[1] && pair[1] < 1e6 && pair[1].fract() == 0.0);
        assert!(grows, "{}: {counters:?}", path.name);
    }
    let outcomes = watch.host.outcomes();
    let is_orderly = |outcome: &String| ["completed", "unavailable", "failed"].contains(&outcome.as_str());
    assert!(outcomes.iter().all(is_orderly), "a plugin has crashed: {outcomes:?}");
}
