//! The sandbox. It loads one untrusted component, grants its capabilities, limits and meters it, calls it,
//! and records everything that the component could observe.
//!
//! The sandbox does not schedule or retry calls, and checks readings only against the plugin contract. It is
//! independent of manifests, network peers and the ledger. Only this crate uses wasmtime.
//!
//! Where to start reading: [`Runtime::load`] (`runtime.rs`) turns bytes into a [`Plugin`]; [`Plugin::run`]
//! (`plugin.rs`) is one step of an inquiry; [`Session`] (`session.rs`) is an open instrument. They build on
//! these modules:
//!
//! | module | its one job |
//! |---|---|
//! | `inspect` | what a component says of itself before anything is compiled |
//! | `compatibility`, `version` | whether this host can load it |
//! | `compile`, `child` | compiling in a child process with limits: the host's end and the child's |
//! | `shipped` | compiled code that came with the host |
//! | `aot`, `deserialize` | compiled code on disk, and the `unsafe` call that maps it |
//! | `resident` | the `unsafe` call that gives back the pages of unused code |
//! | `engine`, `ticker`, `budget` | wasmtime's settings, the thread that interrupts guests, the machine's memory |
//! | `guest`, `limiter`, `call` | what a session owns, its memory limits, one call from start to outcome |
//! | `footprint` | the host's memory that a session needs in a call, and keeps between calls |
//! | `seat` | giving up the call's share of the host while the guest waits |
//! | `purpose` | telling a plugin that a call is a round or a cleanup |
//! | `kept` | what is kept of an instrument between two steps |
//! | `tape`, `linking` | the answers of the host, recorded or replayed; linking a function through them |
//! | `transcriber` | the traffic of a call, recovered from its replay |
//! | `entropy`, `stack` | the source of secure random bytes; where a guest was when it ended |
//! | `wasi` | all of WASI 0.2, interface by interface: granted, denied, recorded |
//! | `wasi_state` | a session's WASI state, and the checks of its requests and sockets |
//! | `world_v1` | everything that depends on `inquisitor:instrument@1`; another world gets its own module |
//! | `contract` | whether readings and metadata are what the contract allows |

mod aot;
mod budget;
mod call;
mod call_memory;
mod check;
mod child;
mod compatibility;
mod compile;
mod config;
mod contract;
mod description;
mod deserialize;
mod ended;
mod engine;
mod entropy;
mod error;
mod footprint;
mod guest;
mod handles;
mod input;
mod inspect;
mod kept;
pub mod label;
mod limiter;
pub mod lines;
mod linking;
mod loaded;
mod logs;
mod plugin;
mod purpose;
pub mod request;
mod resident;
mod rows_digest;
mod runtime;
mod seat;
mod session;
mod shipped;
mod stack;
mod tape;
mod ticker;
pub mod transcriber;
mod version;
mod wasi;
mod wasi_state;
mod world_v1;

pub use call::CANCEL_GRACE;
pub use call_memory::reserve;
pub use check::{CheckReport, Finding, Severity};
pub use child::{compile_child_if_requested, compile_child_main};
pub use config::{CompileLimits, CompilerCommand, RuntimeConfig};
pub use description::{Calibration, Capability, Description, Lifecycle, Quantity};
pub use entropy::Entropy;
pub use error::{LoadError, RuntimeError, UnknownImport};
pub use footprint::Footprint;
pub use kept::without_checkpoint;
pub use plugin::Plugin;
pub use purpose::Purpose;
pub use runtime::{CacheStatus, Runtime};
pub use seat::Seat;
pub use session::{Session, SessionEnd};
pub use shipped::{CompileError, compile_ahead};
pub use tape::Tape;
