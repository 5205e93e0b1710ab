//! How the backup commands show their progress and describe a backup.

use std::path::Path;

use indicatif::ProgressBar;
use inquisitor_conductor::{BackupManifest, LockedSecret, SECRETS_KEY_FILE};

use crate::print;
use crate::progress::of_bytes;

/// A progress bar that is cleared at the end.
pub(super) fn bar(file: &Path, length: u64, quiet: bool) -> ProgressBar {
    of_bytes(file, length, quiet).with_finish(indicatif::ProgressFinish::AndClear)
}

pub(super) fn shown(manifest: &BackupManifest, bytes: u64) -> String {
    format!("{}, {}", of(manifest), print::bytes(bytes))
}

/// Returns a one-line summary of a backup's contents.
pub(super) fn of(manifest: &BackupManifest) -> String {
    let count =
        |count: u64, one: &str, many: &str| format!("{count} {}", if count == 1 { one } else { many });
    let text = format!(
        "cluster {} as of {}, log entry {}: {} ({} unfinished), {}, {}, root {}",
        manifest.cluster,
        manifest.created,
        manifest.applied.index,
        count(manifest.inquiries, "inquiry ever submitted", "inquiries ever submitted"),
        manifest.unfinished,
        count(manifest.blobs.count, "blob", "blobs"),
        count(manifest.ledger.size, "ledger entry", "ledger entries"),
        manifest.ledger.root
    );
    // Escape the text, because a backup may come from an untrusted source.
    inquisitor_report::printable(&text).into_owned()
}

/// Says which key a restored host needs, and what must be entered again without it.
pub(super) fn name_encrypted(encrypted: &[LockedSecret], data_dir: &Path) {
    if encrypted.is_empty() {
        return;
    }
    print::note(&format!(
        "note: saved secrets are encrypted. Give the host the old host's SECRETS_KEY. If that had none, copy \
         {SECRETS_KEY_FILE} from its data directory into {}. Without the key, enter these again:",
        data_dir.display()
    ));
    for secret in encrypted {
        print::note(&inquisitor_report::printable(&format!("  {secret}")));
    }
}

/// Names a blob that is damaged or missing.
pub(crate) fn lost_line(description: &str, tenant: Option<&str>, digest: &str) -> String {
    let tenant = tenant.map(|tenant| format!("tenant {tenant}, ")).unwrap_or_default();
    inquisitor_report::printable(&format!("  {description} ({tenant}blob {digest})")).into_owned()
}

/// Names the blobs that a backup lacks, on standard error.
pub(super) fn warn_of_missing(manifest: &BackupManifest) {
    if manifest.missing.is_empty() {
        return;
    }
    print::note("warning: the backup lacks these data, because they were damaged on the host:");
    for lost in &manifest.missing {
        print::note(&lost_line(&lost.to_string(), lost.tenant.as_deref(), &lost.digest.to_string()));
    }
    print::note(
        "keep your earlier backups; `inquisitor storage repair BACKUP` takes the data from one of them",
    );
}
