//! Checks the two signed notes of a bundle: the list of its members, and the checkpoint.

use std::collections::BTreeMap;

use inquisitor_ledger::{Hash, SignedCheckpoint, VerifierKey};

use super::audit::{Audit, Result};
use super::verification::Difference;
use crate::layout::{CHECKPOINT, CONTENTS, HEADER, README, SIGNERS};

/// Returns the checkpoint. `signer` is the key that the user trusts.
pub(super) fn check(audit: &mut Audit, signer: Option<&VerifierKey>) -> Result<SignedCheckpoint> {
    let contents = audit.text(CONTENTS)?;
    compare_members(audit, &contents)?;
    audit.member(README)?;

    let stated: Vec<VerifierKey> =
        (audit.text(SIGNERS)?.lines().map(str::parse).collect::<std::result::Result<_, _>>())
            .map_err(|error| Difference::new(SIGNERS, error))?;
    let own = stated.first().ok_or_else(|| Difference::new(SIGNERS, "it has no key"))?;
    let trusted = signer.filter(|signer| stated.contains(signer));
    audit.found.signer = Some(trusted.unwrap_or(own).to_string());
    if let (Some(signer), None) = (signer, trusted) {
        audit.differs(SIGNERS, format!("the key that you gave, {signer}, has not signed the bundle"));
    }
    let signed: SignedCheckpoint =
        audit.text(CHECKPOINT)?.parse().map_err(|error| Difference::new(CHECKPOINT, error))?;
    for key in &stated {
        let results = [(CHECKPOINT, signed.verify(key)), (CONTENTS, key.open(&contents).map(drop))];
        for (path, result) in results {
            result.unwrap_or_else(|error| audit.differs(path, error));
        }
    }
    if signer.is_none() {
        let why = "Who the signer is. Anybody can make a key: get the right one from the host's operator, and give it with --signer.";
        audit.found.not_proved.push(why.to_owned());
    }
    Ok(signed)
}

fn compare_members(audit: &mut Audit, contents: &str) -> Result<()> {
    let mut lines = contents.lines().take_while(|line| !line.is_empty());
    if lines.next() != Some(HEADER) {
        let message = format!("it does not begin with `{HEADER}`; a newer inquisitor may be able to read it");
        return Err(Difference::new(CONTENTS, message));
    }
    let listed = lines
        .map(|line| line.split_once("  ").map(|(digest, path)| (path, digest)))
        .collect::<Option<BTreeMap<_, _>>>();
    let mut listed = listed.ok_or_else(|| Difference::new(CONTENTS, "a line has no digest and path"))?;
    let mut wrong = Vec::new();
    for (path, bytes) in audit.members().filter(|(path, _)| *path != CONTENTS) {
        match listed.remove(path.as_str()) {
            None => wrong.push((path.clone(), format!("it was added: {CONTENTS} does not list it"))),
            Some(digest) if Hash::digest(bytes).to_string() != digest => {
                wrong
                    .push((path.clone(), format!("it was changed: {CONTENTS} gives another SHA-256 for it")));
            }
            Some(_) => {}
        }
    }
    wrong.extend(
        listed.into_keys().map(|path| (path.to_owned(), format!("it is missing, and {CONTENTS} lists it"))),
    );
    wrong.iter().for_each(|(path, message)| audit.differs(path, message));
    Ok(())
}
