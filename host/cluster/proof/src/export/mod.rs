//! Collects the members of a bundle from the journal. The export reads only the rows and ledger entries of
//! one inquiry and its lineage, so a bundle never contains another tenant's data.

mod error;
mod ledger;
mod members;
mod range;
mod shared_files;
mod signed;

use std::collections::BTreeSet;
use std::io::{BufWriter, Seek as _, Write};

use futures::future::BoxFuture;
use inquisitor_codec::decompress;
use inquisitor_conductor::{Conductor, Summary};
use inquisitor_engine::redraw::{Edit, PeriodBasis, SeriesBasis, judged_readings};
use inquisitor_executor::catalogue::View;
use inquisitor_journal::lineage::Period;
use inquisitor_journal::recording::{MAX_KEPT_FILE_BYTES, Recording};
use inquisitor_journal::sites::Seals;
use inquisitor_journal::{AttemptStore as _, BASIS, InlineReports, LineageStore as _, StepRecord};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_manifest::written_secrets::{Replaced, WrittenSecrets};
use inquisitor_manifest::{Catalogue, parse_bytes};
use inquisitor_report::appendix;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_sources::{reads_database, without_tenant};
use inquisitor_values::json::Json as _;
use inquisitor_values::{Digest, InquiryId, TimeSpan, Timestamp};

pub use self::error::ExportError;
use self::error::Result;
use self::ledger::{Found, Ledger};
use self::members::Members;
pub use self::range::RangeFinding;
pub use self::shared_files::CHECK_TAG;
use self::shared_files::shared_files;
pub use self::signed::export_signed;
use crate::archive::ArchiveError;
use crate::entries::time;
use crate::layout::{self, Attempt};
use crate::timestamp::Authority;

/// Why a record in a bundle has no tape.
const BEHIND_LOGIN: &str =
    "the device's answers came from behind a login, and only an export with --whole-answers has those";

/// The options of an export: which bundle to write, and what its reader may see.
#[derive(Clone, Copy)]
pub struct Wanted<'a> {
    /// Id of the inquiry.
    pub id: &'a InquiryId,
    /// If set, export this closed period of the inquiry, or this range.
    pub period: Option<&'a Period>,
    /// The finding, if `period` is a range.
    pub range: Option<&'a RangeFinding>,
    /// Whether to output the inquiry's first PDF report with its signatures and with the bundle attached, instead of
    /// a plain tar file.
    pub as_pdf: bool,
    /// Whether the bundle may include complete files from the host. Such a file may contain more data than
    /// the inquiry read.
    pub with_host_files: bool,
    /// Whether the bundle includes the whole answers of devices that need a login, and the files with rows that no
    /// instrument selected. Without them, those steps cannot be replayed.
    pub with_whole_answers: bool,
    /// The plugins whose schemas tell which parameters of a stored manifest are secret.
    pub plugins: Option<&'a View>,
    /// The time-stamping authority that stamps the checkpoint, if any.
    pub authority: Option<&'a Authority<'a>>,
}

/// Writes the bundle of an inquiry that has concluded, or of one of its closed periods. Returns the paths of the input
/// files that it lacks because they also hold other sensors.
///
/// # Errors
/// If there is no such finding, the bundle would exceed its limits, or something cannot be read or written.
pub fn export<'a>(
    conductor: &'a Conductor,
    wanted: Wanted<'a>,
    output: Box<dyn Write + Send>,
) -> BoxFuture<'a, Result<BTreeSet<String>>> {
    Box::pin(async move {
        let mut withheld = BTreeSet::new();
        if !wanted.with_whole_answers {
            withheld =
                shared_files(conductor, wanted.period.map_or(wanted.id, |period| &period.inquiry)).await?;
        }
        if wanted.as_pdf {
            in_pdf(output, |file| tar(conductor, wanted, &withheld, file)).await?;
        } else {
            tar(conductor, wanted, &withheld, output).await?;
        }
        Ok(withheld)
    })
}

/// Lets `write` write a tar file, and attaches that file to the PDF that `write` returns.
async fn in_pdf<F: Future<Output = Result<Option<Vec<u8>>>>>(
    output: Box<dyn Write + Send>,
    write: impl FnOnce(Box<dyn Write + Send>) -> F,
) -> Result<()> {
    let mut file = tempfile::tempfile().map_err(ArchiveError::Io)?;
    let report = write(Box::new(BufWriter::new(file.try_clone()?))).await?.ok_or(ExportError::NoPdf)?;
    let attach = move || file.rewind().and_then(|()| appendix::attach(&report, file, output));
    Ok(spawn_blocking(attach).await?.map_err(ArchiveError::Io)?)
}

