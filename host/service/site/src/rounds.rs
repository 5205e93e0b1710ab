//! Dates, cuts and packs the rounds of a site's log. This module does no I/O.

use std::collections::HashSet;
use std::ops::Range;

use inquisitor_codec::decompress;
use inquisitor_codec::packed::{pack_times, unpack_times};
use inquisitor_journal::log::Position;
use inquisitor_journal::site_log::Outline;
use inquisitor_log::{Block, BlockError, Delivery, Round};
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::{Observation, RECORD_FROM, RECORD_UNTIL, Series, Value};
use inquisitor_model::rows::with_rows;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::clock::{Clock, Dating, Doubt};

/// The attribute of a reading whose site had no clock. It holds the seconds by which the reading may be later than its date.
const MAY_BE_LATER: &str = "may_be_later_by_seconds";
/// A device or a gateway that has no clock sends a reading within this time, or within two probe intervals.
const SENT_WITHIN: TimeSpan = TimeSpan::MINUTE;
/// The positions of a segment's rounds take no more than this.
const MAX_POSITION_BYTES: usize = 64 << 20;

/// A round, with its first position in the site's log.
pub(crate) type Placed = (Position, Round);

/// Gives each of some rounds its position, beginning at `start`. Their times are cut to milliseconds, as the series does with
/// them anyway. The rest is noise, and would take more bytes than the readings.
pub(crate) fn place(start: Position, rounds: Vec<Round>) -> Vec<Placed> {
    let mut next = start;
    let mut placed = Vec::with_capacity(rounds.len());
    for mut round in rounds {
        for time in [&mut round.started, &mut round.ended, &mut round.previous_due, &mut round.observed.time]
        {
            *time = time.round_down(TimeSpan::MILLISECOND);
        }
        let position = next;
        next = Position(position.0 + round.width());
        placed.push((position, round));
    }
    placed
}

/// Returns the outline of rounds that are in the order of their positions, or `None` if there are none.
pub(crate) fn outline(rounds: &[Placed], bytes: u64) -> Option<Outline> {
    let ((start, first), (position, last)) = rounds.first().zip(rounds.last())?;
    let mut spread = TimeSpan::ZERO;
    let mut readings = 0;
    for (_, round) in rounds {
        spread = round.observed.times().map(|date| date.abs_diff(round.ended)).fold(spread, TimeSpan::max);
        readings += round.observed.observation.len() as u64;
    }
    let positions = *start..Position(position.0 + last.width());
    Some(Outline { positions, arrival: (first.ended, last.ended), spread, readings, bytes })
}

/// Encodes rounds as one block. Those of one step are much alike, so they stand side by side. Also returns their positions.
pub(crate) fn encode(mut rounds: Vec<Placed>) -> Result<(Vec<u8>, Vec<Position>), BlockError> {
    rounds.sort_by_cached_key(|(position, round)| (round.observed.step.clone(), *position));
    let (positions, rounds) = rounds.into_iter().unzip();
    Ok((Block { rounds }.encode()?, positions))
}

/// Returns the blob of a segment.
pub(crate) fn pack(rounds: Vec<Placed>) -> Result<Vec<u8>, BlockError> {
    let (block, positions) = encode(rounds)?;
    let numbers = Vec::from_iter(positions.into_iter().map(|one| Timestamp::from_nanos(one.0.cast_signed())));
    Ok(postcard::to_stdvec(&(block, zstd::encode_all(pack_times(&numbers).as_slice(), 0)?))?)
}

/// Returns the encoded block in the blob of a segment.
pub(crate) fn block_in(segment: &[u8]) -> Result<&[u8], BlockError> {
    Ok(postcard::from_bytes::<(&[u8], &[u8])>(segment)?.0)
}

/// Reverses [`pack`]. The rounds are in the order of their positions.
pub(crate) fn unpack(segment: &[u8]) -> Result<Vec<Placed>, BlockError> {
    let (block, positions): (&[u8], &[u8]) = postcard::from_bytes(segment)?;
    let numbers = unpack_times(&decompress(positions, MAX_POSITION_BYTES)?);
    let positions = numbers.into_iter().map(|number| Position(number.as_nanos().cast_unsigned()));
    let mut rounds = Vec::from_iter(positions.zip(Block::decode(block)?.rounds));
    rounds.sort_by_cached_key(|(position, _)| *position);
    Ok(rounds)
}

