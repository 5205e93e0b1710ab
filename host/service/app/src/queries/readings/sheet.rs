//! Streams readings as CSV (RFC 4180), in batches of lines. Each line ends with the corrected value and the
//! local time.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use futures::{FutureExt as _, StreamExt as _};
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_api_types::readings::ReadingItem;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::reserved::CHANNEL;
use inquisitor_report::csv::no_formula;
use jiff::tz::TimeZone;
use tokio::sync::mpsc;

use super::corrections::Corrections;
use crate::state::App;

/// The size in bytes of one batch of lines.
const PART: usize = 64 << 10;

/// A streamed response body. The response's headers have already been sent, so an error can only truncate the
/// body.
pub type Lines = BoxStream<'static, Result<Bytes>>;

/// Returns a stream of the parts that `write` sends. `write` makes progress only while the client reads.
pub(super) fn streamed(write: impl FnOnce(mpsc::Sender<Bytes>) -> BoxFuture<'static, Result<()>>) -> Lines {
    let (parts, mut sent) = mpsc::channel(1);
    let failure = write(parts).map(|done| stream::iter(done.err().map(Err))).flatten_stream();
    // Fuse the stream, because the compression layer polls a body again after it has ended.
    stream::select(stream::poll_fn(move |context| sent.poll_recv(context)).map(Ok), failure).fuse().boxed()
}

pub(super) struct Sheet {
    pub(super) app: Arc<App>,
    pub(super) principal: Principal,
    zone: TimeZone,
    pub(super) corrections: Corrections,
    out: csv::Writer<Vec<u8>>,
    parts: mpsc::Sender<Bytes>,
}

impl Sheet {
    /// Returns a stream of the header `columns`, followed by the lines that `write` adds.
    pub(super) fn stream(
        app: Arc<App>,
        principal: Principal,
        zone: TimeZone,
        columns: &[&str],
        write: impl FnOnce(Self) -> BoxFuture<'static, Result<()>>,
    ) -> Result<Lines> {
        let mut out = csv_writer();
        out.write_record(columns.iter().chain(&["corrected_value", "local_time", "channel"]))
            .map_err(|error| AppError::internal(&error))?;
        Ok(streamed(|parts| {
            write(Self { app, principal, zone, corrections: Corrections::default(), out, parts })
        }))
    }

    /// Adds the CSV line of a reading. `plan` is the plan under which the reading was taken, and supplies the
    /// calibrations.
    pub(super) async fn add<const N: usize>(
        &mut self,
        cells: [String; N],
        item: &ReadingItem,
        plan: &Plan,
    ) -> Result<()> {
        let correction = self.corrections.of(plan, &item.instrument, &item.quantity, &item.unit);
        let corrected = item.value.as_f64().map(|value| correction.apply(value).to_string());
        let local = self.zone.to_datetime(item.time.0.to_jiff()).strftime("%Y-%m-%d %H:%M:%S").to_string();
        let channel = item.attributes.get(CHANNEL).and_then(serde_json::Value::as_str).unwrap_or_default();
        let line = cells.into_iter().map(|cell| no_formula(&cell).into_owned()).chain([
            corrected.unwrap_or_default(),
            local,
            no_formula(channel).into_owned(),
        ]);
        self.out.write_record(line).map_err(|error| AppError::internal(&error))?;
        if self.out.get_ref().len() >= PART { self.send().await } else { Ok(()) }
    }

    /// Sends the buffered lines.
    pub(super) async fn send(&mut self) -> Result<()> {
        self.app.gate.check_holds(&self.principal)?;
        let part = std::mem::replace(&mut self.out, csv_writer())
            .into_inner()
            .map_err(|error| AppError::internal(&error))?;
        self.parts.send(part.into()).await.map_err(|error| AppError::internal(&error))?;
        tokio::task::yield_now().await;
        Ok(())
    }
}

/// Returns a writer that quotes everything except numbers, so that text is always read as text.
fn csv_writer() -> csv::Writer<Vec<u8>> {
    csv::WriterBuilder::new()
        .quote_style(csv::QuoteStyle::NonNumeric)
        .terminator(csv::Terminator::CRLF)
        .from_writer(Vec::new())
}

#[cfg(test)]
mod tests {
    use super::super::export::cells;
    use super::super::reader::tests::{exclusions, observation, reader};
    use super::*;

    #[test]
    fn what_is_no_number_is_quoted_in_csv() {
        let mut reader = reader(observation());
        let mut out = csv_writer();
        while let Some(item) = reader.next(&exclusions()) {
            out.write_record(cells(&item).map(|cell| no_formula(&cell).into_owned())).unwrap();
        }
        let text = String::from_utf8(out.into_inner().unwrap()).unwrap().replace("\r\n", "\n");
        insta::assert_snapshot!(text, @r#"
        "measure","probe",0,0,"tag","'=1+1,""x""","text",1,"",1,"1970-01-01T00:00:00.000000010Z","used","","","",""
        "measure","probe",0,1,"n",3,"integer",1,"",1,"1970-01-01T00:00:00.000000005Z","used","","","",""
        "measure","probe",0,2,"t",1.5,"number","Cel",0.5,0.9,"1970-01-01T00:00:00.000000007Z","used","","","",""
        "measure","probe",0,3,"t",-2.0,"number","Cel",0.5,0.9,"1970-01-01T00:00:00.000000008Z","excluded",1,"t ≥ 0",2,""
        "measure","probe",0,4,"t",4.0,"number","Cel",0.5,0.9,"1970-01-01T00:00:00.000000010Z","used","","","",""
        "#);
    }
}
