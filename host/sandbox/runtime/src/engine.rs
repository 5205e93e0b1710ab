//! The settings of wasmtime. The settings that affect compiled code are the same in the host and in the
//! compiler's child process. The settings of the instance pool are derived from the available memory.

use inquisitor_os::{SYSTEM, System};
use wasmtime::{
    Config, Enabled, Engine, InstanceAllocationStrategy, PoolingAllocationConfig, RegallocAlgorithm,
    WasmFeatures,
};

use crate::config::RuntimeConfig;

/// The stack size for the guest's own frames, in bytes. Python and JavaScript interpreters overflow
/// wasmtime's default of 512 KiB during ordinary recursion. 1 MiB is enough for all toolchains that were
/// tested.
pub(crate) const GUEST_STACK: usize = 1 << 20;

/// The stack size of the fibre on which a call runs, in bytes. It holds the guest's frames and the host
/// functions that the guest calls. Only address space is reserved, and pages are allocated when they are
/// touched.
const FIBRE_STACK: usize = 2 << 20;

/// The maximum number of core instances in one component. Python components have about a dozen, one for each
/// shared library.
pub(crate) const MAX_CORE_INSTANCES: u32 = 200;
/// The maximum number of linear memories in one component. All known toolchains produce one or two, and
/// adapter modules share these memories.
const MAX_MEMORIES: u32 = 8;
/// The maximum number of tables in one component. A core module normally has at most one table.
const MAX_TABLES: u32 = 64;
/// The maximum size of one core instance's metadata (globals, imports, one entry for each function), in
/// bytes. wasmtime's default of 1 MiB holds about 30,000 functions, and interpreters come close to that.
const MAX_CORE_INSTANCE_BYTES: usize = 4 << 20;
/// The maximum size of a component instance's own metadata, in bytes.
const MAX_COMPONENT_INSTANCE_BYTES: usize = 4 << 20;

/// The host's memory for each slot of the pool. A slot takes only address space until it is used. The sessions that stay
/// open may keep about a third of the host's memory, and that of a Rust plugin takes about 200 KiB.
const BYTES_PER_SESSION: u64 = 1 << 20;
/// The maximum number of slots in the instance pool. Each slot holds one session, which takes about ten of the 65,530
/// mappings that Linux allows a process by default.
const MOST_SESSIONS: u64 = 4_000;
/// The address space for each slot. A slot reserves about 10 GiB, and the rest is left to the host.
const ADDRESSES_PER_SESSION: u64 = 12 << 30;
/// The minimum number of slots, so that a small container still runs steps concurrently.
const FEWEST_SESSIONS: u64 = 16;

/// Unused slots may together keep `1 / RESIDENT_SHARE` of the memory budget resident.
const RESIDENT_SHARE: u64 = 16;
/// The maximum number of bytes of a linear memory that stay resident in a free slot. In measurements, 2 MiB
/// was faster than 0 or 256 KiB, because a new instance finds its pages already mapped and causes no page
/// faults.
const MOST_RESIDENT: u64 = 2 << 20;

/// The size of the pool of instances.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PoolSize {
    /// The maximum number of sessions that are open at once.
    pub(crate) sessions: u32,
    /// The number of unused slots that keep their memory pages resident.
    pub(crate) warm: u32,
    /// The bytes that each warm slot keeps resident.
    pub(crate) resident: usize,
}

impl PoolSize {
    /// Derives the pool size from the bytes of memory that the host may use, the bytes of its address space, its
    /// cores, and the number of sessions that the operator `asked` for.
    pub(crate) fn derive(budget: u64, address_space: u64, cores: u32, asked: Option<u32>) -> Self {
        let derived = (budget / BYTES_PER_SESSION).clamp(FEWEST_SESSIONS, MOST_SESSIONS);
        let most = (address_space / ADDRESSES_PER_SESSION).clamp(FEWEST_SESSIONS, MOST_SESSIONS);
        let sessions = asked.map_or(derived, u64::from).clamp(1, most);
        // Warm slots are unused slots that keep their memory resident. There is no benefit in having more of
        // them than calls that can run at once.
        let warm = (u64::from(cores) * 4).clamp(1, sessions);
        let resident = (budget / RESIDENT_SHARE / warm).min(MOST_RESIDENT);
        // Round down to whole wasm pages. With a tiny budget, nothing stays resident.
        let resident = resident & !0xffff;
        #[allow(clippy::cast_possible_truncation)]
        Self { sessions: sessions as u32, warm: warm as u32, resident: resident as usize }
    }
}

