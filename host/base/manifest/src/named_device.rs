//! Finds the device at which an instrument takes turns, from the parameters that its plugin marks.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::spec::{Capabilities, Parameters};

/// `docs/reference/contract.md` describes this keyword and its values.
const KEYWORD: &str = "x-inquisitor-turns";
/// With this keyword, the `commands` of a step need the permission of the policy.
pub(crate) const WRITES: &str = "x-inquisitor-writes";
const DEVICE: &str = "device";
const UNIT: &str = "unit";
const SETUP: &str = "setup";
const REQUEST: &str = "request";

/// The device that an instrument names, if its plugin needs turns there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedDevice {
    /// The `host:port` or the serial port, as it is granted.
    pub address: String,
    /// The unit behind that address, if the address may be that of a gateway or a bus.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unit: Option<String>,
    /// Whether the instrument changes the device's settings each time it connects.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_setup: bool,
    /// The grants at which the policy must allow writing, if a step has `commands`. Only admission reads this.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub writes_to: Vec<String>,
}

impl NamedDevice {
    /// Returns the device of an instrument whose plugin has this schema of parameters.
    pub(crate) fn find(schema: &Value, parameters: &Parameters, granted: &Capabilities) -> Option<Self> {
        let marked = |role: &str| {
            let (name, property) = properties(schema).find(|(_, property)| property[KEYWORD] == role)?;
            parameters.get(name).or(property.get("default"))
        };
        let has_setup = match marked(SETUP) {
            None | Some(Value::Null | Value::Bool(false)) => false,
            Some(Value::Array(commands)) => !commands.is_empty(),
            Some(other) => other != "",
        };
        let named = marked(DEVICE)?.as_str()?;
        let address = granted_address(named, granted)?.to_owned();
        let writes_to = if schema[WRITES] != true {
            Vec::new()
        } else if address.eq_ignore_ascii_case(named) {
            vec![address.clone()]
        } else {
            // A secret or another notation may stand for any of the grants.
            [&granted.serial[..], &granted.tcp, &granted.udp].concat()
        };
        Some(Self { address, writes_to, unit: marked(UNIT).map(Value::to_string), has_setup })
    }
}

/// Returns the text with which an instrument's parameters name its device.
pub(crate) fn named_address<'a>(schema: &Value, parameters: &'a Parameters) -> Option<&'a str> {
    let marked = properties(schema).find(|(_, property)| property[KEYWORD] == DEVICE);
    let mut names = marked.map(|(name, _)| name.as_str()).into_iter().chain(["address", "url"]);
    names.find_map(|name| parameters.get(name)?.as_str())
}

/// Returns the parameters in which two instruments must agree for one to take over the connection of the other.
/// Returns `None` if the plugin with this schema hands over no connections.
pub fn connection_parameters(schema: &Parameters, parameters: &Parameters) -> Option<Parameters> {
    let properties = schema.get("properties")?;
    if !properties.as_object()?.values().any(|property| property[KEYWORD] == REQUEST) {
        return None;
    }
    let may_differ = |name: &str| matches!(properties[name][KEYWORD].as_str(), Some(UNIT | REQUEST));
    let common = parameters.iter().filter(|(name, _)| !may_differ(name));
    Some(common.map(|(name, value)| (name.clone(), value.clone())).collect())
}

/// Describes the first wrong use of the keyword in a schema.
pub(crate) fn mistake_in(schema: &Value) -> Option<String> {
    let roles = Vec::from_iter(properties(schema).filter_map(|(_, property)| property.get(KEYWORD)));
    let counts =
        [DEVICE, UNIT, SETUP, REQUEST].map(|known| roles.iter().filter(|role| **role == known).count());
    if schema.get(WRITES).is_some_and(|value| *value != true || counts[0] == 0) {
        return Some(format!(
            "`{WRITES}` must be true, and needs a parameter that `{KEYWORD}` marks as `{DEVICE}`"
        ));
    }
    let is_right =
        matches!(counts, [0, 0, 0, 0] | [1, 0..=1, 0..=1, _]) && counts.iter().sum::<usize>() == roles.len();
    if is_right && schema.get(KEYWORD).is_none() {
        return None;
    }
    Some(format!(
        "`{KEYWORD}` must mark one parameter as `{DEVICE}`, and may mark one each as `{UNIT}` and `{SETUP}`, and any as `{REQUEST}`"
    ))
}

