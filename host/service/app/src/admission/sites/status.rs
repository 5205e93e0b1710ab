//! Keeps what a site has last said about itself, with the time up to which each of its watches is complete.

use std::collections::BTreeMap;

use inquisitor_access::error::{AppError, Result};
use inquisitor_journal::Command;
use inquisitor_journal::log::Position;
use inquisitor_journal::sites::{SiteProblem, SiteStatus};
use inquisitor_model::format;
use inquisitor_site::protocol::{Holdings, Report, Unsent};
use inquisitor_values::text::cut;
use inquisitor_values::{TimeSpan, Timestamp};

use super::link::Link;
use crate::queries::sites::SiteWatches;
use crate::state::App;

/// A status keeps this many problems and receivers, so that it fits a saved value.
const MAX_LISTED: usize = 10;
/// For the same reason, it names this many watches that are behind. Beyond that, all count as behind.
const MAX_BEHIND: usize = 40;
const MAX_PROBLEM: usize = 1500;
const MAX_NAME: usize = 100;
/// A site in contact has a problem once the readings of a watch are missing for this long.
const STALLED_AFTER: TimeSpan = TimeSpan::from_mins(2);
/// A site goes on reading for a moment after its watch has ended here.
const AFTER_END: TimeSpan = TimeSpan::MINUTE;

/// Saves a report, unless it says nothing new. Returns the time up to which the site's readings had arrived before it.
pub(super) async fn save(
    app: &App,
    link: &Link,
    report: &Report,
    watches: &SiteWatches,
    holdings: &Holdings,
) -> Result<Timestamp> {
    let now = Timestamp::now();
    let before = app.conductor.saved::<SiteStatus>(&link.tenant, &link.name)?;
    let before = before.unwrap_or_else(|| SiteStatus {
        contact: link.site.waits_from,
        complete_until: link.site.waits_from,
        ..SiteStatus::default()
    });
    let mut status = SiteStatus {
        end: report.end,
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
        ..in_contact(&before, now)
    };
    advance(&mut status, report, watches, holdings);

    let mut problems = report.problems.clone();
    problems.extend(stalled(&status, &report.problems, watches));
    problems.extend(
        report.unsent.iter().filter_map(|(watch, unsent)| stranded(link, watch, unsent.as_ref()?, holdings)),
    );
    let shortened = |problem: SiteProblem| SiteProblem {
        watch: shown(&problem.watch, MAX_NAME),
        message: shown(&problem.message, MAX_PROBLEM),
    };
    status.problems = problems.into_iter().take(MAX_LISTED).map(shortened).collect();

    // A watch that ends waits for the site's last rounds.
    let says_nothing_new = now.abs_diff(before.contact) < SiteStatus::SAVED_EVERY
        && status.complete_of_all().since(before.complete_of_all()) < SiteStatus::SAVED_EVERY * 2
        && (&before.version, &before.receivers, &before.problems)
            == (&status.version, &status.receivers, &status.problems)
        && !watches.is_any_ending();
    if !says_nothing_new {
        app.gate.propose(Command::save(&link.tenant, &link.name, &status)).await?;
    }
    Ok(link.site.settled_until(Some(before.complete_of_all()), now))
}

fn in_contact(before: &SiteStatus, now: Timestamp) -> SiteStatus {
    let last_outage =
        if before.is_in_contact(now) { before.last_outage } else { Some((before.contact, now)) };
    SiteStatus { contact: now, last_outage, ..before.clone() }
}

/// Only this host's own positions count, because it may have been restored since the site got its last receipt.
fn advance(status: &mut SiteStatus, report: &Report, watches: &SiteWatches, holdings: &Holdings) {
    let Some(mark) = &report.mark else { return };
    let mut behind = BTreeMap::new();
    for watch in watches.all() {
        let id = &watch.manifest_id;
        let end = mark.ends.get(id).copied().unwrap_or_default();
        if !holdings.get(id).is_some_and(|holding| holding.positions.covers(Position(0)..end)) {
            behind.insert(id.clone(), status.complete_of(id));
        }
    }
    if behind.len() <= MAX_BEHIND {
        status.complete_until = mark.time.min(status.contact);
        status.behind = behind;
    }
}

/// Returns a problem for each watch that delivers nothing although its site reports, unless the site has said why.
fn stalled(status: &SiteStatus, told: &[SiteProblem], watches: &SiteWatches) -> Vec<SiteProblem> {
    let (_, in_contact_since) = status.last_outage.unwrap_or_default();
    let mut problems = Vec::new();
    for watch in watches.all().iter().map(|watch| &watch.manifest_id) {
        let complete = status.complete_of(watch);
        let is_explained = told.iter().any(|problem| problem.watch == *watch);
        if status.contact.since(complete.max(in_contact_since)) > STALLED_AFTER && !is_explained {
            let message = format!(
                "the site reports, but its readings since {} have not all arrived",
                format::time(complete)
            );
            problems.push(SiteProblem { watch: watch.clone(), message });
        }
    }
    problems
}

/// Returns the problem of readings that no watch here takes, unless somebody has given them up.
fn stranded(link: &Link, watch: &str, unsent: &Unsent, holdings: &Holdings) -> Option<SiteProblem> {
    let holding = holdings.get(watch)?;
    let (first, last) = unsent.arrival;
    let follows_end = holding.positions.end() > Position(0) && last.since(first) <= AFTER_END;
    if holding.takes_more || follows_end || last <= link.site.waits_from || unsent.readings == 0 {
        return None;
    }
    let message = format!(
        "the site keeps {} from {} on, but the watch does not run here; submit it again to get them, or give them up with \
         `inquisitor site give-up {}`",
        format::counted(unsent.readings, "reading"),
        format::time(first),
        link.name
    );
    Some(SiteProblem { watch: watch.to_owned(), message })
}

/// Notes that a site speaks another version of the protocol, and returns the error for it. `release` is the site's.
pub async fn refuse_version(app: &App, link: &Link, release: &str) -> Result<AppError> {
    let release = shown(release, MAX_NAME);
    let message = format!(
        "the site's release does not fit this centre's, which is {}; upgrade the older of the two. The site keeps its readings until then",
        env!("CARGO_PKG_VERSION")
    );
    let now = Timestamp::now();
    let before = app.conductor.saved::<SiteStatus>(&link.tenant, &link.name)?.unwrap_or_default();
    let problems = vec![SiteProblem { watch: String::new(), message: message.clone() }];
    if !link.is_replaced()
        && (before.problems != problems || now.abs_diff(before.contact) >= SiteStatus::SAVED_EVERY)
    {
        let status = SiteStatus { version: release, problems, ..in_contact(&before, now) };
        app.gate.propose(Command::save(&link.tenant, &link.name, &status)).await?;
    }
    Ok(AppError::conflict(message))
}

/// Cuts a site's text, and removes what a terminal would act on.
fn shown(text: &str, most_bytes: usize) -> String {
    cut(&text.replace(|one: char| one.is_control() && one != '\n', " "), most_bytes)
}
