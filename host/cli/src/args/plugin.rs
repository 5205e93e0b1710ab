//! Options of `inquisitor plugin`, the commands for writing plugins and for uploading them to a host.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum, ValueHint};
use inquisitor_manifest::spec::SerialPort;

use super::plugin_sources::PluginSources;

/// Write, build, check and try plugins, and upload them to a host.
#[derive(Debug, Subcommand)]
pub(crate) enum Plugin {
    New(PluginNew),
    Build(PluginBuild),
    Install(PluginInstall),
    Check(PluginCheck),
    Compile(PluginCompile),
    Inspect(PluginInspect),
    Call(Box<PluginCall>),
    Certificate(PluginCertificate),
    Dev(Box<PluginDev>),
    Test(PluginTest),
    Publish(PluginPublish),
    List(Box<PluginList>),
    Push(PluginPush),
    Capture(PluginCapture),
    Rollout(PluginRollout),
    /// Remove a plugin from a host. Refused while an unfinished inquiry uses the plugin.
    #[command(after_help = "Example:\n  inquisitor plugin rm ph-meter@1.2.0")]
    Rm {
        /// The plugin: `name@version`, `name`, or its digest.
        reference: String,
    },
}

/// List the plugins on this machine, or the plugins of a host if you name a server or a context.
///
/// The current context is ignored unless you name it, because `run` and `validate` use the plugins on this
/// machine.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor plugin list
  inquisitor plugin list --server http://127.0.0.1:8000 --name ph-meter")]
pub(crate) struct PluginList {
    /// Only plugins with this name.
    #[arg(long, value_name = "NAME")]
    pub(crate) name: Option<String>,
    #[command(flatten)]
    pub(crate) sources: PluginSources,
}

/// Upload a plugin to a host.
#[derive(Debug, Default, Args)]
#[command(after_help = "\
Examples:
  inquisitor plugin push target/ph-meter.wasm
  inquisitor plugin push target/ph-meter.wasm --tenant lab-a
  inquisitor plugin push oci://registry.example.com/lab/ph-meter:1.2.0
  inquisitor plugin push target/ph-meter.wasm --replace      # while you write it: no new version each time")]
pub(crate) struct PluginPush {
    /// The component's file, a project's folder, or a registry reference from which the host pulls the
    /// component.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// The tenant that gets the plugin. [default: the key's tenant, or all tenants if the key has none]
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,
    /// Replace an uploaded plugin with the same name and version, and accept a registry tag that now points
    /// to different content.
    #[arg(long)]
    pub(crate) replace: bool,
    /// Send your login for the registry to the host, which uses it once.
    #[arg(long)]
    pub(crate) with_login: bool,

    /// Do not wait until the host has compiled the plugin. Print the address of the upload's status instead.
    #[arg(long = "async")]
    pub(crate) in_background: bool,
    /// Show no progress.
    #[arg(long, short)]
    pub(crate) quiet: bool,
}

/// Start a new instrument from the template.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor plugin new ph-meter && cd ph-meter && cargo test && inquisitor plugin build
  inquisitor plugin new ph-meter --language python && cd ph-meter && python3 -m pytest && inquisitor plugin build")]
pub(crate) struct PluginNew {
    /// Name of the instrument and its folder: lower case, digits and hyphens.
    pub(crate) name: String,
    /// The language of the new project.
    #[arg(long, value_enum, default_value_t = Language::Rust)]
    pub(crate) language: Language,
    /// The template to start from, which decides what the instrument reads.
    #[arg(long, value_enum, default_value_t = Template::Device)]
    pub(crate) template: Template,

    /// Where to create the project's folder. [default: the current folder]
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) path: Option<PathBuf>,
    /// Use the Rust SDK in this folder instead of copying the SDK into the project.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_SDK", value_hint = ValueHint::DirPath)]
    pub(crate) sdk: Option<PathBuf>,
}

/// A language that instruments are written in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Language {
    /// A crate.
    Rust,
    /// A folder with a pyproject.toml.
    Python,
    /// A folder with a package.json.
    #[value(alias = "javascript")]
    Typescript,
    /// A folder with a plugin.toml, for sources in C and C++.
    C,
}

/// The template for a new project.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Template {
    /// Queries a device over TCP or a serial port, and includes a simulator of the device.
    Device,
    /// Reads a column of the inquiry's data.
    Table,
}

/// Build a Rust, Python, TypeScript or C project into a component.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  inquisitor plugin build plugins/echo --out echo.wasm")]
pub(crate) struct PluginBuild {
    /// The folder with the project's Cargo.toml, pyproject.toml, package.json or plugin.toml.
    #[arg(default_value = ".", value_hint = ValueHint::DirPath)]
    pub(crate) dir: PathBuf,
    /// Where to write the component. [default: target/NAME.wasm in the instrument's folder]
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) out: Option<PathBuf>,
}