/// Writes the bundle as a tar file. Returns the first PDF report, if there is one.
async fn tar(
    conductor: &Conductor,
    wanted: Wanted<'_>,
    withheld: &BTreeSet<String>,
    output: Box<dyn Write + Send>,
) -> Result<Option<Vec<u8>>> {
    let Wanted { id, period, range, with_host_files, with_whole_answers, plugins, authority, as_pdf } =
        wanted;
    // The signatures are read first, so that the checkpoint covers their entries.
    let mut sign_offs = conductor.sign_offs(id).await?;
    let ledger = Ledger::new(conductor)?;
    let finding = match (range, period) {
        (Some(range), _) => Origin::Range(range),
        (None, Some(period)) => Origin::Entry(Box::new(ledger.closing(period).await?)),
        (None, None) => Origin::Entry(Box::new(ledger.conclusion(id).await?)),
    };
    let closed = match &finding {
        Origin::Entry(closing) => time(&closing.entry),
        Origin::Range(range) => range.period.until,
    };
    let id = period.map_or(id, |period| &period.inquiry);
    let mut export = Export {
        conductor,
        id,
        with_host_files,
        with_whole_answers,
        plugins,
        members: Members::new(output, closed),
        pdf: None,
        searched: BTreeSet::new(),
        withheld,
    };

    ledger.begin(&mut export.members, authority).await?;
    let mut inquiries = BTreeSet::from([id.to_owned()]);
    let (edits, closing) = match finding {
        Origin::Entry(closing) => {
            inquiries.insert(InquiryId::new(&closing.entry.inquiry));
            (export.finding(&closing, period).await?, Some(*closing))
        }
        Origin::Range(range) => {
            export.pdf.clone_from(&range.pdf);
            (range.add_to(&mut export.members).await?, None)
        }
    };
    for Edit { predecessor, .. } in edits {
        inquiries.insert(predecessor.clone());
        ledger.add_steps(&mut export.members, &predecessor, BTreeSet::new()).await?;
        // Skip a plan that retention has removed. The verifier then reports the missing plan.
        export.plan(&predecessor, layout::earlier_plan(&predecessor)).await?;
    }
    let plan = export.question().await?;
    let attempts = export.steps(&plan, period.map(|_| closed)).await?;
    export.sent_files(&plan).await?;
    if let Some(period) = period {
        export.seals(period).await?;
        for id in inquiries {
            ledger.add_commitments(&mut export.members, &id, period, closing.as_ref()).await?;
        }
    }
    sign_offs.retain(|one| {
        closing.iter().flat_map(Found::artifacts).any(|report| report.digest == one.report.digest)
    });
    ledger.add_sign_offs(&mut export.members, &sign_offs).await?;
    if as_pdf && let Some(pdf) = export.pdf.take() {
        export.pdf = Some(signed::copy(&mut export.members, pdf, &plan.name, sign_offs).await?);
    }
    if let Some(closing) = closing {
        ledger.add(&mut export.members, closing).await?;
    }
    ledger.add_steps(&mut export.members, id, attempts).await?;
    export.members.finish(&conductor.signer()).await.map(|()| export.pdf)
}

/// Where the finding of a bundle comes from.
enum Origin<'a> {
    /// It is stored, and this ledger entry has its digest.
    Entry(Box<Found>),
    Range(&'a RangeFinding),
}

struct Export<'a> {
    conductor: &'a Conductor,
    /// The inquiry whose plan was used to compute the finding.
    id: &'a InquiryId,
    with_host_files: bool,
    with_whole_answers: bool,
    plugins: Option<&'a View>,
    members: Members,
    pdf: Option<Vec<u8>>,
    /// The paths of the input files that are safe to include, because a step searched them for secrets and
    /// found none.
    searched: BTreeSet<String>,
    /// The paths of the input files that also hold other sensors.
    withheld: &'a BTreeSet<String>,
}

