//! Narrows and orders the lists of sensors.

use inquisitor_conductor::Summary;
use inquisitor_values::LabelSelector;

/// The sensors that a reader has asked for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Search {
    /// Words that must all occur in the names of a sensor, its watch and its quantity.
    pub words: String,
    /// The manifest id of a watch. If empty, all watches are meant.
    pub watch: String,
    /// Conditions on the labels of a sensor.
    pub labels: LabelSelector,
}

impl Search {
    /// Returns whether the reader has asked for the watch with this manifest id.
    pub fn has_watch(&self, manifest_id: &str) -> bool {
        self.watch.is_empty() || self.watch == manifest_id
    }

    /// Returns whether each word occurs in the name of the watch or in one of the other `names`.
    pub(super) fn finds(&self, watch: &Summary, names: &[&str]) -> bool {
        let text = format!("{} {}", watch.name, names.join(" ")).to_lowercase();
        self.words.to_lowercase().split_whitespace().all(|word| text.contains(word))
    }
}

/// Returns a sort key for natural, case-insensitive order, in which `fridge 2` comes before `Fridge 10`.
pub fn natural_order(name: &str) -> Vec<(usize, Vec<u8>)> {
    let parts = name.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    parts
        .map(|part| {
            (if part[0].is_ascii_digit() { part.len() } else { usize::MAX }, part.to_ascii_lowercase())
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_in_names_are_sorted_by_their_value() {
        let mut names = ["Ward 10", "ward 2 b", "Ward 2", "Attic", "4th floor"];
        names.sort_by_key(|name| natural_order(name));
        assert_eq!(names, ["4th floor", "Attic", "Ward 2", "ward 2 b", "Ward 10"]);
    }
}
