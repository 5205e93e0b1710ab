//! The pages of sensors, and the forms that add and change them.
//!
//! `connection`, `drivers`, `value`, `offer`, `limits` and `told` each implement one section of those forms: its
//! fields, and how their values are written to the manifest.

pub(super) mod add;
pub(super) mod add_several;
mod address;
pub(super) mod change;
pub(super) mod change_several;
mod connection;
mod drivers;
mod json;
mod limits;
pub(super) mod list;
pub(super) mod manifest;
mod offer;
pub(super) mod one;
mod rebase;
mod sheet;
mod told;
mod unit;
mod unread;
mod value;