impl Export<'_> {
    /// Adds the finding and its artifacts. For a period, also adds the readings that the finding was computed
    /// from. Returns the manifest's edits during the period.
    async fn finding(&mut self, closing: &Found, period: Option<&Period>) -> Result<Vec<Edit>> {
        let mut edits = Vec::new();
        let (json, inline) = match period {
            None => (self.conductor.finding(self.id).await?.map(|stored| stored.json), InlineReports::new()),
            Some(period) => match self.conductor.period_finding(self.id, period.until).await? {
                Some(stored) => (Some(stored.json.into()), stored.inline),
                None => (None, InlineReports::new()),
            },
        };
        self.members.add(layout::FINDING, json.ok_or(ExportError::Removed)?).await?;
        let mut ends = Vec::from_iter(period.map(|period| period.until));
        for artifact in closing.artifacts() {
            let bytes = match inline.get(&artifact.digest) {
                Some(text) => text.clone().into_bytes(),
                None => self.conductor.artifact(self.id, &artifact.digest).await?,
            };
            if artifact.name == BASIS && period.is_some() {
                let basis = PeriodBasis::from_json(&bytes)?;
                ends.extend(basis.earlier.iter().map(|earlier| earlier.until));
                edits = basis.edits;
            }
            if artifact.name == BASIS
                && period.is_none()
                && let Ok(basis) = SeriesBasis::from_json(&bytes)
            {
                self.series(&basis).await?;
            }
            if self.pdf.is_none() && bytes.starts_with(b"%PDF") {
                self.pdf = Some(bytes.clone());
            }
            self.members.add(layout::artifact(&artifact.name), bytes).await?;
        }
        for until in ends {
            // Skip readings that retention has removed. The verifier then reports the missing readings.
            let Some(chunk) = self.conductor.period_readings(self.id, until).await? else { continue };
            let path = layout::readings(&chunk.digest());
            match chunk.inline() {
                Ok(bytes) => self.members.add(path, bytes.to_vec()).await?,
                Err(digest) => self.blob(path, digest).await?,
            }
        }
        Ok(edits)
    }

    /// Adds the readings that the final finding of a watch has judged, unless retention has removed some.
    async fn series(&mut self, basis: &SeriesBasis) -> Result<()> {
        let inquiry = self.conductor.definition(self.id).await?.ok_or(ExportError::Removed)?;
        let damaged = |error: &dyn std::error::Error| ExportError::Damaged(error.to_string());
        let readings =
            judged_readings(self.conductor, &inquiry, basis).await.map_err(|error| damaged(&error))?;
        if readings.readings() != basis.readings {
            return Ok(());
        }
        let bytes = spawn_blocking(move || readings.encode()).await?.map_err(|error| damaged(&error))?;
        self.members.add(layout::SERIES, bytes).await
    }

    /// Adds the seals of the sites that have read the watch in a period, if there are any.
    async fn seals(&mut self, period: &Period) -> Result<()> {
        let Summary { tenant, manifest_id, .. } =
            self.conductor.summary(self.id).await?.ok_or(ExportError::Removed)?;
        let mut all = Vec::new();
        let mut day = period.from.round_down(TimeSpan::DAY);
        while day < period.until {
            let saved = self.conductor.saved::<Seals>(&tenant, &Seals::name(&manifest_id, day))?;
            all.extend(saved.unwrap_or_default().0);
            day += TimeSpan::DAY;
        }
        if all.is_empty() {
            return Ok(());
        }
        self.members.add(layout::SEALS, serde_json::json!(all).to_string().into_bytes()).await
    }

    /// Adds the manifest, the plan and the plugins.
    async fn question(&mut self) -> Result<Plan> {
        let (plan, manifest) =
            self.plan(self.id, layout::PLAN.to_owned()).await?.ok_or(ExportError::Removed)?;
        if manifest.secrets.is_empty() {
            self.members.add(layout::MANIFEST, manifest.text).await?;
        } else {
            self.members.add_masked(layout::MANIFEST.to_owned(), manifest.text.into_bytes()).await?;
            // Nothing has searched the answers for these secrets.
            self.with_whole_answers = false;
        }
        for instrument in plan.instruments.values() {
            self.blob(layout::plugin(&instrument.digest), &instrument.digest).await?;
        }
        Ok(plan)
    }

    /// Adds the plan of an inquiry, unless it was removed. Returns it with its manifest. Both are masked if the manifest has
    /// secrets, as one can that was accepted before data format 13.
    async fn plan(&mut self, id: &InquiryId, path: String) -> Result<Option<(Plan, Replaced)>> {
        let Some(json) = self.conductor.stored_plan(id).await? else { return Ok(None) };
        let Some(inquiry) = self.conductor.definition(id).await? else { return Ok(None) };
        let text = self.conductor.blob(&inquiry.manifest).await?;
        let plugins = self.plugins.cloned();
        let mask = move || {
            let catalogue = plugins.as_ref().map(|plugins| plugins as &dyn Catalogue);
            WrittenSecrets::find(&parse_bytes(layout::MANIFEST, &text), catalogue).masked()
        };
        let manifest = spawn_blocking(mask).await?;
        let mut plan = Plan::from_json(&json)?;
        if manifest.secrets.is_empty() {
            self.members.add(path, json).await?;
        } else {
            plan = manifest.in_plan(&plan)?;
            self.members.add_masked(path, plan.to_json()?).await?;
        }
        Ok(Some((plan, manifest)))
    }

    /// Adds the files that came with the submission, unless they are databases, are withheld, or may hold a secret.
    async fn sent_files(&mut self, plan: &Plan) -> Result<()> {
        let has_no_secret = plan.secret_names().is_empty();
        let mut files = plan.sent_files();
        files.retain(|path, _| {
            !self.withheld.contains(path) && (has_no_secret || self.searched.contains(path))
        });
        for database in plan.sources().filter(|source| reads_database(source)).flat_map(Substrate::files) {
            files.remove(&database.path);
        }
        for (path, sent) in files {
            let blob = self.conductor.blob(&sent.blob).await?;
            self.members.add(layout::input(&sent.sha256, &path), without_tenant(blob)).await?;
        }
        Ok(())
    }

    /// Adds the stored step records to the bundle, with everything that they refer to. For a period, records
    /// of attempts that began after the time `closed` are left out.
    async fn steps(&mut self, plan: &Plan, closed: Option<Timestamp>) -> Result<BTreeSet<Attempt>> {
        let mut attempts = BTreeSet::new();
        for step in 0..plan.steps.len() {
            let instrument = plan.steps[step].action.instrument();
            let hides_answers =
                !self.with_whole_answers && instrument.is_some_and(|id| plan.is_behind_login(id));
            let mut after = (0, 0);
            while let page @ [.., last] =
                self.conductor.stored_records(self.id, step, after).await?.as_slice()
            {
                after = (last.round, last.attempt);
                for stored in page {
                    let mut record = StepRecord::from_json(&stored.json)?;
                    if closed.is_none_or(|closed| record.started < closed) {
                        let attempt = Attempt { step, round: stored.round, attempt: stored.attempt };
                        if hides_answers && matches!(record.recording, Some(Recording::Kept { .. })) {
                            record.recording =
                                Some(Recording::Missing { why: BEHIND_LOGIN.to_owned(), digest: None });
                            let mut masked: serde_json::Value = serde_json::from_slice(&stored.json)?;
                            masked["recording"] = serde_json::to_value(&record.recording)?;
                            self.members.add_masked(attempt.path(), masked.to_json()?).await?;
                        } else {
                            self.members.add(attempt.path(), stored.json.clone()).await?;
                        }
                        if let (Some(digest), Some(block)) = (record.result.blob(), &stored.block)
                            && !self.members.has(&layout::readings(digest))
                        {
                            self.members.add(layout::readings(digest), block.clone()).await?;
                        }
                        self.parts_of(&record, plan.source_of_step(&plan.steps[step])).await?;
                        attempts.insert(attempt);
                    }
                }
            }
        }
        Ok(attempts)
    }

    async fn parts_of(&mut self, record: &StepRecord, source: Option<&Substrate>) -> Result<()> {
        for (path, digest) in layout::blobs(record) {
            self.blob(path, &Digest::from_hex(digest)).await?;
        }
        let Some(Recording::Kept { files: Some(files), .. }) = &record.recording else { return Ok(()) };
        if source.is_some_and(reads_database) {
            return Ok(());
        }
        self.searched.extend(source.into_iter().flat_map(Substrate::files).map(|file| file.path));
        for file in files {
            let path = layout::input(&file.sha256, &file.path);
            if self.with_host_files && !self.withheld.contains(&file.path) && !self.members.has(&path) {
                let compressed = without_tenant(self.conductor.blob(&file.blob).await?);
                let content = spawn_blocking(move || decompress(&compressed, MAX_KEPT_FILE_BYTES));
                self.members.add(path, content.await??).await?;
            }
        }
        Ok(())
    }

    async fn blob(&mut self, path: String, digest: &Digest) -> Result<()> {
        if self.members.has(&path) {
            return Ok(());
        }
        self.members.add(path, self.conductor.blob(digest).await?).await
    }
}
