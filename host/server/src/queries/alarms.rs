//! Finds and lists alarms.

use inquisitor_conductor::AlarmFilter;
use inquisitor_findings::alarm::{self, AlarmCause};
use inquisitor_journal::lineage::{Notice, Receipt, StoredAlarm};
use inquisitor_ledger::rfc3339;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::inquiries;
use super::page::{self, Page};
use super::receivers::FailingReceiver;
use crate::app::App;
use crate::gate::{Action, Permit, Principal};
use crate::problem::{Problem, Result, shortened};
use crate::saved::{Failure, Outage};

/// The most pages that [`unsettled`] reads.
const UNSETTLED_PAGES: usize = 20;

/// An alarm. Times are in RFC 3339.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Alarm {
    /// Its id, which is the index of the ledger entry that opened it.
    pub id: u64,
    /// The tenant.
    pub tenant: String,
    /// Id of the manifest.
    pub manifest_id: String,
    /// Id of the inquiry that opened it.
    pub inquiry: String,
    /// Id of the requirement.
    pub requirement: String,
    /// Id of the instrument, `consensus`, or the name of a derived quantity.
    pub subject: String,
    /// `above`, `below` or `no_data`.
    #[schema(value_type = String, example = "above")]
    pub cause: AlarmCause,
    /// The cause in words.
    #[schema(example = "temperature 9.4 °C, above 8 °C")]
    pub summary: String,
    /// Name of the quantity.
    pub quantity: String,
    /// UCUM code of the values.
    pub unit: String,
    /// The limit that was crossed; `null` for a silence.
    pub limit: Option<f64>,
    /// The reading that raised the alarm, or the last one before a silence.
    pub value: Option<f64>,
    /// The present value; `null` for a silence, and once the alarm has closed.
    #[serde(default)]
    pub latest: Option<f64>,
    /// The reading that was farthest beyond the limit; `null` for a silence.
    #[serde(default)]
    pub peak: Option<f64>,
    /// When the excursion or the silence began.
    pub since: String,
    /// When its delay was over.
    pub raised: String,
    /// When the host opened the alarm. That is later than `raised` if the readings arrived late.
    pub opened: String,
    /// When it ended; `null` while it is open.
    pub until: Option<String>,
    /// The reading that closed it. A closed alarm without one is no longer watched, so its incident may still last.
    pub closing_value: Option<f64>,
    /// `null` until somebody acknowledges it.
    pub acknowledgement: Option<Signature>,
    /// Who was told, oldest first. Of a receiver's reminders, only the latest is listed. Absent if nobody was told.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub told: Vec<Told>,
    /// The receivers that have not accepted a notice of this alarm. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub undelivered: Vec<FailingReceiver>,
    /// The end of the host's outage that caused this silence. Absent for any other alarm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<String>,
}

/// A notice that a receiver has accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Told {
    /// The receiver in words.
    pub receiver: String,
    /// What it was told.
    pub notice: Notice,
    /// When (RFC 3339).
    pub at: String,
}

/// Alarms with what became of their notices.
pub(crate) fn with_notices(app: &App, principal: &Principal, alarms: Vec<StoredAlarm>) -> Result<Vec<Alarm>> {
    let failures = app.conductor.all_saved::<Failure>(principal.sees())?;
    let outages = app.conductor.all_saved::<Outage>(principal.sees())?;
    let one = |stored: StoredAlarm| {
        let told = |Receipt { receiver, notice, at }| Told { receiver, notice, at: rfc3339(at) };
        let failing =
            failures.iter().map(|one| &one.value).filter(|one| one.alarms.contains(&stored.alarm.id));
        Ok(Alarm {
            told: app.conductor.receipts(stored.alarm.id)?.into_iter().map(told).collect(),
            undelivered: failing.map(Into::into).collect(),
            outage: outages
                .iter()
                .rfind(|one| one.value.explains(&stored.alarm))
                .map(|one| rfc3339(one.value.until)),
            ..stored.into()
        })
    };
    alarms.into_iter().map(one).collect()
}

pub(crate) async fn show(app: &App, principal: &Principal, id: &str) -> Result<Alarm> {
    let (stored, _permit) = look_up(app, principal, Action::InquiryRead, id).await?;
    Ok(with_notices(app, principal, vec![stored])?.remove(0))
}

/// Who did something, when and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Signature {
    /// Id of the API key.
    pub key: String,
    /// Name of that key.
    pub name: String,
    /// The reason that was given.
    pub reason: String,
    /// When (RFC 3339).
    pub at: String,
}

