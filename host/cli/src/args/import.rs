//! Options of `inquisitor import`.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use inquisitor_check::Reading;

use super::layout::LayoutFolder;
use super::plugin_sources::PluginSources;

/// Add the history of an earlier system to a watch.
///
/// Reads the file as `inquisitor check` does, and adds its readings from before the watch began to one sensor. Charts and
/// reports of a range then include them, marked as imported. They raise no alarm. A reading is never added twice.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor import pharmacy fridge-2025.csv --time-zone Europe/Berlin --accuracy 0.5
  inquisitor import warehouse export.xlsx --instrument aisle-3 --column 'Probe 3' --accuracy 0.3")]
pub(crate) struct Import {
    /// The id of the watch's manifest, or of one of its inquiries.
    #[arg(value_name = "WATCH")]
    pub(crate) id: String,

    /// The export of the earlier system.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,

    /// The watch's instrument that gets the readings. [default: its only instrument]
    #[arg(long, value_name = "ID")]
    pub(crate) instrument: Option<String>,

    /// The quantity of the readings. [default: the only one that a requirement judges at the instrument]
    #[arg(long, value_name = "NAME")]
    pub(crate) quantity: Option<String>,

    /// The sensor to read from a file that has several. Give its label, its serial number or a pattern.
    #[arg(long, value_name = "NAME")]
    pub(crate) sensor: Option<String>,

    /// The earlier system's accuracy, which is the ± value in its data sheet, in the unit of the watch's limits.
    #[arg(long, value_parser = inquisitor_check::accuracy, value_name = "NUMBER")]
    pub(crate) accuracy: Option<f64>,

    /// Import the other rows if some cannot be read.
    #[arg(long)]
    pub(crate) skip_unreadable: bool,

    #[command(flatten)]
    pub(crate) reading: Reading,

    #[command(flatten)]
    pub(crate) layouts: LayoutFolder,

    #[command(flatten, next_help_heading = "Running")]
    pub(crate) sources: PluginSources,
}
