//! Chooses the options of the linker.

use std::env;

/// The stack of the main thread on Linux and macOS, for which the limits on nesting are chosen. Windows would give 1 MiB.
const STACK_BYTES: u32 = 8 << 20;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if variable("CARGO_CFG_TARGET_OS") == "windows" {
        let option = if variable("CARGO_CFG_TARGET_ENV") == "msvc" { "/STACK:" } else { "-Wl,--stack," };
        println!("cargo::rustc-link-arg-bins={option}{STACK_BYTES}");
    }
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}
