//! Continuous inquiries: instruments with a probe interval are observed in rounds, and the finding is updated as readings arrive.

mod ending;
mod observe;
mod present;
mod refills;
mod schedule;
mod succession;
#[cfg(test)]
mod tests;
mod updates;

use std::sync::Arc;

use futures::FutureExt as _;
use inquisitor_policy::Origin;
use tokio_util::sync::CancellationToken;

pub(crate) use self::present::Inboxes;
pub(crate) use self::succession::Successions;
use self::updates::Updates;
use crate::archiver::Archiver;
use crate::conclude::{Concluder, Notices, Update};
use crate::error::EngineError;
use crate::periods::Keeper;
use crate::run::{Progress, Run};
use crate::signals::Stop;

/// Runs rounds until the inquiry is stopped, and then runs its final steps. Returns `None` if every step has
/// its record.
pub(crate) async fn work(
    run: &mut Run<'_>,
    progress: &mut Progress,
    concluder: &Concluder,
    notices: &Notices<'_>,
    inboxes: &Inboxes,
    request: tokio::sync::oneshot::Receiver<succession::Request>,
) -> Result<Option<Stop>, EngineError> {
    let archiver = Archiver::new(concluder, run.inquiry).await?;
    let keeper = Keeper { concluder, inquiry: run.inquiry, archiver: &archiver };
    let first_rounds = run.ready_steps(progress, |step| !step.is_final());
    let updates = Updates::new(run, concluder, notices, inboxes.open(&run.inquiry.id));
    let stop = tokio::select! {
        biased;
        stop = observe::observe(run, progress, first_rounds, updates, &archiver).boxed() => stop?,
        error = archiver.keep().boxed() => return Err(error),
        never = keeper.keep().boxed() => match never {},
    };
    concluder.vitals.expect(&run.inquiry.id, None);
    let stop = match stop {
        // Only a person or the manifest ends a watch. The command line has nobody who would try again.
        Stop::NoFinding { message } if run.inquiry.origin != Origin::Local => {
            return Err(EngineError::Unjudged { message });
        }
        Stop::Asked | Stop::TimedOut => {
            // Cancel the calls in flight, because their results are not needed.
            run.end_calls().await;
            run.signals = run.signals.while_ending();
            let passed = succession::pass_on(run, progress, request).boxed().await?;
            ending::end(run, progress, &passed).boxed().await?
        }
        Stop::HandedBack => ending::hand_over(run, progress).await.map(|()| Some(Stop::HandedBack))?,
        stop => Some(stop),
    };
    if stop.is_none() && run.inquiry.plan.has_alarms() {
        // Update the finding once more, because the last rounds may open or close an alarm. If this finding
        // cannot be computed, the final finding fails too and reports the reason.
        let plan = Arc::new(run.inquiry.plan.clone());
        let _ =
            concluder.update(run.inquiry, plan, Update::default(), CancellationToken::new()).boxed().await?;
    }
    if stop != Some(Stop::HandedBack) {
        archiver.finish().boxed().await?;
        keeper.finish().boxed().await?;
    }
    Ok(stop)
}
