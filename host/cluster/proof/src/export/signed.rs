//! Exports a report with the proof of its signatures.

use std::io::Write;

use futures::future::BoxFuture;
use inquisitor_conductor::Conductor;
use inquisitor_journal::sign_off::SignOff;
use inquisitor_report::signed_copy::{self, Line};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::Digest;

use super::error::{ExportError, Result};
use super::in_pdf;
use super::ledger::Ledger;
use super::members::Members;
use crate::layout;
use crate::timestamp::Authority;

/// Writes a report with a small bundle that proves its signatures, and nothing about its finding. The output is a PDF
/// if the report is one, and otherwise a tar file. All `sign_offs` must be on this report.
///
/// # Errors
/// If there is no signature, or something cannot be read or written.
pub fn export_signed<'a>(
    conductor: &'a Conductor,
    title: &'a str,
    report: Vec<u8>,
    sign_offs: Vec<SignOff>,
    authority: Option<&'a Authority<'a>>,
    output: Box<dyn Write + Send>,
) -> BoxFuture<'a, Result<()>> {
    let is_pdf = report.starts_with(b"%PDF");
    let tar = move |output| async move {
        let last = sign_offs.last().ok_or(ExportError::Removed)?;
        let ledger = Ledger::new(conductor)?;
        let mut members = Members::new(output, last.signature.at);
        ledger.begin(&mut members, authority).await?;
        ledger.add_sign_offs(&mut members, &sign_offs).await?;
        members.add(layout::signed_report(&last.report.name), report.clone()).await?;
        let pdf = if is_pdf { Some(copy(&mut members, report, title, sign_offs).await?) } else { None };
        members.finish(&conductor.signer()).await?;
        Ok(pdf)
    };
    Box::pin(async move { if is_pdf { in_pdf(output, tar).await } else { tar(output).await.map(drop) } })
}

/// Adds a page to a PDF report with those of the signatures that are on it, and adds the digest of that copy to the
/// bundle. A report without signatures stays as it is.
pub(super) async fn copy(
    members: &mut Members,
    report: Vec<u8>,
    title: &str,
    mut sign_offs: Vec<SignOff>,
) -> Result<Vec<u8>> {
    let digest = Digest::of(&report);
    sign_offs.retain(|one| one.report.digest == digest);
    if sign_offs.is_empty() {
        return Ok(report);
    }
    let title = title.to_owned();
    let append = move || signed_copy::append(&report, &title, &Vec::from_iter(sign_offs.iter().map(line)));
    let copy = spawn_blocking(append).await?.map_err(|error| ExportError::Damaged(error.to_string()))?;
    members.add(layout::SIGNED_COPY, format!("{}\n", Digest::of(&copy))).await?;
    Ok(copy)
}

fn line(sign_off: &SignOff) -> Line<'_> {
    let signature = &sign_off.signature;
    Line {
        name: &signature.name,
        meaning: sign_off.meaning.name(),
        at: signature.at,
        comment: &signature.reason,
        entry: sign_off.id,
    }
}
