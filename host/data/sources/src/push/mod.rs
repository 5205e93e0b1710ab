//! Rows that clients push to a running inquiry. The server decodes each request, and the journal keeps the result until a round has read it.

mod router;

use std::collections::HashSet;
use std::num::NonZeroUsize;
use std::sync::Arc;

use async_trait::async_trait;
use inquisitor_columns::notes;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_substrate::message::Decoder;
use inquisitor_values::InquiryId;
use lru::LruCache;
use parking_lot::Mutex;

pub use self::router::Router;
use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::{Context, Request, Wanted};
use crate::failure::{ReadError, problems, unavailable};
use crate::shared::parse::of_batches;

/// The name by which error messages refer to the rows.
const NAME: &str = "the pushed rows";

/// The number of inquiries whose forms are remembered.
const MAX_FORMS: NonZeroUsize = NonZeroUsize::new(16_384).unwrap();

struct Push {
    /// The form of the stored rows of each inquiry. Working it out takes longer than reading a round's rows.
    forms: Mutex<LruCache<InquiryId, Arc<Form>>>,
}

/// How the rows in an inbox are read.
struct Form {
    /// The parameters of the source that this is the form of.
    source: Parameters,
    has_times: bool,
    plain: Parameters,
    with_notes: Parameters,
}

impl Default for Push {
    fn default() -> Self {
        Self { forms: Mutex::new(LruCache::sparse(MAX_FORMS)) }
    }
}

impl Push {
    fn form(&self, inquiry: &InquiryId, source: Parameters) -> Result<Arc<Form>, Vec<ParameterProblem>> {
        if let Some(known) = self.forms.lock().get(inquiry).filter(|known| known.source == source) {
            return Ok(known.clone());
        }
        let decoder = Decoder::new(&source)?;
        let form = Arc::new(Form {
            source,
            has_times: decoder.has_times(),
            plain: decoder.stored_parameters(),
            with_notes: decoder.stored_parameters_with_notes(),
        });
        self.forms.lock().put(inquiry.clone(), form.clone());
        Ok(form)
    }
}

inventory::submit!(Registration::of::<Push>());

#[async_trait]
impl Connector for Push {
    fn kind() -> Kind {
        Kind::Push
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        Decoder::new(source.parameters()).map(drop)
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError> {
        let Request { inquiry, step, wanted, .. } = context.request;
        let form = self.form(&inquiry.id, context.parameters()?).map_err(problems)?;
        let position = inquiry.plan.steps.iter().position(|planned| planned.name == step);
        let mut batches = match (wanted, position) {
            (Wanted::Rows(_), Some(position)) => context
                .request
                .take(context.host.store.pushed(&inquiry.id, position).await.map_err(unavailable)?),
            _ => Vec::new(),
        };
        batches.retain(|batch| !batch.is_empty());
        // Without the column, an instrument need not look at the rows twice.
        let has_notes =
            batches.iter().any(|batch| memchr::memmem::find(batch, notes::COLUMN.as_bytes()).is_some());
        let parameters = if has_notes { &form.with_notes } else { &form.plain };
        if form.has_times && batches.len() > 1 {
            batches = without_repeats(&batches);
        }
        of_batches(context, batches, NAME, parameters, Vec::new()).await
    }
}

/// Leaves out the lines that an earlier request has brought. The engine leaves out those of earlier rounds, but it
/// cannot tell the requests of one round apart.
fn without_repeats(requests: &[Vec<u8>]) -> Vec<Vec<u8>> {
    let mut earlier: HashSet<&[u8]> = HashSet::new();
    let mut kept = Vec::new();
    for request in requests {
        let lines = request.split_inclusive(|byte| *byte == b'\n');
        let new: Vec<&[u8]> = lines.filter(|line| !earlier.contains(line)).collect();
        kept.push(new.concat());
        earlier.extend(new);
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_repeats_only_one_of_an_earlier_request() {
        let requests = ["a\na\nb\n", "b\nc\nc\n", "a\n"].map(|request| request.as_bytes().to_vec());
        assert_eq!(without_repeats(&requests).concat(), b"a\na\nb\nc\nc\n");
    }
}
