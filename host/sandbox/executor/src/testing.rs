//! A sandbox for tests. The engine's tests include this file too, because each test program needs its own
//! `compile_child`.

use std::path::Path;

use inquisitor_runtime::{CompilerCommand, Runtime, RuntimeConfig, compile_child_if_requested};

/// The entry point of the child process that compiles components, when the test program is started as that
/// child.
#[test]
fn compile_child() {
    compile_child_if_requested();
}

pub(crate) fn runtime(cache: &Path) -> Runtime {
    let mut config = RuntimeConfig::new(cache);
    // The test harness names a test by its module path without the crate, so strip the crate name.
    let (_, test) = concat!(module_path!(), "::compile_child").split_once("::").unwrap();
    let arguments = [test, "--exact", "--nocapture", "--test-threads=1"];
    config.compiler = CompilerCommand { program: None, arguments: arguments.map(Into::into).into() };
    Runtime::new(config).unwrap()
}
