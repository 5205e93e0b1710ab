//! Replays the recent rounds of a watch with another version of its plugin.

use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_api_types::rollouts::{ReplayOutcome, Replayed};
use inquisitor_captures::Comparison;
use inquisitor_engine::plugin_state::are_compatible;
use inquisitor_journal::{Attempted, Inquiry};
use inquisitor_runtime::Plugin;
use inquisitor_values::text::bounded;
use tokio::time::Instant;

use crate::queries::captures::Replayer;
use crate::queries::failures::StepOf;
use crate::state::App;

/// The number of rounds with readings that are replayed for each step.
const ROUNDS: usize = 5;
/// They are chosen among this many of the latest attempts.
const SEARCHED: usize = 20;

/// Returns the results by instrument and outcome. No replay begins after `deadline`.
pub(super) async fn recent_rounds(
    app: &App,
    inquiry: &Arc<Inquiry>,
    other: &Plugin,
    deadline: Instant,
) -> Result<Vec<Replayed>> {
    let mut steps = StepOf::all(inquiry);
    steps.retain(|step| step.is_repeated() && step.instrument().plugin == other.description().name);
    let mut results: Vec<Replayed> = Vec::new();
    for step in steps {
        let mut attempts = step.latest(app, SEARCHED).await?;
        attempts.retain(|attempt| attempt.record.result.readings() > 0);
        for attempt in attempts.iter().take(ROUNDS) {
            let comparison = if Instant::now() < deadline {
                compare(app, &step, attempt, other).await?
            } else {
                Comparison::Unknown("the time for replays is over".to_owned())
            };
            let (outcome, detail) = match comparison {
                Comparison::Same => (ReplayOutcome::Same, None),
                Comparison::Differs(first) => (ReplayOutcome::Differs, Some(first)),
                Comparison::Fails(failure) => (ReplayOutcome::Fails, Some(failure.to_string())),
                Comparison::Unknown(why) => (ReplayOutcome::Unknown, Some(why)),
            };
            let instrument = step.instrument_id().to_owned();
            match results.iter_mut().rfind(|one| one.instrument == instrument && one.outcome == outcome) {
                Some(result) => result.rounds += 1,
                None => {
                    results.push(Replayed { instrument, outcome, rounds: 1, detail: detail.map(bounded) });
                }
            }
        }
    }
    Ok(results)
}

async fn compare(app: &App, step: &StepOf, attempt: &Attempted, other: &Plugin) -> Result<Comparison> {
    let replayer = Replayer::new(app, step).await?;
    let recorded = replayer.recorded();
    let keeps_state = are_compatible(&step.instrument().version, &other.description().version);
    Ok(match recorded.capture(&replayer.earlier(attempt).await?, attempt).await {
        Ok(capture) => recorded.compare(capture, other, keeps_state).await,
        Err(why) => Comparison::Unknown(why.to_string()),
    })
}
