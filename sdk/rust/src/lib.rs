//! Write an instrument for Inquisitor: implement [`Instrument`], call [`export!`], and build the crate as a component.
//!
//! This crate is the guest's half of the contract in `wit/`. It parses JSON parameters into the author's types,
//! checks readings before they leave, reads the substrate batch by batch, and sends log lines and panics to the host.
//! It is not a host, knows no runtime, and does no input or output of its own.
//!
//! An instrument reaches the outside only through [`Context`], including devices ([`tcp`], [`udp`]) and services ([`http`]). So
//! the same code runs in a component and, natively, on the test bench of the `testing` module under a plain `cargo test`.
//!
//! Where to start reading: the trait [`Instrument`], then [`Context`], then [`Observation`]; the README has a tutorial.

#![deny(missing_docs, unsafe_code)]

mod about;
mod accuracy;
mod change;
mod channel;
mod code;
mod context;
mod device_value;
mod duration;
mod error;
#[cfg(target_arch = "wasm32")]
#[doc(hidden)]
pub mod guest;
mod host;
pub mod http;
mod http_message;
mod instrument;
mod listing;
mod logging;
mod meaning;
mod observation;
mod parameters;
mod poll;
mod profile;
mod random;
mod reading;
mod rows;
mod series_builder;
mod substrate;
pub mod tcp;
#[cfg(not(target_arch = "wasm32"))]
pub mod testing;
pub mod udp;

pub use about::{About, Capability};
pub use accuracy::{Accuracy, Specification};
pub use change::Change;
pub use channel::Channel;
pub use code::Held;
pub use context::Context;
pub use device_value::DeviceValue;
pub use error::Error;
pub use host::Facts;
pub use instrument::{Calibration, Instrument, MAX_CHECKPOINT_BYTES};
pub use listing::{ListStep, Listing, Offer};
pub use logging::LogLine;
pub use meaning::{DeviceUnit, Meaning, Raw};
pub use observation::{Loss, Observation};
pub use parameters::NoParameters;
pub use poll::Poll;
pub use profile::{Conditions, Profile, ProfileStep, ProfileValue};
pub use random::Random;
pub use reading::{
    ANY_QUANTITY, InvalidReading, MAX_ATTRIBUTE_NAME, MAX_ATTRIBUTES, Quantity, Reading, Series, Value,
    is_quantity_name,
};
pub use rows::{DEFAULT_BATCH_ROWS, Rows, Substrate};
pub use series_builder::{MAX_READINGS, SeriesBuilder};
pub use substrate::{Batch, Cells, ColumnInfo, ColumnType, Selection, SubstrateError};

/// The `log` crate. Its lines go to the log of the inquiry. Traces do only after the instrument calls
/// `log::set_max_level(log::LevelFilter::Trace)`.
pub use log;

/// Export an instrument as a component: `inquisitor_sdk::export!(MyInstrument);`, once in a crate of type `cdylib`.
///
/// The version and the summary of the instrument are the crate's version and description, unless `about()` sets
/// others. In a native build the macro only checks that the type is an instrument.
#[macro_export]
macro_rules! export {
    ($instrument:ty) => {
        #[cfg(target_arch = "wasm32")]
        const _: () = {
            struct Plugin;
            impl $crate::guest::Plugin for Plugin {
                type Instrument = $instrument;
                const VERSION: &'static str = env!("CARGO_PKG_VERSION");
                const SUMMARY: &'static str = env!("CARGO_PKG_DESCRIPTION");
            }
            type Exports = $crate::guest::Exports<Plugin>;
    $crate::guest::bindings::export_instrument!(Exports with_types_in $crate::guest::bindings);
        };
        #[cfg(not(target_arch = "wasm32"))]
        const _: fn() = $crate::must_be_an_instrument::<$instrument>;
    };
}

#[doc(hidden)]
pub fn must_be_an_instrument<I: Instrument>() {}
