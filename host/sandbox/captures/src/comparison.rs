//! Compares another version of a plugin with the one that ran a round.

use futures::future::BoxFuture;
use inquisitor_net::conversation::Data;
use inquisitor_runtime::{Plugin, without_checkpoint};
use inquisitor_values::Failure;

use crate::capture::{Capture, RecordedStep};
use crate::recording::COMPLETED;

const ASKS_FOR_OTHER: &str = "the version asks the device something else";
const NOT_RECORDED: &str =
    "the round depends on something that is not recorded, such as a secret, the exact time or earlier rounds";

/// What another version does in a round that had completed.
#[derive(Debug)]
pub enum Comparison {
    /// It gives the same readings.
    Same,
    /// It gives other readings. The text describes the first.
    Differs(String),
    /// It fails.
    Fails(Failure),
    /// The recording cannot tell, for this reason.
    Unknown(String),
}

impl RecordedStep<'_> {
    /// Plays a captured round to another version. `keeps_state` says whether that version inherits the state.
    pub fn compare<'a>(
        &'a self,
        capture: Capture,
        other: &'a Plugin,
        keeps_state: bool,
    ) -> BoxFuture<'a, Comparison> {
        Box::pin(async move {
            let Capture { mut recording, is_reproduced } = capture;
            if recording.outcome != COMPLETED {
                return Comparison::Unknown(NOT_RECORDED.to_owned());
            }
            for state in recording.states() {
                *state = match state.take() {
                    Some(Data(kept)) if keeps_state => without_checkpoint(kept).map(Data),
                    _ => None,
                };
            }
            let played = self.play(other, &recording).await;
            let difference = played.differences(&recording).into_iter().next();
            match played.result {
                _ if played.has_departed => Comparison::Unknown(ASKS_FOR_OTHER.to_owned()),
                // The gap between the recorded rounds may have made a frame that the device never sent.
                Err(_) if !is_reproduced && !recording.before.is_empty() => {
                    Comparison::Unknown(NOT_RECORDED.to_owned())
                }
                Err(failure) => Comparison::Fails(failure),
                Ok(_) if played.other_traffic.is_some() => Comparison::Unknown(ASKS_FOR_OTHER.to_owned()),
                Ok(_) if !is_reproduced => Comparison::Unknown(NOT_RECORDED.to_owned()),
                Ok(_) => difference.map_or(Comparison::Same, Comparison::Differs),
            }
        })
    }
}
