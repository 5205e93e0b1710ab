//! The keys of the applied state's rows. They are laid out to sort in the order that reads need. Numbers are
//! big-endian. A text in a key is followed by a zero byte, which the text itself never contains.

use inquisitor_ledger::Hash;
use inquisitor_model::alarm::{Pause, Topic};
use inquisitor_values::{InquiryId, TenantName, Timestamp};

use crate::command::parts::RawDigest;
use crate::error::{ConductorError, Result};

/// The key of the cluster's data format in the table `Meta`. Without this row, the format is 2.
pub(crate) const FORMAT: &[u8] = b"format";

/// Returns the prefix of all keys of one inquiry, for tables that have several rows per inquiry.
pub(crate) fn inquiry_prefix(inquiry: &InquiryId) -> Vec<u8> {
    text_key(&[inquiry])
}

/// Builds a key by joining the texts, each followed by a zero byte. No text contains a zero byte.
pub(crate) fn text_key(texts: &[&str]) -> Vec<u8> {
    // Reserve room for a number after the texts.
    let mut key = Vec::with_capacity(texts.iter().map(|text| text.len() + 1).sum::<usize>() + 12);
    for text in texts {
        key.extend_from_slice(text.as_bytes());
        key.push(0);
    }
    key
}

pub(crate) fn step_key(inquiry: &InquiryId, step: u32) -> Vec<u8> {
    let mut key = inquiry_prefix(inquiry);
    key.extend_from_slice(&step.to_be_bytes());
    key
}

/// Prefix of the keys of all records of a round.
pub(crate) fn round_key(inquiry: &InquiryId, step: u32, round: u32) -> Vec<u8> {
    let mut key = step_key(inquiry, step);
    key.extend_from_slice(&round.to_be_bytes());
    key
}

pub(crate) fn record_key(inquiry: &InquiryId, step: u32, round: u32, attempt: u32) -> Vec<u8> {
    let mut key = round_key(inquiry, step, round);
    key.extend_from_slice(&attempt.to_be_bytes());
    key
}

/// The reason for keeping a round that has opened an alarm. The other reasons are the names of failures.
pub(crate) const FOR_ALARM: &str = "alarm";

/// Returns the prefix of the keys of a step's rounds that are kept for one reason. The round follows it.
pub(crate) fn kept_rounds_prefix(inquiry: &InquiryId, step: u32, reason: &str) -> Vec<u8> {
    [step_key(inquiry, step), text_key(&[reason])].concat()
}

/// Builds a key from the texts, followed by `number` in big-endian order.
pub(crate) fn numbered_key(texts: &[&str], number: u64) -> Vec<u8> {
    let mut key = text_key(texts);
    key.extend_from_slice(&number.to_be_bytes());
    key
}

/// Returns the key of a row that belongs to `lineage` and is sorted by its end `time`, such as the row of a
/// period. Times before 1970 are treated as 1970.
pub(crate) fn timed_key(lineage: &str, time: Timestamp) -> Vec<u8> {
    numbered_key(&[lineage], u64::try_from(time.as_nanos()).unwrap_or(0))
}

pub(crate) fn pause_key(lineage: &str, pause: &Pause) -> Vec<u8> {
    [timed_key(lineage, pause.until).as_slice(), &pause.id.to_be_bytes()].concat()
}

/// Returns the row key for an alarm topic, which is a combination of requirement, subject and cause. The
/// names come from manifests and may be long, so the key contains their digest instead.
pub(crate) fn topic_key(lineage: &str, topic: &Topic) -> Vec<u8> {
    let names = text_key(&[&topic.requirement, &topic.subject, topic.cause.name()]);
    [text_key(&[lineage]).as_slice(), &Hash::digest(&names).0].concat()
}

/// Returns the key prefix of the inquiries that use a plugin. The prefix covers one tenant's inquiries, or
/// those of all tenants if `tenant` is `None`.
pub(crate) fn plugin_use_prefix(plugin: &RawDigest, tenant: Option<&TenantName>) -> Vec<u8> {
    let mut key = plugin.to_vec();
    if let Some(tenant) = tenant {
        key.extend_from_slice(&text_key(&[tenant]));
    }
    key
}

/// Returns the key of the row which records that the inquiry with this sequence number uses a plugin.
pub(crate) fn plugin_use_key(plugin: &RawDigest, tenant: &TenantName, sequence: u64) -> Vec<u8> {
    let mut key = plugin_use_prefix(plugin, Some(tenant));
    key.extend_from_slice(&sequence.to_be_bytes());
    key
}

/// Returns the key of an uploaded plugin. Plugins that all tenants share are stored under the empty tenant
/// name, which no tenant has.
pub(crate) fn plugin_key(tenant: Option<&TenantName>, digest: &str) -> Vec<u8> {
    let mut key = text_key(&[tenant.map_or("", TenantName::as_str)]);
    key.extend_from_slice(digest.as_bytes());
    key
}

/// The lowest level of the ledger's Merkle tree whose hashes are stored. The hashes of subtrees with fewer
/// than eight entries would make up three quarters of the rows, so they are recomputed when a proof needs
/// them.
pub(crate) const LOWEST_STORED_LEVEL: u8 = 3;

/// Returns the key for the hash of one subtree of the ledger's Merkle tree.
pub(crate) fn node_key(level: u8, index: u64) -> [u8; 9] {
    let mut key = [0; 9];
    key[0] = level;
    key[1..].copy_from_slice(&index.to_be_bytes());
    key
}

/// The last eight bytes of a key as a number.
pub(crate) fn number_of(key: &[u8]) -> Result<u64> {
    match key.last_chunk() {
        Some(bytes) => Ok(u64::from_be_bytes(*bytes)),
        None => Err(ConductorError::damaged("the state", "a key is too short")),
    }
}

/// Returns the exclusive upper bound of the keys that start with `prefix`.
pub(crate) fn prefix_end(prefix: &[u8]) -> Vec<u8> {
    let mut end = prefix.to_vec();
    while let Some(last) = end.last_mut() {
        if *last < u8::MAX {
            *last += 1;
            return end;
        }
        end.pop();
    }
    // The prefix is empty or consists only of `0xff` bytes, so it cannot be incremented. Return a bound that
    // sorts after every key.
    vec![u8::MAX; 256]
}

/// Returns the step, the round or the attempt that begins at this byte of a key.
pub(crate) fn number_at(key: &[u8], at: usize) -> Result<u32> {
    match key.get(at..).and_then(<[u8]>::first_chunk) {
        Some(bytes) => Ok(u32::from_be_bytes(*bytes)),
        None => Err(ConductorError::damaged("the state", "a step's key is too short")),
    }
}
