//! Reads files on the host, and files that came with a submission. Several files are read one after another
//! as one table.

mod last_line;
mod shared;

use std::collections::{BTreeSet, HashSet};
use std::fs::File;
use std::path::Path;

use async_trait::async_trait;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{NamedFile, Parameters, Substrate};
use inquisitor_manifest::{ParameterProblem, secret};
use inquisitor_substrate::description::Zone;
use inquisitor_substrate::file::Origin;
use inquisitor_substrate::file::declare_nested_times;
use inquisitor_substrate::table::Table;
use inquisitor_values::{InquiryId, Timestamp};
use parking_lot::Mutex;

use self::last_line::origin_in_watch;
use self::shared::SharedFiles;
use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::{Context, Leaving};
use crate::data::{Data, DataFile, Original};
use crate::failure::{ReadError, failed, invalid_at, unavailable};
use crate::shared::parse::{Input, one_table, parse, table_problems};
use crate::shared::spool::spool_parts;

#[derive(Default)]
struct Files {
    /// The inquiries whose next round is their last.
    ending: Mutex<HashSet<InquiryId>>,
    shared: SharedFiles,
}

inventory::submit!(Registration::of::<Files>());

#[async_trait]
impl Connector for Files {
    fn kind() -> Kind {
        Kind::File
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        // The check depends only on a path's extension, so one file for each extension is enough.
        let mut seen = BTreeSet::new();
        let files = source.files();
        let mut kinds = files.iter().filter(|file| seen.insert(Path::new(&file.path).extension()));
        kinds.try_for_each(|file| {
            inquisitor_substrate::check(&file.path, source.parameters(), Origin::Finished)
        })
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError> {
        let source = context.request.source;
        let named = source.files();
        let mut shares = Vec::new();
        if let Substrate::Files { .. } = source {
            // All files stay open until the step ends, so reserve a descriptor for each.
            let descriptors =
                context.host.descriptors.take(Some(context.tenant()), named.len(), "open files");
            shares.push(descriptors.map_err(unavailable)?);
        }
        let mut files = Vec::new();
        let mut stops = Vec::new();
        let mut written = None;
        let mut bytes = 0_u64;
        let parameters = context.parameters()?;
        let host = context.host;
        let inquiry = context.request.inquiry;
        let is_last_round = self.ending.lock().contains(&inquiry.id);
        for file in named {
            let mut parameters = parameters.clone();
            declare_nested_times(&file.path, &mut parameters, inquiry.plan.nested_times_in(source));
            let shared = self.shared.find(&context.request, &file.path, &parameters);
            let is_current = |file: &DataFile| {
                file.blob.is_some() || file.original.as_ref().is_some_and(|one| one.is_current(host, inquiry))
            };
            let open = read_one(context, file, parameters, is_last_round);
            let data = match shared {
                Some(shared) => shared.read(is_current, open).await?,
                None => open.await?,
            };
            files.extend(data.files);
            stops.extend(data.stops);
            written = written.max(data.written);
            bytes = bytes.saturating_add(data.bytes);
        }
        let parts = files.iter().map(|file| (file.path.clone(), file.rows.clone()));
        let rows = one_table(parts.collect()).map_err(unavailable)?;
        // Record no file descriptions if the parameters contain secrets, because a description may repeat the
        // parameters.
        if !secret::names_in(source.parameters()).is_empty() {
            files.clear();
        }
        Ok(Output::Parsed(Data { written, bytes, files, _descriptors: shares, stops, ..Data::new(rows) }))
    }

    fn needs_disk(&self, source: &Substrate) -> bool {
        source.files().iter().any(|file| matches!(Table::of(&file.path, source.parameters()), Ok(Some(_))))
    }

    fn leave(&self, inquiry: &InquiryId, leaving: Leaving) {
        if leaving == Leaving::ForGood {
            self.ending.lock().insert(inquiry.clone());
        }
    }

    fn forget(&self, inquiry: &InquiryId) {
        self.ending.lock().remove(inquiry);
        self.shared.forget(inquiry);
    }
}

async fn read_one(
    context: &mut Context<'_>,
    NamedFile { path, sent }: NamedFile,
    parameters: Parameters,
    is_last_round: bool,
) -> Result<Data, ReadError> {
    let host = context.host;
    let inquiry = context.request.inquiry;
    let name = match sent {
        Some(_) => path.clone(),
        None => context.secrets.text(&path).map_err(|error| invalid_at("path", error))?,
    };
    let format = Table::of(&name, &parameters).map_err(table_problems)?.map(|table| table.format);
    let blob = sent.as_ref().map(|sent| sent.blob.clone());
    let (file, written, original, origin) = match sent {
        Some(sent) => {
            let blob = host.store.blob(&sent.blob).await.map_err(unavailable)?;
            let file = spool_parts(&host.threads, vec![blob], context.tenant().len() + 1).await?;
            (file, Some(inquiry.submitted), None, Origin::Finished)
        }
        None => {
            let file = host.open_file(inquiry, &name, format)?;
            let written = modified(&file);
            let original = Original::of(inquiry, &name, &file);
            let origin = match written {
                Some(written) if inquiry.plan.is_continuous() => {
                    origin_in_watch(&file, Timestamp::now().since(written), is_last_round)
                }
                _ => Origin::Finished,
            };
            (file, written, original, origin)
        }
    };
    let table = Table::of_content(&name, &parameters, &file).map_err(table_problems)?;
    let data = parse(context, Input { file, name, parameters, origin, table }).await?;
    if let Some(requirement) = requirement_with_offset(&inquiry.plan, context.request.source)
        && data.rows.description().is_some_and(|description| description.zone == Zone::AsWritten)
    {
        return Err(failed(format!(
            "{path}: the period of the requirement `{requirement}` has an offset, and nothing says in which zone the times \
             of the file are; add `time_zone` to the parameters of the source, or write `from` and `until` as the \
             file's clock shows them, with `Z` in place of the offset"
        ))
        .into());
    }
    let files = vec![DataFile { path, rows: data.rows.clone(), blob, original }];
    Ok(Data { written, files, ..data })
}

/// Returns the id of a requirement that judges readings of `source`, and whose period was written with an offset. Times
/// without a zone count as UTC, so that period would select other hours of the file than its author has meant.
fn requirement_with_offset<'a>(plan: &'a Plan, source: &Substrate) -> Option<&'a str> {
    for requirement in plan.requirements.iter().filter(|requirement| requirement.has_offset) {
        let is_derived = plan.derived.iter().any(|derived| derived.quantity == requirement.quantity);
        for (id, instrument) in &plan.instruments {
            let is_judged = if requirement.instruments.is_empty() {
                is_derived || instrument.measures_anything() || instrument.declares(&requirement.quantity)
            } else {
                requirement.instruments.iter().any(|listed| listed == id.as_str())
            };
            if is_judged && plan.source_of(instrument) == Some(source) {
                return Some(&requirement.id);
            }
        }
    }
    None
}

/// Returns the time at which a file was last modified.
fn modified(file: &File) -> Option<Timestamp> {
    let since = file.metadata().ok()?.modified().ok()?.duration_since(std::time::UNIX_EPOCH).ok()?;
    i64::try_from(since.as_nanos()).ok().map(Timestamp::from_nanos)
}
