//! Renders the reports of a finding and stores them. The rendering thread sends the reports through a channel
//! one at a time, because all reports together may not fit into the host's memory.

use inquisitor_decision::numbers::Numbers;
use inquisitor_journal::{BASIS, InlineReports, Journal};
use inquisitor_manifest::plan::Plan;
use inquisitor_report::ReportInput;
use inquisitor_values::Digest;
use inquisitor_values::json::Json;
use tokio::sync::mpsc;

use crate::error::EngineError;

/// A report: file name and bytes.
pub(crate) type Report = (String, Vec<u8>);

/// The maximum total size, in bytes, of the reports that are stored inline with an inquiry's finding. Further
/// reports are stored as blobs.
const MAX_INLINE_REPORT_BYTES: usize = 32 << 10;

/// The reports of an inquiry, as the journal keeps them.
#[derive(Default)]
pub(crate) struct KeptReports {
    /// File names and digests.
    pub(crate) artifacts: Vec<(String, Digest)>,
    pub(crate) inline: InlineReports,
    /// The total size of the reports in bytes.
    pub(crate) bytes: u64,
}

/// Stores the reports as they arrive. If the journal fails, `reports` is dropped, so the rendering thread does not wait for ever.
pub(crate) async fn store(
    journal: &dyn Journal,
    mut reports: mpsc::Receiver<Report>,
) -> Result<KeptReports, EngineError> {
    let mut kept = KeptReports::default();
    let mut room = MAX_INLINE_REPORT_BYTES;
    while let Some((name, bytes)) = reports.recv().await {
        kept.bytes += bytes.len() as u64;
        let digest = if bytes.len() <= room
            && let Ok(text) = str::from_utf8(&bytes)
        {
            room -= bytes.len();
            let digest = Digest::of(&bytes);
            kept.inline.insert(digest.clone(), text.to_owned());
            digest
        } else {
            journal.put_blob(bytes).await?
        };
        kept.artifacts.push((name, digest));
    }
    Ok(kept)
}

/// Returns the file names of all artifacts and charts that a plan asks for, in the plan's order.
pub(crate) fn names(plan: &Plan) -> Vec<String> {
    let artifacts =
        plan.reporting.artifacts.iter().map(|one| inquisitor_report::file_name(one.kind, one.format));
    let charts = plan.analysis.visualizations.iter().map(|one| inquisitor_report::chart_file_name(one.kind));
    let mut names = Vec::new();
    for name in artifacts.chain(charts) {
        names.push(unused(&names, &name));
    }
    names
}

/// Renders the plan's artifacts and charts whose file names satisfy `is_wanted`, and sends them to `to`.
/// Stops early if the channel's receiver is dropped.
pub(crate) fn render(
    input: &ReportInput<'_>,
    numbers: &Numbers<'_>,
    is_wanted: impl Fn(&str) -> bool,
    to: &mpsc::Sender<Report>,
) -> Result<(), EngineError> {
    let artifacts = &input.plan.reporting.artifacts;
    let charts = &input.plan.analysis.visualizations;
    for (position, name) in names(input.plan).into_iter().enumerate().filter(|(_, name)| is_wanted(name)) {
        let bytes = match artifacts.get(position) {
            Some(artifact) => inquisitor_report::render(artifact, input, numbers),
            None => inquisitor_report::chart(&charts[position - artifacts.len()], input, numbers)
                .map(|chart| chart.svg.into_bytes()),
        };
        let bytes =
            bytes.map_err(|error| EngineError::Report { name: name.clone(), message: error.to_string() })?;
        if to.blocking_send((name, bytes)).is_err() {
            break;
        }
    }
    Ok(())
}

/// Sends the basis of a finding through the report channel, as a JSON file that follows the reports.
pub(crate) fn send_basis(basis: &impl Json, to: &mpsc::Sender<Report>) -> Result<(), EngineError> {
    let failed =
        |error: serde_json::Error| EngineError::Report { name: BASIS.to_owned(), message: error.to_string() };
    // Ignore a send error. The receiver is dropped only if it has failed, and it reports that failure itself.
    let _ = to.blocking_send((BASIS.to_owned(), basis.to_json().map_err(failed)?));
    Ok(())
}

/// Returns a unique file name. If an earlier artifact has the name, `-2`, `-3`, … is added before the
/// extension.
fn unused(taken: &[String], name: &str) -> String {
    let is_taken = |candidate: &str| taken.iter().any(|taken| taken == candidate);
    if !is_taken(name) {
        return name.to_owned();
    }
    let (stem, ending) =
        name.rsplit_once('.').map_or((name, String::new()), |(stem, end)| (stem, format!(".{end}")));
    let mut number = 2_usize;
    loop {
        let candidate = format!("{stem}-{number}{ending}");
        if !is_taken(&candidate) {
            return candidate;
        }
        number += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn artifacts_of_one_name_are_numbered() {
        let mut taken = Vec::new();
        for expected in ["report.md", "report-2.md", "report-3.md"] {
            let name = unused(&taken, "report.md");
            assert_eq!(name, expected);
            taken.push(name);
        }
    }
}
