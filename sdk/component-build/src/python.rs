//! Instruments in Python: builds a component from a folder with a pyproject.toml.
//!
//! The Python SDK does the building (`python -m inquisitor.build`). This module gives it a Python environment with a
//! pinned version of componentize-py, and the SDK itself, which is embedded in this program.

use std::collections::hash_map::DefaultHasher;
use std::fs::File;
use std::hash::{Hash, Hasher};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::{Error, programs, source_files, write_if_changed};

/// The SDK's files. An author needs them beside the instrument for the editor, the tests and the build.
pub const SDK: &[(&str, &str)] = files!("../../python/":
    "inquisitor/__init__.py"
    "inquisitor/_about.py"
    "inquisitor/_accuracy.py"
    "inquisitor/_component/event_loop.py"
    "inquisitor/_component/inquisitor_component.py"
    "inquisitor/_component/instrument.py"
    "inquisitor/_component/no_tls.py"
    "inquisitor/_component/time_zones.py"
    "inquisitor/_component/wasi_http.py"
    "inquisitor/_component/wit/http.wit"
    "inquisitor/_component/wit/input.wit"
    "inquisitor/_component/wit/io.wit"
    "inquisitor/_component/wit/world.wit"
    "inquisitor/_errors.py"
    "inquisitor/_host.py"
    "inquisitor/_linux_pip.py"
    "inquisitor/_listener.py"
    "inquisitor/_packages.py"
    "inquisitor/_reading.py"
    "inquisitor/_sandbox/__init__.py"
    "inquisitor/_sandbox/files.py"
    "inquisitor/_sandbox/http_socket.py"
    "inquisitor/_sandbox/interrupts.py"
    "inquisitor/_sandbox/libraries.py"
    "inquisitor/_sandbox/numpy/__init__.py"
    "inquisitor/_sandbox/numpy/arrays.py"
    "inquisitor/_sandbox/numpy/creation.py"
    "inquisitor/_sandbox/numpy/elements.py"
    "inquisitor/_sandbox/numpy/functions.py"
    "inquisitor/_sandbox/offline.py"
    "inquisitor/_sandbox/rpds.py"
    "inquisitor/_sandbox/serial_port.py"
    "inquisitor/_sandbox/stand_ins.py"
    "inquisitor/_sandbox/waits.py"
    "inquisitor/_session.py"
    "inquisitor/_sources.py"
    "inquisitor/_step.py"
    "inquisitor/build-requirements.txt"
    "inquisitor/build.py"
    "inquisitor/http.py"
    "inquisitor/py.typed"
    "inquisitor/script.py"
    "inquisitor/testing.py"
);

/// The sources of the plugin `python`, which runs the scripts in manifests.
pub const PLUGIN: &[(&str, &str)] = files!("../../../plugins/python/":
    "manifest_script.py" "pyproject.toml" "requirements.txt" "staged_project.py"
);

/// The contract that components implement.
pub(crate) const WIT: &[(&str, &str)] = files!("../../../wit/1.0.0/":
    "context.wit" "instrument.wit" "state.wit" "substrate.wit" "types.wit"
);

/// The parts of WASI that the SDKs for TypeScript and C share with this one.
pub(crate) const WASI: &[(&str, &str)] =
    files!("../../python/inquisitor/_component/wit/": "http.wit" "input.wit" "io.wit");

/// A Python environment that builds components.
#[derive(Debug)]
pub struct Python {
    folder: PathBuf,
}

impl Python {
    /// Prepare an environment in its own folder below `target_dir`. The first time takes half a minute and needs the network.
    ///
    /// # Errors
    /// If Python is missing, or pip cannot install the packages; the message says what to do.
    pub fn prepare(target_dir: &Path) -> Result<Self, Error> {
        let folder =
            std::path::absolute(target_dir).map_err(|source| Error::io("find", target_dir, source))?;
        let python = Self { folder: folder.join("python-build") };
        for (name, text) in SDK {
            write_if_changed(&python.folder.join("sdk").join(name), text.as_bytes())?;
        }
        for (name, text) in WIT {
            write_if_changed(&python.folder.join("wit").join(name), text.as_bytes())?;
        }
        // Two builds may share the folder, and neither may clear the environment while the other fills it.
        let lock_file = python.folder.join("lock");
        let lock = File::create(&lock_file).map_err(|source| Error::io("create", &lock_file, source))?;
        lock.lock().map_err(|source| Error::io("lock", &lock_file, source))?;
        let requirements = python.folder.join("sdk/inquisitor/build-requirements.txt");
        let done = python.folder.join("installed.txt");
        // The programs of a virtual environment contain its path, so a moved or copied project needs a new one.
        let location = dunce::canonicalize(&python.folder)
            .map_err(|source| Error::io("find", &python.folder, source))?;
        let mut wanted = read(&requirements)?;
        wanted.extend(location.as_os_str().as_encoded_bytes());
        // The interpreter is gone if an upgrade has moved Python, or if the folder was made on another system.
        if python.program().is_file() && std::fs::read(&done).is_ok_and(|installed| installed == wanted) {
            return Ok(python);
        }
        let base = programs::python()
            .ok_or_else(|| Error::NoPython { message: "there is no such Python on the PATH".to_owned() })?;
        // The new environment must not count as complete if pip fails.
        write_if_changed(&done, b"")?;
        run(Command::new(base).args(["-m", "venv", "--clear"]).arg(python.folder.join("venv")))?;
        run(Command::new(python.program())
            .args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--requirement"])
            .arg(&requirements))?;
        write_if_changed(&done, &wanted)?;
        Ok(python)
    }

