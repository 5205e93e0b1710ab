//! The host's calendar, and the last time that it was set.

use inquisitor_journal::clock_steps::ClockSteps;
use inquisitor_model::reading::CLOCK_TOLERANCE;
use inquisitor_values::Timestamp;
use parking_lot::Mutex;
use tokio::time::Instant;

/// The host's calendar. It can be set at any moment, so measure durations with Tokio's `Instant` instead.
pub(crate) struct Clock {
    calendar: Box<dyn Fn() -> Timestamp + Send + Sync>,
    steps: Mutex<(ClockSteps, Option<ClockStep>)>,
}

/// The calendar was set from one time to another.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClockStep {
    pub(crate) from: Timestamp,
    pub(crate) to: Timestamp,
    pub(crate) noticed: Instant,
}

impl Clock {
    /// Returns a clock that asks `calendar` for the time.
    pub(crate) fn new(calendar: impl Fn() -> Timestamp + Send + Sync + 'static) -> Self {
        Self { calendar: Box::new(calendar), steps: Mutex::default() }
    }

    /// The current time.
    pub(crate) fn now(&self) -> Timestamp {
        let (steps, last_step) = &mut *self.steps.lock();
        let now = (self.calendar)();
        let instant = Instant::now();
        let expected = steps.expected(now, instant.into_std());
        if expected.abs_diff(now) > CLOCK_TOLERANCE {
            let seconds = now.as_secs() - expected.as_secs();
            tracing::warn!(
                seconds,
                "the clock of this host was set; delays and silences go on in elapsed time"
            );
            *last_step = Some(ClockStep { from: expected, to: now, noticed: instant });
        }
        now
    }

    /// Returns the latest step that [`Self::now`] has noticed.
    pub(crate) fn last_step(&self) -> Option<ClockStep> {
        self.steps.lock().1
    }
}
