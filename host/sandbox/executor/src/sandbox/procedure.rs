//! Decides whether an instrument stays open between the steps of a procedure, so that its driver resets the device once.

use std::collections::HashMap;
use std::time::Duration;

use inquisitor_attempts::recording::{EarlierCalls, SessionUse};
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_runtime::{Plugin, Session, Tape};

use crate::attempt::{Attempt, may_share_session};
use crate::devices::{Device, Devices};
use crate::recording::Taped;

/// Each repetition of a `stable` step stores the tapes of all before it. Beyond this size, the instrument opens again.
const MAX_REPEATED_TAPE: usize = 256 << 10;
/// The leader closes its own sessions when the procedure ends, so they need no real limit.
const PATIENCE_ON_LEADER: Duration = Duration::from_secs(365 * 24 * 3600);
/// Another host does not learn that a procedure has ended early. It allows this long for a call, and for a question.
const PATIENCE_FOR_CALL: Duration = Duration::from_secs(60);
const PATIENCE_FOR_QUESTION: Duration = Duration::from_secs(3600);

/// The step that has left a session open.
pub(super) struct LastStep {
    position: usize,
    /// The session ends when another instrument uses one of these.
    pub(super) devices: Devices,
    /// The recording so far, if the step may be repeated until it is stable.
    repeatable: Option<Taped>,
}

/// Returns whether a plugin's parameters keep their meaning in a session of several steps. A plugin that knows
/// nothing of such sessions relies on sending its setup in each step.
pub(super) fn suits(plugin: &Plugin, attempt: &Attempt<'_>) -> bool {
    let has_setup = attempt.inquiry.plan.named_device(attempt.step).is_some_and(|named| named.has_setup);
    plugin.description().knows_procedures() || !has_setup
}

impl LastStep {
    /// Returns how long a session may wait for its next step. Returns `None` if it must be closed now.
    pub(super) fn leave(attempt: &Attempt<'_>, session: &Session, taped: &Taped) -> Option<(Self, Duration)> {
        // The next step would take what the device has sent meanwhile for a fresh reading.
        if session.is_listening() {
            return None;
        }
        let plan = &attempt.inquiry.plan;
        let position = plan.steps.iter().position(|step| step.name == attempt.step.name)?;
        let connected = Vec::from_iter(session.devices().iter().map(|address| Device::at(address)));
        let devices = Devices::used_by(plan, attempt.step).narrowed_to(&connected);
        let next = next_use(plan, position, &devices)?;
        let patience = if attempt.is_counted {
            plan.steps[position..=next]
                .iter()
                .map(longest_duration)
                .fold(Duration::ZERO, Duration::saturating_add)
        } else {
            PATIENCE_ON_LEADER
        };
        let mut repeatable = None;
        if attempt.step.stable.is_some() {
            repeatable = taped.tape.continued(MAX_REPEATED_TAPE).map(|tape| Taped { tape, ..*taped });
        }
        Some((Self { position, devices, repeatable }, patience.min(PATIENCE_ON_LEADER)))
    }

    /// Returns whether the attempt can go on with the session, and be replayed later.
    pub(super) fn leads_to(&self, attempt: &Attempt<'_>, session: &Session) -> bool {
        let is_next_repetition =
            self.repeatable.is_some() && session.attempt().saturating_add(1) == attempt.number;
        (!self.is_step_of(attempt) || is_next_repetition) && session.settle_connections()
    }

    /// Returns the recording of an attempt that goes on with the session. `tape` is empty.
    pub(super) fn next_recording(&self, attempt: &Attempt<'_>, session: &Session, tape: Tape) -> Taped {
        if let Some(mut taped) = self.repeatable.clone()
            && self.is_step_of(attempt)
        {
            taped.earlier.repetitions += 1;
            return taped;
        }
        let earlier = EarlierCalls { step: Some(self.position), repetitions: 0 };
        Taped { tape, session: SessionUse::Continues(session.attempt()), earlier }
    }

    fn is_step_of(&self, attempt: &Attempt<'_>) -> bool {
        attempt.inquiry.plan.steps[self.position].name == attempt.step.name
    }
}

/// Returns the position up to which the session of a step is needed. Returns `None` if no step needs it before
/// another session may use its devices. That session may be on another host, where it could not close this one.
fn next_use(plan: &Plan, position: usize, devices: &Devices) -> Option<usize> {
    let own = &plan.steps[position];
    let has_ended = awaited_by(plan, position);
    let followers = plan.first_awaited(|earlier| earlier == position);
    let mut uses_devices = HashMap::new();
    let mut next = None;
    let mut is_interrupted = false;
    for (other, step) in plan.steps.iter().enumerate() {
        let Some(instrument) = step.action.instrument() else { continue };
        let shares_devices = || Devices::used_by(plan, step).shared_with(devices).is_some();
        if has_ended[other]
            || step.is_cleanup
            || !*uses_devices.entry(instrument).or_insert_with(shares_devices)
        {
            continue;
        }
        let continues = own.action.instrument() == Some(instrument) && may_share_session(step);
        let is_parallel = followers[other].is_none();
        // No step can continue a repetition of a `stable` step, because that has no record.
        if is_parallel && (!continues || own.stable.is_some()) {
            return None;
        }
        is_interrupted |= !continues;
        if next.is_none() && !is_interrupted {
            next = Some(other.max(position));
        }
    }
    if own.stable.is_some() { next.or(Some(position)) } else { next }
}

/// Marks a step, and all steps that it waits for.
fn awaited_by(plan: &Plan, position: usize) -> Vec<bool> {
    let mut is_marked = vec![false; plan.steps.len()];
    let mut pending = vec![position];
    while let Some(step) = pending.pop() {
        if !std::mem::replace(&mut is_marked[step], true) {
            pending.extend(&plan.steps[step].after);
        }
    }
    is_marked
}

fn longest_duration(step: &PlannedStep) -> Duration {
    let work =
        if matches!(step.action, Action::Ask { .. }) { PATIENCE_FOR_QUESTION } else { PATIENCE_FOR_CALL };
    let settling = step.stable.as_ref().map(|stable| stable.timeout);
    work + Duration::from(step.wait.unwrap_or_default()) + Duration::from(settling.unwrap_or_default())
}
