//! Runs an untrusted reader in a child process.
//!
//! The libraries for workbooks, Parquet, SQLite and MySQL trust their input, so a few bytes from a file or a
//! server can make them allocate gigabytes. They therefore run in a child process that has little memory and
//! can open very few files. The child runs the same executable as the host. It writes the rows into a file,
//! which the host then parses like any other file.

mod child;
pub(crate) mod input;
mod parent;
mod task;

pub(crate) use self::child::{Rows, number, serve};
pub(crate) use self::parent::{run, run_into};
pub use self::task::CHILD;
pub(crate) use self::task::Error;
