//! Commits the readings that a site forwards, as rows that are pushed to its watches.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use bytes::Bytes;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Action;
use inquisitor_codec::forwarded::Forwarded;
use inquisitor_conductor::Summary;
use inquisitor_decision::revisions::reads_alike;
use inquisitor_journal::saved::MAX_SAVED_BYTES;
use inquisitor_journal::sites::{Seals, SiteStatus};
use inquisitor_journal::{Applied, Command, Journal as _, Route};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::loss::Loss;
use inquisitor_site::protocol::{DeliveredStep, Delivery, Seal, unpack};
use inquisitor_values::{InquiryId, Timestamp};
use serde_json::json;

use super::link::Link;
use crate::admission::authorize::admit_bytes;
use crate::queries::plan::from_plan;
use crate::queries::sites;
use crate::state::{App, off_thread};

/// How long a part of a backlog waits for its turn, and then for the watches to read it.
const PATIENCE: Duration = Duration::from_secs(12);
const BETWEEN_LOOKS: Duration = Duration::from_millis(20);
/// A watch reads its rows once a second, so it may get this many parts of a backlog before it must have read them.
const PARTS_AT_ONCE: u64 = 4;
/// Each step gets the site's losses, so their number is limited.
const MAX_LOST: usize = 3;

/// Commits a packed delivery. A watch that has taken it before ignores it, so the site may repeat it after any error.
pub async fn deliver(app: &App, link: &Link, packed: Bytes) -> Result<()> {
    let Delivery { number, is_backlog, steps, lost, seals, key } =
        off_thread(move || checked(&packed)).await??;
    let mut turn = None;
    if is_backlog {
        let waiting = tokio::time::timeout(PATIENCE, app.budgets.backlogs.wait(Some(&link.tenant), 1));
        turn = Some(
            waiting
                .await
                .map_err(|_| AppError::limit_reached("other sites are sending their backlogs", 5))?,
        );
    }
    let lost = bounded(app, link, lost)?;
    let mut by_watch: HashMap<String, Vec<DeliveredStep>> = HashMap::new();
    for step in steps {
        by_watch.entry(step.watch.clone()).or_default().push(step);
    }

    let watches = sites::watches_of(app, &link.tenant, &link.name).await?;
    // Seals come first, because a period may close as soon as its last readings are committed.
    save_seals(app, link, &watches, seals, &key).await?;
    for watch in &watches {
        let steps = by_watch.remove(&watch.manifest_id).unwrap_or_default();
        if !steps.is_empty() || !lost.is_empty() {
            forward(app, link, watch, number, rows(app, watch, steps, &lost).await?).await?;
        }
    }
    if turn.is_some() && number % PARTS_AT_ONCE == 0 {
        let _ = tokio::time::timeout(PATIENCE, until_read(app, &watches)).await;
    }
    Ok(())
}

/// Leaves out damaged rows, because a step would never get past them.
fn checked(packed: &[u8]) -> Result<Delivery> {
    let mut delivery: Delivery =
        unpack(packed).map_err(|error| AppError::invalid(format!("the delivery cannot be read: {error}")))?;
    delivery.steps.retain(|step| step.row.readings().is_ok());
    Ok(delivery)
}

/// Gives each loss an end and a start, if the site knew none. Joins the oldest ones if there are too many.
fn bounded(app: &App, link: &Link, mut lost: Vec<Loss>) -> Result<Vec<Loss>> {
    for loss in &mut lost {
        if loss.from == Timestamp::MIN {
            let status = app.conductor.saved::<SiteStatus>(&link.tenant, &link.name)?;
            loss.from = link.site.settled_until(status.as_ref(), Timestamp::now());
        }
        loss.until = loss.until.min(Timestamp::now()).max(loss.from);
    }
    lost.sort_by_key(|loss| std::cmp::Reverse(loss.from));
    let surplus = lost.split_off(lost.len().min(MAX_LOST));
    if let Some(oldest) = lost.last_mut() {
        for loss in surplus {
            oldest.from = oldest.from.min(loss.from);
            oldest.until = oldest.until.max(loss.until);
        }
    }
    Ok(lost)
}

