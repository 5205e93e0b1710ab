//! The child process that compiles a component. Compiling in a separate process means that a hostile
//! component can harm only that process. The child sets its own limits before it reads the component. It then
//! compiles, writes the result and exits. Its settings are environment variables, so that any program, even a
//! test program, can serve as the child.

use std::fs;
use std::process::ExitCode;

use inquisitor_os::child::Limits;
use wasmparser::{Validator, WasmFeatures};

use crate::engine;

/// The environment variable with the path of the component.
pub(crate) const INPUT: &str = "INQUISITOR_COMPILE_INPUT";
/// The environment variable with the path to which the child writes the compiled code.
pub(crate) const OUTPUT: &str = "INQUISITOR_COMPILE_OUTPUT";
/// The environment variable with the child's CPU time limit, in seconds.
pub(crate) const CPU_SECONDS: &str = "INQUISITOR_COMPILE_CPU_SECONDS";
/// The environment variable with the child's address space limit, in bytes.
pub(crate) const MEMORY_BYTES: &str = "INQUISITOR_COMPILE_MEMORY_BYTES";

/// The environment variable with the child's limit on writable memory, in bytes.
pub(crate) const DATA_BYTES: &str = "INQUISITOR_COMPILE_DATA_BYTES";

/// Exit code: the compiler refused the component. The reason is on the standard error output.
pub(crate) const REFUSED: u8 = 65;
/// Exit code: the compiler ran out of memory, but was still able to report that.
pub(crate) const NO_MEMORY: u8 = 66;
/// Exit code: the child could not compile because it could not read its settings, apply its limits or access
/// its files.
pub(crate) const BROKEN: u8 = 67;

/// Exit code: the component is valid, but uses features that are switched off. Their names are on the standard error output.
pub(crate) const NEEDS_FEATURES: u8 = 68;

/// The child's limit on open files. It covers the three standard streams, the component, the output file, and
/// files that the system library opens.
const OPEN_FILES: u64 = 32;

/// If this process was started as the compiler's child process, compiles the component and exits. Otherwise
/// does nothing.
///
/// This is for test programs, which have no subcommands. Call it from a dedicated test, and pass that test's
/// name as the argument of the compiler command.
pub fn compile_child_if_requested() {
    if std::env::var_os(OUTPUT).is_some() {
        std::process::exit(i32::from(compile_and_tell()));
    }
}

/// Compiles one component as a child process. This implements the hidden subcommand `__compile`. The program
/// must exit with the returned code at once.
pub fn compile_child_main() -> ExitCode {
    ExitCode::from(compile_and_tell())
}

/// Compiles and returns the exit code. If the code is not zero, the reason is written to standard error for
/// the parent.
fn compile_and_tell() -> u8 {
    match compile() {
        Ok(()) => 0,
        Err((code, message)) => {
            use std::io::Write;
            let _ = writeln!(std::io::stderr(), "{message}");
            code
        }
    }
}

fn compile() -> Result<(), (u8, String)> {
    let variable = |name: &str| std::env::var(name).map_err(|_| (BROKEN, format!("{name} is not set")));
    let number = |name: &str| {
        let text = variable(name)?;
        text.parse::<u64>().map_err(|error| (BROKEN, format!("{name} is not a number: {error}")))
    };
    let (input, output) = (variable(INPUT)?, variable(OUTPUT)?);
    let limits = Limits {
        cpu_seconds: number(CPU_SECONDS)?,
        address_bytes: number(MEMORY_BYTES)?,
        writable_bytes: number(DATA_BYTES)?,
        open_files: OPEN_FILES,
        file_bytes: None,
    };
    limits.apply().map_err(|error| (BROKEN, format!("cannot set limits: {error}")))?;
    let component =
        fs::read(&input).map_err(|error| (BROKEN, format!("cannot read the component: {error}")))?;
    let engine =
        engine::for_compiling().map_err(|error| (BROKEN, format!("cannot start the compiler: {error}")))?;
    let code = engine.precompile_component(&component).map_err(|error| {
        let message = format!("{error:#}");
        let memory = error.is::<wasmtime::OutOfMemory>() || message.contains("Cannot allocate memory");
        if memory {
            return (NO_MEMORY, message);
        }
        match missing_features(&component, engine.get_wasm_features()) {
            none if none.is_empty() => (REFUSED, message),
            names => (NEEDS_FEATURES, names.join(" ")),
        }
    })?;
    fs::write(&output, code).map_err(|error| (BROKEN, format!("cannot write the compiled code: {error}")))
}

/// Returns the names of the features that are not `enabled`, and without which a valid component is invalid.
fn missing_features(component: &[u8], enabled: WasmFeatures) -> Vec<String> {
    let is_valid = |features| Validator::new_with_features(features).validate_all(component).is_ok();
    let mut needed = WasmFeatures::all();
    if is_valid(enabled) || !is_valid(needed) {
        return Vec::new();
    }
    let mut names = Vec::new();
    for (name, feature) in WasmFeatures::all().difference(enabled).iter_names() {
        if is_valid(needed - feature) {
            needed -= feature;
        } else {
            names.push(name.to_ascii_lowercase().replace('_', "-"));
        }
    }
    names
}
