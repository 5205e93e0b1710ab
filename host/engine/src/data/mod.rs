//! The data that an inquiry reads, opened for one attempt: a file of this host or of the submission, pushed rows, the rows of an
//! API, a database or a message broker, or generated data.

mod api;
mod described;
mod digest;
mod kept;
mod mysql;
mod postgres;
mod rows;
mod stream;

use std::fs::File;
use std::os::fd::AsFd;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_folder::Folder;
use inquisitor_journal::policy::Origin;
use inquisitor_journal::{Failure, Inquiry};
use inquisitor_manifest::spec::Substrate;
use inquisitor_manifest::{ParameterProblem, secret};
use inquisitor_runtime::client::{self, Encryption};
use inquisitor_runtime::request::Trust;
use inquisitor_runtime::shares::{Share, Shares};
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::Source;
use inquisitor_substrate::database::Query;
use inquisitor_substrate::table::{Format, unfinished};

use crate::Engine;
use crate::blocking::StopsWork;
use crate::confine::substrate_file;
use crate::secrets::{Resolver, strike_failure};
use crate::seed::seed;

pub use self::kept::of_tenant;
pub(crate) use self::stream::{Listeners, keeps_listening};

/// Most tables that are fetched or read at once, and how many each tenant may always have. Each may take 1 GiB of the disk for its rows,
/// so a host with little room has fewer places.
const PLACES: usize = 64;
const LEAST: usize = 4;
const ROOM_OF_PLACE: u64 = 1 << 30;
/// The longest wait for a connection, and for an answer of a server before there are rows.
const PATIENCE: Duration = Duration::from_secs(10);

/// A file that was written so long ago, in nanoseconds, grows no more.
const GROWS: i64 = 24 * 3600 * 1_000_000_000;

/// How the failure of a round begins if its rows came, and the host could not read one of them.
pub(crate) const UNREADABLE_ROW: &str = "substrate: a row cannot be read: ";

/// Open data. Dropping this stops whatever still reads them.
pub(crate) struct OpenData {
    pub(crate) source: Arc<dyn Source>,
    /// When the data were written, if they are a file that somebody gave.
    pub(crate) written: Option<i64>,
    /// Size of the files that the rows are read from; 0 for generated data. The limits of a call grow with it.
    pub(crate) bytes: u64,
    /// Each file of the source, with its path as the manifest has it.
    files: Vec<(String, Arc<dyn Source>)>,
    /// For each of `files`, the version that gets a digest.
    originals: Vec<Option<digest::Original>>,
    _places: [Option<Share>; 2],
    _stops: Vec<StopsWork>,
}

