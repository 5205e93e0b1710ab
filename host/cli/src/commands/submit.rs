//! `inquisitor submit`: sends an inquiry to a host. Repeating the command does not create it twice.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, anyhow, bail};
use inquisitor_api_types::inquiries::{
    INPUT_PREFIX, InquiryDetails, Outcome, SubmittedInquiry, ValidationReport,
};
use inquisitor_api_types::templates::AppliedTemplates;
use inquisitor_client::{Client, ClientError, JsonResponse, Request, explained};
use inquisitor_folder::Folder;
use inquisitor_manifest::pattern::folder_of;
use inquisitor_manifest::spec::InputValue;
use inquisitor_manifest::{Diagnostic, Diagnostics, Severity, Style, Template};
use inquisitor_report::{Audience, Junit, printable};
use inquisitor_substrate::table::unfinished;
use inquisitor_values::InquiryId;
use reqwest::Method;
use reqwest::header::{CONTENT_TYPE, HeaderName};
use serde_json::{Value, json};

use crate::args::remote::Remote;
use crate::args::submit::Submit;
use crate::args::{Global, Output};
use crate::commands::earlier_results::EarlierResults;
use crate::commands::{results, watch};
use crate::connection::connect;
use crate::settings::Settings;
use crate::{exit, input, print};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &Submit,
) -> anyhow::Result<ExitCode> {
    let manifest = input::manifest(&args.manifest);
    EarlierResults { junit: args.junit.as_deref(), ..EarlierResults::default() }
        .move_aside(manifest.as_ref().ok())?;
    let manifest = manifest?;
    let client = connect(&remote.because(args.reason.as_ref()), settings)?;
    if Template::parse(&manifest.text).map_err(|mistake| anyhow!("{}, {mistake}", manifest.name))?.is_some() {
        return apply_template(global, client, &manifest, args).await;
    }
    let files = if args.no_file { Files::new() } else { named_files(&manifest)? };
    let inputs =
        args.inputs.values()?.into_iter().map(|(name, value)| (format!("{INPUT_PREFIX}{name}"), value));
    let inputs: Vec<(String, String)> = inputs.collect();
    let mut query: Vec<(&str, String)> =
        inputs.iter().map(|(name, value)| (name.as_str(), value.clone())).collect();
    if args.replace {
        query.extend([("replace", "true".to_owned()), ("restart", (!args.is_apply).to_string())]);
    }
    if args.dry_run {
        // Checking a manifest alone needs no permission to submit.
        let mut path = &["v1", "inquiries", "validate"][..];
        if args.replace {
            path = &["v1", "inquiries"];
            query.push(("dry_run", "true".to_owned()));
        }
        let request = request(&client, &manifest, path, &query)?;
        return match client.answer(&with_files(request, &manifest, &files)?).await {
            Ok(answer) => validated(global, &manifest, &answer),
            Err(error) => refused(global, &manifest, error),
        };
    }
    let junit_file = args.junit.as_deref().map(results::junit_file).transpose()?;
    let sent =
        match send(global, &client, &manifest, &files, args.idempotency_key.clone(), &query, args.quiet)
            .await?
        {
            Ok(sent) => sent,
            Err(refused) => return Ok(refused),
        };
    if args.watch {
        if !args.quiet && !sent.is_replayed {
            print::note(&format!("inquiry {}", sent.id));
        }
        let ended =
            watch::to_its_end(global, &client, &sent.id, args.quiet, print::View::Full(Audience::Manifest))
                .await?;
        if let Some(mut file) = junit_file {
            let details: InquiryDetails = client.get(&["v1", "inquiries", &sent.id], &[]).await?.typed()?;
            file.write(junit(&details).as_bytes())?;
            file.finish()?;
        }
        return Ok(ended.code);
    }
    print::result(global.output, &sent.answer, || Ok(sent.id.clone()))?;
    Ok(ExitCode::SUCCESS)
}

