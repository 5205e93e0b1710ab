//! Starts the steps that are ready, in the order of the plan, and skips those whose inputs have failed.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use inquisitor_manifest::plan::PlannedStep;
use inquisitor_model::cause::SkipReason;

use super::context::Run;
use super::progress::{Done, Finished, Progress};
use crate::error::EngineError;
use crate::signals::Stop;

/// Returns the message for a step that is skipped because its dependency at position `missing` has no result.
pub(crate) fn skip_reason(steps: &[PlannedStep], missing: usize) -> String {
    format!("it depends on `{}`, which has no result", steps[missing].name)
}

/// The steps that are currently running.
pub(crate) type RunningSteps<'a> =
    FuturesUnordered<Pin<Box<dyn Future<Output = Result<Option<Finished>, EngineError>> + Send + 'a>>>;

impl Run<'_> {
    /// Runs the first round of the steps that are `wanted` and not done, in the plan's order. No step waits
    /// for a step that is not wanted. Returns `Some` with the reason if the inquiry must stop.
    pub(crate) async fn schedule(
        &self,
        progress: &mut Progress,
        wanted: impl Fn(&PlannedStep) -> bool,
    ) -> Result<Option<Stop>, EngineError> {
        let steps = &self.inquiry.plan.steps;
        let mut ready_steps = self.ready_steps(progress, wanted);
        let mut running = RunningSteps::new();
        let mut stopped = None;
        loop {
            if stopped.is_none() {
                self.start_ready(&mut ready_steps, progress, &mut running).await?;
                if ready_steps.is_finished() {
                    return Ok(None);
                }
            }
            let finished = tokio::select! {
                biased;
                stop = self.signals.stopped(), if stopped.is_none() => match stop {
                    // Running steps finish; no other step is started.
                    Stop::HandedBack => {
                        stopped = Some(Stop::HandedBack);
                        continue;
                    }
                    stop => return Ok(Some(stop)),
                },
                finished = running.next() => finished,
            };
            let Some(finished) = finished else { return Ok(stopped) };
            let Some(recorded) = finished? else { continue };
            let step = &steps[recorded.position];
            progress.note(step, &recorded);
            ready_steps.finish(recorded.position);
            if let Some(record) = &recorded.record
                && let Some(stop) = Box::pin(self.review(recorded.position, record, progress)).await?
            {
                return Ok(Some(stop));
            }
        }
    }

    /// Returns a [`ReadySteps`] tracker for the steps that are `wanted` and not done.
    pub(crate) fn ready_steps(
        &self,
        progress: &Progress,
        wanted: impl Fn(&PlannedStep) -> bool,
    ) -> ReadySteps {
        ReadySteps::new(&self.inquiry.plan.steps, |position, step| {
            wanted(step) && !progress.done.contains_key(&position)
        })
    }

    /// Starts the first round of the steps that are ready, while workers are free. Returns the steps of a watch that
    /// were skipped. In any other inquiry, a skipped step ends like one that runs, so that it is reviewed too.
    pub(crate) async fn start_ready<'s>(
        &'s self,
        ready_steps: &mut ReadySteps,
        progress: &mut Progress,
        running: &mut RunningSteps<'s>,
    ) -> Result<Vec<usize>, EngineError> {
        let steps = &self.inquiry.plan.steps;
        let mut skipped = Vec::new();
        while running.len() < self.workers() + self.leases.exempt_rounds()
            && let Some(position) = ready_steps.take_ready()
        {
            let step = &steps[position];
            let so_far = progress.of_step(position);
            if let Some(missing) = progress.missing_need(step) {
                let reason = match progress.done[&missing] {
                    Done::WithFailedCheck => {
                        format!("it depends on `{}`, which did not pass", steps[missing].name)
                    }
                    Done::Well | Done::Badly => skip_reason(steps, missing),
                };
                let skipping = self.skip(position, 0, so_far, SkipReason::Other(reason));
                if !self.continuous {
                    running.push(Box::pin(async { skipping.await.map(Some) }));
                    continue;
                }
                let recorded = skipping.await?;
                progress.note(step, &recorded);
                ready_steps.finish(position);
                skipped.push(position);
            } else {
                running.push(Box::pin(self.step(position, 0, so_far, progress.state(step), None)));
            }
        }
        Ok(skipped)
    }
}

