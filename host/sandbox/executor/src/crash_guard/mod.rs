//! Detects work that crashes the host, and holds that work back after the second crash.
//!
//! Work leaves a marker on the disk while it runs. If an earlier process has left that marker, the host
//! crashed during an earlier run, and the work is a suspect. Other work may have run at the same time, so a
//! crash is blamed on a suspect only if no other suspect was running. Suspects therefore run one at a time,
//! and tenants take turns.
//!
//! No suspect waits forever: after two seconds the next suspect starts too. That time doubles after each
//! crash, so that work which is slow to crash is also identified.
//!
//! A power cut looks like a crash, so no work is refused for good. Work that is asked for again, as the rounds of a
//! watch are, may run after a pause that grows with each crash.

mod markers;

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_resources::shares::Shares;
use inquisitor_values::TenantName;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use self::markers::{Marker, Markers};

/// The number of crashes after which the work is held back.
const MAX_CRASHES: u32 = 2;
/// How long work is held back at first. Each further crash makes the pause four times as long.
const FIRST_PAUSE: Duration = Duration::from_secs(30);
const LONGEST_PAUSE: Duration = Duration::from_secs(2 * 3600);
/// How long work that is suspected of crashing the host runs alone after the first crash.
const ALONE: Duration = Duration::from_secs(2);
/// The time for which a suspect runs alone doubles after each crash, up to this many times.
const MAX_DOUBLINGS: u32 = 10;

/// Detects work that crashes this host, and holds back work that crashes it repeatedly.
pub struct CrashGuard {
    /// The file of markers for running work, or `None` if this host is not restarted automatically.
    markers: Option<Arc<Mutex<Markers>>>,
    /// A single slot, held by the suspected work while it runs alone.
    alone: Shares,
    /// Counts the running suspects. Each running suspect holds a clone of this `Arc`.
    suspects: Arc<()>,
    /// For work that was held back, its number of crashes and the start of its pause.
    pauses: Mutex<HashMap<String, (u32, Instant)>>,
}

/// A guard that marks work as running until it is dropped.
pub struct Guarded {
    _line: Option<Arc<Line>>,
    /// Set only if the work is suspected of crashing the host. Holds the timer task that ends the work's time
    /// to run alone, and a clone of the suspect counter.
    _suspect: Option<(AbortOnDropHandle<()>, Arc<()>)>,
}

/// The line of a marker in the marker file. Dropping this value removes the marker.
struct Line(Arc<Mutex<Markers>>, usize);

impl CrashGuard {
    pub(crate) fn new(folder: Option<PathBuf>) -> Self {
        let markers = folder.and_then(|folder| {
            Markers::open(&folder).inspect_err(|error| {
tracing::warn!(folder = %folder.display(), %error, "steps that end this host will not be recognised");
}).ok()
        });
        Self {
            markers: markers.map(|markers| Arc::new(Mutex::new(markers))),
            alone: Shares::new(1),
            suspects: Arc::default(),
            pauses: Mutex::default(),
        }
    }

    /// Records that a tenant's work with this name begins. `elsewhere` is the number of other hosts that
    /// crashed while running it. A suspect waits until it may run alone.
    ///
    /// # Errors
    /// If too many hosts crashed while running the work, and its pause is not over. The error is their number.
    pub async fn begin(&self, tenant: &TenantName, name: &[&str], elsewhere: u32) -> Result<Guarded, u32> {
        let Some(markers) = &self.markers else { return Ok(Guarded { _line: None, _suspect: None }) };
        // The parts of one step, such as reading its source and calling its plugin, share their pause.
        let whole = &name[..name.len().min(2)];
        let mut hash = Sha256::new();
        for part in name {
            hash.update((part.len() as u64).to_le_bytes());
            hash.update(part);
        }
        let name = hex::encode(&hash.finalize()[..16]);
        let here = markers.lock().left(&name);
        // Take the maximum and not the sum, because `elsewhere` may already include this host.
        let crashes = here.crashes.max(elsewhere);
        let is_blamed = elsewhere >= MAX_CRASHES || (here.was_alone && crashes >= MAX_CRASHES);
        if is_blamed && !self.has_paused(whole, crashes) {
            return Err(crashes);
        }
        let slot = if crashes > 0 { Some(self.alone.wait(Some(tenant), 1).await) } else { None };
        let marker = Marker {
            crashes: crashes + 1,
            was_alone: slot.is_some() && Arc::strong_count(&self.suspects) == 1,
        };
        let line = Arc::new(Line(markers.clone(), markers.lock().add(&name, marker)));
        let suspect = slot.map(|slot| {
            let line = Arc::downgrade(&line);
            let others_begin = async move {
                tokio::time::sleep(ALONE * 2u32.pow((crashes - 1).min(MAX_DOUBLINGS))).await;
                if let Some(line) = line.upgrade() {
                    line.0.lock().set(line.1, &name, Marker { was_alone: false, ..marker });
                }
                drop(slot);
            };
            (AbortOnDropHandle::new(tokio::spawn(others_begin)), self.suspects.clone())
        });
        Ok(Guarded { _line: Some(line), _suspect: suspect })
    }