/// Rows that another server answered with.
pub(crate) struct Fetched {
    rows: File,
    /// Secrets in the request, which the rows may repeat.
    secrets: Vec<String>,
    /// Held until nobody reads the rows any more: they take room on the disk.
    place: Share,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wanted {
    /// The rows for this round.
    Rows(u32),
    /// Only a check that the data can be had. It does not wait for a broker's messages.
    Access,
}

/// Places for fetching answers, and the answers that are kept for the next round.
pub(crate) struct Answers {
    places: Shares,
    versions: api::Versions,
}

impl Default for Answers {
    fn default() -> Self {
        // The folder may not be made yet.
        let disk = tempfile::env::temp_dir().ancestors().find_map(|folder| Folder::open(folder).ok());
        let room = disk.map_or(u64::MAX, |disk| disk.room_for_large_data());
        let places = usize::try_from(room / ROOM_OF_PLACE).unwrap_or(PLACES).clamp(2 * LEAST, PLACES);
        Self { places: Shares::with_least(places, LEAST), versions: api::Versions::default() }
    }
}

impl Answers {
    /// Forget the answers that are kept for an inquiry.
    pub(crate) fn forget(&self, inquiry: &str) {
        self.versions.forget(inquiry);
    }
}

impl Engine {
    /// Fetch the rows for a step of the inquiry from another server, within `patience`. `None` if its data are on this host.
    /// `deaths` counts the other hosts that died of the step.
    pub(crate) async fn fetch(
        &self,
        inquiry: &Inquiry,
        source: Option<&Substrate>,
        (step, deaths): (&str, u32),
        wanted: Wanted,
        patience: Duration,
    ) -> Result<Option<Fetched>, Failure> {
        let Some(
            substrate @ (Substrate::Api { url, parameters }
            | Substrate::Database { url, parameters }
            | Substrate::Stream { url, parameters }),
        ) = source
        else {
            return Ok(None);
        };
        let place = self.fetched.places.wait(Some(&inquiry.bounds.tenant), 1).await;
        let running =
            self.deaths.begin(&inquiry.bounds.tenant, &[&inquiry.id, step, "substrate"], deaths).await;
        let _running = running.map_err(|times| Failure::HostDied { times })?;
        let authority = substrate.authority().unwrap_or_default();
        let mut secrets = self.resolver(inquiry);
        let asked = async {
            let parameters = secrets.parameters(parameters).map_err(invalid)?;
            match substrate {
                Substrate::Database { .. } => {
                    let query = Query::new(&parameters)
                        .map_err(|problems| invalid(ParameterProblem::list(&problems)))?;
                    if url.starts_with("postgres") {
                        self.query_postgres(inquiry, url, authority, &query, patience).await
                    } else {
                        self.query_mysql(inquiry, url, authority, query, patience).await
                    }
                }
                Substrate::Stream { .. } => {
                    self.listen((inquiry, step), (url, authority), &parameters, wanted, patience).await
                }
                _ => self.answers(inquiry, url, authority, &parameters, &mut secrets).await,
            }
        };
        let rows = tokio::time::timeout(patience, asked).await.unwrap_or_else(|_| {
            Err(unavailable(format!("{url} did not give all its rows within {} s", patience.as_secs())))
        });
        match rows {
            Ok(rows) => Ok(Some(Fetched { rows, secrets: secrets.into_used(), place })),
            Err(mut failure) => {
                strike_failure(&mut failure, &secrets.used());
                Err(failure)
            }
        }
    }

    /// A place for reading a file whose rows are written to the disk first, as of a database. `None` if the source has no such file.
    pub(crate) async fn place_for_table(
        &self,
        inquiry: &Inquiry,
        source: Option<&Substrate>,
    ) -> Option<Share> {
        parts(source?).find(|part| matches!(inquisitor_substrate::table(part), Ok(Some(_))))?;
        Some(self.fetched.places.wait(Some(&inquiry.bounds.tenant), 1).await)
    }

    /// A connection to a server that an inquiry reads from. `certificates` and `identity` are as in [`Trust::new`].
    async fn dial(
        &self,
        inquiry: &Inquiry,
        authority: &str,
        (certificates, identity): (Option<&str>, Option<&str>),
        encryption: Encryption,
    ) -> Result<Box<dyn client::Stream>, Failure> {
        let mut grants = self.grants_of_host(inquiry, authority.to_owned(), Vec::new()).map_err(invalid)?;
        if certificates.or(identity).is_some() {
            let trust = Trust::new(authority.to_owned(), certificates.unwrap_or_default(), identity);
            grants.trust = vec![trust.map_err(invalid)?];
        }
        client::connect(grants, authority, encryption, PATIENCE).await
    }

    /// Open a source. The resolver notes the secrets that its paths and parameters refer to. `step` is the name of the step
    /// that reads the data; empty for the preflight check.
    pub(crate) async fn open_data(
        &self,
        inquiry: &Inquiry,
        source: &Substrate,
        (step, round): (&str, u32),
        secrets: &mut Resolver<'_>,
        fetched: Option<Fetched>,
    ) -> Result<OpenData, Failure> {
        let (mut rows, mut place, mut room) = (None, None, None);
        if let Some(fetched) = fetched {
            secrets.add(fetched.secrets);
            (rows, place) = (Some(fetched.rows), Some(fetched.place));
        } else if let Substrate::Files { files, .. } = source {
            // All of them stay open until the step ends.
            let descriptors =
                self.runtime.files().take(Some(&inquiry.bounds.tenant), files.len(), "open files");
            place = Some(descriptors.map_err(unavailable)?);
        }
        let (mut sources, mut stops, mut written, mut bytes) = (Vec::new(), Vec::new(), None, 0_u64);
        let mut originals = Vec::new();
        for part in parts(source) {
            let part = with_secrets(part, secrets)?;
            originals.push(self.original(inquiry, &part));
            let kept = match rows.take() {
                None => self.kept(&part, inquiry, step).await?,
                fetched => fetched,
            };
            let opened = self.open(inquiry, part, kept, round, &mut room).await;
            let (source, stop, modified, size) = opened.map_err(|mut failure| {
                strike_failure(&mut failure, &secrets.used());
                failure
            })?;
            sources.push(source);
            stops.push(stop);
            written = written.max(modified);
            bytes = bytes.saturating_add(size);
        }
        let paths = source.files().into_iter().map(|file| file.path);
        let mut files: Vec<_> = paths.zip(sources.iter().cloned()).collect();
        let whole = match sources.as_slice() {
            [only] => only.clone(),
            _ => inquisitor_substrate::concatenate(files.clone()).map_err(not_open)?,
        };
        // The description of a file may repeat its parameters.
        if !secret::names_in(source.parameters()).is_empty() {
            files.clear();
        }
        Ok(OpenData {
            source: whole,
            written,
            bytes,
            files,
            originals,
            _places: [place, room],
            _stops: stops,
        })
    }

