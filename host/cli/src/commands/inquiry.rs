//! `inquisitor inquiry`: commands for the inquiries of a host and their results.

use std::fmt::Write as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_api_types::alarms::Alarm;
use inquisitor_api_types::inquiries::{
    Artifacts, FindingDocument, INPUT_PREFIX, InquiryDetails, InquiryOrigin, InquiryStatus, InquirySummary,
    NewAnswer,
};
use inquisitor_api_types::readings::{ReadingItem, ReadingUse};
use inquisitor_api_types::rows::Pushed;
use inquisitor_client::{Client, Following, HostEvent};
use inquisitor_model::format::significant;
use inquisitor_report::{Audience, printable};
use jiff::Timestamp;
use reqwest::Method;
use reqwest::header::ACCEPT;
use serde_json::{Value, json};

use crate::args::inquiry::{InquiryArgs, InquiryCommand, InquiryList, InquiryRemoval, Readings};
use crate::args::remote::Remote;
use crate::args::{Global, Output};
use crate::commands::{alarm, download, logs, units, watch};
use crate::connection::connect;
use crate::settings::Settings;
use crate::table::{Table, fields, time};
use crate::{exit, input, print, progress};

/// The default number of readings to print.
const READINGS: u64 = 50;
/// The maximum number of alarms that `show` prints.
const ALARMS: u64 = 20;

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &InquiryArgs,
) -> anyhow::Result<ExitCode> {
    let reason =
        if let InquiryCommand::Cancel { reason, .. } = &args.command { reason.as_ref() } else { None };
    let client = connect(&remote.because(reason), settings)?;
    match &args.command {
        InquiryCommand::List(args) => list(global, &client, args).await?,
        InquiryCommand::Show { id } => return show(global, &client, id).await,
        InquiryCommand::Events { id, follow, after } => events(global, &client, id, *follow, *after).await?,
        InquiryCommand::Cancel { id, .. } => cancel(global, &client, id).await?,
        InquiryCommand::Answer { id, step, value, no } => {
            let new = NewAnswer { step: step.clone(), done: !no, value: value.as_deref().map(Into::into) };
            answer(global, &client, id, new).await?;
        }
        InquiryCommand::Units(args) => units::run(global, &client, args).await?,
        InquiryCommand::Rm(args) => remove(global, &client, args).await?,
        InquiryCommand::Findings { id } => return findings(global, &client, id).await,
        InquiryCommand::Readings(args) if args.csv => readings_csv(&client, args).await?,
        InquiryCommand::Readings(args) => readings(global, &client, args).await?,
        InquiryCommand::Logs(args) => logs::run(global, &client, args).await?,
        InquiryCommand::Push { id, file, binary } => push(global, &client, id, file, *binary).await?,
        InquiryCommand::Artifacts { id, dir } => artifacts(global, &client, id, dir.as_deref()).await?,
        InquiryCommand::Manifest { id } => {
            let request = client.request(Method::GET, &["v1", "inquiries", id, "manifest"], &[])?;
            print::strangers(&client.whole(client.open(&request).await?).await?)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(global: &Global, client: &Client, args: &InquiryList) -> anyhow::Result<()> {
    let state = args.state.map(|state| state.as_str().to_owned());
    let given = [
        ("state", &state),
        ("labels", &args.labels),
        ("tag", &args.tag),
        ("tenant", &args.tenant),
        ("manifest", &args.manifest),
        ("kind", &args.kind),
    ];
    let inputs: Vec<(String, &str)> = args.input.iter().map(|input| input_filter(input)).collect();
    let mut query: Vec<(&str, String)> =
        given.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect();
    query.extend(inputs.iter().map(|(name, value)| (name.as_str(), (*value).to_owned())));
    let limit = if args.all { None } else { Some(args.limit) };
    let list = client.items(&["v1", "inquiries"], &query, limit).await?;
    print::result(global.output, &list.items, || Ok(table(&list.typed()?)))?;
    if list.more && global.output == Output::Text {
        print::note(&format!("the first {} are shown; --all lists them all", list.items.len()));
    }
    Ok(())
}

/// Converts a value of `--input` to a query parameter.
fn input_filter(input: &str) -> (String, &str) {
    match input.split_once('=') {
        Some((name, value)) => (format!("{INPUT_PREFIX}{name}"), value),
        None => ("any_input".to_owned(), input),
    }
}

fn inputs(inquiry: &InquirySummary) -> String {
    Vec::from_iter(inquiry.inputs.iter().map(|(name, value)| format!("{name}={value}"))).join(", ")
}

fn table(inquiries: &[InquirySummary]) -> String {
    let mut table = Table::new(&["id", "status", "steps", "tenant", "submitted", "name"]).right(2);
    for inquiry in inquiries {
        let steps = format!("{}/{}", inquiry.recorded, inquiry.steps);
        let mut name = inquiry.name.clone();
        if !inquiry.inputs.is_empty() {
            let _ = write!(name, " ({})", inputs(inquiry));
        }
        table.row([&inquiry.id, &status(inquiry), &steps, &inquiry.tenant, &time(&inquiry.submitted), &name]);
    }
    table.text("no inquiries")
}

/// Returns a short label for the state of an inquiry. For a concluded inquiry, the label is its verdict.
fn status(inquiry: &InquirySummary) -> String {
    match (inquiry.status, &inquiry.verdict, &inquiry.reason) {
        (InquiryStatus::Running, ..) if inquiry.cancel_requested => "ending".to_owned(),
        (InquiryStatus::Running, ..) if inquiry.queued => "queued".to_owned(),
        (InquiryStatus::Running, ..) if inquiry.continuous => match inquiry.state {
            Some(state) => format!("observing: {}", state.name()),
            None => "observing".to_owned(),
        },
        (InquiryStatus::Running, ..) => "running".to_owned(),
        (InquiryStatus::Concluded, Some(verdict), _) => verdict.to_string(),
        (InquiryStatus::Aborted, _, Some(reason)) => format!("aborted: {reason}"),
        (InquiryStatus::Concluded, ..) => "concluded".to_owned(),
        (InquiryStatus::Aborted, ..) => "aborted".to_owned(),
    }
}

async fn show(global: &Global, client: &Client, id: &str) -> anyhow::Result<ExitCode> {
    let answer = client.get(&["v1", "inquiries", id], &[]).await?;
    let details: InquiryDetails = answer.typed()?;
    let code = watch::unless_cleanup_failed(&details, ExitCode::SUCCESS);
    if global.output != Output::Text {
        watch::show_document(global, &answer, &details)?;
        return Ok(code);
    }
    watch::show_failed_cleanups(&details)?;
    let alarms = match details.has_alarms {
        true => {
            client.items(&["v1", "alarms"], &[("inquiry", id.to_owned())], Some(ALARMS)).await?.typed()?
        }
        false => Vec::new(),
    };
    print::text(&described(&details, &alarms))?;
    let interim = details.interim.as_ref().map(|interim| &interim.finding);
    if let Some(finding) = details.finding.as_ref().or(interim) {
        let note = if details.finding.is_none() { "\nThe finding so far:\n" } else { "" };
        print::text(note)?;
        watch::show_finding(global, &details, finding, None, print::View::Full(Audience::Manifest))?;
    }
    Ok(code)
}

fn described(details: &InquiryDetails, alarms: &[Alarm]) -> String {
    let inquiry = &details.inquiry;
    let predecessor = details.predecessor.as_ref();
    let origin = match &inquiry.origin {
        InquiryOrigin::Local => "the command line of the host".to_owned(),
        InquiryOrigin::Key { key } => format!("key {key}"),
        InquiryOrigin::Declared { file } => format!("declared in {file}"),
    };
    let questions = details.questions.iter().map(|question| watch::asked(&inquiry.id, question));
    let head = fields(&[
        ("id", inquiry.id.clone()),
        ("name", inquiry.name.clone()),
        ("manifest", format!("{} (sha256:{})", inquiry.manifest_id, inquiry.manifest_digest)),
        ("inputs", inputs(inquiry)),
        ("status", status(inquiry)),
        ("question", Vec::from_iter(questions).join("; ")),
        ("why", details.message.clone().unwrap_or_default()),
        ("tenant", inquiry.tenant.clone()),
        ("kind", inquiry.kind.clone().unwrap_or_default()),
        ("labels", inquisitor_values::Labels(details.labels.clone()).to_string()),
        ("tags", inquiry.tags.join(", ")),
        ("asked by", origin),
        ("submitted", time(&inquiry.submitted)),
        (
            if predecessor.is_some_and(|one| one.resumed) { "resumes" } else { "replaces" },
            predecessor.map(|one| one.id.clone()).unwrap_or_default(),
        ),
        ("changes", predecessor.map(|one| one.changes.join("; ")).unwrap_or_default()),
        ("replaced by", details.successor.clone().unwrap_or_default()),
        ("period", details.period.clone().unwrap_or_default()),
        ("ended", inquiry.ended.as_ref().map(time).unwrap_or_default()),
        ("missed", if inquiry.missed > 0 { format!("{} rounds", inquiry.missed) } else { String::new() }),
        ("artifacts", details.artifacts.join(", ")),
    ]);
    let mut steps =
        Table::new(&["step", "phase", "instrument", "outcome", "attempts", "readings"]).right(4).right(5);
    for step in &details.step_details {
        let mut outcome = step.outcome.clone();
        if let Some(next) = &step.next_attempt {
            let _ = write!(outcome, " until {}", time(next));
        }
        if let Some(message) = &step.message {
            let _ = write!(outcome, ": {message}");
        }
        steps.row([
            &step.step.name,
            &step.step.phase,
            step.step.instrument.as_deref().unwrap_or_default(),
            &outcome,
            &step.attempts.to_string(),
            &step.readings.to_string(),
        ]);
    }
    let mut plugins = Table::new(&["instrument", "plugin", "version"]);
    for (id, instrument) in &details.instruments {
        let newer = instrument
            .newer_version
            .as_ref()
            .map(|newer| format!(" ({newer} is installed)"))
            .unwrap_or_default();
        plugins.row([id, &instrument.plugin, &format!("{}{newer}", instrument.version)]);
    }
    let alarms = if alarms.is_empty() {
        String::new()
    } else {
        format!("{}\n\n", alarm::table(alarms).text("").trim_end())
    };
    format!(
        "{head}\n{}{alarms}{}\n\n{}\n",
        states(details),
        plugins.text("no instruments").trim_end(),
        steps.text("no steps")
    )
}

/// Returns a table of the current states followed by an empty line. Returns an empty string if there are no
/// states.
fn states(details: &InquiryDetails) -> String {
    if details.states.is_empty() {
        return String::new();
    }
    let mut table = Table::new(&["requirement", "subject", "state", "since", "value"]);
    for one in &details.states {
        let value =
            one.value.map(|value| format!("{} {}", significant(value, 4), one.unit)).unwrap_or_default();
        table.row([one.requirement.as_str(), &one.subject, one.state.name(), &time(&one.since), &value]);
    }
    format!("{}\n\n", table.text("").trim_end())
}

async fn events(
    global: &Global,
    client: &Client,
    id: &str,
    follow: bool,
    after: Option<u64>,
) -> anyhow::Result<()> {
    let mut following = Following::new(client, id, after, follow);
    loop {
        let event = tokio::select! {
            event = following.next_event() => event?,
            _ = inquisitor_os::signals::ctrl_c() => return Ok(()),
        };
        match event {
            Some(event) => print_event(global.output, &event)?,
            None => return Ok(()),
        }
    }
}

/// Prints an event as a line of text, a line of JSON, or one document of a YAML stream.
fn print_event(output: Output, event: &HostEvent) -> anyhow::Result<()> {
    let document = json!({ "index": event.index, "event": event.kind, "data": event.data });
    match output {
        Output::Text => print::text(&event_line(event)),
        Output::Json => print::json_line(&document),
        Output::Yaml => {
            print::text("---")?;
            print::document(output, &document)
        }
    }
}

/// Formats an event as one line: its index, time and kind, then its other fields.
fn event_line(event: &HostEvent) -> String {
    let index = event.index.map(|index| index.to_string()).unwrap_or_default();
    let mut line = format!("{index:>8}  ");
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    if let Some(at) = event.data.get("time").filter(|at| at.is_string()) {
        let shown = match serde_json::from_value(at.clone()) {
            Ok(at) => time(&at),
            Err(_) => text(at),
        };
        let _ = write!(line, "{shown}  ");
    }
    line.push_str(&event.kind);
    for (name, value) in event.data.as_object().into_iter().flatten() {
        if !matches!(name.as_str(), "index" | "time" | "position" | "values") {
            let _ = write!(line, "  {name}={}", text(value));
        }
    }
    // Values come last, so that lines are easy to compare.
    for read in event.data.get("values").and_then(Value::as_array).into_iter().flatten() {
        let unit = if read["unit"] == "1" { String::new() } else { format!(" {}", text(&read["unit"])) };
        let _ = write!(line, "  {}={}{unit}", text(&read["quantity"]), text(&read["value"]));
    }
    printable(&line).into_owned()
}

async fn cancel(global: &Global, client: &Client, id: &str) -> anyhow::Result<()> {
    let request = client.request(Method::POST, &["v1", "inquiries", id, "cancel"], &[])?.safe_to_repeat();
    let answer = client.answer(&request).await?;
    print::result(global.output, &answer.value, || Ok(format!("inquiry {id} was asked to end")))
}

async fn answer(global: &Global, client: &Client, id: &str, new: NewAnswer) -> anyhow::Result<()> {
    client.send(Method::POST, &["v1", "inquiries", id, "answers"], &new).await?;
    let outcome = match new.value {
        Some(_) => "is answered",
        None if new.done => "is confirmed",
        None => "has failed",
    };
    print::result(global.output, &new, || Ok(format!("the step `{}` {outcome}", printable(&new.step))))
}

async fn remove(global: &Global, client: &Client, args: &InquiryRemoval) -> anyhow::Result<()> {
    let ids = if args.ids.is_empty() { chosen(client, args).await? } else { args.ids.clone() };
    if args.dry_run {
        for id in &args.ids {
            let details: InquiryDetails = client.get(&["v1", "inquiries", id], &[]).await?.typed()?;
            anyhow::ensure!(
                details.inquiry.ended.is_some(),
                "inquiry {id} has not ended; `inquisitor inquiry cancel {id}` ends it"
            );
        }
    } else {
        for id in &ids {
            let request = client.request(Method::DELETE, &["v1", "inquiries", id], &[])?;
            client.answer(&request).await.with_context(|| format!("cannot remove inquiry {id}"))?;
        }
    }
    let done = if args.dry_run { "would be removed" } else { "removed" };
    print::result(global.output, &json!(ids), || {
        let mut text: String = ids.iter().map(|id| format!("{id}\n")).collect();
        let _ = write!(text, "{} inquiries {done}", ids.len());
        Ok(text)
    })
}

/// Returns the ids of the ended inquiries that match the filters of `inquiry rm`. Used when the user gives no
/// ids.
async fn chosen(client: &Client, args: &InquiryRemoval) -> anyhow::Result<Vec<String>> {
    let given = [("tenant", &args.tenant), ("manifest", &args.manifest)];
    let query: Vec<(&str, String)> =
        given.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect();
    let before = args.older_than.map(|period| Timestamp::now() - period.0);
    let listed: Vec<InquirySummary> = client.items(&["v1", "inquiries"], &query, None).await?.typed()?;
    let ended = listed.into_iter().filter(|inquiry| {
        let ended = inquiry.ended.map(|ended| ended.0.to_jiff());
        ended.is_some_and(|ended| before.is_none_or(|before| ended < before))
    });
    Ok(ended.map(|inquiry| inquiry.id).collect())
}

async fn findings(global: &Global, client: &Client, id: &str) -> anyhow::Result<ExitCode> {
    let answer = progress::waiting(client.get(&["v1", "inquiries", id, "findings"], &[])).await?;
    let document: FindingDocument = answer.typed()?;
    let details: InquiryDetails = client.get(&["v1", "inquiries", &document.inquiry], &[]).await?.typed()?;
    if global.output == Output::Text {
        if document.interim {
            print::note("the inquiry goes on; this is its finding so far");
        }
        let provenance = &document.provenance;
        let checkpoint = Some((provenance.checkpoint.size, provenance.checkpoint.root.as_str()));
        watch::show_finding(
            global,
            &details,
            &document.finding,
            checkpoint,
            print::View::Full(Audience::Manifest),
        )?;
        if let Some(index) = provenance.index {
            print::text(&format!("Proof    inquisitor ledger prove {index}"))?;
        }
    } else {
        details.failed_cleanups.iter().for_each(|sentence| print::note(&printable(sentence)));
        print::document(global.output, &answer.value)?;
    }
    Ok(watch::unless_cleanup_failed(&details, exit::of(document.finding.verdict)))
}

async fn push(
    global: &Global,
    client: &Client,
    id: &str,
    file: &Path,
    is_binary: bool,
) -> anyhow::Result<()> {
    let body = input::bytes(file)?;
    let content_type = match file.extension().and_then(|extension| extension.to_str()) {
        extension if is_binary || extension == Some("bin") => "application/octet-stream",
        _ if let Err(error) = str::from_utf8(&body) => anyhow::bail!(
            "the rows are not UTF-8 text: byte {} is not valid; to send one binary message, add --binary",
            error.valid_up_to()
        ),
        Some("csv") => "text/csv",
        Some("lp") => "text/plain",
        _ => "application/jsonl",
    };
    // Do not retry automatically, because after a failure we cannot tell whether the host accepted the rows.
    let request = client.request(Method::POST, &["v1", "inquiries", id, "rows"], &[])?;
    let answer = client.answer(&request.body(content_type, body)).await?;
    let Pushed { rows, ignored, unreadable, errors, detail } = answer.typed()?;
    print::result(global.output, &answer.value, || {
        let mut lines = vec![format!("{rows} rows")];
        lines.extend((ignored > 0).then(|| format!("{ignored} have none of the columns")));
        lines.extend((unreadable > 0).then(|| format!("{unreadable} could not be read, and count as lost:")));
        Ok(errors.iter().fold(lines.join("; "), |text, error| format!("{text}\n  {}", printable(error))))
    })?;
    detail.map_or(Ok(()), |detail| Err(anyhow::anyhow!("the file gave no reading: {}", printable(&detail))))
}

fn filters(args: &Readings) -> Vec<(&'static str, String)> {
    let given = [
        ("step", &args.step),
        ("instrument", &args.instrument),
        ("quantity", &args.quantity),
        ("since", &args.since),
    ];
    given.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect()
}

async fn readings(global: &Global, client: &Client, args: &Readings) -> anyhow::Result<()> {
    let limit = args.limit.unwrap_or(READINGS);
    let list = client.items(&["v1", "inquiries", &args.id, "readings"], &filters(args), Some(limit)).await?;
    print::result(global.output, &list.items, || Ok(reading_table(&list.typed()?)))?;
    if list.more && global.output == Output::Text {
        print::note(&format!("the first {} are shown; --limit shows more, --csv all", list.items.len()));
    }
    Ok(())
}

fn reading_table(readings: &[ReadingItem]) -> String {
    let mut table =
        Table::new(&["time", "instrument", "step", "quantity", "value", "unit", "u", "use"]).right(4);
    for reading in readings {
        let value = reading.value.as_str().map_or_else(|| reading.value.to_string(), str::to_owned);
        let used = match (&reading.used, &reading.exclusion) {
            (ReadingUse::Excluded, Some(exclusion)) => format!("excluded: {}", exclusion.rule),
            (used, _) => print::word(used).replace('_', " "),
        };
        let uncertainty = reading.uncertainty.map(|u| significant(u, 3)).unwrap_or_default();
        table.row([
            &time(&reading.time),
            &reading.instrument,
            &reading.step,
            &reading.quantity,
            &value,
            &reading.unit,
            &uncertainty,
            &used,
        ]);
    }
    table.text("no readings")
}

/// Prints the readings as they arrive.
async fn readings_csv(client: &Client, args: &Readings) -> anyhow::Result<()> {
    let request = client
        .request(Method::GET, &["v1", "inquiries", &args.id, "readings"], &filters(args))?
        .header(ACCEPT, "text/csv")?;
    download::to_stdout(client, &request).await
}

async fn artifacts(global: &Global, client: &Client, id: &str, dir: Option<&Path>) -> anyhow::Result<()> {
    let answer = client.get(&["v1", "inquiries", id, "artifacts"], &[]).await?;
    let artifacts: Artifacts = answer.typed()?;
    if let Some(dir) = dir {
        std::fs::create_dir_all(dir).with_context(|| format!("cannot make the folder {}", dir.display()))?;
        for artifact in &artifacts.items {
            let route = ["v1", "inquiries", id, "artifacts", &artifact.name];
            download::to_file(client, &route, &download::within(dir, &artifact.name)?).await?;
        }
    }
    print::result(global.output, &answer.value, || {
        let mut table = Table::new(&["name", "type", "sha256"]);
        for artifact in &artifacts.items {
            table.row([&artifact.name, &artifact.media_type, &artifact.digest]);
        }
        Ok(table.text("no artifacts"))
    })
}
