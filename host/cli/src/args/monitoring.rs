//! The commands for alarms, receivers, pauses and periods.

use std::path::PathBuf;

use clap::{ArgGroup, Args, Subcommand, ValueHint};

use crate::quantity::Period;

#[derive(Debug, Subcommand)]
pub(crate) enum AlarmCommand {
    List(AlarmList),
    /// Show one alarm.
    Show {
        /// Id of the alarm.
        id: String,
    },
    /// Acknowledge alarms. The ledger and the reports record who did so, when and why.
    #[command(
        alias = "acknowledge",
        after_help = "Example:\n  inquisitor alarm ack 412 --reason 'Door left open, stock checked'"
    )]
    Ack {
        /// Ids of the alarms.
        #[arg(value_name = "ID", required = true)]
        ids: Vec<String>,
        /// What happened, and what was done about it.
        #[arg(long, value_name = "TEXT")]
        reason: String,
        /// Tell people again if an alarm is still open after this time [default: 1h].
        #[arg(long = "for", value_name = "DURATION")]
        cover: Option<String>,
    },
}

/// List the alarms that are open or unacknowledged, newest first.
#[derive(Debug, Args)]
pub(crate) struct AlarmList {
    /// Only alarms of this inquiry, its predecessors and its successors.
    #[arg(long, value_name = "ID")]
    pub(crate) inquiry: Option<String>,
    /// Only alarms of sensors whose labels meet a selector, such as `region=north,floor in (1,2)`.
    #[arg(long, short = 'l', visible_alias = "selector", value_name = "SELECTOR")]
    pub(crate) labels: Option<String>,
    /// Only alarms of this tenant.
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,
    /// Also list alarms that are both closed and acknowledged.
    #[arg(long)]
    pub(crate) all: bool,
}