impl From<alarm::Signature> for Signature {
    fn from(alarm::Signature { key, name, reason, at }: alarm::Signature) -> Self {
        Self { key, name, reason, at: rfc3339(at) }
    }
}

impl From<StoredAlarm> for Alarm {
    fn from(StoredAlarm { tenant, manifest_id, alarm, .. }: StoredAlarm) -> Self {
        let (summary, readings, incident) = (alarm.in_words(), alarm.readings(), alarm.incident);
        Self {
            id: alarm.id,
            tenant,
            manifest_id,
            inquiry: alarm.inquiry,
            summary,
            latest: readings.filter(|_| alarm.closing.is_none()).map(|own| own.latest),
            peak: readings.map(|own| own.peak),
            requirement: incident.topic.requirement,
            subject: incident.topic.subject,
            cause: incident.topic.cause,
            quantity: incident.quantity,
            unit: incident.unit,
            limit: incident.limit,
            value: incident.value,
            since: rfc3339(incident.since),
            raised: rfc3339(incident.raised),
            opened: rfc3339(alarm.opened),
            until: alarm.closing.map(|closing| rfc3339(closing.until)),
            closing_value: alarm.closing.and_then(|closing| closing.value),
            acknowledgement: alarm.acknowledgement.map(Into::into),
            told: Vec::new(),
            undelivered: Vec::new(),
            outage: None,
        }
    }
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Only those of this inquiry, its predecessors and its successors.
    pub(crate) inquiry: Option<String>,
    /// Only those of this tenant.
    #[param(max_length = 63)]
    pub(crate) tenant: Option<String>,
    /// Also list the alarms that are both closed and acknowledged.
    pub(crate) all: Option<bool>,
    /// Items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub(crate) limit: Option<usize>,
    /// `next` of the page before.
    pub(crate) cursor: Option<String>,
}

/// A page of alarms, newest first.
pub(crate) async fn list(app: &App, principal: &Principal, mut query: ListQuery) -> Result<Page<Alarm>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let limit = page::limit(query.limit)?;
    let before = query.cursor.map_or(Ok(u64::MAX), |text| text.parse().map_err(|_| page::bad_cursor()))?;
    if let Some(inquiry) = &mut query.inquiry {
        *inquiry = inquiries::resolve(app, principal, inquiry.clone()).await?;
        inquiries::readable(app, principal, inquiry).await?;
    }
    if query.tenant.as_deref().is_some_and(|asked| !principal.sees_tenant(asked)) {
        return Ok(Page { items: Vec::new(), next: None });
    }
    let tenant = query.tenant.or_else(|| principal.tenant.clone());
    let filter = AlarmFilter { tenant, inquiry: query.inquiry, all: query.all == Some(true) };
    let page = app.conductor.alarms(filter, before, limit).await?;
    Ok(Page { items: with_notices(app, principal, page.items)?, next: page.next.map(|id| id.to_string()) })
}

/// The alarms that are open or unacknowledged, of one inquiry or of all. Open ones come first, and among them those that nobody has
/// acknowledged. An old open alarm must not be lost behind newer closed ones, so this reads many pages.
pub(crate) async fn unsettled(app: &App, principal: &Principal, inquiry: Option<&str>) -> Result<Vec<Alarm>> {
    let (mut all, mut cursor) = (Vec::new(), None);
    for _ in 0..UNSETTLED_PAGES {
        let query = ListQuery {
            inquiry: inquiry.map(str::to_owned),
            limit: Some(page::MAX_LIMIT),
            cursor,
            ..ListQuery::default()
        };
        let Page { items, next } = list(app, principal, query).await?;
        all.extend(items);
        cursor = next;
        if cursor.is_none() {
            break;
        }
    }
    all.sort_by_key(|alarm| (alarm.until.is_some(), alarm.acknowledgement.is_some()));
    Ok(all)
}

/// Finds an alarm that the principal sees, and checks that it may do `action` to it.
pub(crate) async fn look_up(
    app: &App,
    principal: &Principal,
    action: Action,
    id: &str,
) -> Result<(StoredAlarm, Permit)> {
    let found = id.parse().ok().map(|id| app.conductor.alarm(id)).transpose()?.flatten();
    let stored = found.filter(|stored| principal.sees_tenant(&stored.tenant)).ok_or_else(|| {
        Problem::not_found(format!(
            "there is no alarm {}; `inquisitor alarm list` shows the ids",
            shortened(id)
        ))
    })?;
    let permit = app.gate.permit(principal, action, id, Some(&stored.tenant)).await?;
    Ok((stored, permit))
}
