//! Options of `inquisitor tenant`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum, ValueHint};

use crate::quantity::{Period, Size};

/// Manage the tenants of a host and their policies.
#[derive(Debug, Args)]
pub(crate) struct TenantArgs {
    #[command(subcommand)]
    pub(crate) command: TenantCommand,
}

/// What to do with tenants.
#[derive(Debug, Subcommand)]
pub(crate) enum TenantCommand {
    /// Add a tenant.
    #[command(after_help = "\
Examples:
  inquisitor tenant create lab-a --description 'Laboratory A' --submissions-per-minute 30
  inquisitor tenant create lab-b --policy policy.yaml")]
    Create(Box<TenantChange>),
    /// List tenants.
    List,
    /// Show a tenant and its policy.
    Show {
        /// Name of the tenant.
        name: String,
    },
    /// Change a tenant. Settings that you do not give stay unchanged.
    #[command(after_help = "\
Examples:
  inquisitor tenant set lab-a --unfinished-inquiries 20
  inquisitor tenant set lab-a --allow-tcp 10.0.0.5:502 --add")]
    Set(Box<TenantChange>),
    /// Remove a tenant, its keys and its plugins. Refused while it has inquiries that have not ended.
    Rm {
        /// Name of the tenant.
        name: String,
    },
}

/// A tenant and its policy.
#[derive(Debug, Args)]
pub(crate) struct TenantChange {
    /// Name of the tenant: lower-case letters, digits and hyphens.
    pub(crate) name: String,
    /// A description of the tenant's purpose.
    #[arg(long, value_name = "TEXT")]
    pub(crate) description: Option<String>,
    /// File with the policy, in YAML or JSON; `-` reads standard input. The policy options below override the
    /// file.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) policy: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) options: PolicyOptions,
}

