//! Turns a component's bytes into a plugin. The runtime inspects the component, compiles it unless compiled
//! code exists, links it, and calls `describe`.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_os::memory::address_space;
use inquisitor_os::process::open_files;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_resources::memory::MemoryPool;
use inquisitor_resources::shares::Shares;
use inquisitor_values::{Failure, TenantName};
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use tokio::sync::{Semaphore, SemaphorePermit};
use wasmtime::Engine;
use wasmtime::component::{Component, Linker};

use crate::aot::{Cache, Key};
use crate::call::{self, CallEnd};
use crate::check::{self, CheckReport};
use crate::config::RuntimeConfig;
use crate::engine::{self, MAX_CORE_INSTANCES, PoolSize};
use crate::error::{LoadError, RuntimeError};
use crate::guest::{self, Guest};
use crate::inspect::{Inspection, inspect};
use crate::loaded::{Caps, Loaded};
use crate::plugin::Plugin;
use crate::request::{Facts, Limits, SessionRequest};
use crate::ticker::Ticker;
use crate::{budget, compile, resident, shipped, wasi, world_v1};

/// The wall time limit for `describe`. A Python component has to start its interpreter within this time.
const DESCRIBE_WALL: Duration = Duration::from_secs(10);
/// The size limit for the result of `describe`, in bytes. It allows for two schemas of 256 KiB and some
/// descriptive text.
const DESCRIBE_BYTES: u64 = 4 << 20;
/// The limit on host calls in `describe`. It is high because interpreters inspect their environment at
/// startup.
const DESCRIBE_HOST_CALLS: u64 = 100_000;

/// The minimum writable memory for the compiler, so that a small host can compile its operator's components.
const LEAST_COMPILER_MEMORY: u64 = 512 << 20;

/// The sandbox that loads and runs plugins. Clones refer to the same sandbox.
#[derive(Clone)]
pub struct Runtime(Arc<Shared>);

struct Shared {
    config: RuntimeConfig,
    engine: Engine,
    pooled: bool,
    size: PoolSize,
    linker: Linker<Guest>,
    ticker: Ticker,
    cache: Cache,
    compilations: Semaphore,
    slots: Arc<Semaphore>,
    /// The memory pool that sessions share, counted in MiB.
    memory: MemoryPool,
    files: Shares,
    loaded: Mutex<LoadedPlugins>,
}

/// The plugins that are loaded in memory. `uses` is a counter that orders the uses of plugins. Each plugin is
/// stored with the counter's value at its last use, which identifies the least recently used plugin.
#[derive(Default)]
struct LoadedPlugins {
    uses: u64,
    plugins: HashMap<[u8; 32], (u64, Plugin)>,
}

/// The current usage of the caches and session slots, for the operator's metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CacheStatus {
    /// Plugins ready in memory.
    pub loaded: usize,
    /// Files of compiled code on disk.
    pub disk_files: u64,
    /// The total size of the compiled code on disk, in bytes.
    pub disk_bytes: u64,
    /// Sessions open now.
    pub open_sessions: u32,
    /// Sessions that may be open at once.
    pub max_sessions: u32,
    /// Whether instances come from a pool.
    pub pooled: bool,
}

impl std::fmt::Debug for Runtime {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Runtime")
            .field("config", &self.0.config)
            .field("size", &self.0.size)
            .finish_non_exhaustive()
    }
}

impl Runtime {
    /// Starts the sandbox. This creates the engine with its instance pool, starts the thread that interrupts
    /// guests, and opens the cache of compiled code.
    ///
    /// # Errors
    /// When the settings do not work on this machine or the cache folder cannot be used.
    pub fn new(mut config: RuntimeConfig) -> Result<Self, RuntimeError> {
        let engine_error = |error: wasmtime::Error| RuntimeError::Engine(format!("{error:#}"));
        let budget = config.memory_budget.unwrap_or_else(budget::detect);
        let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        let cores = u32::try_from(cores).unwrap_or(u32::MAX);
        let size = PoolSize::derive(budget, address_space(), cores, config.max_sessions);
        let memory = budget.saturating_sub(budget::reserve(budget));
        // Cap the memory of one session at the total memory available to all sessions.
        config.max_memory = config.max_memory.min(memory) & !0xffff;
        // The address space keeps its own limit, because it also holds this program's code and the allocator's gaps.
        let compiler = &mut config.compile_limits.data_bytes;
        *compiler = (*compiler).min((memory / 2).max(LEAST_COMPILER_MEMORY));
        let (engine, pooled) = engine::for_running(&config, size).map_err(engine_error)?;
        let ticker = Ticker::start(&engine).map_err(RuntimeError::Thread)?;
        let mut linker = Linker::new(&engine);
        wasi::link(&mut linker).map_err(engine_error)?;
        world_v1::link(&mut linker).map_err(engine_error)?;
        let cache = Cache::open(&config.cache_dir, config.disk_cache_bytes, &engine)?;
        tracing::debug!(budget, sessions = size.sessions, resident = size.resident, pooled, "sandbox ready");
        Ok(Self(Arc::new(Shared {
            compilations: Semaphore::new(config.concurrent_compilations.max(1)),
            slots: Arc::new(Semaphore::new(size.sessions as usize)),
            memory: MemoryPool::new(mebibytes(memory)),
            files: Shares::new(open_files() / 2),
            loaded: Mutex::default(),
            config,
            engine,
            pooled,
            size,
            linker,
            ticker,
            cache,
        })))
    }

