//! Turns the shipped profiles into one JSON list, so that the component needs no parser for YAML.

use std::error::Error;
use std::path::PathBuf;
use std::{env, fs};

const FOLDER: &str = "src/profiles";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={FOLDER}");
    let mut paths = Vec::new();
    for file in fs::read_dir(FOLDER)? {
        paths.push(file?.path());
    }
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "yaml"));
    // The component must have the same bytes wherever it is built.
    paths.sort();

    let mut profiles = Vec::new();
    for path in paths {
        let profile: serde_json::Value = serde_saphyr::from_str(&fs::read_to_string(&path)?)
            .map_err(|problem| format!("{}: {problem}", path.display()))?;
        profiles.push(profile);
    }
    fs::write(PathBuf::from(env::var("OUT_DIR")?).join("profiles.json"), serde_json::to_string(&profiles)?)?;
    Ok(())
}
