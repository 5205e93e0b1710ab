//! The stored form of one push: its rows as JSON Lines, preceded by their routes if it has any.

use inquisitor_journal::Route;

use crate::error::{ConductorError, Result};
use crate::storage::encoding::encode;

/// The first byte of a push with routes. No line of JSON begins with it.
const ROUTED: u8 = 0;

pub(crate) fn stored(lines: &[u8], routes: Option<&[Route]>) -> Result<Vec<u8>> {
    match routes {
        Some(routes) => Ok([&[ROUTED], encode(&routes)?.as_slice(), lines].concat()),
        None => Ok(lines.to_vec()),
    }
}

/// Returns the lines of a stored push that go to a step.
pub(crate) fn lines_for(step: u32, stored: Vec<u8>) -> Result<Vec<u8>> {
    let Some((&ROUTED, rest)) = stored.split_first() else { return Ok(stored) };
    let (routes, lines): (Vec<Route>, _) =
        postcard::take_from_bytes(rest).map_err(|error| ConductorError::damaged("a push", error))?;
    let Some(route) = routes.iter().find(|route| route.steps.contains(&step)) else { return Ok(Vec::new()) };
    let lines: Vec<&[u8]> = lines.split_inclusive(|byte| *byte == b'\n').collect();
    let own: Vec<&[u8]> =
        route.lines.iter().filter_map(|number| lines.get(*number as usize).copied()).collect();
    Ok(own.concat())
}
