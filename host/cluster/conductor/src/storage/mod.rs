//! File handling for the data directory, independent of what the files contain.
//!
//! `database` opens, commits and closes a redb file; `blobs` stores data that are too large for the log;
//! `encoding` encodes rows; `compression` compresses rows; `pieces` streams a thread's output; `volume`
//! reports the free disk space; `format` marks the directory with its data format. `pages` repairs a redb
//! file, and `spare` a small file.

pub(crate) mod blobs;
pub(crate) mod blocking;
pub(crate) mod compression;
pub(crate) mod database;
pub(crate) mod encoding;
pub(crate) mod files;
pub(crate) mod format;
pub(crate) mod hashing;
pub(crate) mod key_file;
pub(crate) mod pages;
pub(crate) mod pieces;
pub(crate) mod spare;
pub(crate) mod vault;
pub(crate) mod volume;
