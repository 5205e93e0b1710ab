//! The board, which is an overview of all running inquiries. It has a gauge for each watched value, and lists
//! the problems that need attention.

mod gauges;
mod groups;
mod planned;
mod waiting;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_conductor::Summary;
use inquisitor_engine::Depth;
use inquisitor_journal::LineageStore as _;
use inquisitor_model::finding::{Finding, Silence};
use inquisitor_model::subject::Instruments as _;
use inquisitor_notices::CALIBRATION_NOTICE;
use inquisitor_values::json::Json as _;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

pub use self::gauges::Gauge;
pub use self::groups::{GAUGES_ON_A_PAGE, Group, Order, StateCounts};
pub(super) use self::planned::Planned;
pub(crate) use self::waiting::Waiting;
use super::search::Search;
use super::{inquiries, recent};
use crate::state::{App, off_thread};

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
    let (mut running, is_cut) = inquiries::running(app, principal.filter()).await?;
    running.retain(|inquiry| search.has_watch(&inquiry.manifest_id));
    let mut board = Board { running: running.len(), is_cut, ..Board::default() };
    let (queued, begun): (Vec<Summary>, Vec<Summary>) = running.into_iter().partition(|one| one.queued);
    let mut found = Vec::new();
    for inquiry in begun.into_iter().rev().map(Arc::new) {
        let planned = if inquiry.continuous { Planned::of(app, &inquiry.id).await? } else { Arc::default() };
        for (instrument, due) in &planned.calibrations_due {
            if *due < Timestamp::now() + CALIBRATION_NOTICE {
                board.calibrations.push((inquiry.clone(), instrument.to_string(), *due));
            }
        }
        let Some((gauges, silent, drawn)) = present(app, inquiry.clone()).await? else {
            board.others.push(inquiry);
            continue;
        };
        board.silent.extend(silent.into_iter().map(|silence| (inquiry.clone(), silence)));
        if gauges.iter().any(|gauge| gauge.is_outdated) {
            board.waiting.push(Waiting::for_update(inquiry.clone(), drawn));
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
    for group in &mut board.groups {
        add_courses(app, principal, group).await;
    }
    Ok(board)
}

/// The gauges and the silent instruments in an inquiry's latest finding, and the time of that finding.
pub async fn present(
    app: &App,
    inquiry: Arc<Summary>,
) -> Result<Option<(Vec<Gauge>, Vec<Silence>, Timestamp)>> {
    let Some(stored) = inquiries::latest_finding(app, &inquiry.id).await? else { return Ok(None) };
    let standings = app.conductor.watch(&inquiry.id, Timestamp::MAX).await?.standings;
    let open: BTreeSet<_> = standings
        .into_iter()
        .filter(|(_, standing)| standing.is_open)
        .map(|(topic, _)| (topic.requirement, topic.subject))
        .collect();
    let planned = if inquiry.continuous { Planned::of(app, &inquiry.id).await? } else { Arc::default() };
    let read = off_thread(move || {
        let mut finding = Finding::from_json(&stored.json)?;
        finding.silent = overdue(&finding, inquiry.submitted, Timestamp::now());
        let mut gauges = gauges::of(&inquiry, &finding, &open, stored.at, Timestamp::now());
        for gauge in &mut gauges {
            gauge.name = planned.name_of(&gauge.subject);
        }
        Ok(Some((gauges, finding.silent, stored.at)))
    });
    read.await?.map_err(|error: serde_json::Error| AppError::internal(&error))
}

/// Returns the instruments that have been silent for longer than their requirements tolerate. Shorter
/// silences are normal, because a logger may push less often than it is observed.
pub fn overdue(finding: &Finding, submitted: Timestamp, now: Timestamp) -> Vec<Silence> {
    let shortest_gaps = shortest_gaps(finding);
    let is_overdue = |silence: &&Silence| {
        let tolerated = shortest_gaps.get(silence.instrument.as_str()).copied().unwrap_or(TimeSpan::ZERO);
        now.abs_diff(silence.since.unwrap_or(submitted)) > tolerated
    };
    finding.silent.iter().filter(is_overdue).cloned().collect()
}

/// Returns the shortest `max_gap` that any requirement gives each instrument.
pub(super) fn shortest_gaps(finding: &Finding) -> BTreeMap<&str, TimeSpan> {
    let mut shortest_gaps: BTreeMap<&str, TimeSpan> = BTreeMap::new();
    for record in finding.requirements.iter().flat_map(|asked| &asked.records) {
        if let Some(max_gap) = record.max_gap {
            let shortest = shortest_gaps.entry(finding.instrument_of(&record.subject)).or_insert(max_gap);
            *shortest = max_gap.min(*shortest);
        }
    }
    shortest_gaps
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
    let planned = Planned::of(app, &newest).await?;
    Ok(move |subject: &str| planned.name_of(subject))
}
