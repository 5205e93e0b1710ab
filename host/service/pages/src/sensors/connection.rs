//! The section of the sensor forms that describes how to connect to a sensor.

use inquisitor_api_types::plugins::PluginDetails;
use inquisitor_app::admission::sampling::{NewSecrets, Sampling};
use inquisitor_journal::saved::SecretHolder;
use inquisitor_manifest::secret::{escape, is_sensitive};
use inquisitor_manifest::show_duration;
use inquisitor_server::problem::{HttpError, Result};
use serde_json::{Value, json};
use url::Url;

use super::address::{HTTP, address};
use super::drivers::Driver;
use super::json::{set, text};
use super::{grants, listing, modbus};
use crate::form::{Field, Form, Group, Kind};
use crate::parameters::{self, Parameter};
use crate::setup::Document;

/// The built-in connection methods. Each has its value for the `via` parameter, a title and an explanation.
pub(super) const WAYS: [(&str, &str, &str); 7] = [
    ("webhook", "Webhook", "A gateway or a LoRaWAN network sends each message to this host."),
    ("mqtt", "MQTT", "The sensor publishes to a broker, as Tasmota, Shelly and Zigbee2MQTT do."),
    ("http", "HTTP", "This host asks the device for its values in JSON or XML."),
    ("modbus", "Modbus", "This host reads a register over Modbus TCP or a serial port."),
    ("bacnet", "BACnet", "This host reads an object of a building’s controller or of a freezer."),
    ("snmp", "SNMP", "This host reads a probe in a server room, a UPS or a switch."),
    ("opcua", "OPC UA", "This host reads a variable of a machine or an analyser."),
];
/// The `probeInterval` of a sensor that sends messages. The host evaluates the received messages at this
/// interval.
const MESSAGES_JUDGED: &str = "5s";

pub(super) enum Way {
    Webhook,
    Mqtt,
    Http,
    Modbus,
    Driver(Driver),
    Plugin(Box<PluginDetails>),
}

impl Way {
    pub(super) fn named(via: &str) -> Option<(Self, &'static str)> {
        let drivers = [Driver::Bacnet, Driver::Snmp, Driver::Opcua].map(Self::Driver);
        let mut all =
            [Self::Webhook, Self::Mqtt, Self::Http, Self::Modbus].into_iter().chain(drivers).zip(WAYS);
        all.find(|(_, (name, ..))| *name == via).map(|(way, (.., intro))| (way, intro))
    }

    /// Returns two groups of fields: those that are always shown, and those that are rarely needed.
    pub(super) fn groups(&self, form: &mut Form, document: Option<&Document>) -> [Group; 2] {
        let interval = Field::new("interval", "Read every", "Such as 10 s or 5 min").required(true);
        let [user, password] = [
            Field::new("user", "User name", "Empty: no login"),
            Field::new("password", "Password", "It is kept as a secret").of(Kind::Password),
        ];
        form.suggest("interval", "10 s");
        let (usual, rare) = match self {
            Self::Webhook => (vec![], vec![]),
            Self::Mqtt => {
                let known =
                    document.and_then(|document| sources(document, "stream").last()).unwrap_or_default();
                form.suggest("url", text(&known["url"]));
                ["user", "certificates"]
                    .into_iter()
                    .for_each(|name| form.suggest(name, text(&known["parameters"][name])));
                let password = match known["parameters"].get("password") {
                    Some(_) => {
                        Field::new("password", "Password", "Empty: as for the other sensors of this broker")
                            .of(Kind::Password)
                    }
                    None => password,
                };
                let broker = Field::new(
                    "url",
                    "Broker",
                    "Such as 10.0.0.9:1883, or mqtts://broker.example.com for TLS",
                )
                .required(true);
                (
                    vec![
                        broker,
                        Field::new("topic", "Topic", "Such as tele/+/SENSOR. Empty: all topics"),
                        user,
                        password,
                    ],
                    vec![Field::certificates()],
                )
            }
            Self::Http => {
                let headers = Field::new(
                    "headers",
                    "Headers",
                    "One in each line, such as X-Api-Key: …. They are kept as secrets",
                )
                .of(Kind::Lines);
                (
                    vec![
                        Field::new("url", "Address", "Such as http://10.0.0.8/status").required(true),
                        interval,
                        user,
                        password,
                    ],
                    vec![headers, Field::certificates()],
                )
            }
            Self::Modbus => {
                let (mut usual, rare) = modbus::fields(form);
                usual.push(interval);
                (usual, rare)
            }
            Self::Driver(driver) => {
                let (mut usual, rare) = driver.fields();
                usual.push(interval);
                (usual, rare)
            }
            Self::Plugin(plugin) => {
                let mut usual =
                    Vec::from_iter(parameters::of(&plugin.parameters).iter().map(parameter_field));
                let (needed, rare) = grants::fields(plugin, form);
                usual.extend(needed);
                usual.push(interval);
                (usual, rare)
            }
        };
        [Group::open("Connection", usual), Group::folded("More settings", rare)]
    }

