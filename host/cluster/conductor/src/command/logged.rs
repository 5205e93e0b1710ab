//! The encoding of proposals in the log, including proposals that must take effect only once.
//!
//! A member that gets no answer sends the same bytes again, so a proposal may be committed twice. Most
//! commands can tell from the state that they were already applied. The others carry a request id. The state
//! keeps the first answer under this id ([`crate::state::apply`]), and a repeated command only returns that
//! answer.
//!
//! A submission may contain its manifest's text, which is then kept in the state and not as a blob.

use bytes::Bytes;
use inquisitor_journal::Command;
use inquisitor_ledger::Hash;

use crate::command::change::{Change, Proposal};
use crate::command::facts::number;
use crate::error::{ConductorError, Result};

/// A random id that the proposer generates, so that a command that is sent twice takes effect once.
pub(crate) type RequestId = [u8; 16];

/// A proposal as the log stores it.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Logged {
    /// The request id, which is present only if applying the proposal twice would do harm.
    pub(crate) request: Option<RequestId>,
    /// The text of a submission's manifest, unless the manifest is stored as a blob.
    pub(crate) text: Option<Bytes>,
    pub(crate) proposal: Proposal,
}

/// The first byte of a proposal with a request id; no other proposal begins with it.
const ONCE: u8 = u8::MAX;
/// The marker byte of a submission that includes its manifest's text. It comes first, or after the request id
/// if there is one. It is followed by the text's length (four bytes, little-endian) and the text.
const TEXT: u8 = u8::MAX - 1;

/// Returns whether the bytes encode a [`Proposal::Append`]. They begin with the number of the variant.
pub(crate) fn has_rounds(encoded: &[u8]) -> bool {
    matches!(encoded, [5, ..])
}

/// Adds a request id to an encoded proposal.
pub(crate) fn once(request: &RequestId, proposal: &[u8]) -> Bytes {
    [&[ONCE], request.as_slice(), proposal].concat().into()
}

/// Adds the manifest's text to an encoded submission.
pub(crate) fn with_text(manifest: &str, text: &str, proposal: &[u8]) -> Result<Bytes> {
    is_named(Some(manifest), text.as_bytes())?;
    let length = number("bytes of the manifest", text.len())?;
    Ok([&[TEXT], length.to_le_bytes().as_slice(), text.as_bytes(), proposal].concat().into())
}

/// Checks that the SHA-256 digest of `text` equals the digest `manifest`.
fn is_named(manifest: Option<&str>, text: &[u8]) -> Result<()> {
    match manifest {
        Some(manifest) if manifest == Hash::digest(text).to_string() => Ok(()),
        _ => Err(ConductorError::Command("the manifest's text is not the one that it names".into())),
    }
}

impl Logged {
    pub(crate) fn decode(bytes: &Bytes) -> Result<Self> {
        let cut = |what: &str| ConductorError::damaged("a command in the log", format!("its {what} is cut"));
        let mut rest = bytes.as_ref();
        let mut request = None;
        if let Some((&ONCE, behind)) = rest.split_first() {
            let (id, behind) = behind.split_first_chunk().ok_or_else(|| cut("id"))?;
            (request, rest) = (Some(*id), behind);
        }
        let mut text = None;
        if let Some((&TEXT, behind)) = rest.split_first() {
            let (length, behind) = behind.split_first_chunk().ok_or_else(|| cut("text"))?;
            let length = u32::from_le_bytes(*length) as usize;
            let (found, behind) = behind.split_at_checked(length).ok_or_else(|| cut("text"))?;
            (text, rest) = (Some(bytes.slice_ref(found)), behind);
        }
        Ok(Self { request, text, proposal: Proposal::decode(rest)? })
    }

    /// Refuses a proposal that could not be applied, or that would exceed a size limit.
    pub(crate) fn check(&self) -> Result<()> {
        if let Some(text) = &self.text {
            let named = match &self.proposal {
                Proposal::Plain(Change::Submit { manifest, .. })
                | Proposal::Authorized(_, Change::Submit { manifest, .. }) => Some(manifest.as_str()),
                _ => None,
            };
            is_named(named, text)?;
        }
        self.proposal.check()
    }
}

