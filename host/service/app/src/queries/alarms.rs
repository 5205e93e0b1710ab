//! Finds and lists alarms.

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_api_types::alarms::{Alarm, EndingEdit, ListQuery, Told};
use inquisitor_api_types::page::{MAX_LIMIT, Page};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_conductor::AlarmFilter;
use inquisitor_journal::lineage::{Receipt, StoredAlarm};
use inquisitor_notices::{Failure, Outages, ending_edit};
use inquisitor_values::{TenantName, Timestamp};

use super::scope::Scope;
use super::{inquiries, labels, names, page, sites};
use crate::state::App;

/// Converts stored alarms to the form that clients see, and adds their names, their notes and the delivery status
/// of their notices.
pub async fn with_notices(app: &App, principal: &Principal, alarms: Vec<StoredAlarm>) -> Result<Vec<Alarm>> {
    let failures = app.conductor.all_saved::<Failure>(principal.sees())?;
    let outages = Outages::load(&app.conductor, principal.sees())?;
    let mut all = Vec::new();
    for stored in alarms {
        let edit = ending_edit(&app.conductor, &stored).await?;
        let told = |Receipt { receiver, notice, at }| Told { receiver, notice, at: Rfc3339(at) };
        let failing =
            failures.iter().map(|one| &one.value).filter(|one| one.alarms.contains(&stored.alarm.id));
        let subject = &stored.alarm.incident.topic.subject;
        let name = names::of_subject(app, &stored.lineage, &stored.alarm.inquiry, subject).await?;
        let mut receipts = app.conductor.receipts(stored.alarm.id)?;
        receipts.extend(sites::alarms::told_by_peer(app, &stored).await?);
        all.push(Alarm {
            watch_name: names::of_lineage(app, &stored.lineage).await?,
            notes: app.conductor.notes_on(&stored)?.into_iter().map(Into::into).collect(),
            subject_name: if name == *subject { None } else { Some(name) },
            ended_by_edit: edit.map(|edit| EndingEdit { by: edit.by, at: Rfc3339(edit.at) }),
            told: receipts.into_iter().map(told).collect(),
            undelivered: failing.map(Into::into).collect(),
            outage: outages.downtime_of(&stored).map(|outage| Rfc3339(outage.noticed)),
            ..stored.into()
        });
    }
    Ok(all)
}

/// The alarm with this id.
pub async fn show(app: &App, principal: &Principal, id: &str) -> Result<Alarm> {
    let (stored, _permit) = look_up(app, principal, Action::InquiryRead, id).await?;
    Ok(with_notices(app, principal, vec![stored]).await?.remove(0))
}

/// A page of alarms, newest first.
pub async fn list(app: &App, principal: &Principal, query: ListQuery) -> Result<Page<Alarm>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let limit = page::limit(query.limit)?;
    let before = query.cursor.map_or(Ok(u64::MAX), |text| text.parse().map_err(|_| page::bad_cursor()))?;
    let mut filter = filter_of(app, principal, query.inquiry.as_deref()).await?;
    let asked = query.tenant.map(TenantName::from);
    if asked.as_ref().is_some_and(|asked| !principal.sees_tenant(asked)) {
        return Ok(Page { items: Vec::new(), next: None });
    }
    filter.tenant = asked.or(filter.tenant);
    filter.all = query.all == Some(true);
    let selector = labels::selector(query.labels.as_deref().unwrap_or_default())?;
    let page = app.conductor.alarms(filter, before, limit).await?;
    Ok(Page {
        items: with_notices(app, principal, labels::retain_alarms(app, &selector, page.items).await?).await?,
        next: page.next.map(|id| id.to_string()),
    })
}

/// Returns the filter for the unsettled alarms that the principal sees, of one inquiry or of all.
async fn filter_of(app: &App, principal: &Principal, inquiry: Option<&str>) -> Result<AlarmFilter> {
    let mut filter = AlarmFilter {
        tenant: principal.tenant.clone(),
        manifests: principal.manifests(),
        inquiry: None,
        all: false,
    };
    if let Some(name) = inquiry {
        let id = inquiries::resolve(app, principal, name.to_owned()).await?;
        inquiries::readable(app, principal, &id).await?;
        filter.inquiry = Some(id);
    }
    Ok(filter)
}

