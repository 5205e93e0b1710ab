//! Writes the bundle of an inquiry or a period into a temporary file. So an error is known before the answer begins.

use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, Seek as _, Write};

use futures::future::BoxFuture;
use inquisitor_journal::policy::Bounds;
use inquisitor_net::Egress;
use inquisitor_proof::timestamp::{Authority, MAX_ANSWER, QUERY, TIMEOUT};
use inquisitor_proof::{ArchiveError, ExportError, Wanted};

use super::{inquiries, periods};
use crate::app::App;
use crate::gate::{Action, Principal};
use crate::problem::{Kind, Problem, Result};

/// MiB that an export reserves. It holds one member at a time.
const MEMORY: usize = 64;
/// Bytes that are written between two looks at the free space.
const BUFFER: usize = 1 << 20;

/// The file, from its beginning.
pub(crate) async fn export(
    app: &App,
    principal: &Principal,
    id: &str,
    period: Option<&str>,
    as_pdf: bool,
) -> Result<File> {
    inquiries::readable(app, principal, id).await?;
    let period = match period {
        None => None,
        Some(name) => {
            Some(periods::closed(app, id, name).await?.ok_or_else(|| periods::not_closed(id, name))?)
        }
    };
    let _memory = app.budgets.reading.wait(principal.sees(), MEMORY).await;
    let failed = |error| problem(ArchiveError::Io(error).into());
    let mut file = tempfile::tempfile().map_err(failed)?;
    let output = BufWriter::with_capacity(BUFFER, LeavingRoom(file.try_clone().map_err(failed)?));
    let stamper =
        app.config.timestamp_url.as_ref().map(|url| Stamper(&app.execution.executor.host().egress, url));
    let wanted = Wanted {
        id,
        period: period.as_ref(),
        as_pdf,
        // Such a key could read all of the file through an inquiry of its own.
        with_host_files: principal.may(Action::InquirySubmit),
        authority: stamper.as_ref().map(|stamper| stamper as &dyn Authority),
    };
    inquisitor_proof::export(&app.conductor, wanted, Box::new(output)).await.map_err(problem)?;
    file.rewind().map_err(failed)?;
    Ok(file)
}

fn problem(error: ExportError) -> Problem {
    match error {
        ExportError::NoFinding
        | ExportError::NoPdf
        | ExportError::NoStamp(_)
        | ExportError::Archive(ArchiveError::TooLarge(_)) => Problem::conflict(error.to_string()),
        ExportError::Removed => Problem::not_found(error.to_string()),
        ExportError::Archive(ArchiveError::Io(error)) if error.kind() == ErrorKind::StorageFull => {
            Problem::new(
                Kind::Unavailable,
                "the disk of this member is almost full; ask another member, or enlarge it",
            )
        }
        ExportError::Journal(error) => error.into(),
        ExportError::Conductor(error) => error.into(),
        ExportError::Archive(_) | ExportError::Damaged(_) => Problem::internal(&error),
    }
}

/// Reaches the operator's time-stamping authority under the host's address rules.
struct Stamper<'a>(&'a Egress, &'a url::Url);

impl Authority for Stamper<'_> {
    fn ask(&self, query: Vec<u8>) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let Self(egress, url) = self;
        let server = format!(
            "{}:{}",
            url.host_str().unwrap_or_default(),
            url.port_or_known_default().unwrap_or_default()
        );
        Box::pin(async move {
            let request = http::Request::post(url.as_str())
                .header("content-type", QUERY)
                .body(query.into())
                .map_err(|error| error.to_string())?;
            let mut answer = egress
                .send(egress.grants_within(&Bounds::of_host(), server), request, TIMEOUT)
                .await
                .map_err(|error| error.to_string())?;
            match answer.head.status() {
                status if status.is_success() => Ok(answer.beginning(MAX_ANSWER).await),
                status => Err(format!("it answered {status}")),
            }
        })
    }
}

/// A file that leaves the last part of its disk to the log and the state.
struct LeavingRoom(File);

impl Write for LeavingRoom {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match inquisitor_folder::has_room_for_large_data(&self.0) {
            Ok(false) => Err(ErrorKind::StorageFull.into()),
            // Not every system tells.
            _ => self.0.write(&bytes[..bytes.len().min(BUFFER)]),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