/// Tracks which steps are ready to start, and how many predecessors each other step still waits for.
pub(crate) struct ReadySteps {
    /// For each waiting step, the number of its predecessors that are not done.
    waiting: BTreeMap<usize, usize>,
    /// For each step, the positions of the steps that come after it.
    followers: Vec<Vec<usize>>,
    ready: BTreeSet<usize>,
    unfinished: BTreeSet<usize>,
}

impl ReadySteps {
    /// Tracks the steps for which `runs` returns true. A step that does not run never blocks another step.
    fn new(steps: &[PlannedStep], runs: impl Fn(usize, &PlannedStep) -> bool) -> Self {
        let runs: Vec<bool> = steps.iter().enumerate().map(|(position, step)| runs(position, step)).collect();
        let mut ready_steps = Self {
            waiting: BTreeMap::new(),
            followers: vec![Vec::new(); steps.len()],
            ready: BTreeSet::new(),
            unfinished: (0..steps.len()).filter(|position| runs[*position]).collect(),
        };
        for (position, step) in steps.iter().enumerate().filter(|(position, _)| runs[*position]) {
            let open: Vec<usize> = step.after.iter().copied().filter(|before| runs[*before]).collect();
            if open.is_empty() {
                ready_steps.ready.insert(position);
            } else {
                ready_steps.waiting.insert(position, open.len());
                for before in open {
                    ready_steps.followers[before].push(position);
                }
            }
        }
        ready_steps
    }

    fn take_ready(&mut self) -> Option<usize> {
        self.ready.pop_first()
    }

    fn is_finished(&self) -> bool {
        self.unfinished.is_empty()
    }

    pub(crate) fn has_started_all(&self) -> bool {
        self.ready.is_empty() && self.waiting.is_empty()
    }

    pub(crate) fn finish(&mut self, position: usize) {
        for follower in std::mem::take(&mut self.followers[position]) {
            if let Some(open) = self.waiting.get_mut(&follower) {
                *open -= 1;
                if *open == 0 {
                    self.waiting.remove(&follower);
                    self.ready.insert(follower);
                }
            }
        }
        self.unfinished.remove(&position);
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_manifest::plan::Action;

    use super::*;

    fn step(name: &str, after: &[usize], needs: &[usize]) -> PlannedStep {
        PlannedStep {
            name: name.into(),
            phase: "execution".into(),
            action: Action::Close,
            after: after.to_vec(),
            needs: needs.to_vec(),
            break_on_failure: false,
            at_most_once: false,
            ..PlannedStep::default()
        }
    }

    #[test]
    fn a_step_becomes_ready_when_all_before_it_are_done() {
        let steps = [step("a", &[], &[]), step("b", &[], &[]), step("c", &[0, 1], &[])];
        let mut ready_steps = ReadySteps::new(&steps, |_, _| true);
        assert_eq!(
            (ready_steps.take_ready(), ready_steps.take_ready(), ready_steps.take_ready()),
            (Some(0), Some(1), None)
        );
        ready_steps.finish(1);
        assert_eq!(ready_steps.take_ready(), None);
        ready_steps.finish(0);
        assert_eq!(ready_steps.take_ready(), Some(2));
    }

    #[test]
    fn steps_that_do_not_run_hold_nothing_back() {
        let steps = [step("a", &[], &[]), step("b", &[0], &[]), step("c", &[0, 1], &[])];
        let mut ready_steps = ReadySteps::new(&steps, |position, _| position != 0);
        assert_eq!(ready_steps.take_ready(), Some(1));
        ready_steps.finish(1);
        assert_eq!(ready_steps.take_ready(), Some(2));
    }
}