/// Sends a manifest for many sites.
async fn apply_template(
    global: &Global,
    client: Client,
    manifest: &input::Text,
    args: &Submit,
) -> anyhow::Result<ExitCode> {
    if !args.replace || args.watch || args.idempotency_key.is_some() || !args.inputs.values()?.is_empty() {
        bail!("{} is for many sites; send it with `inquisitor apply`, without inputs", manifest.name);
    }
    let client = client.waiting_longer(super::period::JUDGING);
    let query = [("dry_run", args.dry_run.to_string()), ("restart", (!args.is_apply).to_string())];
    let answer = match client.answer(&request(&client, manifest, &["v1", "templates"], &query)?).await {
        Ok(answer) => answer,
        Err(error) => return refused(global, manifest, error),
    };
    let applied: AppliedTemplates = answer.typed()?;
    if !applied.warnings.is_empty() {
        print::note(&rendered(manifest, applied.warnings.clone(), print::color_stderr(global)));
    }
    let is_whole = super::template::tell(&applied, args.dry_run);
    let done = applied.watches.iter().filter(|watch| watch.error.is_none()).count();
    let verb = if args.dry_run { "would apply" } else { "applied" };
    print::result(global.output, &answer.value, || {
        Ok(format!("{verb} at {done} of {} sites", applied.watches.len()))
    })?;
    Ok(if is_whole { ExitCode::SUCCESS } else { ExitCode::from(exit::ERROR) })
}

/// Returns the result as JUnit XML. An inquiry without a finding is an error there.
fn junit(details: &InquiryDetails) -> String {
    let inquiry = &details.inquiry;
    let inputs = inquiry.inputs.iter().map(|(name, text)| InputValue::new(name, json!(text)));
    let junit = Junit {
        inquiry: &InquiryId::new(&inquiry.id),
        name: &inquiry.name,
        inputs: &Vec::from_iter(inputs),
        result: details
            .finding
            .as_ref()
            .ok_or(details.message.as_deref().unwrap_or("the inquiry has not ended")),
        steps: &details.step_outcomes(),
        duration: inquiry.ended.map(|ended| ended.0.since(inquiry.submitted.0)),
    };
    junit.xml()
}

/// An inquiry that a host has accepted.
pub(super) struct Sent {
    pub(super) id: String,
    /// Whether the inquiry was created by an earlier submission with the same idempotency key.
    is_replayed: bool,
    answer: Value,
}

/// Submits a manifest with its files. If the host rejects the manifest because of mistakes, this function
/// prints the mistakes and returns the exit code as the inner error.
pub(super) async fn send(
    global: &Global,
    client: &Client,
    manifest: &input::Text,
    files: &Files,
    idempotency_key: Option<String>,
    query: &[(&str, String)],
    quiet: bool,
) -> anyhow::Result<Result<Sent, ExitCode>> {
    let key = idempotency_key.unwrap_or_else(|| uuid::Uuid::new_v4().to_string());
    let request = with_files(request(client, manifest, &["v1", "inquiries"], query)?, manifest, files)?;
    let answer = match client.answer(&request.header(HeaderName::from_static("idempotency-key"), &key)?).await
    {
        Ok(answer) => answer,
        Err(error) => return refused(global, manifest, error).map(Err),
    };
    let submitted: SubmittedInquiry = answer.typed()?;
    let id = submitted.inquiry.id.clone();
    // The response of an older host has only `file`, and not `files`.
    let arrived = if submitted.files.is_empty() { Vec::from_iter(submitted.file) } else { submitted.files };
    for ((path, content), arrived) in files.iter().zip(&arrived) {
        if inquisitor_manifest::digest(content) != arrived.sha256 {
            bail!("`{path}` was changed on its way: cancel inquiry {id}, and submit it again");
        }
        if !quiet {
            print::note(&printable(&format!("with {path} ({})", print::bytes(content.len() as u64))));
        }
    }
    if !submitted.warnings.is_empty() {
        print::note(&rendered(manifest, submitted.warnings, print::color_stderr(global)));
    }
    let is_applied = query.iter().any(|(name, _)| *name == "replace");
    if is_applied && !quiet && submitted.predecessor.is_none() {
        print::note(&printable(&format!("{}: {}", submitted.inquiry.manifest_id, submitted.outcome)));
    }
    if let Some(predecessor) = submitted.predecessor.filter(|_| !quiet) {
        let verb = if predecessor.resumed { "resumed the watch of" } else { "took over from" };
        print::note(&printable(&format!("{verb} inquiry {}", predecessor.id)));
        predecessor.changes.iter().for_each(|change| print::note(&printable(&format!("  {change}"))));
    }
    let is_replayed = answer.header("idempotent-replayed") == Some("true");
    if is_replayed {
        print::note(&format!("it was submitted before, as inquiry {id}"));
    }
    Ok(Ok(Sent { id, is_replayed, answer: answer.value }))
}

