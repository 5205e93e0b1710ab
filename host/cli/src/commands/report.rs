//! `inquisitor report`.

use std::path::Path;
use std::process::ExitCode;

use anyhow::bail;
use inquisitor_api_types::periods::range_name;
use inquisitor_api_types::range_report::RangeReport;
use inquisitor_check::is_report;
use inquisitor_client::Client;

use super::{download, period};
use crate::args::Global;
use crate::args::monitoring::{Report, WhichPeriod};
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::new_file::NewFile;
use crate::settings::Settings;
use crate::table::Table;
use crate::{exit, print};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &Report,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?.waiting_longer(period::JUDGING);
    let Some(id) = args.id.clone() else { return on_many_watches(global, &client, args).await };
    let [from, until, instrument] =
        [&args.from, &args.until, &args.instrument].map(|part| part.as_deref().unwrap_or_default());
    let which = WhichPeriod { id, period: range_name(from, until, instrument) };
    if let Some(file) = &args.file {
        let ending = ending_of(file);
        if args.proof && ending != "pdf" {
            bail!(
                "--proof needs a name that ends in .pdf; `inquisitor export --period FROM..UNTIL` writes a tar file"
            );
        }
        let range = ["v1", "inquiries", &which.id, "periods", &which.period];
        let report = format!("compliance_report.{ending}");
        match ending.as_str() {
            "csv" | "parquet" if args.charts.is_some() => {
                bail!("--charts needs a report; give -o a name that ends in .pdf or .html")
            }
            "csv" | "parquet" => {
                let readings = if ending == "csv" { "readings" } else { "readings.parquet" };
                return download::into(&client, &[&range[..], &[readings]].concat(), &[], begin(file)?)
                    .await
                    .map(|()| ExitCode::SUCCESS);
            }
            "pdf" if args.proof => {
                let query = [("format", "pdf".to_owned())];
                download::into(&client, &[&range[..], &["bundle"]].concat(), &query, begin_report(file)?)
                    .await?;
            }
            "pdf" | "html" => {
                let route = [&range[..], &["artifacts", &report]].concat();
                let query = Vec::from_iter(args.charts.clone().map(|charts| ("charts", charts)));
                download::into(&client, &route, &query, begin_report(file)?).await?;
            }
            _ => bail!("-o {}: the name must end in .pdf, .html, .csv or .parquet", file.display()),
        }
    }
    period::show(global, &client, &which).await
}

async fn on_many_watches(global: &Global, client: &Client, args: &Report) -> anyhow::Result<ExitCode> {
    let route = ["v1", "report"];
    let given =
        [("labels", &args.labels), ("from", &args.from), ("until", &args.until), ("tenant", &args.tenant)];
    let query = Vec::from_iter(given.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))));
    if let Some(file) = &args.file {
        let ending = ending_of(file);
        if !["pdf", "html"].contains(&ending.as_str()) {
            bail!("-o {}: with --labels, the name must end in .pdf or .html", file.display());
        }
        download::into(client, &route, &[&query[..], &[("format", ending)]].concat(), begin_report(file)?)
            .await?;
    }
    let answer = client.get(&route, &query).await?;
    let report: RangeReport = answer.typed()?;
    print::result(global.output, &answer.value, || {
        let mut table = Table::new(&["watch", "site", "verdict", "alarms", "result"]);
        for watch in &report.watches {
            let result = watch.answer.clone();
            let site = watch.site.clone().unwrap_or_default();
            table.row([watch.id.clone(), site, watch.verdict.to_string(), watch.alarms.to_string(), result]);
        }
        Ok(table.text(""))
    })?;
    Ok(exit::of(report.verdict))
}

fn ending_of(file: &Path) -> String {
    file.extension().unwrap_or_default().to_string_lossy().to_lowercase()
}

fn begin_report(path: &Path) -> anyhow::Result<NewFile> {
    if path.metadata().is_ok_and(|there| there.len() > 0) && !is_report(path) {
        bail!("-o would overwrite {}, which is no report of Inquisitor; choose another name", path.display());
    }
    begin(path)
}

fn begin(path: &Path) -> anyhow::Result<NewFile> {
    let file = NewFile::begin(path)?;
    file.clear_name()?;
    Ok(file)
}
