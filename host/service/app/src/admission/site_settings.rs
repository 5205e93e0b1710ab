//! Checks the settings that people give a site, and finds the grants for its line.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::policy::Address;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::sites::SiteChange;
use inquisitor_journal::sites::Site;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_site::Grant;
use inquisitor_values::labels::{LabelError, MAX_LABELS, SITE_LABEL};
use inquisitor_values::{Labels, TenantName, TimeSpan};

use crate::queries::plan::from_plan;
use crate::queries::{receivers, sites};
use crate::state::App;

const WAITS: std::ops::RangeInclusive<TimeSpan> = TimeSpan::from_mins(5)..=TimeSpan::from_days(365);
const MAX_VALUES: usize = 64;
const MAX_VALUE_BYTES: usize = 256;
const MAX_RECEIVERS: usize = 10;

/// Returns the site with a change.
pub(super) async fn changed(
    app: &App,
    principal: &Principal,
    tenant: &TenantName,
    mut site: Site,
    change: SiteChange,
) -> Result<Site> {
    let SiteChange { wait, labels, values, receivers } = change;
    site.wait = wait.as_deref().map(checked_wait).transpose()?.unwrap_or(site.wait);
    merge("label", &mut site.labels.0, labels, MAX_LABELS, |name, value| {
        Labels::check(name, value).map_err(|error| error.to_string())
    })?;
    merge("value", &mut site.values, values, MAX_VALUES, check_value)?;
    if let Some(name) = site.values.keys().find(|name| site.labels.get(name).is_some()) {
        return Err(AppError::invalid(format!("`{name}` would be both a label and a value; choose one")));
    }
    if let Some(names) = receivers.filter(|names| *names != site.receivers) {
        // Whoever has the site's computer can read the receiver's password.
        app.gate.require(principal, Action::KeyManage).await?;
        if names.len() > MAX_RECEIVERS {
            return Err(AppError::invalid(format!("a site gets at most {MAX_RECEIVERS} receivers")));
        }
        for name in &names {
            if receivers::find(app, tenant, name)?.receiver.kind == ReceiverKind::Heartbeat {
                return Err(AppError::invalid(format!(
                    "`{name}` is a heartbeat, with which a site would hide an outage of this host"
                )));
            }
        }
        site.receivers = names;
    }
    Ok(site)
}

fn checked_wait(text: &str) -> Result<TimeSpan> {
    inquisitor_manifest::duration(text).filter(|wait| WAITS.contains(wait)).ok_or_else(|| {
        AppError::invalid(format!(
            "`wait` is `{}`; write a time from `5min` to `365d`, such as `7d`",
            shortened(text)
        ))
    })
}

fn check_value(name: &str, value: &str) -> Result<(), String> {
    if let Err(error @ LabelError::InvalidName) = Labels::check(name, value) {
        return Err(error.to_string());
    }
    if value.len() > MAX_VALUE_BYTES || value.contains(char::is_control) {
        return Err(format!("needs a text of at most {MAX_VALUE_BYTES} bytes on one line"));
    }
    Ok(())
}

/// Sets the `given` labels or values, and removes those that are given as empty.
fn merge(
    kind: &str,
    kept: &mut BTreeMap<String, String>,
    given: BTreeMap<String, String>,
    most: usize,
    check: impl Fn(&str, &str) -> Result<(), String>,
) -> Result<()> {
    for (name, value) in given {
        if value.is_empty() {
            kept.remove(&name);
            continue;
        }
        let checked = if name == SITE_LABEL {
            Err("is always the site's name".to_owned())
        } else {
            check(&name, &value)
        };
        checked.map_err(|wrong| AppError::invalid(format!("the {kind} `{}` {wrong}", shortened(&name))))?;
        kept.insert(name, value);
    }
    if kept.len() > most {
        return Err(AppError::invalid(format!("a site has at most {most} {kind}s")));
    }
    Ok(())
}

/// Returns the addresses and serial ports that the site's watches and receivers need.
pub(super) async fn needed_grants(
    app: &App,
    tenant: &TenantName,
    name: &str,
    site: &Site,
) -> Result<BTreeSet<Grant>> {
    let mut grants = BTreeSet::new();
    for watch in sites::watches_of(app, tenant, name).await?.watching() {
        grants.extend(from_plan(app, &watch.id, grants_of_instruments).await?.into_iter().flatten());
    }
    for receiver in sites::assignments::receivers(app, tenant, site)?.values() {
        grants.extend(Address::of_receiver(receiver).into_iter().map(grant_of));
    }
    // A manifest may have a name that is not safe in a shell. The site then reports the command that it lacks.
    grants.retain(|grant| grant.to_string().parse::<Grant>().is_ok());
    Ok(grants)
}

fn grants_of_instruments(mut plan: Plan) -> Vec<Grant> {
    // Only the centre sends these.
    plan.monitoring = None;
    plan.notify.clear();
    plan.reporting.destinations.clear();
    let ports = plan.asked().serial.into_iter().map(Grant::Serial);
    Address::all(&plan).into_iter().map(grant_of).chain(ports).collect()
}

fn grant_of(address: Address) -> Grant {
    Grant::Address(address.protocol, address.authority)
}
