//! Tests of the ledger against other implementations and published test vectors.

mod c2sp;
mod merkle;
