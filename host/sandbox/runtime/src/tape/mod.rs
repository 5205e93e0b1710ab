//! The tape of a step records the result of every host call that the component made, in order.
//!
//! Given these results, a component is deterministic. A replay therefore needs no network, files or clock,
//! because it reads each result from the tape. `docs/design/proof.md` describes the format.

mod encoding;

use std::any::Any;
use std::sync::Arc;

use inquisitor_values::Failure;
use parking_lot::Mutex;

pub(crate) use self::encoding::{Reader, Taped, Writer, fields, variants};
use crate::ended::Ended;

/// The tape that a step writes or reads. Clones share it. The default records nothing.
#[derive(Clone, Default)]
pub struct Tape(Option<Arc<Mutex<State>>>);

enum State {
    Recording {
        writer: Writer,
        room: usize,
    },
    /// The recorded results of host calls exceeded the tape's capacity, and were dropped.
    Overflowed,
    Playing {
        reader: Reader,
        calls: u64,
        witness: Option<Arc<dyn Witness>>,
    },
    /// The component diverged from the tape. The text describes where.
    Diverged(String),
    /// Advances through another tape, but discards its answers and lets the host answer each call.
    Skipping(Tape),
}

/// Sees the host calls of a replay.
pub(crate) trait Witness: Send + Sync {
    /// `arguments` is the tuple that the component passed, and `answer` is the value from the tape.
    fn see(&self, call: &str, arguments: &dyn Any, answer: &dyn Any);
}

/// An entry that the tapes of earlier releases lack. A replay recognizes it by its tag.
#[derive(Clone, Copy)]
pub(crate) enum Optional {
    /// The plugin was told that the call is a round, or a step of a procedure.
    Purpose,
    /// Whether a cleanup has sent nothing to its devices.
    SentNothing,
    /// The plugin got fresh entropy.
    Entropy,
    /// The checkpoint of a connection that the session has taken over, if any.
    Handover,
}

impl Optional {
    fn name(self) -> &'static str {
        match self {
            Self::Purpose => "round",
            Self::SentNothing => "unsent",
            Self::Entropy => "entropy",
            Self::Handover => "handover",
        }
    }

    /// Returns whether a replay would take this call for the entry.
    pub(crate) fn shares_tag_with(self, call: &str) -> bool {
        tag(self.name()) == tag(call)
    }
}

impl Tape {
    /// Creates a tape that records up to `room` bytes. If the tape overflows, the step continues without
    /// being recorded.
    pub fn recording(room: usize) -> Self {
        Self::of(State::Recording { writer: Writer::default(), room })
    }

    /// Creates a tape that replays the results recorded in `bytes`, which may be damaged. A step that uses
    /// this tape accesses nothing outside the sandbox.
    pub fn playing(bytes: Vec<u8>) -> Self {
        Self::of(State::Playing { reader: Reader::new(bytes), calls: 0, witness: None })
    }

    /// Like [`Self::playing`], and shows each call to `witness`.
    pub(crate) fn playing_to(bytes: Vec<u8>, witness: Arc<dyn Witness>) -> Self {
        Self::of(State::Playing { reader: Reader::new(bytes), calls: 0, witness: Some(witness) })
    }

    /// Returns the tape to use for calls that the host can answer live, even in a replay. In a replay, the
    /// returned tape skips the recorded results of those calls. Otherwise it is a clone of this tape.
    pub(crate) fn preferring_live(&self) -> Self {
        let is_playing = self.0.as_ref().is_some_and(|state| matches!(*state.lock(), State::Playing { .. }));
        if is_playing { Self::of(State::Skipping(self.clone())) } else { self.clone() }
    }

    fn of(state: State) -> Self {
        Self(Some(Arc::new(Mutex::new(state))))
    }

    /// Takes the recorded bytes. Returns `None` if the recording did not fit.
    ///
    /// All texts and bytes are contiguous at the end of the tape, so a search finds a secret even if it
    /// arrived in several reads.
    pub fn take(&self) -> Option<Vec<u8>> {
        match &mut *self.0.as_ref()?.lock() {
            State::Recording { writer, .. } => Some(std::mem::take(writer).finish()),
            _ => None,
        }
    }

    /// Returns a separate tape that goes on after what this one has recorded, if that is at most `most` bytes.
    pub fn continued(&self, most: usize) -> Option<Self> {
        match &*self.0.as_ref()?.lock() {
            State::Recording { writer, room } if writer.len() <= most => {
                Some(Self::of(State::Recording { writer: writer.clone(), room: *room }))
            }
            _ => None,
        }
    }

    /// Returns the number of bytes that the tape has recorded and holds.
    pub(crate) fn recorded_bytes(&self) -> usize {
        let Some(state) = &self.0 else { return 0 };
        match &*state.lock() {
            State::Recording { writer, .. } => writer.len(),
            _ => 0,
        }
    }