    fn program(&self) -> PathBuf {
        programs::python_of(&self.folder.join("venv"))
    }

    /// Build the instrument in a folder, unless the component was built from the same sources. Returns whether it built.
    ///
    /// # Errors
    /// If the builder fails. The reason is on standard error.
    pub fn build(&self, project: &Path, output: &Path) -> Result<bool, Error> {
        let name = dunce::canonicalize(project).map_err(|source| Error::io("find", project, source))?;
        let mut hash = DefaultHasher::new();
        (SDK, WIT).hash(&mut hash);
        for file in source_files(&name)? {
            (&file, read(&file)?).hash(&mut hash);
        }
        let made_of = format!("{:016x}", hash.finish());
        let note = self.work(&name).join("made-of.txt");
        if output.is_file() && std::fs::read_to_string(&note).is_ok_and(|before| before == made_of) {
            return Ok(false);
        }
        // Use the project's own SDK if it has one, because its tests ran with that.
        let has_sdk = project.join("inquisitor/build.py").is_file();
        let sdk = if has_sdk { name.clone() } else { self.folder.join("sdk") };
        crate::run_builder(self.builder(&name, &sdk).arg("--out").arg(output))?;
        write_if_changed(&note, made_of.as_bytes())?;
        Ok(true)
    }

    /// Prepares a project for the plugin `python`, which runs it without a build. Returns the folder that has `staged.json`.
    ///
    /// # Errors
    /// As for [`Python::build`].
    pub fn stage(&self, project: &Path) -> Result<PathBuf, Error> {
        let project = dunce::canonicalize(project).map_err(|source| Error::io("find", project, source))?;
        crate::run_builder(&mut self.builder(&project, &self.folder.join("sdk")))
            .map(|()| self.work(&project))
    }

    fn work(&self, project: &Path) -> PathBuf {
        self.folder.join("work").join(project.file_name().unwrap_or_default())
    }

    /// It writes no caches beside the sources, and takes no module from the current folder.
    fn builder(&self, project: &Path, sdk: &Path) -> Command {
        let mut command = Command::new(self.program());
        command.args(["-B", "-P", "-m", "inquisitor.build"]).arg(project).env("PYTHONPATH", sdk);
        command.arg("--wit").arg(self.folder.join("wit")).arg("--work").arg(self.work(project));
        command
    }
}

fn read(path: &Path) -> Result<Vec<u8>, Error> {
    std::fs::read(path).map_err(|source| Error::io("read", path, source))
}

/// Run a step of the preparation. If it fails, its output becomes the error.
fn run(command: &mut Command) -> Result<(), Error> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output =
        command.output().map_err(|source| Error::NoPython { message: format!("{program}: {source}") })?;
    if output.status.success() {
        return Ok(());
    }
    let said = [output.stdout, output.stderr].concat();
    Err(Error::NoPython { message: String::from_utf8_lossy(&said).trim().to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sdk_has_the_released_package_for_input() {
        assert_eq!(
            include_str!("../../python/inquisitor/_component/wit/input.wit"),
            include_str!("../../../wit/input-1.0.0/input.wit")
        );
    }

    #[test]
    fn every_file_of_the_plugin_is_in_the_program() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../plugins/python");
        for path in folder.read_dir().unwrap().map(|entry| entry.unwrap().path()) {
            let is_source = path.is_file() && !path.ends_with("README.md");
            assert!(!is_source || PLUGIN.iter().any(|(name, _)| path.ends_with(name)), "{}", path.display());
        }
    }

    #[test]
    fn every_file_of_the_sdk_is_in_the_program() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../python");
        let mut there = Vec::new();
        let mut folders = vec![root.join("inquisitor")];
        while let Some(folder) = folders.pop() {
            for entry in folder.read_dir().unwrap() {
                let path = entry.unwrap().path();
                if path.ends_with("__pycache__") {
                } else if path.is_dir() {
                    folders.push(path);
                } else {
                    there.push(path.strip_prefix(&root).unwrap().to_str().unwrap().replace('\\', "/"));
                }
            }
        }
        there.sort();
        assert_eq!(there, SDK.iter().map(|(name, _)| *name).collect::<Vec<_>>());
    }
}
