//! Makes a host a site, or finds out that it is one.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, anyhow, bail, ensure};
use inquisitor_app::config::SiteConfig;
use inquisitor_conductor::Conductor;
use inquisitor_journal::{Applied, Command, Journal as _};
use inquisitor_policy::DEFAULT_TENANT;
use inquisitor_site::{Connection, Invitation, Membership};
use inquisitor_values::{Digest, Timestamp};

use crate::quantity::Period;
use crate::settings::Settings;

const DEFAULT_MAX_BACKLOG: u64 = 256 << 20;
/// How long a site keeps readings for its own pages. The centre has the record.
const DEFAULT_KEPT: Duration = Duration::from_hours(30 * 24);

/// The settings of a host that is a site, or is about to become one.
pub(super) struct SiteSettings {
    data_dir: PathBuf,
    invitation: Option<Invitation>,
    max_backlog_bytes: u64,
}

impl SiteSettings {
    /// Returns `None` if the host is no site. Otherwise, adapts its other settings.
    pub(super) fn of(effective: &mut Settings) -> anyhow::Result<Option<Self>> {
        let Some(data_dir) = effective.data_dir.clone() else { return Ok(None) };
        let invitation = effective.join.as_ref().map(|text| text.expose().parse::<Invitation>());
        let invitation = invitation
            .transpose()
            .map_err(|advice| anyhow!("the value of --join is incomplete; {advice}"))?;
        if invitation.is_none() && load(&data_dir)?.is_none() {
            ensure!(effective.max_backlog_size.is_none(), "--max-backlog-size is for a site; add --join");
            return Ok(None);
        }
        ensure!(effective.raft_peers.is_none(), "a site is a single host; leave out --raft-peers");
        // The Debian package names an empty folder.
        if let Some(folder) = &effective.manifest_dir {
            ensure!(
                std::fs::read_dir(folder).is_ok_and(|mut files| files.next().is_none()),
                "a site gets its manifests from its centre, and would not run those in {}; leave out --manifest-dir",
                folder.display()
            );
        }
        effective.manifest_dir = Some(Membership::watches(&data_dir));
        effective.keep_readings.get_or_insert(Period(DEFAULT_KEPT));
        let max_backlog_bytes = effective.max_backlog_size.map_or(DEFAULT_MAX_BACKLOG, |size| size.0);
        Ok(Some(Self { data_dir, invitation, max_backlog_bytes }))
    }

    /// Joins the centre if the code is new. The data directory must be open, so that no other process uses it.
    pub(super) async fn config(&self, conductor: &Conductor) -> anyhow::Result<SiteConfig> {
        let data_dir = &self.data_dir;
        let mut membership = match (load(data_dir)?, &self.invitation) {
            (kept, None) => {
                kept.context("the site's membership is gone; get a new line with `inquisitor site add`")?
            }
            (Some(kept), Some(invitation)) if kept.code == Digest::of(&invitation.code) => {
                // The centre may have moved.
                let moved = Membership { centre: invitation.centre.clone(), ..kept.clone() };
                if moved != kept {
                    moved.save(data_dir)?;
                }
                moved
            }
            (Some(kept), Some(invitation))
                if (&kept.tenant, &kept.name) != (&invitation.tenant, &invitation.name) =>
            {
                bail!(
                    "{} belongs to {kept:?}; give the site {} another --data-dir",
                    data_dir.display(),
                    invitation.name
                )
            }
            (_, Some(invitation)) => join(data_dir, invitation).await?,
        };
        if let Some(invitation) = &self.invitation
            && grant(conductor, invitation, &mut membership).await?
        {
            membership.save(data_dir)?;
        }
        tracing::info!(site = membership.name, centre = %membership.centre, "this host is a site");
        Ok(SiteConfig { membership, max_backlog_bytes: self.max_backlog_bytes })
    }
}

/// Adds the line's new grants to the site's policy. Returns whether it has any.
async fn grant(
    conductor: &Conductor,
    invitation: &Invitation,
    membership: &mut Membership,
) -> anyhow::Result<bool> {
    let new =
        Vec::from_iter(invitation.grants.iter().filter(|grant| membership.granted.insert(grant.to_string())));
    if new.is_empty() {
        return Ok(false);
    }
    let mut tenant =
        conductor.registry().tenant(DEFAULT_TENANT).cloned().context("there is no default tenant")?;
    for grant in new {
        grant.add_to(&mut tenant.policy);
        tracing::info!(%grant, "the line that joins this site grants access");
    }
    let update = Command::UpdateTenant { tenant: Box::new(tenant), at: Timestamp::now() };
    if let Applied::Refused(refusal) = conductor.propose(update).await? {
        bail!("the grants of --join cannot be saved: {refusal}");
    }
    Ok(true)
}

fn load(data_dir: &Path) -> anyhow::Result<Option<Membership>> {
    Membership::load(data_dir)
        .with_context(|| format!("cannot read the files in {}", Membership::folder(data_dir).display()))
}

async fn join(data_dir: &Path, invitation: &Invitation) -> anyhow::Result<Membership> {
    let unwritable = || format!("cannot write to {}", data_dir.display());
    let membership = Membership::invited(data_dir, invitation).with_context(unwritable)?;
    let joined = async { Connection::new(membership.clone())?.join(&invitation.code).await };
    joined.await.with_context(|| format!("cannot join {}", invitation.centre))?;
    membership.save(data_dir).with_context(unwritable)?;
    Ok(membership)
}
