//! The options that say where plugins are, which several commands share.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use inquisitor_os::path::LIST_SEPARATOR;

/// The locations of plugins and of compiled code.
#[allow(rustdoc::broken_intra_doc_links, reason = "the comments of the fields are help texts")]
#[derive(Debug, Clone, Args)]
pub(crate) struct PluginSources {
    /// An extra component to load. It takes precedence over an installed plugin of the same name. Repeatable.
    ///
    /// The value may be a registry reference of the form `oci://REGISTRY/NAME:TAG`. `serve` installs such a
    /// plugin once for all tenants, as `plugin push` does.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) plugin: Vec<PathBuf>,

    /// A folder of components, or `@shipped` for the plugins that came with this binary. Repeatable. [default: @shipped]
    #[arg(long, value_name = "DIR", env = "INQUISITOR_PLUGIN_DIR", value_delimiter = LIST_SEPARATOR, value_hint = ValueHint::DirPath)]
    pub(crate) plugin_dir: Vec<PathBuf>,

    /// Where compiled code is kept between runs. [default: inquisitor in the user's cache folder]
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}
