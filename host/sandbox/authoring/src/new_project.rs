//! Creates an instrument's folder from a template.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use inquisitor_component_build::{PYTHON_SDK, RUST_SDK, c, template, typescript};
use inquisitor_os::SYSTEM;
use inquisitor_os::path::{is_reserved, with_slashes};
use toml::Table;

use crate::conventions::Conventions;
use crate::project::Language;

/// The longest instrument name that the plugin contract allows.
const MAX_NAME: usize = 64;

/// The template for a new project.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Template {
    /// Queries a device over TCP or a serial port, and includes a simulator of the device.
    Device,
    /// Reads a column of the inquiry's data.
    Table,
}

/// The project to create.
pub struct NewProject<'a> {
    /// The name of the instrument and of its folder.
    pub name: &'a str,
    /// The language of its code.
    pub language: Language,
    /// The template to start from.
    pub template: Template,
    /// The folder in which the project's folder is created.
    pub parent: &'a Path,
    /// The folder of a Rust SDK that the project uses instead of its own copy.
    pub sdk: Option<&'a Path>,
}

impl NewProject<'_> {
    /// Writes the project, and returns its folder.
    ///
    /// # Errors
    /// If the name is not allowed, the folder exists already, or a file cannot be written.
    pub fn create(&self) -> anyhow::Result<PathBuf> {
        check_name(self.name, if self.language == Language::Rust { RESERVED } else { "" })?;
        if is_reserved(self.name.as_ref()) {
            bail!("Windows reserves the name `{0}` for a device; add a word, as `{0}-probe`", self.name);
        }
        let folder = self.parent.join(self.name);
        if folder.exists() {
            bail!("{} exists already", folder.display());
        }
        let sdk_path = match (self.language, self.sdk) {
            (Language::Rust, Some(sdk)) => checked_sdk(sdk)?,
            _ => "sdk/rust".to_owned(),
        };
        let dependency = format!("inquisitor-sdk = {{ path = {} }}", toml::Value::String(sdk_path));
        let conventions = Conventions::of(self.language, SYSTEM);
        let kind = match self.template {
            Template::Device => "device",
            Template::Table => "table",
        };
        for (name, text) in template(conventions.templates, kind) {
            let filled = text
                .replace("{{name}}", self.name)
                .replace("{{sdk}}", &dependency)
                .replace("{{source}}", conventions.source)
                .replace("{{test}}", &conventions.test.join("\n"))
                .replace("{{simulator}}", &conventions.simulator);
            write_file(&folder.join(name), &filled)?;
        }
        self.copy_sdk(&folder)?;
        Ok(folder)
    }

    /// Each project gets its own copy of the SDK, because editors and tests have no other source for the SDK.
    fn copy_sdk(&self, folder: &Path) -> anyhow::Result<()> {
        match self.language {
            Language::Rust if self.sdk.is_some() => {}
            Language::Rust => {
                for (name, text) in RUST_SDK {
                    write_file(&folder.join(name), text)?;
                }
                write_file(&folder.join("sdk/rust/Cargo.toml"), &sdk_manifest()?)?;
            }
            Language::Python => {
                for (name, text) in PYTHON_SDK {
                    write_file(&folder.join(name), text)?;
                }
            }
            Language::C => write_file(&folder.join(c::HEADER.0), c::HEADER.1)?,
            Language::Typescript => {
                for (name, text) in typescript::sdk() {
                    write_file(&folder.join(name), text)?;
                }
            }
        }
        Ok(())
    }
}

fn write_file(file: &Path, text: &str) -> anyhow::Result<()> {
    let written =
        file.parent().map_or(Ok(()), std::fs::create_dir_all).and_then(|()| std::fs::write(file, text));
    written.with_context(|| format!("cannot write {}", file.display()))
}

fn check_name(name: &str, reserved: &str) -> anyhow::Result<()> {
    let starts_well = name.starts_with(|first: char| first.is_ascii_lowercase());
    let is_plain =
        name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-');
    if !starts_well || !is_plain || name.ends_with('-') || name.len() > MAX_NAME {
        bail!(
            "`{name}` is not a name for an instrument: lower-case letters, digits and hyphens, a letter first, at most {MAX_NAME}"
        );
    }
    if reserved.split(' ').any(|word| word == name) {
        bail!("`{name}` cannot be the name of a crate; add a word, as `{name}-probe`");
    }
    Ok(())
}

