//! Options of `inquisitor check`.

use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueHint};
use inquisitor_check::Options;

use super::layout::LayoutFolder;
use super::plugin_sources::PluginSources;

/// Check that the readings in logger exports stayed within limits.
///
/// Reads text files (CSV and the like), workbooks and JSON lines as loggers write them. Each logger is an instrument, and so is
/// each sensor of a file that has a column of sensor names. The command writes a manifest and runs it like `inquisitor run`.
/// With --server or --context, it submits the manifest and the files to that host.
///
/// At a terminal, the command first shows how it reads a new kind of file, and saves your answer as a layout.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("asked").args(["min", "max", "limits", "max_mkt", "humidity_min", "humidity_max"]).required(true).multiple(true))]
#[command(args_override_self = true)]
#[command(after_help = "\
Examples:
  inquisitor check logger-*.csv --min 2 --max 8 --unit °C --accuracy 0.5 --report shipment.pdf
  inquisitor check exports/ --limits refrigerated --shipment 4711 --report shipment.pdf
  inquisitor check store.csv --min 15 --max 25 --unit C --humidity-max 60
  inquisitor check freezer.xlsx --max -15 --unit C --from 2026-03-02 --until 2026-03-09
  inquisitor check fridge.csv --min 2 --max 8 --allow-per-excursion 30min --allow-up-to 15
  inquisitor check mapping.csv --min 15 --max 25 --unit C --column 'Probe *' --save mapping.yaml

Exit codes: 0 within limits, 1 error, 2 usage or a question about a file, 3 cannot be decided, 4 out of limits.")]
pub(crate) struct Check {
    /// The logger exports, or folders that contain them.
    #[arg(required = true, value_name = "FILE", value_hint = ValueHint::AnyPath)]
    pub(crate) files: Vec<PathBuf>,

    #[command(flatten)]
    pub(crate) options: Options,

    /// Write the compliance report to this file: .pdf, .html, .md or .json. An earlier report is moved
    /// aside, and any other file is refused.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) report: Option<PathBuf>,

    /// Write the manifest to a new file, with every detected option. `inquisitor run FILE` repeats the check.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) save: Option<PathBuf>,

    /// Write a bundle with the finding, the exports and all other evidence to this file, for
    /// `inquisitor verify`. A `.pdf` file gets the report with the bundle attached.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) bundle: Option<PathBuf>,

    /// Include a file in the bundle even if `--sensor` leaves some of its rows out, so that `verify` can parse it again.
    #[arg(long, requires = "bundle")]
    pub(crate) whole_answers: bool,

    /// Show how the files are read and ask for confirmation, also if a layout recognizes them.
    #[arg(long, help_heading = "Layouts")]
    pub(crate) review: bool,

    /// Save how the files are read as a layout of this name, without a question. They must be of one kind.
    #[arg(long, value_name = "NAME", value_parser = layout_name, help_heading = "Layouts")]
    pub(crate) save_layout: Option<String>,

    #[command(flatten)]
    pub(crate) layouts: LayoutFolder,

    #[command(flatten)]
    pub(crate) stamping: super::proof::Stamping,

    /// Where the ledger and all records are kept. [default: a temporary folder]
    #[arg(long, value_name = "DIR", env = "DATA_DIR", value_hint = ValueHint::DirPath, help_heading = RUNNING)]
    pub(crate) data_dir: Option<PathBuf>,

    /// Also show the role of each column, the figures of each logger, the decision rule and the ledger's root.
    #[arg(long, short)]
    pub(crate) verbose: bool,

    /// Show no progress.
    #[arg(long, short, help_heading = RUNNING)]
    pub(crate) quiet: bool,

    #[command(flatten, next_help_heading = RUNNING)]
    pub(crate) sources: PluginSources,
}

const RUNNING: &str = "Running";

fn layout_name(text: &str) -> Result<String, String> {
    inquisitor_substrate::layout::check_name(text).map(|()| text.to_owned())
}
