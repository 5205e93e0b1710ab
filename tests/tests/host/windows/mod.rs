//! The binary for Windows, under Wine. `cargo xtask test windows` builds it and runs these tests.

mod bench;
mod examples;
mod guards;
mod host;
mod wine;
