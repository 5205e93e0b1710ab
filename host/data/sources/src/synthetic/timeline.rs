//! The parameters for sample times and sensors, which all time-based generators share.

use inquisitor_substrate::parameters::Reader;
use serde_json::Value;

/// The maximum number of rows of a generator. This is more than any instrument can read within its time
/// limit. The bound keeps the times within their range.
pub(crate) const MAX_ROWS: u64 = 100_000_000;
/// The maximum number of sensors of a generator. Each sensor has its own state.
pub(crate) const MAX_SENSORS: usize = 1000;

/// 2026-01-01T00:00:00Z in nanoseconds since the Unix epoch.
const DEFAULT_START: i64 = 1_767_225_600_000_000_000;

/// A sequence of equally spaced sample times, called moments.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Timeline {
    pub(super) start: i64,
    interval: i64,
    pub(super) samples: u64,
}

impl Timeline {
    /// Reads `start`, `interval` and `samples`. `samples` times `rows_per_moment` must not exceed `MAX_ROWS`.
    pub(super) fn read(reader: &mut Reader<'_>, default_interval: i64, rows_per_moment: usize) -> Self {
        let start = reader.moment("start").unwrap_or(DEFAULT_START);
        let interval = reader.duration("interval").unwrap_or(default_interval);
        let most = MAX_ROWS / rows_per_moment.max(1) as u64;
        let samples = reader.whole("samples", 1..=most).unwrap_or(100.min(most));
        let is_in_range = i64::try_from(samples - 1)
            .ok()
            .and_then(|last| interval.checked_mul(last))
            .and_then(|length| start.checked_add(length))
            .is_some();
        if !is_in_range {
            reader.problem(
                "interval",
                "the last moment would be after the year 2261; take fewer samples or a shorter interval",
            );
        }
        Self { start, interval, samples }
    }

    /// The time of a moment, in nanoseconds since the Unix epoch.
    pub(super) fn at(&self, moment: u64) -> i64 {
        // This cannot overflow, because the time of the last moment was checked when the parameters were
        // read.
        #[allow(clippy::cast_possible_wrap)]
        self.start.wrapping_add(self.interval.wrapping_mul(moment as i64))
    }
}

/// Reads the `sensors` parameter, which is a count or a list of names. Returns the sensor names.
pub(super) fn sensors(reader: &mut Reader<'_>) -> Vec<String> {
    match reader.value("sensors") {
        Some(Value::Array(_)) => reader.names("sensors", MAX_SENSORS).unwrap_or_default(),
        _ => {
            let count = reader.whole("sensors", 1..=MAX_SENSORS as u64).unwrap_or(1);
            (1..=count).map(|number| format!("sensor-{number}")).collect()
        }
    }
}

/// A position in the generated rows, which are ordered by moment and then by sensor.
#[derive(Debug, Clone, Copy)]
pub(super) struct Position {
    pub(super) moment: u64,
    pub(super) sensor: usize,
    is_started: bool,
}

impl Position {
    /// The position before the first row.
    pub(super) const BEFORE: Self = Self { moment: 0, sensor: 0, is_started: false };

    /// Advances to the next row. Returns false if there are no more rows.
    pub(super) fn advance(&mut self, timeline: &Timeline, sensors: usize) -> bool {
        if !self.is_started {
            self.is_started = true;
        } else if self.sensor + 1 < sensors {
            self.sensor += 1;
        } else if self.moment < timeline.samples {
            self.sensor = 0;
            self.moment += 1;
        }
        self.moment < timeline.samples
    }
}
