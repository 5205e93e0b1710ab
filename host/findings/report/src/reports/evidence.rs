//! The report's sections on evidence: the steps, the input, the software, and how to verify them.

use std::collections::BTreeSet;

use inquisitor_manifest::spec::{NamedFile, Substrate};
use inquisitor_model::format::{counted_as, whole_second};

use super::{Report, fact};
use crate::changes::plugin_in_words;
use crate::document::Block;
use crate::files::{self, Account};
use crate::times::Times;
use crate::{Audience, SOFTWARE, StepOutcome};

impl Report<'_, '_> {
    pub(super) fn steps(&mut self, title: &str, is_listed: impl Fn(&StepOutcome) -> bool) {
        let row = |step: &StepOutcome| {
            vec![
                step.step.clone(),
                step.phase.clone(),
                step.instrument.clone().unwrap_or_default(),
                step.outcome.to_string(),
                step.attempts.to_string(),
                step.readings.to_string(),
                step.message.clone().unwrap_or_default(),
            ]
        };
        let header = [
            ("Step", false),
            ("Phase", false),
            ("Instrument", false),
            ("Outcome", false),
            ("Attempts", true),
            ("Readings", true),
            ("Message", false),
        ];
        self.section(
            title,
            &header,
            self.input.steps.iter().filter(|step| is_listed(step)).map(row).collect(),
        );
    }

    /// Adds the section that describes where the data came from and how each file was read.
    pub(super) fn sources(&mut self) {
        let accounts = files::accounts(self.input.steps, self.times);
        let mut seen = BTreeSet::new();
        let mut blocks = Vec::new();
        for source in self.input.plan.sources() {
            let sentence = match source {
                Substrate::Synthetic { generator, .. } => format!("Rows of the generator {generator}."),
                Substrate::Api { url, .. } => format!("Rows that {url} answered."),
                Substrate::Database { url, .. } => format!("Rows of a query that {url} answered."),
                Substrate::Stream { url, .. } => format!("Messages that {url} passed on."),
                Substrate::Push { .. } => "Rows that were pushed while the inquiry ran.".to_owned(),
                Substrate::File { .. } | Substrate::Brought { .. } | Substrate::Files { .. } => {
                    let new = source.files().into_iter().filter(|file| seen.insert(file.path.clone()));
                    blocks.extend(new.map(|file| file_facts(&file, &accounts, self.options.audience)));
                    continue;
                }
            };
            blocks.extend(seen.insert(sentence.clone()).then_some(Block::Paragraph(sentence)));
        }
        if !blocks.is_empty() {
            self.heading("Input");
            self.blocks.extend(blocks);
        }
    }

    pub(super) fn provenance(&mut self) {
        let plan = self.input.plan;
        let submitted = whole_second(self.input.submitted);
        // The submission time comes from the host's clock, so it has a time zone even if the files have none.
        let submitted =
            if self.times.is_as_written() { Times::utc().at(submitted) } else { self.times.at(submitted) };
        let mut facts = vec![
            fact("Author", plan.author.as_deref().unwrap_or("not stated")),
            fact("Submitted", submitted),
            fact("Times", self.times.in_words()),
            fact("Software", SOFTWARE),
        ];
        facts.extend(BTreeSet::from_iter(
            plan.instruments.values().map(|one| fact("Plugin", plugin_in_words(one))),
        ));
        facts.extend(plan.site.iter().map(|site| fact("Read by the site", site)));
        facts.push(fact("Manifest", format!("{}, SHA-256 {}", plan.manifest_id, plan.manifest_digest)));
        facts.push(fact("Inquiry", self.input.inquiry.as_str()));
        facts.extend(plan.tenant.iter().map(|tenant| fact("Tenant", tenant.as_str())));
        facts.extend(plan.kind.iter().map(|kind| fact("Kind", kind)));
        let ledger =
            |(size, root): (u64, &str)| format!("{}, root {root}", counted_as(size, "entry", "entries"));
        facts.extend(self.input.checkpoint.map(|checkpoint| fact("Ledger", ledger(checkpoint))));
        facts.extend(self.input.signer.map(|key| fact("Ledger key", key)));
        self.heading("Provenance");
        self.blocks.push(Block::Facts(facts));
        let check = "The command \"inquisitor verify\" checks this finding from its bundle, without the host. Get the ledger key from the host's operator, and compare it";
        self.note(self.input.checkpoint.map(|_| check.to_owned()));
        self.attachments();
    }

    pub(super) fn attachments(&mut self) {
        if !self.attachments.is_empty() {
            self.blocks.push(Block::Heading(3, "Attachments".to_owned()));
            self.blocks.push(Block::Facts(self.attachments.to_vec()));
        }
    }
}

fn file_facts(file: &NamedFile, accounts: &[Account<'_>], audience: Audience) -> Block {
    let account = accounts.iter().find(|account| account.path == file.path);
    let sha256 = match (&file.sent, account.map_or(&[][..], |account| &account.digests)) {
        (Some(sent), _) => sent.sha256.clone(),
        (None, []) => "not recorded".to_owned(),
        (None, [only]) => (*only).to_owned(),
        (None, several) => format!("{} (the file changed between steps)", several.join(" and ")),
    };
    let sent = if file.sent.is_some() { " (came with the submission)" } else { "" };
    let mut facts = vec![fact("File", format!("{}{sent}", file.path)), fact("SHA-256", sha256)];
    if let Some(account) = account {
        facts.push(fact("Read as", &account.summary));
        facts.extend(account.facts.iter().map(|(name, text)| fact(name, text)));
        facts.extend(account.notes.iter().map(|note| fact("Note", audience.explain(note))));
    }
    Block::Facts(facts)
}
