//! The only module that loads bytes from disk as executable machine code.

#![allow(unsafe_code)]

use std::path::Path;

use inquisitor_os::{SYSTEM, System};
use wasmtime::Engine;
use wasmtime::component::Component;

/// The path of a file that only this host or root can have written. Only the modules `aot` and `shipped` may
/// create this type, and only after they have verified the file's origin.
pub(crate) struct Verified<'a>(&'a Path);

impl<'a> Verified<'a> {
    /// Marks a cached file as verified. Only [`crate::aot::Cache`] may call this, after it has checked the
    /// file's keyed digest.
    pub(crate) fn by_cache(path: &'a Path) -> Self {
        Self(path)
    }

    /// Marks a shipped file as verified. Only [`crate::shipped`] may call this, after it has checked that
    /// only root can write to the file and its folders.
    pub(crate) fn by_owner(path: &'a Path) -> Self {
        Self(path)
    }
}

/// Memory-maps compiled code from a verified file. On Windows, the code is copied instead, because a mapped file could
/// not be evicted from the cache.
///
/// # Errors
/// When wasmtime finds that the file was made by another version or with other settings, or cannot map it.
pub(crate) fn map(engine: &Engine, file: &Verified<'_>) -> wasmtime::Result<Component> {
    // SAFETY: wasmtime asks that the file be the unmodified output of its own compiler, and stay so while it is mapped.
    // `Verified` guarantees this in one of two ways:
    // - The file carries a digest over exactly these bytes, made with a key that only this host's user can read. Only
    //   that user can write to the folder (checked at start). Its files are renamed or removed but never written in
    //   place, so that a mapping keeps the old bytes.
    // - Only root can write the file. It came with the host's own binary and is replaced with it.
    unsafe {
        match SYSTEM {
            System::Linux | System::MacOs => Component::deserialize_file(engine, file.0),
            System::Windows => Component::deserialize(engine, std::fs::read(file.0)?),
        }
    }
}
