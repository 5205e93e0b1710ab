//! `inquisitor inquiry logs`: prints the outcomes and the log lines of attempts.

use std::collections::HashSet;
use std::time::Duration;

use anyhow::bail;
use inquisitor_api_types::failures::FailedRounds;
use inquisitor_api_types::inquiries::{AttemptLogs, InquiryDetails, InquiryStatus, StepLogs};
use inquisitor_client::Client;
use inquisitor_model::legacy::steps::without_outcome;
use inquisitor_report::printable;
use serde::Serialize;
use serde_json::{Value, json};

use crate::args::inquiry::InquiryLogs;
use crate::args::{Global, Output};
use crate::table::time;
use crate::{print, progress};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// What the host has at one moment.
struct Logs {
    document: Value,
    entries: Vec<Entry>,
    is_continuous: bool,
    is_running: bool,
}

#[derive(Serialize)]
struct Entry {
    step: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    plugin: Option<String>,
    #[serde(flatten)]
    attempt: AttemptLogs,
}

pub(super) async fn run(global: &Global, client: &Client, args: &InquiryLogs) -> anyhow::Result<()> {
    if args.follow {
        return follow(global, client, args).await;
    }
    let logs = progress::waiting(read(client, args)).await?;
    print::result(global.output, &logs.document, || {
        if logs.entries.is_empty() {
            return Ok(if args.failed { "no failed round is kept" } else { "no attempt was recorded yet" }
                .to_owned());
        }
        Ok(Vec::from_iter(logs.entries.iter().map(|entry| entry.text(logs.is_continuous))).join("\n"))
    })
}

async fn follow(global: &Global, client: &Client, args: &InquiryLogs) -> anyhow::Result<()> {
    let mut printed = HashSet::new();
    loop {
        let mut logs = read(client, args).await?;
        logs.entries.sort_by_key(|entry| entry.attempt.started.0);
        let known = std::mem::take(&mut printed);
        for entry in logs.entries {
            let key = (entry.step.clone(), entry.attempt.round, entry.attempt.started.0);
            match global.output {
                _ if known.contains(&key) => {}
                Output::Text => print::text(&entry.text(logs.is_continuous))?,
                _ => print::json_line(&json!(entry))?,
            }
            printed.insert(key);
        }
        if !logs.is_running {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn read(client: &Client, args: &InquiryLogs) -> anyhow::Result<Logs> {
    let InquiryDetails { inquiry, step_details, .. } =
        client.get(&["v1", "inquiries", &args.id], &[]).await?.typed()?;
    let mut steps = Vec::from_iter(step_details.into_iter().map(|details| details.step));
    if let Some(name) = &args.step {
        if steps.iter().all(|step| step.name != *name) {
            let names = Vec::from_iter(steps.into_iter().map(|step| step.name));
            bail!("the inquiry has no step `{name}`; it has {}", names.join(", "));
        }
        steps.retain(|step| step.name == *name);
    }
    let mut entries = Vec::new();
    let mut documents = Vec::new();
    if args.failed {
        let query = Vec::from_iter(args.step.clone().map(|name| ("step", name)));
        let failed: FailedRounds =
            client.get(&["v1", "inquiries", &inquiry.id, "failures"], &query).await?.typed()?;
        for round in failed.items {
            documents.push(json!(round));
            entries.push(Entry { step: round.step, plugin: Some(round.plugin), attempt: round.attempt });
        }
    } else {
        for step in steps.iter().filter(|step| step.instrument.is_some()) {
            let position = step.position.to_string();
            let answer =
                client.get(&["v1", "inquiries", &inquiry.id, "steps", &position, "logs"], &[]).await?;
            let attempts = answer.typed::<StepLogs>()?.attempts.into_iter();
            entries.extend(attempts.map(|attempt| Entry { step: step.name.clone(), plugin: None, attempt }));
            documents.push(answer.value);
        }
    }
    Ok(Logs {
        document: documents.into(),
        entries,
        is_continuous: inquiry.continuous,
        is_running: inquiry.status == InquiryStatus::Running,
    })
}

impl Entry {
    fn text(&self, has_rounds: bool) -> String {
        let AttemptLogs { round, started, outcome, message, lines } = &self.attempt;
        let mut columns = vec![time(started), self.step.clone(), outcome.clone()];
        columns.extend(message.as_ref().map(|message| without_outcome(message, outcome).to_owned()));
        match &self.plugin {
            Some(plugin) => columns.push(format!("(round {round}, {plugin})")),
            None if has_rounds => columns.push(format!("(round {round})")),
            None => {}
        }
        let mut text = printable(columns.join("  ").trim_end()).to_string();
        for line in lines {
            let attributes: String =
                line.attributes.iter().map(|(name, value)| format!("  {name}={value}")).collect();
            text += &format!("\n  {:5}  {}", line.level, printable(&format!("{}{attributes}", line.message)));
        }
        text
    }
}
