//! A catalogue for tests.
#![allow(dead_code, unreachable_pub)]

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_manifest::spec::Derived;
use inquisitor_manifest::{
    Catalogue, PluginInfo, PluginReference, Quantity, ResolveError, WantedCapability, resolve_among,
};
use inquisitor_values::Digest;
use serde_json::{Value, json};

/// A catalogue of installed plugins. It knows a few units, and rejects expressions that contain `@`.
pub struct Installed(pub Vec<Arc<PluginInfo>>);

pub fn plugin(name: &str, version: &str, digest: char) -> PluginInfo {
    PluginInfo {
        name: name.into(),
        version: version.into(),
        digest: Digest::from_hex(digest.to_string().repeat(64)),
        aliases: Vec::new(),
        parameters_schema: json!({ "type": "object" }).into(),
        step_parameters_schema: json!({ "type": "object" }).into(),
        quantities: Vec::new(),
        capabilities: Vec::new(),
        minimum_memory: 1 << 20,
    }
}

pub fn thermal_schema() -> Value {
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "type": "object",
        "additionalProperties": false,
        "required": ["channel"],
        "properties": {
            "channel": { "type": "integer", "minimum": 0, "description": "Input of the logger, from 0." },
            "offset": { "type": "number" },
            "mode": { "enum": ["fast", "slow"] },
            "token": { "type": "string", "minLength": 20 },
            "points": { "type": "array", "items": { "type": "object", "properties": { "x": { "type": "number" } } } }
        }
    })
}

impl Installed {
    pub fn new() -> Self {
        let mut echo = plugin("echo", "1.2.0", 'a');
        echo.aliases = vec!["basic_probe".into()];
        echo.quantities = vec![Quantity { name: "echo".into(), unit: "1".into() }];
        let old_echo = plugin("echo", "1.0.0", 'b');
        let mut thermal = plugin("thermal", "2.1.0", 'c');
        thermal.parameters_schema = thermal_schema().into();
        thermal.quantities = vec![Quantity { name: "temperature".into(), unit: "Cel".into() }];
        thermal.minimum_memory = 8 << 20;
        thermal.aliases = vec!["probe".into()];
        let mut modbus = plugin("modbus", "0.3.0", 'd');
        modbus.capabilities =
            vec![WantedCapability::Tcp("*".into()), WantedCapability::ReadFiles("/data/maps".into())];
        modbus.aliases = vec!["probe".into()];
        modbus.parameters_schema =
            json!({ "properties": { "address": { "x-inquisitor-turns": "device" } } }).into();
        let mut broken = plugin("broken", "1.0.0", 'e');
        broken.parameters_schema = json!({ "$ref": "#" }).into();
        let mut table = plugin("table", "1.0.0", '9');
        table.parameters_schema = json!({
            "type": "object",
            "properties": { "read": { "type": "array", "items": { "$ref": "#/$defs/reading" } } },
            "$defs": { "reading": { "properties": { "unit": { "type": "string", "format": "ucum" } } } },
        })
        .into();
        table.quantities = vec![Quantity { name: "*".into(), unit: "1".into() }];
        let mut python = plugin("python", "1.0.0", '8');
        let script = json!({ "type": "string", "contentMediaType": "text/x-python" });
        python.parameters_schema = json!({ "type": "object", "properties": { "script": script } }).into();
        let mut hygrometer = plugin("hygrometer", "1.0.0", '7');
        hygrometer.parameters_schema = json!({ "x-inquisitor-simulates": ["source", "baseline"] }).into();
        hygrometer.quantities = vec![Quantity { name: "humidity".into(), unit: "%".into() }];
        Self(
            [
                hygrometer,
                python,
                echo,
                old_echo,
                thermal,
                modbus,
                broken,
                table,
                plugin("rfid", "1.0.0", 'f'),
            ]
            .map(Arc::new)
            .into(),
        )
    }
}

impl Catalogue for Installed {
    fn resolve(&self, reference: &PluginReference) -> Result<Arc<PluginInfo>, ResolveError> {
        match reference.name.as_str() {
            "large" => Err(ResolveError::NotLoaded { name: "large".into() }),
            _ => resolve_among(&self.0, reference),
        }
    }

    fn check_unit(&self, code: &str) -> Result<(), String> {
        let is_known = ["Cel", "K", "%", "1"].contains(&code);
        if is_known { Ok(()) } else { Err(format!("`{code}` is not a UCUM code")) }
    }

    fn check_conversion(&self, from: &str, to: &str) -> Result<(), String> {
        let is_temperature = |code: &str| ["Cel", "K"].contains(&code);
        if is_temperature(from) == is_temperature(to) { Ok(()) } else { Err(format!("{from} is no {to}")) }
    }

    fn check_formula(&self, text: &str) -> Result<Vec<String>, String> {
        Ok(vec![text.split(' ').next().unwrap_or_default().into()])
    }

    fn two_meanings(
        &self,
        derived: &Derived,
        _units: &BTreeMap<&str, &str>,
        _is_of_step: bool,
    ) -> Option<String> {
        derived.expression.ends_with("* 100").then(|| "leave the number out".to_owned())
    }

    fn check_expression(&self, text: &str) -> Result<(), String> {
        if text.contains('@') { Err("unexpected `@`".into()) } else { Ok(()) }
    }
}
