//! What the table knows of one watch.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_alarms::Status;
use inquisitor_decision::revisions::{keeps_source, reads_alike};
use inquisitor_journal::figures::Figures;
use inquisitor_journal::log::TracedCall;
use inquisitor_journal::present_values::{Calls, WatchValues};
use inquisitor_journal::{Inquiry, StepResult};
use inquisitor_log::{Latest, Round};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::Finding;
use inquisitor_model::watch_labels::WatchLabels;
use inquisitor_values::{Failure, InquiryId, TimeSpan, Timestamp};
use parking_lot::Mutex;

use super::view::View;

/// A series without a reading for this long is forgotten, so that sensors which are gone leave room for new ones.
const REMEMBERED: TimeSpan = TimeSpan::from_days(31);

pub(crate) struct Row {
    pub(super) inquiry: InquiryId,
    submitted: Timestamp,
    /// When this driver has begun.
    opened: Timestamp,
    plan: Arc<Plan>,
    labels: Arc<WatchLabels>,
    cells: Mutex<Cells>,
}

#[derive(Clone, Default)]
struct Cells {
    latest: Latest,
    /// By instrument. No checkpoint has them: Prometheus would take a counter that goes back a little for a reset and a jump.
    calls: BTreeMap<String, Calls>,
    /// The judge's last result, and the plan that it refers to.
    status: Option<Arc<(Status, Arc<Plan>)>>,
    figures: Option<Arc<Figures>>,
}

/// What the rounds of one commit change in a row.
#[derive(Default)]
pub(crate) struct RowUpdate {
    rounds: Vec<Latest>,
    /// When the last round has ended.
    ended: Timestamp,
    /// The position of each call's step, its duration, and the name of its failure.
    calls: Vec<(usize, TimeSpan, Option<&'static str>)>,
}

impl RowUpdate {
    pub(crate) fn add_round(&mut self, round: &Round) {
        self.rounds.push(Latest::of(round));
        self.ended = self.ended.max(round.ended);
    }

    pub(crate) fn add_call_of_site(
        &mut self,
        step: usize,
        duration: TimeSpan,
        failure: Option<&'static str>,
    ) {
        self.calls.push((step, duration, failure));
    }

    pub(crate) fn add_call(&mut self, call: &TracedCall) {
        let failure = match &call.answer.result {
            StepResult::Skipped { .. } | StepResult::Failed(Failure::Cancelled) => return,
            StepResult::Failed(failure) => Some(failure.name()),
            StepResult::Inline(_) | StepResult::Blob { .. } => None,
        };
        self.calls.push((call.step, call.answer.trace.ended.since(call.answer.trace.started), failure));
    }
}

/// Keeps the readings of the instruments that read the same sensors after an edit.
pub(crate) fn hand_over(latest: &mut Latest, before: &Plan, after: &Plan) {
    latest.retain(|id| reads_alike(before, after, id) && keeps_source(before, after, id), Timestamp::MIN);
}

impl Row {
    /// `earlier` is the row that the watch has had. An edit continues it, so that no scrape falls into a gap.
    pub(super) fn new(inquiry: &Inquiry, plan: Arc<Plan>, earlier: Option<&Self>, now: Timestamp) -> Self {
        let mut cells = Cells::default();
        if let Some(earlier) = earlier.filter(|earlier| earlier.inquiry != inquiry.id) {
            cells = earlier.cells.lock().clone();
            hand_over(&mut cells.latest, &earlier.plan, &plan);
            cells.calls.retain(|id, _| plan.instruments.contains_key(id.as_str()));
        }
        if let Some(interim) = &inquiry.interim {
            cells.figures = Some(Arc::new(Figures::of(&interim.finding, interim.at)));
        }
        Self {
            inquiry: inquiry.id.clone(),
            submitted: inquiry.submitted,
            opened: now,
            labels: Arc::new(WatchLabels::of(&plan)),
            plan,
            cells: Mutex::new(cells),
        }
    }

    /// Call this once the rounds are committed.
    pub(crate) fn update(&self, update: RowUpdate) {
        let mut cells = self.cells.lock();
        for round in update.rounds {
            cells.latest.merge(round, update.ended);
        }
        for (step, duration, failure) in update.calls {
            let Some(id) = self.plan.steps.get(step).and_then(|step| step.action.instrument()) else {
                continue;
            };
            let calls = cells.calls.entry(id.to_owned()).or_default();
            calls.last_duration = Some(duration);
            if let Some(failure) = failure {
                *calls.failures.entry(failure.to_owned()).or_default() += 1;
            }
        }
    }

    /// Adds the readings from before this driver.
    pub(crate) fn restore(&self, stored: Latest, now: Timestamp) {
        self.cells.lock().latest.merge(stored, now);
    }

    /// Returns the readings for a checkpoint.
    pub(crate) fn checkpoint(&self, now: Timestamp) -> Latest {
        let mut cells = self.cells.lock();
        cells.latest.retain(|_| true, now - REMEMBERED);
        cells.latest.clone()
    }

    pub(crate) fn set_status(&self, status: Status) {
        self.cells.lock().status = Some(Arc::new((status, self.plan.clone())));
    }

    pub(crate) fn set_finding(&self, finding: &Finding, at: Timestamp) {
        let figures = Arc::new(Figures::of(finding, at));
        self.cells.lock().figures = Some(figures);
    }

    pub(super) fn values(&self, now: Timestamp) -> WatchValues {
        let cells = self.cells.lock();
        let view = View {
            plan: &self.plan,
            latest: &cells.latest,
            calls: &cells.calls,
            figures: cells.figures.as_deref(),
            submitted: self.submitted,
            opened: self.opened,
            now,
        };
        let instruments = self.plan.instruments.keys().filter_map(|id| cells.latest.of_instrument(id));
        WatchValues {
            manifest_id: self.plan.manifest_id.clone(),
            labels: self.labels.clone(),
            has_alarms: self.plan.has_alarms(),
            instruments: view.instruments(),
            subjects: cells
                .status
                .as_deref()
                .map(|(status, plan)| super::view::subjects(status, plan))
                .unwrap_or_default(),
            figures: cells.figures.clone(),
            refused: instruments.map(|own| own.refused).sum(),
        }
    }
}
