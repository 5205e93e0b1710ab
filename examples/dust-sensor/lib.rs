use std::time::Duration;

use inquisitor_sdk::{
    About, Capability, Context, Error, Instrument, NoParameters, Observation, Reading, tcp,
};
use schemars::JsonSchema;
use serde::Deserialize;

const START: u8 = 0xAA;
const LENGTH: usize = 4;

/// The comments on the fields become the descriptions in the plugin's schema.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Parameters {
    /// `host:port`, or the name of a serial port.
    address: String,
}

struct DustSensor {
    sensor: tcp::Listener,
    /// Whether the last bytes were a valid frame. A connection may begin in the middle of one.
    is_in_step: bool,
}

/// Returns the value of a valid frame.
fn concentration(frame: &[u8]) -> Option<f64> {
    let &[START, high, low, sum] = frame else {
        return None;
    };
    let tenths = u16::from_be_bytes([high, low]);
    (high.wrapping_add(low) == sum).then_some(f64::from(tenths) / 10.0)
}

/// Takes a valid frame. Otherwise it takes one byte, because a frame may start at the next.
fn length(unread: &[u8]) -> Option<usize> {
    let is_frame = concentration(unread.get(..LENGTH)?).is_some();
    Some(if is_frame { LENGTH } else { 1 })
}

impl Instrument for DustSensor {
    type Parameters = Parameters;
    type Step = NoParameters;

    fn about() -> About {
        About::new("dust-sensor")
            .quantity("dust", "ug/m3", "The mass of fine particles in the air")
            .capability(Capability::Tcp("*".to_owned()))
    }

    fn open(parameters: Parameters, context: &Context) -> Result<Self, Error> {
        let connection = tcp::connect(context, &parameters.address, Duration::from_secs(5))?;
        Ok(Self {
            sensor: connection.listen(),
            is_in_step: false,
        })
    }

    fn observe(&mut self, _step: NoParameters, context: &Context) -> Result<Observation, Error> {
        let mut observation = context.observation();
        for frame in self.sensor.messages(length)? {
            if let Some(dust) = concentration(&frame.bytes) {
                self.is_in_step = true;
                observation.push(Reading::of("dust", dust).uncertainty(1.5).at(frame.time))?;
            } else if self.is_in_step {
                self.is_in_step = false;
                observation.note_loss("dust", frame.time, frame.time, "a frame is damaged")?;
            }
        }
        Ok(observation)
    }
}

inquisitor_sdk::export!(DustSensor);

#[cfg(test)]
mod tests {
    use inquisitor_sdk::testing::{Answer, Bench, json};

    use super::*;

    #[test]
    fn a_round_reads_what_came_since_the_round_before() {
        let second = Duration::from_secs(1);
        let sent = Answer::from([0x78, 0xAA, 0x00, 0x78, 0x78])
            .then_after(second, [0xAA, 0x00, 0x78, 0x00, 0xAA, 0x0F])
            .then_after(second, [0xA0, 0xAF]);
        let bench = Bench::<DustSensor>::new()
            .parameters(json!({ "address": "wire" }))
            .clock(0)
            .sends("wire", sent);
        let mut session = bench.open().unwrap();
        assert!(session.observe(json!({})).unwrap().losses().is_empty());

        session.wait(10 * second);
        let observation = session.observe(json!({})).unwrap();
        assert_eq!(observation.losses().len(), 1);
        let peak = &observation.readings()[0];
        assert_eq!(peak.value.as_f64(), Some(400.0));
        assert_eq!(peak.time, Some(2_000_000_000));
    }
}
