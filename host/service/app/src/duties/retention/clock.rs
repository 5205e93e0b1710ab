//! Measures the age of stored data in the time that the cluster has run.
//!
//! Removed data cannot be restored, and a calendar can be wrong. After a restart, a host cannot even tell a wrong
//! calendar from a long stop. So the leader counts elapsed time, notes where the calendar has jumped, and saves both.

use std::time::Instant;

use inquisitor_access::error::Result;
use inquisitor_conductor::Conductor;
use inquisitor_journal::saved::{Savable, SavedKind};
use inquisitor_journal::{Command, Journal as _};
use inquisitor_policy::default_tenant_name;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

/// The name under which the clock is saved. It is in the default tenant, which cannot be removed.
const NAME: &str = "clock";
/// How often the clock is saved. The time since then is lost with the leader, which only delays removals.
const SAVE_EVERY: TimeSpan = TimeSpan::from_mins(5);
/// A smaller difference between the calendar and elapsed time is noise.
const SMALLEST_JUMP: TimeSpan = TimeSpan::from_secs(2);
/// The most stretches that are kept apart, so that the clock fits in a saved value.
const MAX_STRETCHES: usize = 256;

/// The running time of the cluster, and what its calendar has shown. The JSON is part of the data format.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct AgeClock {
    running: TimeSpan,
    /// The oldest first. The first one also stands for all earlier time.
    stretches: Vec<Stretch>,
}

/// A part of the running time in which the calendar did not jump.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Stretch {
    /// The running time at which the stretch began.
    since: TimeSpan,
    /// The calendar minus the running time.
    origin: Timestamp,
}

impl Savable for AgeClock {
    const KIND: SavedKind = SavedKind::AgeClock;
}

impl AgeClock {
    /// Returns the clock as it was last saved, with the present calendar. Returns `None` before it was first saved.
    pub(crate) fn saved(conductor: &Conductor) -> Result<Option<Self>> {
        let mut saved: Option<Self> = conductor.saved(default_tenant_name(), NAME)?;
        if let Some(clock) = &mut saved {
            clock.advance(TimeSpan::ZERO, Timestamp::now());
        }
        Ok(saved)
    }

    /// Adds running time, at whose end the calendar shows `now`.
    fn advance(&mut self, elapsed: TimeSpan, now: Timestamp) {
        self.running += elapsed;
        let origin = now - self.running;
        if self.stretches.last().is_none_or(|last| last.origin.abs_diff(origin) > SMALLEST_JUMP) {
            if self.stretches.len() >= MAX_STRETCHES {
                self.merge_smallest_jump();
            }
            self.stretches.push(Stretch { since: self.running, origin });
        }
    }

    /// The merged stretch gets the earlier calendar, which can only delay a removal.
    fn merge_smallest_jump(&mut self) {
        let jump = |index: &usize| self.stretches[index - 1].origin.abs_diff(self.stretches[*index].origin);
        let Some(index) = (1..self.stretches.len()).min_by_key(jump) else { return };
        let later = self.stretches.remove(index);
        let earlier = &mut self.stretches[index - 1];
        earlier.origin = earlier.origin.min(later.origin);
    }

    /// Returns the date before which data are certainly older than `age`. That is the earliest date that the calendar has
    /// shown within the last `age` of running time.
    pub(crate) fn cutoff(&self, age: TimeSpan) -> Timestamp {
        let mut cutoff = None;
        for (index, stretch) in self.stretches.iter().enumerate().rev() {
            let mut shown = stretch.origin + self.running - age;
            if index > 0 {
                shown = shown.max(stretch.origin + stretch.since);
            }
            cutoff = Some(shown.min(cutoff.unwrap_or(shown)));
            if stretch.since + age <= self.running {
                break;
            }
        }
        cutoff.unwrap_or(Timestamp::MIN)
    }
}

/// The clock of a leader, which advances it and saves it.
pub(super) struct LeaderClock {
    clock: AgeClock,
    advanced_at: Instant,
    /// The running time at which the clock is saved next.
    save_at: TimeSpan,
}

impl LeaderClock {
    /// Continues the saved clock. `ledger_size` is the size of the ledger when this host started.
    pub(super) async fn load(conductor: &Conductor, ledger_size: u64) -> Result<Self> {
        conductor.linearize().await?;
        if let Some(clock) = AgeClock::saved(conductor)? {
            return Ok(Self { save_at: clock.running + SAVE_EVERY, clock, advanced_at: Instant::now() });
        }
        // The calendar may be wrong at the first start after an upgrade, or after the restore of an older backup.
        let mut clock = AgeClock::default();
        if let Some(last_seen) = time_of_last_entry(conductor, ledger_size).await? {
            clock.advance(TimeSpan::ZERO, last_seen);
        }
        Ok(Self { clock, advanced_at: Instant::now(), save_at: TimeSpan::ZERO })
    }

