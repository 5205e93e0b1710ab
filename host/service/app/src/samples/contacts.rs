//! The words that contacts usually send.

use inquisitor_model::contact::ContactWords;

use super::names::{Role, leaf, role};
use crate::saved::Sample;

/// The word for all is well, and the word for an alarm.
#[rustfmt::skip]
const PAIRS: [[&str; 2]; 16] = [
    ["false", "true"], ["0", "1"], ["off", "on"], ["no", "yes"], ["closed", "open"], ["close", "open"], ["shut", "open"],
    ["closed", "opened"], ["locked", "unlocked"], ["dry", "wet"], ["inactive", "active"], ["ok", "alarm"], ["normal", "alarm"],
    ["normal", "leak"], ["clear", "detected"], ["connected", "disconnected"],
];

/// The ends of names for fields that are true while all is well. Zigbee2MQTT's `contact` is true for a closed door.
const GOOD_IF_TRUE: [&str; 6] = ["contact", "closed", "ok", "online", "power", "mains"];

fn pair_of(text: &str) -> Option<[&'static str; 2]> {
    PAIRS.into_iter().find(|pair| pair.iter().any(|word| word.eq_ignore_ascii_case(text)))
}

/// Whether the text of a field names a state, and is no number.
pub(super) fn is_state(field: &str, text: &str) -> bool {
    // A device may be called `Leak`.
    let is_name = || matches!(role(field), Some((Role::Device | Role::Anything, _)));
    text.starts_with(char::is_alphabetic) && pair_of(text).is_some() && !is_name()
}

impl Sample {
    /// Suggests the words for a cell that may be a contact. The word for 1 raises the alarm.
    pub fn contact(&self, cell: &str) -> Option<ContactWords<'static>> {
        let [zero, one] = pair_of(self.text(cell)?)?;
        let is_flag = ["true", "1", "on", "yes"].contains(&one);
        if is_flag && GOOD_IF_TRUE.iter().any(|end| leaf(cell).ends_with(end)) {
            return Some(ContactWords { zero: one, one: zero });
        }
        Some(ContactWords { zero, one })
    }
}
