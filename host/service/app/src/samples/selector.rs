//! Tells which samples an instrument reads.

use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::message::TOPIC;
use inquisitor_substrate::message::conditions::Conditions;
use inquisitor_substrate::message::label_index::LabelIndex;

use super::names::starred;
use super::probes::ProbeIds;
use crate::saved::Sample;

/// The parameters `value` and `where` of an instrument.
pub struct Selector {
    value: String,
    conditions: Conditions,
}

impl Selector {
    /// Returns `None` if only running the instrument would tell what it reads.
    pub fn of(parameters: &Parameters) -> Option<Self> {
        let conditions = Conditions::of(parameters);
        let mut fields =
            parameters.get("where").and_then(|all| all.as_object()).into_iter().flat_map(Parameters::keys);
        if fields.any(|field| !conditions.0.contains_key(field) || field.starts_with(&format!("{TOPIC}."))) {
            return None;
        }
        Some(Self { value: parameters.get("value")?.as_str()?.to_owned(), conditions })
    }

    /// Returns the cell of a sample that the instrument reads, if it reads one.
    pub fn cell<'a>(&self, sample: &'a Sample) -> Option<&'a str> {
        if self.conditions.may_hold(|field| Some(sample.field(field))) { self.value_in(sample) } else { None }
    }

    /// Like [`Self::cell`], whichever probe the sample is from.
    pub(super) fn value_in<'a>(&self, sample: &'a Sample) -> Option<&'a str> {
        let value = sample.own_name(&self.value);
        // A list of stored readings keeps its positions in a sample.
        let is_wanted = |name: &str| name == value || (value.contains('*') && starred(name, name) == value);
        sample
            .cells
            .iter()
            .find(|cell| is_wanted(&cell.0) && sample.holds_value(cell))
            .map(|(name, _)| name.as_str())
    }

    pub(super) fn ids(&self) -> ProbeIds {
        ProbeIds(
            self.conditions.0.iter().map(|(field, wanted)| (field.clone(), wanted.text.clone())).collect(),
        )
    }

    pub(super) fn value(&self) -> &str {
        &self.value
    }
}

/// Finds the instruments that read a sample. Each selector has the id of its instrument.
pub(super) struct SelectorIndex<'a>(LabelIndex<(&'a str, &'a Selector)>);

impl<'a> SelectorIndex<'a> {
    pub(super) fn new(selectors: impl IntoIterator<Item = (&'a str, &'a Selector)>) -> Self {
        let mut index = LabelIndex::default();
        for (id, selector) in selectors {
            index.add(&selector.conditions, (id, selector));
        }
        Self(index)
    }

    /// Returns the id of each instrument that reads the sample, with its [cell](Selector::cell).
    pub(super) fn readers<'s>(&self, sample: &'s Sample) -> Vec<(&'a str, &'s str)> {
        let mut candidates: Vec<(&'a str, &'a Selector)> = Vec::new();
        self.0.find(|field| Some(sample.field(field).into()), |group| candidates.extend_from_slice(group));
        candidates.into_iter().filter_map(|(id, selector)| Some((id, selector.value_in(sample)?))).collect()
    }
}

impl Sample {
    /// Returns the text of a field, which is empty if the sample lacks the field.
    fn field(&self, field: &str) -> &str {
        self.text(field).or_else(|| self.text(&self.own_name(field))).unwrap_or_default()
    }

    /// Returns the name under which the sample has a field of its message, such as `probes.*.t` for `probes.1.t`.
    pub fn own_name(&self, field: &str) -> String {
        starred(field, &self.position)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;

    #[test]
    fn the_index_finds_the_same_readers_as_asking_each_selector() {
        let wheres = [
            json!({}),
            json!({ "id": 7 }),
            json!({ "id": "07" }),
            json!({ "id": 7, "room": "a" }),
            json!({ "room": "" }),
        ];
        let mut selectors = BTreeMap::new();
        for value in ["t", "h"] {
            for conditions in &wheres {
                let parameters =
                    serde_json::from_value(json!({ "value": value, "where": conditions })).unwrap();
                selectors.insert(format!("{value} {conditions}"), Selector::of(&parameters).unwrap());
            }
        }
        let index = SelectorIndex::new(selectors.iter().map(|(id, selector)| (id.as_str(), selector)));
        for id in ["7", "07", "8"] {
            for room in ["a", "b", ""] {
                let cells =
                    [("id", id), ("room", room), ("t", "4.5")].into_iter().filter(|cell| !cell.1.is_empty());
                let cells = cells.map(|(name, text)| (name.to_owned(), text.to_owned())).collect();
                let sample = Sample { cells, ..Sample::default() };
                let asked = selectors.iter().filter_map(|(id, one)| Some((id.as_str(), one.cell(&sample)?)));
                let mut found = index.readers(&sample);
                found.sort_unstable();
                assert!(!found.is_empty());
                assert_eq!(found, Vec::from_iter(asked));
            }
        }
    }
}