/// Returns whether applying the command twice would do harm. Such a command gets a request id. Other commands
/// detect a repetition from the state.
pub(crate) fn needs_request_id(command: &Command) -> bool {
    !matches!(
        command,
        Command::Submit { .. }
            | Command::Lease { .. }
            | Command::Record { .. }
            | Command::Append { .. }
            | Command::Advance { .. }
            | Command::Subscriptions { .. }
            | Command::Copy { .. }
            | Command::SiteLog { .. }
            | Command::KeepRounds { .. }
            | Command::Update { .. }
            | Command::CloseRounds { .. }
            | Command::Lineage { .. }
            | Command::Cancel { .. }
            | Command::Conclude { .. }
            | Command::Abort { .. }
            | Command::RemoveInquiry { .. }
            | Command::RemoveReadings { .. }
    )
}

/// Returns whether the proposing member must wait until it has applied the command to its own state. For most
/// commands it must, because their result is then read from that state. It need not wait for pushed rows or
/// for a submission that continues no watch, since linearizable reads find those anyway.
pub(crate) fn waits_until_applied(command: &Command) -> bool {
    match command {
        Command::Submit { succession: None, .. } | Command::Push { .. } => false,
        Command::Authorized { change, .. } => waits_until_applied(change),
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn text(text: &str, proposal: &[u8]) -> Bytes {
        with_text(&Hash::digest(text.as_bytes()).to_string(), text, proposal).unwrap()
    }

    #[test]
    fn a_block_is_recognized_without_decoding_it() {
        let append = Command::Append { inquiry: "q".into(), block: None, calls: Vec::new() };
        assert!(has_rounds(&Proposal::from_command(append).unwrap().encode().unwrap()));
        assert!(!has_rounds(&Proposal::SetClusterId(Uuid::nil()).encode().unwrap()));
    }

    #[test]
    fn a_proposal_comes_back_with_its_id_or_without() {
        let proposal = Proposal::SetClusterId(Uuid::from_u128(5));
        let plain = proposal.encode().unwrap();
        let logged = Logged { request: None, text: None, proposal: proposal.clone() };
        assert_eq!(Logged::decode(&plain).unwrap(), logged);
        let bytes = once(&[7; 16], &plain);
        assert_eq!(Logged::decode(&bytes).unwrap(), Logged { request: Some([7; 16]), text: None, proposal });
        // Existing Raft logs contain these bytes, so the encoding must not change.
        assert_eq!(hex::encode(&bytes), format!("ff{}0310{}05", "07".repeat(16), "00".repeat(15)));
    }

    #[test]
    fn a_text_comes_back_and_only_a_submission_of_it_may_bring_it() {
        let plain = Proposal::SetClusterId(Uuid::nil()).encode().unwrap();
        let bytes = text("a: b", &plain);
        assert_eq!(hex::encode(&bytes[..9]), "fe04000000613a2062");
        let logged = Logged::decode(&once(&[7; 16], &bytes)).unwrap();
        assert_eq!((logged.request, logged.text.as_deref()), (Some([7; 16]), Some(b"a: b".as_slice())));
        assert!(logged.check().unwrap_err().to_string().contains("not the one that it names"));
    }

    #[test]
    fn what_is_cut_or_nested_is_refused() {
        let plain = Proposal::SetClusterId(Uuid::nil()).encode().unwrap();
        for bytes in [once(&[7; 16], &plain), text("a: b", &plain)] {
            for length in
                [0, 1, 4, 8, 9, 16, 17, bytes.len() - 1].into_iter().filter(|cut| *cut < bytes.len())
            {
                assert!(Logged::decode(&bytes.slice(..length)).is_err(), "{length}");
            }
            assert!(Logged::decode(&once(&[8; 16], &once(&[7; 16], &bytes))).is_err());
            assert!(Logged::decode(&text("", &text("", &bytes))).is_err());
        }
    }
}
