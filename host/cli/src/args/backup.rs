//! `inquisitor backup`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueHint};

/// Back up a cluster, verify backups, and restore them.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    Create(Create),
    /// Verify a backup without contacting a host.
    ///
    /// Checks every part against its SHA-256, every ledger entry and the ledger's root hash, and that every
    /// blob that the state refers to is present. Exits 0 if the backup is intact, 1 if it is not, and 5 if it is
    /// intact but lacks data that were already damaged on the host.
    #[command(after_help = "\
Examples:
  inquisitor backup verify monday.tar --checkpoint noted.txt
  zstd -dc monday.tar.zst | inquisitor backup verify -")]
    Verify(Source),
    Restore(Restore),
}

/// Back up a running cluster through any of its members, or the data directory of a stopped host.
///
/// The backup is one file with everything that was committed at one moment: inquiries with their reports,
/// plugins, tenants, keys (only the hashes of their secrets) and the ledger. The command needs an
/// administrator's key that is not limited to one tenant. The file gets its final name once it is complete
/// and verified. It holds the data of all tenants, so store it where only administrators can read it.
///
/// If stored data are damaged, the backup has all the rest. The command then names them, and exits 5.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor backup create monday.tar --server https://inquisitor.example:8000
  inquisitor backup create - | zstd > monday.tar.zst
  inquisitor backup create lost.tar --data-dir /var/lib/inquisitor    # of a host that is stopped")]
pub(crate) struct Create {
    /// The file to create, which must not exist yet. `-` writes to standard output and skips verification.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// Back up the data directory of a stopped host. The entries in its Raft log are applied first, as they
    /// would be when the host starts.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) data_dir: Option<PathBuf>,
    /// With --data-dir: also include log entries that this member has not seen committed. Use this if the
    /// other members are lost. The entries may hold the last acknowledged changes, but also changes that were
    /// never acknowledged.
    #[arg(long, requires = "data_dir")]
    pub(crate) uncommitted: bool,
    /// Show no progress.
    #[arg(long, short)]
    pub(crate) quiet: bool,
}

/// A backup.
#[derive(Debug, Args)]
pub(crate) struct Source {
    /// The backup; `-` reads standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) file: PathBuf,
    /// A file with a ledger checkpoint that you saved earlier with `ledger checkpoint`. Without it, a
    /// completely forged backup cannot be told from a real one.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) checkpoint: Option<PathBuf>,
}

/// Restore a backup into an empty data directory, with the same checks as `verify`.
///
/// A host that starts on this directory forms a new cluster of one member. The cluster has a new id, so it is
/// never mistaken for the cluster that was backed up. For three members, start this host alone and wait until
/// it is ready. Then start the others with empty directories and the same RAFT_PEERS, and they join it.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor backup restore monday.tar --data-dir /var/lib/inquisitor --resume
  zstd -dc monday.tar.zst | inquisitor backup restore - --data-dir ./state --rehearsal")]
pub(crate) struct Restore {
    #[command(flatten)]
    pub(crate) source: Source,
    /// The data directory, which must be empty or not exist yet.
    #[arg(long, value_name = "DIR", env = "DATA_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) data_dir: PathBuf,
    /// The restored host replaces the old one: its inquiries go on, and its receivers are told. A backup with
    /// unfinished inquiries or receivers needs this option or --rehearsal.
    #[arg(long, conflicts_with = "rehearsal")]
    pub(crate) resume: bool,
    /// The restored host is a copy to look at. It runs no inquiry and sends no notice.
    #[arg(long)]
    pub(crate) rehearsal: bool,
    /// Show no progress.
    #[arg(long, short)]
    pub(crate) quiet: bool,
}
