use serde_json::json;

use crate::testing::Bench;
use crate::{
    ANY_QUANTITY, About, Context, Error, Instrument, ListStep, Listing, NoParameters, Observation, Reading,
    Value,
};

/// Offers 300 probes.
struct Logger;

impl Instrument for Logger {
    type Parameters = NoParameters;
    type Step = ListStep;

    fn about() -> About {
        About::new("logger").quantity(ANY_QUANTITY, "1", "What the probes read")
    }

    fn open(_: NoParameters, _: &Context) -> Result<Self, Error> {
        Ok(Self)
    }

    fn observe(&mut self, step: ListStep, context: &Context) -> Result<Observation, Error> {
        let mut listing = Listing::new(context).search(&step.list.unwrap_or_default());
        listing.needs_parameter("version", 1);
        for number in 1..=300 {
            let entry = serde_json::Map::from_iter([("at".to_owned(), format!("input{number}").into())]);
            let reading = Reading::of("temperature", f64::from(number) + 0.5).unit("Cel");
            listing.add_reading(format!("Probe {number}"), entry, Ok(reading));
        }
        listing.finish()
    }
}

fn list(text: &str) -> Result<Vec<Reading>, Error> {
    Ok(Bench::<Logger>::new().observe(json!({ "list": text }))?.readings().to_vec())
}

fn attribute(offer: &Reading, name: &str) -> Option<Value> {
    offer.attributes.iter().find(|(own, _)| own == name).map(|(_, value)| value.clone())
}

#[test]
fn a_long_list_says_that_it_is_cut() {
    let offers = list("").unwrap();
    assert_eq!(offers.len(), 250);
    assert_eq!(attribute(&offers[0], "inquisitor:offer-cut"), Some(true.into()));
}

#[test]
fn a_search_finds_a_name_an_entry_or_a_value_beyond_the_cut() {
    for text in ["PROBE 299", "input299", "299.5"] {
        let offers = list(text).unwrap();
        assert_eq!(offers.len(), 1, "{text}");
        assert_eq!(attribute(&offers[0], "inquisitor:offer-cut"), None);
    }
    assert!(list("oven").unwrap_err().message().contains("no value with `oven`"));
}

#[test]
fn an_offer_has_its_unit_and_the_parameters_that_it_needs() {
    let offer = &list("").unwrap()[0];
    assert_eq!(attribute(offer, "inquisitor:offer-unit"), Some("Cel".into()));
    assert_eq!(attribute(offer, "inquisitor:offer-parameters"), Some(r#"{"version":1}"#.into()));
}
