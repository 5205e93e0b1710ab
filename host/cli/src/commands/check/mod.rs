//! `inquisitor check`: from logger exports and limits to a finding.
//!
//! The command opens each file (`export`), chooses its columns (`columns`) and sensors (`sensors`), and writes a manifest
//! (`manifest`). Everything after that is the code of `run` or `submit`.

mod columns;
mod export;
mod manifest;
mod outputs;
mod period;
mod quoting;
mod sensors;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_report::{Audience, printable};

use self::export::Export;
use self::outputs::Outputs;
use super::run::{self, Delivery};
use super::{download, submit, watch};
use crate::args::check::Check;
use crate::args::remote::Remote;
use crate::args::{Global, Run};
use crate::client::Client;
use crate::settings::Settings;
use crate::{exit, input, print};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &Check,
) -> anyhow::Result<ExitCode> {
    let (outputs, exports, manifest) = match prepare(remote, args).await {
        Ok(prepared) => prepared,
        Err(error) => {
            print::note(&format!("error: {error:#}"));
            print::error_document(global.output, &error, None);
            return Ok(ExitCode::from(exit::USAGE));
        }
    };
    for export in &exports {
        export
            .notes
            .iter()
            .for_each(|note| print::note(&printable(&format!("note: {}: {note}", export.shown))));
    }
    if let Some(path) = &args.save {
        print::write_file(path, manifest.text.as_bytes())?;
    }
    let report = outputs.report.as_ref().map(|(path, _)| path.as_path());
    if !remote.is_named() {
        let local = Run {
            manifest: manifest.name.clone().into(),
            data_dir: args.data_dir.clone(),
            artifact_dir: None,
            allow_secret: Vec::new(),
            secret_dir: None,
            serial_port: Vec::new(),
            quiet: args.quiet,
            sources: args.sources.clone(),
        };
        return run::execute(
            global,
            settings,
            &local,
            manifest,
            Delivery { audience: Audience::Flags, report },
        )
        .await;
    }
    let client = Client::new(remote, settings)?;
    let mut files = BTreeMap::new();
    for export in &exports {
        let file =
            std::fs::File::open(&export.file).with_context(|| format!("cannot read {}", export.shown))?;
        submit::attach(&mut files, outputs.path_in_manifest(&export.file)?, file)?;
    }
    let id = match submit::send(global, &client, &manifest, &files, None, &[], args.quiet).await? {
        Ok(sent) => sent.id,
        Err(refused) => return Ok(refused),
    };
    let ended = watch::to_its_end(global, &client, &id, args.quiet, Audience::Flags).await?;
    if let Some(((path, _), name)) = outputs.report.as_ref().zip(ended.artifacts.first()) {
        download::to_file(&client, &["v1", "inquiries", &id, "artifacts", name], path).await?;
    }
    Ok(ended.code)
}

/// Read the files and write the manifest.
///
/// # Errors
/// Every mistake in the options, or every question about a file, so that the user can answer all of them at once.
async fn prepare(remote: &Remote, args: &Check) -> anyhow::Result<(Outputs, Vec<Export>, input::Text)> {
    if let Some((min, max)) = args.min.zip(args.max).filter(|(min, max)| min > max) {
        bail!("--min {min} is above --max {max}");
    }
    if remote.is_named() && args.data_dir.is_some() && std::env::var_os("DATA_DIR").is_none() {
        bail!("--data-dir is for a check on this machine; leave it out, or leave out --server and --context");
    }
    let outputs = Outputs::new(args)?;
    let (mut exports, mut problems) = (Vec::<Export>::new(), Vec::new());
    for (index, file) in args.files.iter().enumerate() {
        if !args.files[..index].contains(file) {
            match Export::open(file, args).await {
                Ok(export) => exports.push(export),
                Err(problem) => problems.push(problem),
            }
        }
    }
    if !problems.is_empty() {
        bail!(problems.join("\nerror: "));
    }
    if let Some(unused) =
        args.column.iter().find(|wanted| !exports.iter().any(|export| export.has_column(wanted)))
    {
        bail!(exports[0].question(&format!("there is no column \"{unused}\""), &[]));
    }
    if args.sheet.is_some() && !exports.iter().any(|export| export.given.contains_key("sheet")) {
        bail!("--sheet is for workbooks, and none of the files is one");
    }
    let text = manifest::write(args, &outputs, &exports)?;
    let differs =
        |path: &&PathBuf| path.is_file() && std::fs::read(path).is_ok_and(|old| old != text.as_bytes());
    if let Some(path) = args.save.as_ref().filter(differs) {
        bail!(
            "--save would overwrite {}; delete that file, or choose another name",
            printable(&path.to_string_lossy())
        );
    }
    let name = args.save.as_ref().map_or_else(|| "<check>".to_owned(), |path| path.display().to_string());
    let manifest = input::Text { name, text, folder: outputs.folder.clone() };
    Ok((outputs, exports, manifest))
}
