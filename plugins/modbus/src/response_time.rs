//! Remembers how long a device takes to answer by Modbus RTU.
//!
//! On a new connection, the first answer may be a late one to another instrument. The own answer then follows within the
//! usual response time. That time cannot be measured on the doubtful answer itself, so it is the instrument's state.

use std::time::Duration;

use inquisitor_sdk::Context;

use crate::memory::Memory;

/// The response time that is assumed before the first answer.
const UNKNOWN: Duration = Duration::from_millis(200);

/// Returns how long to listen for a second answer, if the first came after `took`.
pub(crate) fn time_for_second_answer(took: Duration, context: &Context) -> Duration {
    usual(context).unwrap_or(UNKNOWN).max(took) * 3 / 2
}

/// Notes the response time of an answer that was alone.
pub(crate) fn note(took: Duration, context: &Context) {
    // The state stays as it is while the time varies a little, because the host stores each change.
    let next = match usual(context) {
        Some(usual) if (usual / 2..=usual).contains(&took) => return,
        Some(usual) => took.max(usual / 2),
        None => took,
    };
    let response_time = u32::try_from(next.as_millis() + 1).unwrap_or(u32::MAX);
    Memory { response_time, ..Memory::load(context) }.store(context);
}

fn usual(context: &Context) -> Option<Duration> {
    match Memory::load(context).response_time {
        0 => None,
        milliseconds => Some(Duration::from_millis(milliseconds.into())),
    }
}
