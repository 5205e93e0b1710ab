//! The host's side of compiling. It starts the child, waits for it up to the time limit, and reports why it
//! ended.

use std::process::{ExitStatus, Stdio};

use inquisitor_os::child::{Resource, exhausted};
use tempfile::NamedTempFile;
use tokio::io::AsyncReadExt;

use crate::aot::Cache;
use crate::child;
use crate::config::{CompileLimits, CompilerCommand};
use crate::error::LoadError;

/// The maximum number of bytes to read from the child's standard error output.
const MAX_MESSAGE: u64 = 16 << 10;

/// The maximum number of compiler threads in the child, so that it shares the machine with running steps.
const MAX_THREADS: usize = 4;

/// Compiles a component. Returns a temporary file in the cache folder that contains the compiled code.
///
/// # Errors
/// When a limit was reached, the compiler refused the component, or a file or process could not be made.
pub(crate) async fn compile(
    cache: &Cache,
    component: &[u8],
    command: &CompilerCommand,
    limits: CompileLimits,
) -> Result<NamedTempFile, LoadError> {
    let (input, output) = match (cache.temporary(), cache.temporary()) {
        (Ok(input), Ok(output)) => (input, output),
        (Err(error), _) | (_, Err(error)) => {
            return Err(LoadError::io("cannot write to the folder for compiled code", error));
        }
    };
    tokio::fs::write(input.path(), component)
        .await
        .map_err(|error| LoadError::io("cannot write the component for the compiler", error))?;

    let program = match &command.program {
        Some(program) => program.clone(),
        None => std::env::current_exe().map_err(|error| {
            LoadError::io("cannot find the running program, which is the compiler too", error)
        })?,
    };
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let threads = cores.saturating_sub(limits.spare_cores).clamp(1, MAX_THREADS);
    let mut child = inquisitor_os::child::command(&program)
        .args(&command.arguments)
        .env(child::INPUT, input.path())
        .env(child::OUTPUT, output.path())
        .env(child::CPU_SECONDS, limits.cpu_seconds.to_string())
        .env(child::MEMORY_BYTES, limits.memory_bytes.to_string())
        .env(child::DATA_BYTES, limits.data_bytes.to_string())
        .env("RAYON_NUM_THREADS", threads.to_string())
        .current_dir("/")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| LoadError::io(&format!("cannot start the compiler {}", program.display()), error))?;

    let mut said = Vec::new();
    let stderr = child.stderr.take();
    let ended = tokio::time::timeout(limits.wall, async {
        if let Some(stderr) = stderr {
            // Read up to the limit, then close the pipe. If the child writes more, it gets an error instead
            // of blocking.
            let mut bounded = stderr.take(MAX_MESSAGE);
            let _ = bounded.read_to_end(&mut said).await;
        }
        child.wait().await
    })
    .await;
    let status = match ended {
        Err(_) => {
            let _ = child.kill().await;
            return Err(LoadError::CompileTime { limit: format!("{} s of time", limits.wall.as_secs()) });
        }
        Ok(Err(error)) => return Err(LoadError::io("cannot wait for the compiler", error)),
        Ok(Ok(status)) => status,
    };
    outcome(status, &String::from_utf8_lossy(&said), limits)?;
    let size = output.as_file().metadata().map_or(0, |about| about.len());
    if size == 0 {
        return Err(LoadError::Io {
            message: format!(
                "the compiler {} ended without a result; does it know the command?",
                program.display()
            ),
        });
    }
    Ok(output)
}

/// Converts the child's exit status and its error output (`said`) into a result.
fn outcome(status: ExitStatus, said: &str, limits: CompileLimits) -> Result<(), LoadError> {
    if status.success() {
        return Ok(());
    }
    let said = said.trim();
    let message = if said.is_empty() { status.to_string() } else { said.to_owned() };
    let memory = LoadError::CompileMemory { limit: limits.memory_bytes.min(limits.data_bytes) };
    Err(match (status.code(), exhausted(status, said)) {
        (Some(code), _) if code == i32::from(child::REFUSED) => refused(message),
        (Some(code), _) if code == i32::from(child::NEEDS_FEATURES) => {
            LoadError::DisabledFeatures { names: said.split(' ').map(str::to_owned).collect() }
        }
        (Some(code), _) if code == i32::from(child::NO_MEMORY) => memory,
        (_, Some(Resource::Time)) => {
            LoadError::CompileTime { limit: format!("{} s of CPU time", limits.cpu_seconds) }
        }
        (_, Some(Resource::Memory)) => memory,
        (_, Some(Resource::Stack)) => LoadError::CompileFailed {
            message: "the component is nested too deeply for the compiler".to_owned(),
        },
        _ => LoadError::CompileFailed { message },
    })
}

/// Converts the compiler's rejection into an error. It distinguishes a malformed component from a valid
/// component that the compiler does not accept.
fn refused(message: String) -> LoadError {
    // Only the validator's messages include an offset. Any other message means that the component passed
    // validation.
    if message.contains("at offset ") {
        LoadError::Malformed { message }
    } else {
        LoadError::CompileFailed { message }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt as _;

    use super::*;

    const LIMITS: CompileLimits = CompileLimits {
        cpu_seconds: 7,
        spare_cores: 1,
        memory_bytes: 1000,
        data_bytes: 2000,
        wall: std::time::Duration::from_secs(9),
    };

    #[test]
    fn each_end_has_its_name() {
        let signal = ExitStatus::from_raw;
        let code = |code: u8| ExitStatus::from_raw(i32::from(code) << 8);
        assert_eq!(outcome(code(0), "", LIMITS), Ok(()));
        assert_eq!(
            outcome(signal(24), "", LIMITS),
            Err(LoadError::CompileTime { limit: "7 s of CPU time".to_owned() })
        );
        assert_eq!(outcome(signal(9), "", LIMITS), Err(LoadError::CompileMemory { limit: 1000 }));
        assert_eq!(
            outcome(signal(6), "memory allocation of 123 bytes failed", LIMITS),
            Err(LoadError::CompileMemory { limit: 1000 })
        );
        assert_eq!(
            outcome(code(child::NO_MEMORY), "x", LIMITS),
            Err(LoadError::CompileMemory { limit: 1000 })
        );
        assert!(matches!(
            outcome(code(child::REFUSED), "unknown type (at offset 0x1f)", LIMITS),
            Err(LoadError::Malformed { .. })
        ));
        assert!(matches!(
            outcome(code(child::REFUSED), "function too large", LIMITS),
            Err(LoadError::CompileFailed { .. })
        ));
        assert!(
            matches!(outcome(code(1), "boom", LIMITS), Err(LoadError::CompileFailed { message }) if message == "boom")
        );
    }
}
