//! Limits the number of values of the `plugin` label, because users can add any number of plugins.

use std::collections::BTreeSet;

use parking_lot::Mutex;

/// The maximum number of plugins that get their own time series. Further plugins are counted together under
/// the label [`OTHER`].
pub(crate) const MAX_PLUGINS: usize = 200;

/// The label of the plugins beyond [`MAX_PLUGINS`].
pub(super) const OTHER: &str = "other";

/// The outcome label of an attempt that returned readings.
pub(super) const COMPLETED: &str = "completed";

/// The plugins that have their own time series. These are the first [`MAX_PLUGINS`] shared plugins that the
/// host has seen since it started.
///
/// Plugins that belong to a single tenant are counted as [`OTHER`]. Readers of the metrics need not know
/// about them, and they must not use up the labels that shared plugins need.
#[derive(Default)]
pub(super) struct PluginLabels(Mutex<BTreeSet<String>>);

impl PluginLabels {
    pub(super) fn of(&self, name: &str, version: &str) -> String {
        let label = format!("{name}@{version}");
        let known = self.0.lock();
        if known.contains(&label) { label } else { OTHER.to_owned() }
    }

    /// Name and version of each plugin that has a label.
    pub(super) fn all(&self) -> Vec<(String, String)> {
        let known = self.0.lock();
        known
            .iter()
            .filter_map(|label| label.split_once('@'))
            .map(|(name, version)| (name.to_owned(), version.to_owned()))
            .collect()
    }

    /// Assigns a label to a plugin and returns it. Returns `None` if the plugin already has a label, or if
    /// the limit on labels is reached.
    pub(super) fn add(&self, name: &str, version: &str) -> Option<String> {
        let label = format!("{name}@{version}");
        let mut known = self.0.lock();
        if known.len() < MAX_PLUGINS && known.insert(label.clone()) { Some(label) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plugins_beyond_the_bound_are_counted_together() {
        let labels = PluginLabels::default();
        for number in 0..MAX_PLUGINS {
            assert_eq!(labels.add(&format!("p{number}"), "1.0.0"), Some(format!("p{number}@1.0.0")));
        }
        assert_eq!((labels.add("p0", "1.0.0"), labels.add("one-too-many", "1.0.0")), (None, None));
        assert_eq!(
            (labels.of("p0", "1.0.0").as_str(), labels.of("p0", "1.0.1").as_str()),
            ("p0@1.0.0", OTHER)
        );
    }
}
