//! Options of the commands that send requests to a host: inquiries, tenants, keys and status.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum, ValueHint};

use super::Inputs;
use crate::quantity::{Period, Size};

/// Submit an inquiry to a host.
///
/// Without `--watch`, the command prints the inquiry's id and exits as soon as the host has stored the
/// inquiry durably. Every submission carries an idempotency key, so the command's retries never create a
/// second inquiry.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor submit inquiry.yaml
  inquisitor submit inquiry.yaml --watch                     # until it has ended, with its finding
  inquisitor submit supply.yaml --set serial=SN13 --watch --junit result.xml
  inquisitor submit nightly.yaml --idempotency-key nightly-2026-11-24
  inquisitor submit fridge.yaml --replace                    # a changed limit, or a newer plugin
  inquisitor submit inquiry.yaml --dry-run                   # would the host take it?

Exit codes: 0 accepted, or verified with --watch; 1 error or failed cleanup, 2 usage, 3 inconclusive, 4 falsified.")]
pub(crate) struct Submit {
    /// The manifest; `-` reads standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) manifest: PathBuf,

    #[command(flatten)]
    pub(crate) inputs: Inputs,

    /// Follow the inquiry until it ends, and print its finding.
    #[arg(long, short, alias = "wait", conflicts_with = "dry_run")]
    pub(crate) watch: bool,

    /// With --watch, also write the result as JUnit XML, for a pipeline.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, requires = "watch")]
    pub(crate) junit: Option<PathBuf>,

    /// Show no progress.
    #[arg(long, short)]
    pub(crate) quiet: bool,

    /// A repeated submission with the same key returns the first inquiry instead of creating another.
    /// [default: a new key for each call]
    #[arg(long, value_name = "KEY", conflicts_with = "dry_run")]
    pub(crate) idempotency_key: Option<String>,

    /// Take over from the running continuous inquiry with the same manifest id. Its alarms and periods
    /// continue in the new inquiry.
    #[arg(long, conflicts_with = "dry_run")]
    pub(crate) replace: bool,

    /// Check the manifest as the host would, and submit nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,

    /// Why the change is made, for the audit trail.
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: Option<String>,

    /// Send only the manifest, so that the host reads the data files from its own folder. [default: data
    /// files in or below the manifest's folder are sent too]
    #[arg(long)]
    pub(crate) no_file: bool,
}

/// List, watch and cancel the inquiries of a host, and fetch their results.
#[derive(Debug, Args)]
pub(crate) struct InquiryArgs {
    #[command(subcommand)]
    pub(crate) command: InquiryCommand,
}

/// Remove inquiries that have ended, with their readings and reports. The ledger keeps its entries.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  inquisitor inquiry rm 01a28a38-d214-725e-bb31-b0611a4054e8
  inquisitor inquiry rm --older-than 90d --dry-run")]
#[group(id = "which", required = true, multiple = true, args = ["ids", "older_than", "manifest"])]
pub(crate) struct InquiryRemoval {
    /// Ids of inquiries.
    #[arg(value_name = "ID", conflicts_with_all = ["older_than", "manifest", "tenant"])]
    pub(crate) ids: Vec<String>,
    /// Remove all inquiries that ended more than this long ago.
    #[arg(long, value_name = "DURATION")]
    pub(crate) older_than: Option<Period>,
    /// Remove all ended inquiries of the manifest with this id.
    #[arg(long, value_name = "ID")]
    pub(crate) manifest: Option<String>,
    /// Only inquiries of this tenant.
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,
    /// List the inquiries instead of removing them.
    #[arg(long)]
    pub(crate) dry_run: bool,
}

