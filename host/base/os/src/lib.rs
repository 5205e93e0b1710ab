//! Everything that differs between Linux, macOS and Windows. No other crate of the host uses an interface of one
//! system, and `cargo xtask test` checks that.
//!
//! Each module has one subject. A folder's `mod.rs` has the interface, and its `unix.rs` and `windows.rs` implement it.
//! This crate knows nothing about inquiries or plugins. Start with [`System`].

pub mod child;
pub mod disk;
pub mod file;
pub mod memory;
pub mod path;
pub mod private;
pub mod process;
pub mod serial;
pub mod service;
pub mod signals;
mod system;
pub mod text;
pub mod user;
#[cfg(windows)]
mod win32;
mod windows_names;

pub use self::system::{SYSTEM, System, machine_name};
