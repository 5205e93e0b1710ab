//! Checks after each fault: everything that was acknowledged is on every member, once, and all ledgers are the same.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::time::{Duration, Instant};

use inquisitor_ledger::{
    Auditor, Checkpoint, Entry, Hash, canonical_bytes, leaf_hash, verify_consistency, verify_inclusion,
};
use serde_json::Value;

use super::clients::{self, Clients};
use super::history::Violation;
use super::report::Counts;

/// How long the members may take to finish their work after submissions have stopped.
const PATIENCE: Duration = Duration::from_secs(120);
/// Time between two looks.
const LOOK: Duration = Duration::from_millis(200);
/// Entries or inquiries on a page: the most that the host returns.
const PAGE: usize = 500;

/// A copy of one member's ledger, read entry by entry, and the facts in it.
#[derive(Default)]
pub(super) struct Copy {
    auditor: Auditor,
    facts: Facts,
}

/// What a ledger says about inquiries.
#[derive(Default)]
struct Facts {
    /// The inquiry that each manifest made. Every manifest in these tests has its own name.
    by_manifest: HashMap<String, String>,
    /// The manifest of each inquiry.
    submitted: HashMap<String, String>,
    ended: HashMap<String, String>,
    /// Inquiries that retention removed, with the index of the entry of their submission.
    removed: HashMap<String, u64>,
    entries: HashMap<String, u64>,
    attempts: HashSet<[String; 5]>,
    finals: HashSet<[String; 3]>,
    verdicts: BTreeMap<String, u64>,
}

impl Facts {
    /// Add an entry. If it repeats something that must happen only once, returns what.
    fn add(&mut self, entry: &Entry) -> Option<String> {
        let word = |name: &str| entry.body.get(name).map(Value::to_string).unwrap_or_default();
        let id = entry.inquiry.clone();
        match entry.kind.as_str() {
            "inquiry-removed" => {
                self.removed.insert(id.clone(), self.entries.get(&id).copied().unwrap_or_default());
            }
            "inquiry-submitted" => {
                self.entries.insert(id.clone(), entry.index);
                let manifest = entry.body.get("manifest_id").and_then(Value::as_str).unwrap_or_default();
                if self.submitted.insert(id.clone(), manifest.to_owned()).is_some() {
                    return Some(format!("{id} was submitted twice"));
                }
                if let Some(other) = self.by_manifest.insert(manifest.to_owned(), id.clone()) {
                    return Some(format!("the manifest {manifest} made both {other} and {id}"));
                }
            }
            "step-recorded" => {
                let (step, round) = (word("step"), word("round"));
                let attempt = [id.clone(), step.clone(), round.clone(), word("term"), word("attempt")];
                if !self.attempts.insert(attempt) {
                    return Some(format!("an attempt at step {step} of {id} was recorded twice"));
                }
                let is_final = entry.body.get("final") == Some(&Value::Bool(true));
                if is_final && !self.finals.insert([id.clone(), step.clone(), round]) {
                    return Some(format!("step {step} of {id} has two final records"));
                }
            }
            "inquiry-concluded" | "inquiry-aborted" => {
                let end = match entry.body.get("verdict").and_then(Value::as_str) {
                    Some(verdict) => verdict.to_owned(),
                    None => format!("aborted: {}", word("reason")),
                };
                // Only the clients' inquiries ask the same question.
                if self.submitted.get(&id).is_some_and(|manifest| clients::is_of_clients(manifest)) {
                    *self.verdicts.entry(end.clone()).or_default() += 1;
                }
                if let Some(before) = self.ended.insert(id.clone(), end) {
                    return Some(format!("{id} ended twice, first as {before}"));
                }
            }
            _ => {}
        }
        None
    }
}

/// State that is kept between checks.
pub(super) struct Checks {
    copies: Vec<Copy>,
    /// Number of acknowledged inquiries that are already checked.
    checked: usize,
    /// The last checkpoint that was proved.
    proved: Checkpoint,
    /// Proofs of consistency that were verified.
    pub(super) proofs: u64,
    doubled: u64,
}

