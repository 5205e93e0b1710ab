//! Finds the ledger entries that belong in a bundle, and creates their inclusion proofs against one signed
//! checkpoint.

use std::collections::BTreeSet;

use inquisitor_conductor::{Conductor, MAX_PAGE};
use inquisitor_journal::LineageStore as _;
use inquisitor_journal::lineage::Period;
use inquisitor_journal::sign_off::SignOff;
use inquisitor_ledger::{Entry, SignedCheckpoint, TlogProof};
use inquisitor_model::reading::CLOCK_TOLERANCE;
use inquisitor_values::InquiryId;

use super::error::{ExportError, Result};
use super::members::Members;
use crate::entries::{Artifact, Said, parse_time, time};
use crate::layout::{self, Attempt};
use crate::timestamp::{self, Authority};

/// A ledger entry of one of the kinds that bundles contain.
pub(super) struct Found {
    bytes: Vec<u8>,
    pub(super) entry: Entry,
    pub(super) said: Said,
}

impl Found {
    fn of((index, bytes): (u64, Vec<u8>)) -> Result<Option<Self>> {
        let entry = Entry::parse(&bytes, index)?;
        Ok(Said::of(&entry).map(|said| Self { bytes, entry, said }))
    }

    /// Returns the artifacts of the finding that the entry records.
    pub(super) fn artifacts(&self) -> &[Artifact] {
        match &self.said {
            Said::InquiryConcluded(concluded) => &concluded.artifacts,
            Said::PeriodClosed(closed) => &closed.concluded.artifacts,
            _ => &[],
        }
    }
}

/// The ledger as it was when the export began.
pub(super) struct Ledger<'a> {
    conductor: &'a Conductor,
    pub(super) signed: SignedCheckpoint,
}

impl<'a> Ledger<'a> {
    pub(super) fn new(conductor: &'a Conductor) -> Result<Self> {
        Ok(Self { conductor, signed: conductor.sign(conductor.ledger_checkpoint()?)? })
    }

    fn size(&self) -> u64 {
        self.signed.checkpoint().size
    }

    /// Adds the members with which every bundle begins.
    pub(super) async fn begin(&self, members: &mut Members, authority: Option<&Authority<'_>>) -> Result<()> {
        let keys: String = self.conductor.signer().verifier_keys().map(|key| format!("{key}\n")).collect();
        members.add(layout::README, include_str!("README.txt")).await?;
        members.add(layout::SIGNERS, keys).await?;
        members.add(layout::CHECKPOINT, self.signed.to_string()).await?;
        if let Some(authority) = authority {
            let stamp = timestamp::obtain(authority, self.signed.to_string().as_bytes()).await;
            members.add(layout::STAMP, stamp.map_err(ExportError::NoStamp)?).await?;
        }
        Ok(())
    }

    /// Adds the ledger entry of each signature.
    pub(super) async fn add_sign_offs(&self, members: &mut Members, sign_offs: &[SignOff]) -> Result<()> {
        for sign_off in sign_offs {
            let entry = self.conductor.ledger_entries(sign_off.id, 1).await?.pop();
            let found = entry.map(Found::of).transpose()?.flatten();
            let missing =
                || ExportError::Damaged(format!("the signature {} has no ledger entry", sign_off.id));
            self.add(members, found.ok_or_else(missing)?).await?;
        }
        Ok(())
    }

    /// The entry with the final finding of an inquiry.
    pub(super) async fn conclusion(&self, id: &InquiryId) -> Result<Found> {
        // Check first that a final finding exists. Without one, the search would read every ledger entry of
        // the inquiry, which may have run for years.
        if self.conductor.finding(id).await?.is_none_or(|finding| finding.interim) {
            return Err(ExportError::NoFinding);
        }
        self.last(id, "inquiry-concluded", self.size()).await?.ok_or(ExportError::NoFinding)
    }

    /// Returns the ledger entry that records a period's finding. The entry belongs either to the inquiry that
    /// evaluated the period or to one of its successors.
    pub(super) async fn closing(&self, period: &Period) -> Result<Found> {
        let mut next = Some(period.inquiry.clone());
        while let Some(id) = next {
            let mut before = self.size();
            while let Some(found) = self.last(&id, "period-closed", before).await? {
                if matches!(&found.said, Said::PeriodClosed(closed) if closed.period == period.name) {
                    return Ok(found);
                }
                before = found.entry.index;
            }
            next = self.conductor.lineage(&id).await?.0.successor;
        }
        Err(ExportError::Removed)
    }

