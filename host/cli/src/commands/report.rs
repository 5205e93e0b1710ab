//! `inquisitor report`.

use std::path::Path;
use std::process::ExitCode;

use anyhow::bail;
use inquisitor_api_types::periods::range_name;
use inquisitor_check::is_report;

use super::{download, period};
use crate::args::Global;
use crate::args::monitoring::{Report, WhichPeriod};
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::new_file::NewFile;
use crate::settings::Settings;

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &Report,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?.waiting_longer(period::JUDGING);
    let [from, until, instrument] =
        [&args.from, &args.until, &args.instrument].map(|part| part.as_deref().unwrap_or_default());
    let which = WhichPeriod { id: args.id.clone(), period: range_name(from, until, instrument) };
    if let Some(file) = &args.file {
        let ending = file.extension().unwrap_or_default().to_string_lossy().to_lowercase();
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
            "pdf" | "html" if file.metadata().is_ok_and(|there| there.len() > 0) && !is_report(file) => {
                bail!(
                    "-o would overwrite {}, which is no report of Inquisitor; choose another name",
                    file.display()
                )
            }
            "pdf" | "html" => {
                let route = [&range[..], &["artifacts", &report]].concat();
                let query = Vec::from_iter(args.charts.clone().map(|charts| ("charts", charts)));
                download::into(&client, &route, &query, begin(file)?).await?;
            }
            _ => bail!("-o {}: the name must end in .pdf, .html, .csv or .parquet", file.display()),
        }
    }
    period::show(global, &client, &which).await
}

fn begin(path: &Path) -> anyhow::Result<NewFile> {
    let file = NewFile::begin(path)?;
    file.clear_name()?;
    Ok(file)
}
