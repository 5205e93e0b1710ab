//! Options of `inquisitor site`.

use clap::{Args, Subcommand};

/// Add and list the sites that read sensors in other buildings.
///
/// A site is a host that dials this one. It runs the watches whose manifests have `site: NAME`, also while its link is
/// down.
#[derive(Debug, Args)]
pub(crate) struct SiteArgs {
    /// The tenant that owns the sites. [default: the key's tenant]
    #[arg(long, value_name = "NAME", global = true)]
    pub(crate) tenant: Option<String>,
    #[command(subcommand)]
    pub(crate) command: SiteCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum SiteCommand {
    /// Add a site, and print the line to run there. For a site that exists, the line is for a replacement computer.
    Add {
        /// The name of the site.
        name: String,
        /// How long a period waits for the site's readings. [default: 7d for a new site]
        #[arg(long, value_name = "DURATION")]
        wait: Option<String>,
    },
    /// List the sites with their last contact, backlog, clock offset and release.
    List,
    /// Revoke a site's key. Its watches stay.
    Revoke {
        /// The name of the site.
        name: String,
    },
    /// Stop waiting for the readings that a site has taken until now, so that its periods close without them.
    GiveUp {
        /// The name of the site.
        name: String,
        /// The reason, for the ledger.
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Remove a site that no watch names.
    Remove {
        /// The name of the site.
        name: String,
    },
}
