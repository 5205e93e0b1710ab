//! Shortens the session of a device that sends by itself.
//!
//! Leaving out rounds would join the halves of two frames into one that the device never sent. So the recording lets
//! the plugin connect later instead. Every plugin for such a device must cope with that.

use inquisitor_attempts::Attempted;
use inquisitor_attempts::recording::SessionUse;
use inquisitor_net::conversation::{Conversation, Data, Turn};

/// A slow device needs several rounds to send the first whole frame.
const ROUNDS: usize = 3;
/// The time for which the input is held back. A plugin may discard what comes right after its commands.
const PAUSE_MS: u32 = 400;

/// Returns the listening rounds directly before an attempt in its session, oldest first.
pub(crate) fn rounds_before<'a>(earlier: &'a [Attempted], attempt: &'a Attempted) -> Vec<&'a Attempted> {
    let mut rounds = Vec::new();
    let mut next = attempt;
    for round in earlier.iter().rev().take(ROUNDS) {
        let Some(SessionUse::Continues(previous)) = next.record.session() else { break };
        // The number is zero if an edit has passed the session on.
        if round.record.listening.is_none() || ![0, round.attempt].contains(&previous) {
            break;
        }
        rounds.insert(0, round);
        next = round;
    }
    rounds
}

/// Replaces what each device sent after its last command in `opening` with its input in the `later` rounds.
pub(crate) fn connect_later(opening: &mut Conversation, later: &[Conversation]) {
    for (device, turns) in &mut opening.devices {
        let Some(last_command) = turns.iter().rposition(|turn| turn.connect || !turn.send.0.is_empty())
        else {
            continue;
        };
        turns.truncate(last_command + 1);
        turns[last_command].receive = Data::default();
        turns[last_command].wait_ms = 0;
        let later_turns = later.iter().filter_map(|round| round.devices.get(device)).flatten();
        turns.push(Turn {
            wait_ms: PAUSE_MS,
            receive: Data(later_turns.flat_map(|turn| turn.receive.0.clone()).collect()),
            ..Turn::default()
        });
    }
}
