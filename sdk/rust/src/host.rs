//! The interface between the SDK and its host: the sandbox in a component, a fake on a test bench.

use std::io;
use std::time::Duration;

#[cfg(not(target_arch = "wasm32"))]
use crate::error::Error;
#[cfg(not(target_arch = "wasm32"))]
use crate::http_message::{Request, Response};
use crate::substrate::{Column, ColumnInfo, Selection, SubstrateError};

/// Facts about the running step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Facts {
    /// Identifier of the inquiry.
    pub inquiry: String,
    /// Name of the step; empty outside of `observe`.
    pub step: String,
    /// Identifier that the manifest gives this instrument.
    pub instrument: String,
    /// Number of this attempt, from 1.
    pub attempt: u32,
    /// When the step was started, nanoseconds since the Unix epoch.
    pub started: i64,
    /// When the host will end the call, nanoseconds since the Unix epoch; `None` without a time limit.
    pub deadline: Option<i64>,
}

/// What the host offers to an instrument.
pub(crate) trait Host {
    fn facts(&self) -> Facts;
    /// Nanoseconds since the Unix epoch.
    fn now(&self) -> i64;
    /// Nanoseconds since a moment that is fixed for the session.
    fn monotonic(&self) -> u64;
    fn sleep(&self, duration: Duration);
    fn fill_random(&self, bytes: &mut [u8]);
    fn progress(&self, fraction: f64, message: &str);
    fn cancelled(&self) -> bool;
    fn load_state(&self) -> Option<Vec<u8>>;
    /// Fails with the host's limit in bytes if the state is larger.
    fn store_state(&self, bytes: &[u8]) -> Result<(), u64>;
    fn columns(&self) -> Result<Vec<ColumnInfo>, SubstrateError>;
    fn rows(&self, selection: &Selection) -> Result<Box<dyn BatchSource>, SubstrateError>;
    #[cfg(not(target_arch = "wasm32"))]
    fn connect(&self, address: &str, wait: Duration) -> io::Result<Box<dyn Stream>>;
    #[cfg(not(target_arch = "wasm32"))]
    fn open_udp(&self, address: &str) -> io::Result<Box<dyn Datagrams>>;
    #[cfg(not(target_arch = "wasm32"))]
    fn request(&self, request: &Request) -> Result<Response, Error>;
}

/// A connection as the host provides it. Errors have only a kind; the caller knows the address and adds it to the message.
pub(crate) trait Stream {
    /// Some of the received bytes, at most `most`. Empty after the other side has closed the connection.
    fn read(&mut self, most: usize, wait: Duration) -> io::Result<Vec<u8>>;
    /// Send all bytes.
    fn write(&mut self, bytes: &[u8], wait: Duration) -> io::Result<()>;
    /// The parts of the latest read: their lengths, and when they arrived.
    #[cfg(not(target_arch = "wasm32"))]
    fn arrivals(&self) -> Vec<(u32, i64)>;
}

/// A UDP socket with one peer. Errors have only a kind, as those of a [`Stream`].
pub(crate) trait Datagrams {
    fn receive(&mut self, wait: Duration) -> io::Result<Vec<u8>>;
    fn send(&mut self, bytes: &[u8], wait: Duration) -> io::Result<()>;
}

/// A reader of the substrate, with its current position.
pub(crate) trait BatchSource {
    /// Position of the first row, number of rows, and the selected columns; `None` at the end.
    fn next(&mut self, max_rows: u32) -> Result<Option<(u64, usize, Vec<Column>)>, SubstrateError>;
}
