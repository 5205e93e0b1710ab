//! Options of `inquisitor policy`.

use std::path::PathBuf;

use clap::{Subcommand, ValueHint};

/// The subcommands of `inquisitor policy`.
#[derive(Debug, Subcommand)]
pub(crate) enum PolicyCommand {
    /// Explain why a host refuses a manifest, and which command would allow it. Submits nothing.
    ///
    /// Shows whether each refusal comes from the key, the tenant's policy or the host's configuration. Exits
    /// 0 if the host would accept the manifest, 1 if not.
    #[command(after_help = "Example:\n  inquisitor policy explain inquiry.yaml")]
    Explain {
        /// The manifest; `-` reads standard input.
        #[arg(value_hint = ValueHint::FilePath)]
        manifest: PathBuf,
    },
}
