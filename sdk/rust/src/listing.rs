//! Lists the values that a device offers, so that a person can pick one instead of typing its address.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::context::Context;
use crate::error::Error;
use crate::meaning::{DeviceUnit, OVERLOAD, Raw};
use crate::observation::Observation;
use crate::reading::Reading;

/// The most values in one list.
const MAX_OFFERS: usize = 250;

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
                reading = reading.attribute("inquisitor:offer-unit", code);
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
    offers: Vec<Offer>,
    /// When half of the call's remaining time is over. A short list is of more use than a timeout.
    until: Option<i64>,
    is_cut: bool,
}

impl<'a> Listing<'a> {
    /// An empty list.
    pub fn new(context: &'a Context) -> Self {
        let until = context.facts().deadline.map(|deadline| deadline.midpoint(context.now()));
        Self { context, offers: Vec::new(), until, is_cut: false }
    }

    /// Whether the list has no room or no time for more. Ask before each request for further values.
    pub fn is_full(&mut self) -> bool {
        let is_late = self.until.is_some_and(|until| self.context.now() > until);
        self.is_cut |= is_late || self.offers.len() >= MAX_OFFERS;
        self.is_cut
    }

    /// Adds an offer, if the list has room for it.
    pub fn add(&mut self, offer: Offer) {
        if self.offers.len() < MAX_OFFERS {
            self.offers.push(offer);
        } else {
            self.is_cut = true;
        }
    }

    /// The result of the step. If the list is incomplete, a warning in the log says so.
    ///
    /// # Errors
    /// If the list is empty.
    pub fn finish(self) -> Result<Observation, Error> {
        if self.is_cut {
            log::warn!("the list ends after {} values; narrow it to see others", self.offers.len());
        }
        if self.offers.is_empty() {
            return Err(Error::failed("the device answers, but no value to list was found"));
        }
        let mut observation = self.context.observation();
        for offer in self.offers {
            observation.push(offer.into_reading())?;
        }
        Ok(observation)
    }
}
