//! `inquisitor tenant`.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_api_types::policy::{FileGrant, Policy};
use inquisitor_api_types::tenants::{NewTenant, Stored, Tenant, TenantChange};
use inquisitor_client::Client;
use inquisitor_policy::Recordings;
use inquisitor_values::Timestamp;
use reqwest::Method;
use serde_json::Value;

use crate::args::Global;
use crate::args::remote::Remote;
use crate::args::tenant::{self as args, PolicyOptions, TenantArgs, TenantChange as Change, TenantCommand};
use crate::connection::connect;
use crate::settings::Settings;
use crate::table::{Table, fields, time};
use crate::{input, print};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &TenantArgs,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    match &args.command {
        TenantCommand::List => list(global, &client).await?,
        TenantCommand::Show { name } => {
            let answer = client.get(&["v1", "tenants", name], &[]).await?;
            print::result(global.output, &answer.value, || shown(&answer.typed()?))?;
        }
        TenantCommand::Create(change) => create(global, &client, change).await?,
        TenantCommand::Set(change) => set(global, &client, change).await?,
        TenantCommand::Rm { name } => {
            client.answer(&client.request(Method::DELETE, &["v1", "tenants", name], &[])?).await?;
            print::note(&format!("removed the tenant {name}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(global: &Global, client: &Client) -> anyhow::Result<()> {
    let list = client.items(&["v1", "tenants"], &[], None).await?;
    print::result(global.output, &list.items, || {
        let mut table = Table::new(&["name", "created", "description"]);
        for tenant in list.typed::<Tenant>()? {
            table.row([tenant.name.clone(), created(&tenant), tenant.description]);
        }
        Ok(table.text("no tenants"))
    })
}

async fn create(global: &Global, client: &Client, change: &Change) -> anyhow::Result<()> {
    let policy = changed(file(change.policy.as_deref())?.unwrap_or_default(), &change.options);
    let tenant = NewTenant {
        name: change.name.clone(),
        description: change.description.clone().unwrap_or_default(),
        policy,
    };
    let answer = client.send(Method::POST, &["v1", "tenants"], &tenant).await?;
    print::result(global.output, &answer.value, || shown(&answer.typed()?))
}

async fn set(global: &Global, client: &Client, change: &Change) -> anyhow::Result<()> {
    let path = ["v1", "tenants", change.name.as_str()];
    let before: Tenant = client.get(&path, &[]).await?.typed()?;
    let policy = changed(file(change.policy.as_deref())?.unwrap_or(before.policy), &change.options);
    let description = change.description.clone().unwrap_or(before.description);
    let answer = client.send(Method::PUT, &path, &TenantChange { description, policy }).await?;
    print::result(global.output, &answer.value, || shown(&answer.typed()?))
}

/// Reads a policy from the file at `path`, if a path is given.
fn file(path: Option<&Path>) -> anyhow::Result<Option<Policy>> {
    let Some(path) = path else { return Ok(None) };
    let file = input::text(path)?;
    let policy =
        serde_saphyr::from_str(&file.text).with_context(|| format!("{} is not a policy", file.name))?;
    Ok(Some(policy))
}

/// The policy with the changes that the options ask for.
fn changed(mut policy: Policy, options: &PolicyOptions) -> Policy {
    let add = options.add;
    let named = |kept: BTreeSet<String>, given: &[String]| -> BTreeSet<String> {
        kept.into_iter().filter(|_| add).chain(given.iter().cloned()).collect()
    };
    for (kept, given) in [(&mut policy.kinds, &options.kinds), (&mut policy.plugins, &options.plugins)] {
        // A list that is `None` allows everything, so `--add` leaves it unchanged.
        if let Some(given) = given
            && !(add && kept.is_none())
        {
            *kept = Some(named(kept.take().unwrap_or_default(), given));
        }
    }
    let capabilities = &mut policy.capabilities;
    for (kept, given) in [
        (&mut capabilities.http, &options.allow_http),
        (&mut capabilities.tcp, &options.allow_tcp),
        (&mut capabilities.udp, &options.allow_udp),
        (&mut capabilities.serial, &options.allow_serial),
        (&mut policy.device_writes, &options.device_writes),
    ] {
        if let Some(given) = given {
            *kept = named(kept.drain(..).collect(), given).into_iter().collect();
        }
    }
    for (folders, read_only) in [(&options.allow_read, true), (&options.allow_write, false)] {
        if let Some(folders) = folders {
            let named = |grant: &FileGrant| folders.contains(&grant.path);
            capabilities.files.retain(|grant| grant.read_only != read_only || (add && !named(grant)));
            let grants = folders.iter().map(|path| FileGrant { path: path.clone(), read_only });
            capabilities.files.extend(grants);
        }
    }
    for (kept, given) in
        [(&mut policy.substrate_files, &options.substrate_files), (&mut policy.secrets, &options.secrets)]
    {
        if let Some(given) = given {
            *kept = named(std::mem::take(kept), given);
        }
    }
    if let Some(given) = &options.plugin_secrets {
        policy.plugin_secrets.retain(|_, _| add);
        for (plugin, name) in given {
            policy.plugin_secrets.entry(plugin.clone()).or_default().insert(name.clone());
        }
    }
    if let Some(given) = &options.signer {
        policy.signers.retain(|_, _| add);
        policy.signers.extend(given.iter().cloned());
    }
    policy.limits.memory = options.memory.map(|size| size.to_string()).or(policy.limits.memory);
    policy.limits.wall = options.wall.map(|period| period.to_string()).or(policy.limits.wall);
    policy.limits.fuel = options.fuel.or(policy.limits.fuel);
    let rates = &mut policy.rates;
    rates.requests_per_second = options.requests_per_second.or(rates.requests_per_second);
    rates.concurrent_requests = options.concurrent_requests.or(rates.concurrent_requests);
    rates.submissions_per_minute = options.submissions_per_minute.or(rates.submissions_per_minute);
    rates.unfinished_inquiries = options.unfinished_inquiries.or(rates.unfinished_inquiries);
    rates.uploads_per_hour = options.uploads_per_hour.or(rates.uploads_per_hour);
    rates.steps = options.steps.or(rates.steps);
    rates.series = options.series.or(rates.series);
    let retention = &mut policy.retention;
    let inquiries = options.keep_inquiries.map(|period| period.to_string());
    retention.inquiries = inquiries.or_else(|| retention.inquiries.take());
    let readings = options.keep_readings.map(|period| period.to_string());
    retention.readings = readings.or_else(|| retention.readings.take());
    retention.keep = options.keep_newest.or(retention.keep);
    policy.recordings = match options.recordings {
        None => policy.recordings,
        Some(args::Recordings::Whole) => Recordings::Whole,
        Some(args::Recordings::Digests) => Recordings::Digests,
    };
    policy.requires_reasons = options.require_reasons.unwrap_or(policy.requires_reasons);
    let quota = &mut policy.quota;
    quota.inquiries = options.quota_inquiries.or(quota.inquiries);
    quota.bytes = options.quota_bytes.map(|size| size.to_string()).or_else(|| quota.bytes.take());
    policy
}

fn stored(stored: &Stored) -> String {
    format!("{} inquiries, {}", stored.inquiries, print::bytes(stored.bytes))
}

/// Nobody creates the default tenant, so the host gives the epoch as its time.
fn created(tenant: &Tenant) -> String {
    if tenant.created.0 == Timestamp::EPOCH { "with the host".to_owned() } else { time(&tenant.created) }
}

/// Formats a tenant as text. The policy is shown as it would be written in a file.
fn shown(tenant: &Tenant) -> anyhow::Result<String> {
    let head = fields(&[
        ("name", tenant.name.clone()),
        ("description", tenant.description.clone()),
        ("stored", stored(&tenant.stored)),
        ("created", created(tenant)),
    ]);
    let policy = serde_json::to_value(&tenant.policy).context("encoding the policy")?;
    let policy = serde_saphyr::to_string(&what_is_said(policy)).context("encoding the policy")?;
    let policy: String =
        policy.lines().map(|line| format!("  {}\n", inquisitor_report::printable(line))).collect();
    Ok(format!("{head}policy\n{policy}"))
}

/// Recursively removes the fields that are null, empty lists or empty objects from a JSON value.
fn what_is_said(value: Value) -> Value {
    match value {
        Value::Object(members) => members
            .into_iter()
            .map(|(name, value)| (name, what_is_said(value)))
            .filter(|(_, value)| match value {
                Value::Null => false,
                Value::Array(items) => !items.is_empty(),
                Value::Object(members) => !members.is_empty(),
                _ => true,
            })
            .collect(),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_tenant_has_no_date_of_creation() {
        let shown = |time: &str| {
            let stored = Stored::default();
            let created_at = serde_json::from_value(time.into()).unwrap();
            let name = "default".to_owned();
            created(&Tenant {
                name,
                description: String::new(),
                policy: Policy::default(),
                created: created_at,
                stored,
            })
        };
        assert_eq!(shown("1970-01-01T00:00:00Z"), "with the host");
        assert_eq!(shown("2026-03-02T08:00:00Z"), "2026-03-02 08:00:00Z");
    }

    #[test]
    fn options_change_what_they_name_and_nothing_else() {
        let policy: Policy = serde_saphyr::from_str(
            "kinds: [audit]\nlimits: {memory: 64MiB, wall: 10s}\n\
             capabilities: {http: ['a:443'], files: [{path: /in}, {path: /out, read_only: false}]}\n",
        )
        .unwrap();
        let options = PolicyOptions {
            memory: Some("128MiB".parse().unwrap()),
            allow_read: Some(vec!["/data".to_owned()]),
            steps: Some(7),
            ..PolicyOptions::default()
        };
        let policy = changed(policy, &options);
        assert_eq!(policy.kinds, Some(BTreeSet::from(["audit".to_owned()])));
        assert_eq!(policy.limits.memory.as_deref(), Some("128MiB"));
        assert_eq!(policy.limits.wall.as_deref(), Some("10s"));
        assert_eq!(policy.capabilities.http, ["a:443"]);
        let files: Vec<_> =
            policy.capabilities.files.iter().map(|grant| (grant.path.as_str(), grant.read_only)).collect();
        assert_eq!(files, [("/out", false), ("/data", true)]);
        assert_eq!((policy.rates.steps, policy.rates.uploads_per_hour), (Some(7), None));
    }

    #[test]
    fn lists_grow_where_that_is_asked_for_and_what_allows_everything_stays() {
        let policy: Policy = serde_saphyr::from_str(
            "plugins: [echo]\ncapabilities: {tcp: ['a:1'], files: [{path: /in}]}\nplugin_secrets: {echo: [ONE]}\n",
        )
        .unwrap();
        let options = PolicyOptions {
            add: true,
            kinds: Some(vec!["audit".to_owned()]),
            plugins: Some(vec!["table".to_owned()]),
            allow_tcp: Some(vec!["b:2".to_owned(), "a:1".to_owned()]),
            allow_read: Some(vec!["/in".to_owned(), "/data".to_owned()]),
            plugin_secrets: Some(vec![("echo".to_owned(), "TWO".to_owned())]),
            ..PolicyOptions::default()
        };
        let policy = changed(policy, &options);
        assert_eq!(policy.kinds, None);
        assert_eq!(policy.plugins, Some(BTreeSet::from(["echo".to_owned(), "table".to_owned()])));
        assert_eq!(policy.capabilities.tcp, ["a:1", "b:2"]);
        let files: Vec<_> = policy.capabilities.files.iter().map(|grant| grant.path.as_str()).collect();
        assert_eq!(files, ["/in", "/data"]);
        assert_eq!(policy.plugin_secrets["echo"].len(), 2);
    }
}
