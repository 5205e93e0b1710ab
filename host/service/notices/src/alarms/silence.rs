//! Finds the cause of a silence: an error of the instrument, or readings that arrive but are old or excluded. People would otherwise look for
//! a dead sensor.

use std::collections::HashMap;

use inquisitor_conductor::Conductor;
use inquisitor_journal::sites::{Computers, Site, SiteProblem, SiteStatus};
use inquisitor_journal::{Attached, Inquiry, StepRecord, StepResult};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::alarm::{AlarmCause, Incident};
use inquisitor_model::call::LogLevel;
use inquisitor_model::finding::{InstrumentSummary, Remark};
use inquisitor_model::format::{elapsed, plain, with_unit};
use inquisitor_model::reading::Value;
use inquisitor_model::reserved::Reserved;
use inquisitor_model::subject::Instruments as _;
use inquisitor_report::{Audience, cause_in_words, printable};
use inquisitor_values::text::cut;
use inquisitor_values::{InquiryId, SubjectName, TimeSpan, Timestamp};
use serde::Deserialize;

use super::item::Item;

/// The longest message of a failure in a notice. The sensor's page has more of it.
const MAX_FAILURE: usize = 200;

/// The number of rounds that are searched for an error. A broker has no message in many rounds.
const ROUNDS: usize = 8;

/// The part of a stored finding that is needed here.
#[derive(Default, Deserialize)]
struct StoredFinding {
    instruments: Vec<InstrumentSummary>,
    #[serde(default, deserialize_with = "inquisitor_model::detail::or_default")]
    remarks_details: Vec<Remark>,
}

/// Returns the items with [`Item::age`], [`Item::failure`] and [`Item::site`] filled in.
pub(crate) async fn with_causes(conductor: &Conductor, items: &[Item], now: Timestamp) -> Vec<Item> {
    let mut items = items.to_vec();
    let mut by_inquiry = HashMap::new();
    let mut by_instrument = HashMap::new();
    for item in &mut items {
        let topic = item.alarm().incident.topic.clone();
        if topic.cause != AlarmCause::NoData {
            continue;
        }
        if !item.is_open() {
            item.site = past_outage(conductor, item, now);
            continue;
        }
        item.site = state_of_site(conductor, item, now);
        let id = &item.inquiry.id;
        if !by_inquiry.contains_key(id) {
            // The notice is sent even if the finding cannot be read.
            by_inquiry.insert(id.clone(), StoredFinding::read(conductor, id).await.unwrap_or_default());
        }
        item.age = by_inquiry[id].age(&topic.subject);
        let instrument = item.inquiry.plan.instrument_of(&topic.subject);
        let key = (id.clone(), instrument.to_owned());
        if !by_instrument.contains_key(&key) {
            by_instrument.insert(key.clone(), latest_rounds(conductor, &item.inquiry, instrument).await);
        }
        let excluded = by_inquiry[id].excluded_value(&item.alarm().incident);
        item.failure = excluded.or_else(|| last_failure(&by_instrument[&key], item));
    }
    items
}

/// Says whether the site is the cause. Returns `None` if the watch has no site, or the link may have failed just now.
fn state_of_site(conductor: &Conductor, item: &Item, now: Timestamp) -> Option<String> {
    let Inquiry { plan, bounds, .. } = item.inquiry.as_ref();
    let name = plan.site.as_deref()?;
    let site = conductor.saved::<Site>(&bounds.tenant, name).ok()??;
    let status = conductor.saved::<SiteStatus>(&bounds.tenant, name).ok()?;
    let Some(status) = status else {
        return Some(format!(
            "No computer has joined as the site {name} yet. Somebody must run its line there."
        ));
    };
    if site.key.is_none() {
        return Some(format!("No computer has a key for the site {name}. The page Sites gives a new line."));
    }
    let computers = conductor.saved::<Computers>(&bounds.tenant, name).ok()?.unwrap_or_default();
    let is_relevant = |problem: &&SiteProblem| problem.watch.is_empty() || problem.watch == plan.manifest_id;
    let text = if !status.is_in_contact(now) && computers.problem(name, now).is_some() {
        format!(
            "The site {name} is refused, because its computer is a copy or was restored. The page Sites says what to do."
        )
    } else if !status.is_in_contact(now) {
        let told = match &status.receivers[..] {
            [] => "It tells nobody itself, so check its sensors by hand.".to_owned(),
            names => format!("If it still runs, it tells {} itself.", names.join(", ")),
        };
        let since = item.clock(status.contact, now);
        format!(
            "The site {name} has not reported since {since}: its link, power or computer has failed. {told}"
        )
    } else if let Some(problem) = status.problems.iter().find(is_relevant) {
        let first_line = cut(problem.message.lines().next().unwrap_or_default(), MAX_FAILURE);
        format!("The site {name} is connected, but has a problem: {first_line}. The page Sites says more.")
    } else if let Some(outage) = past_outage(conductor, item, now) {
        outage
    } else if status.contact > item.alarm().opened {
        format!("The site {name} is connected, so its link is not the cause.")
    } else {
        return None;
    };
    Some(printable(&text).into_owned())
}

