//! The text that a site signs for the readings of one watch in a quarter of an hour. Its signature is a *seal*.
//!
//! A verifier writes the same text from the readings in a bundle, so nothing here may ever change.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_model::reading::Value;
use inquisitor_values::{Digest, TimeSpan, Timestamp};
use sha2::{Digest as _, Sha256};

use crate::archive::{Archive, Entry};

/// The length of a window. In each time zone, a day begins with a window.
pub const WINDOW: TimeSpan = TimeSpan::from_mins(15);

/// The first half of the SHA-256 of a reading.
pub type ReadingHash = [u8; 16];

/// The readings of one watch, by the start of their window.
pub type Windows = BTreeMap<Timestamp, BTreeSet<ReadingHash>>;

/// Adds the readings of an archive to their windows. No site has taken an imported reading.
pub fn add(windows: &mut Windows, archive: &Archive) {
    for entry in archive.entries().filter(|entry| !entry.shape.is_imported()) {
        windows.entry(entry.time.round_down(WINDOW)).or_default().insert(hash(entry));
    }
}

fn hash(entry: Entry<'_>) -> ReadingHash {
    let Entry { shape, time, value, uncertainty, .. } = entry;
    // An archive stores -0.0 as 0.0. Adding zero does the same.
    let value = match value {
        Value::Number(number) => Value::Number(number + 0.0),
        other => other,
    };
    let what = (&shape.step, &shape.quantity, &shape.unit, &shape.attributes);
    // Writing to memory does not fail.
    let bytes =
        postcard::to_stdvec(&(what, time, value, uncertainty.map(|one| one + 0.0))).unwrap_or_default();
    let mut hash = ReadingHash::default();
    hash.copy_from_slice(&Sha256::digest(bytes)[..size_of::<ReadingHash>()]);
    hash
}

/// Returns the text for the window that begins at `from`.
pub fn statement(site: &str, watch: &str, from: Timestamp, readings: &BTreeSet<ReadingHash>) -> String {
    let digest = Digest::of(Vec::from_iter(readings.iter().flatten().copied()));
    format!("inquisitor site readings 1\n{site}\n{watch}\n{}\n{digest}\n", from.as_secs())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::archive::Provenance;

    #[test]
    fn the_text_stays_as_released_and_outlasts_storing() {
        let times = [1, 899, 900].map(Timestamp::from_secs);
        let series = json!({ "quantity": "level", "unit": "m", "times": times, "values": [-0.0, 2.5, 3], "confidence": 1 });
        let observed =
            json!({ "instrument": "a", "step": "s", "time": 0, "observation": { "series": [series] } });
        let mut archive = Archive::default();
        archive.add_round(serde_json::from_value(observed).unwrap(), Provenance::default(), false);
        let stored = Archive::decode(&archive.encode().unwrap(), None).unwrap();
        for archive in [archive, stored] {
            let mut windows = Windows::new();
            add(&mut windows, &archive);
            assert_eq!(Vec::from_iter(windows.values().map(BTreeSet::len)), [2, 1]);
            assert_eq!(
                statement("north", "tank", Timestamp::EPOCH, &windows[&Timestamp::EPOCH]),
                "inquisitor site readings 1\nnorth\ntank\n0\nc66ea545f7410643836388eabd198ee91c55fbfe9724fea3a161e6580e7c62e3\n"
            );
        }
    }
}
