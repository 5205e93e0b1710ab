//! Reads the plugin.toml of a project in C, and writes what it says about the instrument as a source.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use anyhow::ensure;
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// The JSON Schema of each parameter, by its name.
type Schemas = BTreeMap<String, Map<String, Value>>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Description {
    package: Package,
    pub(super) build: Build,
    #[serde(default)]
    capabilities: Capabilities,
    quantities: BTreeMap<String, Quantity>,
    #[serde(default)]
    parameters: Schemas,
    #[serde(default)]
    step_parameters: Schemas,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Package {
    name: String,
    version: String,
    description: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Build {
    pub(super) sources: Vec<PathBuf>,
    #[serde(default)]
    pub(super) include: Vec<PathBuf>,
    #[serde(default)]
    pub(super) flags: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Capabilities {
    tcp: Vec<String>,
    http: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { unit = \"V\" }")]
struct Quantity {
    unit: String,
    #[serde(default)]
    description: String,
}

impl Description {
    pub(super) fn read(file: &Path) -> anyhow::Result<Self> {
        let description: Self = toml::from_str(&inquisitor_os::text::read(file)?)?;
        for source in &description.build.sources {
            ensure!(
                file.with_file_name("").join(source).is_file(),
                "`sources` has {}, which is no file",
                source.display()
            );
        }
        Ok(description)
    }

    /// Returns the definition of `inq_about`, which the SDK's internal.h declares.
    pub(super) fn source(&self) -> String {
        let Package { name, version, description } = &self.package;
        let mut quantities = String::new();
        for (name, Quantity { unit, description }) in &self.quantities {
            let _ =
                write!(quantities, "{{{}, {}, {}}}, ", literal(name), literal(unit), literal(description));
        }
        let list = |texts: &[String]| {
            let items = String::from_iter(texts.iter().map(|text| literal(text) + ", "));
            format!("(const char *const[]){{{items}0}}")
        };
        let all = self.parameters.iter().chain(&self.step_parameters);
        let defaults = Map::from_iter(
            all.filter_map(|(name, schema)| Some((name.clone(), schema.get("default")?.clone()))),
        );
        let fields = [
            ("name", literal(name)),
            ("version", literal(version)),
            ("summary", literal(description)),
            ("quantities", format!("(const inq_quantity[]){{{quantities}{{0}}}}")),
            ("parameters_schema", literal(&schema(&self.parameters))),
            ("step_parameters_schema", literal(&schema(&self.step_parameters))),
            ("defaults", literal(&Value::from(defaults).to_string())),
            ("tcp", list(&self.capabilities.tcp)),
            ("http", list(&self.capabilities.http)),
        ];
        let fields =
            String::from_iter(fields.iter().map(|(name, value)| format!("    .{name} = {value},\n")));
        format!(
            "// Generated from plugin.toml.\n#include \"internal.h\"\n\nconst inq_description inq_about = {{\n{fields}}};\n"
        )
    }
}

fn schema(properties: &Schemas) -> String {
    let required = properties.iter().filter(|(_, schema)| !schema.contains_key("default"));
    let required = Vec::from_iter(required.map(|(name, _)| name));
    json!({ "type": "object", "properties": properties, "required": required, "additionalProperties": false })
        .to_string()
}

/// Returns a string literal of C.
fn literal(text: &str) -> String {
    let mut literal = String::from('"');
    for byte in text.bytes() {
        match byte {
            b' '..=b'~' if !b"\"\\?".contains(&byte) => literal.push(byte.into()),
            _ => literal += &format!("\\{byte:03o}"),
        }
    }
    literal + "\""
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_stays_a_text_in_c() {
        assert_eq!(literal("°1 \"\\??/\n"), r#""\302\2601 \042\134\077\077/\012""#);
    }
}
