//! Tells which samples an instrument reads.

use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::message::TOPIC;
use inquisitor_substrate::message::conditions::Conditions;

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
        let label = |field: &str| {
            let text = sample.text(field).or_else(|| sample.text(&sample.own_name(field)));
            Some(text.unwrap_or_default())
        };
        if self.conditions.may_hold(label) { self.value_in(sample) } else { None }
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

impl Sample {
    /// Returns the name under which the sample has a field of its message, such as `probes.*.t` for `probes.1.t`.
    pub fn own_name(&self, field: &str) -> String {
        starred(field, &self.position)
    }
}
