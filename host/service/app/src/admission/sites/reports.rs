//! Takes what a site says about itself, and tells it what to run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_journal::sites::PeerAlarms;
use inquisitor_journal::{AttemptStore as _, Command};
use inquisitor_site::protocol::{Instructions, Report, fingerprint};
use inquisitor_values::{Digest, Timestamp};

use super::link::Link;
use super::{computers, devices, pauses, status};
use crate::queries::sites::{self, alarms, assignments};
use crate::state::{App, off_thread};

/// A report may name this many watches that do not run here.
const MAX_OTHER_WATCHES: usize = 1000;

/// Saves a site's report, and returns its instructions.
pub async fn report(app: &App, link: &Link, mut report: Report) -> Result<Instructions> {
    let Link { tenant, name, .. } = link;
    let computer = computers::of_report(app, link, &report.runs).await?;
    let of_site = sites::watches_of(app, tenant, name).await?;
    let named = of_site
        .all()
        .iter()
        .map(|watch| &watch.manifest_id)
        .chain(report.unsent.keys().take(MAX_OTHER_WATCHES));
    let mut holdings = sites::holdings(app, tenant, computer.log, &of_site, named.cloned().collect())?;
    if link.is_replaced() {
        // What it has read since then belongs to no sensor of the site.
        for (watch, holding) in &mut holdings {
            let unsent = report.unsent.get(watch).and_then(Option::as_ref);
            holding.takes_more &= unsent.is_some_and(|unsent| unsent.arrival.0 < computer.serves.end);
        }
        return Ok(Instructions {
            nonce: report.nonce,
            time: Timestamp::now(),
            holdings,
            is_replaced: true,
            ..Instructions::default()
        });
    }
    let complete_until = status::save(app, link, &report, &of_site, &holdings).await?;
    if let Some(alarms) = report.alarms.take() {
        let before = app.conductor.saved::<PeerAlarms>(tenant, name)?.unwrap_or_default();
        let alarms = alarms::with_earlier(alarms::made_at(alarms, name), &before, computer.serves.start);
        if before != alarms {
            app.gate.propose(Command::save(tenant, name, &alarms)).await?;
        }
    }
    for answer in std::mem::take(&mut report.answers) {
        devices::take(app, link, answer).await?;
    }

    let running = of_site.watching();
    if let Some(listed) = report.pauses.take() {
        pauses::follow(app, &running, listed, 0, name).await?;
    }
    let pauses = pauses::recent(app, &running, complete_until, 0)?;
    let revisions = BTreeSet::from_iter(running.iter().map(|watch| &watch.id));
    let mut watches = None;
    let mut used = Vec::new();
    if report.revisions.as_ref().is_none_or(|known| BTreeSet::from_iter(known) != revisions) {
        let watches = watches.insert(Vec::new());
        for watch in &running {
            let (assignment, secrets) = assignments::of(app, watch).await?;
            watches.push(assignment);
            used.extend(secrets);
        }
    }
    let questions = devices::questions(app, link)?;
    // A draft names a secret in the same way as a manifest does.
    used.extend(questions.iter().map(|question| question.draft.to_string()));
    let mut secrets = BTreeMap::new();
    if !used.is_empty() {
        secrets =
            assignments::secrets(app, tenant, name, |secret| used.iter().any(|text| text.contains(secret)))?;
    }
    let alarms = alarms::recent(app, &running).await?;
    let alarms = if report.known_alarms == Some(fingerprint(&alarms)) { None } else { Some(alarms) };
    let receivers = assignments::receivers(app, tenant, &link.site)?;
    let receivers =
        if report.known_receivers == Some(fingerprint(&receivers)) { None } else { Some(receivers) };
    Ok(Instructions {
        receivers,
        time: Timestamp::now(),
        nonce: report.nonce,
        holdings,
        is_replaced: false,
        watches,
        alarms,
        pauses,
        questions,
        secrets,
    })
}

/// Returns the component of a plugin that one of the site's watches uses.
pub async fn plugin(app: &Arc<App>, link: &Link, digest: Digest) -> Result<Vec<u8>> {
    let running = sites::watches_of(app, &link.tenant, &link.name).await?.watching();
    if link.is_replaced() || !assignments::use_plugin(app, &running, &digest).await? {
        return Err(AppError::not_found("no watch of this site uses that plugin"));
    }
    let _turn = app.budgets.large_response(Some(&link.tenant)).await?;
    let catalogue = app.plugins.catalogue.clone();
    let wanted = digest.clone();
    match off_thread(move || catalogue.component(&wanted)).await? {
        Ok(Some(component)) => Ok(component),
        _ => Ok(app.conductor.blob(&digest).await?),
    }
}
