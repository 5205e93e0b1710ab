//! The tools behind `inquisitor plugin`: they create a project, build it, call its plugin in the real sandbox, and
//! record and replay such calls.
//!
//! The crate prints nothing, and needs no running host. Start reading at [`callable`].
//!
//! - [`new_project`] writes a project from a template, and [`project`] builds one.
//! - [`recording`] writes a call to a file, and [`replay`] compares a plugin with such files.

mod c;
pub mod callable;
pub mod conventions;
pub mod new_project;
pub mod project;
pub mod recording;
pub mod replay;
