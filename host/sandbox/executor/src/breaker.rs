//! Circuit breakers. If an instrument keeps trapping or hitting limits, the host stops calling it for a while.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::{Duration, Instant};

use inquisitor_manifest::plan::PlannedInstrument;
use inquisitor_manifest::spec::Limits;
use inquisitor_values::{Failure, InstrumentId, WatchId};
use parking_lot::Mutex;

/// The rules for when a breaker opens, and for how long.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BreakerPolicy {
    /// The number of consecutive failures that opens the breaker.
    pub failures: u32,
    /// How long the breaker stays open before one trial call is let through. The time doubles whenever the
    /// trial call fails.
    pub cool_down: Duration,
    /// The longest time that the breaker stays open.
    pub longest: Duration,
}

impl Default for BreakerPolicy {
    fn default() -> Self {
        Self { failures: 5, cool_down: Duration::from_secs(1), longest: Duration::from_secs(30) }
    }
}

/// The key of a circuit breaker: one instrument of one watch. Another plugin or other parameters may mend the
/// instrument, so they get a closed breaker.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct BreakerKey {
    watch: WatchId,
    instrument: InstrumentId,
    /// A hash of the plugin's digest and the parameters.
    setup: u64,
}

impl BreakerKey {
    pub(crate) fn new(watch: WatchId, id: &str, instrument: &PlannedInstrument) -> Self {
        let mut setup = DefaultHasher::new();
        (&instrument.digest, &instrument.parameters).hash(&mut setup);
        Self { watch, instrument: id.into(), setup: setup.finish() }
    }
}

/// The circuit breakers, one for each [`BreakerKey`]. Breakers are local to this process: they protect the
/// host and are not stored in the journal.
#[derive(Debug)]
pub(crate) struct Breakers {
    policy: BreakerPolicy,
    states: Mutex<HashMap<BreakerKey, State>>,
}

/// The number of tracked breakers at which the map is pruned. Pruning drops every breaker that is not open.
const MAX_REMEMBERED: usize = 4096;

#[derive(Debug, Clone, Copy)]
enum State {
    Closed { failures: u32 },
    Open { until: Instant, cool_down: Duration },
}

impl State {
    /// Returns how much longer the breaker stays open, or `None` if it is not open.
    fn open_for(&self, now: Instant) -> Option<Duration> {
        match self {
            Self::Open { until, .. } if *until > now => Some(*until - now),
            _ => None,
        }
    }
}

impl Breakers {
    /// Creates a set of breakers in which every breaker is closed.
    pub(crate) fn new(policy: BreakerPolicy) -> Self {
        Self { policy, states: Mutex::default() }
    }

    /// Checks whether the plugin may be called at `now`.
    ///
    /// # Errors
    /// If the breaker is open. The error is the time to wait.
    pub(crate) fn admit(&self, of: &BreakerKey, now: Instant) -> Result<(), Duration> {
        let mut states = self.states.lock();
        match states.get(of).copied() {
            None | Some(State::Closed { .. }) => Ok(()),
            Some(State::Open { until, cool_down }) if until <= now => {
                // Let one trial call through to see whether the plugin has recovered. Other calls wait for
                // one more cool-down. If the trial call never reports back, another call is let through after
                // that cool-down.
                states.insert(of.clone(), State::Open { until: now + cool_down, cool_down });
                Ok(())
            }
            Some(State::Open { until, .. }) => Err(until - now),
        }
    }

    /// Records how a call ended. `own` holds the limits that the manifest itself set. Hitting one of those
    /// limits is not counted against the plugin. If this call opened the breaker, returns how long the
    /// breaker stays open.
    pub(crate) fn record(
        &self,
        of: &BreakerKey,
        failure: Option<&Failure>,
        own: &Limits,
        now: Instant,
    ) -> Option<Duration> {
        let says_nothing = match failure {
            Some(Failure::Host { .. } | Failure::HostDied { .. } | Failure::Cancelled) => true,
            Some(Failure::MemoryLimit { .. }) => own.memory.is_some(),
            Some(Failure::FuelLimit { .. }) => own.fuel.is_some(),
            Some(Failure::WallLimit { .. }) => own.wall.is_some(),
            _ => false,
        };
        if says_nothing {
            return None;
        }
        let mut states = self.states.lock();
        if !failure.is_some_and(costs_the_host) {
            states.remove(of);
            return None;
        }
        let open = |cool_down| State::Open { until: now + cool_down, cool_down };
        let state = match states.get(of) {
            Some(State::Open { cool_down, .. }) => open((2 * *cool_down).min(self.policy.longest)),
            Some(State::Closed { failures }) if failures + 1 >= self.policy.failures => {
                open(self.policy.cool_down)
            }
            Some(State::Closed { failures }) => State::Closed { failures: failures + 1 },
            None if self.policy.failures <= 1 => open(self.policy.cool_down),
            None => State::Closed { failures: 1 },
        };
        if states.len() >= MAX_REMEMBERED {
            // Bound the map, because a tenant may fail with a new script each time.
            states.retain(|_, state| state.open_for(now).is_some());
        }
        states.insert(of.clone(), state);
        match state {
            State::Open { cool_down, .. } => Some(cool_down),
            State::Closed { .. } => None,
        }
    }