/// Returns the part of a round that lies within some positions. Only the last part says what was delivered and what was lost.
pub(crate) fn within((start, round): &Placed, positions: &Range<Position>) -> Option<Placed> {
    let from = positions.start.0.saturating_sub(start.0);
    let until = positions.end.0.saturating_sub(start.0).min(round.width());
    if from >= until {
        return None;
    }
    let rows = rows_within(&round.observed.observation, from as usize..until as usize);
    let Round { number, origin, started, ended, previous_due, is_backlog, .. } = *round;
    let mut part = Round {
        number,
        origin,
        started,
        ended,
        previous_due,
        is_backlog,
        ..Round::of(with_rows(&round.observed, rows))
    };
    part.delivery = None;
    if until == round.width() {
        part.delivery = round.delivery;
        part.failure.clone_from(&round.failure);
        part.has_rejected_rows = round.has_rejected_rows;
        part.is_cut_off = round.is_cut_off;
        part.losses.clone_from(&round.losses);
        part.trouble.clone_from(&round.trouble);
    }
    Some((Position(start.0 + from), part))
}

/// The single readings count first, and then the rows of each series.
fn rows_within(all: &Observation, rows: Range<usize>) -> Observation {
    fn part<T: Clone>(all: &[T], rows: &Range<usize>, first: usize) -> Vec<T> {
        let [from, until] = [rows.start, rows.end].map(|row| row.saturating_sub(first).min(all.len()));
        all[from..until].to_vec()
    }
    let mut kept = Observation { readings: part(&all.readings, &rows, 0), series: Vec::new() };
    let mut first = all.readings.len();
    for whole in &all.series {
        let values = part(&whole.values, &rows, first);
        if !values.is_empty() {
            kept.series.push(Series {
                quantity: whole.quantity.clone(),
                unit: whole.unit.clone(),
                times: part(&whole.times, &rows, first),
                values,
                // A single uncertainty holds for all values.
                uncertainties: match whole.uncertainties[..] {
                    [common] => vec![common],
                    _ => part(&whole.uncertainties, &rows, first),
                },
                confidence: whole.confidence,
                attributes: whole.attributes.clone(),
            });
        }
        first += whole.values.len();
    }
    kept
}

/// Converts the times of rounds to those of the centre.
pub(crate) fn date(rounds: &mut [Placed], clock: &Clock) {
    let mut told = HashSet::new();
    for (position, round) in rounds {
        let Dating { correction, doubt } = clock.dating(*position, round.started, round.ended);
        let ended = clock.at_centre(*position, round.ended);
        if correction != 0 || doubt.is_some() {
            shift(round, correction, doubt.as_ref());
        }
        round.ended = ended.max(round.started);
        // Nothing tells when the power was off within these bounds, so none of that time counts as seen.
        if let Some(Doubt { bounds, .. }) = doubt
            && told.insert((round.observed.step.clone(), bounds.start))
        {
            round.losses.push(Loss::new(Part::Window, bounds.start, bounds.end, Cause::SiteClockUnknown));
        }
    }
}

/// Adds `correction` nanoseconds to the times that the site's calendar has given. A date that is far from its round comes from
/// a device's own clock, and stays.
fn shift(round: &mut Round, correction: i64, doubt: Option<&Doubt>) {
    let started = round.started;
    let has_interval = round.previous_due != Timestamp::EPOCH;
    let reach =
        if has_interval { SENT_WITHIN.max(started.since(round.previous_due) * 2) } else { SENT_WITHIN };
    let corrected =
        |time: Timestamp| if time.abs_diff(started) <= reach { time.shifted(correction) } else { time };
    let observation = &mut round.observed.observation;
    let has_delivered_these = round.delivery == Some(Delivery::of(observation));

    let mut all_attributes = Vec::new();
    for reading in &mut observation.readings {
        reading.time = reading.time.map(corrected);
        all_attributes.push(&mut reading.attributes);
    }
    for series in &mut observation.series {
        series.times.iter_mut().for_each(|time| *time = corrected(*time));
        all_attributes.push(&mut series.attributes);
    }
    for attributes in all_attributes {
        for name in [RECORD_FROM, RECORD_UNTIL] {
            if let Some(Value::Integer(time)) = attributes.get_mut(name) {
                *time = corrected(Timestamp::from_nanos(*time)).as_nanos();
            }
        }
        if let Some(doubt) = doubt {
            attributes.insert(MAY_BE_LATER.to_owned(), Value::Integer(doubt.slack.as_secs().cast_signed()));
        }
    }
    if has_delivered_these {
        round.delivery = Some(Delivery::of(observation));
    }
    for loss in &mut round.losses {
        loss.from = loss.from.shifted(correction);
        loss.until = loss.until.shifted(correction);
    }
    round.observed.time = round.observed.time.shifted(correction);
    round.started = started.shifted(correction);
    if has_interval {
        round.previous_due = round.previous_due.shifted(correction);
    }
}
