//! `inquisitor example`.

use std::path::PathBuf;

use clap::{Args, ValueHint};

/// List the examples, or write one into a folder.
///
/// No existing file is overwritten.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor example
  inquisitor example cold-chain && cd cold-chain && inquisitor run inquiry.yaml")]
pub(crate) struct Example {
    /// The example to write. Without a name, the examples are listed.
    pub(crate) name: Option<String>,
    /// The folder to write to. [default: the example's name]
    #[arg(value_hint = ValueHint::DirPath)]
    pub(crate) dir: Option<PathBuf>,
}
