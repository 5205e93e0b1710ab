//! The stored forms of readings.
//!
//! [`encode_readings`] writes the readings of one step as a blob. An [`archive`] holds a chunk of a series in columns.
//!
//! This crate does no I/O. Its output is part of a [`DataFormat`](inquisitor_values::DataFormat).

pub mod archive;
mod compression;
pub mod format_12;
pub mod packed;
mod readings;
pub mod seal;

pub use self::compression::decompress;
pub use self::readings::{
    DecodeError, Encoding, MAX_INLINE_READINGS_BYTES, decode_readings, encode_readings, is_surely_inline,
};
