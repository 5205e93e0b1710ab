//! `inquisitor export`: exports a finding as a bundle, from a host or from a data directory.

use std::io::BufWriter;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_client::Client;
use inquisitor_conductor::Conductor;
use inquisitor_journal::LineageStore as _;
use inquisitor_journal::lineage::Period;
use inquisitor_proof::Wanted;
use inquisitor_proof::timestamp::Authority;
use inquisitor_report::printable;
use inquisitor_values::{InquiryId, Timestamp};

use super::download;
use super::ledger::Source;
use crate::args::proof::{Export, Stamping};
use crate::args::remote::Remote;
use crate::new_file::NewFile;
use crate::print;
use crate::settings::{Settings, web_address};
use crate::transport::Direct;

pub(crate) async fn run(settings: &Settings, remote: &Remote, args: &Export) -> anyhow::Result<ExitCode> {
    let file = NewFile::bundle(&args.file)?;
    file.clear_name()?;
    match Source::of(&args.source, remote, settings)? {
        Source::Host(client) => {
            let period = args.period.as_deref();
            from_host(&client, &args.id, period, args.whole_answers, &args.stamping, file).await?;
        }
        Source::Folder(folder) => {
            folder.read(async |conductor| stored(conductor, settings, args, file).await).await?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn from_host(
    client: &Client,
    id: &str,
    period: Option<&str>,
    whole_answers: bool,
    stamping: &Stamping,
    file: NewFile,
) -> anyhow::Result<()> {
    if stamping.timestamp_url.is_some() {
        print::note(
            "warning: --timestamp-url is not used, because the host signs this bundle; its operator sets TIMESTAMP_URL",
        );
    }
    let route = ["v1", "inquiries", id]
        .into_iter()
        .chain(period.into_iter().flat_map(|period| ["periods", period]))
        .chain(["bundle"]);
    let mut query = Vec::new();
    if file.is_pdf() {
        query.push(("format", "pdf".to_owned()));
    }
    if whole_answers {
        query.push(("whole_answers", true.to_string()));
    }
    download::into(client, &Vec::from_iter(route), &query, file).await
}

async fn stored(
    conductor: &Conductor,
    settings: &Settings,
    args: &Export,
    file: NewFile,
) -> anyhow::Result<()> {
    let id = InquiryId::new(&args.id);
    if conductor.summary(&id).await?.is_none() {
        bail!("the data directory has no inquiry {}", printable(&args.id));
    }
    let mut period = None;
    if let Some(name) = &args.period {
        let closed = conductor.periods(&id, Timestamp::EPOCH..Timestamp::MAX, usize::MAX).await?;
        let found = closed.into_iter().find(|period| period.name == *name);
        period =
            Some(found.with_context(|| format!("the inquiry has no closed period `{}`", printable(name)))?);
    }
    let authority = authority(&args.stamping, settings)?;
    to_file(conductor, &id, period.as_ref(), args.whole_answers, authority, file).await
}

/// Writes the bundle of an inquiry, or of one of its periods.
pub(super) async fn to_file(
    conductor: &Conductor,
    id: &InquiryId,
    period: Option<&Period>,
    with_whole_answers: bool,
    authority: Option<Authority<'_>>,
    file: NewFile,
) -> anyhow::Result<()> {
    let wanted = Wanted {
        id,
        period,
        range: None,
        as_pdf: file.is_pdf(),
        with_host_files: true,
        with_whole_answers,
        plugins: None,
        authority: authority.as_ref(),
    };
    let exported =
        inquisitor_proof::export(conductor, wanted, Box::new(BufWriter::new(file.handle()?))).await;
    let withheld = exported.context("cannot write the bundle")?;
    file.finish()?;
    for path in withheld {
        print::note(&printable(&format!(
            "note: the bundle lacks {path}, which also has rows that were not judged, so it verifies as incomplete. If \
             the reader may see those rows, add --whole-answers"
        )));
    }
    conductor.signer().verifier_keys().for_each(|key| print::note(&format!("signed with {key}")));
    Ok(())
}

/// The time-stamping authority for bundles that are signed on this machine.
pub(super) fn authority(
    stamping: &Stamping,
    settings: &Settings,
) -> anyhow::Result<Option<Authority<'static>>> {
    let Some(url) = stamping.timestamp_url.as_ref().or(settings.timestamp_url.as_ref()) else {
        return Ok(None);
    };
    Ok(Some(Authority { url: web_address("--timestamp-url", url.expose())?, transport: &Direct }))
}