/// Build and install a plugin that is too large to be part of this binary.
///
/// Needs Python 3.11 or later with venv, and downloads packages with pip. It takes a few minutes. Run it again after an upgrade to
/// get the new version of the plugin.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  inquisitor plugin install python")]
pub(crate) struct PluginInstall {
    /// The plugin.
    #[arg(value_enum)]
    pub(crate) name: Installable,
    /// The folder to install it in. [default: the folder of shipped plugins, usually ../lib/inquisitor/plugins beside this binary]
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) dir: Option<PathBuf>,
    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}

/// A plugin whose sources are part of this binary.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Installable {
    /// Runs Python scripts that are written in a manifest.
    Python,
}

/// Check whether this host can run a component, and list the problems if it cannot.
///
/// Exits 0 if the component can run, 1 if it cannot.
#[derive(Debug, Args)]
pub(crate) struct PluginCheck {
    /// The component.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}

/// Compile components ahead of time, for a host's image or package.
///
/// The code runs on any processor of this architecture. A host loads it from `../lib/inquisitor/compiled`,
/// relative to its binary, provided that only root can write to that folder. The host compiles any component
/// that it does not find there.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  inquisitor plugin compile /usr/local/lib/inquisitor/plugins/*.wasm --out /usr/local/lib/inquisitor/compiled"
)]
pub(crate) struct PluginCompile {
    /// The components.
    #[arg(required = true, value_hint = ValueHint::FilePath)]
    pub(crate) files: Vec<PathBuf>,
    /// The folder to write to.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) out: PathBuf,
}

/// Print the metadata that a component declares.
#[derive(Debug, Args)]
pub(crate) struct PluginInspect {
    /// The component's file, or the name of a shipped plugin, such as `table`.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}

/// Run one observation, or several rounds, under the real sandbox.
#[derive(Debug, Args)]
#[command(after_help = r#"Examples:
  inquisitor plugin call echo.wasm --step '{"message": "hello"}'
  inquisitor plugin call table.wasm --params '{"value": "temperature"}' --substrate shipment.csv
  inquisitor plugin call probe.wasm --substrate '{"type": "synthetic", "generator": "gaussian", "parameters": {"samples": 10}}'
  inquisitor plugin call modbus.wasm --params @modbus.json --allow-tcp 10.0.0.5:502
  inquisitor plugin call . --allow-tcp 10.0.0.5:502 --rounds 3 --every 5s
  inquisitor plugin call bacnet --list --params '{"address": "10.0.0.5:47808"}' --allow-udp 10.0.0.5:47808"#)]
pub(crate) struct PluginCall {
    /// The plugin to call: a component's file or registry reference, a project's folder, the name of a
    /// shipped plugin such as `table`, or a Python script like those in a manifest.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// Record the traffic with devices and the readings in this file, for `plugin test`.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with_all = ["allow_read", "allow_write"])]
    pub(crate) record: Option<PathBuf>,
    /// List the values that the device offers. A text narrows the list: a part of a name, an OID for `snmp`, or a
    /// node for `opcua`.
    #[arg(long, value_name = "TEXT", num_args = 0..=1, require_equals = true, default_missing_value = "")]
    pub(crate) list: Option<String>,
    /// A file that says what the device's values mean, for the list of `snmp` or `modbus`.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, requires = "list")]
    pub(crate) profile: Option<PathBuf>,
    /// Call the plugin this many times, as a watch does. It keeps its state and its connection.
    #[arg(long, value_name = "COUNT", conflicts_with_all = ["record", "list"], value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) rounds: Option<u32>,
    /// The time from the start of one round to the next. [default: 1s]
    #[arg(long, value_name = "DURATION", requires = "rounds")]
    pub(crate) every: Option<crate::quantity::Period>,

    #[command(flatten)]
    pub(crate) options: CallOptions,
}

/// Make the certificate and the key with which the plugin `opcua` identifies itself to servers.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  inquisitor plugin certificate --out opcua-client")]
pub(crate) struct PluginCertificate {
    /// The folder for the files.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) out: PathBuf,
}

/// Call a project's plugin each time a file is saved, and show its readings and logs.
///
/// If a server or a context is named, each save also replaces the plugin on that host.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  inquisitor plugin dev --allow-tcp 127.0.0.1:5025")]
pub(crate) struct PluginDev {
    /// The project's folder.
    #[arg(default_value = ".", value_hint = ValueHint::DirPath)]
    pub(crate) dir: PathBuf,

    #[command(flatten)]
    pub(crate) options: CallOptions,
}

/// Replay the recordings of `plugin call --record`, and show where bytes or readings differ. Exits 1 if there
/// are differences.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  inquisitor plugin test\n  inquisitor plugin test target/ph-meter.wasm bench.yaml"
)]
pub(crate) struct PluginTest {
    /// The plugin, as for `plugin call`, followed by recordings or bundles. [default: the project in the current
    /// folder, and its tests/*.yaml]
    #[arg(value_hint = ValueHint::AnyPath)]
    pub(crate) paths: Vec<PathBuf>,

    /// Make the recordings expect the outcome and the readings that the plugin gives now.
    #[arg(long)]
    pub(crate) accept: bool,

    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}

