//! Reads rows from an HTTP API, or a table from an object store. The host fetches the data again for each
//! step.
//!
//! The `pages` module downloads each page with `client`, collects its rows with `answer`, and gets the next
//! request from `paging`. The file reader of `inquisitor-substrate` decodes the rows.

mod answer;
mod cache;
mod client;
mod continuation;
mod envelope;
mod link;
mod pages;
mod paging;
mod parameters;
mod range;
mod raw;
mod refusal;
mod signs;
mod table;
mod tries;

use std::fs::File;
use std::io::Seek as _;

use async_trait::async_trait;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_net::{Grants, HostHeaders};
use inquisitor_substrate::batch::{MAX_BATCH_ROWS, Selection, SourceError};
use inquisitor_substrate::file::{Origin, declare_nested_times};
use inquisitor_substrate::table::Table;
use inquisitor_values::{InquiryId, Timestamp};
use url::Url;

use self::cache::{Cache, Key};
use self::client::Client;
use self::pages::{Fetch, Fetched};
use self::paging::Pager;
use self::parameters::{Api, NAME, file_parameters};
use self::tries::Tries;
use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::{Context, Request};
use crate::failure::{ReadError, failed, invalid, invalid_at, problems, redact_losses, unavailable};
use crate::s3::{path_style, signed_get};
use crate::shared::parse::{Input, parse, table_problems};

/// A download has its connection, a file for the page, and one for all pages.
const DESCRIPTORS: usize = 3;

#[derive(Default)]
struct Http {
    cache: Cache,
    tries: Tries,
}

inventory::submit!(Registration::of::<Http>());

#[async_trait]
impl Connector for Http {
    fn kind() -> Kind {
        Kind::Api
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        let mut problems = Api::new(source.parameters()).err().unwrap_or_default();
        if let Some(url) = source.url().and_then(path_style) {
            let message =
                format!("Amazon's certificate does not cover a bucket with a dot in its name; write `{url}`");
            problems.push(ParameterProblem { pointer: "/url".to_owned(), message });
        }
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError> {
        let Request { inquiry, source, .. } = context.request;
        let parameters = context.parameters()?;
        let url = context.secrets.text(context.url()).map_err(|error| invalid_at("url", error))?;
        let api = Api::new(&parameters).map_err(problems)?;
        let headers = HostHeaders::new(context.authority(), api.headers.clone(), context.secrets.redactor())
            .map_err(invalid)?;
        let grants = context
            .host
            .egress
            .grants(&inquiry.plan, &inquiry.bounds, context.authority())
            .map_err(|error| invalid_at("url", error))?;
        let grants = Grants { headers: vec![headers], ..grants };
        let request = serde_json::to_vec(&(&url, &parameters)).unwrap_or_default();
        let key = Key { inquiry: inquiry.id.clone(), source: inquisitor_manifest::digest(&request) };
        let mut url = Url::parse(&url)
            .map_err(|error| failed(format!("`{}` is no address: {error}", context.url())))?;
        if let Some(keys) = &api.s3 {
            url = signed_get(url, keys);
        }

        let descriptors = context.host.descriptors.wait(Some(context.tenant()), DESCRIPTORS).await;
        let mut kept = self.cache.get(&key);
        let fetch = Fetch {
            client: Client { context, grants, has_envelope: api.has_envelope() },
            api: &api,
            tag: kept.as_mut().and_then(|kept| kept.tag.take()),
            is_last_try: self.tries.begin(context.request),
        };
        let fetched = fetch.all(Pager::new(url, context.url())).await?.or(kept);
        let fetched = fetched.ok_or_else(|| unavailable(format!("{} sent no rows", context.url())))?;
        drop(descriptors);
        self.cache.keep(context.tenant(), &key, &fetched);
        let Fetched { mut file, is_json, mut missing, total, .. } = fetched;
        if missing.is_empty() {
            self.tries.succeed(context.request);
        }

        let mut parameters = file_parameters(source.parameters(), is_json);
        declare_nested_times(NAME, &mut parameters, inquiry.plan.nested_times_in(source));
        if let Some(total) = total {
            let rows = count_rows(context, &file, &parameters).await?;
            missing.extend(total.missing_rows(rows).map(Cause::from));
            file.rewind().map_err(unavailable)?;
        }
        let loss = |cause| Loss {
            is_recoverable: true,
            ..Loss::new(Part::Page, Timestamp::now(), Timestamp::now(), cause)
        };
        let mut losses: Vec<Loss> = missing.into_iter().map(loss).collect();
        redact_losses(&mut losses, &context.secrets.redactor());
        Ok(Output::Spooled { file, name: NAME, parameters, losses })
    }

    fn forget(&self, inquiry: &InquiryId) {
        self.cache.forget(inquiry);
    }
}

/// Counts the rows with the file reader. Counting lines would not work, because a row may span several lines,
/// and comments are not rows.
async fn count_rows(
    context: &mut Context<'_>,
    file: &File,
    parameters: &Parameters,
) -> Result<u64, ReadError> {
    let file = file.try_clone().map_err(unavailable)?;
    let table = Table::of(NAME, parameters).map_err(table_problems)?;
    let input =
        Input { file, name: NAME.to_owned(), parameters: parameters.clone(), origin: Origin::Live, table };
    let data = parse(context, input).await?;
    let source = data.rows.clone();
    let counted = context.host.threads.spawn_blocking(move || {
        let mut rows = source.open(&Selection::default())?;
        let mut count = 0;
        while let Some(batch) = rows.next(MAX_BATCH_ROWS)? {
            count += batch.rows as u64;
        }
        Ok::<_, SourceError>(count)
    });
    Ok(counted.await.map_err(unavailable)?.map_err(failed)?)
}
