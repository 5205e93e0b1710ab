//! The pages for a test bench: the list of procedures, the operator's station, and the yield over all units.

pub(crate) mod actions;
pub(crate) mod list;
pub(crate) mod station;
pub(crate) mod units;

use crate::frame::{Frame, link, segment};

/// Returns the address of a procedure's page. `page` is empty for the station, or else begins with a slash.
pub(crate) fn address(
    frame: &Frame,
    tenant: &str,
    manifest_id: &str,
    page: &str,
    query: &[(&str, &str)],
) -> String {
    let tenant = [("tenant", frame.tenant(tenant).unwrap_or_default())];
    link(&format!("/procedures/{}{page}", segment(manifest_id)), &[&tenant, query].concat())
}
