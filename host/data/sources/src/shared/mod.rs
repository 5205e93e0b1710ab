//! Code that several sources use.

pub(crate) mod broker;
pub(crate) mod database;
pub(crate) mod parse;
pub(crate) mod selections;
pub(crate) mod spool;
pub(crate) mod subprocess;
pub(crate) mod tables;
pub(crate) mod websocket;
