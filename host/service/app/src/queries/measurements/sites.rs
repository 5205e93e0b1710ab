//! Defines the Prometheus series of a tenant's sites.

use inquisitor_api_types::sites::{SiteState, SiteSummary};

use super::exposition::{Exposition, Family, flag};

type Value = fn(&SiteSummary) -> Option<f64>;

const GAUGES: [(&str, &str, Value); 5] = [
    ("inquisitor_site_connected", "Whether a site that has joined has reported lately.", |site| {
        Some(flag(site.state == SiteState::Connected))
    }),
    ("inquisitor_site_last_contact_timestamp_seconds", "Unix time of a site's last report.", |site| {
        Some(site.report.as_ref()?.contact.0.as_secs() as f64)
    }),
    (
        "inquisitor_site_backlog_readings",
        "Readings that a site had yet to send at its last report.",
        |site| Some(site.report.as_ref()?.backlog_readings as f64),
    ),
    (
        "inquisitor_site_clock_offset_seconds",
        "Seconds by which a site's clock is ahead of this host's.",
        |site| Some(site.report.as_ref()?.clock_offset_seconds),
    ),
    (
        "inquisitor_site_problems",
        "Problems of a site, such as a watch that does not run or does not deliver.",
        |site| site.report.as_ref().map(|_| site.problems().count() as f64),
    ),
];
const INFO: Family = Family { name: "inquisitor_site_info", help: "Always 1; the release of a site." };
const WATCH_INFO: Family =
    Family { name: "inquisitor_site_watch_info", help: "Always 1; the site that reads a watch." };

pub(super) fn write<'a>(exposition: &mut Exposition<'a>, sites: &'a [SiteSummary]) {
    let joined =
        || sites.iter().filter(|site| matches!(site.state, SiteState::Connected | SiteState::Unreachable));
    for (name, help, value_of) in GAUGES {
        for site in joined() {
            if let Some(value) = value_of(site) {
                exposition.add(&Family { name, help }, [("site", site.name.as_str())], value);
            }
        }
    }
    for site in joined() {
        if let Some(report) = &site.report {
            exposition.add(&INFO, [("site", site.name.as_str()), ("version", report.version.as_str())], 1.0);
        }
    }
    for site in joined() {
        for watch in &site.watches {
            exposition.add(&WATCH_INFO, [("site", site.name.as_str()), ("inquiry", watch.as_str())], 1.0);
        }
    }
}
