//! Continuous inquiries: instruments with a probe interval are observed in rounds, and the finding is updated as readings arrive.

mod alarms;
mod before_log;
mod copies;
mod ending;
mod observe;
mod present;
mod schedule;
mod succession;
#[cfg(test)]
mod tests;
mod updates;

use futures::FutureExt as _;
use inquisitor_policy::Origin;

use self::alarms::Alarms;
pub(crate) use self::before_log::convert;
pub(crate) use self::present::Inboxes;
pub(crate) use self::succession::Successions;
pub use self::updates::LONGEST_UNSTORED;
use self::updates::Updates;
use crate::archiver::Archiver;
use crate::conclude::{Concluder, Notices};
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
    let inquiry = run.inquiry;
    let observer = run.observer.clone();
    let archiver = Archiver::new(concluder, inquiry);
    let keeper = Keeper { concluder, inquiry, archiver: &archiver };
    let alarms = Alarms::new(concluder, inquiry);
    if inquiry.plan.site.is_none() {
        run.block.present = Some(alarms.present.clone());
    }
    let updates = || Updates::new(&alarms, notices, observer.as_ref(), inboxes.open(&inquiry.id));

    let first_rounds = run.ready_steps(progress, |step| !step.is_final());
    let observed = tokio::select! {
        biased;
        stop = observe::observe(run, progress, first_rounds, &alarms, &archiver).boxed() => stop,
        error = alarms.keep().boxed() => Err(error),
        error = updates().keep().boxed() => Err(error),
        error = archiver.keep().boxed() => Err(error),
        never = keeper.keep().boxed() => match never {},
    };
    concluder.vitals.expect(&inquiry.id, None);
    let stop = match observed {
        // Only a person or the manifest ends a watch. The command line has nobody who would try again.
        Err(EngineError::Unjudged { message }) if inquiry.origin == Origin::Local => {
            Stop::NoFinding { message }
        }
        stop => stop?,
    };
    let stop = match stop {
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
    if stop.is_none() {
        // The last rounds may open or close an alarm. If they cannot be judged, the final finding fails too and says why.
        let judge_last_rounds = async {
            alarms.is_ending.cancel();
            if inquiry.plan.has_alarms() {
                updates().update().await?;
            }
            alarms.finish().await
        };
        match judge_last_rounds.boxed().await {
            Err(EngineError::Unjudged { .. }) => {}
            judged => judged?,
        }
        concluder.vitals.expect(&inquiry.id, None);
    }
    if stop != Some(Stop::HandedBack) {
        archiver.finish().boxed().await?;
        keeper.finish().boxed().await?;
    }
    Ok(stop)
}
