//! Replays one attempt, and compares the result with its record.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_codec::decompress;
use inquisitor_executor::{Replay, Replayed};
use inquisitor_journal::recording::{KeptFile, MAX_TAPE_BYTES, Recording, SessionUse};
use inquisitor_journal::{Attached, StepRecord, StepResult};
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_manifest::secret;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::reading::Observation;
use inquisitor_net::redact::REDACTED;
use inquisitor_report::{Audience, cause_in_words};
use inquisitor_runtime::{Session, Tape};
use inquisitor_substrate::batch::Source;
use inquisitor_values::{Failure, InquiryId};

use super::audit::{Audit, Result, unreadable};
use super::compare::first_difference;
use super::question::Question;
use super::verification::Difference;
use crate::layout::{self, Attempt};

/// The CPU time limit for converting one non-text file.
const CONVERSION: Duration = Duration::from_secs(600);

/// The result of replaying an attempt.
pub(super) enum Shown {
    /// The step calls no instrument.
    NoCall,
    /// The host ended the attempt, or never called the instrument. The attempt has no readings, and a replay
    /// could not reproduce the cause.
    EndedByHost,
    /// The replay agrees with the record. Holds the path and the SHA-256 of each file that the rows came
    /// from.
    Agrees(Vec<(String, String)>),
    /// The attempt cannot be replayed. The string gives the reason, as a clause for use in a sentence.
    NotReplayed(String),
    Differs(String),
    /// Parsing the files again gives different rows than the instrument originally read. The cause may be
    /// that this release has a different version of the rules for reading files.
    OtherRows(String),
}

/// An attempt with its record.
pub(super) struct Attempted<'a> {
    pub(super) attempt: Attempt,
    pub(super) step: &'a PlannedStep,
    pub(super) record: &'a StepRecord,
    pub(super) readings: Option<&'a Observation>,
    /// The readings that this attempt had taken when it failed.
    pub(super) salvaged: Option<&'a Observation>,
}

/// Replays an attempt. On entry, `open` has the session that the previous attempt left open. On return, it
/// has the session that this attempt leaves open.
pub(super) async fn replay(
    audit: &mut Audit,
    inquiry: &InquiryId,
    question: &Question,
    attempted: &Attempted<'_>,
    open: &mut Option<Session>,
) -> Result<Shown> {
    let Attempted { attempt, step, record, readings, salvaged } = *attempted;
    // The record of a question has the operator's confirmation, which is no part of the finding.
    if matches!(step.action, Action::Ask { .. }) {
        return Ok(Shown::NoCall);
    }
    let instrument = step.action.instrument().and_then(|id| question.plan.instruments.get(id));
    let Some(plugin) = instrument.and_then(|instrument| question.plugins.get(&instrument.digest)) else {
        let is_empty = readings.or(salvaged).is_none_or(Observation::is_empty);
        return Ok(if is_empty {
            Shown::NoCall
        } else {
            Shown::Differs("it has readings, and no instrument".to_owned())
        });
    };
    let is_ended_by_host = matches!(
        record.result,
        StepResult::Failed(Failure::WallLimit { .. } | Failure::Cancelled | Failure::Host { .. })
    );
    let (stored, session, earlier, files) = match (&record.result, &record.recording) {
        (StepResult::Skipped { .. }, _) if salvaged.is_none() => return Ok(Shown::NoCall),
        (StepResult::Failed(_), recording)
            if salvaged.is_none() && (is_ended_by_host || recording.is_none()) =>
        {
            return Ok(Shown::EndedByHost);
        }
        (_, None) if question.plan.site.is_some() => {
            return Ok(Shown::NotReplayed("a site sends only the results of its calls".to_owned()));
        }
        (StepResult::Inline(readings), None) if readings.is_empty() && record.transcript.is_none() => {
            return Ok(Shown::NotReplayed("it ran before an edit of the watch".to_owned()));
        }
        (_, None) => return Ok(Shown::NotReplayed("the host that ran it did not record yet".to_owned())),
        (_, Some(Recording::Missing { why, .. })) => return Ok(Shown::NotReplayed(why.clone())),
        (_, Some(Recording::Kept { tape, session, earlier, files })) => (tape, *session, *earlier, files),
    };
    if matches!(session, SessionUse::Continues(earlier) if open.as_ref().map(Session::attempt) != Some(earlier))
    {
        let call = if earlier.step.is_some() { "step" } else { "round" };
        return Ok(Shown::NotReplayed(format!(
            "the instrument stayed connected since an earlier {call}, which is not kept or was not replayed"
        )));
    }
    let compressed = match stored.blob() {
        Some(digest) => audit.member(&layout::tape(digest))?,
        None => stored.inline_bytes().unwrap_or_default().into(),
    };
    let tape = decompress(&compressed, MAX_TAPE_BYTES)
        .map_err(|error| unreadable(&attempt.path(), format!("its tape: {error}")))?;
    let source = question.plan.source_of_step(step);
    let inputs = source.and_then(|source| inputs(audit, source, files.as_deref().unwrap_or_default()));
    let rows = match source.zip(inputs.as_deref()) {
        None if files.is_some() => {
            return Ok(Shown::NotReplayed(
                "the bundle lacks its files; only a key that may submit exports the host's own files, a file with other sensors \
                 needs --whole-answers, and a database is never exported"
                    .to_owned(),
            ));
        }
        None => None,
        Some((source, inputs)) => match rows(audit, &question.plan, source, inputs).await? {
            Ok(rows) => Some(rows),
            Err(why) => return Ok(Shown::OtherRows(why)),
        },
    };
    let plan = &question.plan;
    let started = record.started;
    let reads_files = rows.is_some();
    let step = step.with_readings(&record.sent_readings);
    let mut replay = Replay {
        inquiry,
        plan,
        step: &step,
        round: attempt.round,
        attempt: attempt.attempt,
        started,
        tape: Tape::playing(tape),
        // The recorded readings have this text in place of a secret.
        placeholder: REDACTED,
        wall: None,
        session,
        tapes_rows: files.is_none(),
        rows: rows.clone(),
    };
    for repetition in replay.split_repetitions(earlier) {
        if repetition.run(plugin, open).await.is_err() || open.is_none() {
            break;
        }
    }
    let replayed = replay.run(plugin, open).await.map_err(|error| Difference::new(attempt.path(), error))?;
    // The host fails a step whose readings have not settled in time.
    if step.stable.is_some() && readings.is_none() && replayed.result.is_ok() {
        return Ok(Shown::EndedByHost);
    }
    let Some(difference) = difference(attempted, &replayed) else {
        let lost = rows
            .filter(|_| readings.is_some() && record.losses.is_empty())
            .and_then(|rows| rows.lost(started.as_nanos()).pop());
        return Ok(match lost {
            Some(lost) => Shown::OtherRows(format!(
                "the record leaves out that a row is unreadable: {}",
                cause_in_words(&lost.cause, Audience::Manifest)
            )),
            None => Shown::Agrees(inputs.unwrap_or_default()),
        });
    };
    *open = None;
    if is_ended_by_host {
        return Ok(Shown::NotReplayed("the host ended the call after its first readings".to_owned()));
    }
    if let (Err(failure @ (Failure::WallLimit { .. } | Failure::Host { .. })), None) =
        (&replayed.result, &replayed.divergence)
    {
        return Ok(Shown::NotReplayed(format!("this machine could not finish the call: {failure}")));
    }
    let has_other_rows = matches!(&record.transcript, Some(Attached::Inline(seen)) if seen.substrate_digest != replayed.rows_digest);
    Ok(match replayed.secrets.first() {
        Some(secret) => {
            Shown::NotReplayed(format!("the instrument needs the secret {secret}, which no recording has"))
        }
        None if reads_files && has_other_rows => {
            Shown::OtherRows(format!("its files in inputs/ give other rows than it read; {difference}"))
        }
        None => Shown::Differs(difference),
    })
}

