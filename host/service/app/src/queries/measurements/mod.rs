//! Exports the measurements of a tenant's inquiries to Prometheus. A scrape reads the table of present values, and waits for no
//! finding.
//!
//! The series have stable labels, such as the manifest's id, the instrument and the quantity. The id of the inquiry changes with
//! each submission, so only `inquisitor_inquiry_info` has it as a label.

mod exposition;
mod families;
mod shown;
mod sites;

use bytes::Bytes;
use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_conductor::Usage;
use inquisitor_policy::Quota;

use self::exposition::{Exposition, Family};
pub(super) use self::families::{COUNTER_NAME, READING_NAME};
pub(super) use self::shown::stored_figures;
use crate::state::{App, off_thread};

/// Returns a tenant's measurements in the text format of Prometheus. The default tenant is the principal's own.
pub async fn text(app: &App, principal: &Principal, tenant: Option<&str>) -> Result<Bytes> {
    let tenant = app.gate.tenant_of(principal, tenant)?;
    app.gate.permit(principal, Action::InquiryRead, "", Some(&tenant)).await.map(drop)?;
    let _turn = app.budgets.large_response(Some(&tenant)).await?;
    let policy =
        app.conductor.registry().tenant(&tenant).map(|known| known.policy.clone()).unwrap_or_default();
    let stored = app.quotas.of(&tenant);
    let mut sites = Vec::new();
    if principal.may(Action::SiteRead) {
        sites = super::sites::summaries(app, &tenant).await?;
    }
    let shown = shown::all(app, principal, &tenant).await?;
    off_thread(move || {
        let mut exposition = Exposition::new(&tenant);
        let omitted = families::write(&mut exposition, &shown, policy.rates.series);
        write_tenant(&mut exposition, omitted, stored, policy.quota);
        sites::write(&mut exposition, &sites);
        exposition.into_text().into()
    })
    .await
}

fn write_tenant(exposition: &mut Exposition<'_>, omitted: usize, stored: Usage, quota: Quota) {
    for (name, help, value) in [
        (
            "inquisitor_series_omitted",
            "Series that are left out here, because there are too many.",
            Some(omitted as u64),
        ),
        (
            "inquisitor_tenant_stored_inquiries",
            "Inquiries that the tenant has stored.",
            Some(stored.inquiries),
        ),
        ("inquisitor_tenant_stored_bytes", "Bytes that the tenant has stored.", Some(stored.bytes)),
        ("inquisitor_tenant_quota_inquiries", "Inquiries that the tenant may store.", quota.inquiries),
        ("inquisitor_tenant_quota_bytes", "Bytes that the tenant may store.", quota.bytes),
    ] {
        if let Some(value) = value {
            exposition.add(&Family { name, help }, [], value as f64);
        }
    }
}
