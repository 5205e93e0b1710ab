//! Chooses the options of the linker.

use std::env;
use std::path::PathBuf;
use std::process::Command;

/// Stores the relocations as a bitmap, which saves 5 MB.
///
/// A glibc before 2.36 cannot load a program that was linked with this option, and some linkers do not know it.
const PACK_RELOCATIONS: &str = "-Wl,-z,pack-relative-relocs";

/// The stack of the main thread on Linux and macOS, for which the limits on nesting are chosen. Windows would give 1 MiB.
const STACK_BYTES: u32 = 8 << 20;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if variable("CARGO_CFG_TARGET_OS") == "windows" {
        let option = if variable("CARGO_CFG_TARGET_ENV") == "msvc" { "/STACK:" } else { "-Wl,--stack," };
        println!("cargo::rustc-link-arg-bins={option}{STACK_BYTES}");
        return;
    }
    // A program for another platform cannot be tried here.
    let is_native = variable("HOST") == variable("TARGET");
    if is_native && links_and_runs(PACK_RELOCATIONS).unwrap_or(false) {
        println!("cargo::rustc-link-arg-bins={PACK_RELOCATIONS}");
    }
}

/// Tries an option on an empty program, with the linker and the flags of the real build.
fn links_and_runs(option: &str) -> std::io::Result<bool> {
    let folder = PathBuf::from(variable("OUT_DIR"));
    let source = folder.join("probe.rs");
    let program = folder.join("probe");
    std::fs::write(&source, "fn main() {}")?;

    let mut rustc = Command::new(variable("RUSTC"));
    rustc.arg(&source).arg("-o").arg(&program).arg(format!("-Clink-arg={option}"));
    rustc.args(variable("CARGO_ENCODED_RUSTFLAGS").split_terminator('\x1f'));
    if let Ok(linker) = env::var("RUSTC_LINKER") {
        rustc.arg(format!("-Clinker={linker}"));
    }
    Ok(rustc.output()?.status.success() && Command::new(program).output()?.status.success())
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}
