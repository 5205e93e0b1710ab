//! `inquisitor plugin`: for authors of instruments, and for those who put them on a host.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum, ValueHint};
use inquisitor_manifest::spec::SerialPort;

use super::plugin_sources::PluginSources;

/// Write, build, check and try instruments, and put them on a host.
#[derive(Debug, Subcommand)]
pub(crate) enum Plugin {
    New(PluginNew),
    Build(PluginBuild),
    Install(PluginInstall),
    Check(PluginCheck),
    Compile(PluginCompile),
    Inspect(PluginInspect),
    Call(Box<PluginCall>),
    Dev(Box<PluginDev>),
    Test(PluginTest),
    Publish(PluginPublish),
    List(Box<PluginList>),
    Push(PluginPush),
    /// Move the running inquiries that use an older version of a plugin to this one. Exits 1 if one cannot move.
    #[command(after_help = "Example:\n  inquisitor plugin rollout ph-meter")]
    Rollout {
        /// The plugin: `name` for its newest version, `name@version`, or its digest.
        reference: String,
        /// Only the inquiries of this tenant.
        #[arg(long, value_name = "NAME")]
        tenant: Option<String>,
    },
    /// Take a plugin off a host. Refused while an inquiry that has not ended uses it.
    #[command(after_help = "Example:\n  inquisitor plugin rm ph-meter@1.2.0")]
    Rm {
        /// The plugin: `name@version`, `name`, or its digest.
        reference: String,
    },
}

/// List the plugins that manifests may name: those on this machine, or a host's where a server or context is named.
///
/// A context that is merely in use is not meant here, since `run` and `validate` take the plugins of this machine.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor plugin list
  inquisitor plugin list --server http://127.0.0.1:8000 --name ph-meter")]
pub(crate) struct PluginList {
    /// Only those of this name.
    #[arg(long, value_name = "NAME")]
    pub(crate) name: Option<String>,
    #[command(flatten)]
    pub(crate) sources: PluginSources,
}

/// Put a component on a host.
#[derive(Debug, Default, Args)]
#[command(after_help = "\
Examples:
  inquisitor plugin push target/ph-meter.wasm
  inquisitor plugin push target/ph-meter.wasm --tenant lab-a
  inquisitor plugin push oci://registry.example.com/lab/ph-meter:1.2.0
  inquisitor plugin push target/ph-meter.wasm --replace      # while you write it: no new version each time")]
pub(crate) struct PluginPush {
    /// The component, a project's folder, or a reference from which the host pulls it.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// The tenant that it is for. [default: the key's; with a key above tenants: everybody]
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,
    /// Take the place of the uploaded one with the same name and version, and accept a tag that has moved.
    #[arg(long)]
    pub(crate) replace: bool,
    /// Send your login for the registry to the host, which uses it once.
    #[arg(long)]
    pub(crate) with_login: bool,

    /// Do not wait until the host has compiled it: print where its status is.
    #[arg(long = "async")]
    pub(crate) in_background: bool,
    /// Say nothing while it is sent.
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
    /// What it is written in.
    #[arg(long, value_enum, default_value_t = Language::Rust)]
    pub(crate) language: Language,
    /// What it reads.
    #[arg(long, value_enum, default_value_t = Template::Device)]
    pub(crate) template: Template,

    /// Where to make the folder. [default: here]
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) path: Option<PathBuf>,
    /// Use the SDK for Rust in this folder, and put no copy of it into the project.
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
}

/// The instrument that a new project begins with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Template {
    /// Asks a device over TCP or a serial port, and comes with its simulator.
    Device,
    /// Reads a column of the inquiry's data.
    Table,
}

/// Build an instrument, in Rust, Python or TypeScript, to a component.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  inquisitor plugin build plugins/echo --out echo.wasm")]
pub(crate) struct PluginBuild {
    /// The folder with its Cargo.toml, pyproject.toml or package.json.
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
    /// Runs Python scripts that stand in a manifest.
    Python,
}

