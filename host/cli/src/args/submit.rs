//! Options of `inquisitor submit`.

use std::path::PathBuf;

use clap::{Args, ValueHint};

use super::Inputs;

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

    /// Take over from the running watch with the same manifest id, and start a new verdict. Unlike `inquisitor apply`, this also
    /// replaces an unchanged watch.
    #[arg(long)]
    pub(crate) replace: bool,

    /// Whether the command is `apply`.
    #[arg(skip)]
    pub(crate) is_apply: bool,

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

/// Make a host run a watch as its manifest says: create it, replace it, or do nothing.
///
/// A pipeline can repeat this command. A replaced watch keeps its readings, alarms and periods. The command prints the id of
/// the running inquiry.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor apply meters.yaml
  inquisitor apply meters.yaml --dry-run                     # what would change?")]
pub(crate) struct Apply {
    /// The manifest; `-` reads standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    manifest: PathBuf,

    #[command(flatten)]
    inputs: Inputs,

    /// Show what would change, and change nothing.
    #[arg(long)]
    dry_run: bool,

    /// Why the change is made, for the audit trail.
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,

    /// Send no data files, as for `inquisitor submit`.
    #[arg(long)]
    no_file: bool,
}

impl From<&Apply> for Submit {
    fn from(apply: &Apply) -> Self {
        Self {
            manifest: apply.manifest.clone(),
            inputs: apply.inputs.clone(),
            watch: false,
            junit: None,
            quiet: false,
            idempotency_key: None,
            replace: true,
            is_apply: true,
            dry_run: apply.dry_run,
            reason: apply.reason.clone(),
            no_file: apply.no_file,
        }
    }
}
