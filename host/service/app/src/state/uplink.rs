//! What a site knows about its link to the centre.

use std::collections::BTreeMap;

use inquisitor_manifest::spec::Calibration;
use inquisitor_values::Timestamp;
use parking_lot::RwLock;

/// The state of the link, as the site's own page shows it.
#[derive(Debug, Clone, Default)]
pub struct LinkState {
    /// The name of the site.
    pub site: String,
    /// The address of its centre.
    pub centre: String,
    /// When the centre has last answered, since this host started.
    pub contact: Option<Timestamp>,
    /// Why the last report has failed, or the site's log cannot be used.
    pub failure: Option<String>,
    /// Why the last delivery has failed.
    pub delivery_failure: Option<String>,
    /// The number of readings that wait for the link.
    pub backlog_readings: u64,
}

/// The duties of a site set these values. They stay empty on other hosts.
#[derive(Default)]
pub(crate) struct Uplink {
    pub(crate) state: RwLock<LinkState>,
    /// The calibrations that the centre has read from files, by the file of their manifest and by path.
    pub(crate) certificates: RwLock<BTreeMap<String, BTreeMap<String, Calibration>>>,
}
