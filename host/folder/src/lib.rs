//! The only way to open a path that a tenant gave: once, by descriptor, beneath a folder that is held open.
//!
//! A path that is checked first and opened later may lead elsewhere by then, because plugins write into folders and
//! make symbolic links there. So nothing is checked by name here. The operator chooses the name of a [`Folder`]. All
//! else is opened by a path relative to it, which the system (or `cap-std`, where the system cannot) keeps beneath it
//! during the opening.
//!
//! There are two ways down. [`Folder::enter`] follows no symbolic link at all. It is for folders that are granted by
//! their name, so that the name cannot lead to another folder. [`Folder::within`] and [`Folder::file`] follow links
//! that stay beneath the folder: mounted ConfigMaps are made of them.
//!
//! [`confine`] has the rules for which paths an inquiry may use.

pub mod confine;
mod disk;
mod folder;
#[cfg(test)]
mod tests;

pub use disk::{has_room, has_room_for_large_data};
pub use folder::{Error, Folder, file, plain};
