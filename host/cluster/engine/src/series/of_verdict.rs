//! Reads the readings that the verdict of a watch covers. They are those that its own inquiries have stored.

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};

use inquisitor_codec::archive::Archive;
use inquisitor_journal::lineage::Chunks;
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_values::{InstrumentId, TimeSpan, Timestamp};

use super::reader::SeriesReader;
use super::revisions::Revisions;
use crate::error::EngineError;
use crate::log::work_on;

/// A snapshot of those readings.
pub(crate) struct VerdictReader {
    pub(crate) series: SeriesReader,
    /// The date from which the snapshot has readings.
    pub(crate) from: Timestamp,
    /// When the verdict's inquiries were submitted.
    inquiries: RangeInclusive<Timestamp>,
    /// The instruments of a watch that has a site. Its inquiry also stores those that an edit has replaced.
    instruments: Option<BTreeSet<InstrumentId>>,
}

impl VerdictReader {
    /// Opens the readings of a verdict that `began` at the submission of `inquiry` or of a predecessor. Without `from`,
    /// they are read from the start.
    pub(crate) async fn open(
        journal: &dyn Journal,
        inquiry: &Inquiry,
        began: Timestamp,
        from: Option<Timestamp>,
    ) -> Result<Self, EngineError> {
        let revisions = Revisions::of(journal, &inquiry.id, &(began..Timestamp::MAX)).await?;
        let from = match from {
            Some(from) => from,
            None if revisions.succession(revisions.at(began)).is_none() => Timestamp::MIN,
            // The older chunks are those of earlier verdicts. A row from shortly before the start shortens the first gap.
            None => {
                let requirements = || inquiry.plan.requirements.iter();
                let reach = requirements()
                    .filter_map(|asked| asked.max_gap)
                    .fold(inquiry.plan.settling(), TimeSpan::max);
                requirements().filter_map(|asked| asked.from).fold(began, Ord::min) - reach
            }
        };
        let mut series =
            SeriesReader::open(journal, &revisions, Chunks::Touching(from..Timestamp::MAX), None).await?;
        series.retain_imports(|_| false);
        let instruments =
            inquiry.plan.site.as_ref().map(|_| inquiry.plan.instruments.keys().cloned().collect());
        Ok(Self { series, from, inquiries: began..=inquiry.submitted.max(began), instruments })
    }

    /// Returns the readings of these times, and the first and the last time of each damaged part.
    pub(crate) async fn read(
        &self,
        journal: &dyn Journal,
        times: Range<Timestamp>,
    ) -> Result<(Archive, Vec<(Timestamp, Timestamp)>), EngineError> {
        let (mut readings, damaged) = self.series.read_sound(journal, times.clone(), u64::MAX).await?;
        if let Some(instruments) = &self.instruments {
            readings = readings.of_instruments(|id| instruments.contains(id));
        }
        let began = *self.inquiries.start();
        let spans = damaged.iter().map(|one| one.chunk.span().unwrap_or((times.start.max(began), times.end)));
        let spans = Vec::from_iter(spans.filter(|(_, last)| *last >= began));
        let inquiries = self.inquiries.clone();
        Ok((work_on(readings.readings(), move || readings.of_inquiries(&inquiries)).await?, spans))
    }
}
