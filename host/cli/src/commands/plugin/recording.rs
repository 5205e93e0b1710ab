//! The file format of a recorded call: the plugin's input, its traffic with devices, and its readings.

use std::fmt;
use std::path::Path;

use anyhow::{Context as _, ensure};
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::reading::Value as Measured;
use inquisitor_net::conversation::secrets::Secrets;
use inquisitor_net::conversation::{Conversation, Data};
use inquisitor_runtime::request::Report;
use inquisitor_values::{Failure, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::print;

/// The relative tolerance for comparing values, because two languages may round the same formula differently.
const ROUNDING: f64 = 1e-14;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Recording {
    #[serde(default, skip_serializing_if = "Parameters::is_empty")]
    pub(super) parameters: Parameters,
    #[serde(default, skip_serializing_if = "Parameters::is_empty")]
    pub(super) step: Parameters,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) substrate: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) seed: Option<u64>,
    #[serde(default)]
    pub(super) conversation: Conversation,
    /// `completed`, or the name of a failure.
    pub(super) outcome: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) readings: Vec<Expected>,
}

impl Recording {
    pub(super) fn read(file: &Path) -> anyhow::Result<Self> {
        let text =
            std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
        serde_saphyr::from_str(&text).with_context(|| format!("{} is not a recording", file.display()))
    }

    /// Fails if writing to `file` would overwrite anything other than a recording or an empty file.
    pub(super) fn check_place(file: &Path) -> anyhow::Result<()> {
        let is_free = file
            .metadata()
            .ok()
            .is_none_or(|about| about.is_file() && (about.len() == 0 || Self::read(file).is_ok()));
        ensure!(is_free, "--record: {} exists and is no recording; name another file", file.display());
        Ok(())
    }

    /// Writes the recording to `file`, with its secrets hidden. `schemas` holds the JSON Schemas of
    /// `parameters` and `step`.
    pub(super) fn write(mut self, file: &Path, schemas: &[Value; 2]) -> anyhow::Result<()> {
        let mut secrets = Secrets::default();
        [&self.parameters, &self.step]
            .into_iter()
            .zip(schemas)
            .for_each(|(given, schema)| secrets.find("", &json!(given), schema));
        secrets.hide_in_conversation(&mut self.conversation);
        let values = self.readings.iter_mut().map(|one| &mut one.value);
        self.parameters
            .values_mut()
            .chain(self.step.values_mut())
            .chain(values)
            .for_each(|value| secrets.hide(value));
        // Use quoted strings rather than block scalars, so that line endings are visible.
        let yaml = serde_saphyr::to_string_with_options(
            &self,
            serde_saphyr::ser_options! { prefer_block_scalars: false },
        )?;
        inquisitor_component_build::write_if_changed(
            file,
            format!("# `inquisitor plugin test` replays this call.\n{yaml}").as_bytes(),
        )?;
        let hidden = if secrets.names.is_empty() {
            "found no secret".to_owned()
        } else {
            format!("hid {:?}", Vec::from_iter(secrets.names))
        };
        print::note(&format!("recorded {}, and {hidden}; read it before you share it", file.display()));
        Ok(())
    }
}

/// A reading, or one value of a series.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Expected {
    quantity: String,
    value: Value,
    unit: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    uncertainty: Option<f64>,
    /// The confidence. `None` means 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    confidence: Option<f64>,
    /// The time. `None` matches any time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) time: Option<jiff::Timestamp>,
}

impl Expected {
    /// The outcome of a call, and its readings.
    pub(super) fn all(report: &Report) -> (String, Vec<Self>) {
        let new =
            |quantity: &str, value, unit: &str, uncertainty, confidence: f64, time: Option<Timestamp>| Self {
                quantity: quantity.to_owned(),
                value,
                unit: unit.to_owned(),
                uncertainty,
                confidence: (confidence < 1.0).then_some(confidence),
                time: time.map(Timestamp::to_jiff),
            };
        let mut all = Vec::new();
        for one in report.result.iter().flat_map(|observation| &observation.readings) {
            let value = match &one.value {
                Measured::Number(number) => json!(number),
                Measured::Integer(integer) => json!(integer),
                Measured::Text(text) => json!(text),
                Measured::Boolean(boolean) => json!(boolean),
                Measured::Bytes(bytes) => json!(Data(bytes.clone())),
            };
            all.push(new(&one.quantity, value, &one.unit, one.uncertainty, one.confidence, one.time));
        }
        for one in report.result.iter().flat_map(|observation| &observation.series) {
            for (at, value) in one.values.iter().enumerate() {
                let uncertainty = one.uncertainties.get(at).or(one.uncertainties.first()).copied();
                all.push(new(
                    &one.quantity,
                    json!(value),
                    &one.unit,
                    uncertainty,
                    one.confidence,
                    one.times.get(at).copied(),
                ));
            }
        }
        (report.result.as_ref().map_or_else(Failure::name, |_| "completed").to_owned(), all)
    }

    pub(super) fn fits(&self, now: &Self) -> bool {
        let is_near = |a: Option<f64>, b: Option<f64>| {
            a.zip(b).is_some_and(|(a, b)| (a - b).abs() <= ROUNDING * a.abs())
        };
        let may_round = self.value.is_f64() || now.value.is_f64();
        (&self.quantity, &self.unit, self.confidence) == (&now.quantity, &now.unit, now.confidence)
            && (self.value == now.value || (may_round && is_near(self.value.as_f64(), now.value.as_f64())))
            && (self.uncertainty == now.uncertainty || is_near(self.uncertainty, now.uncertainty))
            && (self.time.is_none() || self.time == now.time)
    }
}

impl fmt::Display for Expected {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} = {}", self.quantity, self.value)?;
        self.uncertainty.iter().try_for_each(|uncertainty| write!(formatter, " ± {uncertainty}"))?;
        write!(formatter, " {}", self.unit)?;
        self.confidence.iter().try_for_each(|confidence| write!(formatter, ", confidence {confidence}"))?;
        self.time.iter().try_for_each(|time| write!(formatter, " at {time}"))
    }
}
