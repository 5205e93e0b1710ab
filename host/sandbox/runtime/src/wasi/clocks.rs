//! `wasi:clocks`: the host's clocks.

use std::time::Duration;

use inquisitor_values::Timestamp;
use wasmtime::component::Resource;
use wasmtime_wasi::p2::bindings::clocks::{monotonic_clock, wall_clock};
use wasmtime_wasi::p2::{DynPollable, Pollable, subscribe};

use crate::guest::Guest;

/// The resolution that both clocks report. It is a constant, so that a component sees the same value on every
/// host.
const RESOLUTION: u64 = 1;

const SECOND: i64 = 1_000_000_000;

impl wall_clock::Host for Guest {
    fn now(&mut self) -> wasmtime::Result<wall_clock::Datetime> {
        // Clamp a time before 1970 to the epoch, because the WASI type is unsigned.
        let now = (Timestamp::now() - self.calendar_lag).as_nanos().max(0);
        Ok(wall_clock::Datetime {
            seconds: (now / SECOND).unsigned_abs(),
            nanoseconds: u32::try_from(now % SECOND).unwrap_or_default(),
        })
    }

    fn resolution(&mut self) -> wasmtime::Result<wall_clock::Datetime> {
        Ok(wall_clock::Datetime { seconds: 0, nanoseconds: 1 })
    }
}

impl monotonic_clock::Host for Guest {
    fn now(&mut self) -> wasmtime::Result<u64> {
        Ok(u64::try_from(self.opened.elapsed().as_nanos()).unwrap_or(u64::MAX))
    }

    fn resolution(&mut self) -> wasmtime::Result<u64> {
        Ok(RESOLUTION)
    }

    fn subscribe_instant(&mut self, when: u64) -> wasmtime::Result<Resource<DynPollable>> {
        let now = monotonic_clock::Host::now(self)?;
        self.subscribe_duration(when.saturating_sub(now))
    }

    fn subscribe_duration(&mut self, duration: u64) -> wasmtime::Result<Resource<DynPollable>> {
        let timer = match tokio::time::Instant::now().checked_add(Duration::from_nanos(duration)) {
            _ if duration == 0 => Timer::Elapsed { yielded: false },
            Some(end) => Timer::At(end),
            None => Timer::Never,
        };
        let timer = self.table.push(timer)?;
        subscribe(&mut self.table, timer)
    }
}

/// A point in time to wait for.
enum Timer {
    /// The time has already passed. The timer still yields once, so that a guest that polls in a loop does
    /// not keep its thread from serving sockets and timers.
    Elapsed {
        yielded: bool,
    },
    At(tokio::time::Instant),
    /// The time is too far away for the clock to represent.
    Never,
}

#[async_trait::async_trait]
impl Pollable for Timer {
    async fn ready(&mut self) {
        match self {
            Self::Elapsed { yielded: true } => {}
            Self::Elapsed { yielded } => {
                *yielded = true;
                tokio::task::yield_now().await;
            }
            Self::At(end) => tokio::time::sleep_until(*end).await,
            Self::Never => std::future::pending().await,
        }
    }
}
