//! Reads an export with the manifest that `inquisitor check` would write for it.

use std::sync::Arc;

use anyhow::{Context as _, bail};
use inquisitor_check::{Input, Options, Purpose, Reading, Unit, Written};
use inquisitor_engine::{Drive, Submission, observed_in, outcomes};
use inquisitor_journal::events::Silent;
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_manifest::plan::Action;
use inquisitor_model::format::counted;
use inquisitor_model::reading::Series;
use inquisitor_model::units::Converter;
use inquisitor_policy::Recordings;
use inquisitor_report::{Audience, Times, cause_in_words, printable};
use inquisitor_substrate::layout::Layouts;
use itertools::Itertools as _;

use super::target::Target;
use crate::args::Global;
use crate::args::import::Import;
use crate::commands::validate;
use crate::settings::Settings;
use crate::{host, input, print};

/// Returns the readings of the one sensor in the file.
///
/// # Errors
/// If the file raises a question, has several sensors or unreadable rows, or its times have no zone.
pub(super) async fn series(
    global: &Global,
    settings: &Settings,
    args: &Import,
    target: &Target<'_>,
    layouts: Layouts,
) -> anyhow::Result<Vec<Series>> {
    let manifest = manifest(args, target, layouts).await?;
    let runtime = host::runtime(args.sources.cache_dir.as_deref(), settings)?;
    let catalogue = host::catalogue(&runtime, &args.sources, settings).await?;
    let validated = validate::checked(&runtime, &catalogue, &manifest, None, settings).await?;
    let Some(plan) = validated.plan.clone() else {
        bail!(validate::rendered(&validated, print::color_stderr(global)));
    };
    if plan.instruments.len() > 1 {
        let names = plan.instruments.keys().join(", ");
        bail!("the file has several sensors ({names}); choose one with --column or --sensor");
    }

    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let host =
        host::open(folder.path(), runtime, catalogue, Default::default(), Default::default(), None).await?;
    let mut submission = Submission::local(plan, manifest.text, Some(manifest.folder));
    submission.bounds.recordings = Recordings::Digests;
    let read = async {
        let id = host.engine.submit(submission).await?.inquiry;
        let inquiry = host.engine.drive(&id, Arc::new(Silent), Drive::once()).await?;
        readings_of(host.conductor.as_ref(), &inquiry, args).await
    };
    let read = read.await;
    host.conductor.shutdown().await;
    read
}

/// Writes the manifest, and prints the assumptions that were made.
async fn manifest(
    args: &Import,
    Target { asked, .. }: &Target<'_>,
    layouts: Layouts,
) -> anyhow::Result<input::Text> {
    let unit = asked.written_unit.as_ref().unwrap_or(&asked.unit);
    let converter = Converter::between(&asked.unit, unit)?;
    let options = Options {
        min: asked.min.map(|min| converter.value(min)),
        max: asked.max.or(asked.max_mkt).map(|max| converter.value(max)),
        unit: Some(Unit::of(&asked.quantity, unit)),
        accuracy: args.accuracy,
        sensor: Vec::from_iter(args.sensor.clone()),
        reading: Reading { layouts, ..args.reading.clone() },
        audience: Audience::Flags,
        ..Options::default()
    };
    let file = std::path::absolute(&args.file)?;
    let name =
        file.file_name().and_then(|name| name.to_str()).context("the file's name is not UTF-8")?.to_owned();
    let inputs = [Input { file: file.clone(), name: name.clone(), path_in_manifest: name }];
    let purpose = Purpose { report: None, is_saved: false, tag: None, wants_verdict: false };
    let files = match inquisitor_check::open(&inputs, &options, purpose).await {
        Ok(files) => files,
        Err(questions) => bail!(questions.iter().join("\nerror: ")),
    };
    let Written { text, assumptions, notes } = inquisitor_check::write(purpose, &files)?;
    for note in assumptions.iter().chain(&notes).chain(files.exports.iter().flat_map(|export| &export.notes))
    {
        print::note(&printable(&format!("note: {note}")));
    }
    if args.accuracy.is_none() && asked.risk.is_some() {
        bail!(
            "the watch's requirement needs the accuracy of each reading; give the earlier system's ± value with --accuracy"
        );
    }
    let folder = file.parent().unwrap_or(&file).to_owned();
    Ok(input::Text { name: "<import>".to_owned(), text, folder })
}

async fn readings_of(journal: &dyn Journal, inquiry: &Inquiry, args: &Import) -> anyhow::Result<Vec<Series>> {
    if Times::of(&outcomes(inquiry), None).is_as_written() {
        bail!("the file's times have no zone; name it, as in --time-zone Europe/Berlin or --time-zone UTC");
    }
    let mut all = Vec::new();
    for (position, state) in &inquiry.steps {
        let step = &inquiry.plan.steps[*position];
        let (Action::Observe { counts: true, .. }, Some(record)) = (&step.action, &state.record) else {
            continue;
        };
        if let Some(first) = record.losses.first() {
            let cause = cause_in_words(&first.cause, Audience::Flags);
            if !args.skip_unreadable {
                bail!("not all rows can be read: {cause}; correct the file, or add --skip-unreadable");
            }
            print::note(&format!(
                "note: unreadable rows are left out in {}; {cause}",
                counted(record.losses.len() as u64, "place")
            ));
        }
        let observed = observed_in(journal, step, record).await?.map_err(anyhow::Error::msg)?;
        all.extend(observed.observation.series);
    }
    if all.is_empty() || all.iter().any(|series| series.times.len() < series.values.len()) {
        bail!("the file has no readings with times; name the column of the times with --time-column");
    }
    Ok(all)
}
