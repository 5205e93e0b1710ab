//! Options of `inquisitor inquiry`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum, ValueHint};

use crate::quantity::Period;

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
    /// Only inquiries with an instrument whose labels meet a selector, such as `region=north,floor in (1,2)`.
    #[arg(long, short = 'l', visible_alias = "selector", value_name = "SELECTOR")]
    pub(crate) labels: Option<String>,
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
