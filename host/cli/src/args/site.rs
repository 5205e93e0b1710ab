//! Options of `inquisitor site`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueHint};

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
    ///
    /// The site gets the watches of the templates that select it. The line grants what those watches and the site's receivers need.
    #[command(after_help = "\
Examples:
  inquisitor site add north --label region=east --value controller=10.0.3.7:502
  inquisitor site add --list buildings.csv --receiver on-call")]
    Add {
        /// The name of the site.
        #[arg(required_unless_present = "list")]
        name: Option<String>,
        /// Add a site for each row of a CSV file. Its columns are `site`, `labels.NAME` for each label, and the names of values.
        #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with = "name")]
        list: Option<PathBuf>,
        #[command(flatten)]
        settings: SiteSettings,
        /// A further grant for the line: `tcp=HOST:PORT`, `udp=…`, `http=…`, `serial=NAME` or `files=PATH`. Repeatable.
        #[arg(long, value_name = "KIND=VALUE")]
        grant: Vec<String>,
    },
    /// Change a site's labels, values, receivers or wait. Its watches follow their templates.
    Set {
        /// The name of the site.
        #[arg(required_unless_present = "list")]
        name: Option<String>,
        /// Change the site of each row of a CSV file, as for `site add`. An empty cell removes a label or a value.
        #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with = "name")]
        list: Option<PathBuf>,
        #[command(flatten)]
        settings: SiteSettings,
        /// The reason, for the ledger.
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// List the sites with their alarms, verdicts and links, the worst first.
    List,
    /// List the manifests for many sites. `inquisitor apply` adds and changes them.
    Templates,
    /// Remove a manifest for many sites. Its watches go on.
    RemoveTemplate {
        /// The id of the manifest.
        id: String,
    },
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

/// What people decide about a site. A setting that is not given stays.
#[derive(Debug, Args)]
pub(crate) struct SiteSettings {
    /// A label, by which templates, roles and reports select the site. `NAME=` removes it. Repeatable.
    #[arg(long, value_name = "NAME=VALUE", value_parser = pair)]
    pub(crate) label: Vec<(String, String)>,
    /// A value for the placeholder `{{NAME}}` of templates. `NAME=` removes it. Repeatable.
    #[arg(long, value_name = "NAME=VALUE", value_parser = pair)]
    pub(crate) value: Vec<(String, String)>,
    /// The receivers that the site gets, with their passwords, and tells while its link is down. Repeatable. Without a value, none.
    #[arg(long, value_name = "NAME", num_args = 0..=1)]
    pub(crate) receiver: Option<Vec<String>>,
    /// How long a period waits for the site's readings. [default: 7d for a new site]
    #[arg(long, value_name = "DURATION")]
    pub(crate) wait: Option<String>,
}

fn pair(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("write NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}