/// Builds a request that carries a manifest. The request may be retried, because the host does not create an
/// inquiry twice.
pub(super) fn request(
    client: &Client,
    manifest: &input::Text,
    path: &[&str],
    query: &[(&str, String)],
) -> anyhow::Result<Request> {
    let content_type = if manifest.name.ends_with(".json") { "application/json" } else { "application/yaml" };
    let request = client.request(Method::POST, path, query)?;
    Ok(request.body(content_type, manifest.text.clone().into_bytes()).safe_to_repeat())
}

/// The most bytes of all files that are sent with a manifest. A host may have a lower limit.
const MAX_FILES_BYTES: u64 = 256 << 20;

/// The content of each file that is sent with the manifest, keyed by its path in the manifest.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

/// Reads the data files that the manifest names or matches, if they are in or below the manifest's folder.
/// Other files are not sent, because an untrusted manifest could name any file on this machine.
fn named_files(manifest: &input::Text) -> anyhow::Result<Files> {
    let mut files = Files::new();
    let Ok(folder) = Folder::open(&manifest.folder) else { return Ok(files) };
    let parsed = manifest.parsed();
    for path in parsed.files() {
        let Ok(file) = folder.file(Path::new(&path)) else { continue };
        if let Some(why) = unfinished(&path, |log| folder.file(Path::new(log)).ok()) {
            bail!(why);
        }
        attach(&mut files, path, file)?;
    }
    // On the host, a pattern sees only the sent files of a folder if any file of that folder was sent. Fail
    // if a matching file in such a folder cannot be sent, because the host would silently miss it.
    let is_beside_sent = |path: &str| files.keys().any(|sent| folder_of(sent) == folder_of(path));
    if let Some(left) = parsed.matched_files().find(|path| !files.contains_key(*path) && is_beside_sent(path))
    {
        bail!(
            "a pattern matches {}, which cannot be sent; it must be a readable file with a plain name inside the manifest's folder",
            printable(left)
        );
    }
    Ok(files)
}

/// Adds a file to the files that are sent with the manifest.
pub(super) fn attach(files: &mut Files, path: String, file: File) -> anyhow::Result<()> {
    let room = MAX_FILES_BYTES - files.values().map(|content| content.len() as u64).sum::<u64>();
    let mut content = Vec::new();
    file.take(room + 1).read_to_end(&mut content).with_context(|| format!("cannot read {path}"))?;
    if content.len() as u64 > room {
        bail!(
            "with {path} the files are larger than {}: give them to the host, and submit the manifest with --no-file",
            print::bytes(MAX_FILES_BYTES)
        );
    }
    files.insert(path, content);
    Ok(())
}

/// Sets the request's body to a multipart form (RFC 7578) with the manifest and its files. Returns the
/// request unchanged if there are no files.
fn with_files(request: Request, manifest: &input::Text, files: &Files) -> anyhow::Result<Request> {
    if files.is_empty() {
        return Ok(request);
    }
    // The boundary is random, so that it does not occur in the manifest or in a file.
    let boundary = uuid::Uuid::new_v4().simple().to_string();
    let mut body = Vec::new();
    let mut part = |name: &str, content: &[u8]| {
        body.extend(format!("--{boundary}\r\nContent-Disposition: form-data; name={name}\r\n\r\n").bytes());
        body.extend(content);
        body.extend(b"\r\n");
    };
    part("\"manifest\"", manifest.text.as_bytes());
    for (path, content) in files {
        // Escape the file name in the same way as browsers do.
        let name = path.replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A");
        part(&format!("\"file\"; filename=\"{name}\""), content);
    }
    body.extend(format!("--{boundary}--\r\n").bytes());
    request
        .body("multipart/form-data", body)
        .header(CONTENT_TYPE, &format!("multipart/form-data; boundary={boundary}"))
}