impl Checks {
    pub(super) fn new(members: usize) -> Self {
        Self {
            copies: (0..members).map(|_| Copy::default()).collect(),
            checked: 0,
            proved: Checkpoint::empty(),
            proofs: 0,
            doubled: 0,
        }
    }

    /// A member has lost its disk, so read its ledger from the beginning.
    pub(super) fn forget(&mut self, member: usize) {
        self.copies[member] = Copy::default();
    }

    /// Entries in the longest copy of the ledger.
    pub(super) fn entries(&self) -> u64 {
        self.copies.iter().map(|copy| copy.auditor.checkpoint().size).max().unwrap_or_default()
    }

    /// How inquiries ended.
    pub(super) fn verdicts(&self) -> BTreeMap<String, u64> {
        self.copies.first().map(|copy| copy.facts.verdicts.clone()).unwrap_or_default()
    }

    /// Compare the clients' answers with the data of every member. Submissions are paused; reads go on.
    pub(super) fn all(&mut self, clients: &Clients, counts: &mut Counts) {
        let acknowledged = clients.history.since(self.checked);
        let noted = clients.history.checkpoints_from(0);
        self.rest(clients, &acknowledged, &noted);
        let doubled = self.doubled;
        for (member, copy) in self.copies.iter().enumerate() {
            let name = &clients.members.names[member];
            for (id, manifest) in &acknowledged {
                let lost = if !copy.facts.submitted.contains_key(id) {
                    format!("{name} does not have {id} ({manifest}), which was acknowledged")
                } else if copy.facts.by_manifest.get(manifest) != Some(id) {
                    format!("{name} has another inquiry for {manifest} than {id}, which was acknowledged")
                } else if !copy.facts.ended.contains_key(id) {
                    format!("on {name} {id} ({manifest}), which was acknowledged, does not end")
                } else {
                    continue;
                };
                counts.lost += 1;
                clients.history.violation(Violation::Lost, lost);
            }
        }
        counts.doubled += doubled;
        self.doubled = 0;
        if self.verdicts().len() > 1 {
            let text = format!("inquiries that ask the same came to different ends: {:?}", self.verdicts());
            clients.history.violation(Violation::Unusable, text);
        }
        for member in 0..self.copies.len() {
            let listed = listed(clients, member, &acknowledged).and_then(|mut missing| {
                // Some may have been removed since the ledger was read.
                self.follow(clients, member, &noted).map_err(|why| why.to_string())?;
                missing.retain(|id| !self.copies[member].facts.removed.contains_key(id));
                Ok(missing)
            });
            let name = &clients.members.names[member];
            let problem = match listed {
                Ok(missing) if missing.is_empty() => continue,
                Ok(missing) => {
                    let first: Vec<&String> = missing.iter().take(3).collect();
                    format!(
                        "{name} does not list {} inquiries as concluded, among them {first:?}",
                        missing.len()
                    )
                }
                Err(problem) => problem,
            };
            counts.lost += 1;
            clients.history.violation(Violation::Lost, problem);
        }
        if let Err(problem) = self.prove(clients) {
            clients.history.violation(Violation::Ledger, problem);
        }
        self.checked += acknowledged.len();
    }

    /// Continue reading every member's ledger, until all are the same and every inquiry has ended.
    fn rest(&mut self, clients: &Clients, acknowledged: &[(String, String)], noted: &BTreeMap<u64, Hash>) {
        let end = Instant::now() + PATIENCE;
        loop {
            let mut problem = None;
            for member in 0..self.copies.len() {
                match self.follow(clients, member, noted) {
                    Ok(()) => {}
                    Err(Followed::NotNow(why)) => problem = Some(why),
                    Err(Followed::Wrong(why)) => {
                        clients.history.violation(Violation::Ledger, why);
                        return;
                    }
                }
            }
            let sizes: BTreeSet<u64> =
                self.copies.iter().map(|copy| copy.auditor.checkpoint().size).collect();
            let open = |copy: &Copy| {
                let facts = &copy.facts;
                let is_open = |id: &String| !facts.ended.contains_key(id);
                acknowledged.iter().filter(|(id, _)| is_open(id)).count()
                    + facts.submitted.keys().filter(|id| is_open(id)).count()
            };
            let open = self.copies.iter().map(open).max().unwrap_or_default();
            if problem.is_none() && sizes.len() == 1 && open == 0 {
                match agree(clients) {
                    Ok(()) => return,
                    Err(why) => problem = Some(why),
                }
            }
            if Instant::now() >= end {
                let problem =
                    problem.unwrap_or_else(|| format!("{open} inquiries do not end; entries: {sizes:?}"));
                let text =
                    format!("the members do not come to rest within {} s: {problem}", PATIENCE.as_secs());
                clients.history.violation(Violation::Unusable, text);
                return;
            }
            std::thread::sleep(LOOK);
        }
    }

