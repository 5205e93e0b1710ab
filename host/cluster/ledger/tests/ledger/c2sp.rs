//! Tests that third-party libraries accept our signed checkpoints and proofs.

use std::collections::HashMap;

use inquisitor_ledger::{
    Frontier, Hash, NodeReader, SignedCheckpoint, Signer, TlogProof, consistency_proof, inclusion_proof,
};
use proptest::prelude::*;
use signed_note::{Note, StandardVerifier, VerifierList};

#[derive(Default)]
struct Ledger {
    tree: Frontier,
    nodes: HashMap<(u8, u64), Hash>,
}

impl NodeReader for Ledger {
    type Error = !;

    fn node(&self, level: u8, index: u64) -> Result<Option<Hash>, !> {
        Ok(self.nodes.get(&(level, index)).copied())
    }
}

fn entry(index: u64) -> Vec<u8> {
    format!("entry {index}").into_bytes()
}

fn ledger(size: u64) -> Ledger {
    let mut ledger = Ledger::default();
    for index in 0..size {
        let nodes = ledger.tree.append(&entry(index));
        ledger.nodes.extend(nodes.into_iter().map(|node| ((node.level, node.index), node.hash)));
    }
    ledger
}

fn signer() -> Signer {
    Signer::key_text(&[7; 32]).parse().expect("a private key")
}

fn proof(index: u64, size: u64) -> TlogProof {
    let ledger = ledger(size);
    let signed = SignedCheckpoint::new("inquisitor/test", ledger.tree.checkpoint(), &signer());
    let path = inclusion_proof(&ledger, index, size).expect("an entry of the ledger");
    TlogProof { extra: Some(entry(index)), index, path, signed }
}

/// Verifies and parses a signed note with the third-party libraries, and returns its checkpoint.
fn opened(note: &str) -> Option<tlog_tiles::Checkpoint> {
    let verifier = StandardVerifier::new(&signer().verifier_keys().next()?.to_string()).ok()?;
    let note = Note::from_bytes(note.as_bytes()).ok()?;
    note.verify(&VerifierList::new(vec![Box::new(verifier)])).ok()?;
    tlog_tiles::Checkpoint::from_bytes(note.text()).ok()
}

#[test]
fn a_proof_has_the_lines_of_the_specification() {
    insta::assert_snapshot!(proof(1, 3).to_string());
}

#[test]
fn they_refuse_a_changed_checkpoint() {
    assert!(opened(&proof(0, 3).signed.to_string().replace("\n3\n", "\n4\n")).is_none());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn they_accept_each_checkpoint_and_proof((index, size) in (1..70_u64).prop_flat_map(|size| (0..size, Just(size)))) {
        let text = proof(index, size).to_string();
        prop_assert_eq!(text.parse::<TlogProof>().unwrap(), proof(index, size));

        let (lines, note) = text.split_once("\n\n").unwrap();
        let checkpoint = opened(note).unwrap();
        prop_assert_eq!((checkpoint.origin(), checkpoint.size()), ("inquisitor/test", size));
        let path = lines.lines().skip(3).map(|line| tlog_tiles::Hash::parse_hash(line).unwrap()).collect();
        let leaf = tlog_tiles::record_hash(&entry(index));
        prop_assert!(tlog_tiles::check_record(&path, size, *checkpoint.hash(), index, leaf).is_ok());

        let older = opened(&proof(0, index + 1).signed.to_string()).unwrap();
        let growth = consistency_proof(&ledger(size), index + 1, size).unwrap();
        let growth = growth.into_iter().map(|hash| tlog_tiles::Hash(hash.0)).collect();
        prop_assert!(tlog_tiles::check_tree(&growth, size, *checkpoint.hash(), index + 1, *older.hash()).is_ok());
    }
}
