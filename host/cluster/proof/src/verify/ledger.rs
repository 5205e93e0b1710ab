//! Checks that the entries of a bundle are in the signed ledger, and that they are about one finding.

use std::collections::BTreeMap;
use std::ops::Range;

use inquisitor_ledger::{Entry, Frontier, SignedCheckpoint, TlogProof, leaf_hash, verify_inclusion};
use inquisitor_values::{InquiryId, Timestamp};

use super::audit::{Audit, Result, unreadable};
use super::signatures::without_witnesses;
use super::verification::Difference;
use crate::entries::{Committed, Concluded, Recorded, Said, StatedRange, Submitted, parse_time, time};
use crate::layout::{self, Attempt, CHECKPOINT, RANGE};

/// The content of a ledger entry, and the path of the member that contains it.
pub(super) struct Stated<T> {
    pub(super) said: T,
    pub(super) member: String,
}

/// The ledger entries about one finding.
pub(super) struct Entries {
    /// The inquiry whose plan was used to compute the finding.
    pub(super) inquiry: InquiryId,
    pub(super) submitted: Stated<Submitted>,
    /// The time of the submission.
    pub(super) began: Timestamp,
    /// The time, id and submission entry of each of the inquiry's predecessors, newest first.
    pub(super) earlier: Vec<(Timestamp, InquiryId, Stated<Submitted>)>,
    pub(super) concluded: Stated<Concluded>,
    /// When the finding was recorded (RFC 3339).
    pub(super) time: String,
    /// For the finding of a period: the period's name, the digest of its readings, and its time range.
    pub(super) period: Option<(String, String, Range<Timestamp>)>,
    /// Whether `period` is a range. Then only the signer's list of members vouches for `concluded`.
    pub(super) is_range: bool,
    pub(super) attempts: BTreeMap<Attempt, Stated<Recorded>>,
    /// The commitments to readings, by inquiry and batch number. Each has the time of its entry.
    pub(super) committed: BTreeMap<(String, u64), Stated<(Timestamp, Committed)>>,
}

/// A ledger entry whose inclusion proof was checked.
pub(super) type Proved = Stated<(Entry, Said)>;

/// Checks the inclusion proofs of all entries in the bundle.
pub(super) fn read(audit: &mut Audit, signed: &SignedCheckpoint) -> Result<Vec<Proved>> {
    let indexes: Vec<u64> = audit.members().filter_map(|(path, _)| layout::entry_index(path)).collect();
    let mut entries = Vec::new();
    for index in indexes {
        entries.extend(proved(audit, signed, index)?);
    }
    Ok(entries)
}

