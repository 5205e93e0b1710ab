//! Gives back the memory pages of a component that has run only once. The kernel maps them again when they are needed.

#![allow(unsafe_code)]

use inquisitor_os::memory::release;
use wasmtime::component::Component;

/// Gives back the pages of a component that [`crate::deserialize::map`] has loaded.
pub(crate) fn release_component(code: &Component) {
    let image = code.image_range();
    // SAFETY: `code` keeps the mapping of its file alive. wasmtime never writes to it, because its code has no
    // relocations. Windows has a copy instead, and there the call does nothing.
    unsafe { release(image.start.addr()..image.end.addr()) }
}