    /// Loads a component. This checks it, compiles it in a child process unless its code is cached, links it,
    /// and calls its `describe`. Loading the same bytes again only computes their digest.
    ///
    /// # Errors
    /// When the component cannot be loaded. The error gives the reason.
    pub fn load<'a>(&'a self, component: &'a [u8]) -> BoxFuture<'a, Result<Plugin, LoadError>> {
        Box::pin(self.load_for(None, component))
    }

    async fn load_for(&self, tenant: Option<&TenantName>, component: &[u8]) -> Result<Plugin, LoadError> {
        // Check the size first, to avoid hashing an oversized file. `inspect` returns the appropriate error.
        if component.len() > crate::inspect::MAX_COMPONENT_BYTES {
            return inspect(component).and(Err(LoadError::NotWasm));
        }
        let digest: [u8; 32] = Sha256::digest(component).into();
        if let Some(plugin) = self.0.loaded().get(&digest) {
            return Ok(plugin);
        }
        let found = inspect(component)?;
        let caps = self.0.caps();
        if let Some(problem) = found.problems(caps.memory, caps.table_elements).into_iter().next() {
            return Err(problem);
        }
        let code = self.0.compiled(tenant, component, &digest).await?;
        let plugin = self.0.link(&digest, &found, &code).await?;
        resident::release_component(&code);
        self.0.loaded().put(digest, plugin.clone(), self.0.config.loaded_plugins);
        Ok(plugin)
    }

    /// Returns a report on a component, with every problem and, if it can be loaded, its description.
    pub fn check<'a>(&'a self, component: &'a [u8]) -> BoxFuture<'a, CheckReport> {
        Box::pin(self.check_for(None, component))
    }

    async fn check_for(&self, tenant: Option<&TenantName>, component: &[u8]) -> CheckReport {
        let caps = self.0.caps();
        let digest = hex::encode(Sha256::digest(component));
        match inspect(component) {
            Err(error) => check::report(component.len(), digest, None, &[error], None),
            Ok(found) => {
                let problems = found.problems(caps.memory, caps.table_elements);
                if problems.is_empty() {
                    let (problems, plugin) = match self.load_for(tenant, component).await {
                        Ok(plugin) => (Vec::new(), Some(plugin)),
                        Err(error) => (vec![error], None),
                    };
                    let description = plugin.as_ref().map(|plugin| plugin.description().clone());
                    check::report(component.len(), digest, Some(&found), &problems, description)
                } else {
                    check::report(component.len(), digest, Some(&found), &problems, None)
                }
            }
        }
    }

