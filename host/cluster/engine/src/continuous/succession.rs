//! Passes connections and instrument state to the inquiry that takes over after an edit.
//!
//! Both inquiries run on the leader. The successor sends a request before its first round, and the
//! predecessor answers after its last one. The exchange can fail, for example if the leader changes at that
//! moment. The successor then opens its instruments again. Their states always come from the journal.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use inquisitor_journal::{Command, Inquiry, Journal};
use inquisitor_manifest::plan::{Action, Plan, PlannedInstrument, PlannedStep};
use inquisitor_manifest::spec::{PreflightCheck, Substrate};
use inquisitor_sources::{Leaving, keeps_listening};
use inquisitor_values::{InquiryId, InstrumentId};
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::ending::last_rounds;
use crate::commit::commit;
use crate::error::EngineError;
use crate::placement::Home;
use crate::plugin_state;
use crate::run::{Inherited, Progress, Run, sent_before};

/// The time that a predecessor waits for its successor's [`Request`]. The same timeout then applies to the
/// last rounds of the predecessor's listeners.
const PATIENCE: Duration = Duration::from_secs(5);

/// How often a successor looks whether its predecessor has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The channels through which successors reach the inquiries that this host drives, by inquiry id.
#[derive(Default)]
pub(crate) struct Successions(Mutex<HashMap<InquiryId, oneshot::Sender<Request>>>);

pub(crate) struct Request {
    successor: Inquiry,
    answer: oneshot::Sender<Vec<Passed>>,
}

/// What is passed on for a step that the edit did not change.
struct Passed {
    /// The step's position in the successor's plan.
    position: usize,
    home: Option<Home>,
    subscription: Option<String>,
}

impl Successions {
    /// Registers an inquiry, and returns the receiver for the request of its future successor.
    pub(crate) fn expect(&self, id: &InquiryId) -> oneshot::Receiver<Request> {
        let ((sender, request), mut all) = (oneshot::channel(), self.0.lock());
        all.retain(|_, sender| !sender.is_closed());
        all.insert(id.clone(), sender);
        request
    }

    /// Takes over the connections and the states of the predecessor, if the inquiry has one.
    pub(crate) async fn inherit(&self, run: &mut Run<'_>, progress: &Progress) -> Result<(), EngineError> {
        let Some(predecessor) = run.journal.replaced(&run.inquiry.id).await? else {
            return Ok(());
        };
        let sender = self.0.lock().remove(&predecessor);
        if let Some(sender) = sender
            && run.inquiry.steps.is_empty()
        {
            let (answer, passed) = oneshot::channel();
            drop(sender.send(Request { successor: run.inquiry.clone(), answer }));
            let mut names = BTreeMap::new();
            for Passed { position, home, subscription } in passed.await.unwrap_or_default() {
                names.extend(subscription.clone().map(|name| (position, name)));
                run.homes.get_mut().extend(home.map(|home| (position, home)));
                run.inherited.insert(position, Inherited { predecessor: predecessor.clone(), subscription });
            }
            store_subscriptions(run.journal, &run.inquiry.id, names).await?;
        }
        run.sent_before = sent_before(run.journal, run.inquiry).await?;
        inherit_states(run, progress, &predecessor).await
    }
}

/// Stores the names of the sessions that an inquiry has taken over, so that its next driver resumes them.
pub(crate) async fn store_subscriptions(
    journal: &dyn Journal,
    inquiry: &InquiryId,
    names: BTreeMap<usize, String>,
) -> Result<(), EngineError> {
    if names.is_empty() {
        return Ok(());
    }
    let command = Command::Subscriptions { inquiry: inquiry.clone(), names };
    commit(journal, "taking over sessions", command).await.map(drop)
}

