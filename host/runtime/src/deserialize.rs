//! The one place that turns bytes on disk into machine code.

#![allow(unsafe_code)]

use std::path::Path;

use wasmtime::Engine;
use wasmtime::component::Component;

/// A file that only this host or root can have written. Only the two modules that check this create one.
pub(crate) struct Verified<'a>(&'a Path);

impl<'a> Verified<'a> {
    /// To be called by [`crate::aot::Cache`] alone, after it has checked the file's keyed digest.
    pub(crate) fn by_cache(path: &'a Path) -> Self {
        Self(path)
    }

    /// To be called by [`crate::shipped`] alone, after it has checked that root alone can write the file and its folders.
    pub(crate) fn by_owner(path: &'a Path) -> Self {
        Self(path)
    }
}

/// Map compiled code from a verified file.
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
    unsafe { Component::deserialize_file(engine, file.0) }
}
