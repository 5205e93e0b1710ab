//! The only way to open a path that a tenant gave. The path is opened once, relative to the descriptor of a
//! folder that is held open.
//!
//! A path that is checked first and opened later may lead elsewhere by then, because plugins write into
//! folders and create symbolic links there. This crate therefore never checks a path separately from opening
//! it. The operator chooses the name of a [`Folder`]. Everything else is opened by a path relative to that
//! folder. The operating system keeps the path beneath the folder while opening it, or `cap-std` does so
//! where the system cannot.
//!
//! There are two ways to descend into a folder. [`Folder::enter`] follows no symbolic links. It is for
//! folders that are granted by name, so that the name cannot lead to another folder. [`Folder::within`] and
//! [`Folder::file`] follow links that stay beneath the folder, because mounted ConfigMaps consist of such
//! links.
//!
//! [`confine`] has the rules for which paths an inquiry may use.

pub mod confine;
mod disk;
mod folder;
#[cfg(test)]
mod tests;

pub use disk::{has_room, has_room_for_large_data, room_for_large_data};
pub use folder::{Error, Folder, file, plain};
