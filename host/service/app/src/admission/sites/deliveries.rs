//! Appends the pieces of a site's log to the logs of its watches.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Action;
use inquisitor_conductor::Summary;
use inquisitor_engine::{copied_loss, copied_rounds};
use inquisitor_journal::saved::MAX_SAVED_BYTES;
use inquisitor_journal::sites::{Computer, Copied, Seals, SiteStatus};
use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal as _, Refusal};
use inquisitor_model::loss::{Loss, Part};
use inquisitor_site::protocol::{Content, Delivery, NewSeals, Piece, Receipt};
use inquisitor_values::Timestamp;
use serde_json::json;

use super::computers;
use super::link::Link;
use crate::admission::authorize::admit_bytes;
use crate::queries::inquiries::missing;
use crate::queries::sites::{self, SiteWatches};
use crate::state::App;

/// A larger delivery is a backlog, which waits for its turn. That bounds the memory for decoding.
const BACKLOG_BYTES: usize = 16 << 10;
/// How long a backlog waits for its turn.
const PATIENCE: Duration = Duration::from_secs(20);
/// One piece is decoded while another is committed.
const PIECES_AT_ONCE: usize = 3;

/// Takes what it can of a delivery. The receipt names the positions that each watch has then.
pub async fn deliver(app: &App, link: &Link, body: Bytes) -> Result<Receipt> {
    let Delivery { nonce, run, pieces, seals } = Delivery::decode(&body)
        .map_err(|error| AppError::invalid(format!("the delivery cannot be read: {error}")))?;
    let computer = computers::of_delivery(app, link, run)?;
    let mut _turn = None;
    if body.len() > BACKLOG_BYTES {
        let waiting = tokio::time::timeout(PATIENCE, app.budgets.backlogs.wait(Some(&link.tenant), 1));
        _turn = Some(
            waiting
                .await
                .map_err(|_| AppError::limit_reached("other sites are sending their backlogs", 5))?,
        );
    }
    let watches = sites::watches_of(app, &link.tenant, &link.name).await?;

    let mut named = Vec::from_iter(pieces.iter().map(|piece| piece.watch.clone()));
    let mut copies = Vec::new();
    for piece in pieces {
        if let Some(watch) = watches.taking(&piece.watch) {
            copies
                .push(async { (watch.manifest_id.clone(), copy(app, link, &computer, watch, piece).await) });
        }
    }
    let mut copies = futures::stream::iter(copies).buffer_unordered(PIECES_AT_ONCE);
    let mut refusals = BTreeMap::new();
    while let Some((watch, result)) = copies.next().await {
        match result {
            Ok(()) => {}
            Err(error @ AppError::Unavailable { .. }) => return Err(error),
            Err(error) => drop(refusals.insert(watch, error.detail_with_remedies())),
        }
    }
    if let Some(seals) = seals {
        named.push(seals.watch.clone());
        save_seals(app, link, &computer, &watches, seals).await?;
    }
    Ok(Receipt {
        nonce,
        holdings: sites::holdings(app, &link.tenant, computer.log, &watches, named)?,
        refusals,
    })
}

async fn copy(app: &App, link: &Link, computer: &Computer, watch: &Summary, piece: Piece) -> Result<()> {
    let Piece { revision, positions, content, .. } = piece;
    let journal = app.conductor.as_ref();
    let inquiry = journal.definition(&watch.id).await?.ok_or_else(|| missing(&watch.id))?;
    let mut times = computer.serves.clone();
    if positions.end <= computer.inherited {
        times.start = Timestamp::MIN;
    }
    let block = match content {
        Content::Rounds(bytes) => {
            admit_bytes(app, &link.principal(), Action::InquiryPush, &link.tenant, bytes.len()).await?;
            Box::pin(copied_rounds(journal, &inquiry, &revision, bytes, times)).await?
        }
        Content::Deleted(why, last) => {
            let status = journal.saved::<SiteStatus>(&link.tenant, &link.name)?;
            let from = status
                .map_or(watch.submitted, |status| status.complete_of(&watch.manifest_id))
                .max(times.start);
            let until = last.min(times.end).min(Timestamp::now());
            if from < until {
                Some(copied_loss(journal, &inquiry, &Loss::new(Part::Window, from, until, why.into())).await?)
            } else {
                None
            }
        }
    };
    let name = Copied::name(computer.log, &watch.manifest_id);
    match journal
        .propose(Command::Copy { inquiry: inquiry.id, name, positions, block, at: Timestamp::now() })
        .await?
    {
        // The watch was edited a moment ago. The receipt lacks the positions, so the site sends them again.
        Applied::Refused(Refusal::Ended) => Ok(()),
        Applied::Refused(refusal) => Err(refusal.into()),
        _ => Ok(()),
    }
}

async fn save_seals(
    app: &App,
    link: &Link,
    computer: &Computer,
    watches: &SiteWatches,
    new: NewSeals,
) -> Result<()> {
    let NewSeals { watch, key, signatures, mark } = new;
    if watches.taking(&watch).is_none() {
        return Ok(());
    }
    let mut days: BTreeMap<String, Vec<(Timestamp, String)>> = BTreeMap::new();
    for (from, signature) in signatures {
        days.entry(Seals::name(&watch, from)).or_default().push((from, signature));
    }
    for (name, signatures) in days {
        let mut all = app.conductor.saved::<Seals>(&link.tenant, &name)?.unwrap_or_default();
        for (from, signature) in signatures {
            all.add(&link.name, &key, from, signature);
        }
        // A bundle names the readings without a seal.
        if json!(all).to_string().len() <= MAX_SAVED_BYTES {
            app.gate.propose(Command::save(&link.tenant, &name, &all)).await?;
        }
    }
    app.gate.propose(Command::save(&link.tenant, &Copied::name(computer.log, &watch), &mark)).await.map(drop)
}
