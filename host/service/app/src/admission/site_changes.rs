//! Adds, changes, revokes and removes sites.

use std::collections::BTreeSet;
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_api_types::sites::{NewSite, SiteChange, SiteInvitation};
use inquisitor_api_types::templates::AppliedTemplates;
use inquisitor_api_types::time::Rfc3339;
use inquisitor_journal::Command;
use inquisitor_journal::saved::{Saved, SavedKind};
use inquisitor_journal::sites::{Computers, Site, SiteCode};
use inquisitor_site::{Grant, Invitation};
use inquisitor_values::{Digest, TenantName, TimeSpan, Timestamp};
use url::Url;

use super::{site_settings, templates};
use crate::queries::consistency::catch_up;
use crate::queries::sites::{self, BACKLOG, CODE, KEY, SETTINGS};
use crate::state::App;

const MAX_NAME: usize = 63;
const CODE_LASTS: TimeSpan = TimeSpan::DAY;
const DEFAULT_WAIT: TimeSpan = TimeSpan::from_days(7);

/// Adds a site unless it exists, and returns a code for it. A computer that has joined before keeps its key until the
/// code is used.
pub async fn invite(
    app: &Arc<App>,
    principal: &Principal,
    tenant: &TenantName,
    new: NewSite,
) -> Result<SiteInvitation> {
    let NewSite { name, wait, address, labels, values, receivers, grants } = new;
    let permit = permit(app, principal, tenant, &format!("{}/{CODE}", shortened(&name))).await?;
    let is_plain = |one: char| one.is_ascii_alphanumeric() || "-_".contains(one);
    if name.is_empty() || name.len() > MAX_NAME || !name.chars().all(is_plain) {
        return Err(AppError::invalid(format!(
            "`name` must have 1 to {MAX_NAME} English letters, digits, `-` or `_`, such as `north-depot`"
        )));
    }
    let grants: Result<BTreeSet<Grant>, _> = grants.iter().map(|grant| grant.parse()).collect();
    let mut grants = grants.map_err(AppError::invalid)?;
    let centre = centre(app, address)?;
    let now = Timestamp::now();
    let before = app.conductor.saved::<Site>(tenant, &name)?;
    let site = before.clone().unwrap_or_else(|| Site::new(DEFAULT_WAIT, now));
    let change = SiteChange { wait, labels, values, receivers };
    let site = site_settings::changed(app, principal, tenant, site, change).await?;
    if before.as_ref() != Some(&site) {
        app.gate.propose(Command::save(tenant, &name, &site)).await?;
    }
    let code = hex::encode(rand::random::<[u8; 16]>());
    let saved = SiteCode { digest: Digest::of(&code), expires: now + CODE_LASTS };
    app.gate.commit(permit, Command::save(tenant, &name, &saved)).await?;
    let site = Saved { tenant: tenant.clone(), name, at: now, value: site };
    let templates = Box::pin(templates::apply_to_site(app, principal, &site)).await?;
    grants.extend(site_settings::needed_grants(app, tenant, &site.name, &site.value).await?);
    let invitation = Invitation { centre, tenant: site.tenant, name: site.name, code, grants };
    let warning = if invitation.is_for_other_machines() {
        None
    } else {
        Some(format!(
            "a site on another machine needs this host's HTTPS address in place of {}; set EXTERNAL_URL",
            invitation.centre
        ))
    };
    Ok(SiteInvitation {
        join: invitation.to_string(),
        command: format!("inquisitor serve --join \"{invitation}\""),
        expires: Rfc3339(saved.expires),
        warning,
        templates,
    })
}

/// Changes a site, and gives it the watches of the templates that then select it.
pub async fn change(
    app: &Arc<App>,
    principal: &Principal,
    tenant: &TenantName,
    name: &str,
    change: SiteChange,
) -> Result<AppliedTemplates> {
    let permit = permit(app, principal, tenant, &format!("{}/{SETTINGS}", shortened(name))).await?;
    let site =
        site_settings::changed(app, principal, tenant, sites::find(app, tenant, name)?, change).await?;
    app.gate.require_reason(&permit)?;
    app.gate.commit(permit, Command::save(tenant, name, &site)).await?;
    let site = Saved { tenant: tenant.clone(), name: name.to_owned(), at: Timestamp::now(), value: site };
    Box::pin(templates::apply_to_site(app, principal, &site)).await
}

