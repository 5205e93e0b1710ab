//! Alarms, and their acknowledgements.

use inquisitor_journal::lineage::{self, Notice, StoredAlarm};
use inquisitor_model::alarm::{self, AlarmCause};
use inquisitor_report::wording;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::receivers::FailingReceiver;
use crate::time::Rfc3339;

/// An alarm. Times are in RFC 3339.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Alarm {
    /// Its id, which is the index of the ledger entry that opened it.
    pub id: u64,
    /// The tenant.
    pub tenant: String,
    /// Id of the manifest.
    pub manifest_id: String,
    /// The present name of the watch. Absent in the message to a webhook.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watch_name: Option<String>,
    /// Id of the inquiry that opened it.
    pub inquiry: String,
    /// Id of the requirement, or `belief`.
    pub requirement: String,
    /// Id of the instrument, `consensus`, or the name of a derived quantity.
    pub subject: String,
    /// The instrument's `name`, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject_name: Option<String>,
    /// `above`, `below`, `no_data`, `disagrees`, `overload`, `allowance_used_up`, `mean_kinetic_temperature`,
    /// `instruments_fail` or `belief`.
    #[schema(value_type = String, example = "above")]
    pub cause: AlarmCause,
    /// A readable description of the cause.
    #[schema(example = "temperature 9.4 °C, above 8 °C")]
    pub summary: String,
    /// Name of the quantity.
    pub quantity: String,
    /// UCUM code of the values.
    pub unit: String,
    /// The limit that was crossed; `null` unless the cause is `above`, `below` or `mean_kinetic_temperature`.
    pub limit: Option<f64>,
    /// The reading that raised the alarm. For a `no_data` alarm, the last reading before the data stopped. An
    /// overload is ±9.9E37.
    pub value: Option<f64>,
    /// The present value; `null` without a `limit`, and once the alarm has closed.
    #[serde(default)]
    pub latest: Option<f64>,
    /// The reading that was farthest beyond the limit; `null` without a `limit`.
    #[serde(default)]
    pub peak: Option<f64>,
    /// When the readings went beyond the limit or, for a `no_data` alarm, when the data stopped.
    #[schema(value_type = String)]
    pub since: Rfc3339,
    /// When the alarm became due, which is the end of its delay.
    #[schema(value_type = String)]
    pub raised: Rfc3339,
    /// When the host opened the alarm. That is later than `raised` if the readings arrived late.
    #[schema(value_type = String)]
    pub opened: Rfc3339,
    /// When it ended; `null` while it is open.
    #[schema(value_type = Option<String>)]
    pub until: Option<Rfc3339>,
    /// The reading that closed the alarm. If this is `null` for a closed alarm, the host stopped monitoring
    /// the subject, and the incident may still be going on.
    pub closing_value: Option<f64>,
    /// The time that the values were beyond the limit, as reports measure it. It is set when a reading closes the alarm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub beyond: Option<TimeBeyond>,
    /// Who acknowledged the alarm, when and why; `null` until somebody acknowledges it, and again after
    /// a renewal.
    pub acknowledgement: Option<Signature>,
    /// When the acknowledgement ends, if the alarm is still open then. Absent unless the alarm is open and acknowledged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub acknowledged_until: Option<Rfc3339>,
    /// The times at which the alarm needed attention again, oldest first. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub renewals: Vec<Renewal>,
    /// The notes on the cause and on what was done, oldest first. Absent if there are none, and in the message to a
    /// webhook.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<AlarmNote>,
    /// The edit that has ended the alarm. Such an end is no all-clear. Absent for any other alarm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_by_edit: Option<EndingEdit>,
    /// The notices that receivers have accepted, oldest first. Only the latest reminder to each receiver is
    /// listed. Absent if no receiver was notified.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub told: Vec<Told>,
    /// The receivers that have not accepted a notice of this alarm. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub undelivered: Vec<FailingReceiver>,
    /// For a `no_data` alarm that an outage of the host caused, the time when the outage ended. Absent for
    /// any other alarm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub outage: Option<Rfc3339>,
}

/// A time at which an open alarm needed attention again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Renewal {
    /// When the host renewed the alarm (RFC 3339).
    #[schema(value_type = String)]
    pub at: Rfc3339,
    /// `passed_bound`, `worsened`, `new_excursion` or `expired`.
    pub cause: String,
    /// A readable description of the cause.
    pub summary: String,
    /// The acknowledgement that ended then; `null` if there was none.
    pub acknowledgement: Option<Signature>,
}

/// The edit of a watch that has ended an alarm.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EndingEdit {
    /// The name of the key that made the edit, or the file that declares the manifest.
    pub by: String,
    /// When the edit was made (RFC 3339).
    #[schema(value_type = String)]
    pub at: Rfc3339,
}

/// The time that the values of an alarm were beyond the limit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TimeBeyond {
    /// When the values first crossed the limit (RFC 3339).
    #[schema(value_type = String)]
    pub from: Rfc3339,
    /// When they last crossed it again, or the time of the last reading before a gap (RFC 3339).
    #[schema(value_type = String)]
    pub until: Rfc3339,
    /// Whether a gap follows, so that the excursion may have lasted longer.
    pub ends_in_gap: bool,
    /// Whether the values were back within the limit in between, so that a report lists several excursions.
    pub is_interrupted: bool,
}

impl From<alarm::TimeBeyond> for TimeBeyond {
    fn from(alarm::TimeBeyond { from, until, ends_in_gap, is_interrupted }: alarm::TimeBeyond) -> Self {
        Self { from: Rfc3339(from), until: Rfc3339(until), ends_in_gap, is_interrupted }
    }
}

