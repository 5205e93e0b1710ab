//! `inquisitor plugin new`: creates an instrument's folder from a template.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_component_build::{PYTHON_SDK, RUST_SDK, template, typescript};
use serde_json::json;
use toml::Table;

use crate::args::Global;
use crate::args::plugin::{Language, PluginNew, Template};
use crate::print;

/// The longest instrument name that the plugin contract allows.
const MAX_NAME: usize = 64;

pub(crate) fn run(global: &Global, args: &PluginNew) -> anyhow::Result<ExitCode> {
    check_name(&args.name, if args.language == Language::Rust { RESERVED } else { "" })?;
    let parent = args.path.clone().unwrap_or_else(|| PathBuf::from("."));
    let folder = parent.join(&args.name);
    if folder.exists() {
        bail!("{} exists already", folder.display());
    }
    let [language, source, test, simulator] = match args.language {
        Language::Rust => ["rust", "src/lib.rs", "cargo test", "cargo run --example simulator"],
        Language::Python => ["python", "probe.py", "python3 -m pytest", "python3 simulator.py"],
        Language::Typescript => ["typescript", "probe.ts", "npm install && npm test", "node simulator.mjs"],
    };
    let (kind, next) = match args.template {
        Template::Device => {
            ("device", format!("{simulator} &\n  inquisitor plugin dev --allow-tcp 127.0.0.1:5025"))
        }
        Template::Table => ("table", "inquisitor plugin build".to_owned()),
    };
    // Each project gets its own copy of the SDK, because editors and tests have no other source for the SDK.
    let manifest = sdk_manifest()?;
    let mut sdk_path = "sdk/rust".to_owned();
    let owned = |files: &[(&str, &'static str)]| {
        Vec::from_iter(files.iter().map(|(name, text)| ((*name).to_owned(), *text)))
    };
    let sdk: Vec<(String, &str)> = match (args.language, &args.sdk) {
        (Language::Rust, Some(folder)) => {
            sdk_path = checked_sdk(folder)?;
            Vec::new()
        }
        (Language::Rust, None) => {
            [owned(RUST_SDK), vec![("sdk/rust/Cargo.toml".to_owned(), manifest.as_str())]].concat()
        }
        (Language::Python, _) => owned(PYTHON_SDK),
        (Language::Typescript, _) => typescript::sdk(),
    };
    let dependency = format!("inquisitor-sdk = {{ path = {} }}", toml::Value::String(sdk_path));
    let values = [
        ("{{name}}", args.name.as_str()),
        ("{{sdk}}", &dependency),
        ("{{source}}", source),
        ("{{test}}", test),
        ("{{simulator}}", simulator),
    ];
    let filled = |(name, text): (String, &str)| {
        (name, values.iter().fold(text.to_owned(), |text, (mark, value)| text.replace(mark, value)))
    };
    let files = template(language, kind)
        .into_iter()
        .map(filled)
        .chain(sdk.into_iter().map(|(name, text)| (name, text.to_owned())));
    for (name, text) in files {
        let file = folder.join(name);
        let written =
            file.parent().map_or(Ok(()), std::fs::create_dir_all).and_then(|()| std::fs::write(&file, text));
        written.with_context(|| format!("cannot write {}", file.display()))?;
    }
    let path = folder.display().to_string();
    print::result(global.output, &json!({ "name": args.name, "path": path }), || {
        Ok(format!("made {path}\n\nNext:\n  cd {path}\n  {test}\n  {next}"))
    })?;
    Ok(ExitCode::SUCCESS)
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
    Ok(folder.to_string_lossy().into_owned())
}

/// Returns the SDK's Cargo.toml for use outside this repository, with the values that it inherits from the
/// workspace inlined.
fn sdk_manifest() -> anyhow::Result<String> {
    const SDK: &str = include_str!("../../../../../sdk/rust/Cargo.toml");
    const WORKSPACE: &str = include_str!("../../../../../Cargo.toml");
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