/// Reports that the host refused a manifest. Mistakes in the manifest are printed in the same way as by
/// `validate`. Any other refusal is returned as an error.
pub(super) fn refused(
    global: &Global,
    manifest: &input::Text,
    error: ClientError,
) -> anyhow::Result<ExitCode> {
    let ClientError::Problem(problem) = &error else { return Err(error.into()) };
    let diagnostics: Result<Vec<Diagnostic>, _> =
        problem.errors.iter().cloned().map(serde_json::from_value).collect();
    match diagnostics {
        Ok(diagnostics) if !diagnostics.is_empty() => {
            print::note(&rendered(manifest, diagnostics, print::color_stderr(global)));
            if let Some(request) = &problem.request {
                print::note(&format!("request {}", printable(request)));
            }
            if global.output != Output::Text {
                print::document(global.output, &json!({ "error": problem.title, "problem": problem }))?;
            }
            Ok(ExitCode::from(exit::ERROR))
        }
        _ => Err(error.into()),
    }
}

fn validated(global: &Global, manifest: &input::Text, answer: &JsonResponse) -> anyhow::Result<ExitCode> {
    let report: ValidationReport = answer.typed()?;
    let valid = report.valid;
    print::result(global.output, &answer.value, || {
        let effect = effect(manifest, &report);
        let mistakes = match report.diagnostics.is_empty() {
            true if valid => return Ok(effect),
            false if valid && report.outcome.is_some() => {
                rendered(manifest, report.diagnostics, print::color_stdout(global)) + "\n" + &effect
            }
            true => format!("{}: not allowed", manifest.name),
            false => rendered(manifest, report.diagnostics, print::color_stdout(global)),
        };
        Ok(mistakes + &explained(&report.violations, &report.remedies))
    })?;
    Ok(if valid { ExitCode::SUCCESS } else { ExitCode::from(exit::ERROR) })
}

/// Says what a valid manifest would do.
fn effect(manifest: &input::Text, report: &ValidationReport) -> String {
    let keeps_verdict = report.predecessor.as_ref().is_some_and(|predecessor| predecessor.keeps_verdict);
    let summary = match report.outcome {
        None => "valid",
        Some(Outcome::Created) => "would create its watch",
        Some(Outcome::Replaced) if keeps_verdict => "would replace its watch, and keep its verdict",
        Some(Outcome::Replaced) => "would replace its watch, and start a new verdict",
        Some(Outcome::Unchanged) => "would change nothing",
    };
    let mut lines = vec![format!("{}: {summary}", manifest.name)];
    if let Some(predecessor) = &report.predecessor {
        lines.extend(predecessor.changes.iter().map(|change| printable(&format!("  {change}")).to_string()));
        if predecessor.changes.is_empty() {
            lines.push("  no setting differs".to_owned());
        }
    }
    lines.join("\n")
}

/// Renders a host's diagnostics as text, with the relevant lines of the manifest that was sent.
fn rendered(manifest: &input::Text, mut diagnostics: Vec<Diagnostic>, color: bool) -> String {
    let fits = |diagnostic: &Diagnostic| {
        let span = diagnostic.span;
        let related = diagnostic.related.as_ref().map_or(span, |related| related.span);
        [span, related].iter().all(|span| manifest.text.get(span.start..span.end).is_some())
    };
    let count = |severity| diagnostics.iter().filter(|diagnostic| diagnostic.severity == severity).count();
    let errors = count(Severity::Error);
    let warnings = count(Severity::Warning);
    // Drop diagnostics whose spans are outside our text, for example because a proxy changed the text. They
    // cannot be underlined, so they are only counted.
    diagnostics.retain(fits);
    for diagnostic in &mut diagnostics {
        diagnostic.file.clone_from(&manifest.name);
    }
    let whole: Value = json!({ "kept": diagnostics, "errors": errors, "warnings": warnings });
    let whole: Diagnostics = serde_json::from_value(whole).unwrap_or_default();
    let style = if color { Style::Coloured } else { Style::Plain };
    inquisitor_manifest::render(&inquisitor_manifest::parse(&manifest.name, &manifest.text), &whole, style)
}
