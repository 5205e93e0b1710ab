//! The definition of the command line: names, defaults and help texts. The commands are implemented in
//! `commands/`.

pub(crate) mod backup;
pub(crate) mod check;
pub(crate) mod context;
pub(crate) mod controller;
pub(crate) mod example;
pub(crate) mod import;
pub(crate) mod inputs;
pub(crate) mod inquiry;
pub(crate) mod key;
pub(crate) mod layout;
pub(crate) mod ledger;
pub(crate) mod monitoring;
pub(crate) mod plugin;
pub(crate) mod plugin_sources;
pub(crate) mod policy;
pub(crate) mod proof;
pub(crate) mod raft;
pub(crate) mod remote;
pub(crate) mod results;
pub(crate) mod serve;
pub(crate) mod site;
pub(crate) mod storage;
pub(crate) mod submit;
pub(crate) mod tenant;

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{Args, CommandFactory as _, FromArgMatches as _, Parser, Subcommand, ValueEnum, ValueHint};
use inquisitor_manifest::spec::SerialPort;

use backup::BackupCommand;
use check::Check;
use context::ContextCommand;
use example::Example;
use import::Import;
pub(crate) use inputs::Inputs;
use inquiry::InquiryArgs;
use key::KeyArgs;
use ledger::Ledger;
use monitoring::{AlarmCommand, PauseCommand, PeriodCommand, ReceiverArgs, Report};
use plugin::Plugin;
use plugin_sources::PluginSources;
use policy::PolicyCommand;
use proof::{Export, Verify};
use raft::RaftArgs;
use remote::Remote;
pub(crate) use results::ResultFiles;
use serve::Serve;
use storage::StorageCommand;
use submit::{Apply, Submit};
use tenant::TenantArgs;

/// Ask instruments that you don't trust; get an answer that anyone can check.
#[derive(Debug, Parser)]
#[command(name = "inquisitor", version, about, max_term_width = 100, arg_required_else_help = true)]
#[command(
    after_help = "Exit codes of `check`, `run` and `submit --watch`: 0 verified, 1 error, 2 usage, 3 inconclusive, 4 falsified."
)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) remote: Remote,
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(subcommand)]
    pub(crate) command: Command,
}

impl Cli {
    /// Parses the command line of this process. Exits the process on a usage error, and after options such as
    /// `--help`.
    pub(crate) fn read() -> Self {
        Self::of(std::env::args_os()).unwrap_or_else(|error| error.exit())
    }

    fn of(arguments: impl IntoIterator<Item = OsString>) -> Result<Self, clap::Error> {
        let mut command = without_empty_variables(Self::described());
        let matches = command.try_get_matches_from_mut(arguments)?;
        let mut cli = Self::from_arg_matches(&matches).map_err(|error| error.format(&mut command))?;
        cli.remote.settle(&mut command, &matches)?;
        if let Some(files) = cli.command.files() {
            inquisitor_os::path::expand_wildcards(files);
        }
        Ok(cli)
    }

    /// Returns the definition of the whole command line, including its help texts.
    pub(crate) fn described() -> clap::Command {
        remote::hidden_where_nobody_is_asked(with_short_option_for_file(Self::command()))
    }
}

impl Command {
    /// The list of files that a user may write with wildcards.
    fn files(&mut self) -> Option<&mut Vec<PathBuf>> {
        match self {
            Self::Check(args) => Some(&mut args.files),
            Self::Validate(args) => Some(&mut args.manifests),
            Self::Verify(args) => Some(&mut args.reports),
            Self::Plugin(Plugin::Compile(args)) => Some(&mut args.files),
            Self::Plugin(Plugin::Test(args)) => Some(&mut args.paths),
            _ => None,
        }
    }

    /// Whether a command that may compile plugins has `--quiet`.
    pub(crate) fn is_quiet(&self) -> bool {
        match self {
            Self::Check(args) => args.quiet,
            Self::Run(args) => args.quiet,
            _ => false,
        }
    }
}

/// Frees `-o` to name the output file in `export` and `report`. In these two commands, the global `--output`
/// option is replaced by a copy that has no short form.
fn with_short_option_for_file(command: clap::Command) -> clap::Command {
    let output = command.get_arguments().filter(|option| option.get_id() == "output");
    let output: Vec<_> = output.map(|option| option.clone().short(None)).collect();
    ["export", "report"]
        .into_iter()
        .fold(command, |command, name| command.mut_subcommand(name, |sub| sub.args(output.clone())))
}

/// Makes empty environment variables count as not set. Deployments often define variables for which they have
/// no value.
fn without_empty_variables(command: clap::Command) -> clap::Command {
    let empty = |name: &std::ffi::OsStr| std::env::var_os(name).is_some_and(|value| value.is_empty());
    command
        .mut_args(|argument| match argument.get_env() {
            Some(name) if empty(name) => argument.env(clap::builder::Resettable::Reset),
            _ => argument,
        })
        .mut_subcommands(without_empty_variables)
}