    /// Like [`Runtime::check`], but compiles the component even if its code is cached. Otherwise a quick
    /// response would reveal to this tenant that another tenant has the component. The compilation's memory
    /// is charged to the tenant.
    pub fn check_anew<'a>(
        &'a self,
        tenant: &'a TenantName,
        component: &'a [u8],
    ) -> BoxFuture<'a, CheckReport> {
        Box::pin(async move {
            let key = self.0.cache.key(&Sha256::digest(component).into());
            if let Ok(Some(_)) = self.0.cached(&key).await {
                // This component has compiled successfully before, so a failure now is the host's fault.
                if let Err(error) = self.0.compile(Some(tenant), component, &key).await {
                    tracing::warn!(%error, "a component that is known could not be compiled again");
                }
            }
            self.check_for(Some(tenant), component).await
        })
    }

    /// Returns the memory pool, in MiB, that sessions, compilations and other large tasks share. It excludes
    /// the host's own reserve. A [`Plugin`] takes nothing from the pool itself. The caller that runs its
    /// sessions must [reserve](crate::reserve) their memory.
    pub fn memory(&self) -> &MemoryPool {
        &self.0.memory
    }

    /// Returns the pool of open files and connections that sessions share, as they share [`Runtime::memory`].
    /// See [`files_at_most`](crate::request::files_at_most).
    pub fn files(&self) -> &Shares {
        &self.0.files
    }

    /// Sessions that may be open at once.
    pub fn max_sessions(&self) -> usize {
        self.0.size.sessions as usize
    }

    /// Whether a component is being compiled now.
    pub fn is_compiling(&self) -> bool {
        self.0.compilations.available_permits() < self.0.config.concurrent_compilations.max(1)
    }

    /// Returns the current usage of the caches and session slots.
    pub fn status(&self) -> CacheStatus {
        let fill = self.0.cache.fill();
        let free = u32::try_from(self.0.slots.available_permits()).unwrap_or(u32::MAX);
        CacheStatus {
            loaded: self.0.loaded().plugins.len(),
            disk_files: fill.files,
            disk_bytes: fill.bytes,
            open_sessions: self.0.size.sessions.saturating_sub(free),
            max_sessions: self.0.size.sessions,
            pooled: self.0.pooled,
        }
    }
}

impl LoadedPlugins {
    fn get(&mut self, digest: &[u8; 32]) -> Option<Plugin> {
        self.uses += 1;
        let (used, plugin) = self.plugins.get_mut(digest)?;
        *used = self.uses;
        Some(plugin.clone())
    }

    fn put(&mut self, digest: [u8; 32], plugin: Plugin, bound: usize) {
        self.uses += 1;
        self.plugins.insert(digest, (self.uses, plugin));
        while self.plugins.len() > bound.max(1) {
            let Some(oldest) =
                self.plugins.iter().min_by_key(|(_, (used, _))| *used).map(|(digest, _)| *digest)
            else {
                return;
            };
            self.plugins.remove(&oldest);
        }
    }
}

fn mebibytes(bytes: u64) -> usize {
    usize::try_from(bytes >> 20).unwrap_or(usize::MAX)
}