/// What to do with inquiries.
#[derive(Debug, Subcommand)]
pub(crate) enum InquiryCommand {
    List(InquiryList),
    /// Show an inquiry with its steps, and its finding if it has one.
    ///
    /// Exits 1 if a cleanup step has failed.
    Show {
        /// Id of the inquiry, or of its manifest.
        id: String,
    },
    /// Print an inquiry's ledger entries, in order.
    #[command(after_help = "Example:\n  inquisitor inquiry events ID --follow")]
    Events {
        /// Id of the inquiry, or of its manifest.
        id: String,
        /// Keep printing until the inquiry ends, and include its instruments' logs and progress.
        #[arg(long, short)]
        follow: bool,
        /// Only entries after this index of the ledger.
        #[arg(long, value_name = "INDEX")]
        after: Option<u64>,
    },
    /// Ask an inquiry to end. A continuous inquiry concludes with the readings that it has so far.
    Cancel {
        /// Id of the inquiry, or of its manifest.
        id: String,
        /// Why the change is made, for the audit trail.
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Answer the question of a step that waits for an operator.
    #[command(
        after_help = "Examples:\n  inquisitor inquiry answer ID connect\n  inquisitor inquiry answer ID connect --no\n  inquisitor inquiry answer ID lamp --value yes"
    )]
    Answer {
        /// Id of the inquiry, or of its manifest.
        id: String,
        /// Name of the step that asks. `inquiry show` prints it with the question.
        step: String,
        /// The value that the question asks for: a number, a text, `yes` or `no`.
        #[arg(long, conflicts_with = "no", allow_negative_numbers = true)]
        value: Option<String>,
        /// Say that you cannot do what is asked. The inquiry then cleans up and ends. To answer a question with no, use `--value no`.
        #[arg(long)]
        no: bool,
    },
    Units(Units),
    Rm(InquiryRemoval),
    /// Print an inquiry's finding and its position in the ledger.
    ///
    /// Exits 0 if the verdict is verified, 3 if inconclusive, 4 if falsified, 1 if there is no finding or a
    /// cleanup step has failed.
    Findings {
        /// Id of the inquiry, or of its manifest.
        id: String,
    },
    /// Print an inquiry's readings, and whether the finding uses each.
    #[command(
        after_help = "Examples:\n  inquisitor inquiry readings ID --quantity temperature\n  inquisitor inquiry readings ID --csv > readings.csv"
    )]
    Readings(Readings),
    Logs(InquiryLogs),
    /// Push rows to an inquiry whose substrate has the type `push`.
    #[command(after_help = "\
Examples:
  inquisitor inquiry push ID rows.csv
  echo '{\"level\": 1.5}' | inquisitor inquiry push ID -")]
    Push {
        /// Id of the inquiry, or of its manifest.
        id: String,
        /// The rows: CSV with a header (`.csv`), InfluxDB line protocol (`.lp`), one binary message (`.bin`), or
        /// otherwise JSON lines. `-` reads standard input.
        #[arg(value_hint = ValueHint::FilePath)]
        file: PathBuf,
        /// Send the file as one binary message, whatever its name.
        #[arg(long)]
        binary: bool,
    },
    /// List or download an inquiry's reports and charts.
    #[command(after_help = "Example:\n  inquisitor inquiry artifacts ID --dir ./reports")]
    Artifacts {
        /// Id of the inquiry, or of its manifest.
        id: String,
        /// Download all reports and charts into this folder.
        #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
        dir: Option<PathBuf>,
    },
    /// Print an inquiry's manifest.
    Manifest {
        /// Id of the inquiry, or of its manifest.
        id: String,
    },
}

/// Print the logs of an inquiry's instruments.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  inquisitor inquiry logs ID\n  inquisitor inquiry logs ID execution/probe --failed --follow"
)]
pub(crate) struct InquiryLogs {
    /// Id of the inquiry, or of its manifest.
    pub(crate) id: String,
    /// Name of a step. Without it, the logs of all steps are printed.
    pub(crate) step: Option<String>,
    /// Print only the latest failed rounds, however old they are.
    #[arg(long)]
    pub(crate) failed: bool,
    /// Look for new rounds each second, until the inquiry ends. JSON output has one line for each.
    #[arg(long)]
    pub(crate) follow: bool,
}

/// List inquiries, newest first.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor inquiry list --state running
  inquisitor inquiry list --input serial=SN13
  inquisitor inquiry list --tag cold-chain --all -o json")]
pub(crate) struct InquiryList {
    /// Only inquiries in this state.
    #[arg(long, value_enum)]
    pub(crate) state: Option<InquiryState>,
    /// Only inquiries with this tag.
    #[arg(long)]
    pub(crate) tag: Option<String>,
    /// Only inquiries of this tenant.
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,
    /// Only inquiries of the manifest with this id.
    #[arg(long, value_name = "ID")]
    pub(crate) manifest: Option<String>,
    /// Only inquiries of this kind.
    #[arg(long)]
    pub(crate) kind: Option<String>,
    /// Only inquiries whose input has this value. Without a name, any input may have the value.
    #[arg(long, value_name = "[NAME=]VALUE")]
    pub(crate) input: Vec<String>,
    /// The maximum number of inquiries to list.
    #[arg(long, value_name = "COUNT", default_value_t = 50, conflicts_with = "all", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) limit: u64,
    /// List all matching inquiries, without a limit.
    #[arg(long)]
    pub(crate) all: bool,
}

