//! `inquisitor period`.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use inquisitor_api_types::periods::{Period, PeriodDetails, range_name};
use inquisitor_client::{Client, ClientError, JsonResponse};
use inquisitor_model::format::counted;
use inquisitor_report::{Audience, Summary};
use inquisitor_values::InquiryId;
use reqwest::Method;

use super::download;
use crate::args::monitoring::{PeriodCommand, WhichPeriod};
use crate::args::remote::Remote;
use crate::args::{Global, Output};
use crate::connection::connect;
use crate::settings::Settings;
use crate::table::{Table, time};
use crate::{exit, print, progress};

/// The time that a host may take to judge a long range.
pub(super) const JUDGING: Duration = Duration::from_secs(600);

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    command: &PeriodCommand,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?.waiting_longer(JUDGING);
    match command {
        PeriodCommand::List { id } => {
            let list = client.items(&["v1", "inquiries", id, "periods"], &[], None).await?;
            let none = "no period has closed; `inquisitor period show ID` prints the one that runs";
            print::result(global.output, &list.items, || Ok(table(&list.typed()?).text(none)))?;
        }
        PeriodCommand::Show(which) => return show(global, &client, which).await,
        PeriodCommand::Reports { which, dir } => reports(global, &client, which, dir).await?,
        PeriodCommand::Readings(WhichPeriod { id, period }) => {
            let request =
                client.request(Method::GET, &["v1", "inquiries", id, "periods", period, "readings"], &[])?;
            download::to_stdout(&client, &request).await?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn table(periods: &[Period]) -> Table {
    let mut table =
        Table::new(&["period", "verdict", "readings", "alarms", "from", "until"]).right(2).right(3);
    for period in periods {
        let [readings, alarms] = [period.readings, period.alarms].map(|count| count.to_string());
        table.row([
            &period.name,
            &period.verdict.to_string(),
            &readings,
            &alarms,
            &time(&period.from),
            &time(&period.until),
        ]);
    }
    table
}

async fn details(client: &Client, id: &str, period: &str) -> Result<JsonResponse, ClientError> {
    progress::waiting(client.get(&["v1", "inquiries", id, "periods", period], &[])).await
}

pub(super) async fn show(
    global: &Global,
    client: &Client,
    WhichPeriod { id, period }: &WhichPeriod,
) -> anyhow::Result<ExitCode> {
    let answer = details(client, id, period).await?;
    let PeriodDetails { period, finding, late_readings } = answer.typed()?;
    if global.output == Output::Text {
        let name = format!("Period {}", period.name);
        let summary = Summary {
            inquiry: &InquiryId::new(&period.inquiry),
            name: &name,
            belief: None,
            finding: &finding,
            checkpoint: None,
            steps: &[],
        };
        print::finding(global, &summary, print::View::Full(Audience::Manifest))?;
        if late_readings > 0 {
            print::note(&format!(
                "note: {} arrived after this period had closed; `inquisitor period show {id} {}` includes them",
                counted(late_readings, "reading"),
                range_name(&period.from.to_string(), &period.until.to_string(), "")
            ));
        }
    } else {
        print::document(global.output, &answer.value)?;
    }
    Ok(exit::of(finding.verdict))
}

async fn reports(
    global: &Global,
    client: &Client,
    WhichPeriod { id, period }: &WhichPeriod,
    dir: &Path,
) -> anyhow::Result<()> {
    let found: Period = details(client, id, period).await?.typed()?;
    // A report of the running period gets its own folder, so that it can neither overwrite the final report
    // nor be mistaken for it.
    let dir = download::within(
        dir,
        &if period != "current" { found.name.clone() } else { format!("{}-so-far", found.name) },
    )?;
    std::fs::create_dir_all(&dir).with_context(|| format!("cannot make the folder {}", dir.display()))?;
    for name in &found.artifacts {
        let route = ["v1", "inquiries", id, "periods", period, "artifacts", name];
        download::to_file(client, &route, &download::within(&dir, name)?).await?;
    }
    if global.output == Output::Text { Ok(()) } else { print::document(global.output, &found) }
}
