//! What an operator may set.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

/// Settings of a [`Runtime`](crate::Runtime). [`RuntimeConfig::new`] gives defaults that suit a server; every field may be
/// changed before the runtime is made.
#[derive(Debug, Clone)]
pub struct RuntimeConfig {
    /// The folder for compiled code. It is created if absent, and its mode is set to 0700. A folder that
    /// belongs to another user is refused.
    pub cache_dir: PathBuf,
    /// Folder of compiled code that came with the host, if there is one. Used only if nobody but root can write to it.
    pub shipped_code: Option<PathBuf>,
    /// Bytes of memory that the whole host may use. `None` takes the limit of the container (cgroup), else the
    /// machine's memory.
    pub memory_budget: Option<u64>,
    /// The program that compiles in a child process.
    pub compiler: CompilerCommand,
    /// Limits of one compilation.
    pub compile_limits: CompileLimits,
    /// The maximum number of concurrent compilations. With one, the other cores stay free for running steps.
    pub concurrent_compilations: usize,
    /// Bytes that compiled code may take on disk; the least recently used goes first.
    pub disk_cache_bytes: u64,
    /// Plugins kept ready in memory; the least recently used goes first.
    pub loaded_plugins: usize,
    /// Bytes of linear memory that a component may take for `describe`.
    pub describe_memory: u64,
    /// Largest linear memory of one session in bytes, whatever the request says. A multiple of 64 KiB.
    pub max_memory: u64,
    /// Most table elements of one session, whatever the request says.
    pub max_table_elements: u64,
    /// The maximum number of open sessions. Further sessions wait. `None` derives the number from the memory
    /// budget.
    pub max_sessions: Option<u32>,
    /// Whether instances come from a pool of preallocated slots. If there is too little address space for it (`ulimit
    /// -v`), memory is taken on demand instead.
    pub pooling: bool,
}

impl RuntimeConfig {
    /// Defaults, with compiled code in `cache_dir` and this very program as the compiler.
    pub fn new(cache_dir: impl Into<PathBuf>) -> Self {
        Self {
            cache_dir: cache_dir.into(),
            shipped_code: None,
            memory_budget: None,
            compiler: CompilerCommand::this_program(),
            compile_limits: CompileLimits::default(),
            concurrent_compilations: 1,
            // Enough for about thirty Python components of 34 MB, or thousands written in Rust.
            disk_cache_bytes: 1 << 30,
            loaded_plugins: 64,
            // Interpreters of Python take some 40 MiB.
            describe_memory: 64 << 20,
            max_memory: 1 << 30,
            max_table_elements: 1_000_000,
            max_sessions: None,
            pooling: true,
        }
    }
}

/// A program with its arguments. It must call [`compile_child_main`](crate::compile_child_main) and end with its exit
/// code; everything else reaches it through its environment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompilerCommand {
    /// Path of the program; `None` is the running program itself.
    pub program: Option<PathBuf>,
    /// Its arguments.
    pub arguments: Vec<OsString>,
}

impl CompilerCommand {
    /// The running program with the hidden subcommand `__compile`.
    pub fn this_program() -> Self {
        Self { program: None, arguments: vec!["__compile".into()] }
    }
}

/// Limits of one compilation: an uploaded component may attack the compiler too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CompileLimits {
    /// Seconds of CPU time, all threads together.
    pub cpu_seconds: u64,
    /// The limit on address space, in bytes. It is lowered to half of the memory that calls may use, but not
    /// below 512 MiB.
    pub memory_bytes: u64,
    /// The limit on writable memory, in bytes. Compiling a tenant's upload is charged as this amount of
    /// memory.
    pub data_bytes: u64,
    /// Time until the child is killed.
    pub wall: Duration,
    /// Cores that the compiler leaves to others, so that the machine keeps serving.
    pub spare_cores: usize,
}

impl Default for CompileLimits {
    fn default() -> Self {
        // A Python component of 18 MB takes 6 to 13 seconds of CPU and 360 MiB. The wall time is long, because the child yields
        // to everything else: on a busy machine it took ten times its CPU time.
        Self {
            cpu_seconds: 90,
            memory_bytes: 2 << 30,
            data_bytes: 2 << 30,
            wall: Duration::from_secs(600),
            spare_cores: 1,
        }
    }
}
