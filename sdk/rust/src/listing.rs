//! Lists the values that a device offers, so that a person can pick one instead of typing its address.

#[cfg(test)]
mod tests;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::context::Context;
use crate::error::Error;
use crate::meaning::{DeviceUnit, OVERLOAD, Raw};
use crate::observation::Observation;
use crate::reading::{Reading, Value};

/// The most values in one list.
const MAX_OFFERS: usize = 250;

/// The attribute with the UCUM code of an offer.
const UNIT: &str = "inquisitor:offer-unit";

/// The quantity that a list suggests for a value in one of these units.
const QUANTITIES: [(&str, &[&str]); 7] = [
    ("temperature", &["Cel", "[degF]", "K"]),
    ("pressure", &["Pa", "hPa", "kPa", "MPa", "mbar", "bar", "[psi]"]),
    ("voltage", &["mV", "V", "kV"]),
    ("current", &["mA", "A"]),
    ("power", &["mW", "W", "kW", "MW"]),
    ("energy", &["W.h", "kW.h", "MW.h"]),
    ("frequency", &["Hz", "kHz", "MHz"]),
];

/// The parameters of a step for an instrument that can list a device's values. `plugin call --list` sets them.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ListStep {
    /// List what the device offers instead of reading `values`. The text narrows the list, unless it is empty.
    pub list: Option<String>,
}

impl ListStep {
    /// The error for a step that should read, although the parameter `values` is empty.
    pub fn no_values() -> Error {
        let problem =
            "names nothing to read; `inquisitor plugin call` with `--list` shows what the device offers";
        Error::invalid("/values", problem)
    }
}

/// One value that a device offers.
#[derive(Debug, Clone, PartialEq)]
pub struct Offer {
    /// The name by which people know the value.
    pub name: String,
    /// The entry of the parameter `values` that reads the value. The list adds `quantity`, if the entry has none.
    pub entry: serde_json::Map<String, serde_json::Value>,
    /// The present value, or why the device has none.
    pub value: Result<Raw, String>,
    /// The unit of the value.
    pub unit: DeviceUnit,
}

impl Offer {
    /// An offer whose entry has one field, such as `oid`.
    pub fn new(
        name: impl Into<String>,
        (field, selector): (&str, impl Into<serde_json::Value>),
        value: Result<Raw, String>,
        unit: DeviceUnit,
    ) -> Self {
        let entry = serde_json::Map::from_iter([(field.to_owned(), selector.into())]);
        Self { name: name.into(), entry, value, unit }
    }

    /// Suggests a quantity that the unit alone does not tell, such as `humidity`.
    #[must_use]
    pub fn quantity(mut self, quantity: &str) -> Self {
        self.entry.insert("quantity".to_owned(), quantity.into());
        self
    }

    /// Contract 1.0 has no type for an offer, so an offer travels as a reading of text with reserved attributes.
    fn into_reading(mut self) -> Reading {
        let mut reading = Reading::of("offer", self.name).unit("1");
        let mut quantity = "value";
        match self.unit {
            DeviceUnit::Unstated => {}
            DeviceUnit::Ucum(code) => {
                reading = reading.attribute(UNIT, code);
                if let Some((known, _)) = QUANTITIES.iter().find(|(_, codes)| codes.contains(&code)) {
                    quantity = known;
                }
            }
            DeviceUnit::Unknown(name) => {
                reading = reading.attribute("inquisitor:offer-note", format!("in {name}"))
            }
        }
        self.entry.entry("quantity").or_insert(quantity.into());
        reading = reading.attribute("inquisitor:offer", serde_json::Value::Object(self.entry).to_string());
        match self.value.map(Raw::number) {
            Ok(number) if number.is_nan() => reading.attribute("inquisitor:offer-value", "holds no value"),
            Ok(number) => reading.attribute("inquisitor:offer-value", number.clamp(-OVERLOAD, OVERLOAD)),
            Err(why) => reading.attribute("inquisitor:offer-value", why),
        }
    }
}