    /// Describes the first call at which the component diverged from the tape, if any.
    pub fn divergence(&self) -> Option<String> {
        match &*self.0.as_ref()?.lock() {
            State::Diverged(place) => Some(place.clone()),
            _ => None,
        }
    }

    /// Returns the next recorded result in a replay. Returns `None` if the host must answer the call itself.
    pub(crate) fn play<T: Taped>(&self, call: &str, arguments: &dyn Any) -> Option<Result<T, Ended>> {
        let mut state = self.0.as_ref()?.lock();
        if let State::Skipping(tape) = &*state {
            return tape.play(call, arguments).filter(Result::is_err);
        }
        if let State::Playing { reader, calls, witness } = &mut *state {
            *calls += 1;
            let problem = match u8::read(reader) {
                None => "the recording has ended",
                Some(found) if found != tag(call) => "the recording has another call",
                Some(_) => match T::read(reader) {
                    Some(answer) => {
                        if let Some(witness) = witness {
                            witness.see(call, arguments, &answer);
                        }
                        return Some(Ok(answer));
                    }
                    None => "the recorded answer is damaged",
                },
            };
            let call = call.replace('_', "-");
            *state = State::Diverged(format!("call {calls} to the host is `{call}`, and {problem}"));
        }
        let State::Diverged(place) = &*state else { return None };
        Some(Err(Ended(Failure::Host { message: place.clone() })))
    }

    /// Appends the result of a host call if the tape is recording.
    pub(crate) fn record<T: Taped>(&self, call: &str, answer: &T) {
        let Some(state) = &self.0 else { return };
        let mut state = state.lock();
        if let State::Recording { writer, room } = &mut *state {
            tag(call).write(writer);
            answer.write(writer);
            if writer.len() > *room {
                *state = State::Overflowed;
            } else {
                // The answer that overflows the tape needs space too.
                writer.reserve_if_large(room.saturating_mul(2));
            }
        }
    }

    /// Returns the next recorded answer in a replay. Otherwise calls `live`, and records its answer.
    pub(crate) fn answer<T: Taped>(&self, call: &str, live: impl FnOnce() -> T) -> Result<T, Ended> {
        self.play(call, &()).unwrap_or_else(|| {
            let answer = live();
            self.record(call, &answer);
            Ok(answer)
        })
    }

    /// Like [`Self::answer`], but a replay gets `None` if the tape does not have this entry next.
    pub(crate) fn optional<T: Taped>(&self, entry: Optional, live: T) -> Option<T> {
        if let Some(state) = &self.0
            && let State::Playing { reader, .. } = &*state.lock()
            && reader.peek() != Some(tag(entry.name()))
        {
            return None;
        }
        self.answer(entry.name(), || live).ok()
    }
}

/// Returns a one-byte hash of a call's name. It distinguishes most calls, so that a replay stops close to the
/// call at which it diverged.
fn tag(call: &str) -> u8 {
    call.bytes().fold(0, |tag: u8, byte| tag.wrapping_mul(31).wrapping_add(byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recorded() -> Vec<u8> {
        let tape = Tape::recording(100);
        tape.record("now", &7_u64);
        tape.record("blocking_read", &b"hun".to_vec());
        tape.record("blocking_read", &b"ter22".to_vec());
        tape.take().unwrap()
    }

    #[test]
    fn a_replay_gets_the_recorded_answers_and_not_the_live_ones() {
        let tape = Tape::playing(recorded());
        assert_eq!(tape.answer("now", || 8_u64).unwrap(), 7);
        assert_eq!(tape.answer("blocking_read", Vec::<u8>::new).unwrap(), b"hun");
        assert_eq!(tape.divergence(), None);
    }

    #[test]
    fn the_first_call_that_is_not_on_the_tape_is_named() {
        let tape = Tape::playing(recorded());
        tape.answer("now", || 0_u64).unwrap();
        assert!(tape.answer("check_write", || 0_u64).is_err());
        assert!(tape.answer("blocking_read", Vec::<u8>::new).is_err());
        let expected = "call 2 to the host is `check-write`, and the recording has another call";
        assert_eq!(tape.divergence().unwrap(), expected);
    }

    #[test]
    fn bytes_that_came_in_several_reads_stand_together() {
        assert!(recorded().ends_with(b"hunter22"));
    }

    #[test]
    fn a_full_tape_keeps_nothing_and_lets_the_step_go_on() {
        let tape = Tape::recording(10);
        assert_eq!(tape.answer("read", || vec![1_u8; 20]).unwrap().len(), 20);
        assert!(tape.take().is_none());
    }
}