async fn inherit_states(
    run: &mut Run<'_>,
    progress: &Progress,
    predecessor: &InquiryId,
) -> Result<(), EngineError> {
    let plan = &run.inquiry.plan;
    let mut wanted = BTreeSet::new();
    let mut must_subscribe = false;
    for (position, step) in plan.steps.iter().enumerate() {
        if plan.probe_interval(step).is_some()
            && progress.state(step).is_none()
            && !progress.went_well(position)
        {
            wanted.extend(step.action.instrument().map(InstrumentId::from));
            must_subscribe |= keeps_listening(plan, step) && !run.inherited.contains_key(&position);
        }
    }
    run.inherited_states = plugin_state::inherited(run.journal, run.inquiry, wanted.clone()).await?;
    // The predecessor reads its last rows as it ends, which changes the states once more. But a step without a subscription
    // cannot wait for that, because nobody would get the messages in the meantime.
    let reads_rows_once = |id: &InstrumentId| plan.source_of_id(id).is_some_and(Substrate::is_read_once);
    if !must_subscribe && run.inherited_states.keys().any(reads_rows_once) {
        let deadline = tokio::time::Instant::now() + 2 * PATIENCE;
        while tokio::time::Instant::now() < deadline
            && run.journal.outline(predecessor).await?.is_some_and(|outline| outline.running)
        {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        run.inherited_states = plugin_state::inherited(run.journal, run.inquiry, wanted).await?;
    }
    Ok(())
}

/// Hands the steps that an edit left unchanged over to the inquiry's successor, if there is one. Returns the
/// positions of those steps.
pub(super) async fn pass_on(
    run: &Run<'_>,
    progress: &mut Progress,
    request: oneshot::Receiver<Request>,
) -> Result<BTreeSet<usize>, EngineError> {
    let id = &run.inquiry.id;
    let plan = &run.inquiry.plan;
    if run.journal.lineage(id).await?.0.successor.is_none() {
        return Ok(BTreeSet::new());
    }
    let Ok(Ok(Request { successor, answer })) = timeout(PATIENCE, request).await else {
        run.listeners.clear();
        return Ok(BTreeSet::new());
    };
    let mut unchanged = unchanged(run.inquiry, &successor);
    // The successor may have to open these sessions again, so their input is read first.
    let listeners = run.listeners.positions();
    last_rounds(run, progress, |position| listeners.contains(&position)).await?;
    run.listeners.clear();
    let listens = |position: usize| keeps_listening(plan, &plan.steps[position]);
    run.executor.sources().leave(id, Leaving::ToSuccessor);
    match timeout(
        PATIENCE,
        last_rounds(run, progress, |position| unchanged.contains_key(&position) && listens(position)),
    )
    .await
    {
        Ok(recorded) => recorded?,
        Err(_) => unchanged.retain(|position, _| !listens(*position)),
    }
    // An inbox ends with its inquiry. So a step that has not read all of it keeps its subscription for its last rounds.
    let with_rows = run.journal.steps_with_rows(id).await?;
    unchanged.retain(|position, _| !(listens(*position) && with_rows.contains(position)));
    let mut closed = Vec::new();
    for (own, step) in plan.steps.iter().enumerate() {
        // Pass the session on or close it. Many devices accept only one client, so an open session must not
        // block a new one.
        if unchanged.contains_key(&own) && !is_tested(&successor.plan, step) {
            run.executor.pass_session(id, &successor.id, &step.name);
        } else {
            closed.push(step.name.as_str());
        }
    }
    // A slow plugin must not hold up the successor. Its session goes on closing in the background.
    let _ = timeout(PATIENCE, run.executor.close_sessions(id, &closed)).await;
    let pass = |(&own, &position): (&usize, &usize)| {
        run.executor.sources().pass_on((id, own), (&successor.id, position));
        let subscription = if listens(own) { Some(run.subscription(own)) } else { None };
        Passed { position, home: run.homes.lock().remove(&own), subscription }
    };
    if answer.send(unchanged.iter().map(pass).collect()).is_err() {
        run.executor.forget(&successor.id);
    }
    Ok(unchanged.into_keys().collect())
}

/// Returns whether the plan opens the step's instrument for a self-test or for a preflight availability
/// check.
fn is_tested(plan: &Plan, step: &PlannedStep) -> bool {
    plan.preflight.contains(&PreflightCheck::InstrumentAvailability)
        || plan.steps.iter().any(|other| {
            matches!(other.action, Action::SelfTest { .. })
                && other.action.instrument() == step.action.instrument()
        })
}

/// Finds the repeated steps that call the same instrument in the same way in both plans. Returns a map from
/// their old positions to their new ones.
fn unchanged(before: &Inquiry, after: &Inquiry) -> HashMap<usize, usize> {
    let call = |Inquiry { plan, .. }: &Inquiry, step: &PlannedStep| {
        plan.probe_interval(step)?;
        let instrument = plan.instruments.get(step.action.instrument()?)?.clone();
        let mut instrument = PlannedInstrument {
            signer: None,
            script_line: None,
            only_reads_rows: false,
            probe_interval: None,
            calibrations: Vec::new(),
            ..instrument
        };
        // A new version keeps the step's host and its messages. The executor closes the session of the old version.
        if let Some(new) = after.plan.instruments.get(step.action.instrument()?) {
            instrument.version.clone_from(&new.version);
            instrument.digest.clone_from(&new.digest);
            instrument.quantities.clone_from(&new.quantities);
        }
        Some((
            instrument,
            step.action.clone(),
            step.at_most_once,
            plan.source_of_step(step).cloned(),
            plan.limits.clone(),
        ))
    };
    let positions: HashMap<&str, usize> =
        after.plan.steps.iter().enumerate().map(|(at, step)| (step.name.as_str(), at)).collect();
    let pair = |(own, step): (usize, &PlannedStep)| {
        let position = *positions.get(step.name.as_str())?;
        (call(before, step)? == call(after, &after.plan.steps[position])?).then_some((own, position))
    };
    // An open session keeps its grants and limits. So sessions are passed on only if the edit keeps the
    // limits and removes no grant. It may add grants, such as the address of a new device.
    let old = &before.plan.capabilities;
    let new = &after.plan.capabilities;
    let keeps_grants = new.only_add_to(old) && before.bounds.limits == after.bounds.limits;
    before.plan.steps.iter().enumerate().filter(|_| keeps_grants).filter_map(pair).collect()
}