/// Write the latest failure of an instrument on a host as a recording for `plugin test`.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  inquisitor plugin capture tank --instrument ph\n  inquisitor plugin capture tank --instrument ph --round 4711 --out tests/calm.yaml"
)]
pub(crate) struct PluginCapture {
    /// Id of the inquiry, or of its manifest.
    pub(crate) watch: String,

    /// The instrument. It may be left out if the inquiry has only one.
    #[arg(long, value_name = "ID")]
    pub(crate) instrument: Option<String>,

    /// Capture this round instead. `inquiry logs` shows the numbers.
    #[arg(long, value_name = "NUMBER")]
    pub(crate) round: Option<u32>,

    /// Capture the latest round whose value opened an alarm instead.
    #[arg(long, conflicts_with = "round")]
    pub(crate) alarm: bool,

    /// Capture a device that needs a login, with its whole answers.
    #[arg(long)]
    pub(crate) whole_answers: bool,

    /// The file to write. [default: a file in `tests`, named after the outcome and the time]
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) out: Option<PathBuf>,
}

/// Move the running inquiries that use a plugin to a newer or an older version.
///
/// The host replays recent rounds with that version, moves one inquiry, waits for its first round, and moves the others.
/// If an instrument that worked now fails, they all go back. Exits 1 unless every inquiry has moved.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  inquisitor plugin rollout ph-meter --dry-run\n  inquisitor plugin rollout ph-meter\n  inquisitor plugin rollout ph-meter@1.0.0"
)]
pub(crate) struct PluginRollout {
    /// The plugin: `name` for its newest version, `name@version`, or its digest.
    pub(crate) reference: String,

    /// Only the inquiries of this tenant.
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,

    /// Only replay recent rounds, and move nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,

    /// Move all inquiries at once, without a replay and without going back.
    #[arg(long, conflicts_with_all = ["dry_run", "wait"])]
    pub(crate) force: bool,

    /// How long to wait for a first round. [default: 120]
    #[arg(long, value_name = "SECONDS")]
    pub(crate) wait: Option<u64>,
}

/// Publish a component to an OCI registry, using the login that `docker login` has stored.
///
/// Prints the reference with its digest, in the form that cosign accepts.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  inquisitor plugin publish target/ph-meter.wasm oci://registry.example.com/lab/ph-meter:1.2.0"
)]
pub(crate) struct PluginPublish {
    /// The component, or a project's folder.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,

    /// The reference to publish to: `oci://REGISTRY/NAME:TAG`.
    pub(crate) reference: inquisitor_registry::Reference,

    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}

#[derive(Debug, Default, Args)]
pub(crate) struct CallOptions {
    /// Parameters of the instrument: JSON, or `@FILE`.
    #[arg(long, value_name = "JSON", default_value = "{}")]
    pub(crate) params: String,
    /// Parameters of the step: JSON, or `@FILE`.
    #[arg(long, value_name = "JSON", default_value = "{}")]
    pub(crate) step: String,
    /// The data: a csv, tsv or jsonl file, or a substrate source as JSON.
    #[arg(long, value_name = "FILE|JSON", value_hint = ValueHint::FilePath)]
    pub(crate) substrate: Option<String>,
    /// Limit on memory, such as `64MiB`.
    #[arg(long, value_name = "SIZE")]
    pub(crate) memory: Option<String>,
    /// Limit on wall-clock time, such as `10s`.
    #[arg(long, value_name = "DURATION")]
    pub(crate) wall: Option<String>,
    /// Limit on instructions; also reports how many were used.
    #[arg(long)]
    pub(crate) fuel: Option<u64>,
    /// Allow the plugin to send HTTP requests to this `host:port`. Repeatable.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) allow_http: Vec<String>,
    /// The user name for the servers in --allow-http, if they ask for a login.
    #[arg(long, value_name = "USER", requires = "allow_http")]
    pub(crate) http_user: Option<String>,
    /// That user's password.
    #[arg(long, value_name = "PASSWORD", env = "INQUISITOR_HTTP_PASSWORD", hide_env_values = true)]
    pub(crate) http_password: Option<String>,
    /// Allow the plugin to open TCP connections to this `host:port`. Repeatable.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) allow_tcp: Vec<String>,
    /// Allow the plugin to exchange UDP datagrams with this `host:port`. Repeatable.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) allow_udp: Vec<String>,
    /// Allow the plugin to use this serial port, such as `balance=/dev/ttyUSB0,9600,8N1`. Repeatable.
    #[arg(long, value_name = "NAME=DEVICE")]
    pub(crate) serial_port: Vec<SerialPort>,
    /// Use TLS for the plugin's connections to the addresses in --allow-tcp.
    #[arg(long)]
    pub(crate) tls: bool,
    /// The certificate (PEM) to trust for TLS and HTTPS: the server's own, or that of its certificate
    /// authority.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) trust: Option<PathBuf>,
    /// Allow the plugin to read this folder. Repeatable.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) allow_read: Vec<PathBuf>,
    /// Allow the plugin to read and write this folder. Repeatable.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) allow_write: Vec<PathBuf>,
    /// Seed for the plugin's random numbers and for a synthetic substrate.
    #[arg(long, default_value_t = 0)]
    pub(crate) seed: u64,
    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}