impl Shared {
    fn loaded(&self) -> parking_lot::MutexGuard<'_, LoadedPlugins> {
        self.loaded.lock()
    }

    fn caps(&self) -> Caps {
        Caps {
            memory: self.config.max_memory,
            table_elements: self.config.max_table_elements,
            instances: MAX_CORE_INSTANCES,
        }
    }

    /// Returns the compiled code of a component. Tries the code shipped with the host first, then the cache,
    /// and otherwise compiles the component.
    async fn compiled(
        self: &Arc<Self>,
        tenant: Option<&TenantName>,
        component: &[u8],
        digest: &[u8; 32],
    ) -> Result<Component, LoadError> {
        if let Some(folder) = &self.config.shipped_code
            && let Some(code) = shipped::load(folder, &self.engine, digest)
        {
            return Ok(code);
        }
        let key = self.cache.key(digest);
        if let Some(code) = self.cached(&key).await? {
            return Ok(code);
        }
        let _permit = self.turn().await?;
        // Another call may have compiled the same bytes while this one waited for its turn.
        if let Some(code) = self.cached(&key).await? {
            return Ok(code);
        }
        self.compile_now(tenant, component, &key).await?;
        self.cached(&key).await?.ok_or_else(|| LoadError::Io {
            message: "the compiled code could not be read back; the log says why".to_owned(),
        })
    }

    /// Waits for a compilation permit and then compiles the component, even if its code is already cached.
    async fn compile(
        self: &Arc<Self>,
        tenant: Option<&TenantName>,
        component: &[u8],
        key: &Key,
    ) -> Result<(), LoadError> {
        let _permit = self.turn().await?;
        self.compile_now(tenant, component, key).await
    }

    async fn turn(&self) -> Result<SemaphorePermit<'_>, LoadError> {
        let turn = self.compilations.acquire().await;
        turn.map_err(|error| LoadError::io("the runtime is shutting down", error))
    }

    async fn compile_now(
        self: &Arc<Self>,
        tenant: Option<&TenantName>,
        component: &[u8],
        key: &Key,
    ) -> Result<(), LoadError> {
        let share = self.memory.whole() / 2;
        let _memory = self.memory.wait(tenant.map(TenantName::as_str), share).await;
        let config = &self.config;
        let mut limits = config.compile_limits;
        if tenant.is_some() {
            // Limit the memory of a tenant's compilation to the tenant's share of the pool, because some
            // components make the compiler use all the memory it is allowed. The operator's components are
            // exempt because they may need more: compiling the plugin `python` takes 700 MiB.
            limits.data_bytes = limits.data_bytes.min((share as u64) << 20);
        }
        let code = compile::compile(&self.cache, component, &config.compiler, limits).await?;
        // Storing the code hashes tens of megabytes, so do it on a blocking thread.
        let shared = Arc::clone(self);
        let key = key.clone();
        let stored = spawn_blocking(move || shared.cache.store(&key, code)).await;
        let stored = stored.map_err(std::io::Error::other).flatten();
        stored.map_err(|error| LoadError::io("cannot keep the compiled code", error))
    }

    /// Loads compiled code from the cache. This reads and hashes up to tens of megabytes, so it runs on a
    /// blocking thread.
    async fn cached(self: &Arc<Self>, key: &Key) -> Result<Option<Component>, LoadError> {
        let shared = Arc::clone(self);
        let key = key.clone();
        spawn_blocking(move || shared.cache.load(&shared.engine, &key))
            .await
            .map_err(|error| LoadError::io("cannot read compiled code", error))
    }

    async fn link(
        &self,
        digest: &[u8; 32],
        found: &Inspection,
        code: &Component,
    ) -> Result<Plugin, LoadError> {
        let wrong_type = |error: wasmtime::Error| LoadError::WrongType { what: format!("{error:#}") };
        let pre = self.linker.instantiate_pre(code).map_err(wrong_type)?;
        let pre = world_v1::Pre::new(pre).map_err(wrong_type)?;
        let description = self.describe(&pre, found).await?;
        Ok(Plugin(Arc::new(Loaded {
            digest_hex: hex::encode(digest),
            description,
            pre,
            lines: found.lines.clone(),
            engine: self.engine.clone(),
            ticker: self.ticker.clone(),
            slots: Arc::clone(&self.slots),
            caps: self.caps(),
        })))
    }

    /// Calls `describe` with no capabilities and with tight limits.
    async fn describe(
        &self,
        pre: &world_v1::Pre,
        found: &Inspection,
    ) -> Result<crate::description::Description, LoadError> {
        let caps = self.caps();
        let memory = caps.memory.min(self.config.describe_memory);
        let _memory = self.memory.wait(None, mebibytes(memory)).await;
        let request = SessionRequest {
            parameters: serde_json::Map::new(),
            facts: Facts::default(),
            limits: Limits {
                memory,
                table_elements: caps.table_elements,
                instances: caps.instances,
                wall: DESCRIBE_WALL,
                host_calls: DESCRIBE_HOST_CALLS,
                result_bytes: DESCRIBE_BYTES,
                ..Limits::default()
            },
            ..SessionRequest::default()
        };
        let _slot = Arc::clone(&self.slots)
            .acquire_owned()
            .await
            .map_err(|error| LoadError::io("the runtime is shutting down", error))?;
        let mut store = guest::store(&self.engine, Guest::new(request, found.lines.clone()));
        let call = call::begin(&mut store, &self.ticker)
            .map_err(|error| LoadError::io("cannot set the limits of a call", error))?;
        let described =
            call.drive(async { pre.instantiate(&mut store).await?.describe(&mut store, found).await }).await;
        let ended = match described {
            CallEnd::Returned(answer) => return answer.map_err(|message| LoadError::BadMetadata { message }),
            CallEnd::Error(error) => CallEnd::Error(error),
            CallEnd::OutOfTime => CallEnd::OutOfTime,
            CallEnd::Cancelled => CallEnd::Cancelled,
        };
        Err(LoadError::Describe(with_last_words(call::failure(&mut store, ended), &store)))
    }
}

/// If `failure` is a trap, appends the guest's last log line, which is usually the panic message. This is the
/// only place where the log of `describe` is shown.
fn with_last_words(failure: Failure, store: &wasmtime::Store<Guest>) -> Failure {
    match (failure, store.data().logs.take().pop()) {
        (Failure::Trap { message }, Some(line)) => {
            Failure::Trap { message: format!("{message}: {}", line.message) }
        }
        (failure, _) => failure,
    }
}
