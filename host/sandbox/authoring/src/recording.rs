//! The file format of a recorded call: the plugin's input, its traffic with devices, and its readings.

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use futures::future::LocalBoxFuture;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::reading::Value as Measured;
use inquisitor_net::conversation::secrets::Secrets;
use inquisitor_net::conversation::{Conversation, Data, Recorder, Tap};
use inquisitor_runtime::request::Report;
use inquisitor_values::{Failure, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::callable::{CallOptions, CallParameters, Callable, Schemas};

/// The relative tolerance for comparing values, because two languages may round the same formula differently.
const ROUNDING: f64 = 1e-14;

/// Fails if writing to `file` would overwrite anything other than a recording or an empty file.
pub fn check_place(file: &Path) -> anyhow::Result<()> {
    let Ok(about) = file.metadata() else { return Ok(()) };
    let is_free = about.is_file() && (about.len() == 0 || Recording::read(file).is_ok());
    ensure!(is_free, "--record: {} exists and is no recording; name another file", file.display());
    Ok(())
}

/// A call whose traffic was recorded.
pub struct RecordedCall<'a> {
    /// The result of the call.
    pub report: Report,
    schemas: &'a Schemas,
    recording: Recording,
}

impl<'a> RecordedCall<'a> {
    /// Calls the plugin once, and records the call in memory.
    pub fn make(
        callable: &'a Callable,
        options: &'a CallOptions,
        given: CallParameters,
    ) -> LocalBoxFuture<'a, anyhow::Result<Self>> {
        Box::pin(async move {
            let recorder = Arc::<Recorder>::default();
            let began = Timestamp::now();
            let report =
                callable.call_tapped(options, given.clone(), Some(Tap::Recorder(recorder.clone()))).await?;
            let during_call = began.as_secs()..=Timestamp::now().as_secs();
            let (outcome, mut readings) = Expected::all(&report);
            // Drop timestamps that fall within the call. They come from the host's clock and would differ in
            // each replay.
            for reading in &mut readings {
                if reading.time.is_some_and(|time| during_call.contains(&time.as_second())) {
                    reading.time = None;
                }
            }
            let recording = Recording {
                parameters: given.instrument,
                step: given.step,
                substrate: options.substrate.clone(),
                seed: if options.seed == 0 { None } else { Some(options.seed) },
                conversation: recorder.conversation(),
                outcome,
                readings,
            };
            Ok(Self { report, schemas: &callable.schemas, recording })
        })
    }

    /// Writes the call to `file`, with its secrets hidden. Returns the names of those secrets.
    pub fn write(self, file: &Path) -> anyhow::Result<Vec<String>> {
        self.recording.write(file, self.schemas)
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Recording {
    #[serde(default, skip_serializing_if = "Parameters::is_empty")]
    pub(crate) parameters: Parameters,
    #[serde(default, skip_serializing_if = "Parameters::is_empty")]
    pub(crate) step: Parameters,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) substrate: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) seed: Option<u64>,
    #[serde(default)]
    pub(crate) conversation: Conversation,
    /// `completed`, or the name of a failure.
    pub(crate) outcome: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) readings: Vec<Expected>,
}

impl Recording {
    pub(crate) fn read(file: &Path) -> anyhow::Result<Self> {
        let text =
            std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
        serde_saphyr::from_str(&text).with_context(|| format!("{} is not a recording", file.display()))
    }

    /// Writes the recording to `file`, with its secrets hidden. Returns the names of those secrets.
    fn write(mut self, file: &Path, schemas: &Schemas) -> anyhow::Result<Vec<String>> {
        let mut secrets = Secrets::default();
        secrets.find("", &json!(self.parameters), &schemas.instrument);
        secrets.find("", &json!(self.step), &schemas.step);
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
        Ok(Vec::from_iter(secrets.names))
    }
}

/// A reading, or one value of a series.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Expected {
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
    time: Option<jiff::Timestamp>,
}

impl Expected {
    /// The outcome of a call, and its readings.
    pub(crate) fn all(report: &Report) -> (String, Vec<Self>) {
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

    pub(crate) fn fits(&self, now: &Self) -> bool {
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
