//! Writes the bundle of an inquiry, a period or a range to a temporary file, so that any error is known before the
//! response begins.

use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, Seek as _, Write};

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_journal::sign_off::{SignOff, SignedReport};
use inquisitor_net::Guarded;
use inquisitor_net::http::ProxyUse;
use inquisitor_policy::Bounds;
use inquisitor_proof::timestamp::Authority;
use inquisitor_proof::{ArchiveError, ExportError, RangeFinding, Wanted};
use inquisitor_values::{InquiryId, Timestamp};

use super::{inquiries, periods, range};
use crate::state::{App, off_thread};

/// The memory in MiB that an export reserves. An export holds only one file of the archive in memory at a
/// time.
const MEMORY: usize = 64;
/// The number of bytes that are written between two checks of the free disk space.
const BUFFER: usize = 1 << 20;

/// Exports the bundle, and returns the file positioned at its start.
pub async fn export(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    period: Option<&str>,
    as_pdf: bool,
    with_whole_answers: bool,
) -> Result<File> {
    let tenant = inquiries::readable(app, principal, id).await?.tenant;
    if with_whole_answers {
        require_whole_answers(app, principal).await?;
    }
    let mut of_range = None;
    let period = match period {
        None => None,
        Some(name) if range::is_range(name) => {
            let (revisions, range) = range::find(app, id, name).await?;
            let drawn = app.execution.engine.provable_range(revisions, range).await?;
            let finding = off_thread(move || RangeFinding::new(drawn, Timestamp::now())).await?;
            Some(of_range.insert(finding.map_err(export_error)?).period.clone())
        }
        Some(name) => {
            Some(periods::closed(app, id, name).await?.ok_or_else(|| periods::not_closed(id, name))?)
        }
    };
    // Include data files from the host only if the key may submit inquiries. Such a key could read those
    // files in full anyway, by submitting its own inquiry.
    let with_host_files = principal.may(Action::InquirySubmit);
    let plugins = app.plugins.catalogue.visible_to(&tenant);
    let wanted = Wanted {
        id,
        period: period.as_ref(),
        range: of_range.as_ref(),
        as_pdf,
        with_host_files,
        with_whole_answers,
        plugins: Some(&plugins),
        authority: None,
    };
    write(app, principal, Content::Finding(wanted)).await
}

/// Fails unless the principal may see whole answers from behind a login. A key that may submit could read them with an
/// inquiry of its own.
pub(super) async fn require_whole_answers(app: &App, principal: &Principal) -> Result<()> {
    app.gate.require(principal, Action::InquirySubmit).await
}

/// Exports the report that has the signature `signature`, with the proof of all its signatures.
pub async fn export_signed(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    signature: u64,
) -> Result<(SignedReport, File)> {
    let title = inquiries::readable(app, principal, id).await?.name;
    let mut sign_offs = app.conductor.sign_offs(id).await?;
    let signed = sign_offs.iter().find(|one| one.id == signature).map(|one| one.report.clone());
    let signed =
        signed.ok_or_else(|| AppError::not_found(format!("the inquiry has no signature {signature}")))?;
    sign_offs.retain(|one| one.report == signed);
    let report = super::sign_offs::bytes(app, principal, id, &signed).await?;
    Ok((signed, write(app, principal, Content::Signed { title, report, sign_offs }).await?))
}

/// What a bundle proves.
enum Content<'a> {
    Finding(Wanted<'a>),
    Signed { title: String, report: Vec<u8>, sign_offs: Vec<SignOff> },
}

async fn write(app: &App, principal: &Principal, content: Content<'_>) -> Result<File> {
    let _memory = app.budgets.reading.wait(principal.tenant.as_deref(), MEMORY).await;
    let failed = |error| export_error(ArchiveError::Io(error).into());
    let mut file = tempfile::tempfile().map_err(failed)?;
    let output = Box::new(BufWriter::with_capacity(BUFFER, LeavingRoom(file.try_clone().map_err(failed)?)));
    let transport = &Guarded(&app.execution.executor.host().egress, &Bounds::of_host(), ProxyUse::ByName);
    let authority = app.config.timestamp_url.clone().map(|url| Authority { url, transport });
    let authority = authority.as_ref();
    let exported = match content {
        Content::Finding(wanted) => {
            inquisitor_proof::export(&app.conductor, Wanted { authority, ..wanted }, output).await.map(drop)
        }
        Content::Signed { title, report, sign_offs } => {
            inquisitor_proof::export_signed(&app.conductor, &title, report, sign_offs, authority, output)
                .await
        }
    };
    exported.map_err(export_error)?;
    file.rewind().map_err(failed)?;
    Ok(file)
}

fn export_error(error: ExportError) -> AppError {
    match error {
        ExportError::NoFinding
        | ExportError::NoPdf
        | ExportError::NoStamp(_)
        | ExportError::Archive(ArchiveError::TooLarge(_)) => AppError::conflict(error.to_string()),
        ExportError::Removed => AppError::not_found(error.to_string()),
        ExportError::Archive(ArchiveError::Io(error)) if error.kind() == ErrorKind::StorageFull => {
            AppError::Unavailable {
                detail: "the disk of this member is almost full; ask another member, or enlarge it"
                    .to_owned(),
                retry_after_seconds: None,
            }
        }
        ExportError::Journal(error) => error.into(),
        ExportError::Conductor(error) => error.into(),
        ExportError::Archive(_) | ExportError::Damaged(_) => AppError::internal(&error),
    }
}

/// A file whose writes fail when the disk is almost full, so that the remaining space is left for the log and
/// the state.
struct LeavingRoom(File);

impl Write for LeavingRoom {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match inquisitor_folder::has_room_for_large_data(&self.0) {
            Ok(false) => Err(ErrorKind::StorageFull.into()),
            // Also write if the check fails, because not every system reports its free space.
            _ => self.0.write(&bytes[..bytes.len().min(BUFFER)]),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
