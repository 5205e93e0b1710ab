//! A sandbox for tests.

use std::path::Path;

use inquisitor_runtime::{CompilerCommand, Runtime, RuntimeConfig, compile_child_if_requested};

/// The compiling child, when the test program is started as one.
#[test]
fn compile_child() {
    compile_child_if_requested();
}

pub(crate) fn runtime(cache: &Path) -> Runtime {
    let mut config = RuntimeConfig::new(cache);
    let arguments = ["testing::compile_child", "--exact", "--nocapture", "--test-threads=1"];
    config.compiler = CompilerCommand { program: None, arguments: arguments.map(Into::into).into() };
    Runtime::new(config).unwrap()
}
