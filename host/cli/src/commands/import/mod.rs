//! `inquisitor import`: reads the export of an earlier system, and adds its readings to a watch.

mod read;
mod target;

use std::process::ExitCode;

use inquisitor_api_types::imports::{Imported, ImportedReading, MAX_READINGS, NewImport};
use inquisitor_api_types::periods::range_name;
use inquisitor_api_types::time::Rfc3339;
use inquisitor_client::{Client, ClientError};
use inquisitor_model::finding::Finding;
use inquisitor_model::format::counted;
use inquisitor_model::reading::Series;
use inquisitor_values::json::embedded;
use reqwest::Method;

use self::target::Target;
use crate::args::Global;
use crate::args::import::Import;
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::layouts::LayoutStore;
use crate::settings::Settings;
use crate::{exit, print};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &Import,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    let finding = finding(&client, &args.id).await?;
    let mut layouts = LayoutStore::open(args.layouts.layout_dir.as_deref(), settings)?;
    layouts.add_host(&client).await?;
    let prepared = async {
        let target = Target::choose(&finding, args)?;
        let all = read::series(global, settings, args, &target, layouts.all()).await?;
        anyhow::Ok((target, all))
    };
    let (target, all) = match prepared.await {
        Ok(prepared) => prepared,
        Err(error) => {
            print::note(&format!("error: {error:#}"));
            print::error_document(global.output, &error, None);
            return Ok(ExitCode::from(exit::USAGE));
        }
    };

    let mut total = Imported::default();
    for request in all.chunk_by(|a, b| a.unit == b.unit).flat_map(|columns| requests(args, &target, columns))
    {
        let answer = client.send(Method::POST, &["v1", "inquiries", &args.id, "imports"], &request).await?;
        let Imported { added, repeated, too_late } = answer.typed()?;
        total.added += added;
        total.repeated += repeated;
        total.too_late += too_late;
    }
    print::result(global.output, &total, || Ok(summary(args, &target, total)))?;
    Ok(ExitCode::SUCCESS)
}

/// Returns a finding of the watch, which names its sensors and their limits.
async fn finding(client: &Client, id: &str) -> anyhow::Result<Finding> {
    let mut answer = match client.get(&["v1", "inquiries", id, "findings"], &[]).await {
        // A watch has no finding before its first round. The host can judge a range of it at any time.
        Err(ClientError::Problem(problem)) if problem.status == 404 => {
            let inquiry = client.get(&["v1", "inquiries", id], &[]).await?.value;
            let since_start = range_name(inquiry["submitted"].as_str().unwrap_or_default(), "", "");
            client.get(&["v1", "inquiries", id, "periods", &since_start], &[]).await?
        }
        answer => answer?,
    };
    Ok(embedded(answer.value["finding"].take())?)
}

/// Splits columns of one unit into requests. The readings of one moment, such as a minimum and a maximum, stay
/// together, because the host refuses a further reading for a time that it has.
fn requests(args: &Import, target: &Target<'_>, columns: &[Series]) -> Vec<NewImport> {
    let mut readings = Vec::new();
    for column in columns {
        for (time, value) in column.times.iter().zip(&column.values) {
            readings.push(ImportedReading { time: Rfc3339(*time), value: *value });
        }
    }
    readings.sort_by_key(|reading| reading.time.0);

    let mut requests: Vec<NewImport> = Vec::new();
    for moment in readings.chunk_by(|a, b| a.time == b.time) {
        match requests.last_mut() {
            Some(last) if last.readings.len() + moment.len() <= MAX_READINGS => last.readings.extend(moment),
            _ => requests.push(NewImport {
                instrument: target.instrument.to_owned(),
                file: args.file.file_name().unwrap_or_default().to_string_lossy().into_owned(),
                quantity: target.asked.quantity.clone(),
                unit: columns[0].unit.clone(),
                // `--accuracy` is the same for all readings.
                uncertainty: columns[0].uncertainties.first().copied(),
                readings: moment.to_vec(),
            }),
        }
    }
    requests
}

fn summary(args: &Import, target: &Target<'_>, total: Imported) -> String {
    let mut lines = vec![format!("imported {} into {}", counted(total.added, "reading"), target.instrument)];
    if total.repeated > 0 {
        lines.push(format!("left out {} that the watch already has", counted(total.repeated, "reading")));
    }
    if total.too_late > 0 {
        lines.push(format!("left out {} from after the watch began", counted(total.too_late, "reading")));
    }
    if total.added + total.repeated > 0 {
        let range = range_name("", "", target.instrument);
        lines.push(format!("`inquisitor period show {} {range}` judges the whole record", args.id));
    }
    lines.join("\n") + "\n"
}
