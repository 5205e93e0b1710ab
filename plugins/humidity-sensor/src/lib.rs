//! `humidity-sensor`: a hygrometer.
//!
//! It reads a column of the substrate, or simulates values if the inquiry has none. It answers as a real sensor
//! would. The model, the uncertainty and the parameters are those of `inquisitor-probe`.

#![deny(missing_docs, unsafe_code)]

use inquisitor_probe::{Kind, Parameters, Probe, Step};
use inquisitor_sdk::{About, Accuracy, Calibration, Context, Error, Instrument, Observation};

/// Simulates a room, with relative humidity in percent.
const KIND: Kind =
    Kind { quantity: "humidity", unit: "%", baseline: 50.0, deviation: 1.0, range: (0.0, 100.0) };

struct HumiditySensor(Probe);

impl Instrument for HumiditySensor {
    type Parameters = Parameters<Accuracy>;
    type Step = Step;

    fn about() -> About {
        About::new("humidity-sensor")
            .alias("humidity")
            .quantity(KIND.quantity, KIND.unit, "Relative humidity at the sensor")
            .calibrates()
    }

    fn open(parameters: Parameters<Accuracy>, _context: &Context) -> Result<Self, Error> {
        Probe::open_with_accuracy(KIND, parameters).map(Self)
    }

    fn calibrate(&mut self, context: &Context) -> Result<Calibration, Error> {
        self.0.calibrate(context)
    }

    fn observe(&mut self, step: Step, context: &Context) -> Result<Observation, Error> {
        self.0.observe_step(step, context)
    }
}

inquisitor_sdk::export!(HumiditySensor);

#[cfg(test)]
mod tests {
    use inquisitor_sdk::testing::{Bench, Columns, json};

    use super::*;

    #[test]
    fn it_reads_its_column_in_its_unit() {
        let bench = Bench::<HumiditySensor>::new()
            .parameters(json!({ "accuracy": 0.3 }))
            .substrate(Columns::from_csv("humidity,other\n48.25,1\n51.5,2\n"));
        let observation = bench.observe(json!({})).unwrap();
        let series = &observation.series()[0];
        assert_eq!((series.quantity.as_str(), series.unit.as_str()), ("humidity", "%"));
        assert_eq!(series.values, [48.25, 51.5]);
        assert_eq!(series.uncertainties, [0.3 / 3.0_f64.sqrt()]);
    }

    #[test]
    fn without_a_substrate_it_simulates_a_plausible_value() {
        for seed in 0..50 {
            let observation = Bench::<HumiditySensor>::new().seed(seed).observe(json!({})).unwrap();
            let value = observation.readings()[0].value.as_f64().unwrap();
            assert!((value - KIND.baseline).abs() < 6.0 * KIND.deviation, "{value}");
        }
    }

    #[test]
    fn it_is_known_by_its_alias() {
        let description = Bench::<HumiditySensor>::new().describe();
        assert_eq!(
            (description.name.as_str(), description.aliases),
            ("humidity-sensor", vec!["humidity".to_owned()])
        );
    }
}