    /// Returns how the host gets samples, unless the sensor sends them by itself.
    pub(super) fn sampling(&self, form: &Form) -> Result<Sampling> {
        match self {
            Self::Driver(_) => listing::sampling(form),
            Self::Modbus if form.filled(listing::PROFILE).is_some() => listing::sampling(form),
            Self::Http => Ok(Sampling::Fetch),
            Self::Webhook | Self::Mqtt | Self::Modbus | Self::Plugin(_) => Ok(Sampling::Observe),
        }
    }

    /// Builds the manifest's entry for `instruments`. Passwords are added to `secrets`.
    pub(super) fn instrument(
        &self,
        form: &Form,
        document: &Document,
        secrets: &mut NewSecrets,
    ) -> Result<Value> {
        let mut polled = match self {
            // Reuse an existing push source, because all push sources of a manifest must be identical.
            Self::Webhook => {
                return Ok(table(&sources(document, "push").next().unwrap_or(
                    json!({ "type": "push", "parameters": { "time_zone": document.time_zone() } }),
                )));
            }
            Self::Mqtt => return Ok(table(&broker(form, document, secrets)?)),
            Self::Http => http(form, secrets)?,
            Self::Modbus => modbus::instrument(form)?,
            Self::Driver(driver) => driver.instrument(form, secrets)?,
            Self::Plugin(details) => plugin(details, form, secrets)?,
        };
        polled["probeInterval"] = show_duration(
            form.duration("interval")?.ok_or_else(|| HttpError::bad_request("`interval` is needed"))?,
        )
        .into();
        Ok(polled)
    }
}

/// Returns the instrument that reads the messages of a source.
pub(super) fn table(source: &Value) -> Value {
    json!({ "type": "table", "source": source, "probeInterval": MESSAGES_JUDGED, "parameters": {} })
}

fn sources(document: &Document, kind: &str) -> impl Iterator<Item = Value> {
    document
        .sensors()
        .map(|mut one| one.instrument["source"].take())
        .filter(move |source| source["type"] == kind)
}

fn broker(form: &Form, document: &Document, secrets: &mut NewSecrets) -> Result<Value> {
    let (url, authority) = address(form, "url", &[("mqtt", 1883), ("mqtts", 8883)])?;
    let url = format!("{}://{authority}", url.scheme());
    let mut parameters =
        json!({ "topics": [escape(form.filled("topic").unwrap_or("#"))], "time_zone": document.time_zone() });
    ["user", "certificates"]
        .into_iter()
        .for_each(|name| set(&mut parameters, name, form.filled(name).map(escape)));
    let known = sources(document, "stream")
        .filter(|one| one["url"] == url && one["parameters"]["user"] == parameters["user"])
        .last();
    let password = match form.raw("password") {
        "" => known.and_then(|known| known["parameters"].get("password").map(text)),
        typed => Some(secrets.add(typed, SecretHolder::Server(authority))?),
    };
    set(&mut parameters, "password", password);
    Ok(json!({ "type": "stream", "url": url, "parameters": parameters }))
}

