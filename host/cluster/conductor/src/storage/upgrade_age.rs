//! How long this member has run a release that reads the newest data format.
//!
//! A note on the disk carries that time across restarts. A rollback must start the time anew, although an earlier release
//! knows nothing of the note. So the note lies in the snapshot folder, which every release empties at its start. A release
//! keeps only the note about its own newest format.

use std::path::{Path, PathBuf};
use std::time::Duration;

use inquisitor_values::{DataFormat, TimeSpan, Timestamp};
use tokio::time::Instant;

/// How far the note may differ from the present calendar before it is written again.
const TOLERANCE: TimeSpan = TimeSpan::MINUTE;

/// Returns the path of the note about `format`.
pub(crate) fn note_path(snapshots: &Path, format: DataFormat) -> PathBuf {
    snapshots.join(format!("reads-format-{format}-since"))
}

/// The time for which this member has read a format. It runs in elapsed time, and the calendar bridges a restart.
pub(crate) struct UpgradeAge {
    note: PathBuf,
    /// The beginning that the note holds, if there is a note.
    noted: Option<Timestamp>,
    opened: Instant,
    age_when_opened: Duration,
}

impl UpgradeAge {
    /// Reads the age from the note. Without a readable note, the age is zero.
    pub(crate) async fn open(note: PathBuf, now: Timestamp) -> Self {
        let text = tokio::fs::read_to_string(&note).await.unwrap_or_default();
        let noted = text.trim().parse().ok().map(Timestamp::from_secs);
        let seconds = now.as_secs().saturating_sub(noted.unwrap_or(now).as_secs());
        // The age is negative if the calendar has gone back.
        let age_when_opened = Duration::from_secs(u64::try_from(seconds).unwrap_or(0));
        Self { note, noted, opened: Instant::now(), age_when_opened }
    }

    pub(crate) fn age(&self) -> Duration {
        self.age_when_opened + self.opened.elapsed()
    }

    pub(crate) fn begin_anew(&mut self) {
        self.opened = Instant::now();
        self.age_when_opened = Duration::ZERO;
    }

    /// Writes the note, unless it is already right. It becomes wrong when the age begins anew, or when the calendar is set.
    pub(crate) async fn save(&mut self, now: Timestamp) -> std::io::Result<()> {
        let began = now - TimeSpan::from(self.age());
        if self.noted.is_some_and(|noted| noted.abs_diff(began) <= TOLERANCE) {
            return Ok(());
        }
        // A note without its end would name an earlier time, so it is replaced as a whole.
        let draft = self.note.with_extension("draft");
        tokio::fs::write(&draft, format!("{}\n", began.as_secs())).await?;
        tokio::fs::rename(&draft, &self.note).await?;
        self.noted = Some(began);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    fn hour(number: i64) -> Timestamp {
        Timestamp::from_secs(1_800_000_000 + 3600 * number)
    }

    #[tokio::test(start_paused = true)]
    async fn the_calendar_bridges_a_restart_but_never_backwards() {
        let folder = tempfile::tempdir().unwrap();
        let note = note_path(folder.path(), DataFormat::NEWEST);
        let mut upgrade = UpgradeAge::open(note.clone(), hour(0)).await;
        upgrade.save(hour(0)).await.unwrap();
        tokio::time::advance(HOUR).await;
        assert_eq!(upgrade.age(), HOUR);

        assert_eq!(UpgradeAge::open(note.clone(), hour(5)).await.age(), 5 * HOUR);
        assert_eq!(UpgradeAge::open(note, hour(-5)).await.age(), Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn a_calendar_that_is_set_after_the_start_adds_no_time() {
        let folder = tempfile::tempdir().unwrap();
        let note = note_path(folder.path(), DataFormat::NEWEST);
        let mut upgrade = UpgradeAge::open(note.clone(), Timestamp::EPOCH).await;
        upgrade.save(Timestamp::EPOCH).await.unwrap();
        tokio::time::advance(HOUR).await;
        upgrade.save(hour(1)).await.unwrap();

        assert_eq!(upgrade.age(), HOUR);
        assert_eq!(UpgradeAge::open(note, hour(2)).await.age(), 2 * HOUR);
    }
}
