//! The data of an instrument that are kept between two steps: the state that it stored, and the checkpoint of
//! its session.
//!
//! Outside this module, the two are one opaque byte string.

/// The prefix of kept bytes that include a checkpoint. Bytes without this prefix hold only a state.
const MARK: &[u8; 8] = b"\0inq-cp1";

/// The data that are kept for an instrument between steps: an optional state and an optional checkpoint.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Kept {
    pub(crate) state: Option<Vec<u8>>,
    pub(crate) checkpoint: Option<Vec<u8>>,
}

impl Kept {
    pub(crate) fn read(bytes: Vec<u8>) -> Self {
        let parts = bytes.strip_prefix(MARK).and_then(|rest| {
            let (has_state, rest) = rest.split_first()?;
            let (length, rest) = rest.split_first_chunk::<4>()?;
            let (state, checkpoint) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
            Some(Self {
                state: (*has_state == 1).then(|| state.to_vec()),
                checkpoint: Some(checkpoint.to_vec()),
            })
        });
        parts.unwrap_or(Self { state: Some(bytes), checkpoint: None })
    }

    /// Serializes the state and the checkpoint for storage. Returns `None` if both are absent.
    pub(crate) fn write(self) -> Option<Vec<u8>> {
        let Some(checkpoint) = self.checkpoint else { return self.state };
        let state = self.state.as_deref().unwrap_or_default();
        let length = u32::try_from(state.len()).ok()?.to_le_bytes();
        Some([MARK, &[u8::from(self.state.is_some())][..], &length, state, &checkpoint].concat())
    }
}

/// Returns what another version of the plugin may get of the kept bytes. A checkpoint is only for its own version.
pub fn without_checkpoint(kept: Vec<u8>) -> Option<Vec<u8>> {
    Kept::read(kept).state
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_kept_is_read_again() {
        let some = |bytes: &[u8]| Some(bytes.to_vec());
        for state in [None, some(b""), some(b"state")] {
            for checkpoint in [some(b""), some(b"checkpoint")] {
                let kept = Kept { state: state.clone(), checkpoint };
                assert_eq!(Kept::read(kept.clone().write().unwrap()), kept);
            }
        }
        assert_eq!(Kept::default().write(), None);
        let old = Kept { state: some(b"state"), checkpoint: None };
        assert_eq!(Kept::read(old.clone().write().unwrap()), old);
        assert_eq!(Kept::read([&MARK[..], &[1, 9, 0, 0, 0]].concat()).checkpoint, None, "it is cut off");
    }
}
