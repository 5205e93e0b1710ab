//! Gives a site its key, and checks that key.
//!
//! A site's key is no API key. It has no role, and only the functions that take a [`Link`] accept it.

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::sites::{Computers, Site, SiteCode};
use inquisitor_journal::{Applied, Command};
use inquisitor_policy::Role;
use inquisitor_site::protocol::Join;
use inquisitor_values::{Digest, TenantName, TimeSpan, Timestamp};

use crate::queries::consistency::catch_up;
use crate::state::App;

/// A computer may hand in its backlog for this long after another has replaced it.
const HANDS_IN_FOR: TimeSpan = TimeSpan::from_days(30);

/// A computer that has shown the key of a site.
pub struct Link {
    pub(super) tenant: TenantName,
    pub(super) name: String,
    pub(super) site: Site,
    /// The digest of its key.
    pub(super) key: Digest,
}

impl Link {
    /// Checks the key. The error does not reveal whether the site exists.
    pub async fn open(app: &App, tenant: TenantName, name: String, key: &str) -> Result<Self> {
        let key = Digest::of(key);
        let site = || match app.conductor.saved::<Site>(&tenant, &name)? {
            Some(site) if site.key.as_ref() == Some(&key) || is_of_replaced(app, &tenant, &name, &key)? => {
                Ok(site)
            }
            _ => Err(needs_new_line("this site's key was revoked or replaced")),
        };
        // The first look keeps strangers from causing work in the cluster.
        site()?;
        catch_up(app).await?;
        let site = site()?;
        Ok(Self { tenant, name, site, key })
    }

    /// Returns whether another computer serves the site now.
    pub(super) fn is_replaced(&self) -> bool {
        self.site.key.as_ref() != Some(&self.key)
    }

    /// Returns the principal under which the site uses its tenant's quota and memory.
    pub fn principal(&self) -> Principal {
        Principal::new(&format!("link:{}", self.name), Role::Submitter, "").within(Some(self.tenant.clone()))
    }
}

fn is_of_replaced(app: &App, tenant: &TenantName, name: &str, key: &Digest) -> Result<bool> {
    let computers = app.conductor.saved::<Computers>(tenant, name)?.unwrap_or_default();
    Ok(computers
        .all
        .iter()
        .any(|one| one.key.as_ref() == Some(key) && Timestamp::now().since(one.serves.end) < HANDS_IN_FOR))
}

/// Takes a code, and gives the site the key that the computer has made.
pub async fn join(app: &App, tenant: &TenantName, name: &str, join: Join) -> Result<()> {
    let refused = || needs_new_line("the code was used, replaced or has expired");
    // The computer repeats its request if the answer was lost.
    if app.conductor.saved::<Site>(tenant, name)?.ok_or_else(refused)?.key.as_ref() == Some(&join.key) {
        return Ok(());
    }
    let check_code = || match app.conductor.saved::<SiteCode>(tenant, name)? {
        Some(code) if code.digest == Digest::of(&join.code) && Timestamp::now() < code.expires => Ok(()),
        _ => Err(refused()),
    };
    check_code()?;
    catch_up(app).await?;
    check_code()?;
    // Of two computers with one code, only one removes it.
    if app.gate.propose(Command::discard(SavedKind::SiteCode, tenant, name)).await? != Applied::Done {
        return Err(refused());
    }
    let site = app.conductor.saved::<Site>(tenant, name)?.ok_or_else(refused)?;
    let mut computers = app.conductor.saved::<Computers>(tenant, name)?.unwrap_or_default();
    computers.end_service(site.key.as_ref(), rand::random(), Timestamp::now());
    app.gate.propose(Command::save(tenant, name, &computers)).await?;
    app.gate.propose(Command::save(tenant, name, &Site { key: Some(join.key), ..site })).await?;
    tracing::info!(tenant = tenant.as_str(), site = name, "a computer has joined as a site");
    Ok(())
}

fn needs_new_line(why: &str) -> AppError {
    AppError::Unauthenticated(format!("{why}; get a new line with `inquisitor site add` at the centre"))
}
