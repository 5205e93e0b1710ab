//! Selects things by their [labels](crate::labels), in the syntax of Kubernetes.

use std::str::FromStr;

use crate::labels::{Labels, is_name, is_value};
use crate::text::shorten;

/// The maximum length of a selector, in bytes. Each list tests it for every instrument.
const MAX_BYTES: usize = 4096;

/// Conditions that must all hold, such as `region=north,floor in (1,2),!retired`. The empty selector selects everything.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LabelSelector(Vec<Condition>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Condition {
    name: String,
    /// If empty, any value is meant.
    values: Vec<String>,
    /// A negated condition also holds if the label is missing.
    is_negated: bool,
}

/// A part of a selector that is no condition.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "`{0}` is not a selector of labels; write `region=north`, `region!=north`, `floor in (1,2)`, `floor notin (1,2)`, `region` or \
     `!region`, and join several with commas"
)]
pub struct SelectorError(String);

impl LabelSelector {
    /// Returns whether the selector has no condition.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether a thing with these labels is selected.
    pub fn selects(&self, labels: &Labels) -> bool {
        self.0.iter().all(|condition| condition.holds_for(labels))
    }
}

impl FromStr for LabelSelector {
    type Err = SelectorError;

    fn from_str(text: &str) -> Result<Self, SelectorError> {
        let error = |part: &str| SelectorError(shorten(part.trim(), 100));
        if text.len() > MAX_BYTES {
            return Err(error(text));
        }
        if text.trim().is_empty() {
            return Ok(Self::default());
        }
        let mut is_in_list = false;
        let parts = text.split(|letter| {
            is_in_list = letter == '(' || (is_in_list && letter != ')');
            letter == ',' && !is_in_list
        });
        let mut conditions = Vec::new();
        for part in parts {
            conditions.push(Condition::parse(part.trim()).ok_or_else(|| error(part))?);
        }
        Ok(Self(conditions))
    }
}

impl Condition {
    fn parse(text: &str) -> Option<Self> {
        let (name, values, is_negated) = if let Some((name, value)) = text.split_once("!=") {
            (name, vec![value], true)
        } else if let Some((name, value)) = text.split_once("==").or(text.split_once('=')) {
            (name, vec![value], false)
        } else if let Some((head, list)) = text.split_once('(') {
            let values = Vec::from_iter(list.strip_suffix(')')?.split(','));
            match head.trim_end().split_once(' ')? {
                (name, operator) if operator.trim() == "in" => (name, values, false),
                (name, operator) if operator.trim() == "notin" => (name, values, true),
                _ => return None,
            }
        } else if let Some(name) = text.strip_prefix('!') {
            (name, Vec::new(), true)
        } else {
            (text, Vec::new(), false)
        };
        let name = name.trim().to_owned();
        let values = Vec::from_iter(values.into_iter().map(|value| value.trim().to_owned()));
        if is_name(&name) && values.iter().all(|value| is_value(value)) {
            Some(Self { name, values, is_negated })
        } else {
            None
        }
    }

    fn holds_for(&self, labels: &Labels) -> bool {
        let is_meant = |value: &str| self.values.is_empty() || self.values.iter().any(|own| own == value);
        labels.get(&self.name).is_some_and(is_meant) != self.is_negated
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn selects(selector: &str) -> bool {
        let labels = [("region", "north"), ("room", "Cold room 2")];
        let labels = Labels(labels.map(|(name, value)| (name.to_owned(), value.to_owned())).into());
        selector.parse::<LabelSelector>().unwrap().selects(&labels)
    }

    #[test]
    fn each_operator_means_what_it_means_in_kubernetes() {
        for selector in [
            "",
            "region=north",
            "region == north, room=Cold room 2",
            "region!=south",
            "floor!=2",
            "region in (south, north),room",
            "floor notin (1,2)",
            "!floor",
        ] {
            assert!(selects(selector), "{selector}");
        }
        for selector in
            ["region=North", "region!=north", "region notin (north)", "floor in (1)", "room,floor", "!room"]
        {
            assert!(!selects(selector), "{selector}");
        }
    }

    #[test]
    fn a_mistake_is_refused_and_never_selects_everything() {
        for selector in [
            "region=",
            "=north",
            "region:north",
            "a in (1",
            "a in ()",
            "a in 1",
            "a,,b",
            "a=b=c",
            "a>1",
            "a=\"b\"",
            "a=~b.*",
        ] {
            assert!(selector.parse::<LabelSelector>().is_err(), "{selector}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn every_valid_label_can_be_selected(name in "[a-z_0-9]{1,4}", value in r"[ -~äö]{1,6}|in|a in b") {
            if Labels::check(&name, &value).is_ok() {
                let labels = Labels([(name.clone(), value.clone())].into());
                for selector in [labels.to_string(), format!("{name} in (x,{value})")] {
                    prop_assert!(selector.parse::<LabelSelector>().unwrap().selects(&labels));
                }
            }
        }
    }
}