    /// Returns the number of breakers that are open at `now`.
    pub(crate) fn count_open(&self, now: Instant) -> usize {
        let states = self.states.lock();
        states.values().filter(|state| state.open_for(now).is_some()).count()
    }

    /// How long a breaker stays open from `now`; `None` if it is not open.
    pub(crate) fn open_for(&self, of: &BreakerKey, now: Instant) -> Option<Duration> {
        let states = self.states.lock();
        states.get(of)?.open_for(now)
    }
}

/// Returns the message which tells the user that the instrument's breaker is open for another `wait`.
pub(crate) fn open_message(instrument: &PlannedInstrument, wait: Duration) -> String {
    let PlannedInstrument { plugin, version, .. } = instrument;
    let seconds = wait.as_secs() + 1;
    format!(
        "the circuit breaker is open: {plugin} {version} failed too often in a row for this instrument, and is left alone for another {seconds} s"
    )
}

/// Returns whether a failure counts against the plugin. Traps and exceeded limits count. Failures that an
/// instrument reports in an orderly way, such as wrong parameters, a refusal or an unreachable peer, do not.
fn costs_the_host(failure: &Failure) -> bool {
    !matches!(
        failure,
        Failure::InvalidParameters { .. }
            | Failure::Unavailable { .. }
            | Failure::Failed { .. }
            | Failure::CapabilityDenied { .. }
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn instrument(id: &str) -> BreakerKey {
        BreakerKey { watch: WatchId::new(&"lab".into(), "room"), instrument: id.into(), setup: 0 }
    }

    const NONE: Limits = Limits { memory: None, fuel: None, wall: None };

    fn trap() -> Failure {
        Failure::Trap { message: "unreachable".into() }
    }

    fn breakers() -> Breakers {
        Breakers::new(BreakerPolicy {
            failures: 2,
            cool_down: Duration::from_secs(10),
            longest: Duration::from_secs(15),
        })
    }

    #[test]
    fn opens_after_failures_in_a_row_and_tries_once_after_the_cool_down() {
        let breakers = breakers();
        let start = Instant::now();
        breakers.record(&instrument("a"), Some(&trap()), &NONE, start);
        assert_eq!(breakers.admit(&instrument("a"), start), Ok(()));
        breakers.record(&instrument("a"), Some(&trap()), &NONE, start);
        assert_eq!(breakers.admit(&instrument("a"), start), Err(Duration::from_secs(10)));
        let later = start + Duration::from_secs(10);
        assert_eq!(breakers.admit(&instrument("a"), later), Ok(()));
        assert_eq!(
            breakers.admit(&instrument("a"), later),
            Err(Duration::from_secs(10)),
            "only one call tries"
        );
        breakers.record(&instrument("a"), None, &NONE, later);
        assert_eq!(breakers.admit(&instrument("a"), later), Ok(()));
    }

    #[test]
    fn opens_again_when_the_trial_fails() {
        let breakers = breakers();
        let start = Instant::now();
        breakers.record(&instrument("a"), Some(&trap()), &NONE, start);
        breakers.record(&instrument("a"), Some(&trap()), &NONE, start);
        let later = start + Duration::from_secs(11);
        assert_eq!(breakers.admit(&instrument("a"), later), Ok(()));
        breakers.record(&instrument("a"), Some(&trap()), &NONE, later);
        assert_eq!(breakers.admit(&instrument("a"), later), Err(Duration::from_secs(15)), "for longer");
    }

    #[test]
    fn a_success_between_failures_starts_the_count_anew() {
        let breakers = breakers();
        let start = Instant::now();
        breakers.record(&instrument("a"), Some(&trap()), &NONE, start);
        breakers.record(&instrument("a"), None, &NONE, start);
        breakers.record(&instrument("a"), Some(&trap()), &NONE, start);
        assert_eq!(breakers.admit(&instrument("a"), start), Ok(()));
    }

    #[test]
    fn failures_in_good_order_do_not_count() {
        let breakers = breakers();
        let start = Instant::now();
        for _ in 0..10 {
            breakers.record(
                &instrument("a"),
                Some(&Failure::Failed { message: String::new() }),
                &NONE,
                start,
            );
        }
        assert_eq!(breakers.open_for(&instrument("a"), start), None);
    }

    #[test]
    fn neither_the_manifests_limits_nor_the_failures_of_another_instrument_count() {
        let breakers = breakers();
        let start = Instant::now();
        let own = Limits { fuel: Some(1), ..NONE };
        for _ in 0..10 {
            breakers.record(&instrument("a"), Some(&Failure::FuelLimit { limit: 1 }), &own, start);
        }
        assert_eq!(breakers.open_for(&instrument("a"), start), None);
        for _ in 0..10 {
            breakers.record(&instrument("a"), Some(&trap()), &own, start);
        }
        assert!(breakers.open_for(&instrument("a"), start).is_some());
        assert_eq!(breakers.open_for(&instrument("b"), start), None);
    }
}
