//! Files of the data directory, whatever they contain.
//!
//! `database` opens, commits and closes a redb file; `blobs` stores what is too large for the log; `encoding` encodes rows;
//! `compression` makes them small; `pieces` streams what a thread writes; `volume` says how much room there is;
//! `format` marks the directory with its data format.

pub(crate) mod blobs;
pub(crate) mod blocking;
pub(crate) mod compression;
pub(crate) mod database;
pub(crate) mod encoding;
pub(crate) mod format;
pub(crate) mod key_file;
pub(crate) mod pieces;
pub(crate) mod volume;
