//! Defines the Prometheus series of a tenant's sites.

use inquisitor_api_types::sites::{SiteState, SiteSummary};
use inquisitor_values::TenantName;
use prometheus::{GaugeVec, Opts, Registry, TextEncoder};

pub(super) fn text(tenant: &TenantName, sites: &[SiteSummary]) -> prometheus::Result<String> {
    let registry = Registry::new();
    let family = |name: &str, help: &str, labels: &[&str]| {
        let gauges = GaugeVec::new(Opts::new(name, help).const_label("tenant", tenant.as_str()), labels)?;
        registry.register(Box::new(gauges.clone())).map(|()| gauges)
    };
    let gauge = |name, help| family(name, help, &["site"]);
    let info = family("inquisitor_site_info", "Always 1; the release of a site.", &["site", "version"])?;
    let connected =
        gauge("inquisitor_site_connected", "Whether a site that has joined has reported lately.")?;
    let contact =
        gauge("inquisitor_site_last_contact_timestamp_seconds", "Unix time of a site's last report.")?;
    let backlog = gauge(
        "inquisitor_site_backlog_readings",
        "Readings that a site had yet to forward at its last report.",
    )?;
    let offset = gauge(
        "inquisitor_site_clock_offset_seconds",
        "Seconds by which a site's clock is ahead of this host's.",
    )?;
    let problems =
        gauge("inquisitor_site_problems", "Watches that a site does not run as they are written.")?;
    let watches =
        family("inquisitor_site_watch_info", "Always 1; the site that reads a watch.", &["site", "inquiry"])?;
    for site in
        sites.iter().filter(|site| matches!(site.state, SiteState::Connected | SiteState::Unreachable))
    {
        let name = site.name.as_str();
        connected.with_label_values(&[name]).set(u8::from(site.state == SiteState::Connected).into());
        for watch in &site.watches {
            watches.with_label_values(&[name, watch]).set(1.0);
        }
        let Some(report) = &site.report else { continue };
        info.with_label_values(&[name, &report.version]).set(1.0);
        contact.with_label_values(&[name]).set(report.contact.0.as_secs() as f64);
        backlog.with_label_values(&[name]).set(report.backlog_readings as f64);
        offset.with_label_values(&[name]).set(report.clock_offset_seconds);
        problems.with_label_values(&[name]).set(report.problems.len() as f64);
    }
    TextEncoder::new().encode_to_string(&registry.gather())
}
