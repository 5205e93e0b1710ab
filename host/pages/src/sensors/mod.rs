//! The pages of sensors, and the forms that add and change them.
//!
//! `connection`, `value`, `limits` and `told` each implement one section of those forms: its fields, and how
//! their values are written to the manifest.

pub(super) mod add;
pub(super) mod add_several;
pub(super) mod change;
pub(super) mod change_several;
mod connection;
mod json;
mod limits;
pub(super) mod list;
pub(super) mod manifest;
pub(super) mod one;
mod rebase;
mod sheet;
mod told;
mod unread;
mod value;
