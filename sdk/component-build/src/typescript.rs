//! Instruments in TypeScript. The SDK in the project does the building, with the project's own packages.

use std::path::Path;
use std::process::Command;

use crate::{Error, programs, python, run_builder};

const OWN: &[(&str, &str)] = files!("../../typescript/":
    "inquisitor/build.mjs"
    "inquisitor/connection.ts"
    "inquisitor/errors.ts"
    "inquisitor/host.ts"
    "inquisitor/http.ts"
    "inquisitor/index.ts"
    "inquisitor/instrument.ts"
    "inquisitor/listener.ts"
    "inquisitor/sandbox/contract.ts"
    "inquisitor/sandbox/encoding.ts"
    "inquisitor/sandbox/imports.d.ts"
    "inquisitor/sandbox/network.ts"
    "inquisitor/sandbox/stack.ts"
    "inquisitor/testing.ts"
    "inquisitor/udp.ts"
    "inquisitor/values.ts"
    "inquisitor/vendor.ts"
    "inquisitor/wit/deps/clocks.wit"
    "inquisitor/wit/deps/random.wit"
    "inquisitor/wit/deps/sockets.wit"
    "inquisitor/wit/world.wit"
);

/// The SDK's files, with the contract and the parts of WASI that it shares with the SDK for Python.
pub fn sdk() -> Vec<(String, &'static str)> {
    let parts =
        [("", OWN), ("inquisitor/wit/deps/", python::WASI), ("inquisitor/wit/deps/instrument/", python::WIT)];
    parts
        .into_iter()
        .flat_map(|(folder, files)| files.iter().map(move |(name, text)| (format!("{folder}{name}"), *text)))
        .collect()
}

/// Builds the project in a folder. It runs `npm install` if nobody has.
///
/// # Errors
/// If Node.js or the SDK is missing, or the builder fails. Its reason is on standard error.
pub fn build(project: &Path, output: &Path) -> Result<(), Error> {
    let builder = project.join("inquisitor/build.mjs");
    let builder =
        dunce::canonicalize(&builder).map_err(|source| Error::io("find the SDK at", &builder, source))?;
    let output = std::path::absolute(output).map_err(|source| Error::io("find", output, source))?;
    let command = |name: &str| programs::on_path(&[name]).map(Command::new).ok_or(Error::NoNode);
    if !project.join("node_modules/componentize-qjs").is_dir() {
        run_builder(command("npm")?.current_dir(project).args(["install", "--no-audit", "--no-fund"]))?;
    }
    run_builder(command("node")?.current_dir(project).arg(builder).arg(output))
}