fn properties(schema: &Value) -> impl Iterator<Item = (&String, &Value)> {
    schema["properties"].as_object().into_iter().flatten()
}

/// Drops the scheme and the path of an address such as `opc.tcp://oven:4840/zone`.
pub(crate) fn socket_address(named: &str) -> &str {
    let without_scheme = named.split_once("://").map_or(named, |(_, rest)| rest);
    without_scheme.split('/').next().unwrap_or_default()
}

/// Returns the grant for an address or a URL. A manifest may grant the devices of all its instruments at its top.
fn granted_address<'a>(named: &str, granted: &'a Capabilities) -> Option<&'a str> {
    let named = socket_address(named);
    let grants =
        Vec::from_iter(granted.serial.iter().chain(&granted.tcp).chain(&granted.udp).map(String::as_str));
    if let Some(grant) = grants.iter().find(|grant| grant.eq_ignore_ascii_case(named)) {
        return Some(grant);
    }
    let has_host =
        |grant: &str| grant.rsplit_once(':').is_some_and(|(host, _)| host.eq_ignore_ascii_case(named));
    // The address may also be a secret, or have another notation. The instrument's own grants come last.
    grants.iter().rfind(|grant| has_host(grant)).or(grants.last()).copied()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn schema() -> Value {
        json!({ "properties": { "to": { KEYWORD: DEVICE }, "id": { KEYWORD: UNIT, "default": 1 }, "first": { KEYWORD: SETUP } } })
    }

    fn find(schema: &Value, parameters: &Value) -> Option<NamedDevice> {
        let tcp = ["a:502", "a:503", "b:4840", "own:1"].map(str::to_owned).to_vec();
        let granted = Capabilities { tcp, serial: vec!["bus".to_owned()], ..Capabilities::default() };
        NamedDevice::find(schema, parameters.as_object().unwrap(), &granted)
    }

    #[test]
    fn an_instrument_takes_turns_only_at_the_device_that_it_names() {
        for (to, expected) in
            [("A:502", "a:502"), ("opc.tcp://b/oven", "b:4840"), ("bus", "bus"), ("${TO}", "own:1")]
        {
            assert_eq!(find(&schema(), &json!({ "to": to })).unwrap().address, expected);
        }
        assert_eq!(find(&json!({}), &json!({ "to": "a:502" })), None);
    }

    #[test]
    fn defaults_name_a_unit_and_an_empty_setup_is_none() {
        let plain = find(&schema(), &json!({ "to": "bus", "first": [] })).unwrap();
        assert_eq!((plain.unit.as_deref(), plain.has_setup), (Some("1"), false));
        assert!(find(&schema(), &json!({ "to": "bus", "first": ["*RST"] })).unwrap().has_setup);
    }

    #[test]
    fn only_the_unit_and_the_requests_may_differ_on_one_connection() {
        let parameters = json!({ "to": "a:502", "id": 2, "ask": "T?", "user": "ada" });
        let common = |schema: &Value| {
            connection_parameters(schema.as_object().unwrap(), parameters.as_object().unwrap())
                .map(Value::Object)
        };
        let mut schema = schema();
        assert_eq!(common(&schema), None);
        schema["properties"]["ask"] = json!({ KEYWORD: REQUEST });
        assert_eq!(common(&schema), Some(json!({ "to": "a:502", "user": "ada" })));
    }

    #[test]
    fn a_mark_that_would_have_no_effect_is_a_mistake() {
        assert_eq!(mistake_in(&schema()), None);
        assert!(mistake_in(&json!({ KEYWORD: true })).is_some());
        for role in [json!(true), json!(UNIT)] {
            assert!(mistake_in(&json!({ "properties": { "to": { KEYWORD: role } } })).is_some());
        }
    }
}
