//! Options of `inquisitor export` and `inquisitor verify`.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use inquisitor_ledger::VerifierKey;

use super::ledger::LedgerSource;
use crate::secret::Secret;

/// Export a finding and all its evidence as a bundle, a single file that anybody can verify.
///
/// The bundle is a tar file. It contains the manifest, the plugins, the input files, the data that the
/// instruments read, their readings, the reports, and the ledger's signed proofs.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor export ID -o shipment.tar
  inquisitor export ID --period 2026-03-29 -o march-29.tar
  inquisitor export ID --data-dir ./state -o shipment.tar")]
pub(crate) struct Export {
    /// Id of a concluded inquiry or, with --period, of the inquiry that the period belongs to.
    pub(crate) id: String,

    /// Export this closed period of the inquiry. A running host also exports a range, `FROM..UNTIL`.
    #[arg(long, value_name = "NAME")]
    pub(crate) period: Option<String>,

    /// The file to write. A name that ends in `.pdf` gets the report, with the bundle attached.
    #[arg(short = 'o', long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,

    /// Include the whole answers of devices that need a login, and files with rows that were not judged, so that `verify` can
    /// replay their steps.
    #[arg(long)]
    pub(crate) whole_answers: bool,

    #[command(flatten)]
    pub(crate) stamping: Stamping,

    #[command(flatten)]
    pub(crate) source: LedgerSource,
}

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct Stamping {
    /// The RFC 3161 timestamp authority that timestamps the bundles that this process signs.
    #[arg(long, value_name = "URL", env = "TIMESTAMP_URL", hide_env_values = true, value_hint = ValueHint::Url)]
    pub(crate) timestamp_url: Option<Secret>,
}

/// Verify a bundle without its host and without a network.
///
/// The command checks the signature and the proofs, parses the input files again, and replays every step in
/// the sandbox. It then recomputes the finding and compares it with the one in the bundle. The output says
/// what was proved and what was not.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor verify shipment.tar --signer inquisitor+1a2b3c4d+AT…
  inquisitor verify shipment.tar report.pdf
  inquisitor verify shipment.pdf --timestamp-cert authority.pem --output json

Exit codes: 0 it agrees, 1 something differs, 2 the file is no bundle, 3 something cannot be checked.")]
pub(crate) struct Verify {
    /// The bundle, as `inquisitor export` or `--bundle` writes it: a tar file, or a PDF with one attached.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,

    /// Report files to check. Each must be a report of the bundle's finding.
    #[arg(value_name = "REPORT", value_hint = ValueHint::FilePath)]
    pub(crate) reports: Vec<PathBuf>,

    /// The certificate of the timestamp authority that must have timestamped the bundle, or that authority's
    /// root certificate.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) timestamp_cert: Option<PathBuf>,

    /// The key that must have signed the bundle, as `inquisitor ledger key` prints it. Get the key from the
    /// host's operator.
    #[arg(long, value_name = "KEY")]
    pub(crate) signer: Option<VerifierKey>,

    /// The key of the site that must have signed the readings, as `inquisitor ledger key` prints it at the site. Repeatable.
    #[arg(long, value_name = "KEY")]
    pub(crate) site_key: Vec<VerifierKey>,

    /// Where compiled code is kept between runs. [default: inquisitor in the user's cache folder]
    #[arg(long, value_name = "DIR", env = "INQUISITOR_CACHE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) cache_dir: Option<PathBuf>,
}
