//! Acknowledges alarms, adds notes to them, and plans and ends pauses.

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Principal, checked_reason, checked_text};
use inquisitor_api_types::alarms::{Alarm, NewAcknowledgement, NewAlarmNote};
use inquisitor_api_types::pauses::{NewPause, Pause};
use inquisitor_decision::channels::MAX_NAME_BYTES;
use inquisitor_journal::lineage::{AlarmNote, LineageChange, StoredAlarm};
use inquisitor_journal::{Command, LineageStore as _};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{self, DEFAULT_COVER, Signature};
use inquisitor_model::subject::{Instruments as _, Subject};
use inquisitor_values::{InquiryId, SubjectName, TimeSpan, Timestamp};

use crate::queries::plan::from_plan;
use crate::queries::{alarms, inquiries};
use crate::state::App;

/// The longest time that an acknowledgement can cover an open alarm.
const MAX_COVER: TimeSpan = TimeSpan::from_days(30);
/// The maximum number of subjects in a pause.
const MAX_SUBJECTS: usize = 100;
/// How far a client's clock may lag behind the host's clock. A pause may start this far in the past.
const CLOCKS_DIFFER: TimeSpan = TimeSpan::MINUTE;

fn sign(app: &App, principal: &Principal, reason: &str) -> Result<Signature> {
    Ok(Signature {
        key: principal.key.clone(),
        name: app.gate.key_name(principal),
        reason: checked_reason(reason)?,
        at: Timestamp::now(),
    })
}

/// Records an acknowledgement, and returns the updated alarm.
pub async fn acknowledge(
    app: &App,
    principal: &Principal,
    id: &str,
    new: &NewAcknowledgement,
) -> Result<Alarm> {
    let (stored, permit) = alarms::look_up(app, principal, Action::AlarmAcknowledge, id).await?;
    let signature = sign(app, principal, &new.reason)?;
    let inquiry = app.conductor.lineage(&stored.lineage).await?.1.newest;
    let at = signature.at;
    let alarm = stored.alarm.id;
    if new.renewals.is_some_and(|seen| seen < stored.alarm.renewals().len()) {
        return Err(AppError::conflict(format!(
            "alarm {alarm} has changed since you looked at it: {}; look at it again",
            inquisitor_report::wording::alarm::summary(&stored.alarm)
        )));
    }
    let change = match new.cover.as_deref().map(cover).transpose()? {
        None | Some(DEFAULT_COVER) => LineageChange::Acknowledge { alarm, signature },
        Some(cover) => LineageChange::AcknowledgeFor { alarm, signature, cover },
    };
    app.gate.commit(permit, Command::Lineage { inquiry, change, at }).await?;
    let acknowledged: Option<StoredAlarm> = app.conductor.alarm(stored.alarm.id)?;
    Ok(alarms::with_notices(app, principal, vec![acknowledged.unwrap_or(stored)]).await?.remove(0))
}

/// Adds the cause or what was done to an alarm, and returns the updated alarm.
pub async fn add_note(app: &App, principal: &Principal, id: &str, new: &NewAlarmNote) -> Result<Alarm> {
    let (stored, permit) = alarms::look_up(app, principal, Action::AlarmAcknowledge, id).await?;
    if new.cause.is_none() && new.action_taken.is_none() {
        return Err(AppError::invalid("the note is empty; write the cause, what was done, or both"));
    }
    let at = Timestamp::now();
    let change = LineageChange::NoteAlarm(AlarmNote {
        alarm: stored.alarm.id,
        cause: new.cause.as_deref().map(|text| checked_text("cause", text)).transpose()?,
        action_taken: new
            .action_taken
            .as_deref()
            .map(|text| checked_text("action_taken", text))
            .transpose()?,
        key: principal.key.clone(),
        name: app.gate.key_name(principal),
        at,
    });
    let inquiry = app.conductor.lineage(&stored.lineage).await?.1.newest;
    app.gate.commit(permit, Command::Lineage { inquiry, change, at }).await?;
    Ok(alarms::with_notices(app, principal, vec![stored]).await?.remove(0))
}

