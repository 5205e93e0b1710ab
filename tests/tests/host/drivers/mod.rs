//! The drivers `snmp`, `bacnet` and `opcua` with devices that others wrote, and `json` with small web servers.

mod bacnet;
mod bad_network;
mod faults;
mod loading;
mod opcua;
mod snmp;
mod support;
mod turns;
mod web_servers;