    /// The data, what ends reading them, when they were written, and their size. `kept` is the file with the data, if the host already has it.
    /// `room` gets a place if only the content shows that the file is a table, so that [`Self::place_for_table`] gave none.
    async fn open(
        &self,
        inquiry: &Inquiry,
        substrate: Substrate,
        kept: Option<File>,
        round: u32,
        room: &mut Option<Share>,
    ) -> Result<(Arc<dyn Source>, StopsWork, Option<i64>, u64), Failure> {
        let table = inquisitor_substrate::table(&substrate).map_err(not_open)?;
        let mut file = match (&substrate, kept) {
            (_, Some(kept)) => Some(kept),
            (Substrate::File { path, .. }, None) => {
                Some(self.find(inquiry, path, table.as_ref().map(|table| table.format))?)
            }
            _ => None,
        };
        let written = match (&substrate, &file) {
            (Substrate::File { .. }, Some(file)) => modified(file),
            (Substrate::Brought { .. }, _) => Some(inquiry.submitted),
            _ => None,
        };
        let has_place = table.is_some() || room.is_some();
        let table = match &file {
            Some(file) => inquisitor_substrate::table_in(&substrate, file).map_err(not_open)?,
            None => table,
        };
        let format = table.as_ref().map(|table| table.format);
        if let Some(table) = table
            && let Some(content) = file
        {
            if !has_place {
                *room = Some(self.fetched.places.wait(Some(&inquiry.bounds.tenant), 1).await);
            }
            let memory = inquisitor_formats::memory_mib(&content, table.format).map_err(unreadable)?;
            let _memory = self.runtime.memory().wait(Some(&inquiry.bounds.tenant), memory).await;
            let rows = inquisitor_formats::read(content, &table, self.limits(inquiry).wall).await;
            file = Some(rows.map_err(unreadable)?);
        }
        let bytes = file.as_ref().map_or(0, unpacked_size);
        let is_growing = inquiry.plan.is_continuous()
            && matches!(substrate, Substrate::File { .. })
            && written.is_some_and(|written| self.clock.now().saturating_sub(written) < GROWS);
        let seed = seed(&inquiry.plan.manifest_digest, "", "substrate", round);
        let stops = StopsWork::default();
        let stop = stops.flag();
        // Blocking: it reads the beginning of the file to learn its columns.
        let source = self.spawn_blocking(move || match file {
            Some(file) => inquisitor_substrate::read_rows(file, &substrate, format, is_growing, stop),
            None => inquisitor_substrate::open(&substrate, None, seed),
        });
        let source = source
            .await
            .map_err(|error| Failure::Host { message: format!("opening the substrate: {error}") })?;
        let not_open = |error| match &error {
            OpenError::Malformed { message, .. }
                if inquiry.plan.is_continuous() && message.starts_with("line ") =>
            {
                Failure::Failed { message: format!("{UNREADABLE_ROW}{error}") }
            }
            _ => not_open(error),
        };
        Ok((source.map_err(not_open)?, stops, written, bytes))
    }

