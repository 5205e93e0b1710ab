//! Finds the silences whose sensors do send readings, but only old ones. People would otherwise look for a dead sensor.

use std::collections::HashMap;

use inquisitor_conductor::Conductor;
use inquisitor_findings::alarm::AlarmCause;
use inquisitor_findings::finding::Remark;
use inquisitor_values::{InquiryId, TimeSpan};
use serde::Deserialize;

use super::item::Item;

/// The part of a stored finding that is needed here.
#[derive(Deserialize)]
struct Remarks {
    #[serde(default)]
    remarks_details: Vec<Remark>,
}

/// Returns the items with [`Item::age`] filled in.
pub(crate) async fn with_ages(conductor: &Conductor, items: &[Item]) -> Vec<Item> {
    let mut items = items.to_vec();
    let mut by_inquiry = HashMap::new();
    for item in &mut items {
        let topic = &item.alarm().incident.topic;
        if topic.cause != AlarmCause::NoData || !item.is_open() {
            continue;
        }
        let id = &item.inquiry.id;
        if !by_inquiry.contains_key(id) {
            // The notice is sent even if the finding cannot be read.
            by_inquiry.insert(id.clone(), ages(conductor, id).await.unwrap_or_default());
        }
        item.age = by_inquiry[id].get(&topic.subject).copied();
    }
    items
}

/// Returns how old the values of each subject are, if they are too old.
async fn ages(conductor: &Conductor, id: &InquiryId) -> Option<HashMap<String, TimeSpan>> {
    let stored = conductor.finding(id).await.ok()??;
    let remarks: Remarks = serde_json::from_slice(&stored.json).ok()?;
    let mut ages = HashMap::new();
    for remark in remarks.remarks_details {
        if let Remark::StaleReadings { subject, age } = remark {
            ages.insert(subject, age);
        }
    }
    Some(ages)
}