/// Manage and test the receivers that are notified of alarms.
#[derive(Debug, Args)]
pub(crate) struct ReceiverArgs {
    /// The tenant that owns the receivers. [default: the key's tenant]
    #[arg(long, value_name = "NAME", global = true)]
    pub(crate) tenant: Option<String>,
    #[command(subcommand)]
    pub(crate) command: ReceiverCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum ReceiverCommand {
    /// List the named receivers, and every receiver that is failing.
    List,
    /// Add or replace a named receiver.
    #[command(
        after_help = "Example:\n  echo '{ type: ntfy, url: \"https://ntfy.example.com/lab\" }' | inquisitor receiver set phones -"
    )]
    Set {
        /// The name by which manifests refer to the receiver.
        name: String,
        /// YAML or JSON with the fields of an entry of `alarms.notify`; `-` for standard input.
        #[arg(value_hint = ValueHint::FilePath)]
        file: PathBuf,
        /// Why the change is made, for the audit trail.
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Remove a named receiver.
    Remove {
        /// The name of the receiver.
        name: String,
        /// Why the change is made, for the audit trail.
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Send a test notice. Exits 1 if a receiver does not accept it.
    Test {
        /// The name of a receiver.
        #[arg(required_unless_present = "inquiry")]
        name: Option<String>,
        /// Test all receivers of this inquiry's alarms instead.
        #[arg(long, value_name = "ID", conflicts_with_all = ["name", "tenant"])]
        inquiry: Option<String>,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum PauseCommand {
    Add(PauseAdd),
    /// List the pauses of an inquiry.
    List {
        /// Id of the inquiry, or of its manifest.
        id: String,
    },
    /// End a pause now, or cancel a pause that has not begun.
    End {
        /// Id of the inquiry, or of its manifest.
        id: String,
        /// Id of the pause.
        pause: u64,
    },
}

/// Plan a pause. No alarm opens during a pause, but the readings still count towards the verdict.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor pause add ID --for 45min --reason Cleaning
  inquisitor pause add ID --from 2027-01-04T08:00+01:00 --until 2027-01-04T10:00+01:00 --instrument shelf --reason Calibration")]
#[command(group(ArgGroup::new("end").required(true).args(["until", "length"])))]
pub(crate) struct PauseAdd {
    /// Id of the inquiry, or of its manifest.
    pub(crate) id: String,
    /// When the pause begins, including the offset from UTC. [default: now]
    #[arg(long, value_name = "TIME", value_parser = moment)]
    pub(crate) from: Option<jiff::Timestamp>,
    /// When the pause ends, including the offset from UTC.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    pub(crate) until: Option<jiff::Timestamp>,
    /// How long the pause lasts.
    #[arg(long = "for", value_name = "DURATION")]
    pub(crate) length: Option<Period>,
    /// Pause only the alarms of this instrument. Repeatable.
    #[arg(long, value_name = "ID")]
    pub(crate) instrument: Vec<String>,
    /// The reason for the pause.
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
}

fn moment(text: &str) -> Result<jiff::Timestamp, &'static str> {
    text.parse().map_err(|_| "write the date, the time and the offset from UTC, as in 2027-01-04T16:00+01:00")
}

#[derive(Debug, Subcommand)]
pub(crate) enum PeriodCommand {
    /// List the closed periods of an inquiry, newest first.
    List {
        /// Id of the inquiry, or of its manifest.
        id: String,
    },
    /// Print the finding of a period.
    ///
    /// Exits 0 if it is verified, 3 if inconclusive, 4 if falsified.
    Show(WhichPeriod),
    /// Fetch the reports of a period.
    #[command(after_help = "Example:\n  inquisitor period reports ID 2026-03-29 --dir reports")]
    Reports {
        #[command(flatten)]
        which: WhichPeriod,
        /// The folder to write to. The reports go into a subfolder that is named after the period.
        #[arg(long, value_name = "DIR", default_value = ".", value_hint = ValueHint::DirPath)]
        dir: PathBuf,
    },
    /// Print all readings of a period as comma-separated values.
    Readings(WhichPeriod),
}

#[derive(Debug, Args)]
pub(crate) struct WhichPeriod {
    /// Id of the inquiry, or of its manifest.
    pub(crate) id: String,
    /// Name of a closed period, `current` for the running period, or a range such as
    /// `2026-03-02..2026-03-09@fridge-2`.
    #[arg(default_value = "current")]
    pub(crate) period: String,
}

/// Judge or export the readings of a continuous inquiry for any range of time.
///
/// Exits 0 if the range is verified, 3 if inconclusive, 4 if falsified. A CSV export has no verdict, and
/// exits 0.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor report fridges --instrument fridge-2 --from 2027-01-04 --until 2027-01-11 -o week.pdf
  inquisitor report fridges --from 30d -o month.csv
  inquisitor report fridges --from 2027-01-04 --until 2027-01-11 --proof -o week.pdf
  inquisitor report --labels region=north --from 7d -o north.pdf")]
pub(crate) struct Report {
    /// Id of the inquiry, or of its manifest.
    #[arg(required_unless_present = "labels")]
    pub(crate) id: Option<String>,
    /// Report on all watches with these labels, such as `region=north`: the exceptions first, then a row for each.
    #[arg(long, value_name = "SELECTOR", conflicts_with_all = ["id", "instrument", "charts", "proof"])]
    pub(crate) labels: Option<String>,
    /// With --labels, the tenant of the watches. [default: the key's tenant]
    #[arg(long, value_name = "NAME", requires = "labels")]
    pub(crate) tenant: Option<String>,
    /// Attach the proof to the PDF, so that anybody can check it with `inquisitor verify`.
    #[arg(long, requires = "file", conflicts_with_all = ["instrument", "charts"])]
    pub(crate) proof: bool,
    /// Only this instrument.
    #[arg(long, value_name = "ID")]
    pub(crate) instrument: Option<String>,
    /// The start: a date, a time, or a duration before now. Without an offset, it is in the manifest's
    /// `time_zone`, or else in UTC.
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<String>,
    /// The end, which is not included. A date means the start of that day. [default: now]
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// Chart all sensors in the report. Otherwise a large watch has charts only of exceptions and excursions.
    #[arg(long, value_name = "WHICH", value_parser = ["all"], requires = "file")]
    pub(crate) charts: Option<String>,
    /// Write the report to a .pdf or .html file, or the readings to a .csv or .parquet file.
    #[arg(short = 'o', long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) file: Option<PathBuf>,
}