/// Says how long the site was out of contact, if that has caused a silence which is over.
fn past_outage(conductor: &Conductor, item: &Item, now: Timestamp) -> Option<String> {
    let Inquiry { plan, bounds, .. } = item.inquiry.as_ref();
    let name = plan.site.as_deref()?;
    let status = conductor.saved::<SiteStatus>(&bounds.tenant, name).ok()??;
    let (from, until) =
        status.last_outage.filter(|(from, until)| (*from..*until).contains(&item.alarm().opened))?;
    let text = format!(
        "The site {name} was out of contact for {}, from {}.",
        elapsed(until.since(from)),
        item.clock(from, now)
    );
    Some(printable(&text).into_owned())
}

impl StoredFinding {
    async fn read(conductor: &Conductor, id: &InquiryId) -> Option<Self> {
        serde_json::from_slice(&conductor.finding(id).await.ok()??.json).ok()
    }

    /// Returns how old the values of a subject are, if they are too old.
    fn age(&self, silent: &SubjectName) -> Option<TimeSpan> {
        self.remarks_details.iter().find_map(|remark| match remark {
            Remark::StaleReadings { subject, age } if subject == silent => Some(*age),
            _ => None,
        })
    }

    /// Describes the last reading of the silent subject, if it was excluded.
    fn excluded_value(&self, incident: &Incident) -> Option<String> {
        let summary =
            self.instruments.iter().find(|one| one.instrument == incident.topic.subject.as_str())?;
        let latest = summary.latest.iter().find(|latest| latest.quantity == incident.quantity)?;
        let value = with_unit(&plain(latest.excluded()?), &latest.unit);
        Some(format!("the sensor gave {value}, which does not count as a measurement; check the probe"))
    }
}

/// Returns the latest rounds of an instrument. Those of each step are ordered newest first.
async fn latest_rounds(conductor: &Conductor, inquiry: &Inquiry, instrument: &str) -> Vec<StepRecord> {
    let mut rounds = Vec::new();
    for (position, step) in inquiry.plan.steps.iter().enumerate() {
        if step.action.instrument() == Some(instrument)
            && let Ok(latest) = conductor.attempts(&inquiry.id, position, 0..=u32::MAX, ROUNDS, true).await
        {
            rounds.extend(latest.into_iter().map(|attempt| attempt.record));
        }
    }
    rounds
}

/// Returns the latest error of the silent subject, from the rounds of its instrument.
fn last_failure(rounds: &[StepRecord], item: &Item) -> Option<String> {
    let plan = &item.inquiry.plan;
    let incident = &item.alarm().incident;
    let source = plan.source_of_id(plan.instrument_of(&incident.topic.subject));
    let reads_messages = source.is_some_and(Substrate::is_read_once);
    let mut of_silence = rounds.iter().filter(|record| record.started > incident.since);
    let failure = of_silence.find_map(|record| match error_in(record) {
        // Without a message, an instrument can only warn that it got no rows.
        None if reads_messages && record.usage.rows == 0 => None,
        None => warning_in(record, plan, incident),
        error => error,
    })?;
    Some(cut(&failure, MAX_FAILURE))
}

/// Returns why a round failed, or why its source lost data.
fn error_in(record: &StepRecord) -> Option<String> {
    match &record.result {
        StepResult::Failed(failure) => Some(failure.to_string()),
        _ => record.losses.last().map(|loss| cause_in_words(&loss.cause, Audience::Manifest)),
    }
}

/// Returns the text that the subject's channel gave in place of a value, or the instrument's first warning.
fn warning_in(record: &StepRecord, plan: &Plan, incident: &Incident) -> Option<String> {
    let subject = &incident.topic.subject;
    let id = plan.instrument_of(subject);
    match (&record.result, &record.logs) {
        (StepResult::Inline(observation), _) if plan.is_channel(subject) => {
            observation.readings.iter().find_map(|reading| {
                let Value::Text(why) = &reading.value else { return None };
                let is_own = reading.quantity == incident.quantity
                    && plan.channel_name(id, Reserved(&reading.attributes).channel()?) == *subject;
                if is_own { Some(why.clone()) } else { None }
            })
        }
        (_, Some(Attached::Inline(lines))) if !plan.is_channel(subject) => {
            lines.iter().find(|line| line.level == LogLevel::Warn).map(|line| line.message.clone())
        }
        _ => None,
    }
}
