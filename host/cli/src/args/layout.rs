//! Options of `inquisitor layout`, and the folder of layouts.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueHint};

/// The environment variable that names the folder of layouts.
pub(crate) const LAYOUT_DIR: &str = "LAYOUT_DIR";

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct LayoutFolder {
    /// The folder in which layouts are kept. [default: `layouts` in the user's configuration folder]
    #[arg(long, value_name = "DIR", env = LAYOUT_DIR, global = true, value_hint = ValueHint::DirPath, help_heading = "Layouts")]
    pub(crate) layout_dir: Option<PathBuf>,
}

/// List, show and share the layouts by which files are read.
///
/// `inquisitor check` saves a layout when you confirm how it reads a new kind of file. With --server or --context, these
/// commands also use the layouts on that host.
#[derive(Debug, Args)]
pub(crate) struct LayoutArgs {
    #[command(flatten)]
    pub(crate) folder: LayoutFolder,

    #[command(subcommand)]
    pub(crate) command: LayoutCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum LayoutCommand {
    /// List the layouts in the order in which they are tried.
    List,
    /// Print the text of a layout.
    Show {
        /// The name of the layout.
        name: String,
    },
    /// Copy a layout from the folder to a host, for everybody in the key's tenant.
    Push {
        /// The name of the layout.
        name: String,
    },
    /// Remove a layout from the folder, or with --server or --context from that host.
    Remove {
        /// The name of the layout.
        name: String,
    },
}
