//! The component's side: bindings of the contract, the host behind [`crate::Context`], and the exports.
//!
//! Hidden from the documentation: [`crate::export!`] is the only user outside of this crate.

// The code that `wit-bindgen` generates is the only unsafe code; none is written by hand.
#[allow(unsafe_code, missing_docs, clippy::all)]
pub mod bindings {
    wit_bindgen::generate!({
        path: "../../wit/1.0.0",
        world: "instrument-plugin",
        pub_export_macro: true,
        export_macro_name: "export_instrument",
        default_bindings_module: "inquisitor_sdk::guest::bindings",
    });
}

#[allow(unsafe_code, missing_docs, unreachable_pub, clippy::all)]
pub(crate) mod input {
    wit_bindgen::generate!({ path: "../../wit/input-1.0.0", world: "listener" });
}

mod convert;
mod exports;
pub(crate) mod http;
mod sandbox;
mod sockets;
pub(crate) mod tcp;
pub(crate) mod udp;
mod waiting;

pub use exports::{Exports, Plugin};
