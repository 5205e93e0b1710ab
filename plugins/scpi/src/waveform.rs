//! Reads a binary block of samples into a series.

use inquisitor_payload::OVERLOAD;
use inquisitor_sdk::{Context, Error, Series};

use crate::answer::start_of;
use crate::meter::Meter;
use crate::parameters::Query;
use crate::parameters::waveform::{ByteOrder, Format, Number, Waveform};

/// Most samples of a waveform. Each takes up to 32 bytes of the sandbox's memory.
const MAX_SAMPLES: usize = 1_000_000;
/// A sample from this size on is an overload. 32 bits cannot hold 9.9E37 exactly.
const LEAST_OVERLOAD: f64 = 9.895e37;
/// The samples that stand for 9.91E37, which means "not a number".
const NOT_A_NUMBER: std::ops::Range<f64> = 9.905e37..9.915e37;

impl Waveform {
    /// Ask for the block and its scales. The last sample gets the time `end`.
    pub(crate) fn read(
        &self,
        query: &Query,
        end: i64,
        meter: &mut Meter,
        context: &Context,
    ) -> Result<Series, Error> {
        let size = self.format.size();
        let data = meter.block(&query.ask, MAX_SAMPLES * size, context)?;
        let unusable = |why: String| Error::failed(format!("`{}` was answered with {why}", query.ask));
        if data.is_empty() {
            return Err(unusable("an empty block; has the device captured a waveform?".to_owned()));
        }
        if !data.len().is_multiple_of(size) {
            return Err(unusable(format!("{} bytes, but a sample has {size}; check `format`", data.len())));
        }

        // The scales are asked after the samples, because a query for samples may capture a new waveform.
        let interval = self.sample_interval.value(meter, context)?;
        let mut value_or = |number: &Option<Number>, default: f64| match number {
            Some(number) => number.value(meter, context),
            None => Ok(default),
        };
        let scale = value_or(&self.scale, 1.0)?;
        let offset = value_or(&self.offset, 0.0)?;
        let reference = value_or(&self.reference, 0.0)?;
        if scale == 0.0 {
            return Err(unusable("a waveform whose scale is 0, so its samples say nothing".to_owned()));
        }

        let is_full_range = query.value.meaning().full_range;
        let ends = if is_full_range { [-LEAST_OVERLOAD, LEAST_OVERLOAD] } else { self.format.ends() };
        let [lowest, highest] = self.clipped_at.unwrap_or(ends);
        let mut values = Vec::with_capacity(data.len() / size);
        let mut largest = 0.0_f64;
        for bytes in data.chunks_exact(size) {
            let sample = self.format.decode(bytes, self.byte_order);
            // Leaving the sample out would move all later ones in time.
            let is_garbled = !is_full_range && self.format.is_subnormal(sample);
            if sample.is_nan() || NOT_A_NUMBER.contains(&sample.abs()) || is_garbled {
                let position = values.len() + 1;
                return Err(unusable(format!(
                    "a block whose sample {position} is no number; check `format` and `byte_order`"
                )));
            }
            if sample >= highest {
                values.push(OVERLOAD * scale.signum());
            } else if sample <= lowest {
                values.push(-OVERLOAD * scale.signum());
            } else {
                let value = (sample - reference) * scale + offset;
                largest = largest.max(value.abs());
                values.push(value);
            }
        }

        let duration = ((values.len() - 1) as f64 * (interval * 1e9)).round() as i64;
        let series = Series::waveform(query.quantity(), values, end.saturating_sub(duration), interval)?;
        let meaning = query.value.meaning();
        let mut series = series.unit(meaning.unit.as_deref().unwrap_or("1"));
        if let Some(range) = query.range.or(query.range_of_accuracy())
            && series.values.iter().any(|value| value.abs() == OVERLOAD)
        {
            series = series.beyond_range(range);
        }
        // All samples get the uncertainty of the largest. One number for each would double the size of the series.
        Ok(match meaning.accuracy.and_then(|accuracy| accuracy.uncertainty(largest)) {
            Some(uncertainty) => series.uncertainty(uncertainty),
            None => series,
        })
    }
}

impl Number {
    fn value(&self, meter: &mut Meter, context: &Context) -> Result<f64, Error> {
        let query = match self {
            Self::Given(number) => return Ok(*number),
            Self::Asked(query) => query,
        };
        let answer = meter.ask(query, context)?;
        // Some devices repeat the query's header: `:WFMOUTPRE:XINCR 4.0E-9`.
        let text = match answer.trim().split_once(' ') {
            Some((header, rest)) if header.starts_with(':') => rest,
            _ => &answer,
        };
        match text.trim().parse::<f64>() {
            Ok(number) if number.abs() < LEAST_OVERLOAD => Ok(number),
            _ => Err(Error::failed(format!(
                "`{query}` was answered with `{}`, which is no number",
                start_of(answer.trim())
            ))),
        }
    }
}

impl Format {
    /// The bytes of one sample.
    fn size(self) -> usize {
        match self {
            Self::U8 | Self::I8 => 1,
            Self::U16 | Self::I16 => 2,
            Self::U32 | Self::I32 | Self::F32 => 4,
            Self::F64 => 8,
        }
    }

    /// The lowest and the highest sample. A converter gives these for any signal beyond its range.
    fn ends(self) -> [f64; 2] {
        match self {
            Self::U8 => [0.0, u8::MAX.into()],
            Self::I8 => [i8::MIN.into(), i8::MAX.into()],
            Self::U16 => [0.0, u16::MAX.into()],
            Self::I16 => [i16::MIN.into(), i16::MAX.into()],
            Self::U32 => [0.0, u32::MAX.into()],
            Self::I32 => [i32::MIN.into(), i32::MAX.into()],
            Self::F32 | Self::F64 => [-LEAST_OVERLOAD, LEAST_OVERLOAD],
        }
    }

    /// No converter gives such a tiny number, but a wrong order of bytes does.
    fn is_subnormal(self, sample: f64) -> bool {
        if matches!(self, Self::F32) { (sample as f32).is_subnormal() } else { sample.is_subnormal() }
    }

    fn decode(self, bytes: &[u8], order: ByteOrder) -> f64 {
        let append = |bits: u64, byte: &u8| (bits << 8) | u64::from(*byte);
        let bits = match order {
            ByteOrder::Big => bytes.iter().fold(0, append),
            ByteOrder::Little => bytes.iter().rev().fold(0, append),
        };
        match self {
            Self::U8 | Self::U16 | Self::U32 => bits as f64,
            Self::I8 => f64::from(bits as i8),
            Self::I16 => f64::from(bits as i16),
            Self::I32 => f64::from(bits as i32),
            Self::F32 => f64::from(f32::from_bits(bits as u32)),
            Self::F64 => f64::from_bits(bits),
        }
    }
}
