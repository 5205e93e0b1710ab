//! The options for connecting to a host. Every command that contacts a host accepts them, before or after the
//! command's name.

use std::path::PathBuf;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, ValueHint};

use crate::quantity::Period;
use crate::secret::Secret;

/// Options of every command that contacts a host.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Connection")]
pub(crate) struct Remote {
    /// Address of the host, such as `https://inquisitor.example:8000`. Proxy settings in the environment are
    /// ignored. [default: the context's server, else http://127.0.0.1:8000]
    #[arg(long, global = true, env = "INQUISITOR_SERVER", value_name = "URL", value_hint = ValueHint::Url)]
    pub(crate) server: Option<String>,

    /// The API key. Other users of this machine can see command-line options, so prefer the environment
    /// variable or `--key-file`.
    #[arg(long, global = true, env = "INQUISITOR_KEY", hide_env_values = true, value_name = "KEY")]
    pub(crate) key: Option<Secret>,

    /// File with the API key. [default: the context's key]
    #[arg(long, global = true, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) key_file: Option<PathBuf>,

    /// The named server and key to use; see `inquisitor context`. [default: the current context, unless a
    /// server is named]
    #[arg(long, global = true, env = "INQUISITOR_CONTEXT", value_name = "NAME")]
    pub(crate) context: Option<String>,

    /// Certificates (PEM) of the certificate authorities to trust instead of the system's.
    #[arg(long, global = true, env = "INQUISITOR_CA_FILE", value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) ca_file: Option<PathBuf>,

    /// The timeout for one response, such as `30s`. Uploads and streams may take longer, as long as they keep
    /// transferring data.
    #[arg(long, global = true, value_name = "DURATION", default_value = "30s")]
    pub(crate) timeout: Period,

    /// How long to retry while the host is unreachable or busy; `0s` turns retries off. Only requests that
    /// are safe to repeat are retried. A host that is loading its plugins gets at least 5 minutes.
    #[arg(long, global = true, value_name = "DURATION", default_value = "30s")]
    pub(crate) retry_for: Period,

    /// The reason for a change, which only some commands offer. See [`Remote::because`].
    #[arg(skip)]
    pub(crate) reason: Option<String>,
}

/// The commands that contact no host. Each entry also covers the command's subcommands.
const ASK_NOBODY: &[&[&str]] = &[
    &["run"],
    &["validate"],
    &["verify"],
    &["schema"],
    &["serve"],
    &["completions"],
    &["example"],
    &["man"],
    &["context"],
    &["plugin", "new"],
    &["plugin", "build"],
    &["plugin", "install"],
    &["plugin", "check"],
    &["plugin", "inspect"],
    &["plugin", "call"],
    &["plugin", "test"],
    &["plugin", "publish"],
    &["ledger", "verify"],
    &["backup", "verify"],
    &["backup", "restore"],
];

/// Hides the connection options in the help of commands that contact no host.
pub(crate) fn hidden_where_nobody_is_asked(command: Command) -> Command {
    ASK_NOBODY.iter().copied().fold(command, hidden_below)
}

fn hidden_below(command: Command, path: &[&str]) -> Command {
    match path {
        // A hidden copy in the subcommand replaces the global option.
        [] => command.args(options().map(|option| option.hide(true))),
        [first, rest @ ..] => command.mut_subcommand(*first, |below| hidden_below(below, rest)),
    }
}

fn options() -> impl Iterator<Item = clap::Arg> {
    Remote::augment_args(Command::new("")).get_arguments().cloned().collect::<Vec<_>>().into_iter()
}

impl Remote {
    /// Returns these options with the reason for the command's change, which the client then sends along.
    pub(crate) fn because(&self, reason: Option<&String>) -> Self {
        Self { reason: reason.cloned(), ..self.clone() }
    }

    /// Resolves conflicts between two options for the same thing, such as a context and a server, or a key
    /// and a key file. The command line takes precedence over the environment.
    ///
    /// # Errors
    /// Returns a usage error if both a key and a key file are given, or if a connection option is given to a
    /// command that contacts no host.
    pub(crate) fn settle(&mut self, command: &mut Command, matches: &ArgMatches) -> Result<(), clap::Error> {
        let said = |id: &str| matches.value_source(id) == Some(ValueSource::CommandLine);
        let from_environment = |id: &str| matches.value_source(id) == Some(ValueSource::EnvVariable);
        if said("key") && said("key_file") {
            let message = "--key and --key-file say the same: leave one out";
            return Err(command.error(ErrorKind::ArgumentConflict, message));
        }
        if said("key_file") {
            self.key = None;
        }
        if said("context") && from_environment("server") {
            self.server = None;
        }
        if said("server") && from_environment("context") {
            self.context = None;
        }
        if names_folder(matches) || names(matches) == ["check"] {
            // Ignore a server or context from the environment, because `--data-dir` takes precedence over it.
            // Also ignore it for `check`, which uploads files only if the command line names a host.
            self.server.take_if(|_| from_environment("server"));
            self.context.take_if(|_| from_environment("context"));
        }
        let path = names(matches);
        if !ASK_NOBODY.iter().any(|nobody| path.starts_with(nobody)) {
            return Ok(());
        }
        let leaf = path.iter().try_fold(&*command, |above, name| above.find_subcommand(name));
        let is_its_own = |option: &clap::Arg| {
            leaf.into_iter()
                .flat_map(Command::get_arguments)
                .any(|own| own.get_id() == option.get_id() && !own.is_global_set())
        };
        match options().find(|option| said(option.get_id().as_str()) && !is_its_own(option)) {
            None => Ok(()),
            Some(option) => {
                let name = path.join(" ");
                let flag = option.get_long().unwrap_or_default();
                let message = format!("`inquisitor {name}` asks no host: leave out --{flag}");
                Err(command.error(ErrorKind::ArgumentConflict, message))
            }
        }
    }

    /// Returns whether the user named a host, by server or by context. Some commands work locally, and
    /// contact a host only if one is named.
    pub(crate) fn is_named(&self) -> bool {
        self.server.is_some() || self.context.is_some()
    }
}

/// The names of the command and its subcommands.
fn names(matches: &ArgMatches) -> Vec<&str> {
    commands(matches).map(|(name, _)| name).collect()
}

/// Whether the command line names the data directory to read.
fn names_folder(matches: &ArgMatches) -> bool {
    commands(matches).last().is_some_and(|(_, of)| {
        of.try_contains_id("data_dir").unwrap_or(false)
            && of.value_source("data_dir") == Some(ValueSource::CommandLine)
    })
}

fn commands(matches: &ArgMatches) -> impl Iterator<Item = (&str, &ArgMatches)> {
    std::iter::successors(matches.subcommand(), |(_, below)| below.subcommand())
}
