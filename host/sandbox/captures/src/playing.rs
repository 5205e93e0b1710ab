//! Plays a recording to a plugin.

use std::ops::RangeInclusive;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use futures::future::BoxFuture;
use inquisitor_model::reading::Observation;
use inquisitor_net::conversation::{Player, Tap};
use inquisitor_runtime::request::SessionRequest;
use inquisitor_runtime::{Entropy, Plugin};
use inquisitor_values::{Failure, TimeSpan, Timestamp};

use crate::expected::{Expected, difference, differing_readings};
use crate::recording::{Given, Recording, outcome_of};
use crate::rows::PlayedSource;

/// What a plugin has done with a recording.
pub struct Played {
    /// The result of the call, or the failure of a round before it.
    pub result: Result<Observation, Failure>,
    /// The readings that a failed call had taken.
    salvaged: Option<Observation>,
    /// The times that the plugin's calendar showed during the session.
    pub during: RangeInclusive<Timestamp>,
    /// Where the plugin's requests first differed from the recorded ones.
    pub other_traffic: Option<String>,
    /// Whether the plugin asked for something that the recording lacks, rather than only for less.
    pub(crate) has_departed: bool,
    /// Whether the plugin got all that the recording has.
    has_ended: bool,
}

/// Calls the plugin, and stands in for its devices. The recording overrides what it has of `request`, except for the
/// instrument's parameters.
pub fn play<'a>(
    plugin: &'a Plugin,
    recording: &'a Recording,
    mut request: SessionRequest,
) -> BoxFuture<'a, Played> {
    Box::pin(async move {
        let mut conversations =
            Vec::from_iter(recording.before.iter().map(|round| round.conversation.clone()));
        conversations.push(recording.conversation.clone());
        let player = Arc::new(Player::of_rounds(conversations));
        let other_rows = Arc::new(OnceLock::new());
        request.grants.tap = Some(Tap::Player(player.clone()));
        request.facts.purpose = recording.purpose;

        let mut earlier = recording.before.iter();
        let mut open = None;
        let mut opened = None;
        loop {
            let round = earlier.next();
            let mut request = with_given(
                request.clone(),
                round.map_or(&recording.given, |round| &round.given),
                &other_rows,
            );
            if let Some(name) = round.and_then(|round| round.name.clone()) {
                request.facts.step = name;
            }
            let step = round.and_then(|round| round.step.as_ref()).unwrap_or(&recording.step);
            let started = request.facts.started;
            let opened = *opened.get_or_insert(started);
            let began = Instant::now();
            player.begin_round();
            let report;
            if recording.keeps_session {
                (report, open) = plugin.run_again(open, request, step).await;
            } else {
                report = plugin.run(request, step).await;
            }
            if round.is_none() || report.result.is_err() {
                return Played {
                    result: report.result,
                    salvaged: report.salvaged,
                    during: opened..=started + TimeSpan::from(began.elapsed()),
                    other_traffic: other_rows.get().cloned().or_else(|| player.difference()),
                    has_departed: player.has_departed() || other_rows.get().is_some(),
                    has_ended: player.has_ended() && other_rows.get().is_none(),
                };
            }
        }
    })
}

fn with_given(
    mut request: SessionRequest,
    given: &Given,
    departure: &Arc<OnceLock<String>>,
) -> SessionRequest {
    let time = given.time.and_then(|time| time.as_nanosecond().try_into().ok());
    request.facts.started = time.map_or_else(Timestamp::now, Timestamp::from_nanos);
    request.state = given.state.clone().map(|state| state.0);
    request.handover = given.handover.clone().map(|checkpoint| checkpoint.0);
    request.seed = given.seed.map(|seed| seed.0).or(request.seed);
    request.entropy = given.entropy.map_or(Entropy::FromSeed, |entropy| Entropy::Given(entropy.0));
    if let Some(rows) = &given.rows {
        request.substrate =
            Some(Arc::new(PlayedSource { recorded: rows.clone(), departure: departure.clone() }));
    }
    request
}

impl Played {
    /// Describes each way in which the plugin has not done what the recording expects.
    pub fn differences(&self, recording: &Recording) -> Vec<String> {
        if recording.to_mend.is_some() {
            return self.unmended(recording);
        }
        let mut found = Vec::from_iter(self.other_traffic.clone());
        let outcome = outcome_of(&self.result);
        if outcome == recording.outcome {
            // The recording of a failure need not say which readings came before it.
            let salvaged = if recording.readings.is_empty() { None } else { self.salvaged.as_ref() };
            let readings = self.result.as_ref().ok().or(salvaged).map(Expected::all).unwrap_or_default();
            found.extend(differing_readings(&recording.readings, &readings));
        } else {
            let now = self.result.as_ref().map_or_else(ToString::to_string, |_| outcome.to_owned());
            found.push(difference("outcome", &recording.outcome, &now));
        }
        found
    }

    /// A mended plugin gets through the recording, and then completes or reports an error of another kind. It may go on
    /// with requests that the failed call never made.
    fn unmended(&self, recording: &Recording) -> Vec<String> {
        let mut found = Vec::new();
        if !self.has_ended {
            found.extend(self.other_traffic.clone());
        }
        if let Err(failure) = &self.result {
            let is_reported = matches!(failure, Failure::Failed { .. } | Failure::Unavailable { .. });
            if !is_reported || !self.has_ended || failure.name() == recording.outcome {
                let hint = if is_reported { "\n  if this error is right, keep it with --accept" } else { "" };
                found.push(format!("it still fails\n  {failure}{hint}"));
            }
        }
        found
    }
}