/// Names that have a meaning for cargo or the compiler, or that the template itself uses.
const RESERVED: &str = "abstract alloc as async await become box break build const continue core crate deps do dyn else enum \
    examples extern false final fn for gen if impl in incremental inquisitor-sdk let loop macro match mod move mut override priv \
    proc-macro pub ref return self static std struct super test trait true try type typeof unsafe unsized use virtual where while \
    yield";

/// The absolute path of the SDK's folder that the user named.
fn checked_sdk(folder: &Path) -> anyhow::Result<String> {
    let folder = std::path::absolute(folder).with_context(|| format!("{}", folder.display()))?;
    if !folder.join("Cargo.toml").is_file() {
        bail!("{} is not the folder of the SDK: it has no Cargo.toml", folder.display());
    }
    Ok(with_slashes(&folder.to_string_lossy()))
}

/// Returns the SDK's Cargo.toml for use outside this repository, with the values that it inherits from the
/// workspace inlined.
fn sdk_manifest() -> anyhow::Result<String> {
    const SDK: &str = include_str!("../../../../sdk/rust/Cargo.toml");
    const WORKSPACE: &str = include_str!("../../../../Cargo.toml");
    let mut sdk: Table = toml::from_str(SDK)?;
    let workspace: Table = toml::from_str(WORKSPACE)?;
    let shared = |section: &str| workspace["workspace"][section].as_table().cloned().unwrap_or_default();
    for own in ["dev-dependencies", "lints"] {
        sdk.remove(own);
    }
    if let Some(package) = sdk.get_mut("package").and_then(toml::Value::as_table_mut) {
        package.remove("readme");
        write_out(package, &shared("package"));
    }
    let dependencies = shared("dependencies");
    let targets = sdk.get_mut("target").and_then(toml::Value::as_table_mut).into_iter();
    let of_targets = targets.flat_map(|targets| targets.iter_mut()).map(|(_, target)| target);
    for of_target in of_targets.filter_map(|target| target.get_mut("dependencies")?.as_table_mut()) {
        write_out(of_target, &dependencies);
    }
    if let Some(own) = sdk.get_mut("dependencies").and_then(toml::Value::as_table_mut) {
        write_out(own, &dependencies);
    }
    Ok(toml::to_string(&sdk)?)
}

/// Replaces each `workspace = true` in `section` with the workspace's value from `shared`. Features that are
/// listed beside `workspace = true` are added to that value.
fn write_out(section: &mut Table, shared: &Table) {
    for (name, value) in section.iter_mut() {
        if value.get("workspace").is_none() {
            continue;
        }
        let Some(mut said) = shared.get(name).cloned() else { continue };
        if let (Some(more), Some(said)) =
            (value.get("features").and_then(toml::Value::as_array), said.as_table_mut())
        {
            let features = said.entry("features").or_insert_with(|| toml::Value::Array(Vec::new()));
            if let Some(features) = features.as_array_mut() {
                features.extend(more.iter().cloned());
            }
        }
        *value = said;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_follow_the_contract() {
        for good in ["ph-meter", "a", "probe2"] {
            assert!(check_name(good, RESERVED).is_ok(), "{good}");
        }
        for bad in ["", "2nd", "Probe", "a_b", "a-", "../x", "fn", "test", "inquisitor-sdk", &"x".repeat(65)]
        {
            assert!(check_name(bad, RESERVED).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_folder_that_is_not_the_sdk_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        assert!(checked_sdk(folder.path()).unwrap_err().to_string().contains("no Cargo.toml"));
    }

    #[test]
    fn the_sdk_needs_no_workspace() {
        let manifest = sdk_manifest().unwrap();
        assert!(!manifest.contains("workspace") && !manifest.contains("path ="), "{manifest}");
        let manifest: Table = toml::from_str(&manifest).unwrap();
        let guests = &manifest["target"]["cfg(target_arch = \"wasm32\")"]["dependencies"];
        let features = guests["wit-bindgen"]["features"].as_array().unwrap();
        assert!(features.contains(&"bitflags".into()) && features.contains(&"macros".into()), "{features:?}");
    }
}
