//! The pages of sensors, and the forms that add and change them.
//!
//! `connection`, `value`, `limits` and `told` each own a part of those forms: its fields, and what the answers write into the manifest.

pub(super) mod add;
pub(super) mod change;
mod connection;
mod json;
mod limits;
pub(super) mod list;
pub(super) mod manifest;
pub(super) mod one;
mod told;
mod value;