/// The options that set a tenant's policy. A list option replaces the policy's whole list, unless `--add` is
/// given.
#[derive(Debug, Default, Args)]
#[command(next_help_heading = "Policy")]
pub(crate) struct PolicyOptions {
    /// Add the given values to the policy's lists instead of replacing the lists.
    #[arg(long)]
    pub(crate) add: bool,
    /// Kinds of inquiry that the tenant may run. Repeatable.
    #[arg(long, value_name = "KIND", value_delimiter = ',')]
    pub(crate) kinds: Option<Vec<String>>,
    /// Plugins that the tenant may use: `name`, `name@version` or `sha256:…`. Repeatable.
    #[arg(long, value_name = "PLUGIN", value_delimiter = ',')]
    pub(crate) plugins: Option<Vec<String>>,
    /// Accept only plugins that are signed with this cosign public key, and refuse scripts. Repeatable.
    /// Without a value, no signature is required.
    #[arg(long, value_name = "NAME=FILE", num_args = 0..=1, value_parser = signer)]
    pub(crate) signer: Option<Vec<(String, String)>>,
    /// Addresses that instruments may reach over HTTP: `host:port`, with `*` for any. Repeatable.
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub(crate) allow_http: Option<Vec<String>>,
    /// Addresses that instruments may reach over TCP: `host:port`, with `*` for any. Repeatable.
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub(crate) allow_tcp: Option<Vec<String>>,
    /// Addresses that instruments may reach over UDP: `host:port`, with `*` for any. Repeatable.
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub(crate) allow_udp: Option<Vec<String>>,
    /// Serial ports that instruments may use, by name. Repeatable.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub(crate) allow_serial: Option<Vec<String>>,
    /// Devices that procedures may write to with `modbus`: `host:port`, or a serial port. Repeatable.
    #[arg(long, value_name = "DEVICE", value_delimiter = ',')]
    pub(crate) device_writes: Option<Vec<String>>,
    /// Folders on the host that instruments may read. Repeatable.
    #[arg(long, value_name = "DIR", value_delimiter = ',')]
    pub(crate) allow_read: Option<Vec<String>>,
    /// Folders on the host that instruments may read and write. Repeatable.
    #[arg(long, value_name = "DIR", value_delimiter = ',')]
    pub(crate) allow_write: Option<Vec<String>>,
    /// Paths that file substrates may read, relative to the host's substrate folder; `.` allows the whole
    /// folder. Repeatable.
    #[arg(long, value_name = "PATH", value_delimiter = ',')]
    pub(crate) substrate_files: Option<Vec<String>>,
    /// Secrets that the host itself may use for the tenant's manifests, without showing them to a plugin.
    /// NAME@HOST:PORT is sent only to that address. Repeatable.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub(crate) secrets: Option<Vec<String>>,
    /// Secrets that manifests may give to a plugin. The plugin can do anything with them. Repeatable.
    #[arg(long, value_name = "PLUGIN=NAME", value_delimiter = ',', value_parser = plugin_secret)]
    pub(crate) plugin_secrets: Option<Vec<(String, String)>>,
    /// Maximum memory of one plugin call.
    #[arg(long, value_name = "SIZE")]
    pub(crate) memory: Option<Size>,
    /// Maximum wall-clock time of one plugin call.
    #[arg(long, value_name = "DURATION")]
    pub(crate) wall: Option<Period>,
    /// Maximum fuel of one plugin call, which is roughly its number of instructions.
    #[arg(long, value_name = "COUNT")]
    pub(crate) fuel: Option<u64>,
    /// Maximum number of requests per second.
    #[arg(long, value_name = "COUNT")]
    pub(crate) requests_per_second: Option<u32>,
    /// Maximum number of concurrent requests.
    #[arg(long, value_name = "COUNT")]
    pub(crate) concurrent_requests: Option<u32>,
    /// Maximum number of inquiries submitted per minute.
    #[arg(long, value_name = "COUNT")]
    pub(crate) submissions_per_minute: Option<u32>,
    /// Maximum number of inquiries that have not ended.
    #[arg(long, value_name = "COUNT")]
    pub(crate) unfinished_inquiries: Option<u32>,
    /// Maximum number of plugin uploads per hour.
    #[arg(long, value_name = "COUNT")]
    pub(crate) uploads_per_hour: Option<u32>,
    /// Maximum number of steps in one inquiry.
    #[arg(long, value_name = "COUNT")]
    pub(crate) steps: Option<u32>,
    /// Maximum number of series in `/v1/metrics`. [default: every reading, and 200000 in all]
    #[arg(long, value_name = "COUNT")]
    pub(crate) series: Option<u32>,
    /// Remove inquiries this long after they end.
    #[arg(long, value_name = "DURATION")]
    pub(crate) keep_inquiries: Option<Period>,
    /// Remove the readings and logs of inquiries this long after they end.
    #[arg(long, value_name = "DURATION")]
    pub(crate) keep_readings: Option<Period>,
    /// Keep only this many ended inquiries. The most recently ended ones are kept.
    #[arg(long, value_name = "COUNT")]
    pub(crate) keep_newest: Option<u64>,
    /// How much the host keeps of the rows, files and responses that instruments read.
    #[arg(long, value_enum, value_name = "WHAT")]
    pub(crate) recordings: Option<Recordings>,
    /// Whether each change of a watch or of a receiver needs a reason.
    #[arg(long, value_name = "BOOL")]
    pub(crate) require_reasons: Option<bool>,
    /// Maximum number of stored inquiries, whether or not they have ended.
    #[arg(long, value_name = "COUNT")]
    pub(crate) quota_inquiries: Option<u64>,
    /// Maximum total size of the tenant's stored data.
    #[arg(long, value_name = "SIZE")]
    pub(crate) quota_bytes: Option<Size>,
}

/// How much the host keeps of the data that instruments read.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Recordings {
    /// Keep all data, so that steps can be replayed.
    Whole,
    /// Keep only digests of the data.
    Digests,
}

fn plugin_secret(text: &str) -> Result<(String, String), String> {
    let (plugin, name) = text.rsplit_once('=').ok_or("write it as `table=DATABASE_PASSWORD`")?;
    Ok((plugin.to_owned(), name.to_owned()))
}

/// Parses `NAME=FILE`, and reads the public key from the file. The key is validated here, so that a private
/// key that was given by mistake never leaves this machine.
fn signer(text: &str) -> Result<(String, String), String> {
    let (name, file) = text.split_once('=').ok_or("name the signer and the file, as lab=cosign.pub")?;
    let pem = inquisitor_os::text::read(file).map_err(|error| format!("cannot read {file}: {error}"))?;
    pem.parse::<inquisitor_registry::PublicKey>().map_err(|error| error.to_string())?;
    Ok((name.to_owned(), pem))
}
