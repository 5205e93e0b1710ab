//! Takes what a site says about itself, and tells it what to run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_journal::sites::{LastDelivery, PeerAlarms, SiteProblem, SiteStatus};
use inquisitor_journal::{AttemptStore as _, Command};
use inquisitor_site::protocol::{Instructions, Report, fingerprint};
use inquisitor_values::text::cut;
use inquisitor_values::{Digest, Timestamp};

use super::link::Link;
use super::{devices, pauses};
use crate::queries::sites::{self, alarms, assignments};
use crate::state::{App, off_thread};

/// A status keeps this many problems and receivers, so that it fits a saved value.
const MAX_LISTED: usize = 10;
const MAX_PROBLEM: usize = 1500;
const MAX_NAME: usize = 100;

/// Saves a site's report, and returns its instructions.
pub async fn report(app: &App, link: &Link, mut report: Report) -> Result<Instructions> {
    let Link { tenant, name, .. } = link;
    let complete_until = save_status(app, link, &report).await?;
    if let Some(alarms) = report.alarms.take() {
        let alarms = alarms::made_at(alarms, name);
        if app.conductor.saved::<PeerAlarms>(tenant, name)?.unwrap_or_default() != alarms {
            app.gate.propose(Command::save(tenant, name, &alarms)).await?;
        }
    }
    for answer in std::mem::take(&mut report.answers) {
        devices::take(app, link, answer).await?;
    }

    let running = sites::watches_of(app, tenant, name).await?;
    if let Some(of_site) = report.pauses.take() {
        pauses::follow(app, &running, of_site, 0, name).await?;
    }
    let pauses = pauses::recent(app, &running, complete_until, 0).await?;
    let mut last_delivery = 0;
    for watch in &running {
        let last = app.conductor.saved::<LastDelivery>(tenant, &watch.manifest_id)?;
        last_delivery = last_delivery.max(last.map_or(0, |last| last.0));
    }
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
    let takes_backlog = app.budgets.backlogs.taken() == 0;
    Ok(Instructions {
        time: Timestamp::now(),
        last_delivery,
        takes_backlog,
        watches,
        alarms,
        pauses,
        questions,
        secrets,
    })
}

/// Returns the time up to which the site's readings had arrived before this report.
async fn save_status(app: &App, Link { tenant, name, site }: &Link, report: &Report) -> Result<Timestamp> {
    let now = Timestamp::now();
    let before = app.conductor.saved::<SiteStatus>(tenant, name)?;
    let complete_before = before.as_ref().map_or(Timestamp::MIN, |before| before.complete_until);
    let settled_before = site.settled_until(before.as_ref(), now);
    let shortened = |problem: &SiteProblem| SiteProblem {
        watch: shown(&problem.watch, MAX_NAME),
        message: shown(&problem.message, MAX_PROBLEM),
    };
    let status = SiteStatus {
        contact: now,
        complete_until: report.complete_until.unwrap_or(Timestamp::MIN).min(now).max(complete_before),
        backlog_readings: report.backlog_readings,
        backlog_bytes: report.backlog_bytes,
        clock_offset_ms: report.time.as_millis() - now.as_millis(),
        version: shown(&report.version, MAX_NAME),
        receivers: report
            .receivers
            .iter()
            .take(MAX_LISTED)
            .map(|receiver| shown(receiver, MAX_NAME))
            .collect(),
        problems: report.problems.iter().take(MAX_LISTED).map(shortened).collect(),
    };
    let says_nothing_new = before.is_some_and(|before| {
        now.abs_diff(before.contact) < SiteStatus::SAVED_EVERY
            && status.complete_until.since(before.complete_until) < SiteStatus::SAVED_EVERY * 2
            && (&before.version, &before.receivers, &before.problems)
                == (&status.version, &status.receivers, &status.problems)
    });
    if !says_nothing_new {
        app.gate.propose(Command::save(tenant, name, &status)).await?;
    }
    Ok(settled_before)
}

/// Cuts a site's text, and removes what a terminal would act on.
fn shown(text: &str, most_bytes: usize) -> String {
    cut(&text.replace(|one: char| one.is_control() && one != '\n', " "), most_bytes)
}

/// Returns the component of a plugin that one of the site's watches uses.
pub async fn plugin(app: &Arc<App>, link: &Link, digest: Digest) -> Result<Vec<u8>> {
    let running = sites::watches_of(app, &link.tenant, &link.name).await?;
    if !assignments::use_plugin(app, &running, &digest).await? {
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
