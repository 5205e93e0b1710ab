//! Changes the members of a bundle, as a forger would.

use std::collections::{BTreeMap, HashMap};
use std::io::Read as _;
use std::path::Path;

use inquisitor_ledger::{Frontier, Hash, NodeReader, SignedCheckpoint, Signer, TlogProof, inclusion_proof};
use inquisitor_manifest::digest;

use super::support::verify;

#[derive(Clone)]
pub(crate) struct Members(pub(super) BTreeMap<String, Vec<u8>>);

struct Nodes(HashMap<(u8, u64), Hash>);

impl NodeReader for Nodes {
    type Error = !;

    fn node(&self, level: u8, index: u64) -> Result<Option<Hash>, !> {
        Ok(self.0.get(&(level, index)).copied())
    }
}

impl Members {
    pub(crate) fn read(bundle: &Path) -> Self {
        let mut archive = tar::Archive::new(std::fs::File::open(bundle).unwrap());
        let members = archive.entries().unwrap().map(Result::unwrap).map(|mut entry| {
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).unwrap();
            (entry.path().unwrap().display().to_string(), bytes)
        });
        Self(members.collect())
    }

    pub(super) fn write(&self, bundle: &Path) {
        let mut archive = tar::Builder::new(std::fs::File::create(bundle).unwrap());
        for (path, bytes) in &self.0 {
            let mut header = tar::Header::new_gnu();
            header.set_size(bytes.len() as u64);
            archive.append_data(&mut header, path, bytes.as_slice()).unwrap();
        }
        archive.finish().unwrap();
    }

    /// The first path with this beginning whose member holds the text.
    pub(super) fn find(&self, beginning: &str, text: &str) -> String {
        let holds = |bytes: &[u8]| String::from_utf8_lossy(bytes).contains(text);
        let found = self.0.iter().find(|(path, bytes)| path.starts_with(beginning) && holds(bytes));
        found.unwrap_or_else(|| panic!("no member {beginning} has {text}")).0.clone()
    }

    /// Whether any member holds the text, also within a compressed tape.
    pub(crate) fn hold(&self, text: &str) -> bool {
        let tape = |path: &str, bytes: &[u8]| {
            let record = serde_json::from_slice::<inquisitor_journal::StepRecord>(bytes).ok();
            let inline = match record.and_then(|record| record.recording) {
                Some(inquisitor_journal::recording::Recording::Kept { tape, .. }) => tape.inline_bytes(),
                _ => path.starts_with("tapes/").then(|| bytes.to_vec()),
            };
            inline.map(|compressed| zstd::decode_all(compressed.as_slice()).unwrap()).unwrap_or_default()
        };
        self.0.iter().any(|(path, bytes)| {
            String::from_utf8_lossy(&[bytes.clone(), tape(path, bytes)].concat()).contains(text)
        })
    }

    /// Changes a member, and every digest of it in other members and in paths, up to the signatures. Returns the paths of the member
    /// and of those that changed with it.
    pub(super) fn rewrite(&mut self, path: &str, bytes: Vec<u8>) -> Vec<String> {
        let (old, new) = (digest(&self.0.remove(path).unwrap()), digest(&bytes));
        let mut changed = vec![path.replace(&old, &new)];
        self.0.insert(changed[0].clone(), bytes);
        let names_it = |bytes: &[u8]| str::from_utf8(bytes).is_ok_and(|text| text.contains(&old));
        while let Some((above, bytes)) = self.0.iter().find(|(_, bytes)| names_it(bytes)) {
            let (above, text) = (above.clone(), String::from_utf8_lossy(bytes).replace(&old, &new));
            changed.extend(self.rewrite(&above, text.into_bytes()));
        }
        changed
    }

    /// Makes a new ledger of the entries as they are now, and signs everything anew.
    pub(super) fn sign_anew(&mut self, signer: &Signer) {
        let old: SignedCheckpoint = String::from_utf8_lossy(&self.0["checkpoint.txt"]).parse().unwrap();
        let (size, mut tree, mut nodes) = (old.checkpoint().size, Frontier::new(), Nodes(HashMap::new()));
        for index in 0..size {
            let made = tree.append(self.0.get(&format!("ledger/{index}.json")).map_or(&[], Vec::as_slice));
            nodes.0.extend(made.into_iter().map(|node| ((node.level, node.index), node.hash)));
        }
        let signed = SignedCheckpoint::new(old.origin(), tree.checkpoint(), signer);
        for index in 0..size {
            if let Some(proof) = self.0.get_mut(&format!("ledger/{index}.tlog-proof")) {
                let path = inclusion_proof(&nodes, index, size).unwrap();
                *proof = TlogProof { extra: None, index, path, signed: signed.clone() }.to_string().into();
            }
        }
        self.0.insert("checkpoint.txt".to_owned(), signed.to_string().into());
        self.0.insert("signers.txt".to_owned(), signer.verifier_keys().next().unwrap().to_string().into());
        self.sign_contents(signer, 1);
    }

    /// The result of `verify` after somebody has signed all of it anew.
    pub(super) fn verified_anew(mut self) -> serde_json::Value {
        let file = tempfile::NamedTempFile::new().unwrap();
        self.sign_anew(&Signer::key_text(&[9; 32]).parse().unwrap());
        self.write(file.path());
        verify(file.path(), &[])
    }

    pub(super) fn sign_contents(&mut self, signer: &Signer, format: u32) {
        self.0.remove("contents.txt");
        let lines: Vec<String> =
            self.0.iter().map(|(path, bytes)| format!("{}  {path}\n", digest(bytes))).collect();
        self.0.insert(
            "contents.txt".to_owned(),
            signer.sign(&format!("inquisitor bundle {format}\n{}", lines.concat())).into(),
        );
    }
}
