//! Makes a recording from a round that a host has run.
//!
//! The round's own component replays its tape with a placeholder for each secret. So a capture shows nothing that the
//! holder of a bundle could not find out.

use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_attempts::recording::{Recording as Stored, SessionUse};
use inquisitor_attempts::{Attached, Attempted, StepRecord, StepResult};
use inquisitor_codec::{decode_readings, decompress};
use inquisitor_executor::Replay;
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_manifest::secret;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::reading::Observation;
use inquisitor_net::conversation::Data;
use inquisitor_net::conversation::secrets::HIDDEN;
use inquisitor_runtime::request::{Facts, Limits, SessionRequest};
use inquisitor_runtime::transcriber::{MAX_SENT_BYTES, Transcriber};
use inquisitor_runtime::{Plugin, Purpose, Session};
use inquisitor_values::{Digest, Failure, InquiryId, Timestamp};

use crate::expected::Expected;
use crate::playing::{Played, play};
use crate::recording::{Given, Recording, Round, Seed, outcome_of};
use crate::stream;

/// The most rounds that a capture has between the opening of its session and its own round.
const MAX_EARLIER_ROUNDS: usize = 20;
/// The time limit for the replay of a call that ran out of time. It may be in an endless loop.
const ENDLESS_CALL: Duration = Duration::from_secs(2);

/// Reads the large parts of records.
pub trait Blobs: Sync {
    /// Returns a tape or readings by their digest, or says why they are missing.
    fn read<'a>(&'a self, digest: &'a Digest) -> BoxFuture<'a, Result<Vec<u8>, String>>;
}

/// Why a round cannot be captured.
#[derive(Debug, thiserror::Error)]
pub enum CaptureError {
    /// The round has no call of `observe`.
    #[error("the host did not call the plugin")]
    NoCall,
    /// The host has stored this reason in place of the tape.
    #[error("{0}")]
    NotRecorded(String),
    /// The rows are not on the tape.
    #[error("its rows came from a file; give that file to `inquisitor plugin call --substrate`")]
    RowsOfFile,
    /// The round continued a session that cannot be restored.
    #[error("the round that opened its connection is not kept, or cannot be replayed")]
    NoOpening,
    /// The plugin sent too much.
    #[error("the plugin sent more than {MAX_SENT_BYTES} bytes")]
    TooLarge,
    /// A part of the record is missing, damaged or too large.
    #[error("its recording cannot be read: {0}")]
    Unreadable(String),
}

fn unreadable(error: impl std::fmt::Display) -> CaptureError {
    CaptureError::Unreadable(error.to_string())
}

/// A round as a recording.
pub struct Capture {
    /// The recording. Secrets that the manifest does not name are still in it.
    pub recording: Recording,
    /// Whether the replay ended as the round did. If not, the plugin depends on something that is not recorded.
    pub is_reproduced: bool,
}

/// A step whose rounds can be captured.
pub struct RecordedStep<'a> {
    /// The inquiry that ran the step.
    pub inquiry: &'a InquiryId,
    /// Its plan.
    pub plan: &'a Plan,
    /// The step.
    pub step: &'a PlannedStep,
    /// The component that the plan names.
    pub plugin: &'a Plugin,
    /// The limits of each call.
    pub limits: Limits,
    /// The store of the records.
    pub blobs: &'a dyn Blobs,
}

/// Returns the step and the number of the attempt of a procedure whose session this attempt continues.
pub fn continued_attempt(attempt: &Attempted) -> Option<(usize, u32)> {
    attempt.record.recording.as_ref()?.continued_attempt()
}

/// A session that is being replayed.
struct Replaying {
    /// The time limit of each call. A session keeps the limit with which it was opened.
    wall: Duration,
    transcriber: Transcriber,
    open: Option<Session>,
    /// The calls before the latest one.
    before: Vec<Round>,
    /// Whether the last round ended as its record says.
    is_reproduced: bool,
}

impl Replaying {
    fn new(wall: Duration) -> Self {
        Self {
            wall,
            transcriber: Transcriber::default(),
            open: None,
            before: Vec::new(),
            is_reproduced: false,
        }
    }
}