/// Collects offers. The instrument must declare [`crate::ANY_QUANTITY`].
///
/// ```
/// # use inquisitor_sdk::{Context, DeviceUnit, Error, Listing, Observation, Offer, Raw};
/// # fn list(context: &Context, channels: Vec<f64>) -> Result<Observation, Error> {
/// let mut listing = Listing::new(context);
/// for (number, volts) in channels.into_iter().enumerate() {
///     if listing.is_full() {
///         break;
///     }
///     let name = format!("Channel {number}");
///     listing.add(Offer::new(name, ("channel", number), Ok(Raw::Double(volts)), DeviceUnit::Ucum("V")));
/// }
/// listing.finish()
/// # }
/// ```
#[derive(Debug)]
pub struct Listing<'a> {
    context: &'a Context,
    offers: Vec<Reading>,
    /// The text that each offer must have, in lower case.
    search: String,
    /// The instrument's parameters without which no offer can be read.
    parameters: serde_json::Map<String, serde_json::Value>,
    /// When half of the call's remaining time is over. A short list is of more use than a timeout.
    until: Option<i64>,
    is_cut: bool,
}

impl<'a> Listing<'a> {
    /// An empty list.
    pub fn new(context: &'a Context) -> Self {
        let until = context.facts().deadline.map(|deadline| deadline.midpoint(context.now()));
        let parameters = serde_json::Map::new();
        Self { context, offers: Vec::new(), search: String::new(), parameters, until, is_cut: false }
    }

    /// Keeps only the offers that have this text in their name, their entry or their value. Case does not matter.
    #[must_use]
    pub fn search(mut self, text: &str) -> Self {
        self.search = text.trim().to_lowercase();
        self
    }

    /// Says that the instrument needs a further parameter to read the offers, such as the version that the device speaks.
    pub fn needs_parameter(&mut self, name: &str, value: impl Into<serde_json::Value>) {
        self.parameters.insert(name.to_owned(), value.into());
    }

    /// Says that the list is incomplete, for a reason other than its length or its time.
    pub fn cut(&mut self) {
        self.is_cut = true;
    }

    /// Whether the list has no room or no time for more. Ask before each request for further values.
    pub fn is_full(&mut self) -> bool {
        let is_late = self.until.is_some_and(|until| self.context.now() > until);
        self.is_cut |= is_late || self.offers.len() >= MAX_OFFERS;
        self.is_cut
    }

    /// Adds an offer, if the list has room for it.
    pub fn add(&mut self, offer: Offer) {
        self.push(offer.into_reading());
    }

    /// Offers an entry that says what its value means, such as one of a profile, with the reading that it gives now.
    pub fn add_reading(
        &mut self,
        name: String,
        entry: serde_json::Map<String, serde_json::Value>,
        reading: Result<Reading, String>,
    ) {
        let unit = reading.as_ref().ok().map(|reading| reading.unit.clone());
        let value = reading.map(|reading| match reading.value {
            Value::Boolean(is_on) => Raw::Boolean(is_on),
            other => Raw::Double(other.as_f64().unwrap_or(f64::NAN)),
        });
        let mut offer = Offer { name, entry, value, unit: DeviceUnit::Unstated }.into_reading();
        if let Some(unit) = unit {
            offer = offer.attribute(UNIT, unit);
        }
        self.push(offer);
    }

    fn push(&mut self, offer: Reading) {
        let attributes = offer.attributes.iter().map(|(_, value)| value);
        let is_found = attributes.chain([&offer.value]).any(|part| match part {
            Value::Text(text) => text.to_lowercase().contains(&self.search),
            other => other.as_f64().is_some_and(|number| number.to_string().contains(&self.search)),
        });
        if !is_found {
            return;
        }
        if self.offers.len() < MAX_OFFERS {
            self.offers.push(offer);
        } else {
            self.is_cut = true;
        }
    }

    /// The result of the step. If the list is incomplete, the offers and a warning in the log say so.
    ///
    /// # Errors
    /// If the list is empty.
    pub fn finish(self) -> Result<Observation, Error> {
        if self.is_cut {
            log::warn!("the list ends after {} values; narrow it to see others", self.offers.len());
        }
        if self.offers.is_empty() {
            let wanted = match self.search.as_str() {
                "" => "to list".to_owned(),
                text => format!("with `{text}`"),
            };
            let end = if self.is_cut { " before the list was cut" } else { "" };
            return Err(Error::failed(format!("the device answers, but no value {wanted} was found{end}")));
        }
        let mut observation = self.context.observation();
        for mut offer in self.offers {
            if self.is_cut {
                offer = offer.attribute("inquisitor:offer-cut", true);
            }
            if !self.parameters.is_empty() {
                offer =
                    offer.attribute("inquisitor:offer-parameters", serde_json::to_string(&self.parameters)?);
            }
            observation.push(offer)?;
        }
        Ok(observation)
    }
}