fn cover(text: &str) -> Result<TimeSpan> {
    let length =
        inquisitor_manifest::duration(text).filter(|length| (TimeSpan::SECOND..=MAX_COVER).contains(length));
    length.ok_or_else(|| {
        AppError::invalid(format!(
            "`for` is `{}`; write a time from `1s` to `30d`, such as `4h`",
            shortened(text)
        ))
    })
}

/// Plans a pause of the alarms of an inquiry.
pub async fn pause(app: &App, principal: &Principal, id: &InquiryId, new: NewPause) -> Result<Pause> {
    let (_, permit) = inquiries::look_up(app, principal, Action::AlarmPause, id).await?;
    let signature = sign(app, principal, &new.reason)?;
    let at = signature.at;
    let from = new.from.as_deref().map_or(Ok(at), |from| instant("from", from))?;
    if from < at - CLOCKS_DIFFER {
        return Err(AppError::invalid(
            "a pause cannot begin in the past; to explain an alarm, acknowledge it",
        ));
    }
    let from = from.max(at);
    let until = instant("until", &new.until)?;
    if until <= from {
        return Err(AppError::invalid("the pause must end after its start, and in the future"));
    }
    let inquiry = app.conductor.lineage(id).await?.1.newest;
    let subjects = new.subjects.clone();
    from_plan(app, &inquiry, move |plan| check_subjects(&plan, &subjects))
        .await?
        .ok_or_else(|| inquiries::missing(id))??;
    let change = LineageChange::Pause(alarm::Pause {
        id: 0,
        from,
        until,
        subjects: new.subjects.into_iter().map(SubjectName::from).collect(),
        signature: signature.clone(),
    });
    app.gate.commit(permit, Command::Lineage { inquiry, change, at }).await?;
    let planned = app
        .conductor
        .pauses(id, until - TimeSpan::NANOSECOND)?
        .into_iter()
        .find(|pause| pause.signature == signature);
    planned
        .map(Into::into)
        .ok_or_else(|| AppError::conflict("the pause was planned, and somebody has already ended it"))
}

fn instant(field: &str, text: &str) -> Result<Timestamp> {
    let time = text.parse::<jiff::Timestamp>().ok().and_then(Timestamp::from_jiff);
    time.ok_or_else(|| {
        AppError::invalid(format!(
            "`{field}` is `{}`; write a time with its offset, as `2030-01-01T10:00:00+01:00`",
            shortened(text)
        ))
    })
}

/// Checks that the plan has alarms, and that each subject exists in the plan. Without this check, a pause for
/// a misspelt instrument would be accepted but would silence nothing.
fn check_subjects(plan: &Plan, subjects: &[String]) -> Result<()> {
    if !plan.has_alarms() {
        return Err(AppError::conflict(
            "the inquiry has no alarms to pause, because it is no watch with a requirement",
        ));
    }
    if subjects.len() > MAX_SUBJECTS {
        return Err(AppError::invalid(format!(
            "a pause lists at most {MAX_SUBJECTS} subjects; without a list it covers all"
        )));
    }
    let is_known = |subject: &String| {
        let Subject { instrument, channel } = plan.subject(subject);
        subject == "consensus"
            || (plan.instruments.contains_key(instrument)
                && channel.is_none_or(|name| name.len() <= MAX_NAME_BYTES))
            || plan.derived.iter().any(|one| one.quantity == *subject)
    };
    match subjects.iter().find(|subject| !is_known(subject)) {
        Some(unknown) => Err(AppError::invalid(format!(
            "the inquiry has no instrument `{}`; `inquisitor inquiry show` lists them",
            shortened(unknown)
        ))),
        None => Ok(()),
    }
}

/// Ends a pause now, or withdraws one that has not begun.
pub async fn end_pause(app: &App, principal: &Principal, id: &InquiryId, pause: u64) -> Result<()> {
    let (_, permit) = inquiries::look_up(app, principal, Action::AlarmPause, id).await?;
    let inquiry = app.conductor.lineage(id).await?.1.newest;
    app.gate
        .commit(
            permit,
            Command::Lineage { inquiry, change: LineageChange::EndPause { pause }, at: Timestamp::now() },
        )
        .await
        .map(drop)
}