    /// Continue reading a member's ledger, and compare it with every checkpoint that any member reported.
    fn follow(
        &mut self,
        clients: &Clients,
        member: usize,
        noted: &BTreeMap<u64, Hash>,
    ) -> Result<(), Followed> {
        let name = &clients.members.names[member];
        let wrong = |text: String| Followed::Wrong(format!("{name}: {text}"));
        let copy = &mut self.copies[member];
        loop {
            let from = copy.auditor.checkpoint().size;
            let page = clients
                .local(member, &format!("/v1/ledger/entries?from={from}&limit={PAGE}"))
                .map_err(Followed::NotNow)?;
            let items = page["items"].as_array().cloned().unwrap_or_default();
            for item in &items {
                let bytes = canonical_bytes(&item["entry"]).map_err(|error| wrong(error.to_string()))?;
                if item["leaf_hash"] != leaf_hash(&bytes).to_string() {
                    return Err(wrong(format!(
                        "the leaf hash of entry {} is not the entry's",
                        item["index"]
                    )));
                }
                let entry = copy.auditor.entry(&bytes).map_err(|error| wrong(error.to_string()))?;
                if let Some(twice) = copy.facts.add(&entry) {
                    self.doubled += 1;
                    clients.history.violation(Violation::Doubled, format!("{name}: {twice}"));
                }
                let Checkpoint { size, root } = copy.auditor.checkpoint();
                if noted.get(&size).is_some_and(|seen| *seen != root) {
                    return Err(wrong(format!(
                        "its first {size} entries do not have the root that was seen"
                    )));
                }
            }
            if items.len() < PAGE {
                break;
            }
        }
        // Check that the part read earlier has not changed: a rewritten ledger would have another root.
        let read = copy.auditor.checkpoint();
        let said = clients
            .local(member, &format!("/v1/ledger/checkpoint?size={}", read.size))
            .map_err(Followed::NotNow)?;
        let said: Checkpoint = serde_json::from_value(said).map_err(|error| wrong(error.to_string()))?;
        copy.auditor.compare(&said).map_err(|error| wrong(error.to_string()))
    }

    /// Get proofs that each new checkpoint continues the one before, from the members in turn. Then every member
    /// proves that its ledger continues the last one. The chain of proofs covers every pair.
    fn prove(&mut self, clients: &Clients) -> Result<(), String> {
        let noted = clients.history.checkpoints_from(self.proved.size + 1);
        let members = self.copies.len();
        // Retention adds entries meanwhile. Checkpoints beyond what was read of all members are proved the next time.
        let read = self.copies.iter().map(|copy| copy.auditor.checkpoint().size).min().unwrap_or(0);
        for (number, (&size, &root)) in noted.range(..=read).enumerate() {
            let next = Checkpoint { size, root };
            prove(clients, number % members, &self.proved, &next)?;
            self.proofs += 1;
            self.proved = next;
        }
        for member in 0..members {
            let copy = &self.copies[member];
            prove(clients, member, &self.proved, &copy.auditor.checkpoint())?;
            self.proofs += 1;
            // What is removed can still be proved.
            if let Some((_, index)) = copy.facts.removed.iter().next() {
                prove_entry(clients, member, *index, &copy.auditor.checkpoint())?;
                self.proofs += 1;
            }
        }
        Ok(())
    }
}

/// Why a ledger was not read to its end.
enum Followed {
    NotNow(String),
    Wrong(String),
}