fn http(form: &Form, secrets: &mut NewSecrets) -> Result<Value> {
    let (url, authority) = address(form, "url", HTTP)?;
    let headers = form.headers("headers")?;
    let mut grant = json!({ "to": authority });
    set(&mut grant, "user", form.filled("user").map(escape));
    match (form.filled("user"), form.raw("password")) {
        (_, "") => {}
        (Some(_), typed) => {
            grant["password"] = secrets.add(typed, SecretHolder::Server(authority.clone()))?.into();
        }
        (None, _) => {
            return Err(HttpError::bad_request("`user` is needed for a password; that of a Shelly is admin"));
        }
    }
    for (name, value) in headers {
        if let Some(fault) = inquisitor_manifest::header_fault(&name) {
            return Err(HttpError::bad_request(format!("`headers` has {name:.80?}, which {fault}")));
        }
        grant["headers"][name] = secrets.add(&value, SecretHolder::Server(authority.clone()))?.into();
    }
    set(&mut grant, "trust", form.filled("certificates").map(escape));
    Ok(
        json!({ "type": "json", "parameters": { "url": without_secrets(&url, "json", secrets)?, "values": [{}] }, "capabilities": { "http": [grant] } }),
    )
}

/// Returns the URL with its password and any keys in its query replaced by references to secrets.
fn without_secrets(url: &Url, plugin: &str, secrets: &mut NewSecrets) -> Result<String> {
    let query = url
        .query()
        .unwrap_or_default()
        .split('&')
        .filter_map(|pair| pair.split_once('='))
        .filter(|(name, _)| is_sensitive(name));
    let mut found = query
        .map(|(name, key)| (format!("{name}="), key))
        .chain(url.password().map(|word| (format!("{}:", url.username()), word)));
    found.try_fold(escape(url.as_str()), |text, (before, secret)| {
        let reference = secrets.add(secret, SecretHolder::Plugin(plugin.to_owned()))?;
        Ok(text.replacen(&format!("{before}{}", escape(secret)), &format!("{before}{reference}"), 1))
    })
}

fn field_name(parameter: &Parameter) -> String {
    format!("parameters.{}", parameter.name)
}

fn holds_secret(parameter: &Parameter) -> bool {
    parameter.is_text() && (parameter.is_secret || is_sensitive(&parameter.name))
}

fn parameter_field(parameter: &Parameter) -> Field {
    let default = parameter.default.as_ref().map(|default| format!(" Empty: {default}")).unwrap_or_default();
    let hint = format!("{}{default}", parameter.description.replace('`', ""));
    let field = Field::new(&field_name(parameter), &parameter.name, &hint).required(parameter.is_required);
    if holds_secret(parameter) {
        return field.of(Kind::Password);
    }
    if let Some(values) = parameter.choices() {
        // The value of each choice is JSON text, which is what the form submits.
        let choices = values.iter().map(|value| (value.to_string(), text(value)));
        return field.choice([(String::new(), String::new())].into_iter().chain(choices));
    }
    match parameter.alternatives.first() {
        Some(first) if first.is_type("array") || first.is_type("object") => field.of(Kind::Lines),
        _ => field,
    }
}

/// Builds the instrument for a plugin. A parameter that is not plain text must be entered as it would be
/// written in a manifest.
fn plugin(details: &PluginDetails, form: &Form, secrets: &mut NewSecrets) -> Result<Value> {
    let plugin = &details.plugin.name;
    let mut instrument = json!({ "type": plugin, "parameters": {} });
    for parameter in parameters::of(&details.parameters) {
        let name = field_name(&parameter);
        let Some(typed) = form.filled(&name) else { continue };
        instrument["parameters"][&parameter.name] = match Url::parse(typed) {
            _ if holds_secret(&parameter) => {
                secrets.add(form.raw(&name), SecretHolder::Plugin(plugin.clone()))?.into()
            }
            Ok(url) if url.has_host() && (url.query().is_some() || url.password().is_some()) => {
                without_secrets(&url, plugin, secrets)?.into()
            }
            _ if parameter.is_text() => escape(typed).into(),
            _ => serde_saphyr::from_str(&escape(typed)).map_err(|_| {
                HttpError::bad_request(format!("`{name}` must be {}, in YAML or JSON", parameter.accepts()))
            })?,
        };
    }
    grants::apply(details, &mut instrument, form)?;
    Ok(instrument)
}
