//! `inquisitor ledger`.

use std::path::PathBuf;

use clap::{ArgGroup, Args, Subcommand, ValueHint};
use inquisitor_ledger::VerifierKey;

use crate::quantity::Period;

/// Read and verify the ledger of a host, or of a data directory.
#[derive(Debug, Subcommand)]
pub(crate) enum Ledger {
    /// Print the checkpoint: the number of entries and the hash over all of them.
    #[command(after_help = "\
Examples:
  inquisitor ledger checkpoint --server https://inquisitor.example:8000 > noted.txt
  inquisitor ledger checkpoint --data-dir ./state")]
    Checkpoint {
        #[command(flatten)]
        source: LedgerSource,
        /// Print the checkpoint from when the ledger had this many entries.
        #[arg(long, value_name = "ENTRIES")]
        size: Option<u64>,
        /// Print the checkpoint as a signed note in the C2SP format.
        #[arg(long)]
        signed: bool,
    },
    /// Print the key that verifies the ledger's signatures. Give it to everybody who will check bundles.
    ///
    /// During a rotation there are several keys, and the current one is the first.
    #[command(after_help = "\
Examples:
  inquisitor ledger key --server https://inquisitor.example:8000
  inquisitor ledger key --local                    # the key that `run` and `check` sign with")]
    Key {
        #[command(flatten)]
        source: LedgerSource,
        /// Print the key that `run` and `check` sign with on this machine.
        #[arg(long)]
        local: bool,
    },
    Monitor(Monitor),
    /// Print every entry, one JSON document on each line, then the checkpoint.
    Export {
        #[command(flatten)]
        source: LedgerSource,
    },
    /// Print entries of a host's ledger.
    #[command(after_help = "Example:\n  inquisitor ledger entries --from 100 --limit 20")]
    Entries {
        /// The index of the first entry to print.
        #[arg(long, value_name = "INDEX", default_value_t = 0)]
        from: u64,
        /// The maximum number of entries to print.
        #[arg(long, value_name = "COUNT", default_value_t = 50, value_parser = clap::value_parser!(u64).range(1..))]
        limit: u64,
    },
    /// Print a proof that an entry is in a host's ledger, or that the ledger has only grown.
    ///
    /// The proof contains everything that `ledger verify` needs, so you can give it to somebody who has no
    /// other data.
    #[command(after_help = "\
Examples:
  inquisitor ledger prove 17 > proof.json             # entry 17 is in the ledger
  inquisitor ledger prove --from 120 > growth.json    # what was there at 120 entries is still there
  inquisitor ledger verify --proof proof.json --checkpoint noted.txt")]
    Prove {
        /// Index of the entry.
        #[arg(required_unless_present = "from", conflicts_with = "from")]
        index: Option<u64>,
        /// Prove instead that the ledger at this many entries is a prefix of the later ledger.
        #[arg(long, value_name = "ENTRIES")]
        from: Option<u64>,
        /// The size of the ledger that the proof is for, as a number of entries. [default: the current size]
        #[arg(long, value_name = "ENTRIES")]
        size: Option<u64>,
        /// Print the proof with a signed checkpoint, in the C2SP tlog-proof format.
        #[arg(long, conflicts_with = "from")]
        signed: bool,
    },
    /// Verify an export or a proof without contacting a host.
    ///
    /// For an export, checks that every entry is in canonical form and that the stated root hash is correct.
    /// Exits 0 if the export or proof is valid, 1 if it is not.
    #[command(after_help = "\
Examples:
  inquisitor ledger export --data-dir ./state > ledger.jsonl
  inquisitor ledger verify ledger.jsonl --checkpoint noted.txt
  inquisitor ledger verify --proof proof.json
  inquisitor ledger verify --consistency growth.json --checkpoint noted.txt")]
    Verify(Verify),
}

/// Follow a host from another machine, and prove that its ledger only grows.
///
/// The command keeps the last checkpoint in a file, and asks the host to prove that each new checkpoint
/// extends it. Anyone who holds the host's signing key can sign a rewritten ledger. Only a checkpoint that
/// was kept elsewhere exposes such a rewrite.
#[derive(Debug, Args)]
#[command(after_help = "\
Example:
  inquisitor ledger monitor --server https://inquisitor.example:8000 --signer inquisitor+1a2b3c4d+AT… --state checkpoint.txt

Exit codes: 0 the ledger has only grown, 1 error, 4 the ledger has forked, shrunk, or has another signer or origin.")]
pub(crate) struct Monitor {
    /// The key that must have signed each checkpoint, as `ledger key` prints it.
    #[arg(long, value_name = "KEY")]
    pub(crate) signer: VerifierKey,
    /// The file that keeps the last checkpoint. The first run creates it.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) state: PathBuf,
    /// The time between two checks.
    #[arg(long, value_name = "TIME", default_value = "1min")]
    pub(crate) interval: Period,
    /// Check once and exit.
    #[arg(long, conflicts_with = "interval")]
    pub(crate) once: bool,
}

/// Where a ledger is.
#[derive(Debug, Args)]
pub(crate) struct LedgerSource {
    /// Read the data directory of a stopped host. This option overrides a server in the environment, and
    /// `--server` overrides `DATA_DIR`.
    #[arg(long, value_name = "DIR", env = "DATA_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) data_dir: Option<PathBuf>,
}

/// What to verify.
#[derive(Debug, Args)]
#[group(skip)]
#[command(group(ArgGroup::new("what").required(true).args(["file", "proof", "consistency"])))]
pub(crate) struct Verify {
    /// An export; `-` reads standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: Option<PathBuf>,
    /// A proof that an entry is in the ledger, as `ledger prove INDEX` prints it.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) proof: Option<PathBuf>,
    /// A proof that the ledger only grew, as `ledger prove --from` prints it.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) consistency: Option<PathBuf>,
    /// A checkpoint from `ledger checkpoint` that you saved earlier or received separately. Without it, a
    /// completely forged export or proof cannot be told from a real one.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) checkpoint: Option<PathBuf>,
    /// The key that must have signed a signed proof or checkpoint, as `ledger key` prints it.
    #[arg(long, value_name = "KEY")]
    pub(crate) signer: Option<VerifierKey>,
}