/// Options that every command takes.
#[derive(Debug, Args)]
#[command(next_help_heading = "General options")]
pub(crate) struct Global {
    /// How results are printed.
    #[arg(long, short, global = true, value_enum, default_value_t = Output::Text, env = "INQUISITOR_OUTPUT")]
    pub(crate) output: Output,

    /// When to use colour. `auto` means: on a terminal, unless NO_COLOR is set.
    #[arg(long, global = true, value_enum, default_value_t = Color::Auto)]
    pub(crate) color: Color,

    /// The level of the log on standard error: off, error, warn, info, debug, trace, or a filter such as
    /// `warn,inquisitor_runtime=debug`. [default: info for `serve`, else warn]
    #[arg(long, global = true, env = "LOG_LEVEL", value_name = "LEVEL")]
    pub(crate) log_level: Option<String>,

    /// The format of log lines. [default: text]
    #[arg(long, global = true, value_enum, env = "LOG_FORMAT", ignore_case = true)]
    pub(crate) log_format: Option<LogFormat>,

    /// Where `run` and `serve` send traces: an OpenTelemetry collector that accepts OTLP over HTTP, such as
    /// `http://collector:4318`.
    #[arg(
        long,
        global = true,
        env = "OTEL_EXPORTER_OTLP_ENDPOINT",
        value_name = "URL",
        value_hint = ValueHint::Url,
        hide_short_help = true
    )]
    pub(crate) otlp_endpoint: Option<String>,

    /// File with defaults for these options. [default: inquisitor/config.toml in the user's configuration folder]
    #[arg(long, global = true, env = "INQUISITOR_CONFIG", value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) config: Option<PathBuf>,
}

/// How results are printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Output {
    /// Human-readable text.
    Text,
    /// One JSON document on standard output.
    Json,
    /// One YAML document on standard output.
    Yaml,
}

/// When to use colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Color {
    /// Only on a terminal.
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum LogFormat {
    /// A JSON object for each line.
    Json,
    /// Human-readable text.
    Text,
}

/// The subcommands. If a variant has no doc comment, its help text is on the type that holds its options.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Check(Box<Check>),
    Layout(layout::LayoutArgs),
    Run(Run),
    Validate(Validate),
    Example(Example),
    /// Print the JSON Schema of manifests.
    Schema,
    Serve(Box<Serve>),
    Submit(Submit),
    Apply(Apply),
    Inquiry(InquiryArgs),
    /// List and acknowledge the alarms of continuous inquiries.
    #[command(subcommand)]
    Alarm(AlarmCommand),
    Receiver(ReceiverArgs),
    Site(site::SiteArgs),
    /// Plan times without alarms, such as for cleaning or calibration.
    #[command(subcommand)]
    Pause(PauseCommand),
    /// Fetch the daily, weekly or monthly findings and reports of a continuous inquiry.
    #[command(subcommand)]
    Period(PeriodCommand),
    Report(Report),
    Import(Box<Import>),
    Export(Export),
    Verify(Verify),
    /// Write, build, check and try plugins, and upload them to a host.
    #[command(subcommand)]
    Plugin(Plugin),
    /// Read and verify the ledger of a host, or of a data directory.
    #[command(subcommand)]
    Ledger(Ledger),
    Tenant(TenantArgs),
    /// Explain why a host refuses an inquiry, and how to allow it.
    #[command(subcommand)]
    Policy(PolicyCommand),
    Key(KeyArgs),
    /// Show an overview of a host's status.
    ///
    /// Exits 1 if the host is not ready.
    Status,
    Raft(RaftArgs),
    Controller(controller::Controller),
    /// Back up a cluster, verify backups, and restore them.
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Check the stored data of a host, and repair them from a backup.
    #[command(subcommand)]
    Storage(StorageCommand),
    /// Manage contexts, which are named pairs of a server and a key.
    #[command(subcommand)]
    Context(ContextCommand),
    /// Print a completion script for a shell.
    #[command(
        after_help = "Example:\n  inquisitor completions bash > ~/.local/share/bash-completion/completions/inquisitor"
    )]
    Completions {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// Write the manual pages, one for each command.
    #[command(after_help = "Example:\n  inquisitor man ~/.local/share/man/man1")]
    Man {
        /// The folder to write to.
        #[arg(value_hint = ValueHint::DirPath)]
        dir: PathBuf,
    },
}

/// Run an inquiry on this machine and print its finding.
///
/// Progress goes to standard error, and the finding to standard output. An instrument with a `probeInterval`
/// is not observed continuously, but only as often as the steps specify.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor run examples/cold-chain/inquiry.yaml
  inquisitor run inquiry.yaml --output json > finding.json
  inquisitor run inquiry.yaml --data-dir ./state       # keeps the ledger; run again to finish after a crash
  inquisitor run inquiry.yaml --plugin target/my-probe.wasm

