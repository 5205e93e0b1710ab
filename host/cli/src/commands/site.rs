//! `inquisitor site`.

use std::process::ExitCode;

use inquisitor_api_types::sites::{NewSite, SiteInvitation, SiteSummary, Sites};
use reqwest::Method;
use serde_json::json;

use crate::args::Global;
use crate::args::remote::Remote;
use crate::args::site::{SiteArgs, SiteCommand};
use crate::connection::connect;
use crate::print;
use crate::settings::Settings;
use crate::table::{Table, time};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &SiteArgs,
) -> anyhow::Result<ExitCode> {
    let reason = match &args.command {
        SiteCommand::GiveUp { reason, .. } => reason.as_ref(),
        _ => None,
    };
    let client = connect(&remote.because(reason), settings)?;
    let query = Vec::from_iter(args.tenant.clone().map(|name| ("tenant", name)));
    match &args.command {
        SiteCommand::Add { name, wait } => {
            let new =
                NewSite { name: name.clone(), wait: wait.clone(), address: Some(client.server().to_owned()) };
            let request = client.request(Method::POST, &["v1", "sites"], &query)?;
            let answer =
                client.answer(&request.body("application/json", json!(new).to_string().into())).await?;
            let SiteInvitation { command, expires, warning, .. } = answer.typed()?;
            print::note(&format!("Run this at the site. Its code works once, until {}.", time(&expires)));
            print::result(global.output, &answer.value, || Ok(command))?;
            if let Some(warning) = warning {
                print::note(&format!("warning: {warning}"));
            }
        }
        SiteCommand::List => {
            let answer = client.get(&["v1", "sites"], &query).await?;
            let Sites { items } = answer.typed()?;
            print::result(global.output, &answer.value, || Ok(table(&items)))?;
            for site in &items {
                for problem in site.report.iter().flat_map(|report| &report.problems) {
                    print::note(&format!(
                        "warning: at the site {}, {}: {}",
                        site.name, problem.watch, problem.message
                    ));
                }
            }
        }
        SiteCommand::Revoke { name } => {
            client.answer(&client.request(Method::DELETE, &["v1", "sites", name, "key"], &query)?).await?;
            print::note(&format!("revoked the key of the site {name}"));
        }
        SiteCommand::GiveUp { name, .. } => {
            client.answer(&client.request(Method::POST, &["v1", "sites", name, "give-up"], &query)?).await?;
            print::note(&format!("nothing waits for the readings that the site {name} has taken until now"));
        }
        SiteCommand::Remove { name } => {
            client.answer(&client.request(Method::DELETE, &["v1", "sites", name], &query)?).await?;
            print::note(&format!("removed the site {name}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn table(sites: &[SiteSummary]) -> String {
    let mut table = Table::new(&["site", "state", "watches", "last contact", "backlog", "clock", "release"]);
    for site in sites {
        let mut cells =
            vec![site.name.clone(), site.state.in_words().to_owned(), site.watches.len().to_string()];
        if let Some(report) = &site.report {
            let clock = format!("{:+} s", report.clock_offset_seconds.round() as i64);
            cells.extend([
                time(&report.contact),
                report.backlog_readings.to_string(),
                clock,
                report.version.clone(),
            ]);
        }
        table.row(cells);
    }
    table.text("no sites; add one with `inquisitor site add`")
}
