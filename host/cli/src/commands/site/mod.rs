//! `inquisitor site`.

mod changes;
mod list_file;

use std::process::ExitCode;

use inquisitor_api_types::sites::{SiteSummary, Sites};
use inquisitor_api_types::templates::Templates;
use inquisitor_report::printable;
use reqwest::Method;

use self::changes::Changes;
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
        SiteCommand::GiveUp { reason, .. } | SiteCommand::Set { reason, .. } => reason.as_ref(),
        _ => None,
    };
    let client = connect(&remote.because(reason), settings)?;
    let query = Vec::from_iter(args.tenant.clone().map(|name| ("tenant", name)));
    match &args.command {
        SiteCommand::Add { name, list, settings, grant } => {
            let changes = Changes::of(name.as_ref(), list.as_deref(), settings)?;
            return changes::add(global, &client, &query, &changes, grant).await;
        }
        SiteCommand::Set { name, list, settings, .. } => {
            let changes = Changes::of(name.as_ref(), list.as_deref(), settings)?;
            return changes::set(global, &client, &query, &changes).await;
        }
        SiteCommand::List => {
            let answer = client.get(&["v1", "sites"], &query).await?;
            let Sites { mut items } = answer.typed()?;
            items.sort_by_key(SiteSummary::worst_first);
            print::result(global.output, &answer.value, || Ok(table(&items)))?;
            items.iter().for_each(warn_of_problems);
        }
        SiteCommand::Templates => {
            let answer = client.get(&["v1", "templates"], &query).await?;
            let Templates { items } = answer.typed()?;
            let mut table = Table::new(&["template", "selector", "sites"]);
            for template in items {
                table.row([template.id, template.selector, template.sites.len().to_string()]);
            }
            print::result(global.output, &answer.value, || {
                Ok(table.text("no templates; apply a manifest with `sites`"))
            })?;
        }
        SiteCommand::RemoveTemplate { id } => {
            client.answer(&client.request(Method::DELETE, &["v1", "templates", id], &query)?).await?;
            print::note(&format!("removed the template {id}; its watches go on"));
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

fn warn_of_problems(site: &SiteSummary) {
    for problem in site.problems() {
        let watch = if problem.watch.is_empty() { String::new() } else { format!(", {}", problem.watch) };
        let warning = format!("warning: at the site {}{watch}: {}", site.name, problem.message);
        warning.lines().for_each(|line| print::note(&printable(line)));
    }
}

fn table(sites: &[SiteSummary]) -> String {
    let mut table = Table::new(&[
        "site",
        "state",
        "alarms",
        "verdict since edit",
        "watches",
        "last contact",
        "backlog",
        "clock",
        "release",
    ]);
    for site in sites {
        let mut cells = vec![
            site.name.clone(),
            site.state.in_words().to_owned(),
            site.alarms_in_words(),
            site.worst_verdict().map(|verdict| verdict.to_string()).unwrap_or_default(),
            site.watches.len().to_string(),
        ];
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