impl RecordedStep<'_> {
    /// Captures an attempt, and tries the recording with the same component. `earlier` has the attempts before it that
    /// are still known, oldest first. In a procedure, these are all attempts of its session.
    ///
    /// # Errors
    /// See [`CaptureError`].
    pub fn capture<'a>(
        &'a self,
        earlier: &'a [Attempted],
        attempt: &'a Attempted,
    ) -> BoxFuture<'a, Result<Capture, CaptureError>> {
        Box::pin(async move {
            let spliced = self.transcribe(earlier, attempt).await?;
            let Some(before) = self.unbroken_stream(earlier, attempt).await? else {
                return self.tried(spliced, &attempt.record).await;
            };
            let recording = Recording { before, ..spliced.recording.clone() };
            let unbroken = self.tried(Capture { recording, is_reproduced: true }, &attempt.record).await?;
            if unbroken.is_reproduced {
                return Ok(unbroken);
            }
            self.tried(Capture { is_reproduced: false, ..spliced }, &attempt.record).await
        })
    }

    async fn tried(&self, mut capture: Capture, record: &StepRecord) -> Result<Capture, CaptureError> {
        if ran_out_of_time(record) {
            return Ok(capture);
        }
        let played = self.play(self.plugin, &capture.recording).await;
        capture.is_reproduced &=
            played.other_traffic.is_none() && self.agrees(record, &played.result).await?;
        if record.result.is_completed() {
            capture.recording.expect(&played.result, &played.during);
        }
        Ok(capture)
    }

    /// Returns rounds whose input leads up to the attempt without a gap, if its device sends by itself.
    async fn unbroken_stream(
        &self,
        earlier: &[Attempted],
        attempt: &Attempted,
    ) -> Result<Option<Vec<Round>>, CaptureError> {
        let latest = stream::rounds_before(earlier, attempt);
        let Some(first) = latest.first() else { return Ok(None) };
        if is_opening(first) {
            return Ok(Some(self.transcribe_after(&latest, attempt).await?.recording.before));
        }
        let opening = earlier.iter().rfind(|one| is_opening(one)).ok_or(CaptureError::NoOpening)?;
        let mut joined = self.replay(self.step, opening, &mut Replaying::new(self.limits.wall)).await?;
        let mut input = Vec::new();
        for round in latest {
            // The gap may make this replay fail, but only after it has read its input.
            input.push(self.transcribe_after(&[opening], round).await?.recording.conversation);
        }
        stream::connect_later(&mut joined.conversation, &input);
        Ok(Some(vec![joined]))
    }

    /// Like [`Self::capture`], but only recovers the traffic. It never waits for a recorded device.
    ///
    /// # Errors
    /// See [`CaptureError`].
    pub fn transcribe<'a>(
        &'a self,
        earlier: &'a [Attempted],
        attempt: &'a Attempted,
    ) -> BoxFuture<'a, Result<Capture, CaptureError>> {
        Box::pin(async move {
            if !matches!(attempt.record.session(), Some(SessionUse::Continues(_))) {
                return self.transcribe_after(&[], attempt).await;
            }
            if continued_attempt(attempt).is_some() {
                return self.transcribe_step(earlier, attempt).await;
            }
            let opening = earlier.iter().rposition(is_opening).ok_or(CaptureError::NoOpening)?;
            let mut before = vec![&earlier[opening]];
            let shortest = self.transcribe_after(&before, attempt).await?;
            if shortest.is_reproduced {
                return Ok(shortest);
            }
            // The plugin remembers something of the rounds between, such as half a frame or the number of a request.
            before.extend(&earlier[(opening + 1).max(earlier.len().saturating_sub(MAX_EARLIER_ROUNDS))..]);
            match self.transcribe_after(&before, attempt).await {
                Ok(longer) if longer.is_reproduced => Ok(longer),
                _ => Ok(shortest),
            }
        })
    }

    /// Transcribes a step of a procedure after the first and the latest steps of its session.
    async fn transcribe_step(
        &self,
        earlier: &[Attempted],
        attempt: &Attempted,
    ) -> Result<Capture, CaptureError> {
        if !earlier.first().is_some_and(is_opening) {
            return Err(CaptureError::NoOpening);
        }
        let mut before = Vec::new();
        for (one, next) in earlier.iter().zip(earlier[1..].iter().chain([attempt])) {
            let step = continued_attempt(next).and_then(|(position, _)| self.plan.steps.get(position));
            before.push((step.ok_or(CaptureError::NoOpening)?, one));
        }
        before.drain(1..before.len().saturating_sub(MAX_EARLIER_ROUNDS).max(1));
        self.transcribe_calls(&before, attempt).await
    }

    async fn transcribe_after(
        &self,
        before: &[&Attempted],
        attempt: &Attempted,
    ) -> Result<Capture, CaptureError> {
        let before = Vec::from_iter(before.iter().map(|round| (self.step, *round)));
        self.transcribe_calls(&before, attempt).await
    }

    async fn transcribe_calls(
        &self,
        before: &[(&PlannedStep, &Attempted)],
        attempt: &Attempted,
    ) -> Result<Capture, CaptureError> {
        let step = self.step.with_readings(&attempt.record.sent_readings);
        let Action::Observe { instrument, parameters, .. } = &step.action else {
            return Err(CaptureError::NoCall);
        };
        let instrument = self.plan.instruments.get(instrument).ok_or(CaptureError::NoCall)?;
        let mut replaying =
            Replaying::new(if ran_out_of_time(&attempt.record) { ENDLESS_CALL } else { self.limits.wall });
        for (step, earlier) in before {
            let round = self.replay(step, earlier, &mut replaying).await?;
            replaying.before.push(round);
            if replaying.open.is_none() {
                return Err(CaptureError::NoOpening);
            }
        }
        let Round { given, conversation, .. } = self.replay(self.step, attempt, &mut replaying).await?;
        let mut recording = Recording {
            purpose: Purpose::of(self.plan, self.step),
            keeps_session: attempt.record.session() != Some(SessionUse::Once),
            before: replaying.before,
            given,
            ..Recording::new(
                with_placeholders(&instrument.parameters)?,
                with_placeholders(parameters)?,
                conversation,
            )
        };
        if let StepResult::Failed(failure) = &attempt.record.result {
            recording.outcome = failure.name().to_owned();
            recording.to_mend = Some(failure.to_string());
        }
        Ok(Capture { recording, is_reproduced: replaying.is_reproduced })
    }

    async fn replay(
        &self,
        step: &PlannedStep,
        attempt: &Attempted,
        replaying: &mut Replaying,
    ) -> Result<Round, CaptureError> {
        let record = &attempt.record;
        let step = step.with_readings(&record.sent_readings);
        let mut replay = Replay {
            inquiry: self.inquiry,
            plan: self.plan,
            step: &step,
            round: attempt.round,
            attempt: attempt.attempt,
            started: record.started,
            tape: replaying.transcriber.playing(self.tape(record).await?),
            placeholder: HIDDEN,
            wall: Some(replaying.wall),
            session: record.session().unwrap_or_default(),
            tapes_rows: true,
            rows: None,
        };
        let earlier = record.recording.as_ref().map(Stored::earlier_calls).unwrap_or_default();
        for repetition in replay.split_repetitions(earlier) {
            repetition.run(self.plugin, &mut replaying.open).await.map_err(unreadable)?;
            if replaying.open.is_none() {
                return Err(CaptureError::NoOpening);
            }
            replaying.before.push(self.latest_call(&step, record, &replaying.transcriber)?);
        }
        let replayed = replay.run(self.plugin, &mut replaying.open).await.map_err(unreadable)?;
        // The tape of a call that ran out of time ends in the middle of that call.
        replaying.is_reproduced = (ran_out_of_time(record) && replayed.result.is_err())
            || self.agrees(record, &replayed.result).await?;
        self.latest_call(&step, record, &replaying.transcriber)
    }

    fn latest_call(
        &self,
        step: &PlannedStep,
        record: &StepRecord,
        transcriber: &Transcriber,
    ) -> Result<Round, CaptureError> {
        let seen = transcriber.take().ok_or(CaptureError::TooLarge)?;
        let seed = match &record.transcript {
            Some(Attached::Inline(transcript)) if transcript.seed != [0; 32] => Some(Seed(transcript.seed)),
            _ => None,
        };
        let given = Given {
            time: Some(record.started.to_jiff()),
            state: seen.state.map(Data),
            handover: seen.handover.map(Data),
            seed,
            entropy: seen.entropy.map(Seed),
            rows: seen.rows,
        };
        let mut round = Round { given, conversation: seen.conversation, ..Round::default() };
        if let Action::Observe { parameters, .. } = &step.action
            && step.name != self.step.name
        {
            round.name = Some(step.name.clone());
            round.step = Some(with_placeholders(parameters)?);
        }
        Ok(round)
    }

    async fn tape(&self, record: &StepRecord) -> Result<Vec<u8>, CaptureError> {
        let stored = match &record.recording {
            None => return Err(CaptureError::NoCall),
            Some(Stored::Missing { why, .. }) => return Err(CaptureError::NotRecorded(why.clone())),
            Some(Stored::Kept { files: Some(_), .. }) => return Err(CaptureError::RowsOfFile),
            Some(Stored::Kept { tape, .. }) => tape,
        };
        let compressed = match stored.blob() {
            Some(digest) => self.blobs.read(digest).await.map_err(unreadable)?,
            None => stored.inline_bytes().unwrap_or_default(),
        };
        decompress(&compressed, MAX_SENT_BYTES).map_err(unreadable)
    }

    /// Returns whether a replay has the record's kind of failure, or its readings.
    async fn agrees(
        &self,
        record: &StepRecord,
        result: &Result<Observation, Failure>,
    ) -> Result<bool, CaptureError> {
        let recorded = match &record.result {
            StepResult::Skipped { .. } => return Err(CaptureError::NoCall),
            StepResult::Failed(failure) => return Ok(failure.name() == outcome_of(result)),
            StepResult::Inline(observation) => observation.clone(),
            StepResult::Blob { digest, .. } => {
                decode_readings(&self.blobs.read(digest).await.map_err(unreadable)?).map_err(unreadable)?
            }
        };
        let Ok(observation) = result else { return Ok(false) };
        // The replay may have more, because a record lacks the readings that report losses.
        let mut now = Expected::all(observation).into_iter();
        // An open connection receives before the round begins, and a conversation has no times of arrival.
        let is_resumed = matches!(record.session(), Some(SessionUse::Continues(_)));
        let from = if is_resumed { Timestamp::EPOCH } else { record.started };
        let recorded = Expected::lasting(&recorded, &(from..=record.ended));
        Ok(recorded.iter().all(|expected| now.any(|reading| expected.fits(&reading))))
    }

    pub(crate) async fn play(&self, plugin: &Plugin, recording: &Recording) -> Played {
        let request = SessionRequest {
            parameters: recording.parameters.clone(),
            facts: Facts {
                inquiry: self.inquiry.clone(),
                step: self.step.name.clone(),
                instrument: self.step.action.instrument().unwrap_or_default().to_owned(),
                attempt: 1,
                ..Facts::default()
            },
            limits: self.limits.clone(),
            ..SessionRequest::default()
        };
        play(plugin, recording, request).await
    }
}

/// Returns whether an attempt has opened a session that later rounds can continue.
pub fn is_opening(attempt: &Attempted) -> bool {
    attempt.record.session() == Some(SessionUse::Opens) && attempt.record.result.is_completed()
}

fn ran_out_of_time(record: &StepRecord) -> bool {
    matches!(record.failure(), Some(Failure::WallLimit { .. }))
}

fn with_placeholders(parameters: &Parameters) -> Result<Parameters, CaptureError> {
    Ok(secret::resolve(parameters, &mut |_| Some(HIDDEN.to_owned())).map_err(unreadable)?.value)
}