    /// Open the file that the manifest names. Unless the inquiry is the user's own, the file must lie in the inquiry's folder,
    /// and the tenant must be allowed to read it.
    fn find(&self, inquiry: &Inquiry, path: &str, format: Option<Format>) -> Result<File, Failure> {
        let base = inquiry.base_dir.as_ref().map(Path::new);
        let base = self.substrate_folder(&inquiry.origin, base);
        let open = |path: &str, allowed| match inquiry.origin {
            Origin::Local => inquisitor_substrate::find(path, base).map(|(file, _)| file).map_err(not_open),
            _ => substrate_file(path, base, allowed).map_err(|refusal| refusal.into_failure("substrate")),
        };
        let file = open(path, inquiry.bounds.substrate_files.as_ref())?;
        // Looked for without the tenant's restrictions: whether there is a log is no secret.
        if format == Some(Format::Sqlite)
            && let Some(why) = unfinished(path, |log| open(log, None).ok())
        {
            return Err(unavailable(why));
        }
        Ok(file)
    }
}

/// What is opened for a source: each file of a list, or else the source itself.
fn parts(source: &Substrate) -> Box<dyn Iterator<Item = Substrate> + Send + '_> {
    match source {
        Substrate::Files { files, parameters } => {
            Box::new(files.iter().map(|file| file.clone().source(parameters.clone())))
        }
        other => Box::new(std::iter::once(other.clone())),
    }
}

/// The source with the secrets that its path and parameters refer to.
fn with_secrets(mut source: Substrate, secrets: &mut Resolver<'_>) -> Result<Substrate, Failure> {
    if let Substrate::File { path, .. } = &mut source {
        *path = secrets.text(path).map_err(|message| Failure::InvalidParameters {
            pointer: "/substrate/source/path".to_owned(),
            message,
        })?;
    }
    match &mut source {
        // `fetch` resolves these parameters itself.
        Substrate::Api { .. } | Substrate::Database { .. } | Substrate::Stream { .. } => {}
        Substrate::File { parameters, .. }
        | Substrate::Files { parameters, .. }
        | Substrate::Brought { parameters, .. }
        | Substrate::Push { parameters }
        | Substrate::Synthetic { parameters, .. } => {
            *parameters = secrets.parameters(parameters).map_err(invalid)?;
        }
    }
    Ok(source)
}

/// Bytes of a file; for a compressed one, a generous guess.
fn unpacked_size(file: &File) -> u64 {
    /// gzip shrinks a table of readings to between a third and a twentieth.
    const GZIP_RATIO: u64 = 32;
    let mut magic = [0; 2];
    let is_gzip = file.read_exact_at(&mut magic, 0).is_ok() && magic == [0x1f, 0x8b];
    let size = file.metadata().map_or(0, |metadata| metadata.len());
    size.saturating_mul(if is_gzip { GZIP_RATIO } else { 1 })
}

/// When a file was written, in nanoseconds since the Unix epoch.
fn modified(file: &File) -> Option<i64> {
    let since = file.metadata().ok()?.modified().ok()?.duration_since(std::time::UNIX_EPOCH).ok()?;
    i64::try_from(since.as_nanos()).ok()
}

/// Refuse to write more to a file while its disk is almost full.
fn check_room(file: impl AsFd) -> Result<(), Failure> {
    match inquisitor_folder::has_room_for_large_data(file) {
        Ok(false) => Err(unavailable("the disk of this host is almost full")),
        // Not every system tells.
        _ => Ok(()),
    }
}

fn unreadable(error: inquisitor_formats::Error) -> Failure {
    match error {
        inquisitor_formats::Error::Malformed(message) => failed(message),
        inquisitor_formats::Error::Unavailable(message) => unavailable(message),
    }
}

fn invalid(message: String) -> Failure {
    Failure::InvalidParameters { pointer: "/substrate/source/parameters".to_owned(), message }
}

#[allow(clippy::needless_pass_by_value, reason = "errors are mapped with it")]
fn not_open(error: OpenError) -> Failure {
    unavailable(error)
}

fn failed(message: impl std::fmt::Display) -> Failure {
    Failure::Failed { message: format!("substrate: {message}") }
}

fn unavailable(error: impl std::fmt::Display) -> Failure {
    Failure::Unavailable { message: format!("substrate: {error}"), retry_after: None }
}