/// Checks that the entries are about one finding.
pub(super) fn check(audit: &mut Audit, mut entries: Vec<Proved>) -> Result<Entries> {
    let is_finding =
        |entry: &Proved| matches!(entry.said.1, Said::InquiryConcluded(_) | Said::PeriodClosed(_));
    let lacks = |what: &str| Difference::new("ledger/", format!("it has no entry of {what}"));
    let is_range = audit.has(RANGE);
    let (closer, recorded, said, member) = if is_range {
        let StatedRange { closed, time } =
            serde_json::from_slice(&audit.member(RANGE)?).map_err(|error| unreadable(RANGE, error))?;
        (closed.judged_by.clone(), time, Said::PeriodClosed(closed), RANGE.to_owned())
    } else {
        let Stated { said: (entry, said), member } =
            entries.swap_remove(entries.iter().position(is_finding).ok_or_else(|| lacks("a finding"))?);
        (entry.inquiry, entry.time, said, member)
    };
    let mut committed = BTreeMap::new();
    let (inquiry, concluded, period) = match said {
        Said::PeriodClosed(closed) => (
            closed.judged_by,
            closed.concluded,
            Some((closed.period, closed.readings, parse_time(&closed.from)..parse_time(&closed.until))),
        ),
        Said::InquiryConcluded(concluded) => (closer.clone(), concluded, None),
        _ => return Err(lacks("a finding")),
    };
    let concluded = Stated { said: concluded, member };
    let mut submissions = BTreeMap::new();
    let mut attempts = BTreeMap::new();
    for Stated { said: (entry, said), member } in entries {
        match said {
            Said::InquirySubmitted(said) if !submissions.contains_key(&entry.inquiry) => {
                submissions.insert(entry.inquiry.clone(), (time(&entry), Stated { said, member }));
            }
            Said::RoundsRecorded { committed: Some(said), .. } => {
                committed.insert(
                    (entry.inquiry.clone(), said.batch),
                    Stated { said: (time(&entry), said), member },
                );
            }
            _ if entry.inquiry != inquiry => {
                audit.differs(&member, "it is about another inquiry than the finding");
            }

            Said::StepRecorded(said) if !attempts.contains_key(&said.attempt) => {
                attempts.insert(said.attempt, Stated { said, member });
            }
            Said::RoundsRecorded { .. } => {}
            _ => audit.differs(&member, "another entry of the bundle records the same event"),
        }
    }
    let own = submissions.remove(&inquiry);
    let mut earlier = Vec::new();
    let mut next = own.as_ref().and_then(|(_, own)| own.said.predecessor.clone());
    while let Some((id, (at, before))) = next.and_then(|id| submissions.remove_entry(id.as_str())) {
        next = before.said.predecessor.clone();
        earlier.push((at, InquiryId::new(id), before));
    }
    let is_own = |id: &String| {
        [&inquiry, &closer].contains(&id) || earlier.iter().any(|(_, own, _)| *own == id.as_str())
    };
    let foreign = committed.iter().filter(|((id, _), _)| !is_own(id)).map(|(_, entry)| &entry.member);
    for member in submissions.values().map(|(_, other)| &other.member).chain(foreign) {
        audit.differs(member, "it is about another inquiry than the finding");
    }
    let (began, submitted) = own.ok_or_else(|| lacks("the submission"))?;
    Ok(Entries {
        inquiry: InquiryId::new(inquiry),
        submitted,
        began,
        earlier,
        concluded,
        time: recorded,
        period,
        is_range,
        attempts,
        committed,
    })
}

/// Verifies the inclusion proof of the ledger entry at `index`. Returns the entry, together with any
/// per-round entries that it summarizes.
fn proved(audit: &mut Audit, signed: &SignedCheckpoint, index: u64) -> Result<Vec<Proved>> {
    let path = layout::entry(index);
    let proof_path = layout::proof(index);
    let bytes = audit.member(&path)?;
    let proof: TlogProof = without_witnesses(&audit.text(&proof_path)?)
        .parse()
        .map_err(|error| Difference::new(&proof_path, error))?;
    if proof.index != index || proof.signed != *signed || proof.extra.is_some() {
        audit.differs(
            &proof_path,
            format!("it is not the proof of entry {index} in the ledger of {CHECKPOINT}"),
        );
    } else if verify_inclusion(&leaf_hash(&bytes), index, &proof.path, &signed.checkpoint()).is_err() {
        audit.differs(
            &path,
            format!("it is not in the signed ledger: {proof_path} leads from it to another root"),
        );
    }
    let entry = Entry::parse(&bytes, index).map_err(|error| unreadable(&path, error))?;
    let said =
        Said::of(&entry).ok_or_else(|| Difference::new(&path, "it is not an entry that a bundle holds"))?;
    let mut entries = Vec::new();
    if let Said::RoundsRecorded { first, root, committed, .. } = &said
        && (committed.is_none() || audit.has(&layout::rounds(index)))
    {
        let member = layout::rounds(index);
        let mut tree = Frontier::new();
        for line in audit.text(&member)?.split_terminator('\n') {
            let number = first.saturating_add(tree.size());
            let round = Entry::parse(line.as_bytes(), number).map_err(|error| unreadable(&member, error))?;
            tree.append(line.as_bytes());
            entries
                .extend(Said::of(&round).map(|said| Stated { said: (round, said), member: member.clone() }));
        }
        if tree.root().to_string() != *root {
            audit.differs(&member, format!("these are not the entries that {path} stands for"));
        }
    }
    entries.push(Stated { said: (entry, said), member: path });
    Ok(entries)
}
