//! Renders the reports of a finding and stores them. They pass through a channel one at a time, because all reports together may be
//! larger than the memory of the host.

use inquisitor_findings::numbers::Numbers;
use inquisitor_journal::{BlobDigest, InlineReports, Journal};
use inquisitor_manifest::plan::Plan;
use inquisitor_report::ReportInput;
use tokio::sync::mpsc;

use crate::error::EngineError;

/// A report: file name and bytes.
pub(super) type Report = (String, Vec<u8>);

/// Bytes of all reports of an inquiry that are kept with its finding. The others are blobs.
const MAX_INLINE_REPORT_BYTES: usize = 32 << 10;

/// The reports of an inquiry, as the journal keeps them.
#[derive(Default)]
pub(super) struct KeptReports {
    /// File names and digests.
    pub(super) artifacts: Vec<(String, BlobDigest)>,
    pub(super) inline: InlineReports,
}

/// Stores the reports as they arrive. If the journal fails, `reports` is dropped, so the rendering thread does not wait for ever.
pub(super) async fn store(
    journal: &dyn Journal,
    mut reports: mpsc::Receiver<Report>,
) -> Result<KeptReports, EngineError> {
    let (mut kept, mut room) = (KeptReports::default(), MAX_INLINE_REPORT_BYTES);
    while let Some((name, bytes)) = reports.recv().await {
        let digest = if bytes.len() <= room
            && let Ok(text) = str::from_utf8(&bytes)
        {
            room -= bytes.len();
            let digest = inquisitor_manifest::digest(&bytes);
            kept.inline.insert(digest.clone(), text.to_owned());
            digest
        } else {
            journal.put_blob(bytes).await?
        };
        kept.artifacts.push((name, digest));
    }
    Ok(kept)
}

/// Every artifact and chart that the manifest asks for, in its order. Ends early when nobody takes them any more.
pub(super) fn render(
    input: &ReportInput<'_>,
    numbers: &Numbers<'_>,
    to: &mpsc::Sender<Report>,
) -> Result<(), EngineError> {
    let plan: &Plan = input.plan;
    let mut names = Vec::new();
    let mut hand_over = |name: &str, bytes: Vec<u8>| {
        let name = unused(&names, name);
        names.push(name.clone());
        to.blocking_send((name, bytes)).is_ok()
    };
    for artifact in &plan.reporting.artifacts {
        let name = inquisitor_report::file_name(artifact.kind, artifact.format);
        let bytes = inquisitor_report::render(artifact, input, numbers)
            .map_err(|error| EngineError::Report { name: name.clone(), message: error.to_string() })?;
        if !hand_over(&name, bytes) {
            return Ok(());
        }
    }
    for visualization in &plan.analysis.visualizations {
        let name = inquisitor_report::chart_file_name(visualization.kind);
        let chart = inquisitor_report::chart(visualization, input, numbers)
            .map_err(|error| EngineError::Report { name: name.clone(), message: error.to_string() })?;
        if !hand_over(&name, chart.svg.into_bytes()) {
            return Ok(());
        }
    }
    Ok(())
}

/// The name, with `-2`, `-3`, … before its ending where an earlier artifact has it.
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
