//! The plugins that ship with this binary. Some are embedded in the binary, and the others are in a folder
//! next to it.

use std::borrow::Cow;
use std::path::{Path, PathBuf};

use inquisitor_executor::catalogue::{BuiltIn, read_component};

macro_rules! built_in {
    ($($name:literal $aliases:expr,)+ ; drivers: $($driver:literal),+) => {
        &[$(BuiltIn {
            name: $name,
            aliases: &$aliases,
            bytes: include_bytes!(concat!("../../../plugins/built/", $name, ".wasm")),
            is_driver: false,
        },)+ $(BuiltIn {
            name: $driver,
            aliases: &[],
            bytes: include_bytes!(concat!("../../../plugins/drivers/built/", $driver, ".wasm")),
            is_driver: true,
        },)+]
    };
}

/// The embedded plugins, which are written in Rust, with their aliases. `cargo xtask plugins` builds the
/// components.
pub(crate) static BUILT_IN: &[BuiltIn] = built_in![
    "echo" ["basic_probe", "basic-probe"],
    "humidity-sensor" ["humidity"],
    "json" [],
    "line" [],
    "modbus" [],
    "mqtt" [],
    "rfid-reader" ["rfid"],
    "scpi" [],
    "table" [],
    "thermal-probe" ["thermal"],
    ; drivers: "bacnet", "opcua", "snmp"
];

/// The placeholder that means all shipped plugins in a list of plugin folders.
const SHIPPED: &str = "@shipped";

/// Where an installation keeps its plugins, relative to the binary's folder.
const INSTALLED: &str = "../lib/inquisitor/plugins";

/// Returns whether an entry in a list of plugin folders is the placeholder for the shipped plugins.
pub(crate) fn is_meant_by(folder: &Path) -> bool {
    folder.as_os_str() == SHIPPED
}

/// Returns whether this is the folder in which an installation keeps the plugins of this binary.
pub(crate) fn is_installed_folder(folder: &Path) -> bool {
    beside_binary(INSTALLED).is_some_and(|installed| installed == folder)
}

pub(crate) fn drivers() -> &'static [BuiltIn] {
    &BUILT_IN[BUILT_IN.partition_point(|plugin| !plugin.is_driver)..]
}

/// Returns the plugin folder next to this binary, if it exists. The candidates are the locations used by a
/// release archive, an installation and a build.
pub(crate) fn folder() -> Option<PathBuf> {
    ["plugins", INSTALLED, "../plugins"].into_iter().filter_map(beside_binary).find(|folder| folder.is_dir())
}

/// Returns the folder in which to install a plugin so that this binary finds it. The folder may not exist
/// yet.
pub(crate) fn folder_to_install_in() -> Option<PathBuf> {
    folder().or_else(|| beside_binary(INSTALLED))
}

/// Resolves `path` relative to the folder that contains this binary.
pub(crate) fn beside_binary(path: &str) -> Option<PathBuf> {
    let binary = std::env::current_exe().ok()?;
    // Installers such as pipx link to the binary, and only Linux resolves that link by itself.
    let binary = inquisitor_os::path::canonical(&binary).unwrap_or(binary);
    let folder = binary.parent()?;
    Some(match path.strip_prefix("../") {
        Some(path) => folder.parent().unwrap_or(folder).join(path),
        None => folder.join(path),
    })
}

/// Read a component, given by its file, by a reference to a registry, or by the name of a shipped plugin.
///
/// # Errors
/// If there is no such file or plugin, or the file cannot be read.
pub(crate) async fn component(file: &Path) -> anyhow::Result<Cow<'static, [u8]>> {
    if let Some(reference) = crate::registry::reference(file)? {
        return crate::registry::pull(reference).await.map(Cow::Owned);
    }
    let read = |file: &Path| read_component(file).map(Cow::Owned).map_err(anyhow::Error::msg);
    if file.is_file() || file.components().count() != 1 {
        return read(file);
    }
    let name = file.to_string_lossy();
    let name = name.trim_end_matches(".wasm");
    if let Some(plugin) = BUILT_IN.iter().find(|plugin| plugin.names().any(|known| known == name)) {
        return Ok(Cow::Borrowed(plugin.bytes));
    }
    match folder().map(|folder| folder.join(file).with_extension("wasm")).filter(|file| file.is_file()) {
        Some(file) => read(&file),
        None if name == "python" => {
            anyhow::bail!("no plugin `python` is installed; `inquisitor plugin install python` installs it")
        }
        None => read(file),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_built_in_plugin_is_known_as_released() {
        for BuiltIn { name, bytes, .. } in BUILT_IN {
            assert!(
                inquisitor_report::changes::release_of(&inquisitor_manifest::digest(bytes)).is_some(),
                "{name}: run `cargo xtask plugins`"
            );
        }
    }

    #[test]
    fn every_built_component_is_in_the_program() {
        let mut names = Vec::new();
        for folder in ["plugins/built", "plugins/drivers/built"] {
            let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(folder);
            let files =
                built.read_dir().unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
            let first = names.len();
            names.extend(files.filter_map(|file| Some(file.strip_suffix(".wasm")?.to_owned())));
            names[first..].sort();
        }
        assert_eq!(names, BUILT_IN.iter().map(|plugin| plugin.name).collect::<Vec<_>>());
    }
}
