//! The board, which is an overview of all running inquiries. It has a gauge for each watched value, and lists
//! the problems that need attention.

mod gauges;
mod groups;
mod latest;
mod waiting;

use std::collections::BTreeSet;
use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_conductor::Summary;
use inquisitor_engine::Depth;
use inquisitor_journal::LineageStore as _;
use inquisitor_model::finding::Silence;
use inquisitor_notices::CALIBRATION_NOTICE;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

pub use self::gauges::Gauge;
pub use self::groups::{GAUGES_ON_A_PAGE, Group, Order, StateCounts};
pub use self::latest::{Latest, overdue, present};
pub(super) use self::latest::{of_all, refresh};
pub(crate) use self::waiting::Waiting;
use super::plan;
use super::search::Search;
use super::{inquiries, labels, recent};
use crate::state::App;

/// How long an inquiry may make no progress before it counts as stuck.
pub const STUCK_AFTER: TimeSpan = TimeSpan::MINUTE;
/// A board is cached for this many times as long as it took to build. Building boards therefore uses at most
/// one hundredth of a processor.
const FRESH_SHARE: u32 = 100;
/// The maximum number of inquiries without a gauge that the board lists and whose steps it examines.
const MAX_OTHERS: usize = 64;

/// The running inquiries that a principal sees.
#[derive(Default)]
pub struct Board {
    /// One page of the gauges that the search has found, by watch.
    pub groups: Vec<Group>,
    /// The number of gauges that the search has found, over all pages.
    pub found: usize,
    /// The number of gauges in each state, over all pages.
    pub states: StateCounts,
    /// The instruments that have been silent for longer than their requirements tolerate.
    pub silent: Vec<(Arc<Summary>, Silence)>,
    /// The instruments whose calibration is due within a month or overdue, each with its date.
    pub calibrations: Vec<(Arc<Summary>, String, Timestamp)>,
    /// The inquiries that have a gauge with limits, over all pages.
    pub watches: Vec<Arc<Summary>>,
    /// The inquiries that make no progress.
    pub waiting: Vec<Waiting>,
    /// The inquiries that have started but have no gauge, because they are not continuous or have not
    /// measured a number yet.
    pub others: Vec<Arc<Summary>>,
    /// The number of running inquiries that were examined for this board.
    pub running: usize,
    /// Whether there are more running inquiries than were examined.
    pub is_cut: bool,
}

/// Returns the board with the given page of gauges, counted from 0. The words of `search` leave out only gauges, and no
/// problem. The result is cached for a second or more, and all viewers who see the same watches share it.
pub async fn board(
    app: &App,
    principal: &Principal,
    search: &Search,
    order: Order,
    page: u16,
) -> Result<Arc<Board>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let key = format!("{page} {order:?} {search:?} {}", principal.view());
    app.caches.recent.get_or_make(&key, FRESH_SHARE, read(app, principal, search, order, page.into())).await
}

async fn read(app: &App, principal: &Principal, search: &Search, order: Order, page: usize) -> Result<Board> {
    let (all, is_cut) = inquiries::running(app, principal.filter()).await?;
    let mut running = Vec::new();
    for inquiry in all {
        if search.has_watch(&inquiry.manifest_id)
            && labels::selects_inquiry(app, &search.labels, &inquiry).await?
        {
            running.push(inquiry);
        }
    }
    let mut board = Board { running: running.len(), is_cut, ..Board::default() };
    let (queued, begun): (Vec<Summary>, Vec<Summary>) = running.into_iter().partition(|one| one.queued);
    let mut found = Vec::new();
    let begun = Vec::from_iter(begun.into_iter().rev().map(Arc::new));
    let listed = begun.len();
    for (latest, inquiry) in of_all(app, &begun).await?.into_iter().zip(begun) {
        let planned = if inquiry.continuous { plan::facts(app, &inquiry.id).await? } else { Arc::default() };
        let labels = labels::of(app, &inquiry.tenant, &planned)?;
        let is_selected = |subject: &str| search.labels.selects(labels.of_subject(subject));
        for (instrument, due) in &planned.calibrations_due {
            if *due < Timestamp::now() + CALIBRATION_NOTICE && is_selected(instrument) {
                board.calibrations.push((inquiry.clone(), instrument.to_string(), *due));
            }
        }
        let Some(Latest { mut gauges, mut silent, known_until }) = latest else {
            board.others.push(inquiry);
            continue;
        };
        gauges.retain(|gauge| is_selected(&gauge.subject) || gauge.inputs.iter().any(|id| is_selected(id)));
        silent.retain(|silence| is_selected(&silence.instrument));
        board.silent.extend(silent.into_iter().map(|silence| (inquiry.clone(), silence)));
        if gauges.iter().any(|gauge| gauge.is_outdated) {
            board.waiting.push(Waiting::for_update(inquiry.clone(), known_until));
        }
        if gauges.is_empty() {
            board.others.push(inquiry.clone());
        } else if gauges.iter().any(|gauge| gauge.limits.is_some()) {
            board.watches.push(inquiry.clone());
        }
        gauges.iter().for_each(|gauge| *board.states.entry(gauge.state).or_default() += 1);
        found.push(Group::of(inquiry, gauges, planned.has_receivers, search));
    }
    board.others.truncate(MAX_OTHERS);
    for inquiry in &board.others {
        board.waiting.extend(Waiting::of_steps(app, inquiry).await?);
    }
    board.waiting.extend(Waiting::of_queue(app, &queued).await?);

    board.found = found.iter().map(|group| group.found).sum();
    board.groups = groups::page(found, order, page);
    refresh(app, listed, board.groups.iter_mut().flat_map(|group| &mut group.gauges).collect()).await?;
    for group in &mut board.groups {
        add_courses(app, principal, group).await;
    }
    Ok(board)
}

/// Loads the latest readings for each instrument's gauge whose `course` is empty. The finding cannot supply
/// these readings, because it has recent values only for subjects that combine several instruments.
async fn add_courses(app: &App, principal: &Principal, group: &mut Group) {
    let own = Vec::from_iter(group.gauges.iter_mut().filter(|gauge| gauge.course.is_empty()));
    if own.is_empty() {
        return;
    }
    let copies: Vec<Gauge> = own.iter().map(|gauge| (*gauge).clone()).collect();
    let instruments: BTreeSet<String> = copies.iter().map(|gauge| gauge.instrument.clone()).collect();
    // An axiom may exclude some readings, and needs the earlier ones to compare with.
    let each = 2 * gauges::POINTS;
    let depth = Depth { each, readings: each * copies.len() };
    let courses = recent::latest(
        app,
        principal,
        &group.watch.id,
        |name| instruments.contains(name),
        depth,
        move |numbers| copies.iter().map(|gauge| gauge.course_in(numbers)).collect::<Vec<_>>(),
    );
    // If an inquiry's readings cannot be read, only its sparklines stay empty. The rest of the board
    // still works.
    own.into_iter().zip(courses.await.unwrap_or_default()).for_each(|(gauge, course)| gauge.course = course);
}

/// Returns the name by which people know a subject of an inquiry now.
pub async fn name_of(app: &App, inquiry: &InquiryId, subject: &str) -> Result<String> {
    Ok(names(app, inquiry).await?(subject))
}

/// Like [`name_of`], for many subjects of one inquiry.
pub async fn names(app: &App, inquiry: &InquiryId) -> Result<impl Fn(&str) -> String + Send + Sync + use<>> {
    let newest = app.conductor.lineage(inquiry).await?.1.newest;
    let planned = plan::facts(app, &newest).await?;
    Ok(move |subject: &str| planned.name_of(subject))
}
