//! Runs a recorded attempt again. The instrument gets no capabilities, and all its requests are answered from
//! the tape that was recorded during the attempt.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_attempts::recording::{EarlierCalls, SessionUse};
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_manifest::secret;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::Observation;
use inquisitor_net::Grants;
use inquisitor_resources::reservation::Reservation;
use inquisitor_runtime::request::{Facts, Limits, SessionRequest};
use inquisitor_runtime::{Entropy, Plugin, Purpose, Session, Tape};
use inquisitor_sources::seed;
use inquisitor_substrate::batch::Source;
use inquisitor_values::{Failure, InquiryId, Timestamp};
use tokio_util::sync::CancellationToken;

use crate::limits::LONGEST_CALL;
use crate::losses;

/// A recorded attempt.
#[derive(Clone)]
pub struct Replay<'a> {
    /// Id of the inquiry.
    pub inquiry: &'a InquiryId,
    /// Its plan.
    pub plan: &'a Plan,
    /// The step.
    pub step: &'a PlannedStep,
    /// The round, from 0.
    pub round: u32,
    /// The number of the attempt, from 1.
    pub attempt: u32,
    /// When the attempt began.
    pub started: Timestamp,
    /// The tape that plays the recording.
    pub tape: Tape,
    /// The text that the instrument gets in place of each secret.
    pub placeholder: &'a str,
    /// The time limit. `None` is the highest possible, because this machine may be slower than the original host.
    pub wall: Option<Duration>,
    /// How the attempt used its session.
    pub session: SessionUse,
    /// Whether the rows of the data source are recorded on the tape.
    pub tapes_rows: bool,
    /// A source that reads the rows from the recorded files. If set, it is used instead of the rows on the
    /// tape.
    pub rows: Option<Arc<dyn Source>>,
}

/// The outcome of a replay.
pub struct Replayed {
    /// The readings, or why there are none.
    pub result: Result<Observation, Failure>,
    /// The readings that the instrument had taken when it failed.
    pub salvaged: Option<Observation>,
    /// The losses that the instrument reported.
    pub losses: Vec<Loss>,
    /// The digest of the rows, in the same form as in the transcript.
    pub rows_digest: String,
    /// The first point at which the instrument's requests differed from the tape.
    pub divergence: Option<String>,
    /// The names of the secrets for which the instrument got a placeholder.
    pub secrets: Vec<String>,
}

/// Why an attempt could not be run again.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// The step is of a kind that calls no instrument.
    #[error("the step calls no instrument")]
    NoCall,
    /// The plan does not have the instrument that the step names.
    #[error("the plan lacks the step's instrument")]
    NoInstrument,
    /// A reference to a secret in the parameters is wrong.
    #[error(transparent)]
    Secret(#[from] secret::SecretError),
}

impl<'a> Replay<'a> {
    /// Returns the repetitions that the tape has before the attempt. Run them first, until one leaves no session open.
    pub fn split_repetitions(&mut self, earlier: EarlierCalls) -> impl Iterator<Item = Self> + use<'a> {
        let whole = self.clone();
        let first = self.attempt.saturating_sub(earlier.repetitions);
        let session_of = move |attempt: u32| {
            if attempt == first { whole.session } else { SessionUse::Continues(attempt - 1) }
        };
        self.session = session_of(self.attempt);
        (first..self.attempt).map(move |attempt| Self {
            attempt,
            session: session_of(attempt),
            ..whole.clone()
        })
    }

    /// Replays the attempt. On entry, `open` holds the session that the attempt continues. On return, it
    /// holds the session that the attempt leaves open.
    ///
    /// # Errors
    /// If the plan has no call for the step, or the call's parameters are invalid.
    pub async fn run(self, plugin: &Plugin, open: &mut Option<Session>) -> Result<Replayed, ReplayError> {
        let id = self.step.action.instrument().ok_or(ReplayError::NoCall)?;
        let instrument = self.plan.instruments.get(id).ok_or(ReplayError::NoInstrument)?;
        let mut secrets = Vec::new();
        let mut with_placeholders = |parameters: &Parameters| {
            let resolved = secret::resolve(parameters, &mut |_| Some(self.placeholder.to_owned()));
            resolved.map(|resolved| {
                secrets.extend(resolved.used);
                resolved.value
            })
        };
        let tape = self.tape;
        let request = SessionRequest {
            seat: None,
            parameters: with_placeholders(&instrument.parameters)?,
            facts: Facts {
                inquiry: self.inquiry.to_owned(),
                step: self.step.name.clone(),
                instrument: id.to_owned(),
                attempt: self.attempt,
                started: self.started,
                purpose: Purpose::of(self.plan, self.step),
            },
            // The other limits come from the tape.
            limits: Limits { wall: self.wall.unwrap_or(LONGEST_CALL), ..Limits::default() },
            reservation: Reservation::default(),
            grants: Grants::default(),
            tapes_rows: self.tapes_rows,
            substrate: self.rows,
            state: None,
            handover: None,
            seed: Some(seed(&self.plan.manifest_digest, id, &self.step.name, self.round)),
            entropy: Entropy::of(self.plan, self.step),
            tape: tape.clone(),
            cancel: CancellationToken::new(),
            listener: None,
        };
        let continued = open.take().filter(|_| matches!(self.session, SessionUse::Continues(_)));
        let mut report = match &self.step.action {
            Action::Observe { parameters, .. } => {
                let parameters = with_placeholders(parameters)?;
                if self.session == SessionUse::Once {
                    plugin.run(request, &parameters).await
                } else {
                    let report;
                    (report, *open) = plugin.run_again(continued, request, &parameters).await;
                    report
                }
            }
            _ => plugin.self_test(request).await,
        };
        Ok(Replayed {
            losses: losses::take_from(&mut report, self.step),
            result: report.result,
            salvaged: report.salvaged,
            rows_digest: report.transcript.substrate_digest,
            divergence: tape.divergence(),
            secrets,
        })
    }
}