/// Returns the settings that affect the generated code. The compiler process and the host must use the same
/// settings, and wasmtime checks this when it loads the code.
pub(crate) fn code_settings() -> Config {
    let mut config = Config::new();
    // Disable the features that toolchains do not emit by default, so that a malicious component can reach
    // less of the compiler. Tail calls stay enabled because QuickJS needs them. Multiple memories stay
    // enabled because the parts of a composed component need them to call each other. Exceptions stay enabled
    // for C++ and `setjmp`.
    for feature in [
        WasmFeatures::GC,
        WasmFeatures::THREADS,
        WasmFeatures::MEMORY64,
        WasmFeatures::RELAXED_SIMD,
        WasmFeatures::CUSTOM_PAGE_SIZES,
        WasmFeatures::WIDE_ARITHMETIC,
        WasmFeatures::STACK_SWITCHING,
    ] {
        config.wasm_features(feature, false);
    }
    config.wasm_component_model(true);
    // Disable wasmtime's support for concurrent tasks, which doubles the cost of a warm call. The plugin
    // contract is synchronous, and async host functions need only fibres, so nothing depends on that support.
    config.concurrency_support(false);
    config.epoch_interruption(true);
    // Fuel counting is compiled into the code, so it cannot be switched per call and is always on. It has no
    // measurable cost. A call without a fuel limit gets unlimited fuel.
    config.consume_fuel(true);
    // Give a NaN the same bits on every machine, so that a replay produces identical results.
    config.cranelift_nan_canonicalization(true);
    // Use the backtracking register allocator. The alternative compiles faster but produces slower code, and
    // a component is compiled only once.
    config.cranelift_regalloc_algorithm(RegallocAlgorithm::Backtracking);
    config.max_wasm_stack(GUEST_STACK);
    config.async_stack_size(FIBRE_STACK);
    config
}

/// Creates the engine for the compiler process. It never runs a component, so it reserves no instance pool.
pub(crate) fn for_compiling() -> wasmtime::Result<Engine> {
    let mut config = code_settings();
    config.allocation_strategy(InstanceAllocationStrategy::OnDemand);
    Engine::new(&config)
}

/// Like `for_compiling`, but the code runs on every processor of this architecture, not only on processors
/// like this one.
pub(crate) fn for_any_processor() -> wasmtime::Result<Engine> {
    let mut config = code_settings();
    config.allocation_strategy(InstanceAllocationStrategy::OnDemand);
    config.target(&SYSTEM.target_triple())?;
    Engine::new(&config)
}

/// Creates the engine that runs components. Also returns whether the engine uses the pooling allocator.
pub(crate) fn for_running(settings: &RuntimeConfig, size: PoolSize) -> wasmtime::Result<(Engine, bool)> {
    // wasmtime has tuned the pool only for Linux, where reserved memory costs nothing.
    if settings.pooling && SYSTEM == System::Linux {
        let mut config = code_settings();
        config.allocation_strategy(InstanceAllocationStrategy::Pooling(pool(settings, size)));
        match Engine::new(&config) {
            Ok(engine) => return Ok((engine, true)),
            Err(error) => {
                tracing::warn!(%error, "no address space for a pool of instances, memory is taken on demand");
            }
        }
    }
    let mut config = code_settings();
    config.allocation_strategy(InstanceAllocationStrategy::OnDemand);
    Ok((Engine::new(&config)?, false))
}

