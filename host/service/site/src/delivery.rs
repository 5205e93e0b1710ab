//! Packs rounds into a delivery. This module does no I/O.

use std::collections::BTreeMap;
use std::io;

use inquisitor_codec::forwarded::Forwarded;
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::Observation;
use inquisitor_values::{Failure, InquiryId};

use crate::clock::{Clock, Moment};
use crate::protocol::{DeliveredStep, Delivery};
use crate::round::Round;

/// What a step has given in the rounds of one delivery.
#[derive(Default)]
struct StepRounds {
    readings: Vec<Observation>,
    losses: Vec<Loss>,
    failure: Option<Failure>,
}

/// Returns the loss of everything between two moments.
pub(crate) fn loss(clock: &Clock, from: Moment, until: Moment, cause: Cause) -> Loss {
    Loss::new(Part::Window, clock.earliest(from), clock.latest(until), cause)
}

/// Dates the rounds, each of which comes with the number of its stretch. They are in the order in which they were recorded.
pub(crate) fn of(rounds: Vec<(u32, Round)>, clock: &Clock) -> io::Result<Delivery> {
    let mut delivery = Delivery::default();
    let mut steps: BTreeMap<(String, InquiryId, String), StepRounds> = BTreeMap::new();
    for (stretch, mut round) in rounds {
        let moment = Moment { stretch, time: round.started };
        let Some(correction) = clock.correction(moment) else {
            let lost = loss(clock, moment, moment, Cause::SiteClockUnknown);
            if !delivery.lost.contains(&lost) {
                delivery.lost.push(lost);
            }
            continue;
        };
        round.date(correction);
        let step = steps.entry((round.watch, round.revision, round.step)).or_default();
        if !round.readings.is_empty() {
            step.readings.push(round.readings);
        }
        step.losses.extend(round.losses);
        step.failure = round.failure;
    }
    for ((watch, revision, step), rounds) in steps {
        let mut row = Forwarded::of(rounds.readings).map_err(io::Error::other)?;
        row.losses = rounds.losses;
        row.failure = rounds.failure;
        delivery.steps.push(DeliveredStep { watch, revision, step, row });
    }
    Ok(delivery)
}
