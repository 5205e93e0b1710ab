//! The parameters that describe a binary block of samples.

use inquisitor_sdk::Error;
use schemars::JsonSchema;
use serde::Deserialize;

/// The samples of a binary block. A value is `(sample - reference) * scale + offset`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Waveform {
    /// The type of each sample: `u8`, `i8`, `u16`, `i16`, `u32`, `i32`, `f32` or `f64`.
    pub(crate) format: Format,
    /// Whether a sample begins with its most significant byte (`big`, the default) or its least significant one (`little`).
    #[serde(default)]
    pub(crate) byte_order: ByteOrder,
    /// The seconds between two samples, as `sample_interval: 1.0e-9` or `sample_interval: ":WAV:XINC?"`.
    pub(crate) sample_interval: Number,
    /// The size of one step of a sample, in the query's unit. The default is 1.
    pub(crate) scale: Option<Number>,
    /// The value of a sample that equals `reference`, in the query's unit. The default is 0.
    pub(crate) offset: Option<Number>,
    /// The sample that stands for `offset`. The default is 0.
    pub(crate) reference: Option<Number>,
    /// The lowest and the highest sample of the device's range, as `clipped_at: [1, 254]`. A sample that reaches one is an overload.
    /// The default is the ends of `format`.
    pub(crate) clipped_at: Option<[f64; 2]>,
}

/// A number, or the query that the device answers with the number.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "write a number, or a query such as \":WAV:XINC?\"")]
pub(crate) enum Number {
    Given(f64),
    Asked(String),
}

/// The type of a sample.
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Format {
    U8,
    I8,
    U16,
    I16,
    U32,
    I32,
    F32,
    F64,
}

/// The order of the bytes of a sample.
#[derive(Debug, Clone, Copy, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ByteOrder {
    #[default]
    Big,
    Little,
}

impl Waveform {
    /// Checks that the schema cannot express. `pointer` leads to the waveform in the parameters.
    pub(crate) fn check(&self, pointer: &str) -> Result<(), Error> {
        let invalid = |field: &str, message: &str| Err(Error::invalid(format!("{pointer}/{field}"), message));
        for (field, number) in [
            ("sample_interval", Some(&self.sample_interval)),
            ("scale", self.scale.as_ref()),
            ("offset", self.offset.as_ref()),
            ("reference", self.reference.as_ref()),
        ] {
            if matches!(number, Some(Number::Asked(query)) if !query.contains('?')) {
                return invalid(field, "is neither a number nor a query, which has a question mark");
            }
        }
        if matches!(self.sample_interval, Number::Given(seconds) if seconds <= 0.0) {
            return invalid("sample_interval", "must be above zero");
        }
        if self.clipped_at.is_some_and(|[lowest, highest]| lowest >= highest) {
            return invalid("clipped_at", "must begin with the lower sample, as `clipped_at: [1, 254]`");
        }
        Ok(())
    }
}