fn pool(settings: &RuntimeConfig, size: PoolSize) -> PoolingAllocationConfig {
    let mut pool = PoolingAllocationConfig::new();
    // Each session needs one component instance and one fibre. `Runtime` never opens more than this number of
    // sessions at once, so a further session waits for a slot instead of being rejected by the pool.
    pool.total_component_instances(size.sessions);
    pool.total_stacks(size.sessions);
    // A session that throws exceptions has a heap for them, which counts as one of its memories.
    pool.total_gc_heaps(size.sessions);
    // Core instances reserve no memory, so allow enough of them for every session to reach its limit.
    pool.total_core_instances(size.sessions.saturating_mul(MAX_CORE_INSTANCES));
    // Memories and tables reserve address space, so the pool has only two memories and eight tables per
    // session on average. If the pool runs out, the call fails with a host error and may be retried.
    pool.total_memories(size.sessions.saturating_mul(2));
    pool.total_tables(size.sessions.saturating_mul(8));
    pool.max_core_instances_per_component(MAX_CORE_INSTANCES);
    pool.max_memories_per_component(MAX_MEMORIES);
    pool.max_tables_per_component(MAX_TABLES);
    pool.max_memories_per_module(1);
    pool.max_tables_per_module(16);
    pool.max_core_instance_size(MAX_CORE_INSTANCE_BYTES);
    pool.max_component_instance_size(MAX_COMPONENT_INSTANCE_BYTES);
    // The hard cap on a slot's size. The limits of a session are checked separately at each growth.
    pool.max_memory_size(usize::try_from(settings.max_memory).unwrap_or(usize::MAX));
    pool.table_elements(usize::try_from(settings.max_table_elements).unwrap_or(usize::MAX));
    pool.max_unused_warm_slots(size.warm);
    // A kernel that cannot find the written pages would make all kept pages resident, in every session that gets the slot.
    if PoolingAllocationConfig::is_pagemap_scan_available() {
        pool.linear_memory_keep_resident(size.resident);
    }
    // Keep the first 64 KiB of each table resident. That is about 8,000 elements, which is more than most
    // components have.
    pool.table_keep_resident(64 << 10);
    // When a slot is reused, reset only the pages that the previous guest wrote to. On Linux 6.7 and later,
    // one system call finds these pages.
    pool.pagemap_scan(Enabled::Auto);
    pool
}

#[cfg(test)]
mod tests {
    use super::*;

    const X86_64: u64 = 1 << 47;

    #[test]
    fn slots_fit_the_address_space_of_a_raspberry_pi() {
        assert_eq!(PoolSize::derive(8 << 30, 1 << 39, 4, None).sessions, 42);
    }

    #[test]
    fn slots_follow_the_memory() {
        assert_eq!(
            PoolSize::derive(512 << 20, X86_64, 2, None),
            PoolSize { sessions: 512, warm: 8, resident: 2 << 20 }
        );
        assert_eq!(
            PoolSize::derive(2 << 30, X86_64, 2, None),
            PoolSize { sessions: 2048, warm: 8, resident: 2 << 20 }
        );
        assert_eq!(PoolSize::derive(1 << 40, X86_64, 64, None).sessions, 4_000);
        // 64 MiB on 16 cores: 4 MiB may stay resident, shared by 64 slots.
        assert_eq!(
            PoolSize::derive(64 << 20, X86_64, 16, None),
            PoolSize { sessions: 64, warm: 64, resident: 64 << 10 }
        );
        assert_eq!(PoolSize::derive(24 << 30, X86_64, 2, Some(3)).sessions, 3);
        assert_eq!(PoolSize::derive(0, X86_64, 1, Some(0)), PoolSize { sessions: 1, warm: 1, resident: 0 });
    }

    #[test]
    fn the_child_compiles_what_the_host_loads() {
        fn digest(engine: &Engine) -> [u8; 32] {
            crate::aot::settings_digest(engine)
        }
        let settings = RuntimeConfig::new("unused");
        let (host, pooled) = for_running(&settings, PoolSize::derive(1 << 30, X86_64, 2, None)).unwrap();
        assert!(pooled);
        assert_eq!(digest(&host), digest(&for_compiling().unwrap()));
    }
}