/// Say whether a file is a component that this host runs, and if not, what is missing.
///
/// Exits 0 if it is, 1 if it is not.
#[derive(Debug, Args)]
pub(crate) struct PluginCheck {
    /// The component.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}

/// Compile components ahead, for a host's image or package.
///
/// The code runs on any processor of this architecture. A host takes it from `../lib/inquisitor/compiled` beside its binary, where
/// root alone can write there; it compiles for itself what it does not find.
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

/// Print what a component says of itself.
#[derive(Debug, Args)]
pub(crate) struct PluginInspect {
    /// The component's file, or the name of a shipped plugin, as `table`.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}

/// Run one observation under the real sandbox.
#[derive(Debug, Args)]
#[command(after_help = r#"Examples:
  inquisitor plugin call echo.wasm --step '{"message": "hello"}'
  inquisitor plugin call table.wasm --params '{"value": "temperature"}' --substrate shipment.csv
  inquisitor plugin call probe.wasm --substrate '{"type": "synthetic", "generator": "gaussian", "parameters": {"samples": 10}}'
  inquisitor plugin call modbus.wasm --params @modbus.json --allow-tcp 10.0.0.5:502"#)]
pub(crate) struct PluginCall {
    /// A component's file or reference, a project's folder, the name of a shipped plugin, as `table`, or a script in Python that stands in for one in a manifest.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// Write the conversation with devices and the readings to this file, for `plugin test`.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with_all = ["allow_read", "allow_write"])]
    pub(crate) record: Option<PathBuf>,

    #[command(flatten)]
    pub(crate) options: CallOptions,
}

/// Call a project on each save, and show its readings and logs.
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

/// Replay what `plugin call --record` has recorded, and show where bytes or readings differ. Exits 1 if any do.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  inquisitor plugin test\n  inquisitor plugin test target/ph-meter.wasm bench.yaml"
)]
pub(crate) struct PluginTest {
    /// The plugin, as for `plugin call`, and then the recordings. [default: the project here, and its tests/*.yaml]
    #[arg(value_hint = ValueHint::AnyPath)]
    pub(crate) paths: Vec<PathBuf>,

    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}

/// Put a component into an OCI registry, with the login that `docker login` has stored.
///
/// Prints the reference with its digest, as cosign takes it.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  inquisitor plugin publish target/ph-meter.wasm oci://registry.example.com/lab/ph-meter:1.2.0"
)]
pub(crate) struct PluginPublish {
    /// The component, or a project's folder.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,

    /// Where it goes: `oci://REGISTRY/NAME:TAG`.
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
    /// Limit on memory, as `64MiB`.
    #[arg(long, value_name = "SIZE")]
    pub(crate) memory: Option<String>,
    /// Limit on wall time, as `10s`.
    #[arg(long, value_name = "DURATION")]
    pub(crate) wall: Option<String>,
    /// Limit on instructions; also reports how many were used.
    #[arg(long)]
    pub(crate) fuel: Option<u64>,
    /// Let it speak HTTP with this `host:port`. Repeatable.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) allow_http: Vec<String>,
    /// Let it speak TCP with this `host:port`. Repeatable.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) allow_tcp: Vec<String>,
    /// Let it use this serial port, as `balance=/dev/ttyUSB0,9600,8N1`. Repeatable.
    #[arg(long, value_name = "NAME=DEVICE")]
    pub(crate) serial_port: Vec<SerialPort>,
    /// Speak TLS for it with the addresses of --allow-tcp.
    #[arg(long)]
    pub(crate) tls: bool,
    /// The certificate (PEM) of the servers or of their authority, for TLS and HTTPS.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) trust: Option<PathBuf>,
    /// Let it read this folder. Repeatable.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) allow_read: Vec<PathBuf>,
    /// Let it read and write this folder. Repeatable.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) allow_write: Vec<PathBuf>,
    /// Seed of its randomness and of a synthetic substrate.
    #[arg(long, default_value_t = 0)]
    pub(crate) seed: u64,
    /// Where compiled code is kept between runs.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}
