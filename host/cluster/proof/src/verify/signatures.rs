//! Checks the two signed notes of a bundle: the list of its members, and the checkpoint with its time stamp.

use std::collections::BTreeMap;

use inquisitor_ledger::{Hash, NoteError, SignedCheckpoint, VerifierKey};

use super::audit::{Audit, Result};
use super::auditor::Auditor;
use super::verification::Difference;
use crate::layout::{CHECKPOINT, CONTENTS, HEADER, README, SIGNERS, STAMP};
use crate::timestamp::{Fault, Stamp};

/// Verifies the signed notes, and returns the checkpoint. Returns `None` if the bundle's format is newer than
/// this release supports.
pub(super) fn check(audit: &mut Audit, auditor: &Auditor<'_>) -> Result<Option<SignedCheckpoint>> {
    let (contents, signer) = (audit.text(CONTENTS)?, auditor.signer.as_ref());
    if let Some(format) = later_format(audit, &contents) {
        audit.give_up(format!("Nothing was checked, because the bundle has the format {format}. Verify it with a later release of Inquisitor."));
        return Ok(None);
    }
    compare_members(audit, &contents)?;
    audit.member(README)?;

    let stated: Vec<VerifierKey> =
        (audit.text(SIGNERS)?.lines().map(str::parse).collect::<std::result::Result<_, _>>())
            .map_err(|error| Difference::new(SIGNERS, error))?;
    let own = stated.first().ok_or_else(|| Difference::new(SIGNERS, "it has no key"))?;
    let trusted = signer.filter(|signer| stated.contains(signer));
    audit.found.signer = Some(trusted.unwrap_or(own).to_string());
    audit.found.is_signer_given = trusted.is_some();
    if let (Some(signer), None) = (signer, trusted) {
        audit.differs(SIGNERS, format!("the key that you gave, {signer}, has not signed the bundle"));
    }
    let note = audit.text(CHECKPOINT)?;
    let signed = note.parse::<SignedCheckpoint>().and_then(|_| without_witnesses(&note).parse());
    let signed: SignedCheckpoint = signed.map_err(|error| Difference::new(CHECKPOINT, error))?;
    audit.found.not_proved.extend(
        note.lines()
            .filter_map(witness)
            .map(|name| format!("The cosignature of {name}. Check {CHECKPOINT} with that witness's key.")),
    );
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
    check_stamp(audit, auditor, &signed);
    Ok(Some(signed))
}

/// Returns the bundle's format version if it is newer than this program's. If the signature shows that the
/// first line was merely damaged, returns `None`.
fn later_format(audit: &mut Audit, contents: &str) -> Option<u32> {
    let first = contents.lines().next().filter(|first| *first != HEADER)?;
    let format = first.strip_prefix(HEADER.trim_end_matches(char::is_numeric))?.parse().ok()?;
    let is_broken = |key: &str| {
        matches!(key.parse().and_then(|key: VerifierKey| key.open(contents)), Err(NoteError::BadSignature(_)))
    };
    (!audit.text(SIGNERS).is_ok_and(|keys| keys.lines().any(is_broken))).then_some(format)
}

fn witness(line: &str) -> Option<&str> {
    line.strip_prefix("\u{2014} ")?.split(' ').next().filter(|name| *name != "inquisitor")
}

/// Returns a note or a proof as the host wrote it, by removing the signature lines that witnesses have added
/// (<https://c2sp.org/tlog-cosignature>).
pub(super) fn without_witnesses(note: &str) -> String {
    let (text, signatures) = note.split_at(note.rfind("\n\n").unwrap_or(note.len()));
    [text]
        .into_iter()
        .chain(signatures.split_inclusive('\n').filter(|line| witness(line).is_none()))
        .collect()
}

fn check_stamp(audit: &mut Audit, auditor: &Auditor<'_>, signed: &SignedCheckpoint) {
    let Ok(answer) = audit.member(STAMP) else {
        let found = &mut audit.found;
        if auditor.certificates.is_some() {
            found.gaps.push(
                "The time. You gave an authority's certificate, but the bundle has no time stamp.".to_owned(),
            );
        } else {
            found.not_proved.push(
                "When this was recorded. All times are the signer's, and there is no time stamp.".to_owned(),
            );
        }
        return;
    };
    let checked = Stamp::of(signed.to_string().as_bytes(), CHECKPOINT, &answer).and_then(|stamp| {
        auditor.certificates.as_ref().map_or(Ok(()), |trusted| stamp.check(trusted)).map(|()| stamp.time)
    });
    match checked {
        Ok(time) if auditor.certificates.is_some() => audit.found.proved.push(format!(
            "The finding existed by {time}: the authority that you trust stamped the ledger then."
        )),
        Ok(time) => audit.found.not_proved.push(format!(
            "The time stamp of {time}. To check it, give the authority's certificate (--timestamp-cert)."
        )),
        Err(Fault::Wrong(why)) => audit.differs(STAMP, why),
        Err(Fault::CannotCheck(why)) => {
            audit.found.gaps.push(format!(
                "The time stamp, because {why}. `openssl ts -verify` may be able to check it."
            ));
        }
    }
}

fn compare_members(audit: &mut Audit, contents: &str) -> Result<()> {
    let mut lines = contents.lines().take_while(|line| !line.is_empty());
    if lines.next() != Some(HEADER) {
        let message = format!("it does not begin with `{HEADER}`");
        return Err(Difference::new(CONTENTS, message));
    }
    let listed = lines
        .map(|line| line.split_once("  ").map(|(digest, path)| (path, digest)))
        .collect::<Option<BTreeMap<_, _>>>();
    let mut listed = listed.ok_or_else(|| Difference::new(CONTENTS, "a line has no digest and path"))?;
    let mut wrong = Vec::new();
    for (path, bytes) in audit.members().filter(|(path, _)| *path != CONTENTS) {
        let is_note = path == CHECKPOINT || path.ends_with(".tlog-proof");
        let is_cosigned = |digest| {
            is_note
                && Hash::digest(without_witnesses(&String::from_utf8_lossy(bytes)).as_bytes()).to_string()
                    == digest
        };
        match listed.remove(path.as_str()) {
            None => wrong.push((path.clone(), format!("it was added: {CONTENTS} does not list it"))),
            Some(digest) if Hash::digest(bytes).to_string() != digest && !is_cosigned(digest) => {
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