impl std::fmt::Display for Followed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (Self::NotNow(why) | Self::Wrong(why)) = self;
        f.write_str(why)
    }
}

/// Get a member's proof that one checkpoint continues another, and verify it with these two alone.
fn prove(clients: &Clients, member: usize, older: &Checkpoint, newer: &Checkpoint) -> Result<(), String> {
    let path = format!("/v1/ledger/proofs/consistency?from={}&to={}", older.size, newer.size);
    let said = clients.local(member, &path)?;
    let name = &clients.members.names[member];
    let proof: Vec<Hash> =
        serde_json::from_value(said["proof"].clone()).map_err(|error| format!("{name}: {path}: {error}"))?;
    verify_consistency(older, newer, &proof).map_err(|error| format!("{name}: {path}: {error}"))
}

/// Get a member's proof that an entry is in the ledger, and verify it.
fn prove_entry(clients: &Clients, member: usize, index: u64, of: &Checkpoint) -> Result<(), String> {
    let path = format!("/v1/ledger/proofs/inclusion?index={index}&size={}", of.size);
    let said = clients.local(member, &path)?;
    let name = &clients.members.names[member];
    let wrong = |error: &dyn std::fmt::Display| format!("{name}: {path}: {error}");
    let read = |field: &str| said[field].clone();
    let leaf: Hash = serde_json::from_value(read("leaf_hash")).map_err(|error| wrong(&error))?;
    let proof: Vec<Hash> = serde_json::from_value(read("proof")).map_err(|error| wrong(&error))?;
    verify_inclusion(&leaf, index, &proof, of).map_err(|error| wrong(&error))
}

/// Check that all members have applied the same entries.
fn agree(clients: &Clients) -> Result<(), String> {
    let members = 0..clients.members.http.len();
    let seen: Vec<Option<(u64, String)>> = members.map(|member| clients.note_state(member)).collect();
    let same = seen.iter().all(|state| state.is_some() && *state == seen[0]);
    if same { Ok(()) } else { Err(format!("the members have applied different things: {seen:?}")) }
}

/// Those of these inquiries that a member does not list as concluded.
fn listed(
    clients: &Clients,
    member: usize,
    acknowledged: &[(String, String)],
) -> Result<HashSet<String>, String> {
    let mut missing: HashSet<String> = acknowledged.iter().map(|(id, _)| id.clone()).collect();
    let mut cursor = String::new();
    while !missing.is_empty() {
        let page = clients.local(member, &format!("/v1/inquiries?state=concluded&limit={PAGE}{cursor}"))?;
        for item in page["items"].as_array().into_iter().flatten() {
            missing.remove(item["id"].as_str().unwrap_or_default());
        }
        match page["next"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => break,
        }
    }
    Ok(missing)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn entry(kind: &str, inquiry: &str, body: Value) -> Entry {
        let Value::Object(body) = body else { panic!("no object") };
        Entry {
            v: 1,
            index: 0,
            kind: kind.to_owned(),
            time: String::new(),
            inquiry: inquiry.to_owned(),
            body,
        }
    }

    #[test]
    fn what_is_done_twice_is_found() {
        let mut facts = Facts::default();
        let submitted =
            |id: &str, manifest: &str| entry("inquiry-submitted", id, json!({ "manifest_id": manifest }));
        let recorded = |attempt: u64, is_final: bool| {
            entry(
                "step-recorded",
                "a",
                json!({ "step": 1, "round": 0, "term": 3, "attempt": attempt, "final": is_final }),
            )
        };
        let concluded = entry("inquiry-concluded", "a", json!({ "verdict": "VERIFIED" }));
        for once in [submitted("a", "x"), recorded(1, false), recorded(2, true), concluded.clone()] {
            assert_eq!(facts.add(&once), None);
        }
        for (twice, said) in [
            (submitted("a", "y"), "submitted twice"),
            (submitted("b", "x"), "made both a and b"),
            (recorded(2, false), "recorded twice"),
            (recorded(3, true), "two final records"),
            (concluded, "ended twice"),
        ] {
            let found = facts.add(&twice).unwrap_or_default();
            assert!(found.contains(said), "{found}");
        }
    }
}
