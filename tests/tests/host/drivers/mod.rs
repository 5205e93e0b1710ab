//! The drivers `snmp`, `bacnet` and `opcua`, with devices that others wrote.

mod bacnet;
mod bad_network;
mod faults;
mod loading;
mod opcua;
mod snmp;
mod support;
mod turns;
