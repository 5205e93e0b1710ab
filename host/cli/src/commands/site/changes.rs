//! `inquisitor site add` and `inquisitor site set`, for one site or a list.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_api_types::sites::{NewSite, SiteChange, SiteInvitation, SiteState, Sites};
use inquisitor_api_types::templates::AppliedTemplates;
use inquisitor_client::{Client, JsonResponse};
use inquisitor_report::printable;
use reqwest::Method;
use serde_json::{Map, Value, json};

use super::list_file;
use crate::args::Global;
use crate::args::site::SiteSettings;
use crate::commands::template;
use crate::table::time;
use crate::{exit, input, print};

/// The sites that a command names, each with its change.
pub(super) struct Changes {
    sites: Vec<(String, SiteChange)>,
    is_list: bool,
}

impl Changes {
    pub(super) fn of(
        name: Option<&String>,
        list: Option<&Path>,
        settings: &SiteSettings,
    ) -> anyhow::Result<Self> {
        let common = SiteChange {
            wait: settings.wait.clone(),
            labels: settings.label.iter().cloned().collect(),
            values: settings.value.iter().cloned().collect(),
            receivers: settings.receiver.as_ref().map(|names| names.iter().cloned().collect()),
        };
        let Some(path) = list else {
            return Ok(Self { sites: vec![(name.cloned().unwrap_or_default(), common)], is_list: false });
        };
        let sites = list_file::rows(&input::text(path)?.text, &common);
        Ok(Self {
            sites: sites.with_context(|| format!("{} is no list of sites", path.display()))?,
            is_list: true,
        })
    }

    /// Sends each change. In a list, one site's error holds up no other. Returns the answers, and whether all have succeeded.
    async fn send(
        &self,
        send_one: impl AsyncFn(&str, &SiteChange) -> anyhow::Result<JsonResponse>,
    ) -> anyhow::Result<(Vec<(&str, JsonResponse)>, bool)> {
        let mut answers = Vec::new();
        for (name, change) in &self.sites {
            match send_one(name, change).await {
                Ok(answer) => answers.push((name.as_str(), answer)),
                Err(error) if !self.is_list => return Err(error),
                // The first error may be one of the key or the connection, which all sites would have.
                Err(error) if answers.is_empty() => return Err(error.context(format!("the site {name}"))),
                Err(error) => print::note(&printable(&format!("error: the site {name}: {error:#}"))),
            }
        }
        let is_whole = answers.len() == self.sites.len();
        Ok((answers, is_whole))
    }

    /// Returns the one answer, or the answers of a list by site.
    fn document(&self, answers: &[(&str, JsonResponse)]) -> Value {
        match answers {
            [(_, only)] if !self.is_list => only.value.clone(),
            _ => Map::from_iter(
                answers.iter().map(|(name, answer)| ((*name).to_owned(), answer.value.clone())),
            )
            .into(),
        }
    }
}

pub(super) async fn add(
    global: &Global,
    client: &Client,
    query: &[(&str, String)],
    changes: &Changes,
    grants: &[String],
) -> anyhow::Result<ExitCode> {
    // A list is sent again with each new building. That must not make lines which replace the computers of the others.
    let mut joined = BTreeSet::new();
    if changes.is_list {
        let Sites { items } = client.get(&["v1", "sites"], query).await?.typed()?;
        joined.extend(
            items.into_iter().filter(|site| site.state != SiteState::NotJoined).map(|site| site.name),
        );
    }
    let add_one = async |name: &str, change: &SiteChange| {
        if joined.contains(name) {
            return set_one(client, query, name, change).await;
        }
        let SiteChange { wait, labels, values, receivers } = change.clone();
        let address = Some(client.server().to_owned());
        let new = NewSite {
            name: name.to_owned(),
            wait,
            address,
            labels,
            values,
            receivers,
            grants: grants.to_vec(),
        };
        let request = client.request(Method::POST, &["v1", "sites"], query)?;
        Ok(client.answer(&request.body("application/json", json!(new).to_string().into())).await?)
    };
    let (answers, mut is_whole) = changes.send(add_one).await?;
    let mut lines = Vec::new();
    let mut last_warning = None;
    for (name, answer) in &answers {
        if joined.contains(*name) {
            print::note(&format!("{name} has joined already, and gets no new line"));
            is_whole &= template::tell(&answer.typed()?, false);
            continue;
        }
        let SiteInvitation { command, expires, warning, templates, .. } = answer.typed()?;
        if lines.is_empty() {
            let task = if changes.is_list { "Run each line at its site" } else { "Run this at the site" };
            print::note(&format!("{task}. Its code works once, until {}.", time(&expires)));
        }
        is_whole &= template::tell(&templates, false);
        lines.push(if changes.is_list { format!("{name}\t{command}") } else { command });
        last_warning = warning;
    }
    print::result(global.output, &changes.document(&answers), || Ok(lines.join("\n")))?;
    if let Some(warning) = last_warning {
        print::note(&format!("warning: {warning}"));
    }
    Ok(exit_code(is_whole))
}

pub(super) async fn set(
    global: &Global,
    client: &Client,
    query: &[(&str, String)],
    changes: &Changes,
) -> anyhow::Result<ExitCode> {
    let (answers, mut is_whole) =
        changes.send(async |name, change| set_one(client, query, name, change).await).await?;
    for (_, answer) in &answers {
        is_whole &= template::tell(&answer.typed::<AppliedTemplates>()?, false);
    }
    let names = answers.iter().map(|(name, _)| format!("changed the site {name}"));
    print::result(global.output, &changes.document(&answers), || Ok(Vec::from_iter(names).join("\n")))?;
    Ok(exit_code(is_whole))
}

async fn set_one(
    client: &Client,
    query: &[(&str, String)],
    name: &str,
    change: &SiteChange,
) -> anyhow::Result<JsonResponse> {
    let request = client.request(Method::POST, &["v1", "sites", name], query)?;
    Ok(client.answer(&request.body("application/json", json!(change).to_string().into())).await?)
}

fn exit_code(is_whole: bool) -> ExitCode {
    if is_whole { ExitCode::SUCCESS } else { ExitCode::from(exit::ERROR) }
}
