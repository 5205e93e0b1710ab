//! The section of the sensor forms that connects to a device by SNMP, BACnet or OPC UA.

use inquisitor_app::admission::sampling::NewSecrets;
use inquisitor_journal::saved::SecretHolder;
use inquisitor_manifest::secret::escape;
use inquisitor_server::problem::Result;
use serde_json::{Value, json};

use super::address::address;
use super::json::{number, set};
use super::listing::{self, NARROW, PROFILE};
use crate::form::{Field, Form, Kind};

#[derive(Clone, Copy)]
pub(super) enum Driver {
    Snmp,
    Bacnet,
    Opcua,
}

impl Driver {
    fn plugin(self) -> &'static str {
        match self {
            Self::Snmp => "snmp",
            Self::Bacnet => "bacnet",
            Self::Opcua => "opcua",
        }
    }

    /// Returns the fields that are always shown, and those that are rarely needed.
    pub(super) fn fields(self) -> (Vec<Field>, Vec<Field>) {
        let address = |hint| Field::new("url", "Address", hint).required(true);
        let secret = |name, label, hint| Field::new(name, label, hint).of(Kind::Password);
        match self {
            Self::Snmp => (
                vec![
                    address("Such as 10.0.0.5, or 10.0.0.5:161"),
                    secret("community", "Community", "For versions 1 and 2c. Empty: public"),
                    Field::new("user", "User name", "For version 3"),
                    secret("auth_password", "Authentication password", "For version 3"),
                    Field::new("auth_protocol", "Authentication protocol", "").choice([
                        ("", "SHA-256"),
                        ("sha1", "SHA-1"),
                        ("sha224", "SHA-224"),
                        ("sha384", "SHA-384"),
                        ("sha512", "SHA-512"),
                        ("md5", "MD5"),
                    ]),
                    secret("privacy_password", "Privacy password", "For version 3. Empty: no encryption"),
                ],
                vec![
                    Field::new("privacy_protocol", "Privacy protocol", "")
                        .choice([("", "AES-128"), ("aes256", "AES-256")]),
                    Field::new("context", "Context", "For version 3"),
                    Field::new(NARROW, "Search the list", "A part of a name, or an OID such as 1.3.6.1.2.1.33"), listing::profile_field(),
                ],
            ),
            Self::Bacnet => (
                vec![
                    address("Of the device or its router, such as 10.0.0.5, or 10.0.0.5:47808"),
                    Field::new(
                        "device",
                        "Device instance",
                        "With it, the host notices if another device gets the address",
                    ),
                ],
                vec![
                    Field::new("network", "Network number", "For a device behind a router"),
                    Field::new("mac", "MAC address", "Of the device in that network, such as 5"),
                    Field::new(NARROW, "Search the list", "Such as Freezer, or analog-input"),
                ],
            ),
            Self::Opcua => (
                vec![
                    address("Such as opc.tcp://10.0.0.5:4840"),
                    Field::new("security", "Security", "").choice([
                        ("", "Signed and encrypted"),
                        ("none", "None: anybody on the network can change values"),
                    ]),
                    Field::new("certificate", "Client certificate", "In PEM. The command “inquisitor plugin certificate” makes one. The server must trust it")
                        .of(Kind::Lines),
                    secret(
                        "private_key",
                        "Private key",
                        "Of the client certificate, in PEM. It is kept as a secret",
                    ),
                    Field::new(
                        "server_fingerprint",
                        "Server’s fingerprint",
                        "SHA-256. Empty: the next page shows it",
                    ),
                    Field::new("user", "User name", "Empty: no login"),
                    secret("password", "Password", "It is kept as a secret"),
                    Field::new("time", "Time of a reading", "An old time stamp counts as silence").choice([
                        ("server", "When the server last knew the value"),
                        ("source", "When the value last changed"),
                        ("host", "When the host reads it, if the server’s time stamp stands still too"),
                    ]),
                ],
                vec![Field::new(NARROW, "Search the list", "A part of a name, or a node such as ns=2;s=Oven")],
            ),
        }
    }

    /// Builds the manifest's entry for `instruments`, with an empty entry in `values`. Passwords are added to `secrets`.
    pub(super) fn instrument(self, form: &Form, secrets: &mut NewSecrets) -> Result<Value> {
        let mut parameters = json!({ "values": [{}] });
        let (usual, rare) = self.fields();
        for Field { name, kind, .. } in usual.iter().chain(&rare) {
            let Some(typed) = form.filled(name) else { continue };
            match (name.as_str(), kind) {
                ("url" | NARROW | PROFILE, _) => {}
                ("device" | "network", _) => set(&mut parameters, name, form.number(name)?.map(number)),
                (_, Kind::Password) => {
                    let holder = SecretHolder::Plugin(self.plugin().to_owned());
                    parameters[name] = secrets.add(form.raw(name), holder)?.into();
                }
                _ => parameters[name] = escape(typed).into(),
            }
        }
        let (scheme, port, capability) = match self {
            Self::Snmp => ("udp", 161, "udp"),
            Self::Bacnet => ("udp", 47808, "udp"),
            Self::Opcua => ("opc.tcp", 4840, "tcp"),
        };
        let (url, authority) = address(form, "url", &[(scheme, port)])?;
        match self {
            Self::Opcua => parameters["url"] = escape(url.as_str()).into(),
            Self::Snmp | Self::Bacnet => parameters["address"] = authority.as_str().into(),
        }
        Ok(
            json!({ "type": self.plugin(), "parameters": parameters, "capabilities": { capability: [authority] } }),
        )
    }
}
