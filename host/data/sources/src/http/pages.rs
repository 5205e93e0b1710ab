//! Fetches the pages of an API's answer. If the remaining pages cannot be fetched, the rows that have arrived
//! are kept.

use std::fs::File;
use std::io::{self, Seek as _};

use http::header::ETAG;
use http::{HeaderValue, StatusCode};
use inquisitor_model::cause::{Cause, PagingProblem};
use inquisitor_model::legacy::losses::of_failure;
use inquisitor_values::Failure;
use tokio::io::AsyncWriteExt as _;
use tokio::time::{Instant, timeout_at};

use super::answer::{JoinedPages, Page};
use super::client::{Client, Get, MAX_JSON, check_size};
use super::paging::{Pager, Step};
use super::parameters::{Api, Paging};
use super::signs::Total;
use crate::failure::{failed, unavailable};
use crate::shared::spool::check_room;

/// The last attempt stops downloading early, and reserves 1/`TIME_RESERVE` of the step's timeout for keeping
/// the rows that have arrived.
const TIME_RESERVE: u32 = 20;

/// The rows that were fetched from all pages.
pub(super) struct Fetched {
    pub(super) file: File,
    pub(super) is_json: bool,
    /// The reasons why rows may be missing. Each one is reported as a loss.
    pub(super) missing: Vec<Cause>,
    /// The total number of rows that the server announced, if it has not yet been compared with the number of
    /// rows received.
    pub(super) total: Option<Total>,
    /// The `ETag`. Set only if the response is complete and cannot have a second page.
    pub(super) tag: Option<HeaderValue>,
}

/// One attempt to download all pages.
pub(super) struct Fetch<'a, 'c> {
    pub(super) client: Client<'a, 'c>,
    pub(super) api: &'a Api,
    /// The `ETag` of the cached response.
    pub(super) tag: Option<HeaderValue>,
    /// Whether the retries are used up.
    pub(super) is_last_try: bool,
}

impl Fetch<'_, '_> {
    /// Fetches all pages. Returns `None` if the answer has not changed.
    pub(super) async fn all(&self, mut pager: Pager) -> Result<Option<Fetched>, Failure> {
        let timeout = self.client.context.request.timeout;
        let deadline = Instant::now() + timeout.saturating_sub(timeout / TIME_RESERVE);
        let mut answer = JoinedPages::new().map_err(unavailable)?;
        let mut missing = Vec::new();
        let mut total = None;
        let mut tag = None;
        let failure = loop {
            let get = pager.get();
            let get = Get { tag: self.tag.as_ref().filter(|_| get.is_first), ..get };
            let shown = get.shown.to_owned();
            let is_first = get.is_first;
            let mut body = tokio::fs::File::from_std(tempfile::tempfile().map_err(unavailable)?);
            let download = self.client.page(get, &mut body);
            let head = match self.is_last_try {
                true => timeout_at(deadline, download).await.unwrap_or_else(|_| {
                    Err(unavailable(format!(
                        "{shown} did not give all its rows within {} s",
                        timeout.as_secs()
                    )))
                }),
                false => download.await,
            };
            body.flush().await.map_err(unavailable)?;
            let body = body.into_std().await;
            let head = match head {
                Ok(head) if head.status() == StatusCode::NOT_MODIFIED => return Ok(None),
                Ok(head) => head,
                Err(failure) if !failure.is_transient() => break Some(failure),
                Err(failure) if !self.is_last_try => return Err(failure),
                Err(failure) => {
                    // Ignore any parse error in the partial page, because the loss is attributed to the
                    // failed download.
                    (answer, _) = self.add(answer, body, true).await?;
                    break Some(failure);
                }
            };
            let before = length(&answer.file)?;
            let mut page = Ok(Page { count: Some(0), ..Page::default() });
            if head.status().is_success() && head.status() != StatusCode::NO_CONTENT {
                (answer, page) = self.add(answer, body, false).await?;
            }
            let mut page = match page {
                Ok(page) => page,
                Err(error) => break Some(failed(format!("{shown}: {error}"))),
            };
            self.client.context.disk_slot.take_for(length(&answer.file)?).await;
            check_room(&answer.file)?;
            if let Err(failure) = check_size(&shown, length(&answer.file)?) {
                break Some(failure);
            }
            if let Some(message) = page.damage.take()
                && missing.is_empty()
            {
                missing.push(Cause::from(PagingProblem::DamagedJson { page: shown.clone(), message }));
            }
            let step = if self.api.paging == Paging::Off { Ok(Step::End) } else { pager.step(&head, page) };
            match step {
                Ok(Step::Continue) if self.api.table.is_some_and(|layout| !layout.is_text) => {
                    missing.push(PagingProblem::CannotJoin.into());
                }
                Ok(Step::Continue) => continue,
                Ok(Step::End) => match pager.finish() {
                    Ok(uncounted) => {
                        let is_whole =
                            is_first && missing.is_empty() && uncounted.is_none() && self.api.has_one_page();
                        (total, tag) = (uncounted, head.headers().get(ETAG).filter(|_| is_whole).cloned());
                    }
                    Err(why) => missing.push(why.into()),
                },
                Ok(Step::Repeated(why)) => {
                    answer.file.set_len(before).map_err(unavailable)?;
                    missing.push(why.into());
                }
                Err(why) => missing.push(why.into()),
            }
            break None;
        };
        match failure {
            Some(failure) if length(&answer.file)? == 0 => return Err(failure),
            failure => missing.extend(failure.as_ref().map(of_failure)),
        }
        answer.file.rewind().map_err(unavailable)?;
        Ok(Some(Fetched { is_json: answer.is_json(), file: answer.file, missing, total, tag }))
    }

    async fn add(
        &self,
        mut answer: JoinedPages,
        body: File,
        is_cut: bool,
    ) -> Result<(JoinedPages, io::Result<Page>), Failure> {
        let api = self.api.clone();
        // The memory is taken only now, so that a server that hangs holds none.
        let memory = self.client.context.reserve_memory(MAX_JSON >> 20).await;
        let added = self.client.context.host.threads.spawn_blocking(move || {
            let _held = memory;
            let page = answer.add(&api, body, is_cut);
            (answer, page)
        });
        added.await.map_err(unavailable)
    }
}

fn length(file: &File) -> Result<u64, Failure> {
    Ok(file.metadata().map_err(unavailable)?.len())
}