    /// Brings the clock up to the present, and saves it if that is due.
    pub(super) async fn tick(&mut self, conductor: &Conductor) -> &AgeClock {
        let now = Instant::now();
        self.clock.advance(now.duration_since(self.advanced_at).into(), Timestamp::now());
        self.advanced_at = now;
        if self.clock.running >= self.save_at {
            // A failure must not prevent removals, which may be what frees a full disk.
            match conductor.propose(Command::save(default_tenant_name(), NAME, &self.clock)).await {
                Ok(_) => self.save_at = self.clock.running + SAVE_EVERY,
                Err(error) => tracing::debug!(%error, "the running time cannot be saved now"),
            }
        }
        &self.clock
    }
}

async fn time_of_last_entry(conductor: &Conductor, ledger_size: u64) -> Result<Option<Timestamp>> {
    #[derive(Deserialize)]
    struct Entry {
        time: String,
    }
    let Some(index) = ledger_size.checked_sub(1) else { return Ok(None) };
    let Some((_, bytes)) = conductor.ledger_entries(index, 1).await?.pop() else { return Ok(None) };
    let Ok(entry) = serde_json::from_slice::<Entry>(&bytes) else { return Ok(None) };
    Ok(entry.time.parse().ok().and_then(Timestamp::from_jiff))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(number: u64) -> Timestamp {
        Timestamp::from_secs(1_800_000_000) + days(number)
    }

    fn days(count: u64) -> TimeSpan {
        TimeSpan::from_days(count)
    }

    fn started() -> AgeClock {
        let mut clock = AgeClock::default();
        clock.advance(TimeSpan::ZERO, day(100));
        clock
    }

    #[test]
    fn a_steady_calendar_gives_the_plain_age() {
        let mut clock = started();
        assert_eq!(clock.cutoff(days(30)), day(70));
        clock.advance(days(50), day(150));
        assert_eq!(clock.cutoff(days(30)), day(120));
    }

    #[test]
    fn a_jump_ages_nothing_and_is_forgotten_when_the_age_has_passed() {
        let mut clock = started();
        clock.advance(TimeSpan::ZERO, day(501));
        assert_eq!(clock.cutoff(days(30)), day(70));
        clock.advance(days(29), day(530));
        assert_eq!(clock.cutoff(days(30)), day(99));
        clock.advance(days(2), day(532));
        assert_eq!(clock.cutoff(days(30)), day(502));
    }

    #[tokio::test]
    async fn a_start_with_a_calendar_that_is_far_ahead_ages_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let config = inquisitor_conductor::ConductorConfig::new(folder.path().join("data"), "host");
        let conductor = Conductor::open(config).await.unwrap();
        let last_run = Timestamp::now() - days(401);
        let tenant = conductor.registry().tenant(default_tenant_name()).unwrap().clone();
        let tenant = Box::new(inquisitor_policy::Tenant { description: "changed".into(), ..tenant });
        conductor.propose(Command::UpdateTenant { tenant, at: last_run }).await.unwrap();
        let entries = *conductor.subscribe().borrow();
        // The first start has only the ledger to go by, and the second one has only the saved clock.
        for ledger_size in [entries, 0] {
            let mut clock = LeaderClock::load(&conductor, ledger_size).await.unwrap();
            let cutoff = clock.tick(&conductor).await.cutoff(days(30));
            assert!(cutoff.abs_diff(last_run - days(30)) < TimeSpan::HOUR);
        }
        conductor.shutdown().await;
    }

    #[test]
    fn nothing_younger_than_the_age_is_ever_before_the_cutoff() {
        let age = days(30);
        let mut clock = started();
        let mut dates = Vec::new();
        // The calendar is wrong in another way each hour, so many stretches are merged.
        for hour in 1..=2000_u64 {
            let now = day(hour * 7919 % 1000) + TimeSpan::from_hours(hour);
            clock.advance(TimeSpan::HOUR, now);
            dates.push(now);
            let earliest = dates.iter().rev().take(30 * 24).min().unwrap();
            assert!(clock.cutoff(age) <= *earliest, "hour {hour}");
        }
        assert!(serde_json::to_vec(&clock).unwrap().len() < inquisitor_journal::saved::MAX_SAVED_BYTES);
        clock.advance(TimeSpan::HOUR, day(200));
        clock.advance(days(31), day(231));
        assert_eq!(clock.cutoff(age), day(201), "a calendar that is steady again counts in full");
    }
}
