//! `inquisitor verify`: verifies a bundle, and reports what was proved.

use std::fs::File;
use std::io::{BufReader, Read as _};
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_proof::timestamp::Certificates;
use inquisitor_proof::{Auditor, Bundle, HeldFile, MAX_BUNDLE_BYTES, Outcome, Verification, verify};
use inquisitor_report::printable;

use crate::args::Global;
use crate::args::proof::Verify;
use crate::settings::Settings;
use crate::{exit, host, print};

pub(crate) async fn run(global: &Global, settings: &Settings, args: &Verify) -> anyhow::Result<ExitCode> {
    let (bundle, auditor) = match read(args) {
        Ok(read) => read,
        Err(error) => {
            print::note(&printable(&format!("error: {error:#}")));
            print::error_document(global.output, &error, None);
            return Ok(ExitCode::from(exit::USAGE));
        }
    };
    let runtime = host::runtime(args.cache_dir.as_deref(), settings)?;
    let patience = "note: still at work; a large plugin takes a minute or two to compile, once";
    let verification = host::noting_if_slow(patience, verify(bundle, &auditor, &runtime)).await;
    print::result(global.output, &verification, || Ok(text(&verification)))?;
    Ok(match verification.outcome {
        Outcome::Agrees => ExitCode::SUCCESS,
        Outcome::Differs => ExitCode::from(exit::ERROR),
        Outcome::Incomplete => ExitCode::from(exit::UNDECIDED),
    })
}

fn read(args: &Verify) -> anyhow::Result<(Bundle, Auditor<'static>)> {
    let cannot_read = |path: &Path| format!("cannot read {}", path.display());
    let whole = |path: &Path| {
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(MAX_BUNDLE_BYTES).read_to_end(&mut bytes))
            .with_context(|| cannot_read(path))
            .map(|_| bytes)
    };
    let certificates = args.timestamp_cert.as_deref().map(|path| {
        Certificates::read(&whole(path)?)
            .with_context(|| format!("--timestamp-cert: {} has no certificate", path.display()))
    });
    let reports = args
        .reports
        .iter()
        .map(|path| Ok(HeldFile::new(path.display().to_string(), &whole(path)?, MAX_BUNDLE_BYTES)));
    let auditor = Auditor {
        signer: args.signer.clone(),
        site_keys: args.site_key.clone(),
        reports: reports.collect::<anyhow::Result<_>>()?,
        certificates: certificates.transpose()?,
        may_run: &|_| true,
    };
    let file = File::open(&args.file).with_context(|| cannot_read(&args.file))?;
    let bundle = Bundle::read(BufReader::new(file), MAX_BUNDLE_BYTES)
        .with_context(|| format!("the first file must be a bundle, and {} is none", args.file.display()))?;
    Ok((bundle, auditor))
}

fn text(verification: &Verification) -> String {
    let mut facts = Vec::new();
    for (name, lines) in verification.facts() {
        for (name, line) in [name].into_iter().chain(std::iter::repeat("")).zip(lines) {
            facts.extend(wrapped(&format!("  {name:8}"), &line, print::width()));
        }
    }
    // If the outcome is `Agrees`, print the facts first, so that the reader sees what was verified before the
    // result. Any other result is printed before the facts.
    let mut blocks = vec![facts];
    blocks.insert(usize::from(verification.outcome == Outcome::Agrees), vec![verification.headline()]);
    for (title, items) in verification.sections() {
        blocks.push(
            [title.to_owned()]
                .into_iter()
                .chain(items.iter().flat_map(|item| wrapped("  -", item, print::width())))
                .collect(),
        );
    }
    blocks.retain(|block| !block.is_empty());
    blocks.join(&String::new()).iter().map(|line| printable(line) + "\n").collect()
}

/// Wraps `text` into lines, the first of which begins with `lead`. A word that is wider than a line is not
/// split, so that it can be copied.
fn wrapped(lead: &str, text: &str, width: usize) -> Vec<String> {
    let mut lines = vec![lead.to_owned()];
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line == lead || line.chars().count() + word.chars().count() < width => {
                line.extend([" ", word]);
            }
            _ => lines
                .push(format!("{} {word}", " ".repeat(lead.len() + if lead.ends_with('-') { 0 } else { 2 }))),
        }
    }
    lines
}