/// Returns the path and the SHA-256 of each file of a source. Returns `None` unless the bundle has everything
/// that is needed to parse them.
fn inputs(audit: &Audit, source: &Substrate, kept: &[KeptFile]) -> Option<Vec<(String, String)>> {
    let found = source.files().into_iter().map(|file| {
        let of_host = || kept.iter().find(|kept| kept.path == file.path).map(|kept| kept.sha256.clone());
        let sha256 = file.sent.map(|sent| sent.sha256).or_else(of_host)?;
        audit.has(&layout::input(&sha256, &file.path)).then_some((file.path, sha256))
    });
    found
        .collect::<Option<Vec<_>>>()
        .filter(|all| !all.is_empty() && secret::names_in(source.parameters()).is_empty())
}

/// Parses the input files of an attempt again. The inner error explains why no rows could be read from them.
async fn rows(
    audit: &mut Audit,
    plan: &Plan,
    source: &Substrate,
    inputs: &[(String, String)],
) -> Result<std::result::Result<Arc<dyn Source>, String>> {
    let contents =
        inputs.iter().map(|(path, sha256)| Ok((path.clone(), audit.member(&layout::input(sha256, path))?)));
    let contents = contents.collect::<Result<Vec<_>>>()?;
    let opened = inquisitor_sources::open_contents(plan, source, &contents, CONVERSION).await;
    Ok(opened.map_err(|error| format!("its files in inputs/ cannot be read: {error}")))
}

fn difference(attempted: &Attempted<'_>, replayed: &Replayed) -> Option<String> {
    match (attempted.readings, &replayed.result) {
        // The messages of failures are not compared, because they may come from the host.
        (None, Err(_)) if attempted.salvaged == replayed.salvaged.as_ref() => None,
        // The host salvages nothing from rows, but a replay from the tape does not count them.
        (None, Err(_)) if attempted.salvaged.is_none() && attempted.record.usage.rows > 0 => None,
        (None, Err(_)) => Some("the replay takes other readings before it fails".to_owned()),
        (None, Ok(_)) => Some("the record says that it failed, and the replay succeeds".to_owned()),
        (Some(_), Err(failure)) => Some(match &replayed.divergence {
            Some(place) => format!("the replay leaves the recording: {place}"),
            None => format!("the record has readings, and the replay fails: {failure}"),
        }),
        (Some(recorded), Ok(found)) if recorded != found => Some(
            first_difference(recorded, found, "the replay")
                .unwrap_or_else(|| "the readings differ".to_owned()),
        ),
        (Some(_), Ok(_)) => {
            let recorded = &attempted.record.losses;
            let mut reported = replayed.losses.iter();
            let left_out = reported
                .find(|loss| !recorded.iter().any(|one| one.from <= loss.from && one.until >= loss.until));
            left_out.map(|loss| {
                format!(
                    "the record leaves out a loss that the instrument reports: {}",
                    cause_in_words(&loss.cause, Audience::Manifest)
                )
            })
        }
    }
}
