//! The runtime settings that an operator can configure.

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
    /// The folder of precompiled code that was shipped with the host, if there is one. It is used only if
    /// root is the only user who can write to it.
    pub shipped_code: Option<PathBuf>,
    /// Bytes of memory that the whole host may use. `None` takes the limit of the container (cgroup), else the
    /// machine's memory.
    pub memory_budget: Option<u64>,
    /// The program that compiles in a child process.
    pub compiler: CompilerCommand,
    /// Limits of one compilation.
    pub compile_limits: CompileLimits,
    /// The maximum number of concurrent compilations. A limit of 1 leaves the other cores free for running
    /// steps.
    pub concurrent_compilations: usize,
    /// The maximum size of the compiled code on disk, in bytes. The least recently used files are evicted
    /// first.
    pub disk_cache_bytes: u64,
    /// The maximum number of plugins that stay loaded in memory. The least recently used plugin is evicted
    /// first.
    pub loaded_plugins: usize,
    /// The maximum linear memory of a component during its `describe` call, in bytes.
    pub describe_memory: u64,
    /// The maximum linear memory of one session in bytes, even if the session's request asks for more. Must
    /// be a multiple of 64 KiB.
    pub max_memory: u64,
    /// The maximum number of table elements of one session, even if the session's request asks for more.
    pub max_table_elements: u64,
    /// The maximum number of open sessions. Further sessions wait. `None` derives the number from the memory
    /// budget.
    pub max_sessions: Option<u32>,
    /// Whether instances come from a pool of preallocated slots. If there is too little address space for the
    /// pool (see `ulimit -v`), each instance is allocated on demand instead.
    pub pooling: bool,
}

impl RuntimeConfig {
    /// Returns the default settings. Compiled code is stored in `cache_dir`, and the running program acts as
    /// the compiler.
    pub fn new(cache_dir: impl Into<PathBuf>) -> Self {
        Self {
            cache_dir: cache_dir.into(),
            shipped_code: None,
            memory_budget: None,
            compiler: CompilerCommand::this_program(),
            compile_limits: CompileLimits::default(),
            concurrent_compilations: 1,
            // Enough for about thirty Python components, or thousands written in Rust.
            disk_cache_bytes: 1 << 30,
            loaded_plugins: 64,
            // A Python interpreter needs about 40 MiB.
            describe_memory: 64 << 20,
            max_memory: 1 << 30,
            max_table_elements: 1_000_000,
            max_sessions: None,
            pooling: true,
        }
    }
}

/// The command that starts the compiler process. The program must call
/// [`compile_child_main`](crate::compile_child_main) and exit with the code that this function returns. All
/// other input is passed in environment variables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompilerCommand {
    /// Path of the program; `None` is the running program itself.
    pub program: Option<PathBuf>,
    /// The program's arguments.
    pub arguments: Vec<OsString>,
}

impl CompilerCommand {
    /// The running program with the hidden subcommand `__compile`.
    pub fn this_program() -> Self {
        Self { program: None, arguments: vec!["__compile".into()] }
    }
}

/// The resource limits of one compilation. They are needed because an uploaded component may be crafted to
/// attack the compiler.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CompileLimits {
    /// Seconds of CPU time, all threads together.
    pub cpu_seconds: u64,
    /// The limit on address space, in bytes.
    pub memory_bytes: u64,
    /// The limit on writable memory, in bytes. The runtime caps it at half of the memory that is available for
    /// calls into plugins, but does not lower it below 512 MiB. While a tenant's upload is compiled, this amount
    /// is charged to the tenant.
    pub data_bytes: u64,
    /// Time until the child is killed.
    pub wall: Duration,
    /// The number of cores that the compiler leaves unused, so that the host can keep serving requests.
    pub spare_cores: usize,
}

impl Default for CompileLimits {
    fn default() -> Self {
        // Compiling a small Python component takes 6 to 13 seconds of CPU time. The wall time
        // limit is long because the child runs at low priority. On a busy machine, its wall time was ten
        // times its CPU time.
        Self {
            cpu_seconds: 90,
            memory_bytes: 2 << 30,
            data_bytes: 2 << 30,
            wall: Duration::from_secs(600),
            spare_cores: 1,
        }
    }
}
