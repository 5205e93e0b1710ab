use std::time::Duration;

use inquisitor_sdk::{
    About, Capability, Context, Error, Instrument, NoParameters, Observation, Reading, http, tcp,
};

struct PowerMeter;

impl Instrument for PowerMeter {
    type Parameters = NoParameters;
    type Step = NoParameters;

    fn about() -> About {
        About::new("power-meter")
            .quantity("voltage", "V", "Voltage of the line")
            .quantity("power", "W", "Power of the line")
            .capability(Capability::Tcp("10.0.0.7:5025".to_owned()))
            .capability(Capability::Http("10.0.0.8:80".to_owned()))
    }

    fn open(_: NoParameters, _: &Context) -> Result<Self, Error> {
        Ok(Self)
    }

    fn observe(&mut self, _: NoParameters, context: &Context) -> Result<Observation, Error> {
        let mut meter = tcp::connect(context, "10.0.0.7:5025", Duration::from_secs(2))?;
        meter.send("MEAS:VOLT:DC?\n")?;
        let voltage: f64 = meter.line()?.parse()?;
        let mut observation = context.observation();
        observation.push(Reading::of("voltage", voltage).at(context.now()))?;

        let page = http::get("http://10.0.0.8/power").send(context)?;
        let power: f64 = page.text()?.parse()?;
        observation.push(Reading::of("power", power).at(context.now()))?;
        Ok(observation)
    }
}

inquisitor_sdk::export!(PowerMeter);

#[cfg(test)]
mod tests {
    use inquisitor_sdk::testing::{Answer, Bench, json};

    use super::*;

    #[test]
    fn it_asks_both() {
        let bench = Bench::<PowerMeter>::new()
            .tcp("10.0.0.7:5025", |_| "230.1\n".into())
            .http("10.0.0.8", |_| Some(http::Response::new(200, "42")));
        assert_eq!(bench.observe(json!({})).unwrap().len(), 2);
    }

    #[test]
    fn a_silent_meter_is_named() {
        let bench = Bench::<PowerMeter>::new().tcp("10.0.0.7:5025", |_| Answer::silence());
        assert_eq!(
            bench.observe(json!({})).unwrap_err().to_string(),
            "unavailable: 10.0.0.7:5025 did not answer within 2 s"
        );
    }
}