Exit codes: 0 verified, 1 error, 2 usage, 3 inconclusive, 4 falsified.")]
pub(crate) struct Run {
    /// The manifest; `-` reads standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) manifest: PathBuf,

    #[command(flatten)]
    pub(crate) inputs: Inputs,

    /// Only send the manifest's cleanup steps, such as after a cleanup that failed.
    #[arg(long, conflicts_with_all = ["bundle", "readings", "junit"])]
    pub(crate) cleanup: bool,

    #[command(flatten)]
    pub(crate) results: ResultFiles,

    /// Where the ledger and all records are kept. If this folder holds an interrupted inquiry of the same
    /// manifest, that inquiry is resumed, unless it is a procedure. [default: a temporary folder]
    #[arg(long, value_name = "DIR", env = "DATA_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) data_dir: Option<PathBuf>,

    /// Write the reports and charts that the manifest asks for into this folder.
    #[arg(long, value_name = "DIR", env = "ARTIFACT_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) artifact_dir: Option<PathBuf>,

    /// Write a bundle with the finding and all its evidence to this file, for `inquisitor verify`. A `.pdf`
    /// file gets the report with the bundle attached.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) bundle: Option<PathBuf>,

    /// Include the whole answers of devices that need a login, and files with rows that were not judged, so that `verify` can
    /// replay their steps.
    #[arg(long, requires = "bundle")]
    pub(crate) whole_answers: bool,

    #[command(flatten)]
    pub(crate) stamping: proof::Stamping,

    /// A secret that the manifest may refer to as `${NAME}`, taken from the environment or the secret folder. Repeatable.
    #[arg(long, value_name = "NAME")]
    pub(crate) allow_secret: Vec<String>,

    /// Folder with a file for each secret.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_SECRET_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) secret_dir: Option<PathBuf>,

    /// A serial port that the manifest may grant, such as `balance=/dev/ttyUSB0,9600,8N1`. Append `,rtscts`
    /// or `,xonxoff` for flow control. Repeatable, or separated by semicolons.
    #[arg(long, value_name = "NAME=DEVICE", env = "SERIAL_PORTS", value_delimiter = ';')]
    pub(crate) serial_port: Vec<SerialPort>,

    /// Show no progress.
    #[arg(long, short)]
    pub(crate) quiet: bool,

    #[command(flatten)]
    pub(crate) sources: PluginSources,
}

/// Check manifests and report every mistake.
///
/// Exits 0 if all are valid, 1 if one is not, 2 if one cannot be read.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  inquisitor validate manifests/*.yaml")]
pub(crate) struct Validate {
    /// The manifests; `-` reads standard input.
    #[arg(required = true, value_hint = ValueHint::FilePath)]
    pub(crate) manifests: Vec<PathBuf>,

    #[command(flatten)]
    pub(crate) sources: PluginSources,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::secret::Secret;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::described().debug_assert();
    }

    fn cli(words: &str) -> Result<Cli, clap::Error> {
        Cli::of(words.split(' ').map(OsString::from))
    }

    #[test]
    fn a_host_is_named_before_a_command_or_after_it() {
        for words in [
            "inquisitor --server http://h --key k plugin push f.wasm",
            "inquisitor plugin --server http://h push f.wasm --key k",
            "inquisitor --key k inquiry list --server http://h",
            "inquisitor status --server http://h --key k",
        ] {
            let remote = cli(words).unwrap().remote;
            let key = remote.key.as_ref().map(Secret::expose);
            assert_eq!((remote.server.as_deref(), key), (Some("http://h"), Some("k")), "{words}");
        }
    }

    #[test]
    fn a_command_that_asks_no_host_takes_none() {
        for (words, refused) in [
            (
                "inquisitor --server http://h validate m.yaml",
                "`inquisitor validate` asks no host: leave out --server",
            ),
            (
                "inquisitor plugin check f.wasm --key-file k",
                "`inquisitor plugin check` asks no host: leave out --key-file",
            ),
            ("inquisitor --retry-for 1s serve", "`inquisitor serve` asks no host: leave out --retry-for"),
            (
                "inquisitor context set lab --server http://h --key k",
                "`inquisitor context set` asks no host: leave out --key",
            ),
            (
                "inquisitor --context lab ledger verify f",
                "`inquisitor ledger verify` asks no host: leave out --context",
            ),
            ("inquisitor status --key a --key-file b", "--key and --key-file say the same"),
        ] {
            let error = cli(words).unwrap_err();
            assert_eq!(error.exit_code(), 2, "{words}");
            assert!(error.to_string().contains(refused), "{words}: {error}");
        }
        // `context set` has options of its own with these names.
        let own = cli("inquisitor context set lab --server http://h --key-file k --ca-file c");
        assert!(matches!(own.unwrap().command, Command::Context(ContextCommand::Set(_))));
    }
}
