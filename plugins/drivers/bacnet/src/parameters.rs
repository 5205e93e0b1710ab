//! The parameters: the way to the device, and the objects to read.

use std::collections::BTreeMap;
use std::time::Duration;

use bacnet_encoding::npdu::NpduAddress;
use bacnet_types::MacAddr;
use bacnet_types::enums::ObjectType;
use bacnet_types::primitives::ObjectIdentifier;
use inquisitor_sdk::{DeviceValue, Error};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::objects;
use crate::point::{self, Point};

/// Parameters of the instrument.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-udp" = true))]
pub(crate) struct Parameters {
    /// Where the device or its router is, as `address: "10.0.0.5:47808"`. 47808 is the usual port.
    #[schemars(regex(pattern = r"^[^/]+:[0-9]+$"))]
    pub(crate) address: String,
    /// What to read, as `values: [{ object: "analog-input:1", quantity: temperature }]`.
    /// `inquisitor plugin call` with `--list` shows what the device offers.
    #[schemars(length(max = 250))]
    values: Vec<Value>,
    /// The device's instance number. With it, each poll first checks that this device answers.
    #[schemars(range(max = 4_194_302))]
    device: Option<u32>,
    /// For a device behind a router, the number of its network.
    #[schemars(range(min = 1, max = 65534))]
    network: Option<u16>,
    /// For a device behind a router, its address in that network: a station such as `5`, or bytes such as `"0a:00:00:07:ba:c0"`.
    mac: Option<Mac>,
    /// Seconds to wait for an answer. The plugin sends each request up to three times.
    #[serde(default = "two")]
    #[schemars(range(min = 0.01, max = 3600.0))]
    timeout: f64,
}

fn two() -> f64 {
    2.0
}

/// The present value of an object.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Value {
    /// The object's type and instance, as `object: "analog-input:1"`.
    object: String,
    #[serde(flatten)]
    value: DeviceValue,
}

#[derive(Deserialize, JsonSchema)]
#[serde(untagged)]
enum Mac {
    Station(u8),
    Bytes(String),
}

impl Mac {
    fn bytes(&self) -> Option<MacAddr> {
        match self {
            Self::Station(station) => Some(MacAddr::from_slice(&[*station])),
            // Without a colon, "10" could be decimal or hexadecimal.
            Self::Bytes(text) if text.contains(':') => {
                text.split(':').map(|byte| u8::from_str_radix(byte, 16).ok()).collect()
            }
            Self::Bytes(text) => Self::Station(text.parse().ok()?).bytes(),
        }
    }
}

impl Parameters {
    pub(crate) fn points(&self) -> Result<Vec<Point>, Error> {
        let mut points = Vec::new();
        for (index, entry) in self.values.iter().enumerate() {
            let pointer = format!("/values/{index}");
            entry.value.check(&pointer)?;
            let object = objects::parse(&entry.object).filter(|object| objects::has_value(*object));
            let object = object.ok_or_else(|| {
                let problem = "must be the type and instance of an object with a present value, such as `analog-input:1`";
                Error::invalid(format!("{pointer}/object"), problem)
            })?;
            let mut neighbours = BTreeMap::new();
            for text in entry.value.neighbours() {
                let Some(address) = point::parse_neighbour(text, object) else {
                    let problem = format!(
                        "`{text}` must be a property such as `object-name`, an object such as `binary-input:2`, or both \
                         as `device:7/serial-number`"
                    );
                    return Err(Error::invalid(pointer, problem));
                };
                neighbours.insert(text.to_owned(), address);
            }
            points.push(Point { object, value: entry.value.clone(), neighbours });
        }
        Ok(points)
    }

    pub(crate) fn device(&self) -> Result<Option<ObjectIdentifier>, Error> {
        let device =
            self.device.map(|instance| ObjectIdentifier::new_addressable(ObjectType::DEVICE, instance));
        device.transpose().map_err(|error| Error::invalid("/device", error))
    }

    /// The address of the device behind a router.
    pub(crate) fn route(&self) -> Result<Option<NpduAddress>, Error> {
        match (self.network, &self.mac) {
            (None, None) => Ok(None),
            (Some(_), None) => {
                Err(Error::invalid("/network", "needs the device's `mac` in that network too"))
            }
            (None, Some(_)) => Err(Error::invalid("/mac", "needs the number of its `network` too")),
            (Some(network), Some(mac)) => {
                let problem = "must be a station from 0 to 255, or bytes such as 0a:00:00:07:ba:c0";
                let mac_address = mac.bytes().ok_or_else(|| Error::invalid("/mac", problem))?;
                Ok(Some(NpduAddress { network, mac_address }))
            }
        }
    }

    pub(crate) fn timeout(&self) -> Result<Duration, Error> {
        Duration::try_from_secs_f64(self.timeout).map_err(|error| Error::invalid("/timeout", error))
    }
}
