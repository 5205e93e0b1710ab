//! Opens, closes and acknowledges alarms, and plans pauses.

use inquisitor_journal::lineage::{
    AlarmNote, Delivery, Link, MAX_ALARM_NOTES, MAX_PAUSES, Receipt, StoredAlarm,
};
use inquisitor_journal::{Applied, Refusal};
use inquisitor_model::alarm::{Alarm, Closing, Pause, Progress, Signature, Standing, Transition};
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use crate::command::entry::Note;
use crate::error::Result;
use crate::legacy::REPLACES_AUTOMATIC_ACKNOWLEDGEMENT;
use crate::state::apply::effect::{Effect, already_done, done, done_without_entry, refused};
use crate::state::apply::inquiries::inquiry_row;
use crate::state::head::read_format;
use crate::state::keys::{numbered_key, pause_key, topic_key};
use crate::state::lineages;
use crate::state::record::{InquiryRow, InquiryStage, OutboxRow, TopicRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

pub(super) fn transition(
    rows: &mut RowWriter,
    (inquiry, row): (&InquiryId, &InquiryRow),
    link: &Link,
    transition: &Transition,
    entry: u64,
    at: Timestamp,
) -> Result<Effect> {
    let topic = transition.topic();
    let key = topic_key(&link.lineage, topic);
    let latest: Option<TopicRow> = rows.row(Table::Topics, &key)?;
    // Open an alarm only while the lineage's newest inquiry is running. If the successor has already ended,
    // nothing would close an alarm that its predecessor opens.
    let newest = inquiry_row(rows, &lineages::lineage(rows, &link.lineage)?.newest)?;
    let is_watched = newest.is_some_and(|newest| newest.stage == InquiryStage::Running);
    let (stored, standing) = match (transition, latest) {
        (Transition::Open(incident), latest)
            if is_watched
                && latest.as_ref().is_none_or(|latest| {
                    !latest.standing.is_open && latest.standing.at < incident.raised
                }) =>
        {
            rows.put(Table::LineageAlarms, &numbered_key(&[&link.lineage], entry), &[])?;
            rows.put_row(Table::Outbox, &entry.to_be_bytes(), &OutboxRow::new())?;
            let alarm = Alarm {
                id: entry,
                inquiry: inquiry.to_owned(),
                opened: at,
                incident: incident.clone(),
                closing: None,
                acknowledgement: None,
                progress: None,
                follow_up: None,
                beyond: None,
            };
            let tenant = row.tenant.clone();
            let lineage = link.lineage.clone();
            let manifest_id = row.manifest_id.clone();
            (
                StoredAlarm { tenant, lineage, manifest_id, alarm },
                Standing { is_open: true, at: incident.raised },
            )
        }
        // An inquiry that has been taken over cannot close an alarm, because its successor's limits apply. If
        // a reading closes the alarm, the closing time must be later than the alarm's last transition. This
        // check does not apply to an alarm that is closed without a reading.
        (Transition::Close(_, closing), Some(latest))
            if latest.standing.is_open
                && link.successor.is_none()
                && (closing.value.is_none() || latest.standing.at < closing.until) =>
        {
            let Some(mut stored) = lineages::alarm(rows, latest.alarm)? else { return already_done() };
            let until = closing.until.max(latest.standing.at);
            stored.alarm.closing = Some(Closing { until, ..*closing });
            (stored, Standing { is_open: false, at: until })
        }
        (Transition::GoOn(_, seen, unit), Some(latest)) if latest.standing.is_open => {
            return go_on(rows, latest.alarm, *seen, unit);
        }
        (Transition::Measure(_, beyond), Some(latest))
            if latest.standing.is_open && link.successor.is_none() =>
        {
            let Some(mut stored) = lineages::alarm(rows, latest.alarm)? else { return already_done() };
            stored.alarm.beyond = Some(*beyond);
            put(rows, &stored)?;
            return done_without_entry();
        }
        (Transition::Renew(_, cause), Some(latest)) if latest.standing.is_open => {
            let Some(mut stored) = lineages::alarm(rows, latest.alarm)? else { return already_done() };
            if !stored.alarm.renew(cause, at) {
                return already_done();
            }
            (stored, latest.standing)
        }
        _ => return already_done(),
    };
    let alarm = stored.alarm.id;
    rows.put_row(Table::Topics, &key, &TopicRow { topic: topic.clone(), standing, alarm })?;
    put(rows, &stored)?;
    Ok(Effect { applied: Applied::Done, changed: true, note: Note::Alarm(alarm) })
}

/// Updates an open alarm with new readings. Readings are ignored if their unit differs from the alarm's,
/// which can happen after the limits were edited. They are not converted, because the result of a conversion
/// could differ between releases.
fn go_on(rows: &mut RowWriter, id: u64, seen: Progress, unit: &str) -> Result<Effect> {
    let Some(mut stored) = lineages::alarm(rows, id)?.filter(|stored| stored.alarm.incident.unit == unit)
    else {
        return already_done();
    };
    stored.alarm.progress =
        stored.alarm.readings().map(|known| known.followed_by(seen, stored.alarm.incident.topic.cause));
    put(rows, &stored)?;
    done_without_entry()
}

/// Returns the transitions that close open alarms when `inquiry` ends. They cover only the alarms that no
/// other inquiry will go on watching.
pub(in crate::state::apply) fn left_open(
    rows: &impl ReadRows,
    inquiry: &InquiryId,
    at: Timestamp,
) -> Result<Vec<Transition>> {
    let Some(link) = rows.row::<Link>(Table::Links, inquiry.as_bytes())? else { return Ok(Vec::new()) };
    let topics: Vec<TopicRow> = lineages::all(rows, Table::Topics, &link.lineage)?;
    let open = topics.into_iter().filter(|row| row.standing.is_open);
    Ok(open.map(|row| Transition::Close(row.topic, Closing { until: at, value: None })).collect())
}

pub(super) fn acknowledge(
    rows: &mut RowWriter,
    alarm: u64,
    signature: &Signature,
    cover: Option<TimeSpan>,
) -> Result<Effect> {
    let Some(mut stored) = lineages::alarm(rows, alarm)? else {
        return refused(Refusal::NoSuchAlarm { alarm });
    };
    // A program that acknowledges each alarm must not be refused because the host was quicker.
    let has_automatic =
        stored.alarm.acknowledgement.as_ref().is_some_and(|earlier| stored.alarm.is_automatic(earlier));
    if has_automatic
        && !stored.alarm.is_automatic(signature)
        && read_format(rows)? >= REPLACES_AUTOMATIC_ACKNOWLEDGEMENT
    {
        stored.alarm.acknowledgement = None;
        if let Some(follow_up) = &mut stored.alarm.follow_up {
            follow_up.cover = None;
        }
    }
    if let Some(earlier) = stored.alarm.acknowledgement.replace(signature.clone()) {
        // If the same key gives the same reason, treat the request as a repetition. A client may repeat its
        // request if the answer was lost.
        let is_same = (&earlier.key, &earlier.reason) == (&signature.key, &signature.reason);
        return if is_same {
            already_done()
        } else {
            refused(Refusal::Acknowledged { alarm, by: earlier.name })
        };
    }
    if cover.is_some() {
        stored.alarm.follow_up.get_or_insert_default().cover = cover;
    }
    put(rows, &stored)?;
    done()
}

pub(super) fn add_note(rows: &mut RowWriter, note: &AlarmNote) -> Result<Effect> {
    let alarm = note.alarm;
    let Some(stored) = lineages::alarm(rows, alarm)? else {
        return refused(Refusal::NoSuchAlarm { alarm });
    };
    let mut notes = lineages::notes_on(rows, &stored)?;
    // A client may repeat its request if the answer was lost.
    if notes.last().is_some_and(|last| *last == AlarmNote { at: last.at, ..note.clone() }) {
        return already_done();
    }
    if notes.len() >= MAX_ALARM_NOTES {
        return refused(Refusal::TooMany { what: format!("notes on alarm {alarm}"), limit: MAX_ALARM_NOTES });
    }
    notes.push(note.clone());
    rows.put_row(Table::AlarmNotes, &numbered_key(&[&stored.lineage], alarm), &notes)?;
    done()
}

fn put(rows: &mut RowWriter, stored: &StoredAlarm) -> Result<()> {
    let key = stored.alarm.id.to_be_bytes();
    rows.put_row(Table::Alarms, &key, stored)?;
    if stored.alarm.needs_attention() {
        rows.put(Table::Attention, &key, &[])
    } else {
        rows.delete(Table::Attention, &key)
    }
}

/// Removes the alarms of a lineage that pass a filter, and returns their number.
pub(super) fn remove(rows: &mut RowWriter, lineage: &str, passes: impl Fn(&Alarm) -> bool) -> Result<usize> {
    let alarms = lineages::alarms_of(rows, lineage, passes)?;
    for alarm in &alarms {
        rows.delete(Table::LineageAlarms, &numbered_key(&[lineage], alarm.id))?;
        for table in [Table::Alarms, Table::Attention, Table::Outbox] {
            rows.delete(table, &alarm.id.to_be_bytes())?;
        }
        // Delete these rows only if they exist. Even the deletion of a missing row changes the state hash, which
        // must match the hash on members that run older releases.
        if rows.has(Table::Receipts, &alarm.id.to_be_bytes())? {
            rows.delete(Table::Receipts, &alarm.id.to_be_bytes())?;
        }
        let notes = numbered_key(&[lineage], alarm.id);
        if rows.has(Table::AlarmNotes, &notes)? {
            rows.delete(Table::AlarmNotes, &notes)?;
        }
    }
    Ok(alarms.len())
}

pub(super) fn notified(
    rows: &mut RowWriter,
    alarm: u64,
    receiver: &str,
    delivery: Delivery,
) -> Result<Effect> {
    let Some(mut row) = rows.row::<OutboxRow>(Table::Outbox, &alarm.to_be_bytes())? else {
        return already_done();
    };
    row.insert(receiver.to_owned(), delivery);
    rows.put_row(Table::Outbox, &alarm.to_be_bytes(), &row)?;
    done_without_entry()
}

pub(super) fn keep_receipt(rows: &mut RowWriter, alarm: u64, receipt: &Receipt) -> Result<Effect> {
    if rows.has(Table::Alarms, &alarm.to_be_bytes())? {
        let mut all = lineages::receipts(rows, alarm)?;
        all.retain(|one| (&one.receiver, one.notice) != (&receipt.receiver, receipt.notice));
        all.push(receipt.clone());
        rows.put_row(Table::Receipts, &alarm.to_be_bytes(), &all)?;
    }
    done_without_entry()
}

pub(super) fn settle(rows: &mut RowWriter, alarm: u64) -> Result<Effect> {
    rows.delete(Table::Outbox, &alarm.to_be_bytes())?;
    done_without_entry()
}

pub(super) fn pause(
    rows: &mut RowWriter,
    lineage: &str,
    pause: &Pause,
    entry: u64,
    at: Timestamp,
) -> Result<Effect> {
    if lineages::pauses(rows, lineage, at)?.len() >= MAX_PAUSES {
        return refused(Refusal::TooMany {
            what: "pauses that have not ended".to_owned(),
            limit: MAX_PAUSES,
        });
    }
    let pause = Pause { id: entry, ..pause.clone() };
    rows.put_row(Table::Pauses, &pause_key(lineage, &pause), &pause)?;
    done()
}

/// Ends a pause at the time `at`. A pause that has not begun is removed, but the ledger keeps the entries for
/// its creation and its end.
pub(super) fn end_pause(rows: &mut RowWriter, lineage: &str, id: u64, at: Timestamp) -> Result<Effect> {
    let Some(pause) = lineages::pauses(rows, lineage, at)?.into_iter().find(|pause| pause.id == id) else {
        return refused(Refusal::NoSuchPause { pause: id });
    };
    rows.delete(Table::Pauses, &pause_key(lineage, &pause))?;
    if pause.from < at {
        let pause = Pause { until: at, ..pause };
        rows.put_row(Table::Pauses, &pause_key(lineage, &pause), &pause)?;
    }
    done()
}