/// The alarms that [`in_scope`] considers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listing {
    /// Those that are open or unacknowledged.
    Unsettled,
    /// Those that are closed and acknowledged.
    Settled,
    /// All alarms.
    All,
}

/// Returns the newest alarms of a scope with ids below `before`. It returns fewer than `limit` only if there are no more.
pub async fn in_scope(
    app: &App,
    principal: &Principal,
    scope: &Scope,
    listing: Listing,
    before: u64,
    limit: usize,
) -> Result<Vec<StoredAlarm>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let filter = AlarmFilter { all: listing != Listing::Unsettled, ..filter_of(app, principal, None).await? };
    let mut found = Vec::new();
    let mut next = Some(before);
    while let Some(before) = next {
        let page = app.conductor.alarms(filter.clone(), before, MAX_LIMIT).await?;
        for stored in page.items {
            if found.len() == limit {
                return Ok(found);
            }
            let is_listed = listing != Listing::Settled || !stored.alarm.needs_attention();
            if is_listed && is_in_scope(app, scope, &stored).await? {
                found.push(stored);
            }
        }
        next = page.next;
    }
    Ok(found)
}

async fn is_in_scope(app: &App, scope: &Scope, stored: &StoredAlarm) -> Result<bool> {
    let alarm = &stored.alarm;
    // The excursion's own times count, because late readings open and close an alarm long after them.
    let from = alarm.beyond.map_or(alarm.incident.since, |beyond| beyond.from);
    let until = match alarm.beyond {
        Some(beyond) if !beyond.ends_in_gap => beyond.until,
        _ => alarm.closing.map_or_else(|| Timestamp::now().max(from), |closing| closing.until),
    };
    if !scope.has_watch(&stored.manifest_id) || from >= scope.times.end || until < scope.times.start {
        return Ok(false);
    }
    if !labels::selects_alarm(app, &scope.labels, stored).await? {
        return Ok(false);
    }
    if scope.sensor.is_empty() {
        return Ok(true);
    }
    let subject = &alarm.incident.topic.subject;
    let name = names::of_subject(app, &stored.lineage, &alarm.inquiry, subject).await?;
    Ok(scope.has_sensor(subject, &name))
}

/// Returns the open or unacknowledged alarms of one inquiry, or of all inquiries, [the most urgent first](sort_by_urgency).
/// There may be thousands, so pass only those that are shown to [`with_notices`].
pub async fn unsettled(app: &App, principal: &Principal, inquiry: Option<&str>) -> Result<Vec<StoredAlarm>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let filter = filter_of(app, principal, inquiry).await?;
    let mut all = Vec::new();
    let mut next = Some(u64::MAX);
    while let Some(before) = next {
        let page = app.conductor.alarms(filter.clone(), before, MAX_LIMIT).await?;
        all.extend(page.items);
        next = page.next;
    }
    sort_by_urgency(&mut all);
    Ok(all)
}

/// Puts open alarms first. Within that group the unacknowledged alarms come first, and excursions come before silences.
pub fn sort_by_urgency(alarms: &mut [StoredAlarm]) {
    alarms.sort_by_key(|StoredAlarm { alarm, .. }| {
        (alarm.closing.is_some(), alarm.acknowledgement.is_some(), !alarm.incident.topic.cause.is_breach())
    });
}

/// Finds an alarm that the principal can see, and checks that the principal may perform `action` on the
/// alarm.
pub async fn look_up(
    app: &App,
    principal: &Principal,
    action: Action,
    id: &str,
) -> Result<(StoredAlarm, Permit)> {
    let found = id.parse().ok().map(|id| app.conductor.alarm(id)).transpose()?.flatten();
    let stored = found.filter(|stored| principal.sees_manifest(&stored.watch())).ok_or_else(|| {
        AppError::not_found(format!(
            "there is no alarm {}; `inquisitor alarm list` shows the ids",
            shortened(id)
        ))
    })?;
    let permit = app.gate.permit(principal, action, id, Some(&stored.tenant)).await?;
    Ok((stored, permit))
}
