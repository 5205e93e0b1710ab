//! Builds a component from an instrument's folder.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use inquisitor_component_build::{Python, typescript, write_if_changed};
use inquisitor_runtime::label;
use serde::Deserialize;

use crate::c;

/// The Cargo profile for building components. The project template optimizes this profile for size.
const PROFILE: &str = "release";

/// A language that instruments are written in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// A crate.
    Rust,
    /// A folder with a pyproject.toml.
    Python,
    /// A folder with a package.json.
    Typescript,
    /// A folder with a plugin.toml, whose sources are C or C++.
    C,
}

/// A component that was built.
pub struct Built {
    /// The file that it was written to.
    pub path: PathBuf,
    /// The component.
    pub bytes: Vec<u8>,
}

#[derive(Deserialize)]
struct ProjectFile {
    /// The `package` table of Cargo.toml or plugin.toml, or the `project` table of pyproject.toml.
    #[serde(alias = "project")]
    package: Option<Package>,
}

#[derive(Deserialize)]
pub(crate) struct Package {
    pub(crate) name: String,
    /// The version. It is not always a string, because a crate can inherit its version from its workspace.
    #[serde(default)]
    version: serde_json::Value,
}

/// The folder of an instrument.
#[derive(Clone)]
pub struct Project {
    dir: PathBuf,
    pub(crate) language: Language,
    /// The project file: `Cargo.toml`, `pyproject.toml`, `package.json` or `plugin.toml`.
    file: PathBuf,
    pub(crate) target: PathBuf,
}

impl Project {
    /// Recognizes the project in `dir` by its project file.
    pub fn find(dir: &Path) -> anyhow::Result<Self> {
        let files = [
            ("Cargo.toml", Language::Rust),
            ("pyproject.toml", Language::Python),
            ("package.json", Language::Typescript),
            ("plugin.toml", Language::C),
        ];
        let (file, language) = files.into_iter().find(|(file, _)| dir.join(file).is_file()).with_context(|| {
            format!("{} has no Cargo.toml, pyproject.toml, package.json or plugin.toml; `inquisitor plugin new` starts a project", dir.display())
        })?;
        let target = match std::env::var_os("CARGO_TARGET_DIR") {
            Some(folder) => std::path::absolute(folder).context("CARGO_TARGET_DIR")?,
            None => dir.join("target"),
        };
        Ok(Self { dir: dir.to_owned(), language, file: dir.join(file), target })
    }

    pub(crate) fn package(&self) -> anyhow::Result<Package> {
        let text = inquisitor_os::text::read(&self.file)?;
        match self.language {
            Language::Typescript => Ok(serde_json::from_str(&text)?),
            _ => toml::from_str::<ProjectFile>(&text)?.package.context("it names no package"),
        }
    }

    /// Builds the component into `out`, or else into the project's target folder. `note` gets remarks for the user.
    pub fn build(&self, out: Option<PathBuf>, note: &mut dyn FnMut(&str)) -> anyhow::Result<Built> {
        let Package { name, version } =
            self.package().with_context(|| format!("cannot use {}", self.file.display()))?;
        let out = out.unwrap_or_else(|| self.target.join(format!("{name}.wasm")));
        let work = self.target.join("components");
        let unlabelled = work.join(format!("{name}.wasm"));
        std::fs::create_dir_all(&work).with_context(|| format!("cannot make {}", work.display()))?;
        match self.language {
            // A Rust component gets no label, which is the custom section that holds the name and version of
            // other components. The name of a Rust plugin is defined in its code. A label only saves a host a
            // slow compilation, and Rust components compile quickly.
            Language::Rust => {
                let bytes = inquisitor_component_build::build_to_file(&self.dir, &work, PROFILE, &out, note)?;
                return Ok(Built { path: out, bytes });
            }
            Language::Python => drop(Python::prepare(&self.target)?.build(&self.dir, &unlabelled)?),
            Language::Typescript => typescript::build(&self.dir, &unlabelled)?,
            Language::C => {
                write_if_changed(&unlabelled, &c::build(&self.file, &work.join(&name), note)?)?;
            }
        }
        let mut bytes =
            std::fs::read(&unlabelled).with_context(|| format!("cannot read {}", unlabelled.display()))?;
        label::append(&mut bytes, &name, version.as_str().unwrap_or_default());
        write_if_changed(&out, &bytes)?;
        Ok(Built { path: out, bytes })
    }
}
