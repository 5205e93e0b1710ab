//! Parses an open file on the low-priority threads. A table that is not text, such as a workbook, is first
//! converted to text.

use std::fs::File;
use std::sync::Arc;

use inquisitor_manifest::spec::Parameters;
use inquisitor_model::legacy::steps::UNREADABLE_ROW;
use inquisitor_model::loss::Loss;
use inquisitor_os::file::Positioned as _;
use inquisitor_resources::threads::StopOnDrop;
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::Source;
use inquisitor_substrate::file::{Opened, Origin, read_in_memory};
use inquisitor_substrate::parameters::ExplainedProblem;
use inquisitor_substrate::table::Table;
use inquisitor_values::Failure;

use super::spool::spool_parts;
use super::tables;
use crate::connector::Output;
use crate::context::Context;
use crate::data::Data;
use crate::failure::{ReadError, failed, unavailable};

/// Parsing this many bytes of rows takes about as long as one switch of threads, and a file needs five of those.
const FEW_BYTES: usize = 4 << 10;

/// An open file, and how to read it.
pub(crate) struct Input {
    pub(crate) file: File,
    /// The name of the file in error messages.
    pub(crate) name: String,
    pub(crate) parameters: Parameters,
    pub(crate) origin: Origin,
    /// `None` if the file is text.
    pub(crate) table: Option<Table>,
}

pub(crate) async fn parse(context: &mut Context<'_>, input: Input) -> Result<Data, ReadError> {
    let Input { mut file, name, parameters, origin, table } = input;
    if let Some(table) = &table {
        // Reserve disk space for the conversion. The request has no disk slot yet if the file was not known
        // to need converting until a secret in its path was resolved or its content was read.
        context.disk_slot.take().await;
        let _memory = context.reserve_memory(tables::memory_mib(&file, table.format)?).await;
        file = tables::convert(file, table, context.request.convert_timeout).await?;
    }
    let bytes = unpacked_size(&file);
    let stop = StopOnDrop::default();
    let flag = stop.flag();
    let parsed = context.host.threads.spawn_blocking(move || {
        let opened = Opened::new(file, &name, origin).until(flag);
        inquisitor_substrate::read(opened, &parameters, table.map(|table| table.format))
    });
    let parsed =
        parsed.await.map_err(|error| Failure::Host { message: format!("opening the substrate: {error}") })?;
    let rows = parsed.map_err(|error| not_opened(context, &error))?;
    Ok(Data { bytes, stops: vec![stop], ..Data::new(rows) })
}

/// Returns the rows of an inbox as the output of a source. A few are parsed on the calling thread.
pub(crate) async fn of_batches(
    context: &Context<'_>,
    batches: Vec<Vec<u8>>,
    name: &'static str,
    parameters: &Parameters,
    losses: Vec<Loss>,
) -> Result<Output, ReadError> {
    let bytes: usize = batches.iter().map(Vec::len).sum();
    if bytes > FEW_BYTES {
        let file = spool_parts(&context.host.threads, batches, 0).await?;
        return Ok(Output::Spooled { file, name, parameters: parameters.clone(), losses });
    }
    let rows =
        read_in_memory(&batches.concat(), name, parameters).map_err(|error| not_opened(context, &error))?;
    Ok(Output::Parsed(Data { bytes: bytes as u64, losses, ..Data::new(rows) }))
}

fn not_opened(context: &Context<'_>, error: &OpenError) -> ReadError {
    match error {
        OpenError::Malformed { is_row: true, .. } if context.request.inquiry.plan.is_continuous() => {
            ReadError::unreadable(failed(format!("{UNREADABLE_ROW}{error}")))
        }
        _ => unavailable(error).into(),
    }
}

/// Concatenates the rows of several files into one table. Each part is a file's path and its rows.
pub(crate) fn one_table(parts: Vec<(String, Arc<dyn Source>)>) -> Result<Arc<dyn Source>, OpenError> {
    match parts.as_slice() {
        [(_, only)] => Ok(only.clone()),
        _ => inquisitor_substrate::concatenate(parts),
    }
}

/// Returns the failure for invalid parameters of a non-text table. It has the same form as the failure for a
/// text file.
pub(crate) fn table_problems(problems: Vec<ExplainedProblem>) -> Failure {
    unavailable(OpenError::Parameters(problems))
}

/// Returns the size of a file in bytes. For a compressed file, returns a generous estimate of its unpacked
/// size.
fn unpacked_size(file: &File) -> u64 {
    /// A generous estimate of the compression ratio. gzip shrinks a table of readings to between a third and
    /// a twentieth of its size.
    const GZIP_RATIO: u64 = 32;
    let mut magic = [0; 2];
    let is_gzip = file.read_exact_at(&mut magic, 0).is_ok() && magic == [0x1f, 0x8b];
    let size = file.metadata().map_or(0, |metadata| metadata.len());
    size.saturating_mul(if is_gzip { GZIP_RATIO } else { 1 })
}