    /// Returns whether the pause after this many crashes is over. The first call begins it.
    fn has_paused(&self, work: &[&str], crashes: u32) -> bool {
        let mut pauses = self.pauses.lock();
        let (known, since) = pauses.entry(work.join("\0")).or_insert((crashes, Instant::now()));
        if *known < crashes {
            *known = crashes;
            *since = Instant::now();
        }
        since.elapsed()
            >= FIRST_PAUSE.saturating_mul(4_u32.saturating_pow(crashes - MAX_CRASHES)).min(LONGEST_PAUSE)
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        self.0.lock().remove(self.1);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    fn crash(mut running: Guarded) {
        running._suspect = None;
        std::mem::forget(running);
    }

    #[tokio::test(start_paused = true)]
    async fn work_that_is_held_back_runs_again_after_a_pause_that_grows() {
        let folder = tempfile::tempdir().unwrap();
        let started = || CrashGuard::new(Some(folder.path().to_owned()));
        for _ in 0..2 {
            crash(started().begin(&"a".into(), &["poll"], 0).await.unwrap());
        }
        for (crashes, pause) in [(2, 30), (3, 120), (4, 480)] {
            let host = started();
            assert_eq!(host.begin(&"a".into(), &["poll"], 0).await.err(), Some(crashes));
            tokio::time::advance(Duration::from_secs(pause - 1)).await;
            assert_eq!(host.begin(&"a".into(), &["poll"], 0).await.err(), Some(crashes));
            tokio::time::advance(Duration::from_secs(1)).await;
            crash(host.begin(&"a".into(), &["poll"], 0).await.unwrap());
        }
    }

    #[tokio::test]
    async fn work_that_crashed_the_host_twice_is_held_back_and_work_beside_it_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let started = || CrashGuard::new(Some(folder.path().to_owned()));
        let host = started();
        crash(host.begin(&"a".into(), &["bomb"], 0).await.unwrap());
        crash(host.begin(&"b".into(), &["innocent"], 0).await.unwrap());
        let host = started();
        let bomb = host.begin(&"a".into(), &["bomb"], 0).await.unwrap();
        assert!(host.begin(&"b".into(), &["innocent"], 0).now_or_never().is_none(), "both are suspected");
        drop(host.begin(&"b".into(), &["new"], 0).await.unwrap());
        crash(bomb);
        let host = started();
        for _ in 0..3 {
            assert_eq!(host.begin(&"a".into(), &["bomb"], 0).await.err(), Some(2));
            drop(host.begin(&"b".into(), &["innocent"], 0).await.unwrap());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn long_steps_of_one_tenant_hold_up_no_other_and_a_slow_killer_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let started = || CrashGuard::new(Some(folder.path().to_owned()));
        let host = started();
        let steps = ["slow", "asleep", "asleep too"];
        for step in steps {
            crash(host.begin(&"a".into(), &[step], 0).await.unwrap());
        }
        crash(host.begin(&"b".into(), &["innocent"], 0).await.unwrap());
        // `slow` crashes the host after 7 seconds. `innocent` also runs for 7 seconds.
        let mut restarts = 0;
        let died = loop {
            restarts += 1;
            let host = started();
            let slow = match host.begin(&"a".into(), &["slow"], 0).await {
                Ok(slow) => slow,
                Err(died) => break died,
            };
            let began = tokio::time::Instant::now();
            let begin = async |step: &str| host.begin(&"a".into(), &[step], 0).await;
            let others = futures::future::join(begin(steps[1]), begin(steps[2]));
            let innocent = async {
                let running = host.begin(&"b".into(), &["innocent"], 0).await.unwrap();
                (running, began.elapsed())
            };
            let both = async { futures::join!(others, innocent) };
            if let Ok((others, (innocent, waited))) = tokio::time::timeout(Duration::from_secs(7), both).await
            {
                assert!(waited <= ALONE * 2, "it waits for one of them and not for all: {waited:?}");
                crash(others.0.unwrap());
                crash(others.1.unwrap());
                crash(innocent);
            }
            crash(slow);
        };
        assert_eq!((restarts, died), (4, 4));
        drop(started().begin(&"b".into(), &["innocent"], 0).await.unwrap());
    }

    #[tokio::test]
    async fn crashes_of_other_hosts_count() {
        let folder = tempfile::tempdir().unwrap();
        let started = || CrashGuard::new(Some(folder.path().to_owned()));
        crash(started().begin(&"a".into(), &["bomb"], 1).await.unwrap());
        let host = started();
        assert_eq!(host.begin(&"a".into(), &["bomb"], 1).await.err(), Some(2));
        assert_eq!(host.begin(&"a".into(), &["another"], 2).await.err(), Some(2));
    }
}