impl From<&alarm::Renewal> for Renewal {
    fn from(renewal: &alarm::Renewal) -> Self {
        Self {
            at: Rfc3339(renewal.at),
            cause: renewal.cause.name().to_owned(),
            summary: wording::alarm::renewal(&renewal.cause),
            acknowledgement: renewal.acknowledgement.clone().map(Into::into),
        }
    }
}

/// A notice that a receiver has accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Told {
    /// A readable description of the receiver.
    pub receiver: String,
    /// The kind of notice that the receiver accepted.
    pub notice: Notice,
    /// When the receiver accepted the notice (RFC 3339).
    #[schema(value_type = String)]
    pub at: Rfc3339,
}

/// The API key, time and reason of an action, such as an acknowledgement.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Signature {
    /// Id of the API key.
    pub key: String,
    /// Name of that key.
    pub name: String,
    /// The reason that was given.
    pub reason: String,
    /// When the action was taken (RFC 3339).
    #[schema(value_type = String)]
    pub at: Rfc3339,
}

impl From<alarm::Signature> for Signature {
    fn from(alarm::Signature { key, name, reason, at }: alarm::Signature) -> Self {
        Self { key, name, reason, at: Rfc3339(at) }
    }
}

impl From<StoredAlarm> for Alarm {
    fn from(StoredAlarm { tenant, manifest_id, alarm, .. }: StoredAlarm) -> Self {
        let summary = wording::alarm::summary(&alarm);
        let readings = alarm.readings();
        let renewals = alarm.renewals().iter().map(Renewal::from).collect();
        let covering = alarm.acknowledgement.as_ref().filter(|_| alarm.closing.is_none());
        let acknowledged_until = covering.map(|signed| Rfc3339(signed.at + alarm.cover()));
        let incident = alarm.incident;
        Self {
            id: alarm.id,
            tenant: tenant.into(),
            manifest_id,
            inquiry: alarm.inquiry.to_string(),
            summary,
            latest: if alarm.closing.is_none() { readings.map(|own| own.latest) } else { None },
            peak: readings.map(|own| own.peak),
            requirement: incident.topic.requirement,
            subject: incident.topic.subject.into(),
            watch_name: None,
            subject_name: None,
            cause: incident.topic.cause,
            quantity: incident.quantity,
            unit: incident.unit,
            limit: incident.limit,
            value: incident.value,
            since: Rfc3339(incident.since),
            raised: Rfc3339(incident.raised),
            opened: Rfc3339(alarm.opened),
            until: alarm.closing.map(|closing| Rfc3339(closing.until)),
            closing_value: alarm.closing.and_then(|closing| closing.value),
            beyond: alarm.beyond.map(Into::into),
            acknowledgement: alarm.acknowledgement.map(Into::into),
            acknowledged_until,
            renewals,
            notes: Vec::new(),
            ended_by_edit: None,
            told: Vec::new(),
            undelivered: Vec::new(),
            outage: None,
        }
    }
}

/// The query parameters for listing alarms.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Lists only the alarms of this inquiry, its predecessors and its successors.
    pub inquiry: Option<String>,
    /// Lists only the alarms of sensors whose labels meet this selector, in the syntax of Kubernetes.
    #[param(example = "region=north,floor in (1,2)")]
    pub labels: Option<String>,
    /// Lists only the alarms of this tenant.
    #[param(max_length = 63)]
    pub tenant: Option<String>,
    /// Also list the alarms that are both closed and acknowledged.
    pub all: Option<bool>,
    /// Maximum number of items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// The `next` value of the previous page.
    pub cursor: Option<String>,
}

/// A request to acknowledge an alarm.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAcknowledgement {
    /// What happened, and what was done about it.
    #[schema(example = "Door left open, stock checked", max_length = 1000)]
    pub reason: String,
    /// How long the acknowledgement covers an alarm that stays open, up to 30 days. The default is one hour.
    #[serde(rename = "for", default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "4h")]
    pub cover: Option<String>,
    /// The number of renewals that the person has seen. If the alarm has had more, the request is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub renewals: Option<usize>,
}

/// A request to add a note to an alarm. It needs at least one of the two fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAlarmNote {
    /// What caused the alarm.
    #[schema(example = "The door seal was torn", max_length = 1000)]
    pub cause: Option<String>,
    /// What was done about it.
    #[schema(example = "Moved the stock, replaced the seal", max_length = 1000)]
    pub action_taken: Option<String>,
}

/// A note on an alarm. It never changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AlarmNote {
    /// What caused the alarm; `null` if the note does not say.
    pub cause: Option<String>,
    /// What was done about it; `null` if the note does not say.
    pub action_taken: Option<String>,
    /// Id of the API key.
    pub key: String,
    /// Name of that key.
    pub name: String,
    /// When the note was added (RFC 3339).
    #[schema(value_type = String)]
    pub at: Rfc3339,
}

impl From<lineage::AlarmNote> for AlarmNote {
    fn from(lineage::AlarmNote { cause, action_taken, key, name, at, .. }: lineage::AlarmNote) -> Self {
        Self { cause, action_taken, key, name, at: Rfc3339(at) }
    }
}

impl Alarm {
    /// Returns the name by which people know the watch.
    pub fn watch(&self) -> &str {
        self.watch_name.as_deref().unwrap_or(&self.manifest_id)
    }

    /// Returns the name by which people know the subject.
    pub fn name(&self) -> &str {
        self.subject_name.as_deref().unwrap_or(&self.subject)
    }
}