/// Print the yield of a procedure, and Cpk for each requirement and point.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor inquiry units supply-test
  inquisitor inquiry units supply-test --csv > units.csv")]
pub(crate) struct Units {
    /// Id of the manifest.
    pub(crate) manifest: String,
    /// The tenant of the procedure. [default: the key's tenant, or `default`]
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,
    /// The input that identifies a unit. [default: `serial`, or else the first input without a default]
    #[arg(long, value_name = "NAME")]
    pub(crate) unit: Option<String>,
    /// Print each run with its inputs and values, as comma-separated values.
    #[arg(long)]
    pub(crate) csv: bool,
}

/// The state of an inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum InquiryState {
    /// Not ended.
    Running,
    /// Ended with a finding.
    Concluded,
    /// Ended without a finding.
    Aborted,
}

impl InquiryState {
    /// The name of the state in the API.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Concluded => "concluded",
            Self::Aborted => "aborted",
        }
    }
}

/// Readings of an inquiry.
#[derive(Debug, Args)]
pub(crate) struct Readings {
    /// Id of the inquiry, or of its manifest.
    pub(crate) id: String,
    /// Only readings of the step with this name.
    #[arg(long, value_name = "NAME")]
    pub(crate) step: Option<String>,
    /// Only readings of this instrument.
    #[arg(long, value_name = "ID")]
    pub(crate) instrument: Option<String>,
    /// Only readings of this quantity.
    #[arg(long, value_name = "NAME")]
    pub(crate) quantity: Option<String>,
    /// Only readings taken at or after this time, such as `2026-12-18T06:00:00Z`.
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// The maximum number of readings to print. [default: 50; all with --csv]
    #[arg(long, value_name = "COUNT", conflicts_with = "csv", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) limit: Option<u64>,
    /// Print all readings as comma-separated values.
    #[arg(long)]
    pub(crate) csv: bool,
}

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
    /// Maximum number of series in `/v1/metrics`. [default: 7000]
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

/// Manage the API keys of a host.
#[derive(Debug, Args)]
pub(crate) struct KeyArgs {
    #[command(subcommand)]
    pub(crate) command: KeyCommand,
}

/// What to do with keys.
#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// Create a key. Its secret is printed once, to standard output; the host stores only a hash.
    #[command(after_help = "\
Examples:
  inquisitor key create ci --role submitter --tenant lab-a --expires-in 90d
  inquisitor key create gateway --push-to fridge
  inquisitor key create ci --role author > ci.key && chmod 600 ci.key")]
    Create {
        /// A name that describes the key's purpose.
        name: String,
        /// The role, which decides what the key may do.
        #[arg(long, value_enum, required_unless_present = "push_to")]
        role: Option<RoleName>,
        /// Allow the key only to push rows to the manifest with this id. Such a key needs no --role.
        #[arg(long, value_name = "MANIFEST")]
        push_to: Option<String>,
        /// Limit the role to the manifest with this id. Repeatable.
        #[arg(long, value_name = "MANIFEST", conflicts_with = "push_to")]
        watch: Vec<String>,
        /// The new key's tenant. A key without a tenant has access to all tenants. [default: the tenant of
        /// the key that you use]
        #[arg(long, value_name = "NAME")]
        tenant: Option<String>,
        /// How long until the key expires, such as `90d`. [default: never]
        #[arg(long, value_name = "DURATION")]
        expires_in: Option<Period>,
    },
    /// List keys, without their secrets.
    List,
    /// Show one key.
    Show {
        /// Id of the key.
        id: String,
    },
    /// Revoke a key immediately. It still appears in the list of keys.
    Revoke {
        /// Id of the key.
        id: String,
    },
    /// Bar a person who uses single sign-on from every tenant.
    Bar {
        /// Id of the person's account.
        id: String,
    },
    /// Let a revoked or barred person use single sign-on again.
    Readmit {
        /// Id of the person's account.
        id: String,
    },
}

/// What a key may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum RoleName {
    /// May do everything in its tenant, or on the whole host if the key has no tenant.
    Admin,
    /// Manages inquiries, plugins and declared manifests, but not tenants or keys.
    Operator,
    /// Submits, watches and cancels inquiries.
    Submitter,
    /// Uploads and removes plugins, and validates manifests with them.
    Author,
    /// Reads everything and changes nothing.
    Auditor,
    /// Reads inquiries, and acknowledges and pauses their alarms.
    Responder,
}