/// Returns the address for the line that somebody runs in a shell, so it has no character that a shell acts on.
fn centre(app: &App, asked: Option<String>) -> Result<Url> {
    let address = asked.filter(|_| app.config.external_url.is_none()).unwrap_or_else(|| app.config.link(""));
    let is_plain = |one: char| one.is_ascii_alphanumeric() || "-._~:/[]".contains(one);
    match Url::parse(&address) {
        Ok(url) if url.scheme().starts_with("http") && url.as_str().chars().all(is_plain) => Ok(url),
        _ => {
            Err(AppError::invalid("`address` must be a plain URL, such as `https://inquisitor.example.com`"))
        }
    }
}

/// Makes the keys of the site's computers, and its unused code, worthless. Its watches stay.
pub async fn revoke(app: &App, principal: &Principal, tenant: &TenantName, name: &str) -> Result<()> {
    let permit = permit(app, principal, tenant, &format!("{}/{KEY}", shortened(name))).await?;
    let site = sites::find(app, tenant, name)?;
    app.gate.propose(Command::discard(SavedKind::SiteCode, tenant, name)).await?;
    revoke_computers(app, tenant, name).await?;
    app.gate.commit(permit, Command::save(tenant, name, &Site { key: None, ..site })).await.map(drop)
}

/// The computers stay known, so that one which joins again sends nothing twice.
async fn revoke_computers(app: &App, tenant: &TenantName, name: &str) -> Result<()> {
    let Some(mut computers) = app.conductor.saved::<Computers>(tenant, name)? else { return Ok(()) };
    computers.twin = None;
    for computer in &mut computers.all {
        computer.key = None;
    }
    app.gate.propose(Command::save(tenant, name, &computers)).await.map(drop)
}

/// Lets the periods that have ended close without the readings that are still at the site.
pub async fn give_up(app: &App, principal: &Principal, tenant: &TenantName, name: &str) -> Result<()> {
    let permit = permit(app, principal, tenant, &format!("{}/{BACKLOG}", shortened(name))).await?;
    let site = Site { waits_from: Timestamp::now(), ..sites::find(app, tenant, name)? };
    app.gate.require_reason(&permit)?;
    app.gate.commit(permit, Command::save(tenant, name, &site)).await.map(drop)
}

/// Removes a site, unless a running watch names it.
pub async fn remove(app: &App, principal: &Principal, tenant: &TenantName, name: &str) -> Result<()> {
    let permit = permit(app, principal, tenant, &shortened(name)).await?;
    sites::find(app, tenant, name)?;
    if let Some(watch) = sites::watches_of(app, tenant, name).await?.watching().first() {
        return Err(AppError::conflict(format!(
            "the site `{name}` reads the watch `{}`; end that watch first, or give it another `site`",
            watch.manifest_id
        )));
    }
    revoke_computers(app, tenant, name).await?;
    templates::discard_states(app, tenant, |site, _| site == name).await?;
    for kind in [SavedKind::SiteCode, SavedKind::SiteStatus, SavedKind::PeerAlarms] {
        app.gate.propose(Command::discard(kind, tenant, name)).await?;
    }
    app.gate.commit(permit, Command::discard(SavedKind::Site, tenant, name)).await.map(drop)
}

/// Also catches up with the cluster, because a change that starts from an old copy could bring back a revoked key.
async fn permit(app: &App, principal: &Principal, tenant: &TenantName, resource: &str) -> Result<Permit> {
    let permit = app.gate.permit(principal, Action::SiteManage, resource, Some(tenant)).await?;
    catch_up(app).await.map(|()| permit)
}
