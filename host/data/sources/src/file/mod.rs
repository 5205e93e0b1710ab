//! Reads files on the host, and files that came with a submission. Several files are read one after another
//! as one table.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;

use async_trait::async_trait;
use inquisitor_manifest::spec::{NamedFile, Parameters, Substrate};
use inquisitor_manifest::{ParameterProblem, secret};
use inquisitor_substrate::file::Origin;
use inquisitor_substrate::file::declare_nested_times;
use inquisitor_substrate::table::Table;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::Context;
use crate::data::{Data, DataFile, Original};
use crate::failure::{ReadError, invalid_at, unavailable};
use crate::shared::parse::{Input, one_table, parse, table_problems};
use crate::shared::spool::spool_parts;

/// A continuous inquiry treats a file as still growing if it was written within this time.
const GROWS: TimeSpan = TimeSpan::DAY;

#[derive(Default)]
struct Files;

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
        for file in named {
            let mut parameters = parameters.clone();
            declare_nested_times(
                &file.path,
                &mut parameters,
                context.request.inquiry.plan.nested_times_in(source),
            );
            let data = read_one(context, file, parameters).await?;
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
        Ok(Output::Parsed(Data { written, bytes, files, shares, stops, ..Data::new(rows) }))
    }

    fn needs_disk(&self, source: &Substrate) -> bool {
        source.files().iter().any(|file| matches!(Table::of(&file.path, source.parameters()), Ok(Some(_))))
    }
}

async fn read_one(
    context: &mut Context<'_>,
    NamedFile { path, sent }: NamedFile,
    parameters: Parameters,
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
            let is_growing = inquiry.plan.is_continuous()
                && written.is_some_and(|written| Timestamp::now().since(written) < GROWS);
            (file, written, original, if is_growing { Origin::Growing } else { Origin::Finished })
        }
    };
    let table = Table::of_content(&name, &parameters, &file).map_err(table_problems)?;
    let data = parse(context, Input { file, name, parameters, origin, table }).await?;
    let files = vec![DataFile { path, rows: data.rows.clone(), blob, original }];
    Ok(Data { written, files, ..data })
}

/// Returns the time at which a file was last modified.
fn modified(file: &File) -> Option<Timestamp> {
    let since = file.metadata().ok()?.modified().ok()?.duration_since(std::time::UNIX_EPOCH).ok()?;
    i64::try_from(since.as_nanos()).ok().map(Timestamp::from_nanos)
}