/// Inspect and manage the cluster that a host belongs to.
#[derive(Debug, Args)]
pub(crate) struct RaftArgs {
    #[command(subcommand)]
    pub(crate) command: RaftCommand,
}

/// A member's name and the address of its Raft port, in the form that RAFT_PEERS has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Address {
    pub(crate) name: String,
    /// `host:port`.
    pub(crate) address: String,
}

impl std::str::FromStr for Address {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let peers: inquisitor_conductor::PeerList =
            text.parse().map_err(|error: inquisitor_conductor::ConductorError| error.to_string())?;
        let mut peers = peers.iter();
        match (peers.next(), peers.next()) {
            (Some((name, address)), None) => {
                Ok(Self { name: name.to_string(), address: address.to_string() })
            }
            _ => Err("name one member, as host-3=host-3.example:4321".to_owned()),
        }
    }
}

/// What to ask of the cluster.
#[derive(Debug, Subcommand)]
pub(crate) enum RaftCommand {
    /// Show this member's view of itself and of the other members.
    Status,
    /// List the members, as this member sees them.
    Members,
    /// Transfer leadership to another member. Without --to, this has an effect only if the host that you
    /// contact is the leader.
    #[command(
        after_help = "Before a host is stopped:\n  inquisitor --server http://127.0.0.1:8000 raft transfer-leader --wait 20s"
    )]
    TransferLeader {
        /// The member that should become the leader.
        #[arg(long, value_name = "NAME")]
        to: Option<String>,
        /// How long to wait for the transfer.
        #[arg(long, value_name = "DURATION", default_value = "10s")]
        wait: Period,
    },
    /// Show how to start a new member, and wait until it has joined the cluster.
    ///
    /// This command changes nothing in the cluster, because a member joins by itself. You start it with
    /// RAFT_PEERS that name other members. It authenticates with the cluster's secret or a certificate, and
    /// becomes a voter once it has caught up.
    ///
    /// The command prints the RAFT_PEERS to use, and polls the host that you contact until the new member is
    /// a voter at the given address. If that does not happen in time, it reports the member's progress and
    /// exits 1.
    #[command(after_help = "\
Examples:
  inquisitor raft add host-3=host-3.example:4321               # waits; start the member meanwhile
  inquisitor raft add host-3=host-3.example:4321 --wait 0s     # only says how, and how far it is")]
    Add {
        /// The new member's name, and the address of its Raft port.
        #[arg(value_name = "NAME=ADDRESS")]
        member: Address,
        /// How long to wait for the member to join.
        #[arg(long, value_name = "DURATION", default_value = "10m")]
        wait: Period,
    },
    /// Remove a member, whether or not it is running. Data that only this member holds are lost. To add a
    /// member, see `raft add`.
    Remove {
        /// Name of the member.
        name: String,
    },
    /// Shrink the cluster to the named members. Run this before you stop the others.
    ///
    /// The other members are removed one at a time, and only while all members that stay are voters and
    /// respond. Leadership moves to the member that you contact, so contact one that stays. Nothing happens
    /// if there are no other members.
    #[command(after_help = "From five members to three:\n  inquisitor raft keep host-0 host-1 host-2 --yes")]
    Keep {
        /// The members that stay.
        #[arg(value_name = "NAME", required = true)]
        names: Vec<String>,
        /// Remove the other members. Without this, the command only names them.
        #[arg(long)]
        yes: bool,
        /// How long to wait for the cluster to shrink.
        #[arg(long, value_name = "DURATION", default_value = "2m")]
        wait: Period,
    },
    /// Make this host take a snapshot and then purge its Raft log.
    Snapshot,
}

/// Parses `NAME=FILE`, and reads the public key from the file. The key is validated here, so that a private
/// key that was given by mistake never leaves this machine.
fn signer(text: &str) -> Result<(String, String), String> {
    let (name, file) = text.split_once('=').ok_or("name the signer and the file, as lab=cosign.pub")?;
    let pem = inquisitor_os::text::read(file).map_err(|error| format!("cannot read {file}: {error}"))?;
    pem.parse::<inquisitor_registry::PublicKey>().map_err(|error| error.to_string())?;
    Ok((name.to_owned(), pem))
}