/// Returns the rows for each step of a watch, by position. A reading belongs to the probe that took it, so the rows of an
/// instrument that an edit has changed since are left out.
async fn rows(
    app: &App,
    watch: &Summary,
    delivered: Vec<DeliveredStep>,
    lost: &[Loss],
) -> Result<BTreeMap<usize, Vec<Forwarded>>> {
    let mut plans: HashMap<InquiryId, Option<Plan>> = HashMap::new();
    for revision in delivered.iter().map(|step| &step.revision).chain([&watch.id]) {
        if !plans.contains_key(revision) {
            let summary = app.conductor.summary(revision).await?;
            let is_of_watch =
                summary.is_some_and(|one| one.tenant == watch.tenant && one.manifest_id == watch.manifest_id);
            let plan = if is_of_watch { from_plan(app, revision, |plan| plan).await? } else { None };
            plans.insert(revision.clone(), plan);
        }
    }
    let Some(plan) = &plans[&watch.id] else { return Ok(BTreeMap::new()) };
    let repeated = plan.steps.iter().enumerate().filter(|(_, step)| plan.probe_interval(step).is_some());
    let positions: HashMap<&str, usize> =
        repeated.map(|(position, step)| (step.name.as_str(), position)).collect();
    let mut rows: BTreeMap<usize, Vec<Forwarded>> = BTreeMap::new();
    for DeliveredStep { revision, step, mut row, .. } in delivered {
        let Some(&position) = positions.get(step.as_str()) else { continue };
        let instrument = plan.steps[position].action.instrument().unwrap_or_default();
        if plans[&revision].as_ref().is_some_and(|earlier| reads_alike(earlier, plan, instrument)) {
            row.is_before_edit = revision != watch.id;
            rows.entry(position).or_default().push(row);
        }
    }
    for position in positions.into_values().filter(|_| !lost.is_empty()) {
        let mut row = Forwarded::default();
        row.losses = lost.to_vec();
        rows.entry(position).or_default().insert(0, row);
    }
    Ok(rows)
}

async fn forward(
    app: &App,
    link: &Link,
    watch: &Summary,
    delivery: u64,
    by_step: BTreeMap<usize, Vec<Forwarded>>,
) -> Result<()> {
    let mut rows = String::new();
    let mut routes = Vec::new();
    let mut lines = 0..;
    for (position, own) in by_step {
        let step = u32::try_from(position).unwrap_or(u32::MAX);
        routes.push(Route { steps: vec![step], lines: lines.by_ref().take(own.len()).collect() });
        for row in own {
            rows += &json!(row).to_string();
            rows.push('\n');
        }
    }
    if rows.is_empty() {
        return Ok(());
    }
    admit_bytes(app, &link.principal(), Action::InquiryPush, &link.tenant, rows.len()).await?;
    let command =
        Command::Forward { inquiry: watch.id.clone(), delivery, rows, routes, at: Timestamp::now() };
    match app.conductor.propose(command).await? {
        // The watch was edited a moment ago, or is behind with its rows.
        Applied::Refused(refusal) => Err(AppError::unavailable(refusal.to_string(), 1)),
        _ => Ok(()),
    }
}

async fn save_seals(app: &App, link: &Link, watches: &[Summary], seals: Vec<Seal>, key: &str) -> Result<()> {
    let mut days: BTreeMap<String, Vec<Seal>> = BTreeMap::new();
    for seal in seals.into_iter().filter(|seal| watches.iter().any(|watch| watch.manifest_id == seal.watch)) {
        days.entry(Seals::name(&seal.watch, seal.from)).or_default().push(seal);
    }
    for (name, new) in days {
        let mut all = app.conductor.saved::<Seals>(&link.tenant, &name)?.unwrap_or_default();
        for Seal { from, signature, .. } in new {
            all.add(&link.name, key, from, signature);
        }
        // A bundle names the readings without a seal. Refusing the delivery would lose those readings.
        if json!(all).to_string().len() <= MAX_SAVED_BYTES {
            app.gate.propose(Command::save(&link.tenant, &name, &all)).await?;
        }
    }
    Ok(())
}

async fn until_read(app: &App, watches: &[Summary]) -> Result<()> {
    for watch in watches {
        while !app.conductor.steps_with_rows(&watch.id).await?.is_empty() {
            tokio::time::sleep(BETWEEN_LOOKS).await;
        }
    }
    Ok(())
}
