//! Remembers how long a device takes to answer by Modbus RTU.
//!
//! On a new connection, the first answer may be a late one to another instrument. The own answer then follows within the
//! usual response time. That time cannot be measured on the doubtful answer itself, so it is the instrument's state.

use std::time::Duration;

use inquisitor_sdk::{Context, log};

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
    let milliseconds = u32::try_from(next.as_millis() + 1).unwrap_or(u32::MAX);
    if let Err(error) = context.store_state(&milliseconds.to_le_bytes()) {
        log::debug!("the response time is not kept: {error}");
    }
}

fn usual(context: &Context) -> Option<Duration> {
    let milliseconds = u32::from_le_bytes(context.load_state()?.try_into().ok()?);
    Some(Duration::from_millis(milliseconds.into()))
}