    /// Returns an inquiry's last entry of this kind whose index is below `before`.
    async fn last(&self, id: &InquiryId, kind: &str, mut before: u64) -> Result<Option<Found>> {
        // In an entry's canonical JSON, the kind follows the body and has exactly this form. Searching for
        // this string is faster than parsing each entry.
        let mark = format!(r#""kind":"{kind}","time":"#);
        while let page @ [.., (earliest, _)] =
            self.conductor.last_entries(id, before, MAX_PAGE).await?.as_slice()
        {
            let is_it =
                |(_, bytes): &&(u64, Vec<u8>)| str::from_utf8(bytes).is_ok_and(|text| text.contains(&mark));
            if let Some(entry) = page.iter().find(is_it) {
                return Found::of(entry.clone());
            }
            before = *earliest;
            tokio::task::yield_now().await;
        }
        Ok(None)
    }

    /// Adds a ledger entry and its inclusion proof to the bundle.
    pub(super) async fn add(&self, members: &mut Members, found: Found) -> Result<()> {
        let index = found.entry.index;
        let path = self.conductor.inclusion_proof(index, self.size()).await?;
        let proof = TlogProof { extra: None, index, path, signed: self.signed.clone() };
        members.add(layout::entry(index), found.bytes).await?;
        members.add(layout::proof(index), proof.to_string()).await
    }

    /// Adds the ledger entry of the inquiry's submission to the bundle, and the entries of those `attempts`
    /// that are still stored.
    pub(super) async fn add_steps(
        &self,
        members: &mut Members,
        id: &InquiryId,
        attempts: BTreeSet<Attempt>,
    ) -> Result<()> {
        let (mut first_round, later): (BTreeSet<_>, _) = attempts.into_iter().partition(|one| one.round == 0);
        let mut from = 0;
        let mut is_submitted = false;
        while !is_submitted || !first_round.is_empty() {
            let page = self.conductor.inquiry_entries(id, from, MAX_PAGE).await?;
            let Some((last, _)) = page.last() else { break };
            from = last + 1;
            for entry in page.into_iter().filter(|(index, _)| *index < self.size()) {
                let Some(found) = Found::of(entry)? else { continue };
                match &found.said {
                    Said::InquirySubmitted(_) => is_submitted = true,
                    Said::StepRecorded(recorded) if first_round.remove(&recorded.attempt) => {}
                    _ => continue,
                }
                self.add(members, found).await?;
            }
        }
        self.add_rounds(members, id, later).await
    }

    /// Adds the ledger entries that may hold digests of the readings of a period or a range. A period ends with its `closing`
    /// entry, and a range with the last entry that concerns it.
    pub(super) async fn add_commitments(
        &self,
        members: &mut Members,
        id: &InquiryId,
        period: &Period,
        closing: Option<&Found>,
    ) -> Result<()> {
        let mut before = closing.map_or(self.size(), |closing| closing.entry.index);
        let mut has_begun = closing.is_some();
        while let Some(found) = self.last(id, "rounds-recorded", before).await?
            && time(&found.entry) >= period.from - CLOCK_TOLERANCE
        {
            before = found.entry.index;
            let Said::RoundsRecorded { committed: Some(committed), .. } = &found.said else { continue };
            has_begun |= committed.commitments.iter().any(|(first, ..)| parse_time(first) < period.until);
            if has_begun {
                self.add(members, found).await?;
            }
        }
        Ok(())
    }

    /// Adds the ledger entries for the rounds after the first. Each such round has its own entry, which is
    /// stored outside the ledger. The ledger holds only one summary entry for many rounds. The summary can be
    /// verified only while all of its per-round entries are still stored.
    async fn add_rounds(
        &self,
        members: &mut Members,
        id: &InquiryId,
        mut wanted: BTreeSet<Attempt>,
    ) -> Result<()> {
        let mut before = self.size();
        while !wanted.is_empty()
            && let Some(found) = self.last(id, "rounds-recorded", before).await?
            && let Said::RoundsRecorded { first, count, .. } = found.said
        {
            before = found.entry.index;
            let rounds = self.conductor.gathered_entries(id, first, count).await?;
            let missing = wanted.len();
            if rounds.len() as u64 != count {
                break;
            }
            for entry in (first..).zip(rounds.iter().cloned()) {
                if let Some(Found { said: Said::StepRecorded(recorded), .. }) = Found::of(entry)? {
                    wanted.remove(&recorded.attempt);
                }
            }
            if wanted.len() < missing {
                members.add(layout::rounds(before), [rounds.join(&b'\n'), vec![b'\n']].concat()).await?;
                self.add(members, found).await?;
            }
        }
        Ok(())
    }
}
